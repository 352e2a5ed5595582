using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What a campaign would do if it were started now, node by node. Making one touches nothing.</summary>
/// <param name="Order">What was asked for.</param>
/// <param name="Nodes">The nodes, in the order they would be walked.</param>
/// <param name="Votes">The votes now; null when nobody can tell.</param>
/// <param name="Refusal">Why it could not be started; null when it could.</param>
public sealed record CampaignPlan(CampaignOrder Order, IReadOnlyList<NodePlan> Nodes, VotesView? Votes, Refusal? Refusal)
{
    /// <summary>The freezes of the cluster at the time for which it is planned; absent once it has started.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<PlanFreeze>? Freezes { get; init; }

    /// <summary>Which hosts run which major release of Proxmox VE, for a person; absent unless there are several.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MixedReleases { get; init; }

    /// <summary>The hosts that are left out, with their guests, since their agents only watch; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NodeName>? WatchOnly { get; init; }

    /// <summary>Notes on storage and pinned kernels that stop nothing; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? StorageNotes { get; init; }

    /// <summary>Names a new kernel series and says how it is introduced; absent when the update brings none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KernelSeriesNote { get; init; }

    /// <summary>Says which kernel each node goes back to, and which ones are removed; absent for an update.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KernelRevert { get; init; }

    /// <summary>The plan with the forecasts of its nodes.</summary>
    public CampaignPlan WithForecasts(IReadOnlyList<NodePlan> nodes, ClusterPicture picture) =>
        this with { Nodes = nodes, KernelSeriesNote = KernelSeries.Describe(this with { Nodes = nodes }, picture) };

    /// <summary>The plan for a cluster.</summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="serverOn">The node this server itself runs on as a guest; null when on none, or not known.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="offered">The version of pve-manager that the nodes get; null for none, or when that isn't known.</param>
    public static CampaignPlan Of(
        CampaignOrder order, ClusterPicture picture, NodeName? serverOn, DateTimeOffset now, string? offered = null)
    {
        if (order.ByHand)
        {
            order = order with { Reboot = RebootPolicy.Never, Guests = GuestsFirst.None };
        }

        order = order.RemoveKernel is null ? order : KernelReverts.Resolve(order, picture);
        var count = QuorumCount.Of(picture, now);
        var known = picture.Nodes.Select(node => node.Node).ToHashSet();
        if (order.Nodes is { } asked && (asked.Distinct().Count() != asked.Count || asked.Count is 0))
        {
            return Refused("nodes", asked.Count is 0 ? "No node is named." : "A node is named twice.");
        }

        if ((order.Nodes ?? []).Concat(order.Canary is { } one ? [one] : []).Where(node => !known.Contains(node)).Select(node => (NodeName?)node).FirstOrDefault() is { } stranger)
        {
            return Refused("unknown-node", $"This cluster has no node {stranger}.");
        }

        if (order is { Canary: { } canary, Nodes: { } named } && !named.Contains(canary))
        {
            return Refused("canary", $"The canary {canary} is not among the nodes named.");
        }

        var watching = picture.Nodes.Where(node => node.WatchesOnly && order.Mode is PatchMode.Apply).Select(node => node.Node).ToArray();
        var barred = picture.Nodes.Where(node => !order.ByHand && RefuseByPolicy(node) is not null).ToArray();
        var wanted = Ordered(order, picture, serverOn, now).Except(watching).Except(barred.Select(node => node.Node)).ToArray();
        if (barred.FirstOrDefault(node => order.Canary == node.Node || (order.Nodes?.Contains(node.Node) ?? wanted is [])) is { } unwanted)
        {
            return new(order, [], count.Value?.View(), RefuseByPolicy(unwanted));
        }

        Refusal? RefuseByPolicy(NodePicture node) =>
            node.Policy.Refuse(node.Node.Value, changes: true, isUnattended: order.Scheduled is not null);

        foreach (var node in watching)
        {
            if (order.Canary == node || (order.Nodes?.Contains(node) ?? wanted is []))
            {
                return new(order, [], count.Value?.View(), WatchingAgents.Refusal(node));
            }
        }

        wanted = order.DebianSecurity ? DebianFixes.PutLeaderLast(order, wanted) : wanted;
        var reverted = order.RemoveKernel is null ? [] : wanted;
        if (reverted.Select(node => KernelReverts.Refuse(order, node, picture.Find(node))).OfType<Refusal>().FirstOrDefault() is { } unfit)
        {
            return new(order, [], count.Value?.View(), unfit);
        }

        var updated = MigrationBoundaries.Update(picture, MigrationBoundaries.ListUpdated(order, picture), offered);
        var nodes = wanted.Select(PlanNode).ToArray();
        string[] notes = order.Mode is PatchMode.DryRun
            ? []
            : [.. CephGates.Notes(order, picture, now), .. BootGates.Notes(order, picture)];
        var refusal = WouldLoseQuorum(order, nodes, count) ?? WouldHalt(order, nodes, count) ?? HarmHalts.RefuseWhileBroken(order, picture);
        return new(order, nodes, count.Value?.View(), refusal)
        {
            MixedReleases = ReleaseMoves.Describe(picture),
            WatchOnly = watching is [] || order.Nodes is not null ? null : watching,
            StorageNotes = notes is [] ? null : notes,
            KernelRevert = reverted is []
                ? null
                : string.Join(' ', reverted.Select(node => KernelReverts.Describe(order, picture.Find(node)))),
        };

        NodePlan PlanNode(NodeName node)
        {
            var staysUp = MigrationBoundaries.FindObstacle(order, node, updated, next: [], now) is not null;
            return NodePlan.Of(staysUp ? order with { Reboot = RebootPolicy.Never } : order, node, updated, count, now);
        }

        CampaignPlan Refused(string code, string message) => new(order, [], count.Value?.View(), new(code, message));
    }

