using NannyOrleans.Domain.Alerts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Notifications;

/// <summary>
/// Gives updates that failed in the same night with the same code one recovery notification, although each machine recovers in its own run.
/// Only the notification waits: the alerts end as usual, so a machine that fails again raises a new one.
/// </summary>
/// <param name="rules">The target's rules.</param>
/// <param name="unsettled">The alerts that were not settled before the notices were read.</param>
/// <param name="now">The current time.</param>
public sealed class RecoveryGroups(IReadOnlyList<NotificationRule> rules, IReadOnlyList<Alert> unsettled, DateTimeOffset now)
{
    /// <summary>No recovery waits longer. By then, a weekly schedule has retried the other machines.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromDays(8);

    private static readonly TimeSpan SameNight = TimeSpan.FromHours(8);

    /// <summary>True for the end of an alert that may have to wait for others.</summary>
    public static bool MayWait(Alert alert) => alert.EndedAt is not null && IsFailedUpdate(alert);

    /// <summary>Keeps the recoveries that have to wait, and passes all other gathered alerts to <paramref name="flushOthers"/>.</summary>
    public Delivery Flush(Delivery delivery, Func<string> newId, Func<Delivery, Delivery> flushOthers)
    {
        var beginnings = delivery.Gathered.SelectMany(gathering => gathering.Alerts).Where(alert => alert.EndedAt is null).ToArray();
        var unsentIds = beginnings.Select(alert => alert.Id).ToHashSet();
        var unsentKeys = beginnings.Select(alert => alert.Key).ToHashSet();
        var outstanding = unsettled.Where(alert => AlertMachine.AnnouncesEnd(alert) && IsGrouped(alert)).ToLookup(alert => alert.Code);
        var down = unsettled.Where(alert => alert is { IsOutage: true, EndedAt: null }).Select(alert => alert.Machine).ToHashSet();
        var held = new HashSet<Alert>();
        foreach (var group in delivery.SelectGathered(alert => MayWait(alert) && IsGrouped(alert) && !unsentIds.Contains(alert.Id)))
        {
            // A machine has failed again, and its old recovery must arrive first or it would seem to resolve the new alert.
            if (group.Alerts.Any(alert => unsentKeys.Contains(alert.Key)))
            {
                delivery = delivery.MoveToOutbox(Message.Of(newId(), group.Alerts));
            }
            else if (now - group.Since < LongestWait && group.Alerts.Count < Delivery.MostTogether)
            {
                // A late "Resolved" must not name a machine that has gone down in the meantime.
                var isAnyDown = group.Alerts.Any(alert => down.Contains(alert.Machine));
                held.UnionWith(group.Alerts.Where(alert => isAnyDown || outstanding[alert.Code].Any(other => IsSameNight(alert, other))));
            }
        }

        var others = delivery with { Gathered = delivery.SelectGathered(alert => !held.Contains(alert)) };
        var flushed = flushOthers(others);
        if (ReferenceEquals(flushed, others))
        {
            return delivery;
        }

        return flushed with { Gathered = [.. delivery.SelectGathered(held.Contains), .. flushed.Gathered] };
    }

    /// <summary>True if two recoveries neither failed nor ended together, so that the later one must not share the other's wait.</summary>
    internal static bool AreSeparate(Alert earlier, Alert later) =>
        MayWait(later) && !IsSameNight(earlier, later) && later.EndedAt - earlier.EndedAt > Delivery.LongestWait;

    // The code of a rollback or revert says nothing about its cause.
    private static bool IsFailedUpdate(Alert alert) =>
        alert is { Kind: AlertKind.PatchFailed, IsOutage: false } && !JobCode.IsUndone(alert.Code);

    private static bool IsSameNight(Alert alert, Alert other) => (alert.BeganAt - other.BeganAt).Duration() <= SameNight;

    // Rules are additive, so one rule without grouping is enough to send a recovery at once.
    private bool IsGrouped(Alert alert)
    {
        if (!IsFailedUpdate(alert))
        {
            return false;
        }

        var selecting = rules.Where(rule => rule.Digest is null && rule.Matches(alert)).ToArray();
        return selecting is not [] && selecting.All(rule => rule.GroupRecoveries is true);
    }
}
