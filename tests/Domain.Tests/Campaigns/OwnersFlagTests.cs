using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A campaign removes Ceph's <c>noout</c> only when it may have set it. The owner's is muted, so Ceph looks healthy.</summary>
public sealed class OwnersFlagTests
{
    private static readonly ClusterPicture Healthy =
        Seen.Cluster(1, 1, 1).With("pve1", node => node with { Sees = node.Sees! with { Ceph = new("HEALTH_OK", [], null) } });

    private static readonly CampaignState Ready = new()
    {
        Id = Some.Id(1),
        Order = new(PatchMode.Apply, "admin"),
        Nodes = [new(Some.Pve1, NodeStep.Ready) { Deadline = Some.Noon.AddHours(1) }],
    };

    [Theory]
    [InlineData(OperationStatus.Succeeded, null, false, false)] // it was set already
    [InlineData(OperationStatus.Failed, JobCode.StateUnknown, false, false)] // Ceph did not say whether it is set
    [InlineData(OperationStatus.Failed, JobCode.TooLate, false, false)]
    [InlineData(OperationStatus.Cancelled, "cancelled", false, false)]
    [InlineData(OperationStatus.Succeeded, null, true, true)]
    [InlineData(OperationStatus.Failed, JobCode.Timeout, true, true)] // the monitors may have taken it
    [InlineData(OperationStatus.Interrupted, "interrupted", false, true)]
    public void The_flag_is_removed_only_if_our_command_may_have_set_it(OperationStatus status, string? code, bool ran, bool isRemoved)
    {
        var campaign = AfterSetting(Ready, status, code, ran);

        Assert.Equal(isRemoved, RemovesFlagAtItsEnd(campaign));
    }

    [Fact]
    public void A_flag_that_a_second_try_finds_is_still_ours()
    {
        var campaign = AfterSetting(Ready with { CephFlags = ["noout"] }, OperationStatus.Succeeded, code: null, ran: false);

        Assert.True(RemovesFlagAtItsEnd(campaign));
    }

    [Fact]
    public void The_host_is_emptied_under_the_owners_flag_and_the_timeline_says_that_it_stays()
    {
        var campaign = Look(AfterSetting(Ready, OperationStatus.Succeeded, code: null, ran: false));

        Assert.Equal(NodeStep.Drain, campaign.Current!.Step);
        Assert.Contains(campaign.News, news => news.Text is "Ceph's noout flag was set already. It stays set.");
    }

    private static CampaignState AfterSetting(CampaignState ready, OperationStatus status, string? code, bool ran)
    {
        var campaign = Look(ready);
        var work = Assert.Single(campaign.Current!.Work, work => work.Kind is NodeWork.CephFlagsOn);
        var operation = CampaignJobs.Of(ClusterId.Parse("c0123456789abcdef"), campaign, work, Healthy, Some.Noon).Operation with
        {
            Status = status,
            Failure = code is null ? null : new(code, "It failed."),
            StartedAt = ran ? Some.Noon : null,
        };
        return CampaignMachine.Ended(campaign, work.Job, CampaignJobs.End(operation)!);
    }

    private static bool RemovesFlagAtItsEnd(CampaignState campaign)
    {
        var ending = Look(CampaignMachine.Abort(campaign, "admin", Some.Noon).Value!);
        return CampaignMachine.Due(ending, Healthy, Some.Noon).Any(work => work.Kind is NodeWork.CephFlagsOff);
    }

    private static CampaignState Look(CampaignState campaign) => CampaignMachine.Look(campaign, Healthy, Some.Noon, () => Some.Id(2));
}
