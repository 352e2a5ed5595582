using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Protections;

/// <summary>History and Undo, through the API and <c>nannyctl</c>.</summary>
[NotQuick]
public sealed class UndoTests(OwnFleet own) : IClassFixture<OwnFleet>
{
    private const string Two = """{"name":"curl","from":"1","to":"2"},{"name":"openssl","from":"3.4","to":"3.5","security":true}""";

    private static readonly ProbeResult[] Down = [new("unit shop.service", "failed: exit-code")];

    private readonly SimulatedFleet fleet = own.Fleet;
    private readonly ConcurrentQueue<PatchJob> reverts = [];
    private Task undoMayEnd = Task.CompletedTask;

    [Fact]
    public async Task History_names_what_changed_and_Undo_reverts_one_update_or_says_why_not()
    {
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.Reverts];
        await fleet.AddCluster(1, Guest("web"));
        await fleet.Add("schedules", """{"name":"sundays","action":"patch-guests","when":"0 0 29 2 *"}""");
        await Install("""{"name":"vim","from":"8","to":"9"}""", isSaved: false);
        await Install(Two, isScheduled: true);
        await Install(string.Empty);
        await Install("""{"name":"nano","from":"5","to":"6"}""", repair: new([], [new("shop", "2.0", "1.0", IsHeld: true)]));

        var history = await Read("history?agent_id=web");
        Assert.Equal(
            [
                "repaired | shop 2.0 failed, so it was reverted to 1.0 | shop.service failed: exit-code · Updated nano from 5 to 6"
                    + " | By admin",
                "updated | Updated openssl to 3.5 and curl to 2 | 1 security fix | Schedule sundays",
                "updated | Updated vim from 8 to 9 |  | By admin",
            ],
            history.AsArray().Select(entry => $"{entry!["kind"]} | {entry["text"]} | {entry["detail"]} | {entry["by"]}"));
        var ofPackage = await Read("history?agent_id=web&package=CURL");
        Assert.StartsWith("Updated curl", $"{Assert.Single(ofPackage.AsArray())!["text"]}");
        Assert.Single((await Read($"history?agent_id=web&before={history[1]!["id"]}")).AsArray());
        (await fleet.Admin.Get("/api/history?before=yesterday")).NamesField("before");
        Assert.Matches("(?s)nano.*raise --limit|raise --limit.*nano", await fleet.Ctl("history", "web", "--limit", "1"));

        var unsaved = await Read($"agents/web/undo?update={history[2]!["id"]}");
        Assert.Null(unsaved["method"]);
        Assert.Equal(
            [
                "The previous versions were not saved with this update.", "There is no snapshot from before this update.",
                "There is no backup from before this update.",
            ],
            unsaved["ways"]!.AsArray().Select(way => $"{way!["obstacle"]}"));

