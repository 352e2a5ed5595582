using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Vulnerabilities;

/// <summary>
/// Finds the VMs whose own agent a reader may not see. Their clusters leave them to that agent, so no answer would have them.
/// </summary>
internal static class HiddenVms
{
    public const string Reason = "It has an agent of its own, which your role may not see. Ask an administrator for that role.";

    /// <summary>Lists those of some clusters.</summary>
    public static async Task<UnknownMachine[]> Of(ClusterId[] part, ClusterScope clusterScope, IGrainFactory grains)
    {
        ClusterId[] clusters = [.. part.Where(id => !id.IsMachine)];
        var related = clusters is [] || clusterScope == ClusterScope.All ? [] : await grains.Links().WithRelated(clusters);
        var hidden = related.Where(id => id.IsMachine && !clusterScope.Sees(id)).ToArray();
        if (hidden is [])
        {
            return [];
        }

        var topology = await grains.ReadRelated(hidden);
        var agents = topology.Standalone.Where(machine => !clusterScope.Sees(machine.Id)).Select(machine => machine.Node.Agent).ToHashSet();
        var vms =
            from cluster in topology.Clusters
            where clusters.Contains(cluster.Id)
            from node in cluster.Nodes
            from guest in node.Guests ?? []
            where guest.Agent is not null && agents.Contains(guest.Agent)
            select new UnknownMachine(new(guest.Id, guest.Name, cluster.Id, IsHost: false), Reason);
        return [.. vms];
    }
}
