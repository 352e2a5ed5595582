using System.Text.Json.Nodes;

namespace NannyOrleans.Chaos.Tests;

/// <summary>Compares what a <see cref="Webhook"/> has got with what it should have got. Each fault is a sentence.</summary>
internal static class DeliveryJudge
{
    /// <summary>Names what has not arrived: the server's own alerts, and the news of each bad update and each run that installed.</summary>
    public static IEnumerable<string> Undelivered(JsonNode[] delivered, JsonArray alerts, ShopTrace trace, IEnumerable<JsonNode> runs)
    {
        var ids = delivered.Select(alert => $"{alert["id"]}").ToHashSet();
        foreach (var alert in alerts.Where(alert => !ids.Contains($"{alert!["id"]}")))
        {
            yield return $"alert {alert!["id"]}: {alert["text"]}";
        }

        // Failures of one guest and source are one alert.
        var undone = delivered.Where(alert => (string?)alert["code"] is "rolled-back")
            .Select(alert => $"{alert["source"]} of {$"{alert["machine"]}".Split('-')[^1]}");
        var bad = trace.Updates.SelectMany(update => update.Installs).Where(install => install.IsBad)
            .Select(install => $"{(install.Name is "shop" ? "packages" : "application")} of {install.Vmid}");
        foreach (var untold in bad.Except(undone))
        {
            yield return $"the rollback of {untold}";
        }

        foreach (var run in runs.Where(run => (int?)run["succeeded"] > 0))
        {
            if (!delivered.Any(alert => $"{alert["key"]}".Contains($"{run["id"]}", StringComparison.Ordinal)))
            {
                yield return $"the end of run {run["id"]}";
            }
        }
    }

    /// <summary>Names the repeats that a receiver can't drop by their id.</summary>
    public static IEnumerable<string> Doubled(IReadOnlyList<Received> received)
    {
        // An alert with a count is news again whenever that grows.
        var messagesOfNews = received
            .SelectMany(message => message.Alerts.Where(alert => alert["count"] is null).Select(alert => (News: NewsOf(alert), message.Id)))
            .Distinct().CountBy(sent => sent.News);
        foreach (var (news, messages) in messagesOfNews.Where(counted => counted.Value > 1))
        {
            yield return $"{news} came in {messages} messages";
        }

        var contentsOfId = received.DistinctBy(message => (message.Id, string.Join(' ', message.Alerts.Select(NewsOf))))
            .CountBy(message => message.Id);
        foreach (var (id, contents) in contentsOfId.Where(counted => counted.Value > 1))
        {
            yield return $"message {id} came with {contents} lists of alerts";
        }
    }

    // Another version that was rolled back is another subject, and news.
    private static string NewsOf(JsonNode alert) =>
        $"{alert["key"]} {alert["subjects"]?.ToJsonString()} ({alert["severity"]}, {alert["began_at"]} to {alert["ended_at"]})";
}