        Assert.Equal($"{history[0]!["id"]}", $"{(await Read("agents/web/undo"))["update"]}");
        var sunday = $"{history[1]!["id"]}";
        Assert.Contains("No data is lost", await fleet.Ctl("undo", "web", sunday[..^2], "--yes"));
        Assert.Equal(sunday, Assert.Single(reverts).Revert!.Update.Value);
        Assert.Equal("Reverted curl to 1 and openssl to 3.4", $"{(await Read("history?agent_id=web"))[0]!["text"]}");
        await fleet.Until(
            () => fleet.Ctl("undo", "web", sunday, "--dry-run"), said => said.Contains("already been undone"), "the ledger to know it");
    }

    [Fact]
    public async Task A_rollback_is_refused_once_its_update_has_been_undone_or_the_guest_has_changed()
    {
        var point = await UpdateWithSnapshot("shop");
        var outdated = new { agent_id = "shop", to = $"{point["name"]}", last_change = $"{point["last_change"]}" };
        await Install("""{"name":"vim","from":"8","to":"9"}""", guest: "shop");
        (await fleet.Admin.PostJson("/api/rollbacks", outdated)).IsProblem(409, "guest-changed");
        var confirmed = outdated with { last_change = $"{(await Read("agents/shop/restore-points"))[0]!["last_change"]}" };
        var unconfirmed = new { confirmed.agent_id, confirmed.to };

        await UndoFiveTimesAtOnce("/api/rollbacks", confirmed);

        (await fleet.Admin.PostJson("/api/rollbacks", confirmed)).IsProblem(409, "already-undone");
        (await fleet.Admin.PostJson("/api/rollbacks", unconfirmed)).IsProblem(409, "already-undone");
        Assert.Contains("run this without --yes", await fleet.Ctl("rollback", "shop", "--yes"));
        Assert.Single((await Read("rollbacks?agent_id=shop")).AsArray());

        var shownAgain = (await Read("agents/shop/restore-points"))[0]!;
        Assert.StartsWith("Its update has already been rolled back", $"{shownAgain["warning"]}");
        (await fleet.Admin.PostJson("/api/rollbacks", confirmed with { last_change = $"{shownAgain["last_change"]}" })).Is(202);
    }

    [Fact]
    public async Task A_reverted_update_is_neither_reverted_again_nor_rolled_back_with_an_earlier_confirmation()
    {
        var point = await UpdateWithSnapshot("wiki");
        var revert = new { update = $"{(await Read("agents/wiki/undo"))["update"]}" };

        await UndoFiveTimesAtOnce("/api/agents/wiki/revert", revert);

        var rollback = new { agent_id = "wiki", to = $"{point["name"]}", last_change = $"{point["last_change"]}" };
        (await fleet.Admin.PostJson("/api/rollbacks", rollback)).IsProblem(409, "already-undone");
        (await fleet.Admin.PostJson("/api/rollbacks", new { rollback.agent_id, rollback.to })).IsProblem(409, "already-undone");
        var ways = $"agents/wiki/undo?update={revert.update}";
        await fleet.Until(() => Read(ways), undo => $"{undo}".Contains("already been undone"), "the ledger to know it");
        (await fleet.Admin.PostJson("/api/agents/wiki/revert", revert)).IsProblem(409, "already-undone");
        Assert.Single(reverts);
    }

    // Returns the snapshot as a user sees it before confirming.
    private async Task<JsonNode> UpdateWithSnapshot(string name)
    {
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.Reverts];
        var guest = Guest(name);
        await fleet.AddCluster(1, guest);
        var before = fleet.Now;
        await Install(Two, guest: name);
        var update = JobId.Parse($"{(await Read($"agents/{name}/undo"))["update"]}");
        fleet.Hosts[^1].Played.Guests = [guest with { Snapshots = [new(RestorePoint.NameFor(update), before)] }];
        await fleet.Hosts[^1].Report();
        return (await fleet.Until(() => Read($"agents/{name}/restore-points"), all => all.AsArray().Count is 1, "the snapshot"))[0]!;
    }

    private async Task UndoFiveTimesAtOnce(string route, object request)
    {
        var mayEnd = new TaskCompletionSource();
        undoMayEnd = mayEnd.Task;
        var answers = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => fleet.Admin.PostJson(route, request)));
        mayEnd.SetResult();

        Assert.Equal([202, 409, 409, 409, 409], answers.Select(answer => answer.Status).Order());
        var task = answers.Single(answer => answer.Status is 202).Header("Location")!;
        await fleet.Until(() => fleet.Admin.Get(task), answer => answer.Text("status") is "succeeded", "the undo");
    }

    private async Task Install(
        string packages, bool isSaved = true, bool isScheduled = false, RepairReport? repair = null, string guest = "web")
    {
        var saved = isSaved ? ""","saved":{"days":3,"missing":[]}""" : null;
        var document = $$"""{"mode":"apply","packages":[{{packages}}],"kept_back":[],"held":[],"removed":[],"failed":[]{{saved}}}""";
        fleet.OtherSources = (_, job) => job is PatchJob { Mode: PatchMode.Apply } or RollBackGuest ? Answer(job) : null;
        if (!isScheduled)
        {
            await fleet.Batch("apply", $"name=='{guest}'");
            return;
        }

        await fleet.Add("schedules/sundays/runs", "{}");
        await fleet.Until(() => Read("schedules/sundays/runs"), runs => $"{runs[0]!["status"]}" is "completed", "the run");

        async Task<JobReport> Answer(Job job)
        {
            await undoMayEnd;
            var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, CompletedAt = fleet.Now };
            if (job is RollBackGuest)
            {
                return report with { Evidence = new() { RolledBack = true } };
            }

            if (job is PatchJob { Revert: not null } revert)
            {
                reverts.Enqueue(revert);
                RevertedPackage[] reverted = [new("curl", "2", "1", IsHeld: true), new("openssl", "3.5", "3.4", IsHeld: true)];
                return report with { Evidence = new() { Failed = [], Repair = new([], reverted) { IsHealthy = true } } };
            }

            report = report with { StandardOutput = document };
            return repair is null ? report : report with
            {
                Outcome = JobOutcome.Failed,
                Code = JobCode.Reverted,
                Detail = "Update reverted: shop.service failed. Reverting shop fixed it.",
                Evidence = new() { Failed = Down, Repair = repair with { IsHealthy = true } },
            };
        }
    }

    private async Task<JsonNode> Read(string path) => JsonNode.Parse((await fleet.Admin.Get($"/api/{path}")).Is(200).Body)!;
}
