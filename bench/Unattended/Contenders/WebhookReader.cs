using System.Text.Json;
using NannyOrleans.Bench.Unattended.World;
using static NannyOrleans.Bench.Unattended.Contenders.Installation;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>Splits a notification into claims. A machine that a report merely lists, such as an updated one, is in none.</summary>
/// <param name="ids">The server's id of each machine.</param>
internal sealed class WebhookReader(IReadOnlyDictionary<Machine, string> ids)
{
    public Message Read(JsonElement body)
    {
        var title = Text(body, "title");
        var alerts = ListItems(body, "alerts");
        if (alerts is [])
        {
            return new(title) { IsDigest = title.StartsWith("Digest:", StringComparison.Ordinal) };
        }

        body.TryGetProperty("report", out var report);
        var down = ListItems(report, "lines").Where(line => Text(line, "topic") is "down")
            .Select(line => new Claim(Topic.Failure, FindMachines([Text(line, "agent_id")])));
        return new(title, [.. alerts.Select(ReadAlert), .. down]) { IsResolved = alerts.All(alert => Text(alert, "ended_at") is not "") };
    }

    private Claim ReadAlert(JsonElement alert)
    {
        var code = Text(alert, "code");
        var topic = Text(alert, "kind") switch
        {
            _ when code is "repository-unreachable" or "repository-inconsistent" => Topic.MirrorDown,
            "patch-failed" or "task-failed" or "campaign-halted" => Topic.Failure,
            "restart-needed" => Topic.RebootRequired,
            "exploited" => Topic.Exploited,
            "approval" => Topic.Approval,
            _ => Topic.Other,
        };
        var subjects = ListItems(alert, "subjects").Select(subject => subject.ToString());
        return new(topic, FindMachines([Text(alert, "machine"), .. subjects]))
        {
            Alert = Text(alert, "id"),
            Cves = [.. ListItems(alert, "cves").Select(cve => cve.ToString())],
            IsRepaired = code is "rolled-back" or "reverted" && Text(alert, "still_fails") != bool.TrueString,
        };
    }

    private Machine[] FindMachines(string[] named) => [.. Machine.All.Where(machine => named.Contains(ids[machine]))];

    private static List<JsonElement> ListItems(JsonElement parent, string name) =>
        Text(parent, name) is "" ? [] : [.. parent.GetProperty(name).EnumerateArray()];
}
