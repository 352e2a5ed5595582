using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

public sealed class FreshSettingsTests
{
    [Fact]
    public async Task A_hold_counts_for_the_very_next_patch()
    {
        await using var fleet = await Start(setsClock: false);
        await fleet.AddCluster(1, Guest("web"), Guest("db"));
        for (var turn = 0; turn < 5; turn++)
        {
            await fleet.Add("packages/exceptions", $$"""{"agent_id":"web","package_names":["own{{turn}}"]}""");
            Assert.Contains($"own{turn}", await Exclusions("web"));
            Assert.DoesNotContain("own", await Exclusions("db"));
            await fleet.Add("groups", $$"""{"name":"g{{turn}}","filter":"name=='web'","held_packages":["shared{{turn}}"]}""");
            Assert.Contains($"shared{turn}", await Exclusions("web"));
        }

        async Task<string> Exclusions(string guest)
        {
            var started = await fleet.Add("patches", $$"""{"agent_id":"{{guest}}","mode":"dry-run"}""");
            return $"{(await fleet.Admin.Get(started.Header("Location")!)).Json.GetProperty("exclusions")}";
        }
    }
}
