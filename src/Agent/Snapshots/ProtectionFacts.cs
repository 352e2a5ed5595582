using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Snapshots;

/// <summary>Adds to an inventory what is known about each guest's snapshots. Not for use from two places at once.</summary>
internal sealed class ProtectionFacts(Host host, TimeProvider clock)
{
    private readonly ZfsSnapshots zfs = new(host, clock);

    /// <summary>Completes the guests of one round.</summary>
    /// <param name="guests">The guests as they were seen.</param>
    /// <param name="files">The files of those whose configuration could be read.</param>
    /// <param name="storages">The node's storages; null when they are not known.</param>
    /// <param name="figures">How full they are.</param>
    /// <param name="cancellationToken">Ends the waiting for ZFS.</param>
    public async Task<IReadOnlyList<GuestSeen>> Add(
        IReadOnlyList<GuestSeen> guests, IReadOnlyDictionary<Vmid, GuestSnapshots> files, IReadOnlyList<StorageCfg>? storages,
        IReadOnlyList<StorageSeen> figures, CancellationToken cancellationToken)
    {
        var all = files.Values.SelectMany(file => Datasets(file, storages)).ToHashSet();
        var withOurs = files.Values.Where(file => file.Ours() is not []).SelectMany(file => Datasets(file, storages)).ToHashSet();
        var ofVms = files.Values.SelectMany(file => new SnapshotCost(file.Type, file.Conf, storages).ZfsVolumes).ToHashSet();
        await zfs.Look(all, withOurs, ofVms, cancellationToken);
        return [.. guests.Select(guest => Complete(guest, files.GetValueOrDefault(guest.Vmid), storages, figures))];
    }

    /// <summary>Marks the guests for whose backups the owner has to choose a storage.</summary>
    public async Task<IReadOnlyList<GuestSeen>> AddBackupTargets(
        IReadOnlyList<GuestSeen> guests, IReadOnlyList<StorageCfg>? storages, BackupJobs jobs, CancellationToken cancellationToken)
    {
        if (storages is null || !storages.Any(storage => storage.TakesBackups))
        {
            return guests;
        }

        try
        {
            var targets = new BackupTargets(host, await jobs.Enabled(cancellationToken));
            var backups = new BackupLedger(host).List().ToLookup(backup => backup.Vmid, backup => backup.Storage);
            return [.. guests.Select(guest => guest with { NeedsBackupStorage = HasNone(guest.Vmid) })];

            bool HasNone(Vmid vmid) =>
                targets.ListJobStorages(vmid) is [] && targets.ListWithoutJob(vmid, storages, backups[vmid].LastOrDefault()) is [];
        }
        catch (IOException)
        {
            return guests; // the backup itself is refused while the jobs can't be read
        }
    }

    private static string[] Datasets(GuestSnapshots file, IReadOnlyList<StorageCfg>? storages) =>
        [.. file.Conf.Disks.Select(new SnapshotCost(file.Type, file.Conf, storages).DatasetOf).OfType<string>()];

    private GuestSeen Complete(
        GuestSeen guest, GuestSnapshots? file, IReadOnlyList<StorageCfg>? storages, IReadOnlyList<StorageSeen> figures)
    {
        if (file is null)
        {
            return guest;
        }

        var cost = new SnapshotCost(file.Type, file.Conf, storages) { ZfsSizes = zfs.Sizes };
        var datasets = Datasets(file, storages);
        var ours = Array.ConvertAll(file.Ours(storages), point => zfs.WithObstacle(point, datasets));
        var obstacle = GuestSnapshots.Obstacle(file.Conf, storages);
        string? warning = null;
        if (obstacle is null)
        {
            warning = $"{cost.Warning} {zfs.Warning(file, datasets)}".Trim();
        }

        return guest with
        {
            Snapshots = ours is [] ? null : ours,
            NoSnapshot = obstacle ?? cost.NoRoom(figures),
            NoBackup = GuestBackups.Obstacle(file.Conf),
            SnapshotWarning = warning is "" ? null : warning,
        };
    }
}
