using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>A host update that breaks a service of its node reaches no other node.</summary>
[Long]
[Collection("campaigns")]
public sealed class CampaignHarmTests
{
    private const string Plan = """
        host 1 pve1 10.99.0.11
        host 2 pve2 10.99.0.12
        host 3 pve3 10.99.0.13
        guest 100 lxc pve1 on web-server-01

        """;

    private static readonly string[] Three = ["pve1", "pve2", "pve3"];

    [Fact]
    public async Task A_service_that_fails_under_the_new_kernel_halts_with_the_guests_away_and_no_schedule_goes_on()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(Three, Plan, containers: 1);
        await lab.Lab.InHost("pve1", $"mkdir /var/lib/lab-faults && touch /var/lib/lab-faults/pvestatd@{CampaignTests.Kernel.Trim()}");

        var id = await lab.Start(CreateOrder());

        await AssertHasHalted(lab, id);
        Assert.NotEqual("pve1", (await lab.Containers())[100]);
        await lab.Abort(id);
        var schedule = JsonNode.Parse("""{"name":"hosts","action":"campaign","when":"every Sunday at 03:00","time_zone":"UTC"}""");
        Assert.Equal(201, (await lab.Server.Send(HttpMethod.Post, "/api/schedules", schedule)).Status);
        var run = (await lab.Server.Send(HttpMethod.Post, "/api/schedules/hosts/runs")).Body!["id"];
        await lab.Server.Until(
            () => lab.Server.Get($"/api/schedules/hosts/runs/{run}"),
            view => $"{view}".Contains("has failed its health checks", StringComparison.Ordinal), "the schedule to refuse");
        AssertIsUntouched(lab, "pve2");
    }

    [Fact]
    public async Task A_service_that_the_installation_breaks_halts_before_the_reboot_and_one_revert_repairs_it()
    {
        const string Hook = """
            mkdir /var/lib/lab-faults
            dpkg-query -W -f '${Version}' pve-manager >/var/lib/lab-faults/good
            echo 'grep -qwFf good /usr/share/doc/pve-manager/version && rm -f pvestatd || touch pvestatd' >/var/lib/lab-faults/hook
            echo 'DPkg::Post-Invoke { "cd /var/lib/lab-faults; sh hook"; };' >/etc/apt/apt.conf.d/99fault
            """;
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(Three, Plan, containers: 1);
        await lab.Lab.InHost("pve1", Hook);
        var boots = await lab.Boots();

        var halted = await AssertHasHalted(lab, await lab.Start(CreateOrder()));

        Assert.Equal(boots, await lab.Boots());
        var page = await lab.Server.Page($"/campaigns/{halted["cluster"]}/{halted["id"]}");
        Assert.Contains("Revert the update…", page, StringComparison.Ordinal);
        var agent = halted["harm"]!["agent"];
        var (status, task) = await lab.Server.Send(HttpMethod.Post, $"/api/agents/{agent}/revert", new JsonObject());
        Assert.True(status is 202, $"{status}: {task}");
        var ended = await lab.Server.Until(
            () => lab.Server.Get($"/api/operations/{task!["id"]}"),
            view => $"{view["status"]}" is not ("pending" or "running"), "the revert");
        Assert.True($"{ended["status"]}" is "succeeded", $"{ended}");
        Assert.False(File.Exists($"{lab.Lab.RootOf("pve1")}/var/lib/lab-faults/pvestatd"));

        var other = (await lab.Server.Get("/api/agents/pve2"))["id"];
        var check = await lab.Server.PatchToEnd($"{other}", "dry-run");
        Assert.Contains("pve-manager", $"{check["packages_held"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_revert_is_refused_while_another_node_is_down()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(Three, Plan, containers: 1);
        await lab.Server.PatchToEnd($"{(await lab.Server.Get("/api/agents/pve1"))["id"]}", "apply");
        await lab.Lab.Verb("power-off", "pve3");

        Assert.Contains("Nothing was reverted.", await lab.Ctl("revert", "pve1", "pve-manager", "--yes"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Debians_fixes_are_reverted_if_their_node_fails_its_checks(bool revertHelps)
    {
        var hook = $$"""
            mkdir /var/lib/lab-faults && cd /var/lib/lab-faults
            dpkg-query -W lab-tls >good
            echo 'dpkg-query -W lab-tls | cmp -s - good && {{(revertHelps ? "rm -f" : "touch")}} pvestatd || touch pvestatd' >hook
            echo 'DPkg::Post-Invoke { "cd /var/lib/lab-faults; sh hook"; };' >/etc/apt/apt.conf.d/99fault
            """;
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(Three, Plan, containers: 1, ("NANNY_Silo__AlertSeconds", "1"));
        await lab.Lab.InHost("pve1", hook);
        var before = await lab.Lab.InHost("pve1", "dpkg-query -W");

        var id = await lab.Start(new() { ["mode"] = "apply", ["debian_security"] = true, ["nodes"] = new JsonArray("pve1") });

        var ended = await lab.Ends(id);
        Assert.True($"{ended["status"]}" is "halted", $"{ended}\n{await lab.Timeline(id)}");
        Assert.Contains(" upgrade lab-tls", await lab.Lab.InHost("pve1", "cat /var/log/dpkg.log"), StringComparison.Ordinal);
        Assert.Equal(before, await lab.Lab.InHost("pve1", "dpkg-query -W"));
        var check = await lab.Server.PatchToEnd($"{(await lab.Server.Get("/api/agents/pve2"))["id"]}", "dry-run");
        Assert.Equal(revertHelps, $"{check["packages_held"]}".Contains("lab-tls", StringComparison.Ordinal));
        if (!revertHelps)
        {
            await lab.Server.Until(
                () => lab.Server.Get("/api/alerts"), all => $"{all}".Contains("patch-failed", StringComparison.Ordinal), "the alert");
            Assert.Contains("The automatic repair did not help", $"{await lab.Server.Get("/api/attention")}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_service_that_keeps_running_after_a_failed_reload_halts_before_the_reboot()
    {
        const string Hook = """
            mkdir /var/lib/lab-faults
            echo 'DPkg::Post-Invoke { "touch /var/lib/lab-faults/pvestatd.reload"; };' >/etc/apt/apt.conf.d/99fault
            """;
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(Three, Plan, containers: 1);
        await lab.Lab.InHost("pve1", Hook);
        var boots = await lab.Boots();

        var halted = await AssertHasHalted(lab, await lab.Start(CreateOrder()));

        Assert.Contains("reload", $"{halted["reason"]}", StringComparison.Ordinal);
        Assert.Equal(boots, await lab.Boots());
    }

    private static JsonObject CreateOrder() => new()
    {
        ["mode"] = "apply",
        ["nodes"] = new JsonArray("pve1", "pve2"),
        ["limits"] = new JsonObject { ["settle_seconds"] = 1 },
    };

    private static async Task<JsonNode> AssertHasHalted(CampaignLab lab, string id)
    {
        var halted = await lab.Ends(id);
        Assert.True($"{halted["status"]} {halted["harm"]?["node"]}" is "halted pve1", $"{halted}\n{await lab.Timeline(id)}");
        Assert.Contains("pvestatd", $"{halted["reason"]}", StringComparison.Ordinal);
        AssertIsUntouched(lab, "pve2");
        return halted;
    }

    private static void AssertIsUntouched(CampaignLab lab, string host) =>
        Assert.False(File.Exists($"{lab.Lab.RootOf(host)}/boot/vmlinuz-{CampaignTests.Kernel.Trim()}"));
}
