using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Api.Tests.Protections;

/// <summary>History and Undo, through the API and <c>nannyctl</c>.</summary>
[NotQuick]
public sealed class UndoTests(OwnFleet own) : IClassFixture<OwnFleet>
{
    private static readonly ProbeResult[] Down = [new("unit shop.service", "failed: exit-code")];

    private readonly SimulatedFleet fleet = own.Fleet;
    private readonly ConcurrentQueue<PatchJob> reverts = [];

    [Fact]
    public async Task History_names_what_changed_and_Undo_reverts_one_update_or_says_why_not()
    {
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.Reverts];
        await fleet.AddCluster(1, Guest("web"));
        await fleet.Add("schedules", """{"name":"sundays","action":"patch-guests","when":"0 0 29 2 *"}""");
        await Install("""{"name":"vim","from":"8","to":"9"}""", isSaved: false);
        const string Two = """{"name":"curl","from":"1","to":"2"},{"name":"openssl","from":"3.4","to":"3.5","security":true}""";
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
        Assert.StartsWith("Updated curl", $"{Assert.Single((await Read("history?package=CURL")).AsArray())!["text"]}");
        Assert.Single((await Read($"history?before={history[1]!["id"]}")).AsArray());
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

    private async Task Install(string packages, bool isSaved = true, bool isScheduled = false, RepairReport? repair = null)
    {
        var saved = isSaved ? ""","saved":{"days":3,"missing":[]}""" : null;
        var document = $$"""{"mode":"apply","packages":[{{packages}}],"kept_back":[],"held":[],"removed":[],"failed":[]{{saved}}}""";
        fleet.OtherSources = (_, job) => job is PatchJob { Mode: PatchMode.Apply } patch ? Task.FromResult(Answer(patch)) : null;
        if (!isScheduled)
        {
            await fleet.Batch("apply", "name=='web'");
            return;
        }

        await fleet.Add("schedules/sundays/runs", "{}");
        await fleet.Until(() => Read("schedules/sundays/runs"), runs => $"{runs[0]!["status"]}" is "completed", "the run");

        JobReport Answer(PatchJob job)
        {
            var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, CompletedAt = fleet.Now };
            if (job.Revert is not null)
            {
                reverts.Enqueue(job);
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
