using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Tests.Campaigns.Exploring;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>Campaigns that empty each node and wait for a person.</summary>
public sealed class ByHandTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin")
    {
        ByHand = true,
        Nodes = [Model.Name(0), Model.Name(1), Model.Name(2)],
        Limits = new() { SettleSeconds = 1 },
    };

    private static readonly Model Eight = new(3) { Faults = 0, Ha = true, Ceph = true, Guest = true, Releases = [8, 8, 8], Order = Order };

    [Theory]
    [InlineData(HaGuest.None)]
    [InlineData(HaGuest.Moves)]
    public void Three_hosts_get_from_8_to_9_and_the_guest_ends_at_home(HaGuest ha)
    {
        var world = World.Begin(Eight with { HaGuest = ha });
        for (var node = 0; node < 3; node++)
        {
            world = Calm(world);
            Assert.Equal((Model.Name(node), HeldHost.MayRestart), (Held(world).Node, Held(world).State));
            Assert.Equal((1 << node, true), (world.Maintenance, world.CephFlag));
            Assert.NotEqual(node, world.GuestAt);
            world = Do(Upgraded(world), "a user approves");
        }

        world = Calm(world);
        Assert.Equal((CampaignStatus.Completed, 0, true), (world.Campaign.Status, world.GuestAt, world.GuestRuns));
        Assert.All(world.Campaign.Nodes, node => Assert.Equal((NodeStep.Done, null), (node.Step, node.Note)));
    }

    [Fact]
    public void It_waits_for_weeks_and_a_host_that_is_offline_is_no_failure()
    {
        var world = Calm(World.Begin(Eight));
        world = Calm(Do(world with { Now = world.Now.AddDays(30), Faults = 1 }, "n0 loses power"));
        world = Calm(Do(world, "the last word of n0 grows old"));
        Assert.Equal((CampaignStatus.Running, HeldHost.Offline), (world.Campaign.Status, Held(world).State));
        Assert.Equal(HeldHost.MayRestart, Held(Calm(Do(world, "n0 comes up"))).State);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_person_is_told_not_to_restart_while_another_host_is_lost(bool isPaused)
    {
        var world = Calm(World.Begin(Eight)) with { Faults = 1 };
        world = Calm(Do(isPaused ? Do(world, "a user pauses it") : world, "n2 loses power"));
        Assert.StartsWith("Do not reboot n0 now. n2 is not known to be part of the quorum.", Held(world).Text, StringComparison.Ordinal);
        Assert.Equal(HeldHost.MayRestart, Held(Calm(Do(world, "n2 comes up"))).State);
    }

    [Theory]
    [InlineData(2, HeldHost.MayRestart)]
    [InlineData(31, HeldHost.DoNotReboot)]
    [InlineData(null, HeldHost.DoNotReboot)]
    public void The_permission_to_restart_needs_a_recent_look(int? age, string state)
    {
        var world = Calm(World.Begin(Eight));
        var lookedAt = world.Now - (age * TimeSpan.FromSeconds(1));
        world = world with { Campaign = HandOver.Expire(world.Campaign, lookedAt, world.Now) };
        Assert.Equal(state, Held(world).State);
        Assert.Same(world.Campaign, HandOver.Expire(world.Campaign, lookedAt, world.Now));
        Assert.Equal(HeldHost.MayRestart, Held(Calm(world)).State);
    }

    [Fact]
    public void The_person_is_told_not_to_restart_when_a_guest_appears_or_maintenance_mode_ends()
    {
        var world = Calm(World.Begin(Eight));
        Assert.Equal(
            "Do not reboot n0 now. 100 web-01 runs on n0. Migrate it away or shut it down first.",
            Held(Calm(world with { GuestAt = 0 })).Text);
        Assert.Contains("not in maintenance mode any more", Held(Calm(world with { Maintenance = 0 })).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HEALTH_WARN", HeldHost.Offline)]
    [InlineData("HEALTH_ERR", HeldHost.DoNotReboot)]
    public void What_HA_and_Ceph_say_of_the_offline_host_is_expected(string health, string state)
    {
        var world = Calm(Do(Calm(World.Begin(Eight)) with { Faults = 1 }, "n0 loses power"));
        var picture = new ClusterPicture([.. world.Picture().Nodes.Select(node => node with { Sees = Missing(node.Sees!) })]);
        Assert.Equal(state, HeldHost.Of(CampaignMachine.Look(world.Campaign, picture, world.Now, () => Some.Id(1)))!.State);

        ClusterSeen Missing(ClusterSeen sees) => sees with
        {
            Ceph = new(health, ["OSD_DOWN: 2 osds down"], null),
            Ha = sees.Ha! with
            {
                Nodes = new Dictionary<string, string>(sees.Ha.Nodes) { ["n0"] = "unknown" },
                Lrms = new Dictionary<string, LrmSeen> { ["n0"] = new("maintenance", "maintenance", Alive: false) },
            },
        };
    }

    [Fact]
    public void After_the_word_it_waits_for_dpkg_and_halts_in_the_end_with_nothing_put_back()
    {
        var world = Calm(Do(Do(Calm(World.Begin(Eight)), "a user begins the upgrade"), "a user approves"));
        Assert.Contains("dpkg has not finished on n0", Held(world).Text, StringComparison.Ordinal);

        world = Calm(Do(world, "time passes"));
        Assert.Equal((CampaignStatus.Halted, 1, true), (world.Campaign.Status, world.Maintenance, world.CephFlag));
        Assert.Contains("may be half done", HostSkips.Obstacle(world.Campaign)!.Message, StringComparison.Ordinal);
        world = Do(Do(world, "a user finishes the upgrade"), "a user restarts the node");
        world = Calm(Do(Do(world, "n0 comes up"), "a user resumes it"));
        Assert.Equal((Model.Name(1), 0), (Held(world).Node, world.GuestAt));
    }

    [Fact]
    public void A_word_before_the_restart_is_dropped_and_the_conditions_are_watched_again()
    {
        var world = Do(Do(Calm(World.Begin(Eight)), "a user begins the upgrade"), "a user finishes the upgrade");
        world = Calm(Do(world, "a user approves"));
        Assert.Equal(HeldHost.MayRestart, Held(world).State);
        world = Calm(Do(world with { Now = world.Now.AddHours(1), Faults = 1 }, "n2 loses power"));
        Assert.Equal((CampaignStatus.Running, HeldHost.DoNotReboot), (world.Campaign.Status, Held(world).State));
    }

    [Fact]
    public void A_doubled_late_or_early_word_releases_no_other_host()
    {
        var world = Calm(World.Begin(Eight));
        Assert.Equal("nothing-to-approve", CampaignMachine.Approve(world.Campaign, Model.Name(1), "admin", world.Now).Refusal?.Code);
        world = Do(world, "a user approves");
        Assert.Same(world.Campaign, CampaignMachine.Approve(world.Campaign, Model.Name(0), "admin", world.Now).Value);
        world = Calm(world);
        Assert.Equal(Model.Name(1), Held(world).Node);
        Assert.Same(world.Campaign, CampaignMachine.Approve(world.Campaign, Model.Name(0), "admin", world.Now).Value);
    }

    [Fact]
    public void An_abort_while_the_host_is_down_puts_everything_back_however_late_it_returns()
    {
        var world = Calm(Do(Do(Calm(World.Begin(Eight)) with { Faults = 1 }, "n0 loses power"), "a user aborts it"));
        world = Calm(world with { Now = world.Now.AddDays(30) });
        Assert.Equal((HeldHost.Ending, 1, true), (Held(world).State, world.Maintenance, world.CephFlag));

        var givenUp = HostSkips.Skip(world.Campaign, Model.Name(0), world.Picture(), "admin", world.Now).Value!;
        Assert.Equal(CampaignStatus.Aborted, givenUp.Status);
        Assert.EndsWith("disable n0. To remove Ceph's flag: ceph osd unset noout. These guests ran there: 100.", givenUp.Reason);

        world = Calm(Do(world, "n0 comes up"));
        Assert.Equal((CampaignStatus.Aborted, 0, false, 0), (world.Campaign.Status, world.Maintenance, world.CephFlag, world.GuestAt));
    }

    [Fact]
    public void An_abort_puts_nothing_back_while_the_release_of_the_host_is_unknown()
    {
        var world = Calm(World.Begin(Eight));
        world = world with { Nodes = world.Nodes.SetItem(0, world.Nodes[0] with { Release = null }) };
        world = Calm(Do(world, "a user aborts it"));
        Assert.Equal((HeldHost.Ending, 1), (Held(world).State, world.Maintenance));
        Assert.EndsWith("Check pveversion there.", Held(world).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_guest_stays_on_9_when_its_host_is_left_at_8()
    {
        var world = Calm(Do(Calm(World.Begin(Eight with { Releases = [8, 9, 9] })), "a user approves"));
        var first = world.Campaign.Nodes[0];
        Assert.Equal(
            (NodeStep.Done, "100 web-01 stays on n1: n0 runs Proxmox VE 8, which is older than 9 on n1."), (first.Step, first.Note));
    }

    [Theory]
    [InlineData("a user approves")]
    [InlineData("a user aborts it")]
    public void A_host_that_is_left_at_8_stays_in_maintenance_mode_while_HA_would_bring_a_guest_down(string word)
    {
        var model = Eight with { Releases = [8, 9, 9], HaGuest = HaGuest.Moves, Order = Order with { Nodes = [Model.Name(0)] } };
        var world = Calm(Do(Calm(World.Begin(model)), word));
        Assert.Equal(1, world.Maintenance);
        Assert.EndsWith("Upgrade n0, or take the guest out of HA: ha-manager remove ct:100.", Held(world).Text, StringComparison.Ordinal);
        world = Calm(Do(world, "a user upgrades it after all"));
        world = Calm(Do(world, "a user finishes the upgrade"));
        Assert.Equal((1, true), (world.Maintenance, world.CephFlag));
        world = Calm(Approved(Calm(Do(Do(world, "a user restarts the node"), "n0 comes up"))));
        Assert.Equal((true, 0, 0), (world.Campaign.IsOver, world.Maintenance, world.GuestAt));
    }

    [Theory]
    [InlineData(CampaignStatus.Running)]
    [InlineData(CampaignStatus.Aborting)]
    public void A_host_that_is_upgraded_after_a_failed_drain_gets_its_guests_only_after_its_restart(CampaignStatus status)
    {
        var world = Calm(World.Begin(Eight with { Releases = [8, 9, 9], HaGuest = HaGuest.Moves }));
        var failed = world.Campaign.Current! with { Step = NodeStep.Back, Halts = true };
        world = Calm(world with { Campaign = world.Campaign with { Status = status, Nodes = [failed] } });

        world = Calm(Do(world, "a user upgrades it after all"));
        Assert.Contains("dpkg has not finished", world.Campaign.Current!.WaitsFor!.Reasons(), StringComparison.Ordinal);
        world = Calm(Do(world, "a user finishes the upgrade"));
        Assert.Equal((1, true), (world.Maintenance, world.CephFlag));
        world = Calm(Do(Calm(Do(world, "a user restarts the node")), "n0 comes up"));
        Assert.Equal((0, false, 0), (world.Maintenance, world.CephFlag, world.GuestAt));
    }

    [Fact]
    public void A_host_whose_agent_is_too_old_to_tell_of_dpkg_is_not_emptied()
    {
        var plan = CampaignPlan.Of(Order with { Nodes = null }, Seen.Cluster(1, 1, 1), null, Some.Noon);
        Assert.Equal("packages", Assert.Single(plan.Nodes[0].Gates, gate => gate.Verdict is not GateVerdict.Pass).Name);
        Assert.Equal("would-lose-quorum", CampaignPlan.Of(Order with { Nodes = null }, Seen.Cluster(1, 1), null, Some.Noon).Refusal?.Code);
    }

    private static World Approved(World world) =>
        world.Campaign.Current is { Step: NodeStep.Approval, Approved: false } ? Do(world, "a user approves") : world;

    private static HeldHost Held(World world) =>
        HeldHost.Of(world.Campaign) ?? throw new InvalidOperationException($"{world.Campaign.Current} {world.Campaign.Reason}");

    private static World Upgraded(World world)
    {
        string[] steps = ["a user begins the upgrade", "a user finishes the upgrade", "a user restarts the node"];
        return Do(steps.Aggregate(world, (before, step) => Calm(Do(before, step))), $"{Held(world).Node} comes up");
    }

    private static World Do(World world, string step) => world.Next().First(next => next.Name == step).Next();

    // Far more rounds than one host needs.
    private static World Calm(World world) => Enumerable.Range(0, 40).Aggregate(world, (before, _) => Round(before));

    // What happens without people, faults and waiting.
    private static World Round(World world)
    {
        Func<string, bool>[] order =
        [
            name => name is "asks for what is due",
            name => name.Contains(" on n", StringComparison.Ordinal),
            name => name.StartsWith("hears of ", StringComparison.Ordinal),
            name => name.StartsWith("HA ", StringComparison.Ordinal),
            name => name is "reports arrive",
            name => name is "looks",
        ];
        foreach (var isMeant in order)
        {
            world = world.Next().FirstOrDefault(next => !next.IsFault && isMeant(next.Name)).Next?.Invoke() ?? world;
            Laws.Hold(world);
        }

        return world;
    }
}
