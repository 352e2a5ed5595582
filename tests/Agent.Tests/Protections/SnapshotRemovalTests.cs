using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Tests.Protections.StorageHost;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class SnapshotRemovalTests : IDisposable
{
    private const string OnZfs = "rootfs: zfs:subvol-100-disk-0,size=8G\n";

    // As Proxmox VE fails at the storage: the lock and the half snapshot stay. With force the reason is only a warning.
    private const string FailsInTheMiddle = """
        if [ "$4" = --force ]; then cat $root/reason; else
          sed -i '/^snapstate/d; 1s/^/lock: snapshot-delete\n/; s/^snaptime/snapstate: delete\n&/' $conf; cat $root/reason >&2
          [ ! -e $root/once ] || rm $root/on-delsnapshot; exit 255
        fi
        """;

    private readonly StorageHost host = new();

    [Theory]
    [InlineData("", false, -1, 50, true)]
    [InlineData("", false, 1, 4, true)]
    [InlineData("", false, 1, 50, false)]
    [InlineData("", true, -1, 4, false)]
    [InlineData("tags: db;nanny-rolling-back\n", false, -1, 4, false)]
    public async Task The_sweep_takes_what_is_due_but_no_way_back(string tags, bool kept, int days, int free, bool isRemoved)
    {
        host.Container(tags + OnZfs + Snapshot(days, kept));
        host.Free("zfs", free, 100);
        await host.Sweep();
        Assert.Equal(isRemoved, host.Calls.Contains($"delsnapshot 100 {Old}"));
    }

    [Fact]
    public async Task The_sweep_repeats_a_removal_that_has_to_wait_for_a_replication()
    {
        host.Container(OnZfs + Snapshot(7));
        host.Free("zfs", 50, 100);
        host.Files.Write("on-delsnapshot", "rm $root/on-delsnapshot; echo 'it is needed by a replication job' >&2; exit 255");
        await Assert.ThrowsAsync<StepException>(() => host.Guest.RemoveSoon(Old));
        Assert.Null((await host.Inventory()).Host!.ProtectionNotes);

        await host.Sweep();
        await host.Sweep();

        Assert.Empty((await host.Guest.Read()).Ours());
        Assert.Empty(host.Node.Notes.All());
    }

    [Fact]
    public async Task An_update_prunes_nothing_of_a_guest_whose_rollback_has_not_finished()
    {
        host.Container("tags: nanny-rolling-back\n" + OnZfs + Snapshot(-1));
        Assert.Contains("its rollback has not finished", (await host.Save()).Unprotected);
        await host.Saving().Prune(changed: true);
        Assert.Empty(host.Calls);
    }

    [Fact]
    public async Task A_snapshot_that_a_lock_kept_from_being_marked_stays_and_is_marked_by_a_later_agent()
    {
        host.Container(OnZfs + Snapshot(-1));
        host.Files.Command("pvesh", "echo 'CT is locked (backup)' >&2; exit 255");
        await Assert.ThrowsAsync<StepException>(() => host.Guest.Keep(Old));
        await host.Sweep();
        await host.Saving().Prune(changed: true);
        Assert.Empty(host.Calls);
        Assert.Null((await host.Inventory()).Host!.ProtectionNotes);

        host.Files.Command("pvesh", """[ $1 = get ] || sed -i "s/^#.*/#$4/" $root/etc/pve/nodes/pve1/lxc/100.conf""");
        await host.Sweep();
        Assert.True(Assert.Single((await host.Guest.Read()).Ours()).Kept);
        Assert.Empty(host.Node.Notes.All());
    }

    [Theory]
    [InlineData("nas", 50, false, false)]
    [InlineData("nas", 50, true, true)]
    [InlineData("nas", 4, false, true)]
    [InlineData("chains", 50, false, true)]
    public async Task A_removal_that_stops_a_vm_waits_for_its_next_update(string storage, int free, bool isStopped, bool isSwept)
    {
        host.Vm($"scsi0: {storage}:100/vm-100-disk-0.qcow2,size=8G\n" + Snapshot(-1));
        host.Free(storage, free, 100);
        if (isStopped)
        {
            Directory.CreateDirectory(host.Files.Host.At("/var/run/qemu-server"));
        }

        await host.Sweep();
        Assert.Equal(isSwept, host.Calls is not []);
        await host.Saving().Prune(changed: false);
        Assert.Equal([$"delsnapshot 100 {Old}"], host.Calls);
    }

    [Fact]
    public async Task A_removal_that_fails_once_is_repeated_without_force()
    {
        FailWith("zfs error: cannot destroy snapshot: dataset is busy");
        host.Files.Write("once", "");
        await host.Guest.Remove(_ => true);
        Assert.Equal([$"delsnapshot 100 {Old}", "unlock 100", $"delsnapshot 100 {Old}"], host.Calls);
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Fact]
    public async Task A_forced_removal_is_reported_with_its_volume_until_zfs_has_let_it_go()
    {
        FailWith("zfs error: cannot destroy snapshot: dataset is busy");
        await host.Guest.Remove(_ => true);
        Assert.Equal(["", "", " --force 1"], host.Calls.Where(call => call is not "unlock 100").Select(call => call.Split(Old)[1]));
        Assert.Null((await host.Guest.Read()).Conf.Lock);

        host.Files.Command("zfs", $"""[ "$7" = tank/guests/subvol-100-disk-0@{Old} ] && echo $7""");
        host.Clock.WallOffset = TimeSpan.FromDays(100);
        await host.Sweep();
        var note = Assert.Single((await host.Inventory()).Host!.ProtectionNotes!);
        Assert.Equal(ProtectionNote.Left, note.Kind);
        Assert.EndsWith("on zfs:subvol-100-disk-0: “zfs error: cannot destroy snapshot: dataset is busy”", note.Text);

        host.Files.Command("zfs", """echo "cannot open '$7': dataset does not exist" >&2; exit 1""");
        host.Clock.WallOffset = TimeSpan.Zero;
        await host.Sweep();
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Theory]
    [InlineData("zfs error: could not find any snapshots to destroy; check snapshot names.")]
    [InlineData("lvremove snapshot 'pve/snap_vm-100-disk-0_x' error:   Failed to find logical volume")]
    public async Task A_snapshot_that_its_storage_does_not_have_is_dropped_without_an_alert(string reason)
    {
        FailWith(reason);
        await host.Guest.Remove(_ => true);
        Assert.False((await host.Guest.Read()).Lists(Old));
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Fact]
    public async Task What_proxmox_refuses_before_the_storage_is_never_forced()
    {
        host.Container(OnZfs + Snapshot(-1) + "snapstate: delete\n");
        host.Files.Write("on-delsnapshot", "echo \"snapshot needed by replication job '100-0'\" >&2; exit 255");
        Assert.Contains("replication", (await Assert.ThrowsAsync<StepException>(host.Guest.Mend)).Message);
        Assert.Equal([$"delsnapshot 100 {Old}"], host.Calls);
    }

    public void Dispose() => host.Dispose();

    private void FailWith(string reason)
    {
        host.Container(OnZfs + Snapshot(-1) + OnZfs);
        host.Files.Write("reason", reason);
        host.Files.Write("on-delsnapshot", FailsInTheMiddle);
    }
}
