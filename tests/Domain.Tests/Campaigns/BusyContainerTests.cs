using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A campaign meets a Backup Server with tasks in a container that has no agent.</summary>
public sealed class BusyContainerTests
{
    private const string Tasks = "the Backup Server in container 101 is busy: backup of store";

    private static readonly OperationRecord Refused = Some.Operation() with
    {
        Kind = OperationKind.CampaignStep,
        Status = OperationStatus.Failed,
        Failure = new(RebootGates.NotReady, Tasks),
    };

    private int jobs = 1;
    private DateTimeOffset now = Some.Noon;
    private CampaignState campaign = new()
    {
        Id = Some.Id(1),
        Order = new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always },
        Nodes = [new(Some.Pve1, NodeStep.Ready) { Since = Some.Noon, Deadline = Some.Noon.AddMinutes(30) }],
    };

    [Fact]
    public void It_waits_for_the_tasks_and_halts_with_nothing_changed()
    {
        Look(Tasks);
        Assert.Equal((NodeStep.Ready, DutyGates.BackupServer), (campaign.Current!.Step, campaign.Current.WaitsFor!.Single().Name));

        now = now.AddMinutes(30);
        Look(Tasks);
        Assert.Equal((CampaignStatus.Halted, null), (campaign.Status, campaign.Current!.Guests));
        Assert.Contains(Tasks, campaign.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_task_that_begins_before_the_move_is_waited_for_and_the_container_is_not_shut_down_instead()
    {
        Look(tasks: null);
        var answeredAt = now;
        campaign = CampaignMachine.Ended(campaign, campaign.Current!.Work.Single().Job, CampaignJobs.End(Refused)!);
        Look(tasks: null, answeredAt);
        Look(tasks: null, answeredAt); // what was said before the refusal is no permission
        Look(Tasks);
        Assert.Equal((NodeStep.Ready, DutyGates.BackupServer), (campaign.Current!.Step, campaign.Current.WaitsFor!.Single().Name));

        Look(tasks: null);
        Assert.Equal(NodeWork.MoveGuest, campaign.Current!.Work.Single().Kind);
    }

    [Fact]
    public void On_the_way_home_it_is_a_move_that_failed_like_any_other() =>
        Assert.False(CampaignJobs.End(Refused, isOnWayHome: true)!.NeverRan);

    private void Look(string? tasks, DateTimeOffset? answeredAt = null)
    {
        now = now.AddSeconds(1);
        var guest = Seen.Guest(101).Barred();
        var cluster = Seen.Cluster(1, 1, 1).Answering("pve1", guest with { Route = guest.Route! with { BackupServerProblem = tasks } });
        var picture = new ClusterPicture([.. cluster.Nodes.Select(node => node with { At = now, TakeDownAt = answeredAt ?? now })]);
        campaign = CampaignMachine.Look(campaign, picture, now, () => Some.Id(++jobs));
    }
}
