using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Tests.Campaigns.Exploring;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>Every world that can come of small clusters, with every order of reports, losses, answers and people's words.</summary>
[NotQuick]
public sealed class ExhaustiveTests(ITestOutputHelper output)
{
    private static readonly CampaignOrder Plain = new(PatchMode.Apply, "admin") { Limits = new() { SettleSeconds = 1 } };

    // The first node has the guest, and the second must not begin before it is home. What else goes wrong meanwhile, the chance campaigns
    // see.
    private static readonly Model Away = new(3)
    {
        Faults = 0,
        Ha = true,
        Guest = true,
        HaGuest = HaGuest.Moves,
        Answers = true,
        Order = Plain with { Nodes = [Model.Name(0), Model.Name(1)] },
    };

    private static readonly Model Outside = Away with { Ha = false, HaGuest = HaGuest.None };

    private static readonly Model Bound = Away with { HaGuest = HaGuest.Cannot };

    private static readonly Model ByHand =
        Away with { Releases = [8, 9, 8], Order = Plain with { ByHand = true, Nodes = [Model.Name(0)] } };

    private static readonly CampaignOrder Revert = Plain with { RemoveKernel = BadKernels.Bad };

    private static readonly Model Recall =
        Outside with { Unstartable = 6, Answers = false, Order = Plain with { Nodes = [Model.Name(0)] } };

    private static readonly Model BadUpdate = new(2) { Faults = 0, Device = 1, Guest = true, BringsBadKernel = true };

    private static readonly Model Crossing =
        new(2) { Faults = 0, Device = 1, Guest = true, Answers = true, Boundary = Boundary.Known, Order = Away.Order };

    // Its window never ends.
    private static readonly CampaignOrder Scheduled = Plain with
    {
        WindowEnd = DateTimeOffset.MaxValue,
        Scheduled = [.. Enumerable.Range(0, 3).Select(node => new ScheduledNode(Model.Name(node), DateTimeOffset.MaxValue, false))],
    };

    public static TheoryData<string> Names => [.. Clusters.Keys];

    public static TheoryData<string> LargeNames => [.. LargeClusters.Keys];

