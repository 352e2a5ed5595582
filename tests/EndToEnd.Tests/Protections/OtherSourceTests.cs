using System.Text.Json;
using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>A source that the product knows nothing of, <c>tests/AppSource</c>, gets all that packages get.</summary>
/// <remarks>It has a lab of its own: other tests leave silent agents behind, and a run waits for those.</remarks>
public sealed class OtherSourceTests(ProtectionLab lab) : IClassFixture<ProtectionLab>
{
    private const string Item = "app:shop/web";

    [Fact]
    [Long] // ComposeTests has another source
    public async Task It_gets_a_schedule_a_groups_limit_a_rollback_an_alert_and_a_place_in_every_list()
    {
        var good = await GuestWithApp(offered: "2");
        var bad = await GuestWithApp(offered: "bad");
        var script = await File.ReadAllTextAsync($"{BuiltProgram.Repository}/tests/AppSource/app-update.sh");
        await lab.Send(HttpMethod.Post, "scripts", JsonSerializer.Serialize(new { name = "app-update.sh", os_id = "app", content = script }));
        await lab.Send(HttpMethod.Post, "groups", """{"name":"apps","tags":["app"],"max_unavailable":1}""");

        // These checks of packages find the source.
        await lab.Server.PatchToEnd($"{good}", "dry-run");
        await lab.Server.PatchToEnd($"{bad}", "dry-run");
        var packages = await Pending(good);

        await Check(good);
        await Check(bad);
        Assert.Equal(packages.Prepend(Item), await Pending(good));
        Assert.Matches($"{Item}.*bad", await lab.Ctl("updates", $"{bad}"));
        Assert.Matches($"(?s)web-{bad}.*1 application update", await lab.Server.Page("/updates?security=true&tag=app"));
        Assert.Contains(Item, await lab.Server.Page("/updates?by=package"));
        Assert.Equal(packages.Length + 1, await OpenInCompliance(bad));

        await RunSchedule();
        var installed = await lab.Ends(LastInstallation(good), null);
        var undone = await lab.Ends(LastInstallation(bad), "rolled-back");
        Assert.True(Time(installed, "completed_at") <= Time(undone, "started_at") || Time(undone, "completed_at") <= Time(installed, "started_at"));
        Assert.Equal("2\n", await lab.Lab.Inside(good, "cat", "/app-installed"));
        Assert.Equal("1\n", await lab.Lab.Inside(bad, "cat", "/app-installed"));
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(good));
        Assert.Equal(packages, await Pending(good));
        Assert.Equal(packages.Length, await OpenInCompliance(good));
        await lab.Server.Until(
            () => lab.Server.Get("/api/alerts"), alerts => $"{alerts}".Contains($"web-{bad}: Update rolled back"), "the alert");

        // The rollback holds the bad version, so the next run leaves it alone.
        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => $"{holds}".Contains(Item), "the hold");
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{bad}"), row => $"{row["status"]}" is "running", "the guest to run");
        await RunSchedule();
        Assert.Contains(Item, $"{(await lab.Ends(LastInstallation(bad), null))["packages_held"]}");
        Assert.Empty((await lab.Ends(lab.Start(bad), null))["exclusions"]!.AsArray()); // and says nothing of packages
    }

    private static DateTimeOffset Time(JsonNode operation, string field) => (DateTimeOffset)operation[field]!;

    private async Task<int> GuestWithApp(string offered)
    {
        var vmid = await lab.Guest(breaks: null);
        await lab.Put($"{vmid}", """{"rollback":"with-data"}""");
        await lab.Lab.Inside(vmid, "sh", "-ec", "echo 1 >/app-installed; echo $1 >/app-offered", "sh", offered);
        await lab.Lab.Inside(vmid, "sh", "-ec", "echo >/usr/bin/nanny-test-shop; chmod +x /usr/bin/nanny-test-shop");
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["status"]}" is "running", "the guest to run");
        await lab.Server.PatchAgent($"{vmid}", """{"tags":["app"]}""");
        return vmid;
    }

    private Task<JsonNode> Check(int vmid) =>
        lab.Ends(lab.Server.StartPatch(new() { ["agent_id"] = $"{vmid}", ["mode"] = "dry-run", ["source"] = "app" }), null);

    // It names no machines: those that have the source are meant.
    private async Task RunSchedule()
    {
        await lab.Send(
            HttpMethod.Post, "schedules", """{"name":"apps","action":"patch-guests","when":"0 0 29 2 *","options":{"source":"app"}}""");
        var run = await lab.Send(HttpMethod.Post, "schedules/apps/runs", "{}");
        var ended = await lab.Server.Until(
            () => lab.Server.Get($"/api/schedules/apps/runs/{run["id"]}"), view => view["run"]!["ended_at"] is not null, "the run to end");
        Assert.Equal(2, ended["targets"]!.AsArray().Count);
        Assert.All(ended["targets"]!.AsArray(), target => Assert.True(target!["operation_id"] is not null, $"{target}"));
        Assert.Equal(204, (await lab.Server.Send(HttpMethod.Delete, "/api/schedules/apps")).Status);
    }

    private async Task<string[]> Pending(int vmid)
    {
        var updates = await lab.Server.Get($"/api/updates?agent_id={vmid}");
        return [.. updates.AsArray().Select(update => $"{update!["package"]}").Order(StringComparer.Ordinal)];
    }

    private async Task<int> OpenInCompliance(int vmid)
    {
        var rows = (await lab.Server.Get("/api/compliance"))["machines"]!.AsArray();
        return (int)Assert.Single(rows, row => $"{row!["machine"]!["name"]}" == $"web-{vmid}")!["open"]!;
    }

    private async Task<string> LastInstallation(int vmid) =>
        $"{(await lab.Server.Get($"/api/patches?agent_id={vmid}")).AsArray().First(patch => $"{patch!["mode"]}" is "apply")!["operation_id"]}";
}
