using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A VM of pve1 that only a snapshot of ours keeps from moving.</summary>
public sealed class SnapshotClearingTests
{
    private const string InSnapshot = "its disk is in a snapshot";
    private const string Ours = "nanny-01JDMT2Q4N0000000000000001";

    private static readonly JobId OfOurs = JobId.Parse(Ours["nanny-".Length..]);
    private static readonly CampaignOrder Keeping = new(PatchMode.Apply, "admin");
    private static readonly CampaignOrder Removing = Keeping with { RemoveSnapshots = true };
    private static readonly RouteWithoutSnapshots Freed = new([Ours], new Dictionary<NodeName, string>());
    private static readonly GuestPicture Vm = Seen.Guest(200, 4, GuestType.Qemu);
    private static readonly GuestPicture Pinned = WithSnapshot(Freed);
    private static readonly UpdateWatch Watched = new(Some.Id(9), Some.Noon, Some.Noon.AddMinutes(2), []);

    [Fact]
    public void A_plan_offers_the_removal_and_then_shows_the_move()
    {
        var picture = Cluster(Pinned);
        var kept = CampaignPlan.Of(Keeping, picture, null, Some.Noon);
        var removed = CampaignPlan.Of(Removing, picture, null, Some.Noon);

        Assert.Equal([Vm.Name], SnapshotClearing.GuestsOf(kept));
        Assert.Equal([Vm.Name], SnapshotClearing.GuestsOf(removed));
        Assert.Equal(DowntimeKind.WholeReboot, Downtime(kept).Kind);
        Assert.Equal("Live migration, no downtime. Its snapshots are removed first.", Downtime(removed).Text);
        Assert.Empty(SnapshotClearing.GuestsOf(CampaignPlan.Of(Keeping with { Reboot = RebootPolicy.Never }, picture, null, Some.Noon)));

        GuestDowntime Downtime(CampaignPlan plan) =>
            HostForecast.Of(plan.Order, plan.Nodes.Single(node => node.Node == Some.Pve1), picture, [], Some.Noon).Guests!.Single();
    }

    [Theory]
    [InlineData("worse", "Its snapshots stay: it has been unhealthy since an update.")]
    [InlineData("watched for long", "Its snapshots stay: its last update still waits for the second health check.")]
    [InlineData("probes overdue", "Its snapshots stay: its last update still waits for the second health check.")]
    [InlineData("ledger unread", "Its snapshots stay: it is not known whether its last update was good.")]
    [InlineData("release upgrade", "Its snapshots stay: one is for a release upgrade.")]
    [InlineData("release upgrade, not asked for", "Its snapshots stay: one is for a release upgrade.")]
    [InlineData("failed", "Its snapshots stay: one is the restore point for an update that has failed or was cancelled.")]
    [InlineData("no memory", "not enough memory is left there")]
    [InlineData("drain shutdown", "It is shut down and started again.")]
    [InlineData("not asked for", InSnapshot)]
    public void The_snapshots_stay_where_they_are_needed_or_their_removal_would_not_help(string cause, string reason)
    {
        var picture = cause switch
        {
            "worse" => Cluster(Pinned, Watched with { Problem = "port 80 is closed" }),
            "watched for long" => Cluster(Pinned, Watched with { LookAt = Some.Noon.AddHours(1) }),
            "probes overdue" => Cluster(Pinned, Watched with { Since = Some.Noon.AddHours(-1), LookAt = Some.Noon.AddMinutes(-58) }),
            "ledger unread" => Cluster(Pinned) with { Watches = null },
            "release upgrade" or "release upgrade, not asked for" =>
                Cluster(WithSnapshot(Freed with { Obstacle = "one is for a release upgrade" })),
            "failed" => Cluster(Pinned) with { OpenFailures = [OfOurs] },
            "no memory" => Cluster(Pinned with { MemoryBytes = 60L << 30 }),
            _ => Cluster(Pinned),
        };
        var order = cause switch
        {
            "drain shutdown" => Removing with { Drain = DrainPolicy.ShutDown },
            "not asked for" or "release upgrade, not asked for" => Keeping,
            _ => Removing,
        };

        var node = Look(Ready(order), picture).Current!;

        Assert.Equal(NodeWork.StopGuest, Assert.Single(node.Work).Kind);
        Assert.EndsWith(reason, Assert.Single(node.Guests!).Reason);
    }

    [Theory]
    [InlineData("packages-failed", UpdateOutcome.Failed, true)]
    [InlineData("cancelled", null, true)]
    [InlineData(JobCode.RolledBack, null, false)]
    [InlineData("packages-failed", UpdateOutcome.RolledBack, false)]
    [InlineData("security-left-open", UpdateOutcome.Incomplete, false)]
    public void The_snapshot_of_an_open_failure_stays_unless_it_was_rolled_back_to(string code, UpdateOutcome? outcome, bool stays)
    {
        var failure = new Refusal(code, "It went wrong.");
        var summary = new PatchState(OfOurs, Some.Noon, null, null, null)
        {
            FailedInstall = new(OfOurs, failure),
            Outcomes = outcome is { } known ? [new(OfOurs, known) { Failure = failure }] : null,
        };
        var picture = Cluster(Pinned) with { OpenFailures = [Some.Id(7), .. SnapshotClearing.OpenFailures(new(summary, null))] };

        Assert.Equal(stays, SnapshotClearing.Removable(picture, Some.Pve1, Vm.Vmid) is null);
    }

