using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Tests.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Protections;

/// <summary>A node whose update has failed, and what a user's revert does there.</summary>
public sealed class NodeRevertTests
{
    private static readonly OperationRecord Update = Some.Operation(PatchMode.Apply) with { Vmid = null };

    [Theory]
    [InlineData("zfsutils-linux", "1", true)]
    [InlineData("corosync", "1", true)]
    [InlineData("libknet1t64", "1", true)]
    [InlineData("pve-cluster", "1", true)]
    [InlineData("libpve-notify-perl", "1", true)]
    [InlineData("pve-ha-manager", "1", true)]
    [InlineData("shim-signed:amd64", "1", true)]
    [InlineData("ceph-osd", "1", true)]
    [InlineData("ifupdown2", "1", true)]
    [InlineData("pve-qemu-kvm", "10.0.2-1", true)]
    [InlineData("pve-qemu-kvm", "10.1.2-1", false)]
    [InlineData("qemu-server", "1", false)]
    public void A_risky_package_is_left_out_unless_it_is_named_and_forced(string name, string previous, bool isRisky)
    {
        var option = new RevertOption(
            Update, [new("pve-manager", "1", "2", false, null), new(name, previous, "10.1.2-4", false, null)], null);

        Assert.Equal(!isRisky, option.Select(null, isForced: true).Value!.Contains(name));
        Assert.Equal(isRisky, option.Select([name], isForced: false).IsRefused);
        Assert.Equal([name], option.Select([name], isForced: true).Value);
        Assert.Contains(name, (option with { Update = Some.Operation() }).Select(null, isForced: false).Value!);
    }

    [Fact]
    public void A_revert_needs_the_whole_cluster_and_an_HA_master()
    {
        var whole = Seen.Cluster(1, 1, 1);
        var withoutMaster = whole.WithHa(new(true, null, false, new Dictionary<string, string>(), []));

        Assert.Equal([true, false, false, true], new[] { whole, whole.Down("pve2"), withoutMaster, Seen.Cluster(1) }
            .Select(picture => Gates.BeforeRevert(new(), Some.Pve1, picture, Some.Noon).Hold()));
    }

    [Fact]
    public void A_daemon_that_could_not_reload_halts_the_rollout_and_the_node_is_not_called_down()
    {
        var report = new JobReport(Update.Id, JobOutcome.Succeeded, null)
        {
            StandardOutput = Some.Findings("apply"),
            Evidence = new() { Failed = [new("reload of pveproxy", "it failed")] },
        };
        var ended = OperationMachine.Report(Update, report, Some.Noon);
        var update = new NodeUpdate(NodeStep.Preflight);
        update.Look();

        update.End(CampaignJobs.End(ended));

        Assert.Equal((CampaignStatus.Halted, Some.Pve1), (update.Campaign.Status, update.Campaign.Harm?.Node));
        Assert.StartsWith("pve1 needs attention.", FailureAdvice.Line("pve1", ended.Failure!, isNode: true));
    }
}
