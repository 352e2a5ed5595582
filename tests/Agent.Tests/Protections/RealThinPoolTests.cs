using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>What the agent assumes of LVM-thin, tried on a real pool. LVM's commands are those of Proxmox VE's storage plugin.</summary>
[Long]
[Collection(nameof(EmulatedSystem))] // one QEMU at a time
public sealed class RealThinPoolTests(EmulatedMachine machine) : IClassFixture<EmulatedMachine>
{
    private const long MiB = 1 << 20;

    private const string Lvs = "lvs --separator : --noheadings --units b --unbuffered --nosuffix --config 'report/time_format=\"%s\"' "
        + "--options vg_name,lv_name,lv_size,lv_attr,pool_lv,data_percent,metadata_percent,snap_percent,uuid,tags,metadata_size,time";

    [Fact]
    public async Task The_figures_of_a_pool_count_what_is_written_and_what_a_snapshot_keeps()
    {
        using var host = await Guest(100, "data", "-L 20G");
        await machine.Run("lvcreate -V 100G --name vm-100-disk-1 --thinpool pve/data");
        await machine.Run(Write(host.Volume, mebibytes: 32));
        var before = await Room(host, "data");
        Assert.Equal(20 * StorageRoom.GiB, before.Total);

        // LVM tells hundredths of a percent, which are 2 MiB here.
        Assert.InRange(before.Total - before.Free, 30 * MiB, 35 * MiB);
        await machine.Run($"lvcreate -n snap_{host.Volume}_second -pr -s pve/{host.Volume}");
        Assert.Equal(before, await Room(host, "data"));
        await machine.Run(Write(host.Volume, mebibytes: 32));
        Assert.InRange(before.Free - (await Room(host, "data")).Free, 29 * MiB, 35 * MiB);
        await UntilEnough(host);
    }

    [Fact]
    public async Task A_pool_with_room_for_data_and_little_metadata_takes_neither_a_snapshot_nor_a_rollback()
    {
        using var host = await Guest(101, "worn", "-L 10G --poolmetadatasize 2M");

        // Each thin device takes one of the 512 blocks.
        await machine.Run("for id in $(seq 1000 1369); do dmsetup message pve-worn-tpool 0 \"create_thin $id\" || exit; done");
        Assert.InRange((await Room(host, "worn")).Free, 9 * StorageRoom.GiB, 10 * StorageRoom.GiB);
        var refusal = await Assert.ThrowsAsync<StepException>(() => UntilEnough(host));
        Assert.Contains("metadata of thin pool thin is over 80 %", refusal.Message);

        Assert.Contains("reached threshold", await machine.Fails($"lvcreate -n other -s pve/{host.Volume}"));
        Assert.StartsWith("thin pool pve/worn is full", (await host.RollBack(TimeSpan.FromHours(1))).NoRollback);
    }

    [Fact]
    public async Task In_a_full_pool_a_rollback_can_cost_the_volume_and_so_none_begins()
    {
        using var host = await Guest(102, "small", "-L 16M");
        await machine.Run("lvcreate -V 64M --name vm-999-disk-0 --thinpool pve/small");
        Assert.Contains("No space left on device", await machine.Fails(Write("vm-999-disk-0", mebibytes: 32)));

        var (free, total) = await Room(host, "small");
        Assert.Equal((0, 16 * MiB), (free, total));
        Assert.True(StorageRoom.IsShort(new StorageSeen("thin", "lvmthin", [], false, "available", total - free, total, null)));
        Assert.Contains("has 0 GiB free", (await Assert.ThrowsAsync<StepException>(() => UntilEnough(host))).Message);
        Assert.StartsWith("thin pool pve/small is full", (await host.RollBack(TimeSpan.FromHours(1))).NoRollback);
        Assert.Equal("after", await Content(host));

        // Another guest fills the pool after the agent's look, and takes the room that the first step has freed.
        await machine.Run("lvextend -L +8M pve/small");
        host.Once("between", $"{machine.Program} '{Write("vm-999-disk-0", mebibytes: 32)}' >/dev/null");
        var message = (await host.RollBack(TimeSpan.FromHours(1))).NoRollback;
        Assert.Matches("Cannot create new thin volume.*A volume is missing.*First make room in thin pool pve/small", message);
        await machine.Run("lvremove -f pve/vm-999-disk-0");
        await host.Shell(RollbackHost.CureIn(message));
        Assert.Equal("before", await Content(host));
    }

