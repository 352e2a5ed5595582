using NannyOrleans.Lab.Cluster;
using NannyOrleans.Lab.Guests;

namespace NannyOrleans.Lab.Commands;

/// <summary>What stands in the way of a migration, each check in the phase in which Proxmox VE has it.</summary>
/// <param name="host">Where the guest is.</param>
/// <param name="vmid">Which.</param>
/// <param name="conf">Its conf.</param>
/// <param name="ask">What was asked for.</param>
/// <param name="isRunning">Whether it ran when the migration began.</param>
internal sealed class MigrationChecks(LabHost host, int vmid, GuestConf conf, MigrationAsk ask, bool isRunning)
{
    private static readonly string[] Copied = ["dir", "btrfs", "zfspool", "lvmthin", "lvm"];

    private readonly IReadOnlyList<ConfigSection> storages = Storages.ReadFile(host.EtcPve);
    private readonly Replication replication = new(ConfigSection.ReadFile($"{host.EtcPve}/{Replication.File}"), vmid);

    /// <summary>Of a container, before it is shut down. What its snapshots forbid comes after that.</summary>
    public string? Container()
    {
        if (conf["lock"] is { } why) { return $"CT is locked ({why})"; }
        if (isRunning && ask.IsOnline) { return "lxc live migration is currently not implemented"; }
        if (isRunning && !ask.IsRestart) { return "running container can only be migrated in restart mode"; }
        foreach (var (key, volume, options) in MountPoints(conf))
        {
            if (volume.StartsWith('/'))
            {
                if (options.GetValueOrDefault("shared") is "1") { continue; }
                return $"cannot migrate local {(volume.StartsWith("/dev/", StringComparison.Ordinal) ? "device" : "bind")} mount point '{key}'";
            }

            var storage = volume.Split(':')[0];
            if (Lacking(storage) is { } refusal) { return refusal; }
            if (!host.Release.ContainerContent.Intersect((Storage(storage)["content"] ?? "").Split(',')).Any())
            {
                return $"content type 'rootdir' is not available on storage '{storage}'";
            }
        }

        return null;
    }

    /// <summary>Of a VM: `qm migrate` looks at this before there is a task.</summary>
    public string? MachineAsked()
    {
        if (conf["lock"] is { } why) { return $"VM is locked ({why})"; }
        if (isRunning && !ask.IsOnline) { return "can't migrate running VM without --online"; }
        if (isRunning && replication.IsUsed && !replication.Reaches(ask.Target) && !ask.IsForced)
        {
            return $"Cannot live-migrate replicated VM to node '{ask.Target}' - not a replication target. Use 'force' to override.";
        }

        return MachineVolume.Of(conf).Where(v => v.IsAttached).Select(v => v.Storage).OfType<string>()
            .Select(Lacking).FirstOrDefault(r => r is not null);
    }

    /// <summary>Of a VM, before anything changes.</summary>
    public string? Machine()
    {
        if (replication.IsRemoved(ask.Target)) { return "refusing to migrate replicated VM whose replication job is marked for removal"; }
        var nodes = host.Plan.Hosts.Select(h => h.Name).ToList();
        return MachineAsked() ?? LocalDevices.Of(conf, isRunning, host.Release, host.EtcPve, nodes).Refusal(ask.Target, isRunning);
    }

    /// <summary>The disks, which are looked at with the guest's lock held: what the log says of them, and why they cannot go.</summary>
    public (IReadOnlyList<string> Log, string? Failure) Disks(bool isContainer) => isContainer ? ContainerDisks() : MachineDisks();

    private (IReadOnlyList<string> Log, string? Failure) ContainerDisks()
    {
        var now = MountPoints(conf).Select(m => m.Volume).ToList();
        var inSnapshots = conf.Snapshots.SelectMany(name => MountPoints(conf.Snapshot(name)!)).Select(m => m.Volume).ToHashSet();
        var volumes = now.Concat(inSnapshots).Where(v => !v.StartsWith('/')).Distinct().Order(StringComparer.Ordinal)
            .ToLookup(v => Storages.IsShared(Storage(v.Split(':')[0])));
        var log = volumes[true].Where(now.Contains).Select(v => $"volume '{v}' is on shared storage '{v.Split(':')[0]}'").ToList();
        log.AddRange(volumes[false]
            .Select(v => $"found local volume '{v}' ({(now.Contains(v) ? "in current VM config" : "referenced by snapshot(s)")})"));
        var bad = volumes[false].Select(v => (Volume: v, Reason: ContainerDisk(Storage(v.Split(':')[0]).Type, inSnapshots.Contains(v))))
            .Where(v => v.Reason is not null).ToList();
        log.AddRange(bad.Select(v => $"can't migrate local volume '{v.Volume}': {v.Reason}"));
        return (log, bad.Count > 0 ? "can't migrate CT - check log" : null);
    }