    // These take several seconds each. The others below, and chance campaigns, have smaller cases of them.
    private static Dictionary<string, Model> LargeClusters => new()
    {
        ["a host alone, with Ceph and a guest that is shut down"] = new(1) { Faults = 2, Ceph = true, Guest = true, Order = Plain with { Drain = DrainPolicy.ShutDown } },
        ["two nodes that can only be patched"] = new(2) { Faults = 2, Order = Plain with { WithoutQuorum = WithoutQuorum.PatchOnly } },
        ["two nodes and a quorum device, a failed one is left out"] = new(2) { Faults = 1, Device = 1, Ha = true, Order = Plain with { OnFailure = FailurePolicy.SkipNode } },
        ["three nodes, each reboot approved"] = new(3) { Faults = 1, Order = Plain with { ApproveReboots = true } },
        ["three nodes of uneven votes"] = new(3) { Faults = 1, Votes = [1, 1, 3], Order = Plain with { WithoutQuorum = WithoutQuorum.PatchOnly } },
        ["two nodes and a quorum device, HA and a guest that is shut down"] = new(2) { Faults = 1, Device = 1, Ha = true, Guest = true, Order = Plain with { Drain = DrainPolicy.ShutDown } },
        ["a user skips one of two nodes"] = new(2) { Faults = 1, Device = 1, SkipsHosts = true },
        ["a user skips a node whose guest HA cannot migrate"] = Bound with { Faults = 1, SkipsHosts = true },
        ["a user upgrades a node with HA and Ceph or not, and something goes wrong"] =
            new(3) { Faults = 1, Ha = true, Ceph = true, Releases = ByHand.Releases, Order = ByHand.Order },
        ["a user upgrades a node with a guest or not, and something goes wrong"] =
            ByHand with { Faults = 1, Ha = false, HaGuest = HaGuest.None, Answers = false },
        ["a user upgrades two nodes or not, and a guest can only move up"] =
            Outside with { Releases = [8, 9, 9], Order = Away.Order with { ByHand = true, Nodes = [Model.Name(0), Model.Name(2)] } },
        ["HA is to stop a guest that it could move to an older release"] =
            Away with { Releases = [9, 8, 9], Order = Away.Order with { HaPinned = HaPinned.Stop } },
        ["a user upgrades a node or not, and HA may take its guest to a newer release"] = ByHand,
        ["a node's OSD comes back late, and something goes wrong"] = new(1) { Faults = 2, Osds = CephUpdate.Reboot },
        ["a node's OSD uses outdated libraries, and something goes wrong"] = new(1) { Faults = 2, Osds = CephUpdate.OldCode, SkipsHosts = true },
        ["a guest is refused by one node and goes to the other"] = Outside with { Ceph = true, Refused = 2 },
        ["HA cannot move a guest: its node is not taken down"] = Bound with { Faults = 1 },
        ["a new and a released agent, and a guest that is shut down"] =
            new(2) { Device = 1, NewAgents = 1, Guest = true, Order = Away.Order with { Drain = DrainPolicy.ShutDown } },
        ["new agents with HA and Ceph undo their drain"] = new(2) { Device = 1, NewAgents = 3, Ha = true, Ceph = true },
        ["a new agent undoes its drain, or its OSD comes back late"] = new(1) { Faults = 2, NewAgents = 1, Osds = CephUpdate.Reboot },
        ["a guest does not return to a broken node"] = Outside with { Faults = 1, NewAgents = 7, Answers = false },
        ["new agents, and a failed node is left out"] =
            new(2) { Device = 1, NewAgents = 3, Order = Plain with { OnFailure = FailurePolicy.SkipNode } },
        ["a guest does not start on its target, with new agents"] = Recall with { NewAgents = 7, Answers = true },
        ["a kernel is reverted on three nodes, and something goes wrong"] = new(3) { Faults = 1, RunningBadKernel = 5, Order = Revert },
        ["a new agent reverts its kernel, and something goes wrong"] =
            new(1) { Faults = 2, NewAgents = 1, Guest = true, RunningBadKernel = 1, Order = Revert },
        ["a kernel fails its trial and is removed, and something goes wrong"] =
            BadUpdate with { Faults = 1, Guest = false, FailsTrial = true, Order = Plain with { RemoveBadKernels = true } },
        ["a user may revert the kernel of a drained node that has failed its checks"] =
            BadUpdate with { Faults = 1, Ha = true, NewAgents = 3, Order = Plain with { Nodes = [Model.Name(0)] } },
        ["an update ends migrations to older nodes, and something goes wrong"] = Crossing with { Faults = 1, Answers = false },
        ["HA may choose any of three nodes while an update ends migrations to older ones"] =
            Away with { Boundary = Boundary.Known, Order = Plain with { Nodes = [Model.Name(0), Model.Name(1), Model.Name(2)] } },
        ["Proxmox VE announces that HA can't migrate to an older node"] =
            Crossing with { Boundary = Boundary.Announced, Ha = true, HaGuest = HaGuest.Moves },
        ["an older node refuses a migration without warning, with new agents"] =
            Crossing with { Boundary = Boundary.Silent, NewAgents = 3 },
        ["four nodes"] = new(4) { Faults = 1 },
        ["a guest that HA ignores may go to one node, which refuses it"] = Outside with { Ha = true, Barred = 2, Refused = 4 },
        ["HA takes a guest away and brings it home in its own time"] = Away,
        ["HA takes a guest away for good"] = Away with { HaGuest = HaGuest.MovesForGood },
    };

