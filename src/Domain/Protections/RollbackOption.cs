using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Protections;

/// <summary>A snapshot or backup that a person can take a guest back to.</summary>
/// <param name="Point">The snapshot or backup.</param>
/// <param name="Update">The update that it protected; null when history does not have that.</param>
/// <param name="Undone">The updates that going back undoes, newest first.</param>
public sealed record RollbackOption(RestorePoint Point, OperationRecord? Update, IReadOnlyList<OperationRecord> Undone)
{
    private const int LongestRollbackSeconds = 86400;

    // The person has agreed to lose the guest's work until now, not until its host is back.
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(15);

    /// <summary>True for the point from just before the update that has made the guest worse.</summary>
    public bool IsLastGood { get; init; }

    /// <summary>True for a point that was made while the guest was worse.</summary>
    public bool IsOfUnhealthyGuest { get; init; }

    /// <summary>True for the snapshot that a rollback takes when a person names none.</summary>
    public bool IsDefault { get; init; }

    /// <summary>Of such a point: the probes that passed before the guest became worse. Its own update knows them as failing.</summary>
    public IReadOnlyList<ProbeResult> MustPass { get; init; } = [];

    /// <summary>The guest's changes at the time when it was listed.</summary>
    public GuestChanges Changes { get; init; } = new([], [], null);

    /// <summary>Marks the points of a guest by its ledger. Only the last good one is the default of a guest that is worse.</summary>
    /// <param name="options">Its points, newest first.</param>
    /// <param name="ledger">Its ledger, or that of the machine inside it.</param>
    /// <param name="cause">The work that has made it worse; null when there is none, or history does not have it any more.</param>
    public static RollbackOption[] Marked(RollbackOption[] options, MachineUpdates ledger, OperationRecord? cause)
    {
        if (UpdateLedger.LastGoodBefore(ledger) is not { } update)
        {
            var newest = options.FirstOrDefault(option => RestorePoint.UpdateOf(option.Point.Name) is not null);
            return [.. options.Select(option => option with { IsDefault = ReferenceEquals(option, newest) })];
        }

        var mark = ledger.Watch!;
        var before = cause?.Evidence?.Before ?? [.. mark.Probes.Select(name => new ProbeResult(name))];
        ProbeResult[] mustPass = [.. before.Where(probe => probe.Problem is null)];

        // An update of several projects names the snapshot from before the one that has failed.
        var named = options.FirstOrDefault(option => option.Point.Name == cause?.Evidence?.Snapshot?.Name);
        var lastGood = named?.Point.Name ?? RestorePoint.NameFor(update);
        return [.. options.Select(Mark)];

        RollbackOption Mark(RollbackOption option)
        {
            var isItsSnapshot = option.Point.Name == lastGood;
            var isLastGood = isItsSnapshot || option.Point.Name == cause?.Evidence?.Backup?.Name;
            var isLater = !isLastGood && option.Point.At >= (cause?.StartedAt ?? mark.Since);
            return option with
            {
                IsLastGood = isLastGood,
                IsDefault = isItsSnapshot,
                IsOfUnhealthyGuest = isLater,
                MustPass = isLater ? mustPass : [],
                Undone = [.. option.Undone.Select(WithProbesOfMark)],
            };
        }

        // An update that has failed only later has no failed probes of its own, and all its projects would be held.
        OperationRecord WithProbesOfMark(OperationRecord undone)
        {
            if (undone.Id != update || undone.Evidence?.Failed is [_, ..])
            {
                return undone;
            }

            return FailedProjects.WithLateFailure(undone, [.. mark.Probes.Select(name => new ProbeResult(name, mark.Problem))]);
        }
    }

    /// <summary>Lists the guest's snapshots of ours, and the newest backup that an update or a refused rollback has named.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="updates">Its updates, newest first.</param>
    /// <param name="rollbacks">Its last rollbacks.</param>
    /// <param name="removals">The tasks by which people have asked for the removal of its points; null for none.</param>
    public static RollbackOption[] All(
        GuestSeen guest, IReadOnlyList<OperationRecord> updates, IReadOnlyList<OperationRecord> rollbacks,
        IReadOnlyList<OperationRecord>? removals = null)
    {
        var byPeople = (removals ?? []).Where(task => task.Status is OperationStatus.Succeeded).Select(PointRemovals.PointOf);
        var gone = byPeople.Concat(updates.SelectMany(update => update.Evidence?.RemovedBackups ?? [])).ToHashSet();
        var points = (guest.Snapshots ?? []).Where(snapshot => !gone.Contains(snapshot.Name)).ToList();
        var backups = updates.Concat(rollbacks).Select(operation => operation.Evidence?.Backup).OfType<RestorePoint>();
        if (backups.Where(backup => !gone.Contains(backup.Name)).MaxBy(backup => backup.At) is { } newest)
        {
            points.Add(newest);
        }

        return [.. points.OrderByDescending(point => point.At).Select(point => Of(point, updates))];
    }

