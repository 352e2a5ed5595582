using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Metrics;
using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>The agent on real OpenZFS. The host's pct, qm and pvesh run the commands of Proxmox VE's storage plugin there.</summary>
[Long]
[Collection(nameof(EmulatedSystem))] // one QEMU at a time
public sealed class RealZfsTests(EmulatedZfs machine) : IClassFixture<EmulatedZfs>, IAsyncDisposable
{
    private const long MiB = 1 << 20;
    private const string Subvolume = "tank/guests/subvol-100-disk-0";
    private const string Volume = "tank/guests/vm-100-disk-0";
    private const string RootLine = "rootfs: zfs:subvol-100-disk-0,size=8G\n";

    private readonly StorageHost host = new();
    private bool hasPool;
    private int rollbacks;

    [Fact]
    public async Task A_snapshot_of_sanoid_ends_the_way_back_until_it_is_removed()
    {
        await Container();
        await machine.Run($"echo before >/{Subvolume}/file");
        var snapshot = (await host.Save()).Snapshot!.Name;
        await machine.Run($"echo after >/{Subvolume}/file");
        var alone = await host.Seen();
        Assert.Equal((null, null), (alone.SnapshotWarning, Assert.Single(alone.Snapshots!).Obstacle));

        var sanoids = await Sanoid(Subvolume);
        var shared = await host.Seen();
        Assert.StartsWith($"Another tool makes ZFS snapshots of {Subvolume}.", shared.SnapshotWarning);
        Assert.EndsWith($"{sanoids} is newer", Assert.Single(shared.Snapshots!).Obstacle);
        Assert.Contains("more recent snapshots or bookmarks exist", (await RollBack(snapshot)).NoRollback);
        Assert.Equal("after\n", await machine.Run($"cat /{Subvolume}/file"));

        await machine.Run($"zfs destroy {sanoids}");
        Assert.Null(Assert.Single((await host.Seen()).Snapshots!).Obstacle);
        Assert.True((await RollBack(snapshot)).RolledBack);
        Assert.Equal("before\n", await machine.Run($"cat /{Subvolume}/file"));
    }

    [Fact]
    public async Task A_snapshot_of_a_thick_volume_takes_what_the_volume_holds()
    {
        await Pool("20G");
        await machine.Run($"zfs create -V 12G {Volume}");
        await Write("/dev/zd0", "/dev/urandom", mebibytes: 8);
        await Guest(Volume, "scsi0: zfs:vm-100-disk-0,size=12G\n");
        var before = await Number("available", "tank/guests");
        Assert.InRange(before, 6 * StorageRoom.GiB, 8 * StorageRoom.GiB);
        Assert.InRange((await PoolSpace.Read(host.Node, "zfs"))!.Free, before - MiB, before + MiB);

        Assert.Null((await host.Seen()).NoSnapshot);
        Assert.Null((await host.Save()).Unprotected);

        Assert.InRange(before - await Number("available", "tank/guests"), 8 * MiB, 9 * MiB);
        var sizes = await ZfsSize.Ask(new(host.Files.Host), [Volume, "tank/guests/gone"], default);
        Assert.InRange(Assert.Single(sizes).Value.SnapshotBytes, 8 * MiB, 9 * MiB);
    }

    [Fact]
    public async Task A_snapshot_with_a_clone_stays_and_is_reported_until_ZFS_has_let_it_go()
    {
        await Container();
        host.Container($"parent: {StorageHost.Old}\n{RootLine}{StorageHost.Snapshot(days: 3)}{RootLine}");
        const string Snapshot = $"{Subvolume}@{StorageHost.Old}";
        await machine.Run($"zfs snapshot {Snapshot} && zfs clone {Snapshot} tank/guests/owners");

        await host.Guest.Remove(_ => true);
        await host.Sweep();
        Assert.Contains("snapshot has dependent clones", Assert.Single(host.Node.Notes.Alerts()!).Text);

        await machine.Run($"zfs destroy -R {Snapshot}");
        await host.Sweep();
        Assert.Null(host.Node.Notes.Alerts());
    }

