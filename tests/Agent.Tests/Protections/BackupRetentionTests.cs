using System.Globalization;
using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Our backups and the owner's on one storage: a directory with a file for each, named by its time, that has its notes.</summary>
/// <remarks>Each takes 8 GiB of the capacity.</remarks>
public sealed class BackupRetentionTests : IDisposable
{
    private const string Config = "scsi0: thin:vm-100-disk-0,size=32G\nnet0: virtio=BC:24:11:00:00:01\n";
    private const string OfEarlierRelease = $"NannyOrleans: before update {RunningAgent.AgentUlid}";

    private static readonly string Ours = BackupRetention.NotesFor(JobId.Parse(RunningAgent.AgentUlid));
    private static readonly Protection Backup = new() { Method = ProtectionMethod.Backup, Storage = "local" };

    private readonly StorageHost host = new();
    private readonly string dump;

    public BackupRetentionTests()
    {
        host.Vm(Config);
        host.Free("thin", 600, 1000);
        host.Files.Write("capacity", "600");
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
            [ ! -e $root/refusal ] || { cat $root/refusal >&2; exit 255; }
            [ -e $root/dump/.${2##*/} ] || rm $root/dump/${2##*/}
            """);
        host.Files.Command("pvesh", """
            case $1:$2:$4 in
              set:*:0) rm -f $root/dump/.${2##*/} ;;
              set:*:1) : >$root/dump/.${2##*/} ;;
              */feature:*) echo '{"hasFeature":1}' ;;
              */lvmthin:*) echo '[{"lv":"data","vg":"pve","metadata_size":100,"metadata_used":1}]' ;;
              */thin/status:*) cat $root/status-thin ;;
              */status:*) read -r capacity <$root/capacity; set -- $root/dump/*; [ -e "$1" ] || shift
                printf '{"active":1,"avail":%s,"total":%s}' $(((capacity - 8 * $#) << 30)) $((capacity << 30)) ;;
              */extractconfig:*) cat $root/config-${4##*/} 2>/dev/null || echo '"net0: virtio=BC:24:11:00:00:01"' ;;
              */content/*) [ -e $root/notes-unreadable ] && echo {} || printf '{"notes":"%s"}' "$(tr '\n' ' ' <$root/dump/${2##*/})" ;;
              */content:*) cd $root/dump; printf '[{}'
                for name in *; do
                  [ -e "$name" ] && read -r notes <$name || continue
                  protected=0; [ ! -e .$name ] || protected=1
                  printf ',{"vmid":100,"volid":"local:backup/%s","ctime":%s,"size":%s,' $name $name $((8 << 30))
                  [ ! -e $root/verified-$name ] || printf '"verification":{"state":"%s"},' $(cat $root/verified-$name)
                  printf '"notes":"%s","protected":%s}' "$notes" $protected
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
    [InlineData(null, "11 12")]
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
        Assert.Equal(removed, string.Join(' ', before.Except(Times())));
    }

    [Fact]
    public async Task A_backup_that_cannot_be_removed_stays_out_of_the_owners_retention_and_is_reported()
    {
        Put(1, Ours, isProtected: true);
        host.Files.Write("refusal", "Input/output error");

        Assert.Null((await host.Save(Backup with { KeepBackups = 1 })).RemovedBackups);
        Assert.True(IsProtected(1));
        Assert.Contains("Input/output error", Assert.Single(host.Node.Notes.Alerts()!).Text);

        File.Delete(host.Files.Host.At("/refusal"));
        host.Files.Write("now", "101");
        Assert.Equal(2, (await host.Save(Backup with { KeepBackups = 1 }, 2)).RemovedBackups!.Count);
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Fact]
    public async Task One_of_ours_that_has_failed_its_verification_takes_no_place_and_goes()
    {
        PutOurs(1, 2);
        host.Files.Write("verified-2", "failed");

        await host.Save(Backup with { KeepBackups = 2 });

        Assert.Equal([1, 100], Times());
    }

    [Fact]
    public async Task With_a_token_that_cannot_delete_old_backups_are_left_to_the_prune_job_without_an_alert()
    {
        host.Files.Write("etc/pve/storage.cfg", "pbs: local\n\tcontent backup\n");
        host.Files.Write("refusal", "proxmox-backup-client failed: Error: permission check failed");
        PutOurs(1, 2, 3);

        Assert.Null((await host.Save(Backup with { KeepBackups = 1 })).RemovedBackups);
        Assert.Equal([100], Times().Where(IsProtected));
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Theory]
    [InlineData("dump/1", "keep this\n", false)] // a second line of notes, which lists leave out
    [InlineData("config-1", "\"net0: virtio=BC:24:11:00:00:02\"", false)] // of a deleted guest with the same ID
    [InlineData("config-1", "timeout", true)]
    [InlineData("notes-unreadable", "", true)]
    public async Task A_backup_stays_unless_its_full_notes_and_its_guest_prove_it_ours(string file, string text, bool alerts)
    {
        PutOurs(1);
        await File.AppendAllTextAsync(host.Files.Host.At($"/{file}"), text);

        Assert.NotNull((await host.Save(Backup with { KeepBackups = 1 })).Backup);
        Assert.Equal([1, 100], Times().Where(IsProtected));
        Assert.Equal(alerts, host.Node.Notes.Alerts() is not null);
    }

    [Theory]
    [InlineData("01", "", true)]
    [InlineData("02", "", false)]
    [InlineData("01", "own", true)]
    [InlineData("01", "other", false)] // the new guest was given the old one's MAC address
    [InlineData("02", "own", false)] // another guest's backup was restored over it
    public async Task A_verified_backup_is_reused_only_if_it_is_of_the_same_guest(string mac, string uid, bool isReused)
    {
        host.Vm($"meta: uid=own\n{Config}");
        var recent = host.Clock.GetUtcNow().AddHours(-1).ToUnixTimeSeconds();
        Put(recent, "nightly");
        host.Files.Write($"verified-{recent}", "ok");
        host.Files.Write($"config-{recent}", $"\"net0: virtio=BC:24:11:00:00:{mac}\\nmeta: uid={uid}\"");

        Assert.Equal($"local:backup/{(isReused ? recent : 100)}", (await host.Save(Backup)).Backup?.Name);
    }

    // A new backup needs 21 GiB free.
    [Theory]
    [InlineData(40, false, new long[] { 2, 3, 100 })]
    [InlineData(30, false, new long[] { 3, 100 })]
    [InlineData(28, false, new long[] { 1, 2, 3 })] // it would cost the last good one
    [InlineData(40, true, new long[] { 1, 2, 3 })]
    public async Task Our_oldest_backups_make_room_but_never_the_last_good_one(int capacity, bool isUnhealthy, long[] left)
    {
        host.Files.Write("capacity", $"{capacity}");
        PutOurs(1, 2, 3);

        var made = await host.Save(new ProtectionOrder(Backup, "admin") { KeepsEarlier = isUnhealthy }, 1);

        Assert.Equal(left, Times());
        Assert.Equal(left.Count(time => time < 100), 3 - (made.RemovedBackups?.Count ?? 0));
    }

    [Fact]
    public async Task Older_backups_of_one_guest_make_room_for_another()
    {
        PutOurs(1, 2);
        await host.Save(Backup);
        var local = (await host.Node.Storages())[0];

        Assert.False(await new BackupRetention(host.Node).MakeRoom(local, 17L << 30));
        Assert.True(await new BackupRetention(host.Node).MakeRoom(local, 8L << 30));
        Assert.Equal([2, 100], Times());
    }

    [Fact]
    public async Task The_sweep_finishes_a_removal_that_was_cut_off_after_the_protection_was_lifted()
    {
        PutOurs(1, 2);
        await host.Save(Backup);
        host.Node.Backups.Change(host.Node.Backups.List()[0], oldest => oldest with { IsBeingRemoved = true });
        File.Delete($"{dump}/.1");

        await host.Sweep();

        Assert.Equal([2, 100], Times());
    }

    [Fact]
    public async Task An_older_backup_is_the_last_good_one_again_when_the_owner_has_deleted_the_newest()
    {
        PutOurs(1);
        await host.Save(Backup);
        File.Delete(FileOf(100));
        host.Free("local", 1, 100);

        await host.Sweep();

        Assert.Equal([1], Times());
    }

    [Fact]
    public async Task The_backups_of_an_earlier_agent_expire_too()
    {
        await SweepAfterUpgrade();
        await Play("gets snapshots");
        host.Clock.Skip(TimeSpan.FromDays(31));

        await host.Sweep();

        Assert.Empty(Times());
    }

    [Fact]
    public async Task A_guest_without_a_job_keeps_the_remote_storage_that_an_earlier_agent_used()
    {
        host.Files.Write("etc/pve/storage.cfg", "nfs: local\n\tcontent backup\n");
        Assert.True((await host.Seen()).NeedsBackupStorage);
        await SweepAfterUpgrade();

        Assert.False((await host.Seen()).NeedsBackupStorage);
        Assert.NotNull((await host.Save(Backup with { Storage = null })).Backup);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(6 * 24)]
    public async Task A_nightly_run_does_not_rely_on_an_unverified_backup(int hoursOld)
    {
        var now = host.Clock.GetUtcNow();
        var weekly = new ProtectionOrder(Backup, "admin");
        host.Files.Write("now", $"{now.AddHours(-hoursOld).ToUnixTimeSeconds()}");
        await host.Save(weekly, 1);
        host.Files.Write("now", $"{now.ToUnixTimeSeconds()}");

        Assert.Equal(now.ToUnixTimeSeconds(), (await host.Save(weekly with { IsNightly = true }, 2)).Backup!.At.ToUnixTimeSeconds());
    }

    [Fact]
    public async Task A_run_makes_one_backup_of_a_guest()
    {
        var now = host.Clock.GetUtcNow().ToUnixTimeSeconds();
        var order = new ProtectionOrder(Backup with { KeepBackups = 1 }, "admin") { SameBatch = [UpdateId(1), UpdateId(2)] };
        host.Files.Write("now", $"{now - 600}");
        var ofPackages = await host.Save(order, 1);
        host.Files.Write("now", $"{now}");

        Assert.Equal(ofPackages.Backup, (await host.Save(order, 2)).Backup);
        Assert.Equal([now - 600], Times());
    }

    [Theory]
    [InlineData("gets snapshots", 29, 2)]
    [InlineData("gets snapshots", 31, 0)]
    [InlineData("gets a snapshot while unhealthy", 31, 2)]
    [InlineData("gets one snapshot", 31, 3)]
    [InlineData("migrates", 31, 0)]
    [InlineData("migrates while unhealthy", 31, 2)]
    [InlineData("migrates and returns", 31, 2)]
    [InlineData("is deleted", 31, 2)]
    [InlineData("has no updates", 400, 2)]
    public async Task Backups_expire_once_their_guest_gets_no_more_of_them(string story, int days, int left)
    {
        PutOurs(1);
        await host.Save(Backup);
        await Play(story);
        await host.Sweep();

        host.Clock.Skip(TimeSpan.FromDays(days));
        await host.Sweep();

        Assert.Equal(left, Times().Length);
    }

    [Fact]
    public async Task A_storage_that_fills_up_loses_our_older_backups_and_the_next_update_names_them()
    {
        PutOurs(1, 2);
        await host.Save(Backup);
        host.Free("local", 1, 100);

        await host.Sweep();
        Assert.Equal([2, 100], Times());
        await host.Sweep();
        await host.Sweep();
        Assert.Equal([100], Times());

        host.Files.Write("now", "101");
        Assert.Equal(["local:backup/1", "local:backup/2"], (await host.Save(Backup, 2)).RemovedBackups);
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

    private static JobId UpdateId(int number) => RunningAgent.Job(new("apt-update.sh", new string('a', 64)), number).Id;

    private async Task Play(string story)
    {
        var isUnhealthy = story.EndsWith("unhealthy", StringComparison.Ordinal);
        var order = new ProtectionOrder(new() { Method = ProtectionMethod.Snapshot }, "admin") { KeepsEarlier = isUnhealthy };
        if (isUnhealthy)
        {
            await new GuestWatch(host.Guest, UpdateId(1), order).Settle(keep: true, prune: false);
        }

        if (story.StartsWith("gets", StringComparison.Ordinal))
        {
            Assert.Null((await host.Save(order, 2)).Unprotected);
        }
        else if (story is not "has no updates")
        {
            var placement = story is "is deleted" ? "" : """ "100": { "node": "pve2", "type": "qemu", "version": 1 } """;
            File.Delete(host.Files.Host.At("/etc/pve/nodes/pve1/qemu-server/100.conf"));
            Directory.CreateDirectory(host.Files.Host.At("/etc/pve/nodes/pve2/lxc"));
            host.Files.Write("etc/pve/nodes/pve2/qemu-server/100.conf", Config);
            host.Files.Write("etc/pve/.vmlist", $$"""{"version": 1, "ids": { {{placement}} } }""");
        }

        if (story is "gets one snapshot")
        {
            host.Files.Write("now", "101");
            await host.Save(Backup, 3);
        }
        else if (story is "migrates and returns")
        {
            await host.Sweep();
            host.Vm(Config);
        }
    }

    // An earlier agent has left a backup and a job in its journal.
    private async Task SweepAfterUpgrade()
    {
        PutOurs(1);
        await host.Save(new Protection(), 9);
        await host.Sweep();
    }

    private void PutOurs(params long[] times) => Array.ForEach(times, time => Put(time, Ours, isProtected: true));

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
