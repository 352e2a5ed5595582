using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Silo.Notifications;

namespace NannyOrleans.Silo.Tests.Notifications;

public sealed class WebRequestTests
{
    private static readonly DateTimeOffset Noon = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly MessageWords Words = new("patches", TimeZoneInfo.Utc);
    private static readonly Message Quorum = Message.Of(
        "1", [new Alert("quorum", AlertLevel.Error, "key", "lab has no quorum", "/clusters/lab") { BeganAt = Noon }]);

    [Theory]
    [InlineData("ntfy")]
    [InlineData("gotify")]
    [InlineData("slack")]
    [InlineData("discord")]
    [InlineData("teams")]
    [InlineData("matrix")]
    [InlineData("telegram")]
    public async Task Each_service_gets_text_cure_severity_time_and_server_once(string kind)
    {
        var body = (await BodyOf(Target(kind), Quorum)).ToJsonString();
        var plain = (await BodyOf(Target(kind), Quorum with { Form = MessageForm.Plain })).ToJsonString();

        string[] parts = ["lab has no quorum", "pvecm status", "Error", "2 Feb 2027, 12:00", "NannyOrleans on patches", "/clusters/lab"];
        Assert.All(parts, part => Assert.Single(Regex.Matches(body, part)));
        Assert.DoesNotMatch("lab|quorum|pvecm", plain);
    }

    [Fact]
    public async Task A_webhook_has_the_fields_of_earlier_releases_and_server_and_time()
    {
        var body = (await BodyOf(Target("webhook"), Quorum)).AsObject();

        Assert.Equal(["id", "severity", "title", "text", "link", "alerts", "server", "since", "report"], body.Select(field => field.Key));
        Assert.Equal(("lab has no quorum", "error", "patches"), ($"{body["title"]}", $"{body["severity"]}", $"{body["server"]}"));
        Assert.StartsWith("lab has no quorum\nRun pvecm status", $"{body["text"]}");
        Assert.Equal(Noon, (DateTimeOffset)body["since"]!);
        var ofRun = Quorum with { Report = new("web is down", Noon, "/", [new(ReportTopic.Down, "web", "Port 80 is closed.")]) };
        var line = (await BodyOf(Target("webhook"), ofRun))["report"]!["lines"]![0]!;
        Assert.Equal("down web Port 80 is closed.", $"{line["topic"]} {line["machines"]} {line["text"]}");
        Assert.DoesNotMatch("lab|quorum", (await BodyOf(Target("webhook"), Quorum with { Form = MessageForm.Plain })).ToJsonString());
    }

    [Fact]
    public async Task A_template_can_have_the_message_as_chats_get_it()
    {
        var body = await BodyOf(Target("webhook") with { Template = """{"say":"{{message}}","by":"{{server}} {{since}}"}""" }, Quorum);

        Assert.Matches("^Error: lab has no quorum\nRun pvecm.*\nSince .* on patches.$", $"{body["say"]}");
        Assert.Equal("patches 2027-02-02T12:00:00Z", $"{body["by"]}");
    }

    [Fact]
    public async Task A_template_gets_the_secret_where_it_names_it_and_no_answer_shows_it()
    {
        const string Secret = "hunter+2\"\\ä{{id}}$1";
        var target = Target("webhook") with { Secret = Secret, Template = """{"token":"{{ secret }}","say":"{{title}}"}""" };
        using var request = WebRequests.Of(target, Quorum with { Title = "{{secret}}" }, Words, Noon);
        var sent = await request.Content!.ReadAsStringAsync(TestContext.Current.CancellationToken);

        var body = JsonNode.Parse(sent)!;
        Assert.Equal((Secret, "{{secret}}"), ($"{body["token"]}", $"{body["say"]}"));
        string[] echoes = [sent, Secret, JsonValue.Create(sent).ToJsonString(), Uri.EscapeDataString(sent)];
        Assert.All(echoes, echo => Assert.DoesNotContain("hunter", new SecretMask(target).Line(echo, 1000)));
    }

    [Theory]
    [InlineData("ntfy", 3)]
    [InlineData("gotify", 5)]
    public async Task A_test_is_as_loud_as_a_warning(string kind, int priority) =>
        Assert.Equal(priority, (int)(await BodyOf(Target(kind), Words.Test("1", "admin", Noon)))["priority"]!);

    [Fact]
    public async Task A_Telegram_topic_is_a_number_and_only_there_when_it_is_set()
    {
        Assert.Equal(17, (int)(await BodyOf(Target("telegram") with { Topic = "17" }, Quorum))["message_thread_id"]!);
        Assert.False((await BodyOf(Target("telegram"), Quorum)).AsObject().ContainsKey("message_thread_id"));
    }

    [Theory]
    [InlineData("gotify", "https://example.org/push/", "x", "https://example.org/push/message")]
    [InlineData("gotify", "https://example.org/message?token=X", "x", "https://example.org/message?token=X")]
    [InlineData("gotify", "https://example.org/?token=X", "x", "https://example.org/message?token=X")]
    [InlineData("telegram", null, "bot123:ABC ", "https://api.telegram.org/bot123:ABC/sendMessage")]
    [InlineData("telegram", null, "123:bot4", "https://api.telegram.org/bot123:bot4/sendMessage")]
    [InlineData("ntfy", "https://example.org/ntfy/topic/?auth=X", "x", "https://example.org/ntfy/?auth=X")]
    [InlineData("discord", "https://example.org/api/webhooks/1/X", "x", "https://example.org/api/webhooks/1/X?wait=true")]
    [InlineData("discord", "https://example.org/1/X?wait=false&thread_id=2", "x", "https://example.org/1/X?thread_id=2&wait=true")]
    [InlineData("webhook", "https://example.org/in/?sig=a%2Fb", "x", "https://example.org/in/?sig=a%2Fb")]
    public void Addresses_and_tokens_work_as_they_were_stored(string kind, string? url, string secret, string address)
    {
        using var request = WebRequests.Of(Target(kind) with { Url = url, Secret = secret }, Quorum, Words, Noon);
        Assert.Equal(address, request.RequestUri!.AbsoluteUri);
    }

    private static NotificationTarget Target(string kind) =>
        new() { Kind = kind, Url = "https://example.org/topic", Secret = "x", To = "room", Dashboard = "https://192.0.2.1" };

    private static async Task<JsonNode> BodyOf(NotificationTarget target, Message message)
    {
        using var request = WebRequests.Of(target, message, Words, Noon);
        return JsonNode.Parse(await request.Content!.ReadAsStringAsync(TestContext.Current.CancellationToken))!;
    }
}
