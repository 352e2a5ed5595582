using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>When a campaign probes the guests that it stops, and what it makes of the results.</summary>
public sealed class GuestProbesTests
{
    private const string Failed = "Health checks have failed in 101 guest-101 and 103 guest-103.";

    private static readonly ClusterPicture Home = Seen.Cluster(1, 1, 1)
        .Answering("pve1", Seen.Guest(101).Barred(), Seen.Guest(102).Barred(), Seen.Guest(103, type: GuestType.Qemu).Barred());

    private static readonly OperationRecord Pending = Some.Operation() with { CreatedAt = Some.Noon };
    private static readonly OperationRecord Well = Pending with { Status = OperationStatus.Succeeded };
    private static readonly OperationRecord Unhealthy =
        Pending with { Status = OperationStatus.Failed, Failure = new(JobCode.UnhealthyAfterReboot, "Apache waits.") };

    [Fact]
    public void No_guest_leaves_before_the_probes_have_ended_or_their_time_is_over()
    {
        var campaign = Looked(Ready(), 0);
        Assert.Equal((NodeStep.Ready, ProbingStage.Before), (campaign.Current!.Step, campaign.Probing!.Stage));
        Assert.Equal(NodeStep.Ready, Looked(Taken(campaign, Pending, 2), 2).Current!.Step);

        campaign = Looked(Taken(campaign, Pending, 3), 3);
        Assert.Equal(NodeStep.Drain, campaign.Current!.Step);
        Assert.All(campaign.Probing!.Guests, guest => Assert.Equal("The health checks have not ended in time.", guest.Unprobed));
        Assert.Null(GuestProbes.Due(campaign));
    }

    [Fact]
    public void The_log_has_the_warnings_of_the_checks_after_the_reboot()
    {
        var checking = Coming() with { Probing = Coming().Probing! with { Stage = ProbingStage.After } };
        var campaign = Taken(checking, Well with { Warning = "the reboot has applied its pending changes" }, 0);
        Assert.Contains(campaign.News, told => told.Text is "101 guest-101: the reboot has applied its pending changes.");
    }

    [Fact]
    public void Old_probes_are_taken_again() =>
        Assert.Equal(ProbingStage.Before, Looked(Taken(Looked(Ready(), 0), Well, 0), 20).Probing!.Stage);

    [Fact]
    public void What_the_installation_has_broken_does_not_become_normal_while_the_reboot_waits()
    {
        var campaign = Taken(Looked(Ready(), 0), Well, 0);
        campaign = campaign with { Nodes = [campaign.Nodes[0] with { PatchedAt = Some.Noon.AddMinutes(1) }, campaign.Nodes[1]] };

        campaign = Looked(campaign, 20);

        Assert.Equal(ProbingStage.After, campaign.Probing!.Stage);
        Assert.Equal(CampaignStatus.Halted, Looked(Taken(campaign, Unhealthy, 21), 21).Status);
        Assert.Equal(ProbingStage.Before, Looked(Taken(campaign, Well, 21), 21).Probing!.Stage);
    }

    [Fact]
    public void A_campaign_of_the_release_before_probes_nothing() =>
        Assert.Equal(NodeStep.Drain, Looked(Ready() with { Probing = null }, 0).Current!.Step);

    [Fact]
    public void Migrated_VMs_are_judged_too_and_one_that_could_not_be_probed_is_named()
    {
        var campaign = Looked(Coming(), 0);
        Assert.Equal([101, 103], campaign.Probing!.Guests.Select(guest => guest.Vmid.Value));
        Assert.Contains("It is not known whether all works in 102 guest-102. Too old.", campaign.News.Select(news => news.Text));
        Assert.Equal(NodeStep.Settle, Looked(Taken(campaign, Pending, 5), 5).Nodes[0].Step);
    }

    [Theory]
    [InlineData(null, CampaignStatus.Halted)]
    [InlineData(JobCode.StateUnknown, CampaignStatus.Halted)]
    [InlineData(JobCode.ContainerNotRunning, CampaignStatus.Running)] // its owner has stopped it
    public void A_guest_that_passed_before_and_has_no_result_now_halts(string? code, CampaignStatus status)
    {
        var task = code is null ? Pending : Unhealthy with { Failure = new(code, "No result.") };

        var campaign = Looked(Taken(Looked(Coming(), 0), task, 12), 12);

        Assert.Equal((status, status is CampaignStatus.Halted), (campaign.Status, campaign.Harm is not null));
    }

    [Fact]
    public void The_guests_are_checked_although_the_window_has_no_time_for_the_reboot()
    {
        var campaign = Taken(Looked(Ready(), 0), Well, 0);
        campaign = campaign with
        {
            Order = campaign.Order! with
            {
                Scheduled = [new(Some.Pve1, Some.Noon, IsFirst: true), new(Some.Pve2, Some.Noon, IsFirst: false)],
                WindowEnd = Some.Noon.AddMinutes(5),
            },
            Nodes = [campaign.Nodes[0] with { PatchedAt = Some.Noon.AddMinutes(1) }, campaign.Nodes[1]],
        };

        campaign = Looked(campaign, 2);

        Assert.Equal(ProbingStage.After, campaign.Probing!.Stage);
        Assert.Equal(CampaignStatus.Halted, Looked(Taken(campaign, Unhealthy, 3), 3).Status);
        Assert.Equal(NodeStep.Skipped, Looked(Taken(campaign, Well, 3), 3).Nodes[0].Step);
    }

