using System.Globalization;
using NannyOrleans.Agent.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Our backups and the owner's on one storage: a directory with a file for each, named by its time, that has its notes.</summary>
public sealed class BackupRetentionTests : IDisposable
{
    private const string OfEarlierRelease = $"NannyOrleans: before update {RunningAgent.AgentUlid}";

    private static readonly string Ours = BackupRetention.NotesFor(JobId.Parse(RunningAgent.AgentUlid));
    private static readonly Protection Backup = new() { Method = ProtectionMethod.Backup, Storage = "local" };

    private readonly StorageHost host = new();
    private readonly string dump;

    public BackupRetentionTests()
    {
        host.Vm("scsi0: thin:vm-100-disk-0,size=5G\n");
        host.Free("local", 600, 1000);
        dump = Directory.CreateDirectory(host.Files.Host.At("/dump")).FullName;
        host.Files.Write("now", "100");
        host.Files.Command("vzdump", """
            read -r now <$root/now
            while [ $# -gt 0 ]; do
              case $1:$2 in --notes-template:*) echo "$2" >$root/dump/$now ;; --protected:1) : >$root/dump/.$now ;; esac
              shift
            done
            """);
        host.Files.Command("pvesm", """
            [ ! -e $root/no-permission ] || { echo 'permission check failed' >&2; exit 255; }
            [ -e $root/dump/.${2##*/} ] || rm $root/dump/${2##*/}
            """);
        host.Files.Command("pvesh", """
            case $1:$2:$4 in
              set:*:0) rm -f $root/dump/.${2##*/} ;;
              set:*:1) : >$root/dump/.${2##*/} ;;
              */status:*) cat $root/status-local ;;
              */content:*) cd $root/dump; printf '[{}'
                for name in *; do
                  [ -e "$name" ] && read -r notes <$name || continue
                  protected=0; [ ! -e .$name ] || protected=1
                  printf ',{"volid":"local:backup/%s","ctime":%s,"notes":"%s","protected":%s}' $name $name "$notes" $protected
                done; echo ] ;;
            esac
            """);
    }

