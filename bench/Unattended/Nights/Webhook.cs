using System.Diagnostics;
using System.Text.Json;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>Counts NannyOrleans's notifications, and compares them with its alerts to find those that it has yet to send.</summary>
internal sealed class Webhook(string file, CancellationToken cancellationToken)
{
    // Failed updates are collected for five minutes.
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(6);

    // An alert may be sent again when one of these changes.
    private static readonly string[] NewsFields = ["id", "severity", "subjects", "count", "still_fails"];

    private readonly HashSet<(string Id, bool HasEnded)> countedInAdvance = [];
    private int countedBodies;

    public List<JsonElement> ReadBodies() => [.. File.ReadLines(file).Select(line => JsonElement.Parse(line))];

    /// <summary>Waits for the delivery of open alerts, and lists the new notifications except digests and approval requests.</summary>
    public async Task<List<Notification>> Collect(Api api)
    {
        var announced = await WaitForDelivery(api);
        var bodies = ReadBodies();
        List<Notification> notifications = [];
        foreach (var body in bodies.Skip(countedBodies))
        {
            var alerts = ListAlerts(body).Where(alert => !IsApproval(alert)).ToList();
            alerts.RemoveAll(alert => countedInAdvance.Remove(GetKey(alert)));
            if (alerts.Count > 0)
            {
                notifications.Add(new(Text(body, "title"), alerts.All(HasEnded)));
            }
        }

        countedBodies = bodies.Count;

        // A recovery is sent 15 minutes after its alert ends. Counting one for each alert is an upper bound, as some are merged.
        var delivered = bodies.SelectMany(ListAlerts).Select(GetKey).ToHashSet();
        foreach (var alert in announced)
        {
            foreach (var key in ListExpectedKeys(alert).Except(delivered))
            {
                if (countedInAdvance.Add(key))
                {
                    notifications.Add(new(Text(alert, "text"), key.HasEnded, IsDelivered: false));
                }
            }
        }

        return notifications;
    }

    private async Task<List<JsonElement>> WaitForDelivery(Api api)
    {
        var clock = Stopwatch.StartNew();
        List<JsonElement> announced = [];
        await Wait.Until("the notifications", async () =>
        {
            var alerts = await api.List("/api/alerts?state=all&per_page=1000");
            announced = alerts.FindAll(alert => Text(alert, "announced") is "warning" or "error" && !IsApproval(alert));
            var delivered = ReadBodies().SelectMany(ListAlerts).Select(DescribeNews).ToHashSet();
            var open = announced.Where(alert => !HasEnded(alert)).Select(DescribeNews);
            return delivered.IsSupersetOf(open) || clock.Elapsed > DeliveryTimeout;
        }, cancellationToken);
        return announced;
    }

    private static IEnumerable<(string Id, bool HasEnded)> ListExpectedKeys(JsonElement alert)
    {
        yield return GetKey(alert);

        // Other alerts that end while they are being collected send only their recovery.
        if (Text(alert, "code") is "rolled-back" or "reverted")
        {
            yield return (Text(alert, "id"), false);
        }
    }

    private static IEnumerable<JsonElement> ListAlerts(JsonElement body) => [.. body.GetProperty("alerts").EnumerateArray()];

    private static (string Id, bool HasEnded) GetKey(JsonElement alert) => (Text(alert, "id"), HasEnded(alert));

    // The API and the webhook escape a version's plus sign differently, so each value is serialized again.
    private static string DescribeNews(JsonElement alert) => string.Join(
        '\n', NewsFields.Select(field => alert.TryGetProperty(field, out var value) ? JsonSerializer.Serialize(value) : "null"));

    private static bool HasEnded(JsonElement alert) => Text(alert, "ended_at") is not "";

    private static bool IsApproval(JsonElement alert) => Text(alert, "kind") is "approval";
}
