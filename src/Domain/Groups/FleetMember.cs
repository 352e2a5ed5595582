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
    public string Name => NameOf(Target);

    /// <summary>The cluster that it runs in, or the machine that it is.</summary>
    public ClusterId Home => Target.Machine?.Vm?.Cluster ?? Target.Cluster;

    /// <summary>The VM that a machine is inside; null for others.</summary>
    public Target? Around { get; init; }

    /// <summary>The container or VM that it is, as its host has it; null when it is none.</summary>
    public Target? Guest => Target.Guest is null ? Around : Target;

    /// <summary>True when it is in one of these clusters, or none is named.</summary>
    public bool IsIn(IReadOnlyList<ClusterId> clusters) => clusters is [] || clusters.Contains(Home) || clusters.Contains(Target.Cluster);

    /// <summary>What people call a host, guest or machine.</summary>
    public static string NameOf(Target target) => target.Guest?.Name ?? target.Node.Hostname ?? target.Node.Name.Value;

    /// <summary>Lists all members, without templates, deleted guests and those that a restored one has replaced.</summary>
    public static IReadOnlyList<FleetMember> Of(Topology topology, GroupRules rules)
    {
        var machines = topology.Standalone.Where(machine => machine.Node.Agent is not null).ToArray();
        var vmsWithAgent = machines.Select(machine => machine.Vm?.Guest).ToHashSet();
        var vms = new Dictionary<string, Target>();
        var members = new List<FleetMember>();
        foreach (var target in topology.Clusters.SelectMany(HostsAndGuests))
        {
            if (vmsWithAgent.Contains(target.Id))
            {
                vms[target.Id] = target;
            }
            else
            {
                var row = AgentRow.Of(target)!;
                members.Add(new(target, [row], rules.Of(row)));
            }
        }

        foreach (var machine in machines)
        {
            var target = new Target(machine.Id, machine.Node.Name.Value, machine.Node, null, machine);
            List<AgentRow> rows = [AgentRow.Of(target)!];
            Target? around = null;
            if (machine.Vm is { } vm && vms.TryGetValue(vm.Guest, out around))
            {
                rows.Add(AgentRow.Of(around)!);
            }

            members.Add(new(target, rows, rules.Of(rows)) { Around = around });
        }

        return members;
    }

    private static IEnumerable<Target> HostsAndGuests(ClusterView cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            if (node.Agent is not null)
            {
                yield return new(cluster.Id, cluster.Name, node, null);
            }

            foreach (var guest in (node.Guests ?? []).Where(guest => guest is { Template: false, DeletedAt: null, ReplacedBy: null }))
            {
                yield return new(cluster.Id, cluster.Name, node, guest);
            }
        }
    }
}
