using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// A cluster's nodes and guests in memory, shared by the parts of its grain. Queries interleave, so any property can change at an await.
/// </summary>
internal sealed class ClusterTopology(ClusterId id, TimeProvider clock)
{
    public ClusterId Id => id;

    public string Name => Index.Stored.Name ?? id.Value;

    /// <summary>The stored state and the nodes' latest reports. Change the stored part only with <see cref="ClusterStore"/>.</summary>
    public ClusterIndex Index { get; set; } = new() { Stored = new() };

    /// <summary>The agents that may be inside the cluster's VMs, as the last query passed them.</summary>
    public IReadOnlyList<MachineLink> Machines { get; set; } = [];

    /// <summary>The cache of the nodes' views.</summary>
    public ShownNodes Views { get; } = new();

    /// <summary>The current hour. Verdicts and lists both use it, so that they become outdated at the same moment.</summary>
    public DateTimeOffset Hour => Freshness.HourOf(clock.GetUtcNow());

    public Member? FindMember(NodeName node) => Index.Stored.Nodes.FirstOrDefault(member => member.Node == node);

    public NodeView ShowNode(Member member, DateTimeOffset now) => Views.One(id, Index, Machines, member, now);

    public IReadOnlyList<NodeView> ShowNodes() => Views.Of(id, Index, Machines, clock.GetUtcNow()).Views;

    public IEnumerable<AgentRow> ListRows() => Views.Of(id, Index, Machines, clock.GetUtcNow()).Rows;
}
