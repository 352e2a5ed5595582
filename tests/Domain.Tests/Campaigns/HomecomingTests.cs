using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>How long the next node waits for the guests of the one before, and what is said of those that stay away.</summary>
public sealed class HomecomingTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");
    private static readonly GuestPicture Service = Seen.Guest(101) with { HaManaged = true, HaState = "started", HaFailback = true };

    [Fact]
    public void HA_is_waited_for_however_long_it_is_at_it()
    {
        var away = Seen.Cluster(1, 1, 1).With("pve2", one => one with { Guests = [Service with { HaState = "relocate" }] });
        var campaign = Looked(Coming(GuestWay.Ha), away, minutes: 0);
        Assert.Equal("Waiting for HA to bring 101 guest-101 home to pve1.", campaign.News.Single(news => news.Node is not null).Text);
        campaign = Looked(campaign, away, minutes: 90);
        Assert.Equal((CampaignStatus.Running, NodeStep.GuestsHome), (campaign.Status, campaign.Current!.Step));
        Assert.Equal(NodeStep.Settle, Looked(campaign, Seen.Cluster(1, 1, 1).Answering("pve1", Service), minutes: 91).Current!.Step);

        // One that HA leaves where it is, though it should bring it, needs a person.
        var left = Looked(campaign, Seen.Cluster(1, 1, 1).With("pve2", one => one with { Guests = [Service] }), minutes: 91);
        Assert.Equal(CampaignStatus.Halted, left.Status);
        Assert.Contains("HA has not brought 101 guest-101 home to pve1.", left.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_that_HA_does_not_bring_back_stays_and_that_is_said()
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve2", one => one with { Guests = [Service with { HaFailback = false }] });
        var campaign = Looked(Coming(GuestWay.Ha), picture, minutes: 0);
        Assert.Equal(NodeStep.Settle, campaign.Current!.Step);
        Assert.Contains("HA does not bring 101 guest-101 back: pve2 keeps what it has.", campaign.News.Select(news => news.Text));
    }

    [Fact]
    public void A_guest_outside_HA_that_cannot_come_home_stays_and_that_is_said()
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve2", one => one with { Guests = [Seen.Guest(101)] });
        var campaign = Looked(Coming(GuestWay.Migrate), picture, minutes: 0);
        var move = Assert.Single(campaign.Current!.Work);
        Assert.Equal((NodeWork.MoveGuest, Some.Pve2, Some.Pve1), (move.Kind, move.Via, move.Target!.Value));
        campaign = Looked(CampaignMachine.Ended(campaign, move.Job, new(false, "storage tank is not there")), picture, minutes: 1);
        campaign = Looked(campaign, picture, minutes: 2);
        Assert.Equal(NodeStep.Settle, campaign.Current!.Step);
        Assert.Equal("101 guest-101 stays on pve2: storage tank is not there.", campaign.Current.Note);

        var aborted = Looked(CampaignMachine.Abort(campaign, "admin", Some.Noon).Value!, picture, minutes: 3);
        aborted = Looked(aborted, picture, minutes: 4);
        Assert.DoesNotContain("Ended. Everything is put back.", aborted.News.Select(news => news.Text));
    }

    [Theory]
    [InlineData(GuestStatus.Running)]
    [InlineData(GuestStatus.Stopped)]
    public void A_guest_that_came_home_although_its_migration_failed_is_said_to_be_home(GuestStatus arrives)
    {
        var before = Seen.Cluster(1, 1, 1).With("pve2", one => one with { Guests = [Seen.Guest(101)] });
        var campaign = Looked(Coming(GuestWay.Migrate), before, minutes: 0);
        campaign = Looked(CampaignMachine.Ended(campaign, campaign.Current!.Work.Single().Job, new(false, "no PID")), before, minutes: 1);
        campaign = Looked(campaign, Seen.Cluster(1, 1, 1).Answering("pve1", Seen.Guest(101) with { Status = arrives }), minutes: 2);
        if (arrives is GuestStatus.Stopped)
        {
            var start = Assert.Single(campaign.Current!.Work);
            Assert.Equal((NodeWork.StartGuest, Some.Pve1), (start.Kind, start.Via));
            campaign = CampaignMachine.Ended(campaign, start.Job, new(true, null));
            campaign = Looked(campaign, Seen.Cluster(1, 1, 1).Answering("pve1", Seen.Guest(101)), minutes: 3);
        }

        Assert.Equal("101 guest-101 is back on pve1, although its migration ended with an error: no PID.", campaign.Current!.Note);
        Assert.DoesNotContain(campaign.News, news => news.Text.Contains("stays on", StringComparison.Ordinal));
    }

    private static CampaignState Coming(GuestWay way) => new()
    {
        Id = Some.Id(1),
        Order = Order,
        Votes = new(3, 2, 3),
        Nodes =
        [
            new(Some.Pve1, NodeStep.GuestsHome)
            {
                Since = Some.Noon.AddSeconds(-1),
                Deadline = Some.Noon.AddMinutes(30),
                Rebooted = true,
                Guests = [new(new(101), GuestType.Lxc, "guest-101", way, null, "It moves.")],
            },
        ],
    };

    private static CampaignState Looked(CampaignState campaign, ClusterPicture picture, int minutes)
    {
        var now = Some.Noon.AddMinutes(minutes);
        var fresh = new ClusterPicture([.. picture.Nodes.Select(one => one with { At = now })]);
        return CampaignMachine.Look(campaign, fresh, now, () => Some.Id(2));
    }
}
