using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>pve1 has a VM, and is updated before the other two nodes.</summary>
public sealed class MigrationBoundariesTests
{
    private static readonly CampaignOrder All = new(PatchMode.Apply, "admin")
    {
        Nodes = [Seen.Name(0), Seen.Name(1), Seen.Name(2)],
        Reboot = RebootPolicy.Always,
        RemoveSnapshots = true,
    };

    private static readonly CampaignOrder OnlyFirst = All with { Nodes = [Some.Pve1] };
    private static readonly GuestPicture Vm = Seen.Guest(200, 4, GuestType.Qemu).Barred();

    [Theory]
    [InlineData("9.3.1 9.2.11 9.2.11", "snapshot", true, "waits")]
    [InlineData("9.3.1 9.2.11 9.2.11", "HA", true, "waits")]
    [InlineData("9.3.1 9.3.1 9.2.11", "HA", true, "waits")]
    [InlineData("9.3.1 9.2.11 9.3.1", "plain", true, "drains")] // it goes to the updated node
    [InlineData("9.3.2 9.3.1 9.3.1", "plain", true, "drains")]
    [InlineData("9.3.2 9.3.1 9.3.1", "refused", true, "waits")]
    [InlineData("9.3.2 9.3.1 9.3.1", "refused HA", true, "waits")]
    [InlineData("9.3.1 9.2.11 9.2.11", "pinned", true, "drains")] // no update would let it migrate
    [InlineData("9.4.0 9.3.1 9.3.1", "snapshot", true, "clears")] // a refusal can still be waited out
    [InlineData("9.4.0 9.3.1 9.3.1", "snapshot", false, "stays up")]
    [InlineData("9.3.2 9.3.1 9.3.1", "snapshot", false, "clears")]
    [InlineData("9.3.2 9.3.1 9.3.1", "refused", false, "stays up")]
    [InlineData("9.3.1 9.2.11 9.2.11", "plain", false, "stays up")]
    public void An_updated_node_is_only_drained_if_its_guests_can_leave_as_planned(
        string versions, string guest, bool updatesAll, string expected)
    {
        var order = updatesAll ? All : OnlyFirst;
        var first = new NodeProgress(Some.Pve1, NodeStep.Ready) { PatchedAt = Some.Noon, Deadline = Some.Noon.AddHours(1) };
        var others = order.Nodes!.Skip(1).Select(node => new NodeProgress(node, NodeStep.Pending));
        var campaign = new CampaignState { Id = Some.Id(1), Order = order, Nodes = [first, .. others] };

        var node = CampaignMachine.Look(campaign, Cluster(versions, guest), Some.Noon, () => Some.Id(2)).Nodes[0];

        var outcome = node.Step switch
        {
            NodeStep.Settle => node.WaitsForOthers ? "waits" : "stays up",
            NodeStep.Ready when node.Work is [{ Kind: NodeWork.RemoveSnapshots }] => "clears",
            NodeStep.Drain => "drains",
            var other => $"{other}",
        };
        Assert.Equal(expected, outcome);
        Assert.Equal(node.Step is NodeStep.Settle, node.Note?.Contains("200 guest-200 may be unable to migrate") is true);
    }

    [Theory]
    [InlineData("9.2.11 9.2.11 9.2.11", "snapshot", true, "Reboot expected .*, after all nodes are updated$")]
    [InlineData("9.3.1 9.2.11 9.2.11", "refused HA", true, "Reboot expected .*, after all nodes are updated$")]
    [InlineData("9.3.0 9.3.0 9.3.0", "snapshot", true, "Reboot expected [^,]*$")]
    [InlineData("9.2.11 9.2.11 9.2.11", "snapshot", false, "No reboot .*pve2.*older than 9.3.1")]
    public void The_plan_shows_what_will_happen_after_the_updates(string versions, string guest, bool updatesAll, string reboot)
    {
        var order = updatesAll ? All : OnlyFirst;
        var picture = Cluster(versions, guest);
        var manager = new PendingUpdate("host", "pve1", default, "pve-manager", "9", "9.3.1", false, null, null, Some.Noon, Some.Noon);

        var offered = HostForecast.FindManager(order, [manager]);
        var plan = CampaignPlan.Of(order, picture, null, Some.Noon, offered);
        var forecast = HostForecast.Of(order, plan.Nodes[0], picture, [manager], Some.Noon, offered);

        Assert.Null(plan.Refusal);
        Assert.Matches(reboot, forecast.Restart.Text);
        Assert.Equal(updatesAll ? [DowntimeKind.None] : [], forecast.Guests!.Select(downtime => downtime.Kind));
        Assert.Equal(updatesAll ? 1 : 0, plan.Nodes[0].Guests!.Count);
    }

    [Fact]
    public void The_plan_names_a_target_that_gets_the_update_too()
    {
        var order = All with { Nodes = [Some.Pve1, Seen.Name(2)] };

        var plan = CampaignPlan.Of(order, Cluster("9.2.11 9.2.11 9.2.11", "plain"), null, Some.Noon, offered: "9.3.1");

        Assert.Equal(Seen.Name(2), Assert.Single(plan.Nodes[0].Guests!).Target);
    }

