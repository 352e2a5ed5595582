using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

public sealed class GatesTests
{
    private static readonly CampaignState Campaign = new() { Id = Some.Id(1), Order = new(PatchMode.Apply, "admin"), Nodes = [new(Some.Pve1, NodeStep.Ready)] };
    private static readonly HaSeen Ha = new(true, Some.Pve2, true, new Dictionary<string, string> { ["pve1"] = "online", ["pve2"] = "online", ["pve3"] = "online" }, [])
    {
        MaintenanceRequested = [],
        Lrms = new Dictionary<string, LrmSeen>(),
    };

    public static TheoryData<string, string> Troubles => new()
    {
        { "report", "the node is silent" },
        { "report", "its guests are unknown" },
        { "votes", "another is down" },
        { "nodes", "another is silent" },
        { "nodes", "it lacks quorum itself" },
        { "ha", "local managers are unknown" },
        { "ha", "requests are unknown" },
        { "ha", "HA is unread" },
        { "ha", "a service is in error" },
        { "ha", "another is in maintenance" },
        { "ha", "maintenance is asked for" },
        { "ha", "the master is dead" },
        { "ha", "a local manager is dead" },
        { "ceph", "Ceph warns" },
        { "ha", "HA is disarmed" },
        { "ha", "HA moves a guest" },
        { "ceph", "Ceph does not answer" },
        { "ceph", "Ceph needs the node" },
        { "ceph", "Ceph was not asked lately" },
        { "tasks", "a backup runs" },
        { "tasks", "tasks are unknown" },
        { "agent", "the agent says no version" },
        { "window", "the window ends" },
        { "room", "nobody has measured the others" },
    };

    [Fact]
    public void All_hold_for_a_cluster_in_good_order()
    {
        Assert.True(Gates.BeforeTakeDown(Campaign, Some.Pve1, Seen.Cluster(1, 1, 1).WithHa(Ha), Some.Noon).Hold());
        Assert.True(Gates.BeforePatch(Campaign, Some.Pve1, Seen.Cluster(1, 1, 1), Some.Noon).Hold());
    }

    [Fact]
    public void A_backup_job_that_is_due_keeps_a_host_from_being_emptied_but_not_from_updates_and_not_once_it_is_empty()
    {
        var picture = Seen.Cluster(1, 1, 1).WithHa(Ha).With("pve1", host => host with { DueBackup = "the backup job a is due" });
        var emptied = Campaign with { Nodes = [new(Some.Pve1, NodeStep.LastLook) { Guests = [] }] };

        Assert.Equal(
            "A reboot of pve1 could cost its guests a backup: the backup job a is due.",
            Gates.BeforeTakeDown(Campaign, Some.Pve1, picture, Some.Noon).Reasons());
        Assert.False(RebootGates.Of(Some.Pve1, picture, RebootGates.Others(null), Some.Noon).Hold());
        Assert.True(Gates.BeforePatch(Campaign, Some.Pve1, picture, Some.Noon).Hold());
        Assert.True(Gates.BeforeTakeDown(emptied, Some.Pve1, picture, Some.Noon).Hold());
        var resumed = Campaign with { Nodes = [new(Some.Pve1, NodeStep.Ready) { Guests = [] }] };
        Assert.False(Gates.BeforeTakeDown(resumed, Some.Pve1, picture, Some.Noon).Hold());
    }

    [Fact]
    public void Memory_is_waited_for_only_where_it_decides_something()
    {
        var unmeasured = Unmeasured(Seen.Cluster(1, 1, 1).WithHa(Ha));
        Assert.False(Room(Campaign, unmeasured));
        Assert.True(Room(Campaign with { Order = Campaign.Order! with { Drain = DrainPolicy.ShutDown } }, unmeasured)); // it goes down either way
        Assert.True(Room(Campaign with { Order = Campaign.Order! with { Drain = DrainPolicy.Leave } }, unmeasured));
        Assert.True(Room(Campaign with { Nodes = [new(Some.Pve1, NodeStep.LastLook) { Guests = [] }] }, unmeasured)); // it was decided before
        Assert.True(Room(Campaign, unmeasured.With("pve1", one => one with { Guests = [] })));
        Assert.True(Room(Campaign, unmeasured.With("pve3", one => one with { MemoryBytes = 64L << 30, MemoryFreeBytes = 32L << 30 }))); // one that is known takes it
        Assert.False(Room(Campaign, unmeasured.With("pve3", one => one with { MemoryBytes = 64L << 30, MemoryFreeBytes = 0 })));
        Assert.True(Room(Campaign, unmeasured.Silent("pve2").With("pve3", one => one with { MemoryBytes = 64L << 30, MemoryFreeBytes = 0 }))); // that one is silent is another condition's

        static bool Room(CampaignState campaign, ClusterPicture picture) => Gates.BeforeTakeDown(campaign, Some.Pve1, picture, Some.Noon).All(gate => gate.Name is not "room");
    }

