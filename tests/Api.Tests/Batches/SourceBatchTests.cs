using System.Collections.Concurrent;
using System.Text.Json;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Batches;

/// <summary>Several sources as a person asks for them, with a real server and <c>nannyctl</c>.</summary>
public sealed class SourceBatchTests
{
    [Fact, Long]
    public async Task Sources_are_checked_held_planned_and_installed_where_machines_have_them()
    {
        await using var fleet = await SimulatedFleet.Start(setsClock: false);
        var images = new ConcurrentQueue<PatchJob>();
        fleet.Publish("openssl");
        fleet.OldCode.Findings["shop"] = """{"sources_seen":["compose"]}""";
        fleet.OtherSources = (_, job) => job is PatchJob { Script.Name: "compose-update.sh" } patch ? Task.FromResult(Play(patch)) : null;
        await fleet.AddCluster(1, PlayedFleet.Guest("shop", "web"), PlayedFleet.Guest("plain", "web"));
        fleet.Hosts[0].Played.Capabilities = [Capability.Protection, Capability.Applications];
        await fleet.Hosts[0].Connect();
        await fleet.Batch("dry-run");
        await fleet.Until(() => fleet.Ctl("check", "--tag", "web", "--source", "docker"), said => said.Contains("shop/web"), "the source");

        var checks = await fleet.Ctl("check", "--tag", "web", "--source", "all", "-o", "csv");
        Assert.Matches("(?s)plain,packages,1,.*shop,packages,1,.*shop,compose,1,", checks);
        Assert.DoesNotContain("plain,compose", checks);
        var none = (await fleet.Admin.PostLikeCurl("/api/patches", """{"agent_id":"plain","mode":"apply","sources":["apps"]}""")).Is(202);
        Assert.Contains("source-not-there", none.Body);

        const string Line = "compose:shop/web 111111111111 -> 222222222222 (nginx:1)";
        await fleet.Ctl(
            "schedule", "set", "web", "--action", "patch-guests", "--when", "0 0 29 2 *", "--approval-hours", "1", "--source", "docker",
            "--source", "packages");
        Assert.Equal("""["packages","compose"]""", (await fleet.View("web")).Spec.Options!["sources"].GetRawText());
        var run = await fleet.RunNow("web", RunStatus.AwaitingApproval);
        Assert.Contains($"shop (compose):\n  {Line}", await fleet.Ctl("schedule", "show", "web"));
        Assert.Contains("nginx:1", (await fleet.Admin.Get($"/api/schedules/web/runs/{run.Run.Id}/plan")).Is(200).Body);
        Assert.Matches(@"sources:\W+compose\W+packages", await fleet.Ctl("export"));

        Assert.Contains("compose:other/* held on shop", await fleet.Ctl("hold", "docker:other", "--on", "shop"));
        var installed = await fleet.Ctl("install", "--tag", "web", "--source", "packages,compose", "--security", "--yes");
        Assert.Contains(Line, installed);
        Assert.Contains("Installing updates on 2 machines", installed);
        Assert.Equal(2, fleet.Done.Count(work => work.Job is PatchJob { SecurityOnly: true, Exclusions: [], Plan: not null }));
        var image = Assert.Single(images, job => job.Mode is PatchMode.Apply);
        Assert.True(image is { SecurityOnly: false, Plan: not null } && image.Exclusions.Contains("compose:other/*"), installed);
        Assert.DoesNotContain("**", image.Exclusions);
        Assert.Contains("released on shop", await fleet.Ctl("release", "docker:other", "--yes"));

        JobReport Play(PatchJob job)
        {
            images.Enqueue(job);
            string[] empty = [];
            object[] packages = [new { name = "compose:shop/web", from = Digest('1'), to = Digest('2'), origin = "nginx:1" }];
            var document = new { mode = job.Mode, packages, kept_back = empty, held = empty, removed = empty, failed = empty };
            return new(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, StandardOutput = JsonSerializer.Serialize(document) };
        }
    }

    private static string Digest(char digit) => $"sha256:{new string(digit, 64)}";
}
