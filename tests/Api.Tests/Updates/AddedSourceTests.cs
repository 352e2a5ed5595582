using System.Net;
using System.Text;
using System.Text.Json;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Tests.Config;
using NannyOrleans.Api.Tests.Dashboard;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Updates;

/// <summary>What people see and type of a source comes from the list of sources.</summary>
public sealed class AddedSourceTests
{
    [Fact]
    [Long] // a server of its own; Scenarios has the same source
    public async Task The_source_of_the_tests_is_shown_by_its_words_and_held_by_its_spellings()
    {
        IReadOnlyList<string> exclusions = [];
        await using var fleet = await StartWithSource(updateChecks: "off", job => exclusions = job.Exclusions);
        await fleet.Batch("dry-run");

        var row = await fleet.Until(() => fleet.Admin.Get("/api/agents/web"), answer => answer.Body.Contains("shop modules"), "the source");
        Assert.Contains("Its shop modules are not known: they were never checked.", await Page(fleet, row.Text("id")));

        var hold = await fleet.Add("packages/exceptions", """{"agent_id":"web","package_names":["Module:shop"]}""");
        Assert.Equal("""["app:shop/*"]""", hold.Json.GetProperty("package_names").GetRawText());
        await fleet.Add("patches", """{"agent_id":"web","mode":"dry-run","source":"shop"}""");
        var items = await fleet.Until(() => fleet.Admin.Get("/api/applications"), answer => answer.Body is not "[]", "its item");
        Assert.Equal(["app:shop/*"], exclusions);
        Assert.True(items.Json[0].GetProperty("held").GetBoolean());
        Assert.Matches("(?s)app:shop/web.*Update available.*Held", await Page(fleet, row.Text("id")));
    }

    [Fact]
    [Long]
    public async Task A_hold_that_a_file_makes_changes_or_removes_brings_a_check_of_its_source()
    {
        await using var fleet = await StartWithSource(updateChecks: "daily", _ => { });
        await UntilHeld(false);

        await Apply("holds: [{machine: web, packages: ['app:shop/web'], reason: wait}]");
        await UntilHeld(true);
        await Apply("holds: [{machine: web, packages: [nginx], reason: wait}]");
        await UntilHeld(false);
        await Apply("holds: [{machine: web, packages: ['app:shop/web'], reason: wait}]");
        await UntilHeld(true);
        await Apply("holds: []");
        await UntilHeld(false);

        async Task Apply(string yaml)
        {
            var request = OwnCluster.Request(yaml);
            request["prune"] = true;
            (await fleet.Admin.PostJson("/api/config/apply", request)).Is(200);
        }

        Task UntilHeld(bool isHeld) => fleet.Until(
            () => fleet.Admin.Get("/api/applications"),
            answer => answer.Body is not "[]" && answer.Json[0].GetProperty("held").GetBoolean() == isHeld, $"held to be {isHeld}");
    }

    private static async Task<SimulatedFleet> StartWithSource(string updateChecks, Action<PatchJob> onJob)
    {
        var folder = $"{BuiltProgram.Repository}/tests/AppSource";
        var hook = $"{folder}/{BuiltProgram.Output}NannyOrleans.AppSource.dll";
        var fleet = await SimulatedFleet.Start(
            setsClock: false, more: [("DOTNET_STARTUP_HOOKS", hook), ("NANNY_Silo__UpdateChecks", updateChecks)]);
        var script = await File.ReadAllTextAsync($"{folder}/app-update.sh", TestContext.Current.CancellationToken);
        await fleet.Add("scripts", JsonSerializer.Serialize(new { name = "app-update.sh", os_id = "app", content = script }));
        fleet.OldCode.Findings["web"] = """{"sources_seen":["app"]}""";
        fleet.OtherSources = (_, job) => job is PatchJob { Source: "app" } patch ? Task.FromResult(Play(patch)) : null;
        await fleet.AddCluster(1, Guest("web"));
        fleet.Hosts[0].Played.Capabilities = [Capability.Protection, Capability.Applications];
        await fleet.Hosts[0].Connect();
        return fleet;

        JobReport Play(PatchJob job)
        {
            string[] none = [];
            object[] applications = [new { name = "app:shop/web", state = "newer", installed = "1", newest = "2" }];
            object[] held = job.Exclusions.Count > 0 ? [new { name = "app:shop/web", reason = "excluded" }] : [];
            var document = new { mode = job.Mode, packages = none, applications, kept_back = none, held, removed = none, failed = none };
            onJob(job);
            return new(job.Id, JobOutcome.Succeeded, null)
            {
                StartedAt = fleet.Now,
                CompletedAt = fleet.Now,
                StandardOutput = JsonSerializer.Serialize(document),
            };
        }
    }

    private static async Task<string> Page(SimulatedFleet fleet, string id)
    {
        await using var pages = DrawnPages.With(new SaidClient(Ask));
        var page = await pages.Draw<AgentDetails>(new Dictionary<string, object?> { ["Id"] = id });
        Assert.Empty(pages.Thrown);
        return WebUtility.HtmlDecode(page);

        // On another thread: the renderer's waits here.
        ApiAnswer Ask(string path)
        {
            var answer = Task.Run(() => fleet.Admin.Get(path)).GetAwaiter().GetResult();
            return new(answer.Status, Encoding.UTF8.GetBytes(answer.Body));
        }
    }
}
