using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>A bad kernel is removed again, with the real apt and dpkg.</summary>
[Collection("campaigns")]
public sealed partial class CampaignKernelTests
{
    private const string Plan = """
        host 1 pve1 10.99.0.11
        guest 100 lxc pve1 on web-server-01

        """;

    private const string FailingBuild = """
        printf '#!/bin/sh\necho "Consult /var/lib/dkms/gasket/1.0/build/make.log for more information." >&2; exit 11\n' \
            >/etc/kernel/postinst.d/dkms && chmod +x /etc/kernel/postinst.d/dkms
        """;

    private static readonly string New = CampaignTests.Kernel.Trim();

    [Fact]
    public async Task A_kernel_that_cannot_be_configured_is_removed_and_held_and_the_next_update_succeeds()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1"], Plan, containers: 1);
        await lab.Lab.InHost("pve1", FailingBuild);

        await Finish(lab, await lab.Start(CreateOrder(removesBadKernels: true)));

        var update = (await lab.Server.Get("/api/patches?mode=apply"))[0]!;
        Assert.Contains("The DKMS module gasket could not be built", $"{update}", StringComparison.Ordinal);
        Assert.Matches("(?s)make.log for more.*Removing kernel", await lab.Ctl("task", $"{update["operation_id"]}"));
        await AssertIsGone(lab);
    }

    [Long]
    [Fact]
    public async Task Without_that_permission_the_node_is_not_rebooted_and_the_alerts_action_repairs_it()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1"], Plan, containers: 1);
        await lab.Lab.InHost("pve1", $"{FailingBuild}\necho 'DPkg::Post-Invoke {{ \"update-grub\"; }};' >/etc/apt/apt.conf.d/99grub");
        var boots = await lab.Boots();
        Assert.Equal("halted", $"{(await lab.Ends(await lab.Start(CreateOrder(removesBadKernels: false))))["status"]}");
        await lab.Server.Until(
            () => lab.Server.Get("/api/agents/pve1"), node => $"{node}".Contains("unbootable", StringComparison.Ordinal), "the read-back");

        var link = RevertLink().Match(await lab.Server.Page("/agents/pve1")).Value;
        Assert.Contains($"Kernel {New} is removed", await lab.Server.Page(WebUtility.HtmlDecode(link)), StringComparison.Ordinal);
        await lab.HurrySecondHealthChecks();

        var printed = await lab.Ctl("revert-kernel", "pve1", "--yes");

        Assert.Contains($"Kernel {New} was removed and is on hold.", printed, StringComparison.Ordinal);
        Assert.Equal(boots, await lab.Boots());
        await AssertIsGone(lab);
    }

    [Long]
    [Fact]
    public async Task An_update_writes_a_pin_to_the_boot_partitions_again()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1"], Plan, containers: 1);
        await lab.Lab.InHost("pve1", """
            uname -r >/etc/kernel/proxmox-boot-pin && echo AAAA-0001 >/etc/kernel/proxmox-boot-uuids
            echo 'DPkg::Post-Invoke { "rm -f /boot/grub/grub.cfg"; };' >/etc/apt/apt.conf.d/99reset
            """);

        await lab.Server.PatchToEnd($"{(await lab.Server.Get("/api/agents/pve1"))["id"]}", "apply");

        Assert.True(File.Exists($"{lab.Lab.RootOf("pve1")}/boot/grub/grub.cfg"));
    }

    [Long]
    [Fact]
    public async Task A_running_kernel_is_reverted_with_one_request()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1"], Plan, containers: 1);
        var old = await lab.Lab.InHost("pve1", "uname -r");
        await Finish(lab, await lab.Start(CreateOrder(removesBadKernels: true)));
        Assert.Equal(CampaignTests.Kernel, await lab.Lab.InHost("pve1", "uname -r"));
        Assert.Contains("Reboot expected", $"{await lab.Plan(CreateRevert())}", StringComparison.Ordinal);

        await Finish(lab, await lab.Start(CreateRevert()));

        Assert.Equal(old, await lab.Lab.InHost("pve1", "uname -r"));
        Assert.Equal("pve1", (await lab.Containers())[100]);
        await AssertIsGone(lab);

        // The kernel below is of another series, for which the repository has no proxmox-default-kernel.
        var boots = await lab.Boots();
        Assert.Contains("can't be removed", $"{(await lab.Ends(await lab.Start(CreateRevert())))["reason"]}", StringComparison.Ordinal);
        Assert.Equal(boots, await lab.Boots());
    }

    [GeneratedRegex("/campaigns/new[^\"]*remove_kernel[^\"]*")]
    private static partial Regex RevertLink();

    private static JsonObject CreateOrder(bool removesBadKernels) =>
        new() { ["mode"] = "apply", ["remove_bad_kernels"] = removesBadKernels, ["limits"] = new JsonObject { ["settle_seconds"] = 1 } };

    private static JsonObject CreateRevert()
    {
        var order = CreateOrder(removesBadKernels: false);
        order["nodes"] = new JsonArray("pve1");
        order["remove_kernel"] = "newest";
        return order;
    }

    private static async Task Finish(CampaignLab lab, string id)
    {
        var ended = await lab.Ends(id);
        Assert.True($"{ended["status"]}" is "completed", $"{ended}\n{await lab.Timeline(id)}\n{await lab.Server.Get("/api/patches")}");
    }

    private static async Task AssertIsGone(CampaignLab lab)
    {
        var node = (await lab.Server.Get("/api/agents/pve1"))["id"];
        var next = await lab.Server.PatchToEnd($"{node}", "apply");
        Assert.True($"{next["status"]}" is "succeeded", $"{next}");
        var state = await lab.Lab.InHost(
            "pve1", "dpkg --audit; ls /boot; cat /boot/grub/grub.cfg; dpkg-query -W -f '${Status}' proxmox-ve");
        Assert.DoesNotContain(New, state, StringComparison.Ordinal);
        Assert.EndsWith("install ok installed", state, StringComparison.Ordinal);
    }
}
