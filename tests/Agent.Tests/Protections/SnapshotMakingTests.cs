using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Tests.Protections.StorageHost;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class SnapshotMakingTests : IDisposable
{
    private const string OnZfs = "rootfs: zfs:subvol-100-disk-0,size=8G\n";

    private readonly StorageHost host = new();

    [Theory]
    [InlineData("features: nesting=1,fuse=1")]
    [InlineData("dev0: /dev/fuse")]
    [InlineData("lxc.mount.entry = /dev/fuse dev/fuse none bind,create=file 0 0")]
    public async Task A_container_with_fuse_is_named_beforehand_and_never_frozen(string line)
    {
        host.Container($"{OnZfs}{line}\n");
        var seen = await host.Seen();
        Assert.Contains("FUSE", seen.NoSnapshot);
        Assert.Contains("FUSE", seen.NoBackup);
        Assert.Equal($"{seen.NoSnapshot}; {seen.NoBackup}", (await host.Save(ProtectionMethod.SnapshotOrBackup)).Unprotected);
        Assert.Empty(host.Calls);
    }

    [Fact]
    public async Task A_snapshot_that_hangs_is_ended_once_and_its_guest_is_reported_until_it_is_thawed()
    {
        host.Container($"{OnZfs}features: fuse=0\n");
        host.Free("zfs", 50, 100);
        host.Files.Write("on-snapshot", """
            sed -i '1s/^/lock: snapshot\n/' $conf; printf '\n[%s]\n#%s\nsnapstate: prepare\nsnaptime: 1000\n' "$3" "$5" >>$conf
            : >$root/hangs; exec sleep 600
            """);

        // The clock hurries until the command is to be ended: the minute that it then has is a real one.
        var steps = Path.Combine(host.Files.Host.State, "jobs");
        host.Clock.OnWait = () => host.Clock.Hurried = File.Exists(host.Files.Host.At("/hangs"))
            && Directory.GetFiles(steps, "snapshot-was-ended", SearchOption.AllDirectories) is [];
        var made = await host.Save(ProtectionMethod.SnapshotOrBackup).Within("the snapshot's end");
        Assert.Equal("the snapshot did not finish within 5 minutes, and was ended", made.Unprotected);
        Assert.Equal(["snapshot", "lxc-unfreeze", "unlock", "delsnapshot"], host.Calls.Select(call => call.Split(' ')[0]));

        host.Clock.WallOffset = TimeSpan.FromHours(1);
        host.Files.Command("lxc-info", "echo FROZEN");
        await host.Sweep();
        Assert.Equal(ProtectionNote.Frozen, Assert.Single((await host.Inventory()).Host!.ProtectionNotes!).Kind);
        host.Files.Command("lxc-info", "echo RUNNING");
        await host.Sweep();
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_update_that_waits_for_another_guests_snapshot_says_so_and_can_be_cancelled(bool isResumed)
    {
        host.Container(OnZfs);
        if (isResumed)
        {
            host.Saving();
            var entry = new JobJournal(host.Files.Host, host.Clock).All().Single();
            await new JobSteps(host.Files.Host, entry, host.Clock, default).Once("before", "{}");
        }

        await host.Room.Snapshots.WaitAsync();
        using var cancel = new CancellationTokenSource();
        var said = new List<string>();
        var saving = host.Saving().Save(new(() => { }, said.Add, _ => { }, cancel.Token));
        await Eventually.Until(() => said.Count > 0, "a reason");
        await cancel.CancelAsync();
        Assert.Null((await saving.Within("the cancel")).Snapshot);
        Assert.Equal(["the snapshot of another guest on this host"], said);
        Assert.Equal(0, host.Room.Snapshots.CurrentCount);
    }

    [Fact]
    public async Task No_snapshot_is_begun_after_the_window()
    {
        host.Container(OnZfs);
        host.Free("zfs", 50, 100);
        var saving = host.Saving(startBy: DateTimeOffset.UtcNow.AddMinutes(-1));
        await Assert.ThrowsAsync<TooLateException>(() => saving.Save(new(() => { }, _ => { }, _ => { }, default)));
        Assert.Empty(host.Calls);
    }

    [Theory]
    [InlineData("scsi0: thick:vm-100-disk-0.qcow2,size=190G", 1000, 292)]
    [InlineData("scsi0: zfs:vm-100-disk-0,size=190G", 1000, 292)]
    [InlineData("scsi0: sparse:vm-100-disk-0,size=190G", 1000, 102)]
    [InlineData("scsi0: chains:100/vm-100-disk-0.qcow2,size=190G", 1000, 102)]
    [InlineData("rootfs: zfs:subvol-100-disk-0,size=190G", 1000, 102)]
    [InlineData("rootfs: zfs:subvol-100-disk-0,size=0T", 1000, 102)]
    [InlineData("rootfs: thin:vm-100-disk-0,size=2G", 30, 3.5)]
    [InlineData("rootfs: thin:vm-100-disk-0,size=2G", 60, 5)]
    [InlineData("rootfs: thin:vm-100-disk-0,size=20G", 30, 5)]
    public void The_room_for_a_snapshot_follows_its_storage_and_its_guest(string disk, long total, double needed)
    {
        var cost = CostOf(disk);
        Assert.Equal(needed, (double)cost.Needed(disk.Split(':')[1].Trim(), total << 30) / StorageRoom.GiB);
    }

    [Fact]
    public async Task A_thick_disk_without_room_for_its_copy_is_named_beforehand_and_refused()
    {
        host.Vm("scsi0: zfs:vm-100-disk-0,size=190G\n");
        host.Free("zfs", 200, 1000);
        Assert.Equal("storage zfs has less than the 292 GiB free that a snapshot needs", (await host.Seen()).NoSnapshot);
        Assert.Equal("storage zfs has 200 GiB free, and a snapshot needs 292 GiB", (await host.Save()).Unprotected);
        Assert.Empty(host.Calls);
    }

    [Theory]
    [InlineData("zfs", 20, 193, null)]
    [InlineData("zfs", 150, 193, 252)]
    [InlineData("zfs", 150, 0, null)] // it was made while the storage was sparse
    [InlineData("sparse", 150, 193, 252)]
    public async Task A_ZFS_volume_with_a_reservation_needs_room_for_what_it_holds(string storage, long held, long reserved, int? needed)
    {
        host.Vm($"scsi0: {storage}:vm-100-disk-0,size=190G\n");
        host.Free(storage, 200, 1000);
        host.Files.Command(
            "zfs", $"""for last; do :; done; [ $2 != -Hp ] || printf '%s\t{held << 30}\t{reserved << 30}\t1\t1\n' $last""");

        var (seen, made) = (await host.Seen(), await host.Save());

        Assert.Equal(needed is null ? null : $"storage {storage} has less than the 252 GiB free that a snapshot needs", seen.NoSnapshot);
        Assert.Equal(needed is null ? null : $"storage {storage} has 200 GiB free, and a snapshot needs {needed} GiB", made.Unprotected);
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(199, true)]
    public async Task A_snapshot_that_took_more_than_was_known_is_removed_again(int freeAfterwards, bool stays)
    {
        host.Vm("scsi0: sparse:vm-100-disk-0,size=190G\n");
        host.Free("sparse", 200, 1000);
        host.Files.Write("on-snapshot", $"echo '{Status(freeAfterwards, 1000)}' >$root/status-sparse");
        var made = await host.Save();
        Assert.Equal((stays, stays), (made.Snapshot is not null, (await host.Guest.Read()).Ours() is not []));
    }

    [Fact]
    public void Each_command_has_the_time_that_proxmox_gives_it()
    {
        var qcow2 = CostOf("scsi0: nas:100/a.qcow2,size=8G\nscsi1: nas:100/b.qcow2,size=8G");
        Assert.InRange(qcow2.RemovalLimit.TotalHours, 2.01, 3);
        Assert.InRange(qcow2.MakingLimit.TotalHours, 2.01, 3);
        var thin = CostOf("scsi0: thin:vm-100-disk-0,size=8G\nmemory: 65536");
        Assert.Equal(10, thin.MakingLimit.TotalMinutes);
        Assert.Equal(138, (thin with { WithMemory = true }).MakingLimit.TotalMinutes);
        Assert.Equal(6, CommandLimits.Of(["qm", "rollback", "100", Old]).TotalHours);
        Assert.Equal(12, CommandLimits.Of(["qmrestore", "pbs:backup/vm/100", "101"]).TotalHours);
        Assert.Equal(24, CommandLimits.WithCopying(CommandLimits.Backup, long.MaxValue).TotalHours);
    }

    [Theory]
    [InlineData("nas", true, null)]
    [InlineData("chains", false, "a volume chain rolls back to the newest snapshot only, which is mine")]
    [InlineData("thick", false, "a volume chain rolls back to the newest snapshot only, which is mine")]
    public async Task A_qcow2_disk_stops_its_vm_or_goes_back_to_its_newest_snapshot_only(string storage, bool warns, string? obstacle)
    {
        host.Vm($"parent: mine\nscsi0: {storage}:vm-100-disk-0.qcow2,size=8G\n{Snapshot(1)}\n[mine]\nsnaptime: 2000\n");
        var seen = await host.Seen();
        Assert.Equal((null, warns), (seen.NoSnapshot, seen.SnapshotWarning?.Contains("is paused") is true));
        Assert.Equal(obstacle, Assert.Single(seen.Snapshots!).Obstacle);
    }

    [Theory]
    [InlineData($"{Old} __replicate_100-0_1797612363__", false, null)]
    [InlineData($"autosnap_1_hourly {Old}", true, null)]
    [InlineData($"{Old} autosnap_1_hourly autosnap_2_hourly", true, "tank/guests/subvol-100-disk-0@autosnap_1_hourly is newer")]
    public async Task Zfs_is_asked_for_the_snapshots_of_other_tools(string snapshots, bool warns, string? obstacle)
    {
        host.Container($"parent: {Old}\nrootfs: zfs:basevol-99-disk-0/subvol-100-disk-0,size=8G\n{Snapshot(1)}");
        host.Files.Command("zfs", $"for last; do :; done; for name in {snapshots}; do echo $last@$name; done");
        var seen = await host.Seen();
        Assert.Equal(warns, seen.SnapshotWarning?.StartsWith("Another tool makes ZFS snapshots", StringComparison.Ordinal) is true);
        Assert.Equal(obstacle, Assert.Single(seen.Snapshots!).Obstacle?.Split(", and ")[1]);
    }

    [Theory]
    [InlineData("autodaily261229030001", true)]
    [InlineData("autohourly_2026_12_29T03_00_01", true)]
    [InlineData("before_2026_12_29", false)]
    [InlineData("nanny-copy-01JDMT2Q4N0000000000000009", false)]
    public async Task A_snapshot_in_the_guests_file_is_a_tools_if_its_name_has_a_time_stamp(string name, bool warns)
    {
        host.Container($"parent: {name}\n{OnZfs}\n[{name}]\nsnaptime: 2000\n");
        host.Files.Command("zfs", $"echo tank/guests/subvol-100-disk-0@{name}");
        var warning = (await host.Seen()).SnapshotWarning;
        Assert.Equal(warns, warning?.StartsWith("Another tool makes ZFS snapshots", StringComparison.Ordinal) is true);
    }

    public void Dispose() => host.Dispose();

    private static SnapshotCost CostOf(string conf)
    {
        var type = conf.StartsWith("rootfs", StringComparison.Ordinal) ? GuestType.Lxc : GuestType.Qemu;
        return new(type, GuestConf.Parse(type, conf), StorageCfg.Parse(StorageFile));
    }
}
