using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A kernel that can't work is not booted, a new series goes to one node first, and one that has failed is held.</summary>
public sealed class KernelSeriesTests
{
    private const string Next = "7.0.14-1-pve";
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");

    [Theory]
    [InlineData("initrd", "has no initrd")]
    [InlineData("dpkg", "dpkg --configure -a")]
    [InlineData("elsewhere", "which has failed on pve2")]
    public void A_kernel_that_cannot_work_stops_the_reboot_unless_that_is_accepted(string problem, string reason)
    {
        var picture = Seen.Cluster(1, 1, 1)
            .With("pve1", node => node with
            {
                KernelNewest = Next,
                KernelProblem = problem is "initrd" ? $"Kernel {Next} has no initrd." : null,
                HasUnfinishedPackages = problem is "dpkg",
            })
            .With("pve2", node => node with { FailedKernel = problem is "elsewhere" ? Next : null });
        var campaign = new NodeUpdate(NodeStep.Ready).Campaign;

        Assert.Contains(reason, Gates.BeforeTakeDown(campaign, Some.Pve1, picture, Some.Noon).Reasons(), StringComparison.Ordinal);
        var accepting = campaign with { Order = Order with { AcceptWarnings = ["kernel"] } };
        Assert.True(Gates.BeforeTakeDown(accepting, Some.Pve1, picture, Some.Noon).Hold());
    }

    [Fact]
    public void The_plan_names_a_new_series_and_its_first_node_unless_the_series_is_skipped()
    {
        Assert.StartsWith(
            "This update brings the new kernel series 7.0. pve1 boots it first, and is watched for 60 minutes",
            Plan(Order).KernelSeriesNote);
        Assert.Equal("Reboot expected (new kernel series 7.0)", Plan(Order).Nodes[0].Forecast!.Restart.Text);

        var skipping = Plan(Order with { Exclusions = [KernelHolds.NewSeries] });
        Assert.Null(skipping.KernelSeriesNote);
        Assert.Equal(["proxmox-kernel-6.17"], skipping.Nodes[0].Forecast!.Packages);
    }

    [Theory]
    [InlineData(Next, "6.17.4-1-pve", 3600)]
    [InlineData(Next, Next, 60)]
    [InlineData("6.17.9-1-pve", "6.17.4-1-pve", 60)]
    public void Only_the_first_node_with_a_new_series_is_watched_like_a_canary(string kernel, string ofPve3, int seconds)
    {
        var update = new NodeUpdate(NodeStep.Ready, Order with { Limits = new() { SettleSeconds = 60 } });
        update.Picture = update.Picture.With("pve3", node => node with { KernelRunning = ofPve3 });
        update.Change(node => node with { KernelNewest = kernel });
        update.Look();
        update.Change(node => node with { KernelRunning = kernel, BootId = "second" });

        update.End();

        Assert.Equal((NodeStep.Settle, seconds), (update.Node.Step, (update.Node.Deadline - update.Node.Since).TotalSeconds));
    }

    [Fact]
    public void A_kernel_that_has_failed_is_held_on_every_node_while_other_series_keep_their_fixes()
    {
        var reboot = Some.Operation() with { Vmid = null, Work = WorkKind.Reboot, Evidence = new() { FailedKernel = Next } };

        var hold = RollbackHolds.OfFailedKernel(reboot, Some.Noon)!;

        Assert.Equal("7.0.14-1", hold.Versions!["proxmox-kernel-7.0"]);
        Assert.True(hold.AppliesTo(new(Some.Cluster, null, Some.Pve2)));
        Assert.False(hold.AppliesTo(new(Some.Cluster, new(100), null)));
        Assert.Equal(["*-kernel-7.0"], ListExclusions(hold));

        // A stored hold of that name still holds all kernels.
        Assert.Equal(["proxmox-kernel-7.0"], ListExclusions(hold with { IsClusterWide = false }));

        static IReadOnlyList<string> ListExclusions(ExceptionRecord hold) =>
            ((PatchJob)PatchEntries.Merge(Some.Entry(1, PatchMode.Apply), [hold]).Value!.Job).Exclusions;
    }

    private static CampaignPlan Plan(CampaignOrder order)
    {
        string[] names = ["proxmox-default-kernel", "proxmox-kernel-7.0", "proxmox-kernel-6.17"];
        var pending = Array.ConvertAll(
            names, name => new PendingUpdate("host", "pve1", default, name, "1", "2", false, null, null, Some.Noon, Some.Noon));
        var picture = Seen.Cluster(1, 1, 1);
        var plan = CampaignPlan.Of(order, picture, null, Some.Noon);
        return plan.WithForecasts(
            [.. plan.Nodes.Select(node => node with { Forecast = HostForecast.Of(order, node, picture, pending, Some.Noon) })], picture);
    }
}
