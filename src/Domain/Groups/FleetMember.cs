using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Groups;

/// <summary>A host, guest or machine with its groups. A VM and the agent inside it are one member.</summary>
/// <param name="Target">The target that work goes to.</param>
/// <param name="Rows">Its row, then that of the VM around it.</param>
/// <param name="Groups">Its groups.</param>
public sealed record FleetMember(Target Target, IReadOnlyList<AgentRow> Rows, IReadOnlyList<string> Groups)
{
    /// <summary>Its name.</summary>
    public string Name => Target.Guest?.Name ?? Target.Node.Hostname ?? Target.Node.Name.Value;

    /// <summary>The cluster that it runs in, or the machine that it is.</summary>
    public ClusterId Home => Target.Machine?.Vm?.Cluster ?? Target.Cluster;

    /// <summary>True when it is in one of these clusters, or none is named.</summary>
    public bool IsIn(IReadOnlyList<ClusterId> clusters) => clusters is [] || clusters.Contains(Home) || clusters.Contains(Target.Cluster);

    /// <summary>Lists all members, without templates and deleted guests.</summary>
    public static IReadOnlyList<FleetMember> Of(Topology topology, GroupRules rules)
    {
        var machines = topology.Standalone.Where(machine => machine.Node.Agent is not null).ToArray();
        var withAgent = machines.Select(machine => machine.Vm?.Guest).ToHashSet();
        var targets = (
            from cluster in topology.Clusters
            from node in cluster.Nodes
            from guest in (node.Guests ?? []).Where(guest => guest is { Template: false, DeletedAt: null }).Prepend(null)
            where guest is not null || node.Agent is not null
            select new Target(cluster.Id, cluster.Name, node, guest)).ToLookup(target => withAgent.Contains(target.Id));
        var around = targets[true].ToLookup(vm => vm.Id);
        return
        [
            .. from target in targets[false].Concat(machines.Select(one => new Target(one.Id, one.Node.Name.Value, one.Node, null, one)))
               let rows = around[target.Machine?.Vm?.Guest ?? string.Empty].Prepend(target).Select(one => AgentRow.Of(one)!).ToArray()
               select new FleetMember(target, rows, rules.Of(rows)),
        ];
    }
}
