using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Fleet;

/// <summary>
/// Gives one answer for the clusters and machines of one silo; key: that silo's address. It reads <see cref="ShownClusters"/>, and asks
/// those that are not in there. So its answers are right wherever it and those grains are.
/// </summary>
[GrainInterfaceType("fleet-part")]
public interface IFleetPartGrain : IGrainWithStringKey
{
    /// <summary>Sums some clusters and machines.</summary>
    [Alias("Summary")]
    Task<FleetSummary> Summary(ClusterList part);

    /// <summary>Counts them for metrics. The release before lacks this method, and the next three.</summary>
    [Alias("Census")]
    Task<FleetCensus> Census(ClusterList part);

    /// <summary>Names the Proxmox VE clusters among them.</summary>
    [Alias("Briefs")]
    Task<BriefList> Briefs(ClusterList part);

    /// <summary>Their open vulnerabilities, for API processes of the previous release.</summary>
    [Alias("Holes")]
    Task<PackedHoles> Holes(ClusterList part);

    /// <summary>As <see cref="Linked"/>, but null when that still has this <see cref="VmList.Revision"/>.</summary>
    [Alias("LinkedSince")]
    Task<VmList?> LinkedSince(ClusterList part, string? revision);

    /// <summary>Sums their open vulnerabilities. The previous release lacks this method.</summary>
    [Alias("Findings")]
    Task<CompactFindings> Findings(ClusterList part);

    /// <inheritdoc cref="FindingSums.ForTotals"/>
    [Alias("HoleTotals")]
    Task<ClusterHoles> HoleTotals(ClusterList part);

    /// <inheritdoc cref="IClusterGrain.HasUnreadNode"/>
    [Alias("HasUnreadNode")]
    Task<bool> HasUnreadNode(ClusterList part);

    /// <summary>Lists the VMs of some clusters that have an agent inside.</summary>
    [Alias("Linked")]
    Task<VmList> Linked(ClusterList part);

    /// <summary>Answers a query over some clusters and machines.</summary>
    /// <param name="query">The query.</param>
    /// <param name="part">The clusters and machines.</param>
    /// <param name="vms">The VMs that those machines are inside. With a layout, the other parts are asked for them.</param>
    [Alias("List")]
    Task<PartPage> List(AgentQuery query, ClusterList part, VmList vms);

    /// <summary>Names, for each filter, the clusters and machines in which it selects anything.</summary>
    [Alias("Having")]
    Task<ClusterId[][]> Having(string[] filters, ClusterList part, VmList vms);
}

/// <summary>Many clusters and machines as one JSON document. In an array, each would travel as a document of its own.</summary>
/// <param name="Ids">Their ids.</param>
public sealed record ClusterList(IReadOnlyList<ClusterId> Ids)
{
    /// <summary>In place of ids: all that a silo has in this <see cref="FleetLayout"/>. An older silo would take it for none.</summary>
    public string? Layout { get; init; }
}

/// <summary>Many VMs that have an agent inside, as one JSON document.</summary>
/// <param name="All">The VMs.</param>
public sealed record VmList(IReadOnlyList<LinkedVm> All)
{
    /// <summary>A text that no other list has; null where none is needed.</summary>
    public string? Revision { get; init; }
}

/// <summary>Many clusters as one JSON document.</summary>
/// <param name="All">The clusters.</param>
public sealed record BriefList(IReadOnlyList<ClusterBrief> All);

/// <summary>A part's answer to a query.</summary>
/// <param name="Page">The answer.</param>
/// <param name="Homes">The cluster or machine of each of its rows.</param>
public sealed record PartPage(AgentPage Page, IReadOnlyList<ClusterId> Homes)
{
    /// <summary>With a layout: the <see cref="PlacedCluster.Place"/> of each of those.</summary>
    public IReadOnlyList<int>? Places { get; init; }
}
