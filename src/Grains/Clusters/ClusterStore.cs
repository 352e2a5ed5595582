using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Loads a cluster's index from the inventories that its nodes have stored, and stores changes to it.</summary>
internal sealed partial class ClusterStore(
    IPersistentState<ClusterState> stored,
    ClusterTopology topology,
    ClusterChangeNotifier notifier,
    FleetLinkNotifier fleetLinks,
    IGrainBase activation,
    IGrainFactory grains,
    TimeProvider clock,
    ILogger logger)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(30);

    private readonly HashSet<NodeName> unread = [];
    private readonly HashSet<NodeName> forgotten = [];
    private Task loading = Task.CompletedTask;
    private DateTimeOffset retryAt;

    public bool HasUnreadNode => unread.Count > 0;

    /// <summary>Creates the index from the stored state. <see cref="Load"/> adds the nodes' inventories later.</summary>
    public void Initialize(CheckRhythm? rhythm)
    {
        // A check's result stays valid for a day after the next check is due, because that check may fail.
        topology.Index = new()
        {
            Stored = stored.State,
            LooksForUpdates = rhythm is not null,
            UpdatesStandFor = rhythm is null ? UpdateStatuses.UsuallyStandsFor : rhythm.Every + TimeSpan.FromDays(1),
        };
        unread.UnionWith(stored.State.Nodes.Select(member => member.Node));
    }

    /// <summary>
    /// Reads the nodes' inventories, once after each activation. This can't be part of the activation, which would time out on a node that
    /// waits for its silo. A node that can't be read is shown as silent and retried later, so that it doesn't hide the others.
    /// </summary>
    public Task Load()
    {
        if (!HasUnreadNode)
        {
            return Task.CompletedTask;
        }

        if (!loading.IsCompleted)
        {
            return loading;
        }

        if (clock.GetUtcNow() < retryAt)
        {
            return Task.CompletedTask;
        }

        loading = LoadUnreadNodes();
        return loading;
    }

    /// <summary>Stores a change before applying it in memory, so that the views never show more than a restart would.</summary>
    /// <param name="change">The change. It runs a second time if an interleaved query has loaded more nodes during the write.</param>
    /// <param name="node">The node to name in the announcement, if the change concerns only one.</param>
    public async Task<Refusal?> Apply(Func<ClusterIndex, Outcome<ClusterIndex>> change, NodeName? node = null)
    {
        var before = topology.Index;
        var outcome = change(before);
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        if (ReferenceEquals(outcome.Value, before))
        {
            return null;
        }

        // This comes first because only the cluster's copy shows that a guest's ledger belongs to an earlier guest with the same number.
        await Task.WhenAll(before.LedgersDroppedIn(outcome.Value).Select(ForgetLedger));
        try
        {
            await stored.Replace(outcome.Value.Stored, activation);
            var next = outcome.Value;
            if (!ReferenceEquals(topology.Index, before) && change(topology.Index) is { IsRefused: false } repeated)
            {
                next = repeated.Value with { Stored = outcome.Value.Stored };
            }

            topology.Index = next;
        }
        finally
        {
            notifier.NotifyChanged(node); // A write that failed may still have landed.
        }

        await fleetLinks.NotifyIfChanged();
        return null;
    }

    public async Task Enrol(NodeName node, Enrolment enrolment)
    {
        await Apply(index => index.Enrol(node, enrolment), node);
        forgotten.Remove(node);
    }

    public async Task ForgetNode(NodeName node)
    {
        await Apply(index => index.Without(node));
        unread.Remove(node);
        forgotten.Add(node);
    }

    /// <summary>True for a node that this activation has removed. A report that was still in transit must not bring it back.</summary>
    public bool IsForgotten(NodeName node) => forgotten.Contains(node);

    public async Task RecordInventory(NodeName node, NodeInventory inventory)
    {
        var before = topology.Index;
        var recorded = Record(before);
        var follower = new GuestSettingsFollower(topology.Id, grains, clock);
        var withSettings = await follower.ListWithSettings(recorded.Changes.Replacements);
        if (withSettings.Length > 0)
        {
            // This comes first, because after the reset nothing shows that there were any.
            await Apply(index => withSettings.Aggregate(index, IdentityNotes.RecordLostSettings), node);
        }

        await follower.Follow(recorded.Changes, withSettings);
        await Apply(index => ReferenceEquals(index, before) ? recorded : Record(index), node);
        unread.Remove(node); // Any earlier, and an interleaved query would see neither this inventory nor the stored one.

        ClusterIndex Record(ClusterIndex index) => index.RecordInventory(node, inventory, remembered: false, clock.GetUtcNow());
    }

    /// <summary>Creates the refusal for a guest that is not in the index, which an unread node may still have.</summary>
    public Refusal RefuseUnknownGuest(Vmid vmid)
    {
        if (!HasUnreadNode)
        {
            return new("unknown-guest", "No host has reported this guest.");
        }

        var nodes = string.Join(", ", unread.OrderBy(node => node.Value, StringComparer.Ordinal));
        return new(
            "node-unread",
            $"What {nodes} reported can't be read at the moment, and no other host has guest {vmid}. Try again in a minute.");
    }

    private async Task LoadUnreadNodes()
    {
        var answers = await Task.WhenAll(unread.ToArray().Select(async node => (Node: node, Inventory: await ReadInventory(node))));
        var oldestFirst = answers.Where(answer => answer.Inventory is not null).OrderBy(answer => answer.Inventory!.ReceivedAt);
        foreach (var (node, inventory) in oldestFirst)
        {
            if (unread.Remove(node) && inventory!.Report is not null)
            {
                var index = topology.Index;
                topology.Index = index.RecordInventory(node, inventory, remembered: true, clock.GetUtcNow()) with { Stored = index.Stored };
            }
        }

        retryAt = clock.GetUtcNow() + RetryAfter;
        notifier.NotifyChanged(); // Earlier readers have seen these nodes as silent.
        await fleetLinks.NotifyIfChanged();
    }

    private async Task<NodeInventory?> ReadInventory(NodeName node)
    {
        var timeout = retryAt == default ? ClusterReadLimits.FirstTimeout : ClusterReadLimits.Timeout;
        try
        {
            return await grains.GetGrain<INodeGrain>(new NodeKey(topology.Id, node).ToString()).Inventory().WaitAsync(timeout, clock);
        }
        catch (Exception failure)
        {
            LogNotRead(logger, topology.Id.Value, node, failure.Message);
            return null;
        }
    }

    private Task ForgetLedger(Vmid vmid) => grains.GetGrain<IGuestGrain>(new GuestKey(topology.Id, vmid).ToString()).Forget();

    [LoggerMessage(1201, LogLevel.Warning, "Cluster {Cluster}: what node {Node} has reported can't be read: {Reason}",
        EventName = "NotRead")]
    private static partial void LogNotRead(ILogger logger, string cluster, NodeName node, string reason);
}