    private static ClusterPicture Unmeasured(ClusterPicture picture) => new(
    [
        .. picture.Nodes.Select(one => one.Node == Some.Pve1 ? one with { Guests = [Seen.Guest(100)] } : one with { MemoryBytes = null, MemoryFreeBytes = null }),
    ]);

    [Theory]
    [MemberData(nameof(Troubles))]
    public void Each_trouble_holds_back_what_takes_a_node_down_and_says_why(string gate, string trouble)
    {
        var good = Seen.Cluster(1, 1, 1).WithHa(Ha);
        var (picture, campaign) = (good, Campaign);
        switch (trouble)
        {
            case "the node is silent": picture = good.Silent("pve1"); break;
            case "nobody has measured the others": picture = Unmeasured(good); break;
            case "its guests are unknown": picture = good.With("pve1", one => one with { Guests = null }); break;
            case "another is down": picture = good.Down("pve3"); break;
            case "another is silent": picture = good.Silent("pve3"); break;
            case "it lacks quorum itself": picture = good.With("pve1", one => one with { Sees = one.Sees! with { Quorate = false } }); break;
            case "local managers are unknown": picture = good.WithHa(Ha with { Lrms = null }); break;
            case "requests are unknown": picture = good.WithHa(Ha with { MaintenanceRequested = null }); break;
            case "HA is unread": picture = good.WithHa(null); break;
            case "a service is in error": picture = good.WithHa(Ha with { ServicesInError = ["ct:100"] }); break;
            case "another is in maintenance": picture = good.WithHa(Ha with { Nodes = new Dictionary<string, string> { ["pve1"] = "online", ["pve3"] = "maintenance" } }); break;
            case "maintenance is asked for": picture = good.WithHa(Ha with { MaintenanceRequested = ["pve1"] }); break;
            case "the master is dead": picture = good.WithHa(Ha with { ManagerActive = false }); break;
            case "a local manager is dead": picture = good.WithHa(Ha with { Lrms = new Dictionary<string, LrmSeen> { ["pve2"] = new("active", "active", Alive: false) } }); break;
            case "Ceph warns": picture = good.With("pve2", one => one with { Sees = one.Sees! with { Ceph = new("HEALTH_WARN", ["OSD_DOWN: 1 osds down"], null) } }); break;
            case "Ceph does not answer": picture = good.With("pve2", one => one with { Sees = one.Sees! with { Ceph = new(null, [], "timeout") } }); break;
            case "HA is disarmed": picture = good.WithHa(Ha with { Disarmed = "ignore" }); break;
            case "HA moves a guest":
                picture = good.With("pve2", one => one with { Guests = [Service with { HaState = "relocate" }] });
                break;
            case "Ceph needs the node": picture = WithCeph(good, "quorum would be lost (monitor pve1)"); break;
            case "Ceph was not asked lately": picture = WithCeph(good, null).With("pve1", one => one with { TakeDownAt = null }); break;
            case "a backup runs": picture = good.With("pve1", one => one with { RunningTasks = ["vzdump of CT 100"] }); break;
            case "tasks are unknown": picture = good.With("pve1", one => one with { RunningTasks = null }); break;
            case "the agent says no version": picture = good.With("pve1", one => one with { AgentVersion = "?" }); break;
            case "the window ends": campaign = Campaign with { Order = Campaign.Order! with { WindowEnd = Some.Noon.AddMinutes(10) } }; break;
            default: Assert.Fail(trouble); break;
        }

        var result = Gates.BeforeTakeDown(campaign, Some.Pve1, picture, Some.Noon).Single(one => one.Name == gate);
        Assert.NotEqual(GateVerdict.Pass, result.Verdict);
        Assert.NotEmpty(result.Reason);
    }

