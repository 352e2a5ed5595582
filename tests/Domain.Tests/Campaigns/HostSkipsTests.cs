using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A halted campaign goes on without its host only where that does no harm.</summary>
public sealed class HostSkipsTests
{
    private static readonly ClusterPicture Healthy = Seen.Cluster(1, 1, 1);
    private static readonly CampaignWork Patch = new(Some.Id(2), NodeWork.PatchNode, Some.Pve1);

    [Fact]
    public void A_host_at_which_nothing_was_changed_is_skipped_once_and_the_next_begins()
    {
        var halted =
            HaltedAt(new(Some.Pve1, NodeStep.Patch) { Work = [Patch with { End = new(false, "No mirror.") { ChangedNothing = true } }] });
        Assert.Equal(HostSkips.NothingToSkip, HostSkips.Skip(halted, Seen.Name(1), Healthy, "admin", Some.Noon).Refusal?.Code);

        var skipped = Skip(halted).Value!;
        Assert.Equal((CampaignStatus.Running, Seen.Name(1)), (skipped.Status, skipped.Current!.Node));
        Assert.Equal("admin skipped pve1. It is not updated. The cause: pve1: It failed.", skipped.Nodes[0].Note);
        Assert.Same(skipped, Skip(skipped).Value);
    }

    [Theory]
    [InlineData("busy", "may still run")]
    [InlineData("not back", "not known to be back")]
    [InlineData("maintenance", "Maintenance mode")]
    [InlineData("noout", "noout")]
    [InlineData("guests away", "not all back")]
    [InlineData("wrong kernel", "would get the same one")]
    [InlineData("half updated", "half installed")]
    [InlineData("unsettled", "cluster is not healthy")]
    [InlineData("canary", "test the updates")]
    [InlineData("window", "window has ended")]
    [InlineData("down", "pve1 last reported")]
    [InlineData("another is down", "pve3 last reported")]
    public void It_is_refused_with_the_reason_where_it_could_do_harm(string state, string reason)
    {
        var node = new NodeProgress(Some.Pve1, NodeStep.Ready);
        var halted = HaltedAt(node);
        Assert.Null(Skip(halted).Refusal);
        GuestMove moved = new(new(100), GuestType.Lxc, "web", GuestWay.Migrate, Seen.Name(1), "It moves.");
        var refusal = state switch
        {
            "busy" => Skip(HaltedAt(node with { Step = NodeStep.Patch, Work = [Patch] })),
            "not back" => Skip(HaltedAt(node with { Step = NodeStep.Back })),
            "maintenance" => Skip(HaltedAt(node with { Step = NodeStep.MaintenanceOff, Maintenance = true })),
            "noout" => Skip(halted with { CephFlags = ["noout"] }),
            "guests away" => Skip(HaltedAt(node with { Step = NodeStep.GuestsHome, Guests = [moved] })),
            "wrong kernel" => Skip(HaltedAt(node with { Rebooted = true })),
            "half updated" => Skip(HaltedAt(node with { Step = NodeStep.Patch, Work = [Patch with { End = new(false, "Killed.") }] })),
            "unsettled" => Skip(HaltedAt(node with { Step = NodeStep.Settle })),
            "canary" => Skip(halted with { Order = halted.Order! with { Canary = Some.Pve1 } }),
            "window" => Skip(halted with { Order = halted.Order! with { WindowEnd = Some.Noon } }),
            "down" => Skip(halted, Healthy.Down("pve1")),
            _ => Skip(halted, Healthy.Down("pve3")),
        };
        Assert.Equal(HostSkips.Unsafe, refusal.Refusal?.Code);
        Assert.Contains(reason, refusal.Refusal!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_half_installed_update_is_remembered_when_the_next_try_halts_before_it_begins()
    {
        var running = HaltedAt(new(Some.Pve1, NodeStep.Patch) { Work = [Patch] });
        var failed = CampaignMachine.Ended(running, Patch.Job, new(false, "Killed."));
        var again = CampaignMachine.Resume(failed, "admin", null, Some.Noon).Value! with { Status = CampaignStatus.Halted };

        Assert.Empty(again.Current!.Work);
        Assert.Equal(HostSkips.Unsafe, Skip(again).Refusal?.Code);
    }

    private static Outcome<CampaignState> Skip(CampaignState campaign, ClusterPicture? picture = null) =>
        HostSkips.Skip(campaign, Some.Pve1, picture ?? Healthy, "admin", Some.Noon);

    private static CampaignState HaltedAt(NodeProgress node) => new()
    {
        Id = Some.Id(1),
        Order = new(PatchMode.Apply, "admin"),
        Status = CampaignStatus.Halted,
        Reason = "pve1: It failed.",
        Nodes = [node, new(Seen.Name(1), NodeStep.Pending)],
    };
}
