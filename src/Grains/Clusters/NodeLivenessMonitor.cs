using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Tracks when a cluster's nodes last reported, and announces when one falls silent or its report becomes outdated.</summary>
internal sealed class NodeLivenessMonitor(
    ClusterTopology topology, ClusterChangeNotifier notifier, IGrainBase activation, IGrainFactory grains, TimeProvider clock)
{
    // A report is still current at the exact moment of its expiry, so the timer fires just after it.
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<NodeName, (Freshness Freshness, bool IsOld)> announced = [];
    private readonly Dictionary<NodeName, string> troubles = [];
    private readonly Dictionary<NodeName, DateTimeOffset> queriedAboutSilence = [];
    private IGrainTimer? expiryTimer;
    private DateTimeOffset nextExpiry = DateTimeOffset.MaxValue;

    private ClusterIndex Index => topology.Index;

    public void RecordMetrics(NodeName node, NodeMetrics metrics)
    {
        if (!SampleStates.AreSame(Index.Known.GetValueOrDefault(node)?.Metrics, metrics))
        {
            notifier.InvalidateView();
        }

        topology.Index = Index.RecordMetrics(node, metrics, clock.GetUtcNow());
        Refresh(node);
    }

    public void RecordContact(NodeName node)
    {
        topology.Index = Index.RecordContact(node, clock.GetUtcNow());
        Refresh(node);
    }

    /// <summary>Evaluates a node again after a message from it.</summary>
    public void Refresh(NodeName node)
    {
        notifier.NotifyMetrics(node);
        if (topology.FindMember(node) is { } member)
        {
            Evaluate(member, clock.GetUtcNow());
        }
    }

    /// <summary>
    /// Queries the nodes that claim the same guest as <paramref name="reporter"/>. Only their next reports distinguish a migration from
    /// two guests with one number, and those could be minutes away.
    /// </summary>
    public void QueryOverlappingNodes(NodeName reporter)
    {
        var awaited = Index.Overlaps.Where(overlap => overlap.Last == reporter).Select(overlap => overlap.Awaited).Distinct();
        foreach (var other in awaited.Where(other => Index.Known[other].IsOnline(clock.GetUtcNow())))
        {
            RequestHostReport(other);
        }
    }

    // A report expires without any event, yet the node's view changes, so a timer is needed.
    private void Evaluate(Member member, DateTimeOffset now)
    {
        var freshness = Freshness.Of(Index, member, now);
        var known = Index.Known.GetValueOrDefault(member.Node) ?? NodeKnown.Nothing;
        var isOld = known.IsOld(known.Inventory?.ReceivedAt, now);
        if (!announced.TryGetValue(member.Node, out var before) || before != (freshness, isOld))
        {
            announced[member.Node] = (freshness, isOld);
            notifier.NotifyChanged(member.Node);
            if (before.Freshness.Online && !freshness.Online)
            {
                QueryPeers(member, now);
            }
        }

        RequestAlertSearchIfChanged(member.Node, freshness.Online);
        if (known.NextOldAfter(now) is { } expiry && expiry < nextExpiry)
        {
            nextExpiry = expiry;
            expiryTimer?.Dispose();
            expiryTimer = activation.RegisterGrainTimer(EvaluateAll, expiry - now + ExpiryMargin, Timeout.InfiniteTimeSpan);
        }
    }

    // The other nodes can see whether the host is down or only its agent, but their last reports may be minutes old.
    private void QueryPeers(Member silent, DateTimeOffset now)
    {
        // An answer from the last third of this silence already covers it. That limits the queries of an overloaded server, to which all
        // nodes seem silent, one after the other.
        var lastThird = now - (now - Index.Known.GetValueOrDefault(silent.Node)?.HeardAt) / NodeKnown.MissedIntervals;
        foreach (var peer in Index.Stored.Nodes.Select(member => member.Node))
        {
            if (peer == silent.Node || Index.Known.GetValueOrDefault(peer)?.IsOnline(now) is not true)
            {
                continue;
            }

            if (queriedAboutSilence.TryGetValue(peer, out var queriedAt) && lastThird < queriedAt && queriedAt <= now)
            {
                continue;
            }

            queriedAboutSilence[peer] = now;
            RequestHostReport(peer);
        }
    }

    // This only makes alerts quicker. If the request is lost, the cluster is searched at its usual time.
    private void RequestAlertSearchIfChanged(NodeName node, bool isOnline)
    {
        var mark = NodeTroubles.MarkOf(Index, Index.Known.GetValueOrDefault(node) ?? NodeKnown.Nothing, isOnline);
        if (troubles.GetValueOrDefault(node) != mark)
        {
            grains.GetGrain<ISearchRequests>(0).SearchSoon(topology.Id).Ignore();
        }

        troubles[node] = mark;
    }

    private Task EvaluateAll()
    {
        nextExpiry = DateTimeOffset.MaxValue;
        foreach (var member in Index.Stored.Nodes)
        {
            Evaluate(member, clock.GetUtcNow());
        }

        return Task.CompletedTask;
    }

    // Not awaited, because a busy node must not block its cluster.
    private void RequestHostReport(NodeName node) =>
        grains.GetGrain<INodeGrain>(new NodeKey(topology.Id, node).ToString()).Discover(new(null) { HostOnly = true }).Ignore();
}
