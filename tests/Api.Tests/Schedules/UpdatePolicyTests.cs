namespace NannyOrleans.Api.Tests.Schedules;

public sealed class UpdatePolicyTests
{
    [Fact]
    public async Task The_API_nannyctl_and_the_settings_file_set_the_same_policy()
    {
        using var files = new DataDirectory();
        await using var fleet = await SimulatedFleet.Start(setsClock: false);
        await fleet.AddCluster(1, PlayedFleet.Guest("web"), PlayedFleet.Guest("lab"));
        fleet.Publish("openssl");
        var file = files.PathOf("nanny.yaml");

        Assert.Contains("report-only", (await fleet.Admin.Patch("/api/agents/web", """{"update_policy":"never"}""")).Is(400).Body);
        await fleet.Ctl("edit", "lab", "--policy", "ignored");
        await File.WriteAllTextAsync(file, await fleet.Ctl("export"));
        (await fleet.Admin.Patch("/api/agents/lab", """{"update_policy":"automatic"}""")).Is(200);
        Assert.Equal("automatic", (await fleet.Admin.Get("/api/agents/lab")).Text("update_policy"));
        var applied = await fleet.Ctl("apply", "-f", file, "--yes");

        Assert.True((await fleet.Admin.Get("/api/agents/lab")).Text("update_policy") is "ignored", applied);
        Assert.Contains("lab is ignored", await fleet.Ctl("install", "lab", "--yes"));
        Assert.Contains("--services", await fleet.Ctl("reboot", "--help"));
        Assert.Contains("No schedule has run yet", await fleet.Ctl("report"));
        Assert.Contains("not checked (1 ignored)", (await fleet.Admin.Get("/api/compliance?format=html")).Is(200).Body);
        Assert.Equal(1, (await fleet.Admin.Get("/api/summary")).Json.GetProperty("tally").GetProperty("ignored").GetInt32());
        Assert.Contains("lab", (await fleet.Admin.Get("/api/compliance")).Is(200).Body);
    }
}