    [Fact]
    public void The_wait_for_a_removal_names_its_guest_and_does_not_begin_anew()
    {
        var picture = Cluster(Pinned);
        var campaign = Look(Ready(Removing), picture);
        var deadline = Some.Noon.AddMinutes(5);
        var waiting = campaign.Current! with { Since = Some.Noon.AddMinutes(-1), Deadline = deadline };
        campaign = Look(campaign with { Nodes = [waiting] }, picture);
        Assert.Contains($"snapshots of 200 {Vm.Name}.", Assert.Single(campaign.Current!.WaitsFor!).Reason);

        campaign = Look(CampaignMachine.Ended(campaign, campaign.Current.Work[0].Job, new(true, null)), picture);

        Assert.Equal((NodeStep.Ready, 0, deadline), (campaign.Current!.Step, campaign.Current.Work.Count, campaign.Current.Deadline));
    }

    [Fact]
    public void Probes_that_are_due_soon_are_waited_for()
    {
        var picture = Cluster(Pinned, Watched);

        var node = Look(Ready(Removing), picture).Current!;

        Assert.Empty(node.Work);
        Assert.Contains("second health check", Assert.Single(node.WaitsFor!).Reason);
        Assert.Null(SnapshotClearing.Removable(picture, Some.Pve1, Vm.Vmid));
    }

    [Fact]
    public void Nothing_is_removed_while_a_condition_for_the_restart_does_not_hold()
    {
        var picture = Cluster(Pinned).Down("pve2") with { Watches = Cluster(Pinned).Watches };

        Assert.Empty(Look(Ready(Removing), picture).Current!.Work);
    }

    [Fact]
    public void The_guest_moves_once_its_host_has_answered_without_the_snapshots()
    {
        var picture = Cluster(Pinned);
        var campaign = Look(Ready(Removing), picture);
        var work = Assert.Single(CampaignMachine.Due(campaign, picture, Some.Noon));
        var entry = CampaignJobs.Of(ClusterId.Parse("c0123456789abcdef"), campaign, work, picture, Some.Noon);
        var job = Assert.IsType<RemoveRestorePoints>(entry.Job);
        Assert.Equal((Vm.Vmid, Ours, true), (job.Vmid, Assert.Single(job.Names), job.ForMove));
        Assert.Contains("too old for the removal", JobNeeds.Unmet(job, Some.Pve1, null)?.Message);

        campaign = Look(CampaignMachine.Ended(campaign, work.Job, new(true, null)), picture);
        Assert.Equal((NodeStep.Ready, 0), (campaign.Current!.Step, campaign.Current.Work.Count));

        campaign = Look(campaign, Cluster(Vm.Barred()));
        Assert.Equal(NodeWork.MoveGuest, Assert.Single(campaign.Current!.Work).Kind);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_removal_that_fails_all_goes_on_as_without_the_option(bool isOfHa)
    {
        var picture = Cluster(Pinned with { HaManaged = isOfHa });
        var campaign = Look(Ready(Removing), picture);
        var work = Assert.Single(campaign.Current!.Work, one => one.Kind is NodeWork.RemoveSnapshots);

        campaign = Look(CampaignMachine.Ended(campaign, work.Job, new(false, "The storage is busy.")), picture);

        var without = Look(Ready(Keeping), picture);
        Assert.Equal(isOfHa ? CampaignStatus.Halted : CampaignStatus.Running, campaign.Status);
        Assert.Equal((without.Reason, without.Current!.Step), (campaign.Reason, campaign.Current!.Step));
        Assert.Equal(without.Current.Work, campaign.Current.Work);
        Assert.Contains(campaign.News, news => news.Text is "Guest 200 may still have its snapshots. The storage is busy.");
    }

    [Fact]
    public void A_removal_that_never_ends_is_not_waited_for_beyond_its_deadline()
    {
        var campaign = Look(Ready(Removing), Cluster(Pinned));
        campaign = campaign with { Nodes = [campaign.Current! with { Deadline = Some.Noon }] };

        Assert.Equal(NodeWork.StopGuest, Assert.Single(Look(campaign, Cluster(Pinned)).Current!.Work).Kind);
    }

    private static GuestPicture WithSnapshot(RouteWithoutSnapshots route)
    {
        var guest = Vm.Barred(("pve2", InSnapshot), ("pve3", InSnapshot));
        return guest with { Route = guest.Route! with { WithoutOurSnapshots = route } };
    }

    private static ClusterPicture Cluster(GuestPicture guest, UpdateWatch? watch = null) =>
        Seen.Cluster(1, 1, 1).Answering("pve1", guest) with { Watches = new Dictionary<Vmid, UpdateWatch?> { [guest.Vmid] = watch } };

    private static CampaignState Ready(CampaignOrder order) => new()
    {
        Id = Some.Id(1),
        Order = order,
        Nodes = [new(Some.Pve1, NodeStep.Ready) { Deadline = Some.Noon.AddHours(1) }],
    };

    private static CampaignState Look(CampaignState campaign, ClusterPicture picture)
    {
        var next = CampaignMachine.Look(campaign, picture, Some.Noon, () => Some.Id(2));
        return ReferenceEquals(next, campaign) ? campaign : Look(next, picture);
    }
}
