using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>Campaigns over hosts with a real Ceph, whose client writes all the while.</summary>
[Long] // CampaignFaultTests restarts three hosts with Ceph in every run
[Collection("campaigns on Ceph")]
public sealed class CampaignCephTests
{
    private static readonly string[] Three = ["pve1", "pve2", "pve3"];

    [Fact]
    public async Task Server_and_agent_are_killed_in_each_step_and_no_client_is_harmed()
    {
        await using var lab = await Up("ceph real osds=2");
        var ceph = new LabCeph(lab.Lab);
        await ceph.MakeEverydayWarnings();
        var (where, boots) = (await lab.Containers(), await lab.Boots());
        var id = await lab.Start(Order("if-needed", Three));

        var killed = await KillInEachStep(lab, id);

        await Completes(lab, id);
        string[] steps = ["patch", "ceph-flags-on", "reboot", "back", "ceph-flags-off", "settle"];
        Assert.All(steps, step => Assert.True(killed.Exists(one => one.Step == step), $"None in {step}: {string.Join(", ", killed)}"));
        await ceph.AssertNoClientWasHarmed();
        await ceph.AssertNoOutCovered("0,3", "1,4", "2,5");
        await ceph.AssertOwnersFlagsStayed();
        Assert.Equal(where, await lab.Containers());
        Assert.All(await lab.Boots(), boot => Assert.NotEqual(boots[boot.Key], boot.Value));
        Assert.Equal(Three.Length, (await lab.Server.Get("/api/reboots")).AsArray().Count);
    }

    [Fact]
    public async Task No_host_restarts_while_Ceph_cannot_bear_it_and_noout_stays_until_the_OSD_is_back()
    {
        await using var lab = await Up("ceph real mds=pve2");
        var ceph = new LabCeph(lab.Lab);

        await APoolThatNeedsAllItsCopiesIsNamedInThePlan(lab, ceph);
        await TheHostOfTheOnlyMetadataServerIsNotRestarted(lab);
        var id = await NoUpThatIsSetMeanwhileKeepsTheHostUpAlsoWhenMuted(lab, ceph);
        await AnOsdThatStaysAwayHaltsItWithTheFlagSet(lab, ceph, id);

        await ceph.AssertNoClientWasHarmed();
        await ceph.AssertNoOutCovered("0");
    }

    [Fact]
    public async Task Old_code_and_an_old_version_end_by_restarts_of_daemons_with_and_without_restart_bulk()
    {
        await using var lab = await Up("ceph real osds=2", releaseOfPve2: "8.4");
        var ceph = new LabCeph(lab.Lab);
        await lab.Lab.Verb("ceph-old-version", "pve1");
        await ceph.Health("HEALTH_WARN DAEMON_OLD_VERSION");
        string[] hosts = ["pve1", "pve2"];
        foreach (var host in hosts)
        {
            // A new kernel would be a reason to restart the host.
            await lab.Lab.InHost(host, "apt-mark hold proxmox-default-kernel proxmox-kernel-$(uname -r | cut -d. -f1,2)");
            await lab.Lab.Verb("ceph-update", host);
        }

        var order = Order("if-needed", hosts);
        var withoutRestartOfHost = Order("never", "pve2");
        withoutRestartOfHost["restart_ceph"] = true;
        var plan = await Planned(lab, order, plan => plan["storage_notes"] is not null && Nodes(plan).All(NeedsOnlyCeph));
        Assert.Contains("DAEMON_OLD_VERSION", $"{plan["storage_notes"]}", StringComparison.Ordinal);
        var (boots, started, before) = (await lab.Boots(), await lab.Lab.Start(100), (await ceph.Log()).Length);

        await Completes(lab, await lab.Start(Order("if-needed", "pve1")));
        await Completes(lab, await lab.Start(withoutRestartOfHost));

        await ceph.AssertNoClientWasHarmed();
        string[] daemons = ["mon.pve1", "mgr.pve1", "osd.0", "osd.3", "mds.pve1", "mon.pve2", "mgr.pve2", "osd.1", "osd.4", "mds.pve2"];
        var happened = (await ceph.Log()).Skip(before).Select(line => line.Split(" on ")).Where(parts => parts.Length is 2);
        Assert.Equal(daemons.SelectMany(daemon => (string[])[$"stop {daemon}", $"start {daemon}"]), happened.Select(parts => parts[0]));
        Assert.Equal(["mon.pve1", "mgr.pve1", "pve1-osd", "mds.pve1"], await RestartTasks(lab, "pve1"));
        Assert.Equal(daemons[5..], await RestartTasks(lab, "pve2"));
        await ceph.AssertNoOutCovered("0,3", "1,4");
        await ceph.Health("HEALTH_OK");
        Assert.Equal(boots, await lab.Boots());
        Assert.Equal(started, await lab.Lab.Start(100));
        await Planned(lab, order, plan => Nodes(plan).All(node => (bool?)node["reboot_required"] is false));

        static bool NeedsOnlyCeph(JsonNode node) => (bool?)node["needs_only_ceph"] is true;
    }