    private static string? ContainerDisk(string type, bool isInSnapshot) =>
        isInSnapshot && type is not ("zfspool" or "btrfs") ? "non-migratable snapshot exists"
        : !Copied.Contains(type) ? $"storage type '{type}' not supported"
        : null;

    private (IReadOnlyList<string> Log, string? Failure) MachineDisks()
    {
        var all = MachineVolume.Of(conf).Where(v => v.Id is not "none").ToList();
        var local = all.Where(v => v.Storage is { } storage ? !Storages.IsShared(Storage(storage)) : !v.IsMarkedShared || v.Id[0] is not '/').ToList();
        var log = local.Where(v => v.Storage is not null)
            .Select(v => $"found local{(IsReplicated(v) ? ", replicated" : "")} disk '{v.Id}' ({Place(v)})").ToList();
        var bad = local.Select(v => (Volume: v, Reason: MachineDisk(v))).Where(v => v.Reason is not null).ToList();
        log.AddRange(bad.Select(v => v.Volume.Id is "cdrom" ? v.Reason! : $"can't migrate local disk '{v.Volume.Id}': {v.Reason}"));
        if (bad.Count > 0) { return (log, "Problem found while scanning volumes - can't migrate VM - check log"); }
        var foreign = local.FirstOrDefault(v => !Copied.Contains(Storage(v.Storage!).Type));
        if (foreign is null) { return (log, null); }
        var type = Storage(foreign.Storage!).Type;
        return (log, $"Problem found while scanning volumes - can't migrate '{foreign.Id}' - storage type '{type}' not supported");
    }

    private string? MachineDisk(MachineVolume volume)
    {
        if (volume.Id is "cdrom") { return "can't migrate local cdrom drive"; }
        if (volume.Storage is not { } storage) { return "local file/device"; }
        if (Lacking(storage) is { } refusal) { return refusal; }
        if (volume.IsCdrom) { return volume.IsCloudInit ? null : "local cdrom image"; }
        if (volume.IsState) { return null; }
        if (volume.Snapshots.Count > 0 && isRunning && !IsReplicated(volume))
        {
            return "online storage migration not possible if non-replicated snapshot exists";
        }

        if (volume.Snapshots.Count > 0 && !KeepsSnapshots(volume, Storage(storage))) { return "non-migratable snapshot exists"; }
        return volume.IsAttached && isRunning && !ask.WithLocalDisks
            ? "can't live migrate attached local disks without with-local-disks option"
            : null;
    }

    private static bool KeepsSnapshots(MachineVolume volume, ConfigSection storage) => storage.Type is "zfspool"
        || (storage.Type is "btrfs" && volume.Id.EndsWith(".raw", StringComparison.Ordinal))
        || (volume.Id.EndsWith(".qcow2", StringComparison.Ordinal) && storage["snapshot-as-volume-chain"] is not "1");

    private bool IsReplicated(MachineVolume volume) =>
        replication.Reaches(ask.Target)
        && volume is { IsReplicated: true, IsCdrom: false, Storage: { } storage }
        && Storage(storage).Type is "zfspool";

    private static string Place(MachineVolume volume) => volume switch
    {
        { IsAttached: true } => "attached",
        { IsUnused: true } => "unused",
        { Snapshots.Count: > 0 } => "referenced by snapshot(s)",
        _ => "pending change",
    };

    /// <summary>Why this node or the target does not have a storage; null when both have.</summary>
    private string? Lacking(string storage) => Storages.Refusal(storages, storage, host.Name) ?? Storages.Refusal(storages, storage, ask.Target);

    private static IEnumerable<(string Key, string Volume, IReadOnlyDictionary<string, string> Options)> MountPoints(GuestConf conf)
    {
        foreach (var (key, value) in conf.Keys.Where(k => k.Key is "rootfs" || IsNumbered(k.Key, "mp") || IsNumbered(k.Key, "unused")))
        {
            var options = GuestConf.SubKeys(value);
            yield return (key, options.GetValueOrDefault("") ?? options.GetValueOrDefault("volume", ""), options);
        }
    }

    private static bool IsNumbered(string key, string name) =>
        key.StartsWith(name, StringComparison.Ordinal) && key.Length > name.Length && key[name.Length..].All(char.IsDigit);

    private ConfigSection Storage(string id) => storages.FirstOrDefault(s => s.Id == id) ?? new("", id, []);
}
