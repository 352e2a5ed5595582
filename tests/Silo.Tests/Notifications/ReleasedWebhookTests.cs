using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Silo.Notifications;
using NannyOrleans.Silo.Tests.Backups;

namespace NannyOrleans.Silo.Tests.Notifications;

/// <summary>
/// Sends the notifications of a release's webhook payloads again. In its report, the guest inbox is down and tickets was repaired, but
/// only tickets has an alert, because the outage had already been sent.
/// </summary>
[Golden]
public sealed class ReleasedWebhookTests
{
    private const string Dashboard = "http://127.0.0.1:8650";

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private static readonly Message Outage = ReadMessage("outage");
    private static readonly Message Report = ReadMessage("report");

    [Theory]
    [InlineData("outage", null)]
    [InlineData("report", "$.title")] // it named a guest that was not in the alerts
    public async Task A_payload_keeps_its_fields_and_values(string name, string? corrected)
    {
        var sent = ListValues(await Send(ReadMessage(name)));

        var changed = ListValues(ReadPayload(name)).Except(sent).Select(value => value.Path);

        Assert.Equal(corrected is null ? [] : [corrected], changed);
    }

    [Theory]
    [InlineData(ReportTopic.Down)]
    [InlineData(ReportTopic.Failed)]
    [InlineData(ReportTopic.Repaired)]
    public async Task The_title_names_no_guest_that_is_missing_from_the_alerts(ReportTopic topic)
    {
        var lines = Report.Report!.Lines;
        var report = Report.Report with { Lines = [lines[0] with { Topic = topic }, .. lines.Skip(1)] };

        var body = await Send(Report with { Report = report });

        Assert.StartsWith("pve7: tickets: Update reverted", $"{body["title"]}");
        Assert.Equal(Report.Title, $"{body["report"]!["title"]}");
    }

    [Fact]
    public async Task The_title_and_severity_are_those_of_the_worst_alert()
    {
        var ran = new Alert("schedule-ran", AlertLevel.Info, "ran", "Schedule security has ended", "/");
        var missed = new Alert("schedule-missed", AlertLevel.Warning, "missed", "Schedule guests was missed", "/");

        var body = await Send(Report with { Alerts = [ran, missed] });

        Assert.Equal((missed.Text, "warning"), ($"{body["title"]}", $"{body["severity"]}"));
    }

    [Fact]
    public async Task The_title_of_the_report_stays_if_its_guest_has_an_alert_or_no_alerts_are_sent()
    {
        JsonNode[] bodies =
        [
            await Send(Report with { Alerts = Outage.Alerts }),
            await Send(Report with { Alerts = [] }), // as in a digest
            await Send(Report, template: """{"title":"{{title}}"}"""),
        ];

        Assert.All(bodies, body => Assert.Equal(Report.Title, $"{body["title"]}"));
    }

    private static JsonNode ReadPayload(string name) =>
        JsonNode.Parse(File.ReadAllText(Path.Combine(RestoredRelease.FolderOf("0.1.0-6d53e13e"), "webhooks", $"{name}.json")))!;

    private static Message ReadMessage(string name)
    {
        var payload = ReadPayload(name);
        return payload.Deserialize<Message>(Json)! with
        {
            Lines = $"{payload["text"]}".Split('\n'),
            Page = $"{payload["link"]}"[Dashboard.Length..],
            Since = null,
        };
    }

    private static async Task<JsonNode> Send(Message message, string? template = null)
    {
        var target = new NotificationTarget { Kind = "webhook", Url = "http://127.0.0.1/hook", Dashboard = Dashboard, Template = template };
        using var request = WebRequests.Of(target, message, new("vm", TimeZoneInfo.Utc), DateTimeOffset.UnixEpoch);
        return JsonNode.Parse(await request.Content!.ReadAsStringAsync(TestContext.Current.CancellationToken))!;
    }

    // The advice in "cure" may be reworded, so it only has to exist.
    private static IEnumerable<(string Path, string? Value)> ListValues(JsonNode? node, string path = "$") => node switch
    {
        JsonObject fields => fields.SelectMany(field => ListValues(field.Key is "cure" ? null : field.Value, $"{path}.{field.Key}")),
        JsonArray { Count: > 0 } items => items.SelectMany((item, index) => ListValues(item, $"{path}[{index}]")),
        _ => [(path, node?.ToJsonString())],
    };
}