    // At the first sight of each step, whichever host is at it.
    private static async Task<List<(string Host, string Step)>> KillInEachStep(CampaignLab lab, string id)
    {
        List<(string Host, string Step)> killed = [];
        var end = Environment.TickCount64 + TimeSpan.FromMinutes(30).TotalMilliseconds;
        while (await lab.Get(id) is var campaign && (string?)campaign["status"] is "running" && Environment.TickCount64 < end)
        {
            var current = Nodes(campaign).FirstOrDefault(node => (string?)node["node"] == (string?)campaign["current"]);
            var (host, step) = ((string?)current?["node"], (string?)current?["step"]);
            if (host is not null && step is not null && !killed.Exists(one => one.Step == step))
            {
                killed.Add((host, step));
                await lab.Server.Restart(whileDown: () => lab.Lab.KillAgent(host));
                lab.Lab.StartAgent(host);
            }

            await Task.Delay(20, CancellationToken.None);
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{killed.Count} kills: {string.Join(", ", killed)}");
        return killed;
    }

    private static async Task APoolThatNeedsAllItsCopiesIsNamedInThePlan(CampaignLab lab, LabCeph ceph)
    {
        await ceph.Run("osd pool set vms size 2");
        await ceph.Run("osd pool set vms min_size 2");
        var plan = await Planned(lab, Order("if-needed", "pve1"), plan => Never(plan) is not null);
        Assert.Contains("vms (size 2, min_size 2)", Never(plan), StringComparison.Ordinal);
        Assert.Equal("ceph", await lab.Refused(Order("always", "pve1")));
        Assert.Empty((await lab.Server.Get("/api/patches")).AsArray());

        await ceph.Run("osd pool set vms size 3");
        await Planned(lab, Order("always", "pve1"), plan => plan["refusal"] is null && Gates(plan).All(Passes));

        static bool Passes(JsonNode gate) => (string?)gate["verdict"] is "pass";
    }

    private static async Task TheHostOfTheOnlyMetadataServerIsNotRestarted(CampaignLab lab)
    {
        const string Cause = "No other host has a metadata server";
        var boots = await lab.Boots();
        var plan = await Planned(lab, Order("if-needed", "pve2"), plan => Never(plan) is not null);
        Assert.Contains(Cause, Never(plan), StringComparison.Ordinal);
        Assert.Equal("ceph", await lab.Refused(Order("always", "pve2")));

        // Only its update shows that it needs a restart.
        var id = await lab.Start(Order("if-needed", "pve2"));
        Assert.Contains(Cause, await Halts(lab, id), StringComparison.Ordinal);
        Assert.Equal(boots, await lab.Boots());
        await lab.Abort(id);
    }

    private static async Task<string> NoUpThatIsSetMeanwhileKeepsTheHostUpAlsoWhenMuted(CampaignLab lab, LabCeph ceph)
    {
        var boot = await lab.Lab.BootId("pve1");
        await ceph.Run("health mute OSDMAP_FLAGS --sticky");
        await lab.Lab.Verb("migration-takes", "20");
        await lab.Lab.Verb("ceph-starts", "pve1", "never", "osd");
        var order = Order("if-needed", "pve1");
        order["limits"]!["reboot_seconds"] = 90;
        var id = await lab.Start(order);
        await lab.At(id, "pve1", "drain");
        await ceph.Run("osd set noup");
        await lab.Lab.Verb("migration-takes", "0");

        await lab.WaitsFor(id, "pve1", "The flag noup is set");
        await ceph.Run("health unmute OSDMAP_FLAGS");
        await ceph.Health("HEALTH_WARN OSDMAP_FLAGS OSD_FLAGS");
        await lab.WaitsFor(id, "pve1", "The flag noup is set");
        Assert.Equal(("last-look", boot), ((string?)(await lab.Get(id))["nodes"]![0]!["step"], await lab.Lab.BootId("pve1")));
        await ceph.Run("osd unset noup");
        return id;
    }

    private static async Task AnOsdThatStaysAwayHaltsItWithTheFlagSet(CampaignLab lab, LabCeph ceph, string id)
    {
        var reason = await Halts(lab, id);
        Assert.Contains("are not up again on pve1: osd.0.", reason, StringComparison.Ordinal);
        Assert.Contains("noout flag stays set", reason, StringComparison.Ordinal);
        await ceph.Osds(map => map is { NoOut: "0", Down: "0" }, "osd.0 to be down with its flag");
        Assert.Equal("pve1", (await lab.Containers())[100]);

        await lab.Lab.Verb("ceph-starts", "pve1", "0");
        await lab.Resume(id);
        await Completes(lab, id);
        Assert.Single((await lab.Server.Get("/api/reboots")).AsArray());
    }

    private static Task<CampaignLab> Up(string ceph, string releaseOfPve2 = "9.2")
    {
        Cluster.NeedContainers();
        var plan = $"""
            host 1 pve1 10.99.0.11
            host 2 pve2 10.99.0.12 {releaseOfPve2}
            host 3 pve3 10.99.0.13
            guest 100 lxc pve1 on web-server-01
            {ceph}

            """;
        return CampaignLab.Up(Three, plan, containers: 1);
    }

    private static JsonObject Order(string reboot, params string[] hosts) => new()
    {
        ["mode"] = "apply",
        ["reboot"] = reboot,
        ["nodes"] = new JsonArray([.. hosts.Select(host => JsonValue.Create(host))]),
        ["limits"] = new JsonObject { ["settle_seconds"] = 1 },
    };

    private static Task<JsonNode> Planned(CampaignLab lab, JsonObject order, Func<JsonNode, bool> isThere) =>
        lab.Server.Until(() => lab.Plan(order), isThere, "the plan to know Ceph's state", CampaignLab.Patience);

    private static async Task Completes(CampaignLab lab, string id) => await EndsAs(lab, id, "completed");

    // The reason.
    private static async Task<string?> Halts(CampaignLab lab, string id) => (string?)(await EndsAs(lab, id, "halted"))["reason"];

    private static async Task<JsonNode> EndsAs(CampaignLab lab, string id, string status)
    {
        var ended = await lab.Ends(id, TimeSpan.FromMinutes(15));
        TestContext.Current.TestOutputHelper?.WriteLine(await lab.Timeline(id));
        Assert.True((string?)ended["status"] == status, $"{ended}\n{await lab.Lab.Verb("ceph-log")}");
        return ended;
    }

    // What Proxmox VE was asked to restart, by its list of tasks.
    private static async Task<IEnumerable<string>> RestartTasks(CampaignLab lab, string host) =>
        (await File.ReadAllLinesAsync($"{lab.Lab.RootOf(host)}/var/log/pve/tasks/index"))
        .Select(line => line.Split(':')).Where(upid => upid[5] is "srvrestart").Select(upid => upid[6]);

    // Why Ceph can never do without a host of the plan.
    private static string? Never(JsonNode plan) => Gates(plan)
        .Where(gate => (string?)gate["name"] is "ceph" && (string?)gate["verdict"] is "never")
        .Select(gate => (string?)gate["reason"]).FirstOrDefault();

    private static IEnumerable<JsonNode> Gates(JsonNode plan) =>
        Nodes(plan).SelectMany(node => node["gates"]!.AsArray().OfType<JsonNode>());

    private static IEnumerable<JsonNode> Nodes(JsonNode planOrCampaign) => planOrCampaign["nodes"]!.AsArray().OfType<JsonNode>();
}