    [Theory]
    [InlineData(FailurePolicy.Stop, null, CampaignStatus.Halted)]
    [InlineData(FailurePolicy.SkipNode, null, CampaignStatus.Running)]
    [InlineData(FailurePolicy.SkipNode, 3, CampaignStatus.Running)]
    [InlineData(FailurePolicy.SkipNode, 2, CampaignStatus.Halted)]
    public void A_broken_guest_halts_before_the_next_node_unless_the_order_says_to_go_on(
        FailurePolicy policy, int? stopAfter, CampaignStatus status)
    {
        var coming = Coming() with { Order = new(PatchMode.Apply, "admin") { OnFailure = policy } };
        var campaign = Looked(Taken(Looked(coming, 0), Unhealthy, 2, new Group("db") { StopAfterFailures = stopAfter }), 2);
        Assert.Equal((status, Failed), (campaign.Status, campaign.Nodes[0].Note));
        Assert.Equal(policy is FailurePolicy.Stop, campaign.Harm is not null);
        Assert.Contains("101 guest-101: Apache waits.", campaign.News.Select(news => news.Text));

        var resumed = Looked(CampaignMachine.Resume(campaign, "admin", null, Some.Noon.AddMinutes(3)).Value!, 3);
        Assert.Equal((NodeStep.Done, null), (resumed.Nodes[0].Step, resumed.Harm));
    }

    [Fact]
    public void A_service_that_waits_for_its_passphrase_is_no_harm()
    {
        var waiting =
            Unhealthy with { Evidence = new() { StillFailing = [new("unit tls.service", "it waits for a password or passphrase")] } };

        var campaign = Looked(Taken(Looked(Coming(), 0), waiting, 2), 2);

        Assert.Equal((NodeStep.Done, Failed, null), (campaign.Nodes[0].Step, campaign.Nodes[0].Note, campaign.Harm));
    }

    [Fact]
    public void The_guests_of_a_canary_are_checked_again_when_its_watch_ends_and_halt_whatever_the_order_says()
    {
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Canary = Some.Pve1, OnFailure = FailurePolicy.SkipNode };
        var campaign = Looked(Taken(Looked(Coming() with { Order = order }, 0), Well, 2), 59);
        Assert.Null(GuestProbes.Due(campaign));

        campaign = Looked(campaign, 61);
        Assert.True(GuestProbes.Due(campaign)!.IsRepeat);
        Assert.Equal(CampaignStatus.Halted, Looked(Taken(campaign, Unhealthy, 62), 62).Status);
        Assert.Equal(NodeStep.Done, Looked(Taken(campaign, Well, 62), 62).Nodes[0].Step);
    }

    [Fact]
    public void Guests_are_judged_also_when_the_campaign_is_ended()
    {
        var campaign = Looked(CampaignMachine.Abort(Coming(), "admin", Some.Noon).Value!, 0);
        Assert.True(campaign.IsOver);
        Assert.NotNull(GuestProbes.Due(campaign));
        Assert.EndsWith(Failed, Taken(campaign, Unhealthy, 1).Nodes[0].Note);
    }

    private static CampaignState Ready() => new()
    {
        Id = Some.Id(1),
        Order = new(PatchMode.Apply, "admin"),
        Votes = new(3, 2, 3),
        Probing = new(),
        Nodes =
        [
            new(Some.Pve1, NodeStep.Ready) { Since = Some.Noon.AddSeconds(-1), Deadline = Some.Noon.AddMinutes(30) },
            new(Some.Pve2, NodeStep.Pending),
        ],
    };

    private static CampaignState Coming()
    {
        var ready = Ready();
        var guests = Home.Find(Some.Pve1)!.Guests!;
        GuestMove[] moves = [.. guests.Select(guest => new GuestMove(guest.Vmid, guest.Type, guest.Name, GuestWay.Migrate, null, "."))];
        return ready with
        {
            Nodes = [ready.Nodes[0] with { Step = NodeStep.GuestsHome, Rebooted = true, Guests = moves }, ready.Nodes[1]],
            Probing = new()
            {
                Stage = ProbingStage.Away,
                Round = Some.Id(2),
                Node = Some.Pve1,
                Guests = [new(new(101), "guest-101"), new(new(102), "guest-102", "Too old."), new(new(103), "guest-103")],
            },
        };
    }

    private static CampaignState Taken(CampaignState campaign, OperationRecord task, int minutes, params Group[] groups) =>
        GuestProbes.Take(
            campaign, [.. campaign.Probing!.Guests.Select(guest => new GuestProbe(guest, task, null) { Groups = groups })],
            Some.Noon.AddMinutes(minutes));

    private static CampaignState Looked(CampaignState campaign, int minutes)
    {
        var now = Some.Noon.AddMinutes(minutes);
        var fresh = new ClusterPicture([.. Home.Nodes.Select(one => one with { At = now, TakeDownAt = now })]);
        return CampaignMachine.Look(campaign, fresh, now, () => Some.Id(3));
    }
}
