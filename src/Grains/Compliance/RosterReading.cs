using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;

namespace NannyOrleans.Grains.Compliance;

/// <summary>Reads the fleet as rosters.</summary>
internal static class RosterReading
{
    /// <summary>Each cluster and machine outside Proxmox VE with its roster, which is made when its turn comes.</summary>
    public static async Task<IEnumerable<(ClusterView Cluster, Roster Roster)>> ReadRosters(
        this IGrainFactory grains, Sight sight, DateTimeOffset now)
    {
        var (topology, rules, settings) = (await grains.ReadTopology(Sight.All), await grains.ReadGroups(), await grains.Alerting().Get());
        var exceptions = (await grains.GetGrain<IPackageExceptionsGrain>(0).All()).ToLookup(one => one.Target.Cluster);
        var machines = await Task.WhenAll(topology.Standalone.Select(one => grains.GetGrain<IClusterGrain>(one.Id.Value).View([])));
        var groups = (rules.All is [] ? [] : FleetMember.Of(topology, rules)).ToLookup(one => one.Target.Id, one => one.Groups);
        return topology.Clusters.Concat(machines).DistinctBy(one => one.Id).Where(one => sight.Sees(one.Id))
            .Select(one => (one, Roster.Of(one, id => groups[id].FirstOrDefault() ?? [], rules, exceptions[one.Id], settings, now)));
    }
}