    [Theory]
    [InlineData("9.3.1 9.2.11 9.2.11", "snapshot", "^ShutDown  False .*older than 9.3.1")]
    [InlineData("9.2.11 9.3.1 9.2.11", "plain", "^Migrate pve3 False ")]
    [InlineData("9.2.11 9.3.1 9.3.1", "plain", "^Migrate pve2 False .*It stays there")]
    public void A_known_boundary_also_counts_when_Proxmox_VE_is_not_updated(string versions, string guest, string expected)
    {
        var order = All with { Exclusions = ["pve-manager"] };

        var move = Assert.Single(CampaignPlan.Of(order, Cluster(versions, guest), null, Some.Noon).Nodes[0].Guests!);

        Assert.Matches(expected, $"{move.Way} {move.Target} {move.RemovesSnapshots} {move.Reason}");
    }

    [Fact]
    public void Nobody_is_asked_to_approve_a_reboot_that_has_to_wait()
    {
        var first = new NodeProgress(Some.Pve1, NodeStep.Assess) { PatchedAt = Some.Noon, Since = Some.Noon.AddMinutes(-1) };
        var campaign = Campaign(All with { ApproveReboots = true }, first, new(Some.Pve2, NodeStep.Pending));

        var node = Look(campaign, "9.3.1 9.2.11 9.2.11").Nodes[0];

        Assert.Equal((NodeStep.Settle, true), (node.Step, node.WaitsForOthers));
    }

    [Fact]
    public void A_node_that_waits_for_its_reboot_is_still_kept_from_a_harmful_update()
    {
        var rebooted = new NodeProgress(Some.Pve1, NodeStep.Back) { PatchedAt = Some.Noon, Rebooted = true };

        var campaign = HarmHalts.Record(Campaign(All, rebooted, Postponed(Some.Pve2)), rebooted, "Its guests are down.");

        Assert.Equal([Some.Pve1], campaign.Harm!.Updated);
    }

    [Fact]
    public void No_node_boots_a_kernel_that_the_canary_has_not_booted()
    {
        var order = All with { Canary = Some.Pve1, Scheduled = [new(Some.Pve2, Some.Noon, false)], WindowEnd = Some.Noon.AddHours(5) };

        var campaign = Look(Campaign(order, new(Some.Pve1, NodeStep.Skipped), Postponed(Some.Pve2)), "9.3.1 9.3.1 9.3.1");

        Assert.Equal(NodeStep.Skipped, campaign.Nodes[1].Step);
        Assert.Equal("pve2 is updated, but not rebooted. The canary pve1 was not done.", campaign.Nodes[1].Note);
    }

    [Theory]
    [InlineData(CampaignStatus.Halted)]
    [InlineData(CampaignStatus.Aborted)]
    public void A_run_reports_an_updated_node_whose_reboot_never_came(CampaignStatus status)
    {
        var campaign = Campaign(All, Postponed(Some.Pve1)) with { Status = status, Reason = "pve2 has failed." };
        campaign = status is CampaignStatus.Aborted ? CampaignEnding.End(campaign, Some.Noon) : campaign;

        var result = RunWork.Result(new("a", "pve1", Some.Key), campaign, Some.Noon);

        Assert.Equal(new("campaign-stopped", "pve1 is updated, but not rebooted. pve2 has failed."), result.Reason);
    }

    [Fact]
    public void A_run_reports_a_reboot_that_was_dropped()
    {
        var campaign = Campaign(OnlyFirst, new NodeProgress(Some.Pve1, NodeStep.Ready) { PatchedAt = Some.Noon });
        campaign = Look(campaign, "9.3.1 9.2.11 9.2.11");
        campaign = campaign with { Nodes = [campaign.Nodes[0] with { Step = NodeStep.Done }] };

        var result = RunWork.Result(new("a", "pve1", Some.Key), campaign, Some.Noon);

        var lines = new ResultReport([], []).Build([Schedules.Scheduled.Run(result)]).Lines;
        Assert.Contains(lines, line => line.Text.StartsWith("pve1 needs a reboot and was not rebooted", StringComparison.Ordinal));
    }

    private static NodeProgress Postponed(NodeName node) =>
        new(node, NodeStep.Pending) { PatchedAt = Some.Noon, WaitsForOthers = true, Note = "It waits." };

    private static CampaignState Campaign(CampaignOrder order, params NodeProgress[] nodes) =>
        new() { Id = Some.Id(1), Order = order, Nodes = nodes };

    private static CampaignState Look(CampaignState campaign, string versions)
    {
        var picture = Cluster(versions, "plain");
        picture = picture with { Nodes = [.. picture.Nodes.Select(node => node with { RebootRequired = true })] };
        return CampaignMachine.Look(campaign, picture, Some.Noon, () => Some.Id(2));
    }

    private static ClusterPicture Cluster(string versions, string kind)
    {
        var everywhere = new Dictionary<NodeName, string> { [Seen.Name(1)] = "no", [Seen.Name(2)] = "no" };
        var freed = new RouteWithoutSnapshots(["nanny-01JDMT2Q4N0000000000000001"], new Dictionary<NodeName, string>());
        var route = kind switch
        {
            "snapshot" => Vm.Route! with { Barred = everywhere, WithoutOurSnapshots = freed },
            "pinned" => Vm.Route! with { Barred = everywhere, Refusals = everywhere },
            "refused" or "refused HA" => Vm.Route! with { Refusals = everywhere },
            _ => Vm.Route,
        };
        var guest = Vm.WithRoute(route) with { HaManaged = kind.EndsWith("HA", StringComparison.Ordinal) };
        var nodes = Seen.Cluster(1, 1, 1).Answering("pve1", guest).Nodes
            .Zip(versions.Split(' '), (node, version) => node with { PveVersion = version });
        return new([.. nodes]) { Watches = new Dictionary<Vmid, UpdateWatch?> { [guest.Vmid] = null } };
    }
}
