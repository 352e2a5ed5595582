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

            var message = CreateMessage(newId(), halt, [.. related.Select(entry => entry.Alert)]);
            var sent = message.Alerts.ToHashSet();
            gathered.RemoveAll(entry => sent.Contains(entry.Alert));
            delivery = delivery with
            {
                Gathered = delivery.SelectGathered(alert => !sent.Contains(alert)),
                Outbox = [.. delivery.Outbox, message],
            };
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
            && reports.FindRun(alert) is { Reason: null, Schedule.Campaign: not null, Targets: [_, ..] } run
            && run.Targets.All(target => target.Via.Cluster == halt.Cluster);
    }

    // The schedule's alert gets no line, because it only repeats the reason for the halt.
    private static Message CreateMessage(string id, Alert halt, Alert[] related)
    {
        var message = Message.Of(id, [halt]);
        var failures = related.Where(alert => alert.Machine is not null).Select(alert => alert.Text);
        return message with { Lines = [.. message.Lines, .. failures], Alerts = [halt, .. related] };
    }
}
