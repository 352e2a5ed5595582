using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Alerts;

/// <summary>Alerts through a real server, its API and a real target. Their rules are in <c>Scenarios.Tests</c>.</summary>
[NotQuick]
public sealed class AlertTests
{
    [Fact]
    [Long] // a server of its own; Scenarios has the rules of alerts, and TargetTests their route
    [Golden]
    public async Task A_restart_that_waits_links_to_its_approval_and_alerts_are_seen_muted_and_measured()
    {
        await using var world = await Receivers.Start();
        await using var fleet = await Start(true, null, Looking);
        await fleet.Put("notifications/targets/hook", new { kind = "webhook", url = world.Web });
        await fleet.Put("notifications/rules/problems", new { wait_seconds = 0 });
        await fleet.Ctl(
            "mute", "set", "m", "--kind", "campaign-halted", "--until", $"{fleet.Now.AddDays(3):yyyy-MM-dd}", "--reason", "known");
        var cluster = await fleet.AddCluster(3);
        var id = (await fleet.Add($"clusters/{cluster}/campaigns",
            """{"mode":"apply","reboot":"always","approve_reboots":true}""")).Text("id");
        Assert.Equal($"{fleet.Url}campaigns/{cluster}/{id}", $"{(await Message(fleet, world, "pve1 waits for approval"))["link"]}");
        await fleet.Ctl("alert", "seen", (await Open(fleet, "approval"))[0].Id);
        Assert.Matches("waits for approval.*admin.*Approve it", await fleet.Ctl("alert", "list", "-o", "csv"));
        await MonitoringFiles.AssertTheyFit(await fleet.Until(
            async () => (await fleet.Admin.Get("/metrics")).Body, text =>
                Regex.IsMatch(text, "\"approval\".*} 1") && text.Contains("nanny_machines"), "metrics"));

        var made = await fleet.Add("people",
            $$"""{"user_name":"other","roles":[{"role":"viewer","cluster":"{{await fleet.AddCluster(1)}}"}]}""");
        var other = await fleet.Admin.With(null).SignIn("other", made.Text("password"));
        Assert.DoesNotContain($"{cluster}", (await other.Get("/api/alerts?state=all")).Is(200).Body);
        Assert.Single(Read<ComplianceReport>(await other.Get("/api/compliance")).Machines);

        fleet.AtWork = work => Task.FromResult(work.Job is not RebootHost);
        await fleet.Add($"clusters/{cluster}/campaigns/{id}/approve", """{"node":"pve1"}""");
        Assert.True((await Open(fleet, "campaign-halted"))[0] is { Muted: "known", Announced: null });
        await fleet.Ctl("mute", "delete", "m", "--yes");
        await Message(fleet, world, "has halted");

        await The_metrics_of_all_releases_are_there(fleet);
        await A_token_near_its_end_is_an_alert(fleet);
    }

    // Most metrics appear with their first value, so this needs a server that has run a campaign.
    private static async Task The_metrics_of_all_releases_are_there(SimulatedFleet fleet) =>
        ReleasedMetrics.AssertAreIn((await fleet.Admin.Get("/metrics")).Is(200).Body, aboutAdvisories: false);

    private static async Task A_token_near_its_end_is_an_alert(SimulatedFleet fleet)
    {
        var token = await fleet.Add("tokens",
            $$"""{"name":"ci","scopes":["view"],"expires_at":"{{fleet.Now.AddDays(31):yyyy-MM-dd}}T23:00:00Z"}""");
        (await fleet.Admin.With(token.Text("token")).Get("/api/alerts")).Is(200);
        await fleet.SetClockTo(fleet.Now.AddDays(21));
        Assert.StartsWith("Token 'ci'", (await Open(fleet, "expiry"))[0].Text);
    }

    private static Task<Alert[]> Open(SimulatedFleet fleet, string kind, int count = 1) => fleet.Until(
        async () => Read<Alert[]>((await fleet.Admin.Get("/api/alerts")).Is(200)).Where(one => one.Kind == kind).ToArray(),
        all => all.Length == count, $"{count} alerts of kind {kind}");

    private static async Task<JsonNode> Message(SimulatedFleet fleet, Receivers world, string title) => Assert.Single(await fleet.Until(
        () => Task.FromResult(world.Posts().Where(post => $"{post.Json["title"]}".Contains(title)).ToArray()), all =>
            all is not [], title)).Json;
}