    [Theory]
    [InlineData("daily", 7, 4, 6)]
    [InlineData("Sundays", 0, 8, 0, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Half_a_year_of_our_backups_leaves_the_owner_every_backup_that_they_would_have_had(
        string schedule, int days, int weeks, int months)
    {
        var withoutUs = new List<DateTime>();
        var first = new DateTime(2026, 6, 29, 1, 0, 0, DateTimeKind.Utc);
        for (var day = 0; day < 26 * 7; day++)
        {
            var night = first.AddDays(day);
            if (schedule is "daily" || night.DayOfWeek is DayOfWeek.Sunday)
            {
                withoutUs = Retained([.. withoutUs, night], days, weeks, months);
                Put(Seconds(night), "the owner's");
                var unprotected = Times().Where(time => !IsProtected(time)).Select(time => DateTime.UnixEpoch.AddSeconds(time)).ToList();
                unprotected.Except(Retained(unprotected, days, weeks, months)).ToList().ForEach(old => File.Delete(FileOf(Seconds(old))));
            }

            if (night.DayOfWeek is DayOfWeek.Sunday)
            {
                host.Files.Write("now", $"{Seconds(night.AddHours(2))}");
                Assert.NotNull((await host.Save(Backup, day)).Backup);
            }
        }

        var ofOwner = Times().ToLookup(time => File.ReadAllText(FileOf(time)) is "the owner's\n");
        Assert.Equal(withoutUs.Select(Seconds).Order(), ofOwner[true]);
        Assert.Equal(schedule is "daily" ? 15 : 8, withoutUs.Count);
        Assert.Equal(3, ofOwner[false].Count());
    }

    [Theory]
    [InlineData(null, "12 11")]
    [InlineData(4, "11")]
    [InlineData(5, "")]
    public async Task Only_protected_backups_with_our_notes_are_removed_and_each_is_named(int? keep, string removed)
    {
        // The release that made these has promised to keep them.
        Array.ForEach([1, 2, 3, 4, 5], time => Put(time, OfEarlierRelease));
        Put(6, OfEarlierRelease, isProtected: true);
        Put(7, "mine", isProtected: true);
        Put(8, $"{Ours}, keep", isProtected: true);
        Put(9, Ours);
        Array.ForEach([11, 12, 13, 14], time => Put(time, Ours, isProtected: true));
        var before = Times();

        var made = await host.Save(Backup with { KeepBackups = keep });

        Assert.Equal("local:backup/100", made.Backup?.Name);
        Assert.Equal(removed, string.Join(' ', (made.RemovedBackups ?? []).Select(Path.GetFileName)));
        Assert.Equal(removed, string.Join(' ', before.Except(Times()).Reverse()));
    }

    [Fact]
    public async Task A_backup_that_cannot_be_removed_stays_out_of_the_owners_retention_and_is_reported()
    {
        Put(1, Ours, isProtected: true);
        host.Files.Write("no-permission", "");

        Assert.Null((await host.Save(Backup with { KeepBackups = 1 })).RemovedBackups);
        Assert.True(IsProtected(1));
        Assert.Contains("permission check failed", Assert.Single(host.Node.Notes.Alerts()!).Text);

        File.Delete(host.Files.Host.At("/no-permission"));
        host.Files.Write("now", "101");
        Assert.Equal(2, (await host.Save(Backup with { KeepBackups = 1 }, 2)).RemovedBackups!.Count);
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Fact]
    public void One_of_ours_that_has_failed_its_verification_takes_no_place_and_goes()
    {
        var good = new Archive(new("pbs:good", DateTimeOffset.UnixEpoch), null, "ok", Ours) { Protected = true };
        var damaged = good with { Point = new("pbs:damaged", DateTimeOffset.UnixEpoch), Verification = "failed" };
        var inUse = good with { Point = new("pbs:new", DateTimeOffset.UnixEpoch) };

        Assert.Equal(["pbs:damaged"], BackupRetention.Unwanted([inUse, damaged, good], inUse, keep: 2, DateTimeOffset.UnixEpoch));
    }

    public void Dispose() => host.Dispose();

    // Proxmox VE's retention. Each rule keeps the newest backup of so many periods, and skips periods that an earlier rule has served.
    private static List<DateTime> Retained(List<DateTime> backups, int days, int weeks, int months)
    {
        (int Count, Func<DateTime, int> Period)[] rules =
        [
            (days, time => (time.Year * 400) + time.DayOfYear),
            (weeks, time => (ISOWeek.GetYear(time) * 100) + ISOWeek.GetWeekOfYear(time)),
            (months, time => (time.Year * 100) + time.Month),
        ];
        var kept = new List<DateTime>();
        var undecided = backups.OrderDescending().ToList();
        foreach (var (count, period) in rules)
        {
            var served = kept.Select(period).ToHashSet();
            foreach (var ofPeriod in undecided.Where(time => !served.Contains(period(time))).GroupBy(period).Take(count).ToList())
            {
                kept.Add(ofPeriod.First());
                undecided.RemoveAll(ofPeriod.Contains);
            }
        }

        return kept;
    }

    private static long Seconds(DateTime time) => new DateTimeOffset(time).ToUnixTimeSeconds();

    private string FileOf(long time) => $"{dump}/{time}";

    private bool IsProtected(long time) => File.Exists($"{dump}/.{time}");

    private long[] Times()
    {
        var names = Directory.GetFiles(dump).Select(file => Path.GetFileName(file)).Where(name => !name.StartsWith('.'));
        return [.. names.Select(name => long.Parse(name, CultureInfo.InvariantCulture)).Order()];
    }

    private void Put(long time, string notes, bool isProtected = false)
    {
        File.WriteAllText(FileOf(time), $"{notes}\n");
        if (isProtected)
        {
            File.WriteAllText($"{dump}/.{time}", string.Empty);
        }
    }
}