    /// <summary>Gives a backup an obstacle while the guest's storage is known to be too full for a copy.</summary>
    public RollbackOption CheckSpace(GuestSeen guest, NodeName node, IEnumerable<StorageView> storages)
    {
        if (Point.Needs is not { } needs || !(guest.Disks ?? []).Any(disk => disk.Volume.Split(':')[0] == needs.Storage))
        {
            return this;
        }

        var storage = storages.FirstOrDefault(known => known.Name == needs.Storage && (known.Node is null || known.Node == node));
        if (storage?.Status is not "available" || storage.TotalBytes - storage.UsedBytes is not { } free || free >= needs.Bytes)
        {
            return this;
        }

        var obstacle = $"storage {needs.Storage} has {Wording.Bytes(Math.Max(free, 0))} free, and restoring the backup beside the guest "
            + $"needs {Wording.Bytes(needs.Bytes)}. Free some space, or restore it in Proxmox VE";
        return this with { Point = Point with { Obstacle = obstacle } };
    }

    /// <summary>Says why a guest can't go back to it now; null when it can.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="inside">The machine inside it; the guest itself where there is none.</param>
    public Refusal? Obstacle(Target guest, Target inside)
    {
        // Its snapshot would make it start with its host again, and its backup would run beside the guest that has its addresses.
        if (GuestMachine.Replaced(guest.Guest!) is { } replaced)
        {
            return replaced;
        }

        if (Point.Obstacle is { } obstacle)
        {
            return new(JobCode.RollbackFailed, $"{obstacle}.");
        }

        if (guest.Node.Status is NodeStatus.Offline)
        {
            return new("agent-offline", $"The agent of {guest.Node.Name} is not connected.");
        }

        var isBackup = RestorePoint.UpdateOf(Point.Name) is null;
        if (isBackup && inside.Machine is not null && inside.Node.Host?.SmbiosUuid != guest.Guest!.Seen.SmbiosUuid)
        {
            return new(JobCode.RollbackFailed, "Its agent is linked by hand, and would stay with the old VM. Restore it in Proxmox VE.");
        }

        return null;
    }

    /// <summary>True when a health check has found this server running in the guest.</summary>
    public bool RewindsServer() =>
        Undone.Append(Update).Any(update => update?.Evidence?.Before?.Any(probe => probe.IsOfType(CheckType.Server)) is true);

    /// <summary>Lists the packages that <see cref="Prepare"/> would hold.</summary>
    public IReadOnlyList<string> ListHolds(DateTimeOffset now)
    {
        if (Undone is not [var newest, ..])
        {
            return [];
        }

        var rollback = newest with { Id = newest.Id.Derive("preview"), Work = WorkKind.Rollback, Evidence = null };
        return RollbackHolds.Of(rollback, Undone, [], now)?.PackageNames ?? [];
    }

    /// <summary>The rollback to it, ready to be queued, with the hold that it leaves.</summary>
    public OutboxEntry Prepare(JobId id, Target target, string requestedBy, DateTimeOffset now, bool moveBackupJobs = false)
    {
        var guest = target.Guest!;
        var isOutside = !GuestAgents.TakesCommands(guest);
        var before = MustPass.UnionBy(Update?.Evidence?.Before ?? [], probe => probe.Name);
        var order = new ProtectionOrder(Update?.Protection ?? new(), requestedBy)
        {
            Address = guest.IpAddress,
            FromOutside = isOutside,
            Before = [.. before.Where(probe => !isOutside || probe.Problem is not null)],
        };
        var isRestore = RestorePoint.UpdateOf(Point.Name) is null;
        var job = new RollBackGuest(id, LongestRollbackSeconds, guest.Vmid, Point.Name)
        {
            Protection = order,
            StartBy = now + StartWithin,
            Update = Update?.Id,
            ConfirmedUntil = Changes.LastAt ?? Point.At,
            MoveBackupJobs = moveBackupJobs && isRestore,
        };
        var entry = OperationTarget.Of(target).Value!.Protect(job, now);
        return entry with
        {
            Operation = entry.Operation with { Follows = Update?.Id, Undoes = UpdateLedger.Undoing(Undone), IsRestore = isRestore },
            Hold = RollbackHolds.Of(entry.Operation, Undone, [], now),
        };
    }

    private static RollbackOption Of(RestorePoint point, IReadOnlyList<OperationRecord> updates)
    {
        var updateId = RestorePoint.UpdateOf(point.Name);
        var own = updates.LastOrDefault(update =>
            update.Id == updateId || update.Evidence?.Backup?.Name == point.Name || update.Evidence?.Snapshot?.Name == point.Name);
        var since = updates.Where(update => update.Id == own?.Id || update.StartedAt >= point.At).ToArray();
        return new(point, own ?? since.LastOrDefault(), [.. since.Where(update => update.Evidence is not { RolledBack: true })]);
    }
}
