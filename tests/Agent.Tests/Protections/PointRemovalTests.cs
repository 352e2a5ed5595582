using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>What the agent removes when it is told a name, and what a later task of a batch leaves.</summary>
public sealed class PointRemovalTests : IDisposable
{
    private const string Disk = "rootfs: thin:vm-100-disk-0,size=8G\n";
    private const string Backup = "local:backup/vzdump-lxc-100.tar.zst";

    private static readonly JobId[] Updates = [.. Enumerable.Range(1, 4).Select(n => JobId.Parse($"01JDMT2Q4N000000000000000{n}"))];

    private readonly StorageHost host = new();
    private readonly JobSteps steps;

    public PointRemovalTests()
    {
        var entry = new JobJournal(host.Files.Host, host.Clock).Add(RunningAgent.Job(new("apt-update.sh", new string('a', 64))));
        steps = new(host.Files.Host, entry, host.Clock, default);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_snapshot_that_is_kept_after_a_failure_is_never_removed_for_a_migration(bool isKept)
    {
        host.Container("rootfs: local-zfs:subvol-100-disk-0,size=8G\n" + StorageHost.Snapshot(3, isKept));

        Assert.Equal(isKept, PointRemoval.AgainstMove(await host.Guest.Read(), host.Clock.GetUtcNow()) is not null);
    }

    [Fact]
    public async Task A_snapshot_of_ours_is_removed_once_however_often_that_is_asked()
    {
        host.Container(Disk + StorageHost.Snapshot(3) + Section(0));

        await Remove(StorageHost.Old);
        await Remove(StorageHost.Old);

        Assert.Equal([$"delsnapshot 100 {StorageHost.Old}"], host.Calls);
    }

    [Theory]
    [InlineData("edited", "so it is yours")]
    [InlineData("kept", "accept its state")]
    [InlineData("rolling back", "its rollback has not finished")]
    public async Task A_snapshot_that_is_the_owners_or_is_needed_stays(string state, string reason)
    {
        host.Container(Disk + state switch
        {
            "edited" => $"\n[{StorageHost.Old}]\n#keep this\nsnaptime: 1000\n",
            "kept" => StorageHost.Snapshot(3, kept: true),
            _ => $"tags: {RestorePoint.RollingBackTag}\n{StorageHost.Snapshot(3)}",
        });

        Assert.Contains(reason, (await Assert.ThrowsAsync<StepException>(() => Remove(StorageHost.Old))).Message);
        Assert.Empty(host.Calls);
    }

    [Fact]
    public async Task The_snapshot_of_a_release_upgrade_is_removed_for_a_person_and_not_for_a_move()
    {
        var name = RestorePoint.NameFor(Updates[0]);
        host.Container(Disk + Section(0, "admin" + UpgradeKeeping.Mark));

        Assert.Contains("release upgrade", (await Assert.ThrowsAsync<StepException>(() => Remove(name, isForMove: true))).Message);
        Assert.Empty(host.Calls);

        await Remove(name);
        Assert.Empty((await host.Guest.Read()).Ours());
    }

    [Theory]
    [InlineData(true, 1, true)]
    [InlineData(true, 0, false)] // the owner has taken its protection off
    [InlineData(false, 1, false)]
    public async Task Only_a_backup_of_ours_is_removed(bool hasOurNotes, int protection, bool isRemoved)
    {
        var notes = hasOurNotes ? BackupRetention.NotesFor(Updates[0]) : "nightly";
        host.Container(Disk);
        host.Files.Write("content-local", $$"""[{"volid":"{{Backup}}","ctime":1000,"notes":"{{notes}}","protected":{{protection}}}]""");
        host.Files.Command("pvesm", """echo "pvesm $*" >>$root/calls; rm $root/content-local""");

        var failure = await Record.ExceptionAsync(() => Remove(Backup));

        Assert.Equal(isRemoved, host.Calls.Contains($"pvesm free {Backup}"));
        Assert.Equal(isRemoved ? null : true, failure?.Message.Contains("is yours", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_nightly_update_leaves_the_weekly_snapshot_until_its_date()
    {
        host.Container(Disk + Section(0) + Section(1));
        var order = new ProtectionOrder(new() { KeepDays = 3 }, "admin") { IsNightly = true };

        await new GuestSaving(host.Guest, Updates[1], order, steps, host.Room).Prune(changed: true);
        await new GuestWatch(host.Guest, Updates[1], order).Settle(keep: false, prune: true);

        Assert.Equal(Updates[..2].Select(RestorePoint.NameFor), (await host.Guest.Read()).Ours().Select(one => one.Name));
    }

    [Theory]
    [InlineData(true, 3, new[] { 1, 3 })]
    [InlineData(false, 3, new[] { 1, 3 })]
    [InlineData(true, 0, new int[0])]
    [InlineData(false, 0, new int[0])]
    public async Task The_last_task_of_a_batch_leaves_its_first_snapshot_for_keep_days(bool afterSecondLook, int days, int[] left)
    {
        host.Container(Disk + Section(0) + Section(1) + Section(2) + Section(3));
        var order = new ProtectionOrder(new() { KeepDays = days }, "admin") { SameBatch = Updates[1..] };

        if (afterSecondLook)
        {
            await new GuestWatch(host.Guest, Updates[3], order).Settle(keep: false, prune: true);
        }
        else
        {
            await new GuestSaving(host.Guest, Updates[3], order, steps, host.Room).Prune(changed: true);
        }

        Assert.Equal(left.Select(index => RestorePoint.NameFor(Updates[index])), (await host.Guest.Read()).Ours().Select(one => one.Name));
    }

    [Fact]
    public async Task On_ZFS_the_first_snapshot_says_that_the_later_one_has_to_go_first()
    {
        var later = RestorePoint.NameFor(Updates[1]);
        host.Container($"parent: {later}\nrootfs: zfs:subvol-100-disk-0,size=8G\n{Section(0)}{Section(1)}");

        Assert.EndsWith($"which is {later}. Remove that one first", (await host.Seen()).Snapshots![0].Obstacle);
    }

    public void Dispose() => host.Dispose();

    private static string Section(int update, string owner = "admin") =>
        $"\n[{RestorePoint.NameFor(Updates[update])}]\n#{GuestSnapshots.Description(DateTimeOffset.UtcNow.AddDays(3), owner)}\n"
        + $"snaptime: {1000 + update}\n";

    private Task Remove(string name, bool isForMove = false) =>
        new PointRemoval(host.Guest).Run(new RemoveRestorePoints(Updates[0], 60, new(100), [name]) { ForMove = isForMove });
}
