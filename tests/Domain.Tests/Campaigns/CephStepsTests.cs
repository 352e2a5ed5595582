using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Tests.Campaigns.Exploring;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A host's own OSDs get <c>noout</c> until they are back, and old code of Ceph ends without a restart of the host.</summary>
public sealed class CephStepsTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin") { Limits = new() { SettleSeconds = 1 } };
    private static readonly Model First =
        new(3) { Faults = 0, Guest = true, Answers = true, Order = Order with { Nodes = [Model.Name(0)] } };

    private static readonly string[] Daemons = ["mds.pve1", "mgr.pve1", "mon.pve1", "osd.0", "osd.3"];

    private readonly List<CampaignWork> asked = [];
    private int ids;

    [Fact]
    public void Only_the_hosts_OSDs_that_are_up_and_lack_the_flag_get_it_and_lose_it()
    {
        CephDaemon[] daemons = [new("mon.pve1", true), new("osd.0", true), new("osd.3", true) { HasNoOut = true }, new("osd.6", false)];
        var picture = Cluster(Some.Noon, daemons);

        var campaign = Look(At(NodeStep.Ready), picture);

        Assert.Equal(["osd.0"], FlagJob(campaign, picture).Osds);
        Assert.Equal(["mon.pve1", "osd.0", "osd.3"], campaign.Current!.CephDaemons);
        var ending = Look(CampaignMachine.Abort(Succeed(campaign), "admin", Some.Noon).Value!, picture);
        Assert.Equal((false, "osd.0"), (FlagJob(ending, picture).On, Assert.Single(FlagJob(ending, picture).Osds!)));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Beside_an_older_agent_or_silo_it_is_the_flag_of_the_whole_cluster(bool isAgentNew, bool areSilosNew)
    {
        var picture = Cluster(Some.Noon, [new("osd.0", true)]).With("pve3", node => node with { KnowsCephDaemons = isAgentNew });

        var campaign = Look(At(NodeStep.Ready) with { Probing = areSilosNew ? new() : null }, picture);

        Assert.Null(FlagJob(campaign, picture).Osds);
    }

    [Fact]
    public void With_an_older_agent_the_flag_stays_while_Ceph_misses_an_OSD()
    {
        var campaign = At(NodeStep.Back) with { CephFlags = ["noout"] };
        campaign = campaign with { Nodes = [campaign.Nodes[0] with { Rebooted = true }] };
        var later = Some.Noon.AddMinutes(1);
        var down = Cluster(later, []).With("pve1", node => node with
        {
            Sees = node.Sees! with { Ceph = new("HEALTH_WARN", ["OSD_DOWN: 1 osds down"], null) },
        });

        Assert.Equal(NodeStep.Back, Look(campaign, down, later).Current!.Step);
        Assert.Equal(NodeStep.CephFlagsOff, Look(campaign, Cluster(later, []), later).Current!.Step);
    }

    [Fact]
    public void An_OSD_that_stays_away_halts_it_with_the_guest_at_home_and_the_flag_set()
    {
        var world = Walk(World.Begin(First with { Osds = CephUpdate.Reboot }), without: "the OSD");

        Assert.Equal((CampaignStatus.Halted, 1, 0, true), (world.Campaign.Status, world.OsdFlags, world.GuestAt, world.GuestRuns));
        Assert.Contains("not up again on n0: osd.0. Start them and resume, or end the rolling update. Ceph's noout", world.Campaign.Reason);
        Assert.Equal(HostSkips.Unsafe, HostSkips.Obstacle(world.Campaign)?.Code);

        var ended = Walk(world with { Campaign = CampaignMachine.Abort(world.Campaign, "admin", world.Now).Value! }, without: "the OSD");
        Assert.Equal((CampaignStatus.Aborted, 0), (ended.Campaign.Status, ended.OsdFlags));

        var resumed = Walk(world with { Campaign = CampaignMachine.Resume(world.Campaign, "admin", null, world.Now).Value! });
        Assert.Equal((CampaignStatus.Completed, 0, 1), (resumed.Campaign.Status, resumed.OsdFlags, resumed.Nodes[0].Boot));
    }

    [Fact]
    public void A_removal_that_fails_is_tried_through_each_other_host_before_it_halts()
    {
        var picture = Cluster(Some.Noon, []);
        var campaign = At(NodeStep.CephFlagsOff) with { CephFlags = ["noout"], CephOsds = ["osd.0"] };
        campaign = campaign with { Nodes = [campaign.Nodes[0] with { Work = [new(Some.Id(900), NodeWork.CephFlagsOff, Some.Pve1)] }] };

        while (campaign.Status is CampaignStatus.Running)
        {
            asked.Add(Assert.Single(CampaignMachine.Due(campaign, picture, Some.Noon)));
            campaign = Look(CampaignMachine.Ended(campaign, asked[^1].Job, new(false, "No answer within 15 s.")), picture);
        }

        Assert.Equal(["pve1", "pve2", "pve3", "pve1"], asked.Take(4).Select(work => work.Via.Value));
        Assert.Equal(["osd.0"], campaign.CephOsds);
    }

    [Fact]
    public void Old_code_ends_daemon_by_daemon_with_the_monitor_first_and_no_guest_moves()
    {
        var campaign = RestartAll(stayOld: []);

        Assert.Equal(
            ["CephFlagsOn", "mon.pve1", "mgr.pve1", "osd.0", "osd.3", "mds.pve1", "CephFlagsOff"],
            asked.Select(work => work.Daemon ?? $"{work.Kind}"));
        Assert.Equal((NodeStep.Done, false, null), (campaign.Nodes[0].Step, campaign.Nodes[0].Rebooted, campaign.Nodes[0].Note));
    }

    [Fact]
    public void A_daemon_that_is_still_old_is_not_restarted_twice_and_the_note_says_so()
    {
        var campaign = RestartAll(stayOld: ["osd.3"]);

        Assert.Single(asked, work => work.Daemon is "osd.3");
        Assert.Equal("Only Ceph was restarted, and pve1 still needs a reboot: Ceph uses outdated libraries.", campaign.Nodes[0].Note);
    }

    [Theory]
    [InlineData(RebootPolicy.IfNeeded, false, NodeStep.Ready, true)]
    [InlineData(RebootPolicy.IfNeeded, true, NodeStep.Approval, true)]
    [InlineData(RebootPolicy.Always, false, NodeStep.Ready, false)]
    [InlineData(RebootPolicy.Never, false, NodeStep.Settle, false)] // an upgrade starts no new kind of change
    public void Daemons_restart_only_in_place_of_a_restart_of_the_host(RebootPolicy reboot, bool approves, NodeStep step, bool onlyCeph)
    {
        var campaign = At(NodeStep.Assess) with { Order = Order with { Reboot = reboot, ApproveReboots = approves } };
        var later = Some.Noon.AddSeconds(1);

        var node = CampaignMachine.Look(campaign, WithOldCode(later, Daemons), later, NextId).Current!;

        Assert.Equal((step, onlyCeph), (node.Step, node.RestartedDaemons is not null));
    }

    [Theory]
    [InlineData(RebootPolicy.IfNeeded, true, false)]
    [InlineData(RebootPolicy.IfNeeded, false, true)]
    [InlineData(RebootPolicy.Never, true, true)]
    public void A_host_with_a_second_reason_restarts_only_its_daemons_where_that_is_asked_for(
        RebootPolicy reboot, bool isApproved, bool onlyCeph)
    {
        var order = Order with { Reboot = reboot, RestartCeph = true, WithoutReboot = isApproved ? null : [Some.Pve1] };
        var campaign = At(NodeStep.Assess) with { Order = order };
        var picture = WithOldCode(Some.Noon, Daemons).With("pve1", node => node with { NeedsOnlyCeph = false });

        var node = Look(campaign, picture).Current!;

        Assert.Equal((NodeStep.Ready, onlyCeph), (node.Step, node.RestartedDaemons is not null));
    }

    [Fact]
    public void A_manager_that_has_vanished_since_its_restart_keeps_the_next_host_waiting()
    {
        var campaign = At(NodeStep.Settle);
        campaign = campaign with { Nodes = [campaign.Nodes[0] with { Deadline = Some.Noon, CephDaemons = ["mgr.pve1", "osd.0"] }] };

        var waiting = Look(campaign, Cluster(Some.Noon, [new("osd.0", true)])).Current!;

        Assert.Equal("These daemons of Ceph are not up again on pve1: mgr.pve1.", waiting.WaitsFor!.Reasons());
        Assert.Null(Look(campaign, Cluster(Some.Noon, [new("mgr.pve1", true), new("osd.0", true)])).Current);
    }

    [Fact]
    public void A_schedules_host_that_is_resumed_after_its_window_loses_the_flag()
    {
        var order = Order with { WindowEnd = Some.Noon, Scheduled = [new(Some.Pve1, Some.Noon, IsFirst: false)] };
        var campaign = At(NodeStep.Ready) with { Order = order, CephFlags = ["noout"], CephOsds = ["osd.0"] };
        var later = Some.Noon.AddSeconds(1);

        campaign = Look(Look(campaign, Cluster(Some.Noon, [])), Cluster(later, []), later);

        Assert.Equal(NodeStep.CephFlagsOff, campaign.Current?.Step);
    }

    [Fact]
    public void No_single_host_restarts_between_two_daemons_but_the_next_daemon_does()
    {
        var campaign = At(NodeStep.Ready);
        var between = campaign with { Nodes = [campaign.Nodes[0] with { Guests = [], RestartedDaemons = ["mon.pve1"] }] };
        var (own, other) = (JobId.Parse("01JDMT2Q4N0000000000000001"), JobId.Parse("01JDMT2Q4N0000000000000002"));
        var during = between with { Nodes = [between.Nodes[0] with { Work = [new(own, NodeWork.RestartCeph, Some.Pve1)] }] };

        Assert.Null(RebootGates.DaemonRestarts(campaign, other));
        Assert.Equal(GateVerdict.Wait, RebootGates.DaemonRestarts(between, other)?.Verdict);
        Assert.Equal(GateVerdict.Wait, RebootGates.DaemonRestarts(during, other)?.Verdict);
        Assert.Null(RebootGates.DaemonRestarts(during, own));
    }

    [Fact]
    public void The_plan_expects_no_restart_of_the_host_for_a_new_Ceph()
    {
        var picture = WithOldCode(Some.Noon, Daemons);
        var plan = CampaignPlan.Of(Order, picture, null, Some.Noon).Nodes.Single(node => node.Node == Some.Pve1);

        Assert.Equal(
            "No reboot expected (Ceph's daemons restart one by one)",
            RebootForecast.Of(Order, plan, picture.Find(Some.Pve1), ["ceph-osd"], areAllKnown: true).Text);
    }

    private CampaignState RestartAll(string[] stayOld)
    {
        var campaign = At(NodeStep.Assess);
        for (var second = 1; !campaign.IsOver; second++)
        {
            Assert.True(second < 100, $"It stays at {campaign.Current?.Step}.");
            var now = Some.Noon.AddSeconds(second);
            string[] old = [.. Daemons.Where(name => stayOld.Contains(name) || asked.All(work => work.Daemon != name))];
            var picture = WithOldCode(now, old, hasNoOut: asked is not []);
            campaign = Look(campaign, picture, now);
            asked.AddRange(CampaignMachine.Due(campaign, picture, now));
            campaign = Succeed(campaign);
        }

        return campaign;
    }

    private static ClusterPicture WithOldCode(DateTimeOffset at, string[] old, bool hasNoOut = false) =>
        Cluster(at, [.. Daemons.Select(name => new CephDaemon(name, true) { HasNoOut = hasNoOut })]).With("pve1", node => node with
        {
            Guests = [Seen.Guest(100)],
            RebootRequired = old is not [],
            RebootReason = old is [] ? null : "Ceph uses outdated libraries",
            NeedsOnlyCeph = old is not [],
            OldCephDaemons = old is [] ? null : old,
        });

    private static ClusterPicture Cluster(DateTimeOffset at, CephDaemon[] ofFirst) => new(
    [
        .. Seen.Cluster(1, 1, 1).Nodes.Select(node => node with
        {
            At = at,
            Sees = node.Sees! with { Ceph = new("HEALTH_OK", [], null) { Flags = [] } },
            KnowsCephDaemons = true,
            AnswersTakeDown = true,
            TakeDownAt = at,
            Ceph = new(node.Node == Some.Pve1 ? ofFirst : []),
        }),
    ]);

    private static CampaignState At(NodeStep step) => new()
    {
        Id = Some.Id(1),
        Order = Order,
        Probing = new(),
        Nodes = [new(Some.Pve1, step) { Since = Some.Noon.AddSeconds(-1), Deadline = Some.Noon.AddHours(1) }],
    };

    private static SetCephFlag FlagJob(CampaignState campaign, ClusterPicture picture)
    {
        var work = Assert.Single(campaign.Current!.Work);
        return Assert.IsType<SetCephFlag>(CampaignJobs.Of(ClusterId.Parse("c0123456789abcdef"), campaign, work, picture, Some.Noon).Job);
    }

    private static CampaignState Succeed(CampaignState campaign) =>
        (campaign.Current?.Work ?? []).Aggregate(campaign, (state, work) => CampaignMachine.Ended(state, work.Job, new(true, null)));

    private CampaignState Look(CampaignState campaign, ClusterPicture picture, DateTimeOffset? now = null) =>
        CampaignMachine.Look(campaign, picture, now ?? Some.Noon, NextId);

    private JobId NextId() => Some.Id(++ids + 1);

    // Until it is over or has halted. Time passes only where nothing else leads on.
    private static World Walk(World world, string without = "a user")
    {
        while (world.Campaign is { IsOver: false, Status: not CampaignStatus.Halted })
        {
            var before = world.Key(whole: true);
            world = world.Next()
                .Where(one => !one.Name.StartsWith("a user", StringComparison.Ordinal))
                .Where(one => !one.Name.StartsWith(without, StringComparison.Ordinal))
                .OrderBy(one => one.Name.EndsWith("time passes", StringComparison.Ordinal))
                .Select(one => one.Next())
                .First(next => next.Key(whole: true) != before);
        }

        return world;
    }
}
