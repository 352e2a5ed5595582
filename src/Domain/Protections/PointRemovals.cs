using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Protections;

/// <summary>The removal of a snapshot or backup that a person asks for. Whether it is ours, only its host can tell.</summary>
public static class PointRemovals
{
    /// <summary>The refusal of a point that its guest may still need.</summary>
    public const string StillNeeded = "restore-point-needed";

    // The reason of a stored task says which point it has removed, so this text must not change.
    private const string ReasonBeginning = "Removal of restore point ";
    private const int LongestSeconds = 86400;
    private const int NamedPackages = 10;

    // The person has agreed for the guest as it is now, not as it is when its host is back.
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(30);

    /// <summary>Says why a point must stay; null when nothing is known against its removal.</summary>
    public static Refusal? Obstacle(RollbackOption option, GuestView guest)
    {
        if (guest.Seen.Tags?.Contains(RestorePoint.RollingBackTag) is true)
        {
            return new(StillNeeded, $"The rollback of {guest.Name} has not finished, so a snapshot may be the only copy of its disk. "
                + "Finish the rollback first. Its task has the commands.");
        }

        if (option.IsLastGood || option.Point.Kept)
        {
            return new(StillNeeded, $"{guest.Name} has been unhealthy since an update, and this is its last good state. "
                + "Fix it, roll it back, or accept its state first.");
        }

        return null;
    }

    /// <summary>Says what can no longer be undone without a point.</summary>
    /// <param name="option">The point.</param>
    /// <param name="all">All points of its guest.</param>
    /// <param name="guest">The guest.</param>
    public static string Warning(RollbackOption option, IReadOnlyList<RollbackOption> all, GuestView guest)
    {
        var ofNewer = all.Where(other => other.Point.At > option.Point.At).SelectMany(other => other.Undone).Select(update => update.Id);
        var lost = option.Undone.ExceptBy(ofNewer, update => update.Id).ToArray();
        string[] packages = [.. lost.SelectMany(update => update.Findings?.Packages ?? []).Select(package => package.Name).Distinct()];
        var what = "The update that followed it";
        if (lost.Any(update => update.Work is WorkKind.ReleaseUpgrade))
        {
            what = "The release upgrade";
        }
        else if (packages is not [])
        {
            what = $"The update of {Wording.FirstOf(packages, NamedPackages)}";
        }

        var hasOlder = all.Any(other => other.Point.At < option.Point.At);
        var effect = hasOlder ? "can then be rolled back only with an older restore point" : "can then no longer be rolled back";
        var warning = $"{guest.Name} can never go back to this state again. {what} {effect}.";
        var isSnapshot = RestorePoint.UpdateOf(option.Point.Name) is not null;
        return isSnapshot && guest.Seen.SnapshotWarning is { } more ? $"{warning} {more}" : warning;
    }

    /// <summary>The removal, ready to be queued, or why there can be none.</summary>
    public static Outcome<OutboxEntry> Prepare(JobId id, Target target, RollbackOption option, string requestedBy, DateTimeOffset now)
    {
        var carrier = OperationTarget.Of(target);
        if (carrier.IsRefused)
        {
            return carrier.Refusal;
        }

        if (Obstacle(option, target.Guest!) is { } obstacle)
        {
            return obstacle;
        }

        if (target.Node.Status is NodeStatus.Offline)
        {
            return new Refusal("agent-offline", $"The agent of {target.Node.Name} is not connected.");
        }

        var job = new RemoveRestorePoints(id, LongestSeconds, target.Guest!.Vmid, [option.Point.Name])
        {
            Protection = new(new(), requestedBy),
            StartBy = now + StartWithin,
        };
        var entry = carrier.Value.Protect(job, now);
        return entry with { Operation = entry.Operation with { Reason = ReasonBeginning + option.Point.Name } };
    }

    /// <summary>The name of the point that a task removes; null for any other task.</summary>
    public static string? PointOf(OperationRecord task)
    {
        if (task is not { Work: WorkKind.ProtectionStep, Reason: { } reason })
        {
            return null;
        }

        return reason.StartsWith(ReasonBeginning, StringComparison.Ordinal) ? reason[ReasonBeginning.Length..] : null;
    }
}