    [Fact]
    public async Task A_rollback_that_is_cut_leaves_no_volume_and_fails_when_it_is_repeated_until_the_printed_cure_is_run()
    {
        using var host = await Guest(103, "cut", "-L 64M");
        host.Once("between", "fail killed");
        var cure = RollbackHost.CureIn((await host.RollBack(TimeSpan.FromHours(1))).NoRollback);
        await machine.Fails($"lvs pve/{host.Volume}");

        var again = $"pct unlock 103 && pct rollback 103 {RollbackHost.Snapshot}";
        var failure = await Assert.ThrowsAsync<StepException>(() => host.Shell(again));
        Assert.Contains($"Failed to find logical volume \"pve/{host.Volume}\"", failure.Message);

        await host.Shell(cure);
        Assert.Equal("before", await Content(host));
        await machine.Run(Put(host, "after"));
    }

    [Fact]
    public async Task After_a_power_cut_between_the_two_steps_the_agent_finishes_the_rollback()
    {
        using var host = await Guest(104, "dark", "-L 64M");

        // After a boot the pool is not active.
        host.Once("between", $"{machine.Program} lvchange -an pve/dark; {RollbackHost.PowerCut}");
        var outcome = await host.RollBack(TimeSpan.FromHours(1));
        Assert.Equal((true, null), (outcome.RolledBack, outcome.NoRollback));
        Assert.Equal("before", await Content(host));
    }

    private static string Write(string volume, int mebibytes) =>
        $"dd if=/dev/zero of=/dev/pve/{volume} bs=1M count={mebibytes} oflag=direct";

    private static string Put(RollbackHost host, string word) => $"echo {word} | dd of=/dev/pve/{host.Volume} conv=fsync";

    private static async Task UntilEnough(RollbackHost host)
    {
        using var room = new StorageRoom();
        var cost = new SnapshotCost(
            GuestType.Lxc, GuestConf.Parse(GuestType.Lxc, $"rootfs: thin:{host.Volume},size=8G\n"), await host.Node.Storages());
        await room.UntilEnough(host.Node, ["thin"], cost, _ => { }, default);
    }

    private static long Share(string percent, long bytes) => (long)(double.Parse(percent, CultureInfo.InvariantCulture) * bytes / 100);

    private async Task<string> Content(RollbackHost host) => (await machine.Run($"head -n 1 /dev/pve/{host.Volume}")).Trim();

    // A guest in a pool of its own. Its snapshot holds the word "before", and its volume "after".
    private async Task<RollbackHost> Guest(int vmid, string pool, string size)
    {
        Assert.SkipUnless(EmulatedMachine.Missing is null, EmulatedMachine.Missing ?? string.Empty);
        var host = new RollbackHost(vmid, pool);
        foreach (var program in new[] { "lvs", "lvcreate", "lvremove" })
        {
            host.Files.Command(program, $"exec {machine.Program} {program} \"$@\"");
        }

        await machine.Run($"lvcreate {size} --thinpool pve/{pool} && lvcreate -aly -V 64M --name {host.Volume} --thinpool pve/{pool}");
        await machine.Run(Put(host, "before"));
        await machine.Run($"lvcreate -n snap_{host.Volume}_{RollbackHost.Snapshot} -pr -s pve/{host.Volume}");
        await machine.Run(Put(host, "after"));
        return host;
    }

    // pvesh answers with what Proxmox VE makes of that line of lvs.
    private async Task<(long Free, long Total)> Room(RollbackHost host, string pool)
    {
        var fields = (await machine.Run($"{Lvs} pve/{pool}")).Trim().Split(':');
        Assert.Equal(('t', 'a'), (fields[3][0], fields[3][4]));
        var size = long.Parse(fields[2], CultureInfo.InvariantCulture);
        var metadataSize = long.Parse(fields[10], CultureInfo.InvariantCulture);
        var used = Share(fields[5], size);
        var metadataUsed = Share(fields[6], metadataSize);
        host.Files.Command("pvesh", $$"""
            case $2 in
              */status) echo '{"type":"lvmthin","active":1,"total":{{size}},"avail":{{size - used}},"used":{{used}}}' ;;
              */lvmthin) echo '[{"vg":"pve","lv":"{{pool}}","metadata_size":{{metadataSize}},"metadata_used":{{metadataUsed}}}]' ;;
            esac
            """);
        var direct = await PoolSpace.Read(host.Node, "thin");
        Assert.Equal((size - used, size), (direct?.Free, direct?.Total));
        return await StorageRoom.Of(host.Node, "thin");
    }
}