    [Fact]
    public void What_HA_and_Ceph_do_in_good_order_is_no_trouble()
    {
        var good = Seen.Cluster(1, 1, 1).WithHa(Ha);
        ClusterPicture[] all =
        [
            good.WithHa(Ha with { ManagerActive = false, Idle = true }), // it has had no service for a quarter of an hour
            good.With("pve2", one => one with { Guests = [Service] }),
            WithCeph(good, null),
            WithCeph(good, null).With("pve3", one => one with { Sees = one.Sees! with { Ceph = null } }), // a node without Ceph
            WithCeph(good, null).With("pve1", one => one with { AnswersTakeDown = false, TakeDownAt = null }),
        ];
        Assert.All(all, picture => Assert.Empty(Gates.BeforeTakeDown(Campaign, Some.Pve1, picture, Some.Noon).Reasons()));
        var old = Gates.BeforeTakeDown(Campaign, Some.Pve1, all[^1], Some.Noon).Single(gate => gate.Name is "ceph");
        Assert.Contains("the agent there is too old to ask", old.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Ceph_and_disarmed_HA_say_what_they_need()
    {
        var good = Seen.Cluster(1, 1, 1).WithHa(Ha);
        Assert.Equal(
            "Ceph cannot do without pve1 now: quorum would be lost (monitor pve1)",
            Gates.BeforeTakeDown(Campaign, Some.Pve1, WithCeph(good, "quorum would be lost (monitor pve1)"), Some.Noon).Reasons());
        Assert.Equal(
            "HA is disarmed (freeze) and takes no maintenance mode up. To arm it: ha-manager crm-command arm-ha.",
            Gates.BeforeTakeDown(Campaign, Some.Pve1, good.WithHa(Ha with { Disarmed = "freeze" }), Some.Noon).Reasons());
    }

    [Theory]
    [InlineData("Waiting for a fresh report from pve2.", "pve2")]
    [InlineData("Waiting for fresh reports from pve2 and pve3.", "pve2", "pve3")]
    [InlineData("Waiting for fresh reports from pve1, pve2 and pve3.", "pve1", "pve2", "pve3")]
    public void While_reports_are_fetched_nothing_is_said_of_how_the_cluster_is(string said, params string[] nodes)
    {
        var picture = Seen.Cluster(1, 1, 1).WithHa(Ha).Unasked(nodes);
        Assert.Equal(said, Gates.BeforePatch(Campaign, Some.Pve1, picture, Some.Noon).Reasons());
        Assert.Equal(said, Gates.BeforeTakeDown(Campaign, Some.Pve1, picture, Some.Noon).Reasons());
        Assert.Equal(said, Gates.Settled(Campaign, Some.Pve1, picture, Some.Noon).Reasons());
    }

    private static GuestPicture Service => Seen.Guest(101) with { HaManaged = true, HaState = "started" };

    private static ClusterPicture WithCeph(ClusterPicture picture, string? problem) =>
        new(
        [
            .. picture.Nodes.Select(one => one with
            {
                Sees = one.Sees! with { Ceph = new("HEALTH_OK", [], null) },
                AnswersTakeDown = true,
                TakeDownAt = one.Node == Some.Pve1 ? Some.Noon : null, // only the node that is to go down is asked
                CephProblem = one.Node == Some.Pve1 ? problem : null,
            }),
        ]);

    [Fact]
    public void What_the_campaign_itself_changed_is_no_trouble()
    {
        var own = Campaign with { CephFlags = ["noout"], Nodes = [new(Some.Pve1, NodeStep.LastLook) { Maintenance = true }] };
        var picture = Seen.Cluster(1, 1, 1)
            .WithHa(Ha with { Nodes = new Dictionary<string, string> { ["pve1"] = "maintenance", ["pve2"] = "online" }, MaintenanceRequested = ["pve1"] })
            .With("pve2", one => one with { Sees = one.Sees! with { Ceph = new("HEALTH_WARN", ["OSDMAP_FLAGS: noout flag(s) set"], null) } });
        Assert.Empty(Gates.BeforeTakeDown(own, Some.Pve1, picture, Some.Noon).Reasons());
        var ofAnother = Gates.BeforeTakeDown(Campaign, Some.Pve1, picture, Some.Noon);
        Assert.Equal("ha", Assert.Single(ofAnother, gate => gate.Verdict is not GateVerdict.Pass).Name); // noout is harmless
    }

    [Fact]
    public void A_full_disk_or_a_broken_repository_holds_back_a_patch_and_the_latter_may_be_accepted()
    {
        var full = Seen.Cluster(1, 1, 1).With("pve1", one => one with { RootFreeBytes = 5 << 20 });
        Assert.Contains("5 MiB free on /", Gates.BeforePatch(Campaign, Some.Pve1, full, Some.Noon).Reasons(), StringComparison.Ordinal);

        var broken = Seen.Cluster(1, 1, 1).With("pve1", one => one with { RepositoryProblems = ["The enterprise repository needs a subscription."] });
        Assert.False(Gates.BeforePatch(Campaign, Some.Pve1, broken, Some.Noon).Hold());
        Assert.True(Gates.BeforePatch(Campaign with { Order = Campaign.Order! with { AcceptRepositoryProblems = true } }, Some.Pve1, broken, Some.Noon).Hold());
    }

    [Fact]
    public void A_node_that_can_never_go_is_not_waited_for()
    {
        var votes = Gates.BeforeTakeDown(Campaign, Some.Pve1, Seen.Cluster(1, 1), Some.Noon).Single(gate => gate.Name is "votes");
        Assert.Equal((GateVerdict.Never, "Only 1 votes would stay online without pve1; 2 are needed."), (votes.Verdict, votes.Reason));
    }
}
