using System.Collections.Concurrent;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// The clusters and machines of one silo as they were last shown, so that a list of a large fleet need not ask each. A cluster takes its
/// entry away with every change but a new measurement, and while a part of what it shows could not be read.
/// </summary>
public sealed class ShownClusters
{
    private readonly ConcurrentDictionary<ClusterId, ShownCluster> all = new();

    /// <summary>True once somebody reads from here. In a small fleet nobody does, and no cluster works ahead.</summary>
    internal bool IsRead { get; private set; }

    /// <summary>Gives a cluster as it is now, except for measurements. Null when it has to be asked.</summary>
    internal ShownCluster? Find(ClusterId cluster, IReadOnlyList<MachineLink> links, DateTimeOffset hour)
    {
        IsRead = true;
        return Standing(cluster, links, hour);
    }

    /// <summary>The same for the cluster itself, which is no reader.</summary>
    internal ShownCluster? Standing(ClusterId cluster, IReadOnlyList<MachineLink> links, DateTimeOffset hour) =>
        all.TryGetValue(cluster, out var shown) && shown.IsFor(links, hour) ? shown : null;

    /// <summary>True when a cluster is on this silo, and has read all its nodes.</summary>
    internal bool Has(ClusterId cluster) => all.ContainsKey(cluster);

    internal void Add(ShownCluster shown) => all[shown.View.Id] = shown;

    /// <summary>Takes a cluster's entry away. False when it had none.</summary>
    internal bool Remove(ClusterId cluster) => all.TryRemove(cluster, out _);
}

/// <summary>One cluster or machine at one moment, with what is made of it when somebody asks.</summary>
/// <param name="view">The cluster.</param>
/// <param name="rows">Its hosts and guests.</param>
/// <param name="links">The agents that were taken to be inside its VMs.</param>
/// <param name="hour">The hour by which it was judged.</param>
internal sealed class ShownCluster(ClusterView view, IEnumerable<AgentRow> rows, IReadOnlyList<MachineLink> links, DateTimeOffset hour)
{
    private MachineRows? asMachine;

    public ClusterView View => view;

    public IReadOnlyList<MachineLink> Links => links;

    /// <summary>Its VMs that have an agent inside.</summary>
    public LinkedVm[] Vms => field ??= [.. LinkedVm.In(view.Id, view.Name, view.Nodes)];

    /// <summary>The vulnerabilities of each machine. Null where the cluster had to be asked for its view.</summary>
    public (MachineName Name, MachineFindings Holes)[]? Findings { get; init; }

    private AgentRow[] OwnRows => field ??= [.. rows];

    public bool IsFor(IReadOnlyList<MachineLink> otherLinks, DateTimeOffset otherHour) =>
        hour == otherHour && links.Count == otherLinks.Count && (links.Count is 0 || links.SequenceEqual(otherLinks));

    /// <summary>Gives its rows. That of a machine names the VM around it.</summary>
    public AgentRow[] Rows(ILookup<AgentId, LinkedVm> vms)
    {
        if (!view.Id.IsMachine)
        {
            return OwnRows;
        }

        var known = asMachine;
        if (known?.Vms != vms)
        {
            known = new(vms, [.. view.Nodes.Select(node => MachineRow.Of(TopologyView.Machine(view.Id, node, vms)))]);
            asMachine = known;
        }

        return known.Rows;
    }

    private sealed record MachineRows(ILookup<AgentId, LinkedVm> Vms, AgentRow[] Rows);
}
