using System.Collections.Concurrent;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Groups;

/// <summary>All <see cref="GuestSettings"/>, prepared for questions about many machines. Any thread may ask.</summary>
/// <param name="scopes">The settings by scope.</param>
/// <param name="groups">All groups.</param>
public sealed class GuestRules(IReadOnlyDictionary<string, GuestSettings> scopes, IReadOnlyList<Group> groups) : IViewAccess
{
    // Most guests have no scope of their own, and share their answer with all that are in the same groups.
    private readonly ConcurrentDictionary<(string Groups, bool HasGuestAgent), GuestAccess?> shared = [];

    /// <summary>The settings by scope.</summary>
    public IReadOnlyDictionary<string, GuestSettings> Scopes => scopes;

    /// <summary>The groups that have settings. No other is looked at.</summary>
    public GroupRules Groups => field ??= new([.. groups.Where(group => scopes.ContainsKey(ProtectionScopes.Group + group.Name))]);

    /// <inheritdoc/>
    public GuestAccess? Of(ClusterId cluster, string clusterName, NodeView node, GuestView? guest) =>
        Around([]).Of(cluster, clusterName, node, guest);

    /// <summary>The same rules for a machine that may be inside a VM.</summary>
    /// <param name="vms">The VMs that say they are this machine's.</param>
    public IViewAccess Around(IReadOnlyList<Target> vms) => new Inside(this, vms);

    /// <summary>Names those groups of a target that have settings.</summary>
    /// <param name="target">A guest or machine.</param>
    /// <param name="around">The VM that a machine is inside; null for none.</param>
    public string[] GroupsOf(Target target, Target? around = null)
    {
        if (Groups.All is [])
        {
            return [];
        }

        return around is null ? Groups.Of(AgentRow.Of(target)!) : Groups.Of(AgentRow.Of(target)!, AgentRow.Of(around)!);
    }

    private GuestAccess? Of(Target target, Target? around)
    {
        if (target.Guest is { DeletedAt: not null })
        {
            return null;
        }

        var names = GroupsOf(target, around);
        if (target.Guest is { AgentlessVm: true } || GuestScopes.Own(target).Any(scopes.ContainsKey))
        {
            return GuestScopes.AccessOf(scopes, target, names);
        }

        var key = (string.Join('\n', names), target.Guest is { Type: GuestType.Qemu, Agent: null });
        if (!shared.TryGetValue(key, out var access))
        {
            shared[key] = access = GuestScopes.AccessOf(scopes, target, names);
        }

        return access;
    }

    private sealed class Inside(GuestRules rules, IReadOnlyList<Target> vms) : IViewAccess
    {
        public GuestAccess? Of(ClusterId cluster, string clusterName, NodeView node, GuestView? guest)
        {
            if (guest is not null)
            {
                return rules.Of(new(cluster, clusterName, node, guest), around: null);
            }

            var machine = TopologyView.Machine(cluster, node, [.. vms.Select(Linked)]);
            return rules.Of(new(cluster, clusterName, node, null, machine), vms is [var vm] ? vm : null);
        }

        private static LinkedVm Linked(Target vm) =>
            new(vm.Guest!.Agent!.Value, vm.Guest.Id, vm.Guest.Vmid, vm.Cluster, vm.ClusterName, vm.Node.Name, vm.Node.Agent);
    }
}
