using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>What links one cluster, or machine outside Proxmox VE, to others. It changes seldom.</summary>
/// <param name="Cluster">The cluster or machine.</param>
/// <param name="Agents">Its agents; a machine's with the SMBIOS uuid that it reads.</param>
/// <param name="VmUuids">The SMBIOS uuids of its VMs.</param>
/// <param name="NamedAgents">The agents that people have said to be inside its VMs.</param>
public sealed record ClusterLinks(
    ClusterId Cluster, IReadOnlyList<MachineLink> Agents, IReadOnlyList<string> VmUuids, IReadOnlyList<AgentId> NamedAgents)
{
    /// <summary>Where its nodes that have an agent have last said that its QDevice is; empty without one.</summary>
    public IReadOnlyList<string> QDeviceHosts { get; init; } = [];

    /// <summary>What tells its nodes from others.</summary>
    public IReadOnlyList<NodeMarks> Marks { get; init; } = [];

    /// <summary>The address of the silo that answered; null from one of an earlier release. It only makes reading faster.</summary>
    public string? Silo { get; init; }

    /// <summary>Reads them from a cluster's index.</summary>
    public static ClusterLinks Of(ClusterId cluster, ClusterIndex index)
    {
        var agents = new List<MachineLink>();
        foreach (var member in index.Stored.Nodes.Where(member => member.Agent is not null))
        {
            var host = index.Known.GetValueOrDefault(member.Node)?.Inventory?.Report?.Host;
            agents.Add(new(member.Agent!.Value, cluster.IsMachine ? host?.SmbiosUuid : null));
        }

        var uuids = index.Guests.Values.SelectMany(guests => guests).Select(guest => guest.Seen.SmbiosUuid).OfType<string>();
        var named = index.Stored.Guests.Select(note => note.Annotation?.Agent).OfType<AgentId>();
        var marks = new List<NodeMarks>();
        var devices = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var member in index.Stored.Nodes)
        {
            if (index.Known.GetValueOrDefault(member.Node)?.Inventory?.Report is not { } report)
            {
                continue;
            }

            marks.Add(NodeMarks.Of(new(cluster, member.Node), member.Agent, report));
            if (member.Agent is not null && report.Cluster?.QDevice?.Host is { Length: > 0 } device)
            {
                devices.Add(device);
            }
        }

        return new(cluster, agents, [.. uuids.Order(StringComparer.Ordinal)], [.. named]) { QDeviceHosts = [.. devices], Marks = marks };
    }

    /// <summary>True when both say the same.</summary>
    public bool IsSameAs(ClusterLinks other) =>
        Agents.SequenceEqual(other.Agents) && VmUuids.SequenceEqual(other.VmUuids) && NamedAgents.SequenceEqual(other.NamedAgents)
        && QDeviceHosts.SequenceEqual(other.QDeviceHosts)
        && Marks.Count == other.Marks.Count && Marks.Zip(other.Marks).All(pair => pair.First.IsSameAs(pair.Second));
}

/// <summary>The agents that may be inside the VMs of one cluster. <see cref="VmAgents"/> decides which of them are.</summary>
/// <param name="Links">The agents.</param>
public sealed record LinkedMachines(IReadOnlyList<MachineLink> Links);

/// <summary>Says which clusters and machines have to be asked about one of them.</summary>
public sealed class FleetLinks
{
    private static readonly LinkedMachines None = new([]);

    private readonly Dictionary<AgentId, ClusterId> homes = [];
    private readonly Dictionary<ClusterId, LinkedMachines> inside = [];
    private readonly ILookup<ClusterId, ClusterId> around;

    /// <summary>Joins the links of all clusters and machines.</summary>
    public FleetLinks(IReadOnlyCollection<ClusterLinks> all)
    {
        foreach (var cluster in all)
        {
            foreach (var link in cluster.Agents)
            {
                homes[link.Agent] = cluster.Cluster;
            }
        }

        var machines = all.Where(cluster => cluster.Cluster.IsMachine).SelectMany(machine => machine.Agents).ToArray();
        var byUuid = machines.ToLookup(machine => machine.SmbiosUuid, StringComparer.OrdinalIgnoreCase);
        var byAgent = machines.ToLookup(machine => machine.Agent);
        foreach (var cluster in all.Where(cluster => !cluster.Cluster.IsMachine))
        {
            var links = cluster.VmUuids.SelectMany(uuid => byUuid[uuid]).Union(cluster.NamedAgents.SelectMany(agent => byAgent[agent]));
            inside[cluster.Cluster] = new([.. links]);
        }

        around = inside.SelectMany(cluster => cluster.Value.Links, (cluster, link) => (Machine: homes[link.Agent], Cluster: cluster.Key))
            .ToLookup(pair => pair.Machine, pair => pair.Cluster);
    }

    /// <summary>Finds the cluster or machine of an agent; null when it has none.</summary>
    public ClusterId? HomeOf(AgentId agent) => homes.TryGetValue(agent, out var home) ? home : null;

    /// <summary>Lists the agents that may be inside a cluster's VMs.</summary>
    public LinkedMachines Inside(ClusterId cluster) => inside.GetValueOrDefault(cluster, None);

    /// <summary>Adds the machines that may be inside these clusters, then the clusters that any of the machines may be in.</summary>
    public IReadOnlyList<ClusterId> WithRelated(IReadOnlyList<ClusterId> clusters)
    {
        var withMachines =
            clusters.Union(clusters.SelectMany(cluster => Inside(cluster).Links).Select(link => homes[link.Agent])).ToArray();
        return [.. withMachines.Union(withMachines.SelectMany(machine => around[machine]))];
    }
}