    [Fact]
    public async Task A_move_sends_a_containers_snapshots_too_uncompressed_and_whatever_its_quota_is()
    {
        await Container();
        await machine.Run($"yes | dd of=/{Subvolume}/text bs=1M count=2 iflag=fullblock && zpool sync && zfs set refquota=4M {Subvolume}");
        foreach (var snapshot in new[] { "daily", "__migration__" })
        {
            await Write($"/{Subvolume}/file", "/dev/urandom", mebibytes: 3);
            await machine.Run($"zfs snapshot {Subvolume}@{snapshot} && rm /{Subvolume}/file && zpool sync");
        }

        var sent = Parse(await machine.Run($"zfs send -Rp {Subvolume}@__migration__ | wc -c"));

        host.Files.Write("etc/pve/.members", """
            {"nodename":"pve1","cluster":{"name":"c","quorate":1},"nodelist":{"pve1":{"online":1},"pve2":{"online":1}}}
            """);
        host.Files.Write("etc/pve/corosync.conf", "nodelist {\n}\n");
        host.Files.Runs(100);
        var seen = await new TakeDownLook(host.Files.Host, host.Node.Name, host.Node.Reads, host.Clock).Read(hasCeph: false, default);

        Assert.InRange(sent, 8 * MiB, 9 * MiB);
        Assert.InRange(Assert.Single(seen!.Guests).CopiedBytes!["zfs"], sent - (MiB / 2), sent + (MiB / 2));
    }

    [Fact]
    public async Task A_full_pool_takes_no_snapshot_of_ours_and_still_rolls_back_and_removes()
    {
        await Container(poolSize: "64M");
        await machine.Run($"echo before >/{Subvolume}/file");
        host.Container($"parent: {StorageHost.Old}\n{RootLine}{StorageHost.Snapshot(days: 3)}");
        await machine.Run($"zfs snapshot {Subvolume}@{StorageHost.Old} && echo after >/{Subvolume}/file");
        await machine.Run("zfs create -o compression=off -o checksum=off tank/other");
        Assert.Contains("No space left on device", await machine.Fails("dd if=/dev/zero of=/tank/other/file bs=1M conv=fsync"));
        await Measure();

        Assert.StartsWith("storage zfs has 0 GiB free", (await host.Save()).Unprotected);
        Assert.True((await RollBack(StorageHost.Old)).RolledBack);
        Assert.Equal("before\n", await machine.Run($"cat /{Subvolume}/file"));
        await host.Sweep();
        Assert.Equal(string.Empty, await machine.Run("zfs list -H -t snapshot"));
    }

    [Fact]
    public async Task A_mirror_without_one_of_its_disks_is_reported_and_an_exported_pool_is_not()
    {
        await Pool("128M", isMirror: true);
        Assert.Equal(("tank ONLINE", "ONLINE"), await States());

        await machine.Run("zpool export tank");
        Assert.Equal((string.Empty, null), await States());

        await machine.Run("rm /tmp/disk2 && zpool import -d /tmp tank");
        Assert.Equal(("tank DEGRADED", "DEGRADED"), await States());
    }

    [Fact]
    public async Task Linux_counts_the_cache_as_used_and_ZFS_gives_back_what_we_count_as_free()
    {
        await Pool("20G");

        // Uncompressed zeros take room in the cache, and cost little under emulation.
        await machine.Run("zfs set compression=off checksum=off tank/guests");
        await Write("/tank/guests/file", "/dev/zero", mebibytes: 200);
        await machine.Run("zpool export tank && zpool import -d /tmp tank");
        var cold = await Memory();
        await machine.Run("dd if=/tank/guests/file of=/dev/null bs=1M");
        var warm = await Memory();

        Assert.InRange(cold.OfLinux - warm.OfLinux, 180 * MiB, 260 * MiB);
        Assert.InRange(warm.Ours - warm.OfLinux, 110 * MiB, 180 * MiB);

        // Nearly all of it is taken, which is far more than Linux calls available.
        var mebibytes = (warm.Ours / MiB) - 30;
        await machine.Run($"dd if=/dev/zero of=/dev/null bs={mebibytes}M count=1 iflag=fullblock");
    }

    [Fact]
    public async Task A_unit_without_devices_as_the_agents_own_cannot_ask_ZFS()
    {
        Assert.SkipUnless(EmulatedSystem.Missing is null, EmulatedSystem.Missing ?? string.Empty);
        var said = await machine.Run("mount -t tmpfs -o size=1m none /dev && { zfs list; umount /dev; }");
        Assert.Contains("/dev/zfs and /proc/self/mounts are required", said);
    }

