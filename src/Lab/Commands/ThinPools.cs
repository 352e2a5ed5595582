using System.Globalization;
using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>Proxmox VE dies with this message in the middle of a command, and its lock stays.</summary>
internal sealed class ThinPoolFailure(string message) : Exception(message);

/// <summary>
/// LVM-thin as a rollback meets it, with `lvs` and `lvcreate`. A rollback removes each volume and makes it anew from its snapshot; one
/// that is cut in between leaves none. Messages and exit codes are those of lvm2 2.03.31 on a real pool.
/// </summary>
internal sealed class ThinPools(LabHost host)
{
    private const string Fields = "vg_name,lv_name,pool_lv,data_percent,metadata_percent,metadata_size";
    private const int Failed = 5;

    /// <summary>The two steps for each volume of a guest that is stopped and locked.</summary>
    /// <exception cref="ThinPoolFailure">One of them fails.</exception>
    public void RollBack(int vmid, GuestConf taken, string name)
    {
        foreach (var volume in VolumesOf(taken))
        {
            if (File.Exists(Removed(volume)))
            {
                throw new ThinPoolFailure($"lvremove '{volume.Path}' error:   Failed to find logical volume \"{volume.Path}\"");
            }

            LabDirectory.Replace(Removed(volume), "");
            PausePoint.Pass(host, vmid, "rollback-removed");
            if (Create(volume) is { } refused)
            {
                throw new ThinPoolFailure($"lvm rollback '{volume.Group}/{volume.SnapshotName(name)}' error: {refused}");
            }
        }
    }

    /// <summary>Why a guest does not start; null when it has all its volumes.</summary>
    public string? Missing(GuestConf conf) => VolumesOf(conf).Where(volume => File.Exists(Removed(volume)))
        .Select(volume => $"no such logical volume {volume.Path}").FirstOrDefault();

    public Answer List(string[] words)
    {
        if (words is ["--noheadings", "--units", "b", "--nosuffix", "--options", "lv_size,data_percent,metadata_percent", var pool])
        {
            return DescribePool(pool);
        }

        if (words is not ["--noheadings", "--separator", ":", "--units", "b", "--nosuffix", "--options", Fields])
        {
            return Answer.Dies(255, $"nanny-lab: `lvs {string.Join(' ', words)}` is not in this lab");
        }

        var lines = Storages.ReadFile(host.EtcPve).Where(storage => storage.Type is "lvmthin").Select(PoolLine).ToList();
        foreach (var conf in Confs())
        {
            var present = VolumesOf(conf).Where(volume => !File.Exists(Removed(volume)));
            lines.AddRange(present.Select(volume => $"{volume.Group}:{volume.Name}:{volume.Pool}:10.00::"));
            lines.AddRange(SnapshotsOf(conf).Select(taken => $"{taken.Of.Group}:{taken.Name}:{taken.Of.Pool}:::"));
        }

        return Answer.Says(string.Concat(lines.Select(line => $"  {line}\n")));
    }

    /// <summary>Only makes a volume again from its own snapshot. Its content comes with the next rollback.</summary>
    public Answer Create(string[] words)
    {
        if (words is not ["-kn", "-n", var name, "-s", var origin] || origin.Split('/') is not [var group, var snapshot])
        {
            return Answer.Dies(255, $"nanny-lab: `lvcreate {string.Join(' ', words)}` is not in this lab");
        }

        var volume = Confs().SelectMany(SnapshotsOf).FirstOrDefault(taken => taken.Of.Group == group && taken.Name == snapshot).Of;
        if (volume is null) { return Answer.Dies(Failed, $"  Snapshot origin LV {snapshot} not found in Volume group {group}."); }
        if (volume.Name != name) { return Answer.Dies(255, "nanny-lab: `lvcreate` makes no other volume than the snapshot's own"); }
        if (!File.Exists(Removed(volume)))
        {
            return Answer.Dies(Failed, $"  Logical Volume \"{name}\" already exists in volume group \"{group}\"");
        }

        return Create(volume) is { } refused ? Answer.Dies(Failed, refused) : Answer.Says($"  Logical volume \"{name}\" created.\n");
    }

    private string? Create(Volume volume)
    {
        if (DataPercent(volume.Storage) >= 100)
        {
            return $"  Cannot create new thin volume, free space in thin pool {volume.Group}/{volume.Pool} reached threshold.";
        }

        File.Delete(Removed(volume));
        return null;
    }

    private Answer DescribePool(string pool)
    {
        var storage = Storages.ReadFile(host.EtcPve).FirstOrDefault(section => $"{section["vgname"]}/{section["thinpool"]}" == pool);
        if (storage is null || new Backups(host).Storage(storage.Id)?.Total is not { } size)
        {
            return Answer.Dies(Failed, $"  Failed to find logical volume \"{pool}\"");
        }

        return Answer.Says($"  {size} {FormatPercentages(storage, ' ')}\n");
    }

    private string PoolLine(ConfigSection storage) =>
        $"{storage["vgname"]}:{storage["thinpool"]}::{FormatPercentages(storage, ':')}:{100 << 20}";

    private string FormatPercentages(ConfigSection storage, char separator)
    {
        var metadata = storage["lab-metadata"]?.TrimEnd('M') ?? "10";
        return string.Create(CultureInfo.InvariantCulture, $"{DataPercent(storage.Id):0.00}{separator}{metadata}.00");
    }

    private double DataPercent(string storage) =>
        new Backups(host).Storage(storage) is { Total: { } total } seen ? 100.0 * seen.Used / total : 0;

    private IEnumerable<GuestConf> Confs()
    {
        var warnings = "";
        foreach (var folder in new[] { "lxc", "qemu-server" })
        {
            foreach (var vmid in host.Vmids(folder))
            {
                if (host.Conf(folder, vmid, ref warnings) is { } conf) { yield return conf; }
            }
        }
    }

    private IEnumerable<(string Name, Volume Of)> SnapshotsOf(GuestConf conf) =>
        from name in conf.Snapshots
        from volume in VolumesOf(conf.Snapshot(name)!)
        select (volume.SnapshotName(name), volume);

    private IEnumerable<Volume> VolumesOf(GuestConf conf) =>
        from disk in Snapshots.Volumes(host.EtcPve, conf)
        where disk.Type is "lvmthin"
        let parts = disk.Volume.Split(':', 2)
        let storage = Storages.ReadFile(host.EtcPve).First(section => section.Id == parts[0])
        select new Volume(storage.Id, storage["vgname"] ?? "pve", storage["thinpool"] ?? "data", parts[^1]);

    private string Removed(Volume volume) => $"{host.Directory.Path}/state/removed-{host.Name}-{volume.Group}-{volume.Name}";

    private sealed record Volume(string Storage, string Group, string Pool, string Name)
    {
        public string Path => $"{Group}/{Name}";

        public string SnapshotName(string snapshot) => $"snap_{Name}_{snapshot}";
    }
}
