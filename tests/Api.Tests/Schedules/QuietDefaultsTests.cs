using System.Text.Json.Nodes;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>It needs a server on which no offer has been answered.</summary>
[NotQuick]
public sealed class QuietDefaultsTests(OwnFleet own) : IClassFixture<OwnFleet>
{
    private readonly SimulatedFleet fleet = own.Fleet;

    [Fact]
    public async Task A_new_installation_is_quiet_and_reboots_guests_and_an_older_one_is_offered_both()
    {
        await fleet.Add("presets/recommended", """{"time_zone":"Europe/Berlin"}""");
        var recommended = await Export();
        Assert.Contains("every Sunday at 04:00", recommended);
        Assert.Contains("\"quiet\":true", recommended);
        Assert.Empty(await ListOpenOffers());

        // What the previous release has set up.
        (await fleet.Admin.Send("DELETE", "/api/schedules/restarts")).Is(204);
        await fleet.Put("notifications/rules/problems", new { severity = "warning", group_recoveries = true });
        await fleet.Add("presets/recommended", "{}");
        await fleet.Add("coverage", """{"update":true}""");
        Assert.Equal(["reboot_guests", "quiet"], await ListOpenOffers());

        await fleet.Ctl("coverage", "accept", "reboot_guests", "quiet", "--yes");
        Assert.Equal(recommended, await Export());

        await fleet.Ctl("notification", "rule", "set", "problems", "--quiet", "false");
        Assert.DoesNotContain("\"quiet\":true", await Export());
        Assert.Empty(await ListOpenOffers());
    }

    private async Task<string> Export() => (await Read("/api/config"))["document"]!.ToJsonString();

    private async Task<IEnumerable<string>> ListOpenOffers() =>
        (await Read("/api/coverage"))["offers"]!.AsArray().Select(offer => $"{offer!["name"]}");

    private async Task<JsonNode> Read(string path) => JsonNode.Parse((await fleet.Admin.Get(path)).Is(200).Body)!;
}
