using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>The real server is restored from a backup that is older than two rollbacks of the real agent.</summary>
[Long]
public sealed class RestoredServerTests
{
    [Fact]
    public async Task A_restored_server_says_so_and_installs_nothing_that_was_rolled_back_since_its_backup()
    {
        Cluster.NeedContainers();
        using var saved = new DataDirectory();
        await using var lab = new ProtectionLab();
        await lab.InitializeAsync();
        var broken = await lab.Guest();
        await lab.AcceptDataLoss(broken, revert: true);
        var byHand = await lab.Guest(breaks: null);
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{byHand}"), row => $"{row["status"]}" is "running", "the guests to run");
        var later = new JsonObject { ["agent_ids"] = new JsonArray($"lxc-{byHand}"), ["mode"] = "apply", ["start_at"] = "2d" };
        var (_, answer) = await lab.Server.Send(HttpMethod.Post, "/api/patches", later);
        var planned = (string?)answer?["id"] ?? throw new InvalidOperationException($"{answer}");
        await Verb("backup");
        await lab.Ends(lab.Start(broken), "rolled-back");
        await lab.Ends(lab.Start(byHand), null);
        await lab.Points(byHand, all => all.Count is 1);
        Assert.Contains("is rolled back", await lab.Ctl("rollback", $"{byHand}", "--yes"));

        await lab.Server.Restart(async () =>
        {
            Directory.Move(lab.Data, saved.PathOf("lost"));
            Assert.Contains("All schedules are paused.", await Verb("restore"));
        });

        var queued = await lab.Server.StartPatch($"lxc-{byHand}", "apply");
        await lab.Server.Until(() => lab.Server.Get($"/api/patches/{queued}"), task => $"{task}".Contains("to be resumed"), "it to wait");
        var status = await lab.Ctl("status");
        Assert.All([planned, queued], id => Assert.Contains(id, status));
        await lab.Ctl("task", planned, "--cancel");
        Assert.DoesNotContain(planned, await lab.Ctl("status"));

        const string Notice = "restored from its backup";
        Assert.Contains(Notice, (await lab.Ctl("status")).Split('\n')[0]);
        Assert.Contains(Notice, await lab.Ctl("schedule", "list"));
        Assert.Contains(Notice, await lab.Server.Page("/"));
        Assert.Contains(Notice, await lab.Server.Page("/schedules"));
        await lab.Server.Until(() => lab.Server.Get("/api/alerts"), alerts => $"{alerts}".Contains("server-restored"), "the alert");
        await lab.Ctl("schedule", "resume");
        Assert.DoesNotContain(Notice, await lab.Ctl("status"));

        await lab.Server.Operation(queued, "succeeded");
        foreach (var vmid in new[] { broken, byHand })
        {
            Assert.Equal(4, (await lab.Ends(lab.Start(vmid), null))["packages_held"]!.AsArray().Count);
            Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
        }

        async Task<string> Verb(string verb)
        {
            var settings = new Dictionary<string, string> { ["NANNY_Silo__DataDirectory"] = lab.Data };
            await using var program = new RunningProgram([BuiltProgram.Of("Api"), verb, saved.PathOf("backup")], settings);
            Assert.True(await program.Exit() is 0, program.Log);
            return program.Log;
        }
    }
}
