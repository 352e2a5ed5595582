using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>What is said when a host is in trouble: never less than is known, never more.</summary>
[Collection(nameof(Cluster))] // one after the other: they stop and kill what they share
public sealed class HostTroubleTests(Cluster cluster)
{
    [Fact]
    public async Task Guests_of_a_host_whose_pmxcfs_is_down_are_unknown_not_gone()
    {
        Cluster.NeedContainers();
        await cluster.Lab.Verb("pmxcfs", "pve1", "stop");
        try
        {
            var guest = await cluster.Server.Until(() => cluster.Agent("lxc-101"), row => (string?)row["status"] is "unknown", "lxc-101 to be unknown");
            Assert.NotNull(guest["problem"]);
            var host = await cluster.Agent("pve1");
            Assert.Equal("online", (string?)host["status"]);
            Assert.NotEmpty(host["problems"]!.AsArray());
            Assert.Equal(3, (int?)host["guest_count"]);
        }
        finally
        {
            await cluster.Lab.Verb("pmxcfs", "pve1", "start");
        }

        await cluster.Server.Until(() => cluster.Agent("lxc-101"), row => (string?)row["status"] is "running", "lxc-101 to be running again");
    }

    [Fact]
    public async Task Power_lost_in_the_middle_of_a_job_is_interrupted_and_it_does_not_run_again()
    {
        Cluster.NeedContainers();
        await Reset();
        await cluster.Lab.Inside(105, "sh", "-c", "echo 60 > /etc/lab-slow.seconds");
        var id = await cluster.Server.StartUnprotected("lxc-105");
        await cluster.Server.Until(
            () => cluster.Lab.Inside(105, "dpkg-query", "-W", "-f", "${db:Status-Status}", "lab-slow"), status => status is "half-configured", "lab-slow to be half installed");

        await cluster.Lab.PowerCut("pve3", id);
        var operation = await cluster.Server.Operation(id, "succeeded", "failed", "interrupted");
        Assert.Equal("interrupted", (string?)operation["status"]);
        Assert.Equal(1, await cluster.Lab.Upgrades(105, "lab-slow"));
        Assert.Null(operation["packages_upgraded"]);
    }

    [Fact]
    public async Task A_clock_that_is_set_by_an_hour_during_a_job_loses_and_doubles_nothing()
    {
        Cluster.NeedContainers();
        using var directory = new DataDirectory();
        var clock = await SetClock.Begin(directory.PathOf("clock"));
        await cluster.Lab.KillAgent("pve3");
        var agent = cluster.Lab.StartAgent("pve3", clock);
        try
        {
            foreach (var (set, said) in ((string, string)[])[("+3600", "forward"), ("+0", "back")])
            {
                await Reset();
                var slow = new SlowPackage(cluster.Lab, 105);
                await slow.Hold();
                var id = await cluster.Server.StartPatch("lxc-105", "apply");
                await slow.Reached();
                await clock.Set(set);
                await agent.Line($"This host's clock was set {said} by 60 min");
                await slow.Release();
                var operation = await cluster.Server.Operation(id, "succeeded", "failed", "interrupted");
                Assert.True((string?)operation["status"] is "succeeded", operation.ToJsonString());
                Assert.Equal(1, await cluster.Lab.Upgrades(105, "lab-slow"));
            }
        }
        finally
        {
            await cluster.Lab.KillAgent("pve3");
            cluster.Lab.StartAgent("pve3");
        }
    }

    [Fact]
    public async Task A_host_whose_disk_is_full_takes_no_job_says_why_and_runs_it_once_there_is_room()
    {
        Cluster.NeedContainers();
        await Reset();

        // The agent makes this directory for its first job, which may be this test's.
        var journal = $"{cluster.Lab.RootOf("pve3")}/var/lib/nannyagent/jobs";
        Directory.CreateDirectory(journal, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await using var disk = await SmallDisk.Over(journal);
        await disk.Fill();
        var id = await cluster.Server.StartPatch("lxc-105", "apply");
        await Waiting.Until(
            () => Task.FromResult(cluster.Lab.Said), said => said.Contains($"Job {id} cannot be written to the journal and is not accepted", StringComparison.Ordinal), "the agent to say why");
        Assert.Equal("pending", (string?)(await cluster.Server.Get($"/api/patches/{id}"))["status"]);

        await disk.Empty();
        var operation = await cluster.Server.Operation(id, "succeeded", "failed", "interrupted");
        Assert.True((string?)operation["status"] is "succeeded", operation.ToJsonString());
        Assert.Equal(1, await cluster.Lab.Upgrades(105, "lab-slow"));
    }

    // The server would take the reset for the owner's rollback of an earlier test's update, unless a check sees it under a user's hold.
    private async Task Reset()
    {
        const string Holds = "/api/packages/exceptions";
        await cluster.Lab.Verb("reset");
        var everything = JsonNode.Parse("""{"agent_id":"lxc-105","package_names":["*"]}""");
        var (_, hold) = await cluster.Server.Send(HttpMethod.Post, Holds, everything);
        await cluster.Server.PatchToEnd("lxc-105", "dry-run");
        await cluster.Server.Send(HttpMethod.Delete, $"{Holds}/{hold!["id"]}");
    }
}
