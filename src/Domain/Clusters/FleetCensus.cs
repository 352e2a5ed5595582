using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Counts nodes, clusters and verdicts, for metrics.</summary>
/// <param name="Nodes">The nodes of all that could be asked.</param>
/// <param name="Quorums">The clusters by one of <see cref="QuorumStates"/>.</param>
/// <param name="Verdicts">The verdicts; null when one could not be asked.</param>
public sealed record FleetCensus(NodeCounts Nodes, IReadOnlyDictionary<string, int> Quorums, VerdictCounts? Verdicts)
{
    /// <summary>The words for a cluster's quorum.</summary>
    public static IReadOnlyList<string> QuorumStates { get; } = ["quorate", "lost", "standalone", "unknown"];

    /// <summary>Counts clusters and machines. One without an overview could not be asked.</summary>
    public static FleetCensus Of(IReadOnlyList<(ClusterId Id, ClusterOverview? Overview)> all) => new(
        SumOfNodes([.. all.Select(one => one.Overview?.NodeCount).OfType<NodeCounts>()]),
        all.Where(one => !one.Id.IsMachine).CountBy(one => QuorumOf(one.Overview)).ToDictionary(),
        VerdictCounts.Sum(all.Select(one => one.Overview?.Verdicts)));

    /// <summary>The sum of parts of the fleet.</summary>
    public static FleetCensus Sum(IReadOnlyList<FleetCensus> parts) => new(
        SumOfNodes([.. parts.Select(part => part.Nodes)]),
        QuorumStates.ToDictionary(state => state, state => parts.Sum(part => part.Quorums.GetValueOrDefault(state))),
        VerdictCounts.Sum(parts.Select(part => part.Verdicts)));

    private static NodeCounts SumOfNodes(NodeCounts[] all) => new(
        all.Sum(nodes => nodes.Total), all.Sum(nodes => nodes.Online), all.Sum(nodes => nodes.Offline), all.Sum(nodes => nodes.Maintenance),
        all.Sum(nodes => nodes.NoAgent));

    private static string QuorumOf(ClusterOverview? cluster) => cluster switch
    {
        { Clustered: false } => "standalone",
        { Quorate: true } => "quorate",
        { Quorate: false } => "lost",
        _ => "unknown",
    };
}
