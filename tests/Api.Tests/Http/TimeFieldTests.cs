using System.Text;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts;
using NannyOrleans.Contracts.Alerts;

namespace NannyOrleans.Api.Tests.Http;

/// <summary>Times and zones in requests.</summary>
[NotQuick]
public sealed class TimeFieldTests(SharedServer shared)
{
    private static readonly TimeSpan Slack = TimeSpan.FromMinutes(10);

    [Theory]
    [InlineData("2027-02-01", "2027-02-01T00:00:00Z")]
    [InlineData("2027-02-01T04:00", "2027-02-01T04:00:00Z")]
    [InlineData("2027-02-01 04:00", "2027-02-01T04:00:00Z")]
    [InlineData("2027-02-01T04:00:00.1234567+01:00", "2027-02-01T03:00:00.1234567Z")]
    [InlineData("9999-12-31T23:59:59Z", "9999-12-31T23:59:59Z")]
    [InlineData("7d", "2026-11-30T12:00:00Z")]
    [InlineData("tomorrow 04:00 Europe/Berlin", "2026-11-24T03:00:00Z")]
    public void A_time_without_a_zone_is_in_utc_and_a_day_is_its_first_moment(string text, string meant) =>
        Assert.Equal(DateTimeOffset.Parse(meant, null), TimeFields.Ahead(text, Some.Noon));

    [Fact]
    public void The_end_of_a_mute_is_read_as_the_serializer_read_it()
    {
        var released = System.Text.Json.JsonSerializer.Deserialize<DateTimeOffset>("\"2027-02-01T04:00\"");
        Assert.Equal(released, new MuteRequest { Until = "2027-02-01T04:00" }.Read([], Some.Noon).Until);
    }

    [Theory]
    [InlineData("PUT", "/api/alerts/mutes/m", "until")]
    [InlineData("POST", "/api/tokens", "expires_at")]
    [InlineData("POST", "/api/packages/exceptions", "expires_at")]
    [InlineData("POST", "/api/patches", "start_at")]
    [InlineData("POST", "/api/clusters/any/campaigns", "window_end")]
    [InlineData("POST", "/api/clusters/any/campaigns/planned", "start_at")]
    public async Task A_time_that_cannot_be_read_gets_its_cure(string method, string path, string field)
    {
        (JsonNode Value, string Cure)[] wrong =
        [
            (1798761600, "a time such as"), ("soon", "It can be a date"), ("01.02.2027", "can mean two days"),
            ("13.02.2027", "must begin with the year"), ("tomorrow", "add the zone"),
        ];
        foreach (var (value, cure) in wrong)
        {
            var body = new JsonObject { [field] = value };
            if (path is "/api/patches")
            {
                body["agent_ids"] = new JsonArray("any");
            }

            var answer = (await shared.Admin.Send(method, path, Encoding.UTF8.GetBytes(body.ToJsonString()))).Is(400);
            Assert.Contains(cure, answer.Json.GetProperty("errors").GetProperty(field)[0].GetString());
        }
    }

