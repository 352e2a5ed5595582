using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Ctl.Config;

namespace NannyOrleans.Api.Tests.Config;

/// <summary>A day alone in a settings file is included. Files of the released version keep their meaning.</summary>
[NotQuick]
public sealed class LastDayTests(SharedServer shared)
{
    private static readonly string Day = TimeProvider.System.GetUtcNow().AddDays(30).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    [Theory]
    [InlineData("version: 2", "", "T23:59:59Z", 0)]
    [InlineData("version: 2", " 00:00", "T00:00:00Z", 0)]
    [InlineData("version: 1", "", "", 2)] // as each export of 83b182da
    [InlineData("", "", "", 2)]
    public async Task A_hold_and_an_accepted_risk_end_as_the_version_says_and_come_back_the_same(
        string version, string time, string end, int warnings)
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, Some.Container("shop"));
        var person = await shared.SignIn(("administrator", host.Cluster.Value));
        var yaml = $$"""
            {{version}}
            holds:
              - {machine: shop, packages: [nginx], expires_at: "{{Day}}{{time}}"}
            accepted_risks:
              - {machine: shop, cve: CVE-2099-0001, reason: Not used, until: "{{Day}}{{time}}"}
            """;

        var plan = await OwnCluster.PlanOf(person, yaml);
        (await person.PostJson("/api/config/apply", OwnCluster.Request(yaml))).Is(200);

        var ends = plan.Changes.SelectMany(change => change.Fields).Where(field => field.Field is "expires_at" or "until");
        Assert.Equal([Day + end, Day + end], ends.Select(field => field.After));
        Assert.Equal(warnings, plan.Warnings.Count(warning => warning.Message.Contains("'version: 2'", StringComparison.Ordinal)));
        var exported = await Export(person, "?version=2");
        var released = await Export(person, string.Empty);
        Assert.Contains("\nversion: 2\n", exported);
        Assert.Contains("\nversion: 1\n", released);
        foreach (var same in (string[])[yaml, exported, released])
        {
            var again = await OwnCluster.PlanOf(person, same);
            Assert.Equal((0, 0, 0, 2), (again.Problems.Count, again.Warnings.Count, again.Changes.Count, again.Unchanged));
        }

        var removing = new JsonObject { ["document"] = new JsonObject(), ["prune"] = true };
        (await person.PostJson("/api/config/apply", removing)).Is(200);
    }

    [Fact]
    public async Task A_later_version_is_refused() =>
        Assert.Equal("/version", Assert.Single((await OwnCluster.PlanOf(shared.Admin, "version: 5")).Problems).Path);

    private static async Task<string> Export(Caller who, string query) =>
        YamlExport.Of(JsonNode.Parse((await who.Get($"/api/config{query}")).Is(200).Body)!["document"]!.AsObject());
}