    /// <summary>The plan with the guests that are patched before their node.</summary>
    /// <param name="view">The cluster as shown, which knows of agents inside VMs; null when nobody knows it.</param>
    public CampaignPlan With(ClusterView? view) =>
        this with { Nodes = [.. Nodes.Select(node => node with { PatchedFirst = GuestPatches.Of(Order, view?.Nodes.FirstOrDefault(one => one.Name == node.Node)) })] };

    private static Refusal? WouldLoseQuorum(CampaignOrder order, IReadOnlyList<NodePlan> nodes, Outcome<QuorumCount> count)
    {
        var isWanted = order.TakesDown() && order.WithoutQuorum is WithoutQuorum.Stop;
        if (!isWanted || count.IsRefused || nodes.FirstOrDefault(node => !KeepsQuorum(node, count)) is not { } down)
        {
            return null;
        }

        var votes = count.Value;
        var left = votes.Expected > votes.Held
            ? $" The members have {votes.Held} votes: correct quorum.expected_votes in corosync.conf."
            : string.Empty;
        var cure = order.ByHand
            ? "Give the cluster a quorum device first."
            : "Ask for reboot \"never\" or without_quorum \"patch-only\", or give the cluster a quorum device.";
        return new(
            "would-lose-quorum",
            $"{down.Node} can never be rebooted: {votes.Expected} votes, {votes.Needed} needed, and not enough without it.{left} "
            + cure);
    }

    // A node that is sure to be rebooted, and for which a condition never holds. One that may need no reboot is patched first, and then it
    // is seen.
    private static Refusal? WouldHalt(
        CampaignOrder order, IReadOnlyList<NodePlan> nodes, Outcome<QuorumCount> count) =>
        order is not { Mode: PatchMode.Apply, OnFailure: FailurePolicy.Stop } ? null
        : nodes.Where(node => KeepsQuorum(node, count))
            .SelectMany(node => node.Gates.Where(gate => gate.Verdict is GateVerdict.Never && IsSure(order, node, gate)))
            .Select(gate => new Refusal(gate.Name, gate.Reason)).FirstOrDefault();

    private static bool KeepsQuorum(NodePlan node, Outcome<QuorumCount> count) => count.Value?.CouldSurviveLossOf(node.Node) is true;

    private static bool IsSure(CampaignOrder order, NodePlan node, GateResult gate) =>
        order.Reboot is RebootPolicy.Always || order.ByHand || order.RemoveKernel is not null || gate.Name is CephGates.ReleaseGate
            || (order.Reboot is RebootPolicy.IfNeeded && node.RebootRequired is true && StopsEachReboot(node, gate));

    // A node that needs only the restart of Ceph's daemons is not emptied, unless its update brings more.
    private static bool StopsEachReboot(NodePlan node, GateResult gate) =>
        gate.Name is CephGates.Gate || (gate.Name is Campaigns.Gates.HaPinned && !node.NeedsOnlyCeph);