    [Fact]
    public async Task A_length_is_ahead_for_an_end_and_back_in_a_query_and_is_said_back()
    {
        var week = DateTimeOffset.UtcNow.AddDays(7);
        var path = $"/api/alerts/mutes/m{Some.Vmid()}";
        var mute = (await Put(path, """{"until":"7d","key":"none","reason":"known"}""")).Is(200);
        (await shared.Admin.Send("DELETE", path)).Is(204);
        Assert.Equal(week, mute.Json.GetProperty("spec").GetProperty("until").GetDateTimeOffset(), Slack);
        Assert.Matches(@"^until is read as \w{3} \d+ \w{3} \d{4}, \d\d:\d\d \(.+\)\.$", mute.Header(AnswerNotice.Header));

        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(shared.Server.Url, web);
        var id = Some.GuestId(host, web);
        string[] packages = ["a"];
        var hold = await shared.Admin.PostJson(
            "/api/packages/exceptions", new { agent_id = id, package_names = packages, expires_at = "1w" });
        Assert.Equal(week, hold.Is(201).Json.GetProperty("expires_at").GetDateTimeOffset(), Slack);
        var later = new { agent_ids = new[] { id }, mode = "apply", start_at = "7d" };
        var batch = (await shared.Admin.PostJson("/api/patches", later)).Is(202);
        (await shared.Admin.Send("POST", $"/api/patches/batches/{batch.Text("id")}/cancel")).Is(202);
        Assert.Equal(week, batch.Json.GetProperty("start_at").GetDateTimeOffset(), Slack);

        var document = new { holds = new[] { new { machine = id, packages, expires_at = "7d" } } };
        Assert.Contains("has no whole date", (await shared.Admin.PostJson("/api/config/plan", new { document })).Is(200).Body);

        Assert.NotEmpty((await shared.Admin.Get("/api/audit?from=1h&limit=1")).Is(200).Json.EnumerateArray());
        Assert.Empty((await shared.Admin.Get("/api/audit?to=1y")).Is(200).Json.EnumerateArray());
    }

    [Fact]
    public void Generated_clients_keep_the_names_and_types_of_times()
    {
        var document = JsonNode.Parse(shared.Document.Body)!;
        var mute = document["paths"]!["/api/alerts/mutes/{name}"]!["put"]!["requestBody"]!["content"]!["application/json"]!;
        Assert.Equal("#/components/schemas/Mute", (string?)mute["schema"]!["$ref"]);
        foreach (var request in (string[])["CampaignRequest", "CampaignsRequest", "LaterCampaignRequest", "ResumeRequest"])
        {
            Assert.Equal("date-time", (string?)document["components"]!["schemas"]![request]!["properties"]!["window_end"]!["format"]);
        }
    }

    [Fact]
    public async Task A_rule_keeps_the_id_of_its_zone()
    {
        var path = $"/api/notifications/rules/r{Some.Vmid()}";
        Assert.Contains("America/New_York", (await Put(path, """{"digest":"daily 08:00","time_zone":"EST"}""")).Is(400).Body);
        var saved = (await Put(path, """{"digest":"daily 08:00","time_zone":"pacific/chatham"}""")).Is(200);
        (await shared.Admin.Send("DELETE", path)).Is(204);
        Assert.Equal("Pacific/Chatham", saved.Json.GetProperty("spec").GetProperty("time_zone").GetString());
    }

    [Fact]
    [Long]
    public async Task What_is_stored_with_a_refused_zone_can_be_edited_and_applied_again()
    {
        // A thing without a zone gets the server's, whatever that is.
        using var data = new DataDirectory();
        await using var server = await ServerProcess.Start(data.Path, SharedServer.Password, more: ("TZ", "EST"));
        var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
        (string Path, string Fields)[] things =
        [
            ("/api/schedules", """ "action":"check","when":"Sunday 03:00" """), ("/api/freezes", """ "until":"2999-01-01" """),
        ];
        foreach (var (path, fields) in things)
        {
            (await admin.PostLikeCurl(path, $$"""{"name":"new","time_zone":"EST",{{fields}}}""")).NamesField("time_zone");
            Assert.InRange((await admin.PostLikeCurl(path, $$"""{"name":"old",{{fields}}}""")).Status, 200, 201);
            var edited = await admin.Send("PUT", $"{path}/old", Encoding.UTF8.GetBytes($$"""{"time_zone":"EST",{{fields}}}"""));
            Assert.Equal("EST", edited.Is(200).Json.GetProperty("spec").GetProperty("time_zone").GetString());
        }

        var document = (await admin.Get("/api/config")).Is(200).Json.GetProperty("document");
        Assert.Contains("\"EST\"", document.GetRawText());
        var plan = (await admin.PostJson("/api/config/plan", new { document })).Is(200).Json;
        Assert.Equal("[][]", $"{plan.GetProperty("problems")}{plan.GetProperty("changes")}");
    }

    private Task<Answer> Put(string path, string body) => shared.Admin.Send("PUT", path, Encoding.UTF8.GetBytes(body));
}
