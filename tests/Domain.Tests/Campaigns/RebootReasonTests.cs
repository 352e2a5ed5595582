using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A host needs a restart for old code, and has no new kernel.</summary>
public sealed class RebootReasonTests
{
    private const string Reason = "QEMU uses outdated libraries (VM 200)";
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.IfNeeded, Nodes = [Some.Pve1] };

    [Theory]
    [InlineData(true, Reason)]
    [InlineData(null, null)] // then the text says why it is not known
    public void The_plan_names_the_reason(bool? isRequired, string? named)
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve1", node => node with { RebootRequired = isRequired, RebootReason = Reason });
        Assert.Equal(named, Assert.Single(CampaignPlan.Of(Order, picture, null, Some.Noon).Nodes).RebootReason);
    }

    [Theory]
    [InlineData(RebootPolicy.IfNeeded, true, NodeStep.Assess)]
    [InlineData(RebootPolicy.Always, true, NodeStep.Ready)]
    [InlineData(RebootPolicy.Always, false, NodeStep.Assess)]
    [InlineData(RebootPolicy.Never, false, NodeStep.Settle)]
    public void Only_who_needs_the_answer_waits_for_a_host_that_cannot_read_its_old_code(
        RebootPolicy policy, bool knowsKernel, NodeStep step)
    {
        var campaign = new CampaignState
        {
            Id = Some.Id(1),
            Order = Order with { Reboot = policy },
            Nodes = [new(Some.Pve1, NodeStep.Assess) { Since = Some.Noon.AddSeconds(-1), Deadline = Some.Noon.AddMinutes(30) }],
        };
        var picture = Seen.Cluster(1, 1, 1).With(
            "pve1", node => node with { RebootRequired = null, KernelNewest = knowsKernel ? node.KernelNewest : null });
        Assert.Equal(step, CampaignMachine.Look(campaign, picture, Some.Noon, () => Some.Id(2)).Current!.Step);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void It_is_restarted_once_whether_the_reason_is_older_than_the_update_or_outlasts_the_restart(bool isOlder, bool outlasts)
    {
        var jobs = 1;
        var done = new List<NodeWork>();
        var plan = CampaignPlan.Of(Order, Picture(Some.Noon), null, Some.Noon);
        var campaign = CampaignMachine.Start(new(), Some.Id(jobs), plan, Some.Noon).Value!;
        for (var minute = 1; minute < 30 && campaign.Status is CampaignStatus.Running; minute++)
        {
            var now = Some.Noon.AddMinutes(minute);
            campaign = CampaignMachine.Look(campaign, Picture(now), now, () => Some.Id(++jobs));
            foreach (var work in campaign.Current?.Work.Where(work => work.End is null) ?? [])
            {
                done.Add(work.Kind);
                campaign = CampaignMachine.Ended(campaign, work.Job, new(true, null) { ChangedNothing = isOlder });
            }
        }

        Assert.Equal(CampaignStatus.Completed, campaign.Status);
        Assert.Equal([NodeWork.PatchNode, NodeWork.Reboot], done);
        Assert.Equal(outlasts ? $"pve1 was rebooted, and still needs a reboot: {Reason}." : null, campaign.Nodes[0].Note);

        ClusterPicture Picture(DateTimeOffset now)
        {
            var isRestarted = done.Contains(NodeWork.Reboot);
            var isOld = isRestarted ? outlasts : isOlder || done.Contains(NodeWork.PatchNode);
            return new ClusterPicture([.. Seen.Cluster(1, 1, 1).Nodes.Select(node => node with { At = now })]).With(
                "pve1", node => node with { BootId = $"{isRestarted}", RebootRequired = isOld, RebootReason = isOld ? Reason : null });
        }
    }
}
