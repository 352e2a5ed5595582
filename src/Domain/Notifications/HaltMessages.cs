using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Domain.Notifications;

/// <summary>Sends a halted rolling update, the failures behind it and the alert of its schedule as one notification.</summary>
internal static class HaltMessages
{
    /// <summary>Moves those alerts to the outbox as soon as the first of them is due, so that none is delayed.</summary>
    public static Delivery Flush(
        Delivery delivery, DateTimeOffset now, Func<string> newId, IReadOnlyList<Alert> unsettled, NightReports reports)
    {
        var gathered = delivery.Gathered.SelectMany(gathering => gathering.Alerts, (gathering, alert) => (gathering.Due, Alert: alert))
            .ToList();

        // An alert that has ended meanwhile is left to the rules that order it with its recovery.
        var ended = gathered.Select(entry => entry.Alert).Concat(unsettled).Where(alert => alert.EndedAt is not null)
            .Select(alert => alert.Key).ToHashSet();
        gathered.RemoveAll(entry => ended.Contains(entry.Alert.Key));
        foreach (var (due, halt) in gathered.FindAll(entry => entry.Alert.Kind is "campaign-halted"))
        {
            var related = gathered.Where(entry => BelongsTo(halt, entry.Alert, reports)).Take(Delivery.MostTogether - 1).ToList();
            if (related is [] || (due > now && related.All(entry => entry.Due > now)))
            {
                continue;
            }

            var message = CreateMessage(newId(), halt, related.Select(entry => entry.Alert));
            var sent = message.Alerts.ToHashSet();
            gathered.RemoveAll(entry => sent.Contains(entry.Alert));
            delivery = delivery.MoveToOutbox(message);
        }

        return delivery;
    }

    private static bool BelongsTo(Alert halt, Alert alert, NightReports reports)
    {
        if (alert.Kind is AlertKind.PatchFailed or "task-failed")
        {
            return alert.Cluster == halt.Cluster && (alert.IsOutage || alert.Machine == halt.Machine);
        }

        return alert.Kind is "schedule-missed"
            && reports.FindRun(alert) is { Targets: [_, ..] } run
            && run.Targets.All(target => halt.Key.StartsWith($"{halt.Kind}/{target.Via.Cluster}/{target.Work}/", StringComparison.Ordinal));
    }

    // An outage gives the title and the link. The schedule's alert gets no line, because it only repeats the reason for the halt.
    private static Message CreateMessage(string id, Alert halt, IEnumerable<Alert> related)
    {
        Alert[] alerts = [.. related.Prepend(halt).OrderByDescending(alert => alert.IsOutage)];
        var parts = alerts.Where(alert => alert.Kind is not "schedule-missed").Select(alert => Message.Of(id, [alert])).ToList();
        return parts[0] with { Lines = [.. parts.SelectMany(part => part.Lines).Distinct()], Alerts = alerts };
    }
}
