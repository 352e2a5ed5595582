using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Decides which alerts need not interrupt the owner, and when that ends.</summary>
internal static class QuietAlerts
{
    private static readonly TimeSpan LongestRepair = TimeSpan.FromMinutes(15);

    // A second failure in the same night says nothing new about a mirror.
    private static readonly TimeSpan SameNight = TimeSpan.FromHours(12);

    // By then, a weekly schedule has tried again.
    private static readonly TimeSpan LongestRetry = TimeSpan.FromDays(8);

    /// <summary>Finds the reason for a failed task; null when the owner has to act.</summary>
    /// <param name="task">The failure.</param>
    /// <param name="isOutage">True when the failure itself may have left something down.</param>
    /// <param name="isDownAlready">True when the machine has the alert of its failed health checks.</param>
    public static QuietReason? FindReason(FailedTask task, bool isOutage, bool isDownAlready)
    {
        if (JobCode.IsUnhealthy(task.Code) || task.StillFails)
        {
            return null;
        }

        if (JobCode.IsRepair(task.Code))
        {
            return QuietReason.Repaired;
        }

        if (task.WasWatched && (!isOutage || isDownAlready))
        {
            return QuietReason.Watched;
        }

        if (isDownAlready)
        {
            return QuietReason.SameOutage;
        }

        // Other tasks are events, which have no second failure that would end the wait.
        return task is { IsOfSchedule: true, Source: not null } && FailureAdvice.Passes(task.Code) ? QuietReason.WillRetry : null;
    }

    /// <summary>True for the open alert of a failed update whose reason to be quiet has ended without another failure.</summary>
    public static bool HasOutlasted(Alert failure, bool isDown, DateTimeOffset now) => failure.Quiet switch
    {
        QuietReason.SameOutage => !isDown && !JobCode.IsUnhealthy(failure.Code),
        QuietReason.WillRetry => now - failure.BeganAt > LongestRetry,
        _ => false,
    };

    /// <summary>True for a warning that every cluster has while one of its nodes is offline.</summary>
    public static bool FollowsFromOfflineNode(ClusterAlert problem) =>
        problem.Level is AlertLevel.Warning && problem.Code is "quorum" or "last-vote" or "ceph";

    /// <summary>Decides the reason of an open alert that a search has found again.</summary>
    public static QuietReason? Update(Alert known, Alert found, DateTimeOffset now)
    {
        if (found.Quiet is QuietReason.Repaired)
        {
            return found.Quiet;
        }

        // Once the owner has been told, going quiet would swallow the recovery, or announce the same problem twice.
        if (known.Quiet is null)
        {
            return null;
        }

        var age = now - known.BeganAt;
        var hasLasted = (found.Quiet is QuietReason.RepairComing && age >= LongestRepair)
            || (found.Quiet is QuietReason.WillRetry && age >= SameNight);
        return hasLasted ? null : found.Quiet;
    }
}
