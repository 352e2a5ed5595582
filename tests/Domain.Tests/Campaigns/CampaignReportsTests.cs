using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

public sealed class CampaignReportsTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");

    [Theory]
    [InlineData(NodeStep.Reboot, false, -1, null, true)] // said before the step began
    [InlineData(NodeStep.Reboot, false, 1, null, false)] // said a moment ago, and nobody knows when the work ended
    [InlineData(NodeStep.Reboot, false, 1, 2, true)] // said since it began and before it was done: it tells nothing of that
    [InlineData(NodeStep.Reboot, false, 2, 1, false)] // said after it was done
    [InlineData(NodeStep.Drain, false, 1, 2, true)]
    [InlineData(NodeStep.Drain, false, 1, -60, false)] // what ended then was of an earlier step
    [InlineData(NodeStep.Drain, true, -1, null, false)] // it is still under way: no word is needed before it ends
    [InlineData(NodeStep.Approval, false, -1, null, false)] // a person is awaited
    public void A_node_is_asked_when_its_word_is_from_before_the_step_or_before_its_work_was_done(NodeStep step, bool isBusy, int said, int? ended, bool isWanted)
    {
        var node = new NodeProgress(Some.Pve1, step) { Since = Some.Noon, Work = [new(Some.Id(2), NodeWork.Reboot, Some.Pve1) { End = isBusy ? null : new(true, null) }] };
        var campaign = new CampaignState { Id = Some.Id(1), Order = Order, Nodes = [node] };
        var picture = new ClusterPicture([Seen.Cluster(1).Nodes[0] with { At = Some.Noon.AddSeconds(said) }]);
        DateTimeOffset? end = ended is { } seconds ? Some.Noon.AddSeconds(seconds) : null;
        Assert.Equal(isWanted ? [Some.Pve1] : [], CampaignReports.Wanted(campaign, picture, due: false, end, Some.Noon.AddSeconds(2)));
    }

    [Theory]
    [InlineData(NodeStep.Ready, false, true)]
    [InlineData(NodeStep.Preflight, true, false)] // nothing is taken down yet
    [InlineData(NodeStep.LastLook, false, false)]
    [InlineData(NodeStep.LastLook, true, true)] // its guests have left; what Ceph says may have changed
    public void What_taking_a_node_down_would_mean_is_asked_of_that_node_where_it_decides_something(NodeStep step, bool ceph, bool isAsked)
    {
        NodeProgress[] nodes = [new(Some.Pve1, step), new(Some.Pve2, NodeStep.Pending)];
        var campaign = new CampaignState { Id = Some.Id(1), Order = Order, Nodes = nodes };
        var picture = Seen.Cluster(1, 1).Answering("pve1").Answering("pve2");
        var seen = picture.Nodes.Select(one => one with { Sees = one.Sees! with { Ceph = ceph ? new("HEALTH_OK", [], null) : null } });
        Assert.Equal([isAsked, false], seen.Select(one => CampaignReports.AsksTakeDown(campaign, one, due: false)));
        Assert.False(CampaignReports.AsksTakeDown(campaign, Seen.Cluster(1).Nodes[0], due: false)); // an agent that cannot say
    }

    [Fact]
    public void For_a_plan_those_are_asked_that_can_answer_and_have_not_lately()
    {
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1").Answering("pve2")
            .With("pve2", one => one with { TakeDownAt = Some.Noon.AddSeconds(-31) });
        Assert.Equal([Some.Pve2], CampaignReports.Unanswered(picture, nodes: null, Some.Noon));
        Assert.Empty(CampaignReports.Unanswered(picture, [Some.Pve1], Some.Noon));
    }
}
