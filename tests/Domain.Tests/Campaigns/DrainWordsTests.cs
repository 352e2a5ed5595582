using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>What plan and timeline say about a node that is emptied.</summary>
public sealed class DrainWordsTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always };
    private static readonly GuestPicture Web = Seen.Guest(101);

    private int jobs = 1;

    [Fact]
    public void The_guest_that_this_server_runs_in_is_not_said_to_leave()
    {
        var server = Seen.Guest(100) with { IsServer = true, OnBoot = true };
        var pinned = Seen.Guest(102) with { Pinned = "mp0 is a bind mount" };
        var campaign = Looked(Ready(), With(server, Web, pinned), minutes: 0);
        Assert.Equal(
            "Migrating 1 guest away from pve1. Shutting down 1 guest on pve1. 100 guest-100 stays on pve1 and goes down with it.",
            campaign.News[^1].Text);

        var drained = With(server, pinned with { Status = GuestStatus.Stopped }).With("pve2", node => node with { Guests = [Web] });
        campaign = Looked(Ended(campaign, new(true, null)), drained, minutes: 1);
        Assert.Equal(
            "1 guest has left pve1. 1 guest is shut down. 100 guest-100 stays on pve1 and goes down with it.",
            campaign.News[^1].Text);
    }

    [Fact]
    public void A_guest_that_has_left_although_its_migration_failed_is_said_to_be_where_it_is()
    {
        var campaign = Looked(Ready(), With(Web), minutes: 0);
        var after = With().With("pve2", node => node with { Guests = [Web] });
        campaign = Looked(Ended(campaign, new(false, "no PID")), after, minutes: 1);
        Assert.StartsWith("Migrating 101 guest-101 to pve2 failed: no PID. If it is still on pve1, ", campaign.News[^1].Text);

        campaign = Looked(campaign, after, minutes: 2);
        Assert.Equal(NodeStep.LastLook, campaign.Current!.Step);
        Assert.EndsWith("101 guest-101 runs on pve2.", campaign.News[^1].Text);
        Assert.StartsWith("It has left pve1", campaign.Current.Guests!.Single().Reason);
    }

    [Theory]
    [InlineData(HaPinned.Refuse, false)]
    [InlineData(HaPinned.Stop, true)]
    public void A_node_that_HA_can_never_empty_cannot_be_rebooted(HaPinned choice, bool canBeRebooted)
    {
        var service = (Web with { HaManaged = true }).Barred(("pve2", "a bind mount"), ("pve3", "a bind mount"));
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", service);
        var plan = CampaignPlan.Of(Order with { HaPinned = choice }, picture, null, Some.Noon);
        Assert.Equal(canBeRebooted, plan.Nodes.Single(node => node.Node == Some.Pve1).CanBeRebooted);
        Assert.True(plan.Nodes.Single(node => node.Node == Some.Pve2).CanBeRebooted);
        Assert.Equal(canBeRebooted ? null : Gates.HaPinned, plan.Refusal?.Code);
    }

    private static ClusterPicture With(params GuestPicture[] guests) =>
        Seen.Cluster(1, 1, 1).With("pve1", node => node with { Guests = guests });

    private static CampaignState Ready() => new()
    {
        Id = Some.Id(1),
        Order = Order,
        Votes = new(3, 2, 3),
        Nodes = [new(Some.Pve1, NodeStep.Ready) { Since = Some.Noon, Deadline = Some.Noon.AddMinutes(30) }],
    };

    private static CampaignState Ended(CampaignState campaign, WorkEnd end) =>
        campaign.Current!.Work.Aggregate(campaign, (state, work) => CampaignMachine.Ended(state, work.Job, end));

    private CampaignState Looked(CampaignState campaign, ClusterPicture picture, int minutes)
    {
        var now = Some.Noon.AddMinutes(minutes);
        var fresh = new ClusterPicture([.. picture.Nodes.Select(node => node with { At = now })]);
        return CampaignMachine.Look(campaign, fresh, now, () => Some.Id(++jobs));
    }
}