    public async ValueTask DisposeAsync()
    {
        host.Dispose();
        if (hasPool)
        {
            await machine.Run("zpool destroy -f tank && rm -f /tmp/disk?");
        }
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private async Task Pool(string size, bool isMirror = false)
    {
        Assert.SkipUnless(EmulatedSystem.Missing is null, EmulatedSystem.Missing ?? string.Empty);
        var disks = isMirror ? "mirror /tmp/disk1 /tmp/disk2" : "/tmp/disk1";
        await machine.Run($"truncate -s {size} /tmp/disk1 /tmp/disk2 && zpool create -o ashift=12 tank {disks} && zfs create tank/guests");
        hasPool = true;
        host.Files.Command("zfs", machine.ZfsCommand);
    }

    private async Task Container(string poolSize = "20G")
    {
        await Pool(poolSize);
        await machine.Run($"zfs create -o acltype=posixacl -o xattr=sa -o refquota=8G {Subvolume}");
        await Guest(Subvolume, RootLine);
    }

    // A removal that fails leaves the guest locked, unless it is forced.
    private async Task Guest(string dataset, string conf)
    {
        if (dataset is Volume)
        {
            host.Vm(conf);
        }
        else
        {
            host.Container(conf);
        }

        host.Files.Runs();
        host.Files.Command("measure", """
            set -- $(zfs get -o value -Hp available,used tank/guests)
            echo "{\"active\":1,\"avail\":$1,\"total\":$(($1 + $2))}" >$root/status-zfs
            echo "pve2-storage/pve1/zfs:1767600000:$(($1 + $2)):$2" >$root/etc/pve/.rrd
            """);
        host.Files.Write("on-snapshot", $"zfs snapshot {dataset}@$3 && measure || exit 255");
        host.Files.Write("on-rollback", $"zfs rollback {dataset}@$3 || exit 255");
        host.Files.Write("on-delsnapshot", $"""
            if ! zfs destroy {dataset}@$3 && [ "$4" != --force ]; then
                sed -i '1i lock: snapshot-delete' $conf
                sed -i "/^\[$3\]/a snapstate: delete" $conf
                exit 255
            fi
            """);
        await Measure();
    }

    private Task<string> Measure() => host.Node.Run("measure");

    private Task<string> Write(string path, string source, int mebibytes) =>
        machine.Run($"dd if={source} of={path} bs=1M count={mebibytes} iflag=fullblock conv=fsync && zpool sync");

    private async Task<long> Number(string property, string dataset) =>
        Parse(await machine.Run($"zpool sync && zfs get -o value -Hp {property} {dataset}"));

    // Gives the full name of the snapshot that it has made.
    private async Task<string> Sanoid(string dataset)
    {
        await machine.Run($"printf '[{dataset}]\\nhourly=1\\ndaily=0\\nmonthly=0\\nautosnap=yes\\n' >/etc/sanoid/sanoid.conf");
        await machine.Run("sanoid --take-snapshots");
        return (await machine.Run($"zfs list -H -t snapshot -o name {dataset} | grep @autosnap_")).Trim();
    }

    private Task<Evidence> RollBack(string snapshot)
    {
        var id = JobId.Parse(RunningAgent.AgentUlid).Derive($"back{++rollbacks}");
        var entry = new JobJournal(host.Files.Host, host.Clock).Add(new RollBackGuest(id, 3600, new(100), snapshot));
        return new GuestRollback(host.Guest, new JobSteps(host.Files.Host, entry, host.Clock, default)).Run(snapshot, null, probe: null);
    }

    // The host gets the machine's own files.
    private async Task CopyProc()
    {
        if (Directory.Exists(host.Files.Host.At("/proc/spl")))
        {
            Directory.Delete(host.Files.Host.At("/proc/spl"), recursive: true);
        }

        var paths = await machine.Run("find /proc/spl/kstat/zfs -name state -o -name arcstats; echo /proc/meminfo");
        foreach (var path in paths.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            host.Files.Write(path[1..], await machine.Run($"cat {path}"));
        }
    }

    private async Task<(string Pools, string? OfStorage)> States()
    {
        await CopyProc();
        var inventory = await host.Inventory();
        var pools = inventory.Host!.ZfsPools!.Select(pool => $"{pool.Key} {pool.Value}");
        return (string.Join(", ", pools), inventory.Storages!.Single(storage => storage.Name is "zfs").Health);
    }

    private async Task<(long OfLinux, long Ours)> Memory()
    {
        await CopyProc();
        var ofLinux = ProcFiles.Memory(await File.ReadAllBytesAsync(host.Files.Host.At("/proc/meminfo")))!;
        return (ofLinux.TotalBytes - ofLinux.UsedBytes, HostMemory.Available(host.Files.Host)!.Value);
    }
}
