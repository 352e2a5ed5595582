using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>A campaign over a host whose containers cannot all leave it.</summary>
[Collection("campaigns that meet trouble")]
public sealed class CampaignDrainTests
{
    private const string Plan =
        """
        host 1 pve1 10.99.0.11
        host 2 pve2 10.99.0.12
        host 3 pve3 10.99.0.13
        guest 100 lxc pve1 on web-server-01
        guest 101 lxc pve1 on db-server-01
        guest 102 lxc pve1 on cache-server
        ha 100
        ha 101

        """;

    [Fact]
    [Long] // ExhaustiveTests has the rule
    public async Task A_service_that_HA_cannot_move_is_not_taken_down_unless_HA_is_to_stop_it()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1", "pve2", "pve3"], Plan, containers: 3);
        await lab.Lab.Verb("conf", "100", "mp0", "/srv,mp=/mnt");
        await lab.Lab.Verb("snapshot", "102", "before");
        var (where, started) = (await lab.Containers(), await lab.Lab.Start(100));
        JsonObject Order(string pinned) => new()
        {
            ["mode"] = "apply",
            ["nodes"] = new JsonArray("pve1"),
            ["reboot"] = "always",
            ["ha_pinned"] = pinned,
            ["limits"] = new JsonObject { ["settle_seconds"] = 1 },
        };

        var plan = await lab.Plan(Order("refuse"));
        Assert.Equal("ha-pinned", (string?)plan["refusal"]?["code"]);
        Assert.Equal(["ha", "ha", "shutdown"], Ways(plan));
        Assert.Equal("ha-pinned", await lab.Refused(Order("refuse")));
        Assert.Equal(started, await lab.Lab.Start(100));

        Assert.Equal(["shutdown", "ha", "shutdown"], Ways(await lab.Plan(Order("stop"))));
        var id = await lab.Start(Order("stop"));
        var ended = await lab.Ends(id);
        var timeline = await lab.Timeline(id);
        TestContext.Current.TestOutputHelper?.WriteLine($"{plan}\n{timeline}");
        Assert.True((string?)ended["status"] is "completed", $"{ended}\n{timeline}");
        Assert.Equal(where, await lab.Containers());
        Assert.Contains("HA is asked to stop 100 web-server-01, which cannot migrate.", timeline, StringComparison.Ordinal);
    }

    [Fact]
    [Long] // SnapshotClearingTests and PointRemovalTests have the rules
    public async Task Guests_on_local_disks_move_once_our_snapshots_are_removed()
    {
        const string OfVm = "nanny-01JDMT2Q4N0000000000000001";
        const string Description = "NannyOrleans removes this snapshot after 2099-01-01 00:00 UTC. Made before an update by admin";
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1", "pve2", "pve3"], Plan + "guest 200 qemu pve1 on app\n", containers: 4);
        await lab.Lab.Verb("conf", "200", "scsi0", "local-lvm:vm-200-disk-0,size=4G");
        await lab.Lab.OnHost("pve1", "qm", "snapshot", "200", OfVm, "--description", Description);
        var updates = new List<string>();
        foreach (var vmid in (string[])["100", "102"])
        {
            await lab.Lab.Verb("conf", vmid, "rootfs", $"local-lvm:vm-{vmid}-disk-0,size=4G");
            var protection = new JsonObject { ["method"] = "snapshot", ["settle_seconds"] = 0, ["look_again_seconds"] = 0 };
            updates.Add(await lab.Server.StartPatch(new() { ["agent_id"] = vmid, ["mode"] = "apply", ["protection"] = protection }));
            await lab.Server.Operation(updates[^1], "succeeded");
        }

        string[] order = ["lab", "--mode", "apply", "--node", "pve1", "--reboot", "always", "--settle-seconds", "1"];
        var plan = await lab.Ctl(["rolling-update", "plan", .. order]);
        Assert.Matches(@"Remove the snapshots of these 3 guests, and migrate them: add\s+--remove-snapshots", plan);

        await lab.Server.Until(() => lab.Server.Get("/api/agents/102/restore-points"), all => all.AsArray().Count is 1, "its snapshot");
        string[] removal = ["restore-point", "remove", "102", $"nanny-{updates[1]}", "--yes"];
        Assert.Matches("(?s)can then no longer be rolled back.*is removed", await lab.Ctl(removal));
        Assert.Contains("is removed", await lab.Ctl(removal));
        Assert.DoesNotContain("nanny-", await lab.Lab.OnHost("pve1", "pct", "listsnapshot", "102"));

        var timeline = await lab.Ctl(["rolling-update", "start", .. order, "--remove-snapshots"]);
        TestContext.Current.TestOutputHelper?.WriteLine($"{plan}\n{timeline}");
        Assert.Matches("Removing the snapshots that keep 200 app(,| and) 100 web-server-01", timeline);
        Assert.DoesNotContain("may still have its snapshots", timeline);
        Assert.Contains("All guests have left pve1.", timeline);
        Assert.Contains("Finished.", timeline);
    }

    [Fact]
    [Long] // MigrationBoundariesTests and ExhaustiveTests have the rule
    public async Task An_update_that_gives_guests_a_uid_reaches_all_nodes_before_the_first_is_drained()
    {
        const string Snapshot = "nanny-01JDMT2Q4N0000000000000001";
        const string Description = "NannyOrleans removes this snapshot after 2099-01-01 00:00 UTC. Made before an update by admin";
        const string BeforeUids = """
            host 1 pve1 10.99.0.11 9.2.32
            host 2 pve2 10.99.0.12 9.2.32
            host 3 pve3 10.99.0.13 9.2.32
            guest 100 lxc pve1 on web-server-01
            guest 200 qemu pve1 on app
            ha 100

            """;
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1", "pve2", "pve3"], BeforeUids, containers: 2);
        await lab.Lab.Verb("conf", "200", "scsi0", "local-lvm:vm-200-disk-0,size=4G");
        await lab.Lab.OnHost("pve1", "qm", "snapshot", "200", Snapshot, "--description", Description);
        string[] nodes = ["--node", "pve1", "--node", "pve2", "--node", "pve3"];

        var timeline = await lab.Ctl(
            ["rolling-update", "start", "lab", "--mode", "apply", .. nodes, "--settle-seconds", "1", "--remove-snapshots"]);

        TestContext.Current.TestOutputHelper?.WriteLine(timeline);
        Assert.Matches(
            "(?s)pve3 is updated.*Removing the snapshots.*All guests have left pve1.*Rebooting pve1.*Rebooting pve3.*Finished", timeline);
        Assert.Contains("uid=", await lab.Lab.OnHost("pve1", "qm", "config", "200"));
    }

    private static string?[] Ways(JsonNode plan) =>
    [
        .. plan["nodes"]![0]!["guests"]!.AsArray().OrderBy(guest => (int)guest!["vmid"]!).Select(guest => (string?)guest!["way"]),
    ];
}