    private static Dictionary<string, Model> Clusters => new()
    {
        ["a host alone"] = new(1) { Faults = 1, Guest = true, SkipsHosts = true, Order = Plain with { Drain = DrainPolicy.ShutDown } },
        ["two nodes and a quorum device"] = new(2) { Faults = 1, Device = 1 },
        ["a host alone with a new agent"] = new(1) { NewAgents = 1, Guest = true },
        ["a lock refuses a migration"] = Outside with { Locks = 1, Answers = false, Order = Plain with { Nodes = [Model.Name(0)] } },
        ["a guest does not start on its target"] = Recall,
        ["a kernel is reverted on a node that runs it, and on one that doesn't"] =
            new(2) { Faults = 0, Device = 1, Guest = true, RunningBadKernel = 1, Order = Revert },
        ["a kernel fails its trial and is removed"] = BadUpdate with { FailsTrial = true, Order = Plain with { RemoveBadKernels = true } },
        ["a kernel fails its trial, and a user may revert it"] = BadUpdate with { FailsTrial = true, NewAgents = 3 },
        ["three nodes get Debian's fixes at night"] =
            new(3) { Order = Scheduled with { DebianSecurity = true, Reboot = RebootPolicy.Never } },
        ["newer versions may exceed the approval"] = new(3)
        {
            Faults = 0,
            MayExceedApproval = true,
            Order = Scheduled with { AcceptNewerVersions = true, WithoutReboot = [Model.Name(1), Model.Name(2)] },
        },
        ["Proxmox VE announces that an older node refuses a guest"] = Crossing with { Boundary = Boundary.Announced },
        ["an older node refuses a migration without warning"] = Crossing with { Boundary = Boundary.Silent, Answers = false },
        ["three nodes"] = new(3) { Faults = 1 },
        ["two nodes of which one is enough"] = new(2) { Faults = 0, TwoNode = true, Guest = true, Answers = true },
        ["OSDs come back late"] = new(2) { Faults = 0, Device = 1, Osds = CephUpdate.Reboot },
        ["OSDs run old code"] = new(2) { Faults = 0, Device = 1, Osds = CephUpdate.OldCode, Guest = true },
        ["kernels are pinned for one boot"] = new(3) { Faults = 0, PinnedOnce = true },
        ["HA cannot move a guest, as an agent knows that cannot ask"] = Bound with { Answers = false, Faults = 1 },
        ["HA cannot move a guest, and is to stop it"] = Bound with { Order = Away.Order with { HaPinned = HaPinned.Stop } },
        ["a user upgrades a node with HA or not"] = new(3) { Faults = 0, Ha = true, Releases = ByHand.Releases, Order = ByHand.Order },
        ["a guest leaves a node of a newer release"] = Outside with { Releases = [9, 8, 9], Refused = 4 },
        ["HA tries in vain to move a guest, and nobody knew"] = Away with { HaGuest = HaGuest.CannotUnforeseen },
    };

    [Theory]
    [MemberData(nameof(Names))]
    [MemberData(nameof(LargeNames), Traits = [TestSize.Trait, TestSize.Long])]
    public void Keeps_every_law_and_ends(string cluster)
    {
        var model = Clusters.GetValueOrDefault(cluster) ?? LargeClusters[cluster];
        var all = Exploration.Of(model);
        output.WriteLine($"{cluster}; {model.Faults} fault(s): {all.Count} worlds");
        Assert.True(all.Count > 1000);
        Assert.Equal(0, all.Endless());
    }

    /// <summary>A check of what the others leave out: with all of it the same worlds are come to, each once for each way in which nothing reads it.</summary>
    [Long]
    [Fact]
    public void Loses_no_world_by_what_is_not_read_again_of_a_node_that_has_ended()
    {
        var model = new Model(2) { Faults = 1, Order = Plain with { OnFailure = FailurePolicy.SkipNode, WithoutQuorum = WithoutQuorum.PatchOnly } };
        var (all, less) = (Exploration.Of(model, whole: true), Exploration.Of(model));
        output.WriteLine($"{all.Count} worlds, {less.Count} without what is not read again");
        Assert.True(less.Count < all.Count);
        Assert.Equal(all.Lesser, less.Count);
    }

    /// <summary>A check of the check: work that is asked for without looking once more is found out, by the shortest way to it.</summary>
    [Fact]
    public void Finds_a_campaign_that_does_not_look_again_before_it_asks()
    {
        var hasty = new Model(3) { Due = (campaign, _, _) => campaign is { IsOver: false, Status: not CampaignStatus.Halted, Current: { } node } ? [.. node.Work.Where(work => work.End is null)] : [] };
        var broken = Assert.Throws<BrokenLaw>(() => Exploration.Of(hasty));
        output.WriteLine(broken.Message);
        Assert.Contains("is not known to be good", broken.Message, StringComparison.Ordinal);
        Assert.EndsWith("The shortest way there, 5 steps: begins; looks; n1 loses power; reports arrive; asks for what is due.", broken.Message, StringComparison.Ordinal);
    }
}
