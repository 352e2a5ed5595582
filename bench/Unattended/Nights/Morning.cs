using System.Text.Json;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>What NannyOrleans tells the owner after the night, as its API and its webhook have delivered it.</summary>
internal sealed class Morning(
    Dictionary<Guest, string> ids, List<JsonElement> machines, List<JsonElement> alerts, List<JsonElement> notifications) : IMorning
{
    // These can name a guest without suggesting that anything in it is down.
    private static readonly string[] UnrelatedKinds =
    [
        "restart-needed", "overdue", "unchecked", "exploited", "no-protection", "disk", "memory", "load", "server-backup",
        "release-ended", "release-ends", "snapshot-overdue", "snapshot-fills-storage", "removal-failed", "backup-of-bad-update",
    ];

    public bool ShowsAsFine(Guest guest) => machines.Any(row => Text(row, "id") == ids[guest] && Text(row, "verdict") is "fine");

    /// <summary>Finds the text of an open alert, or of a notification that has not been resolved, that names the guest.</summary>
    public string? FindReport(Guest guest)
    {
        var open = alerts.Where(IsOpenFailure).ToList();
        foreach (var alert in open)
        {
            if (Text(alert, "machine") == ids[guest] || Text(alert, "subjects").Contains(ids[guest], StringComparison.Ordinal)
                || Text(alert, "text").Contains(guest.Name, StringComparison.Ordinal))
            {
                return Text(alert, "text");
            }
        }

        var openIds = open.Select(alert => Text(alert, "id")).ToHashSet();
        return notifications
            .Where(body => body.GetProperty("alerts").EnumerateArray().Any(alert => openIds.Contains(Text(alert, "id"))))
            .SelectMany(body => $"{Text(body, "title")}\n{Text(body, "text")}".Split('\n'))
            .Where(line => !line.StartsWith("Updated:", StringComparison.Ordinal)) // a run's summary also lists its successes
            .FirstOrDefault(text => text.Contains(guest.Name, StringComparison.Ordinal));
    }

    /// <summary>Finds the text of an open alert about the node's own health, unless the node is shown as fine.</summary>
    public string? FindReportOfNode()
    {
        var node = machines.Single(row => Text(row, "name") is Lab.Node);
        var own = alerts.Where(alert => IsOpenFailure(alert) && Text(alert, "machine") == Text(node, "id"));
        return Text(node, "verdict") is "fine" ? null : own.Select(alert => Text(alert, "text")).FirstOrDefault();
    }

    private static bool IsOpenFailure(JsonElement alert) =>
        Text(alert, "ended_at") is "" && Text(alert, "severity") is not "info" && !UnrelatedKinds.Contains(Text(alert, "kind"));
}