    // The canary first. Then those with the fewest running guests; last the one that leads HA, and after it the one this server runs on, so
    // that both move as late and as seldom as can be.
    private static IEnumerable<NodeName> Ordered(CampaignOrder order, ClusterPicture picture, NodeName? serverOn, DateTimeOffset now)
    {
        var master = picture.Nodes.Where(node => node.IsFresh(now)).Select(node => node.Sees?.Ha?.Master).FirstOrDefault(name => name is not null);
        var nodes = order.Nodes ??
        [
            .. picture.Nodes
                .Where(node => order.Scheduled?.Any(one => one.Node == node.Node) is not false)
                .OrderByDescending(node => order.Scheduled?.Any(one => one.Node == node.Node && one.IsFirst))
                .ThenBy(node => node.Node == serverOn)
                .ThenBy(node => node.Node == master)
                .ThenBy(node => node.Guests?.Count(guest => guest.Status is not GuestStatus.Stopped) ?? int.MaxValue)
                .ThenBy(node => node.Node.Value, StringComparer.Ordinal)
                .Select(node => node.Node),
        ];
        return order.Canary is { } canary ? nodes.Where(node => node == canary).Concat(nodes.Where(node => node != canary)) : nodes;
    }
}

/// <summary>What a campaign would do to one node.</summary>
/// <param name="Node">The node.</param>
/// <param name="PendingUpdates">Packages an upgrade would change; null when not known.</param>
/// <param name="RebootRequired">Whether it needs a reboot already; null when not known. Its patch may bring the need.</param>
/// <param name="CanBeRebooted">
/// Whether the rest would keep quorum without it if all else were online, and none of its conditions is <c>never</c>; false when nobody can
/// tell.
/// </param>
/// <param name="VotesWithout">The votes that would stay online without it now; null when nobody can tell.</param>
/// <param name="Gates">The conditions for patching it and for taking it down, as they stand now.</param>
/// <param name="Guests">What would become of its running guests if it is rebooted; empty when it would not be; null when its guests are not known.</param>
public sealed record NodePlan(
    NodeName Node, int? PendingUpdates, bool? RebootRequired, bool CanBeRebooted, int? VotesWithout, IReadOnlyList<GateResult> Gates, IReadOnlyList<GuestMove>? Guests)
{
    /// <summary>The guests patched before it, and those asked for that can't be; null when its guests are not known.</summary>
    public IReadOnlyList<GuestPatch>? PatchedFirst { get; init; } = [];

    /// <summary>The nodes its guests may go to and what would be left of their memory; empty when none migrates.</summary>
    public IReadOnlyList<MoveTarget> Targets { get; init; } = [];

    /// <summary>The kernel that runs, and is pinned for the next boot if a new one does not come up; null without a restart.</summary>
    public string? FallbackKernel { get; init; }

    /// <summary>Why it needs a restart already, such as a new kernel or an old QEMU; null when it is not known to need one.</summary>
    public string? RebootReason { get; init; }

    /// <summary>Whether the restart of Ceph's daemons is all that it needs so far.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsOnlyCeph { get; init; }

    /// <summary>Its packages, whether it restarts, and the downtime of its guests; absent in a plan of an earlier release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HostForecast? Forecast { get; init; }

    /// <summary>The guests that only our snapshots keep from moving; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Vmid>? PinnedBySnapshots { get; init; }

    internal static NodePlan Of(CampaignOrder order, NodeName node, ClusterPicture picture, Outcome<QuorumCount> count, DateTimeOffset now)
    {
        var seen = picture.Find(node);
        var campaign = new CampaignState { Order = order };
        var takeDown = order.TakesDown();
        var moves = !takeDown ? [] : seen?.Guests is null ? null : GuestMoves.Of(order, node, picture, now);
        var beforePatch = order.ByHand ? [] : Campaigns.Gates.BeforePatch(campaign, node, picture, count, now);
        var beforeTakeDown = takeDown ? Campaigns.Gates.BeforeTakeDown(campaign, node, picture, count, now) : [];
        if (!takeDown && order.MayStopCeph())
        {
            beforeTakeDown = [CephGates.BeforeReboot(order, seen, picture, now)];
        }

        GateResult[] gates = [.. beforePatch.Concat(beforeTakeDown).DistinctBy(gate => (gate.Name, gate.Reason))];
        var keepsQuorum = count.Value?.CouldSurviveLossOf(node) is true;
        var pinned = takeDown ? GuestMoves.PinnedBySnapshots(order, node, picture, now) : [];
        return new(
            node,
            seen?.PendingUpdates,
            seen?.RebootRequired,
            keepsQuorum && gates.All(gate => gate.Verdict is not GateVerdict.Never),
            count.Value?.OnlineWithout(node),
            gates,
            moves)
        {
            Targets = GuestMoves.Targets(node, moves ?? [], picture, now),
            PinnedBySnapshots = pinned is [] ? null : pinned,
            FallbackKernel = takeDown && order is { ByHand: false, RemoveKernel: null } ? seen?.KernelRunning : null,
            NeedsOnlyCeph = seen is { NeedsOnlyCeph: true } && CephSteps.AgentsKnowDaemons(picture),
            RebootReason = seen is { RebootRequired: true } ? seen.RebootReason : null,
        };
    }
}
