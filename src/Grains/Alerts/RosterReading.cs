using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Reads clusters as rosters, each by itself.</summary>
internal static class RosterReading
{
    private const int AtOnce = 50;

    /// <summary>The roster of each cluster and machine outside Proxmox VE that somebody sees.</summary>
    public static async Task<IReadOnlyList<Roster>> ReadRosters(this IGrainFactory grains, ClusterScope clusterScope, DateTimeOffset now)
    {
        var rules = await grains.ReadGroups();
        var settings = await grains.Alerting().Get();
        var exceptions = await grains.GetGrain<IPackageExceptionsGrain>(0).All();
        var holds = exceptions.ToLookup(hold => hold.Target.Cluster);
        var seen = await grains.SeenClusters(clusterScope);
        var rosters = new List<Roster>();
        foreach (var clusters in seen.Chunk(AtOnce))
        {
            rosters.AddRange(await Task.WhenAll(clusters.Select(Read)));
        }

        return rosters;

        async Task<Roster> Read(ClusterId id)
        {
            var cluster = await grains.ReadView(id);
            return await grains.ReadRoster(cluster, rules, holds[id], settings, now);
        }
    }

    /// <summary>The roster of one cluster or machine.</summary>
    public static async Task<Roster> ReadRoster(
        this IGrainFactory grains, ClusterView cluster, GroupRules rules, IEnumerable<ExceptionRecord> holds, AlertSettings settings,
        DateTimeOffset now)
    {
        var groups = await grains.GroupsIn(cluster, rules);
        cluster = await grains.ApplyPolicyOfVm(cluster);
        var roster = Roster.Of(cluster, id => groups.GetValueOrDefault(id, []), rules, holds, settings.AllowedDays, now);
        return roster.WithExploitedDays(settings.ExploitedDays);
    }

    // A machine's own grain does not know that the VM around it is ignored.
    private static async Task<ClusterView> ApplyPolicyOfVm(this IGrainFactory grains, ClusterView cluster)
    {
        if (!cluster.Id.IsMachine || cluster.Nodes is not [{ Agent: { } agent, Host.SmbiosUuid: not null } node]
            || await grains.Find(agent.Value, ClusterScope.All) is not [{ Policy: UpdatePolicy.Ignored }])
        {
            return cluster;
        }

        return cluster with { Nodes = [ViewVerdicts.Ignore(node)] };
    }

    private static async Task<Dictionary<string, IReadOnlyList<string>>> GroupsIn(
        this IGrainFactory grains, ClusterView cluster, GroupRules rules)
    {
        if (rules.All is [])
        {
            return [];
        }

        if (!cluster.Id.IsMachine)
        {
            var members = FleetMember.Of(new([cluster], []), rules).DistinctBy(member => member.Target.Id);
            return members.ToDictionary(member => member.Target.Id, member => member.Groups);
        }

        // A machine is also in the groups of the VM around it.
        var groups = new Dictionary<string, IReadOnlyList<string>>();
        if (cluster.Nodes is not [var node] || node.Agent is not { } agent)
        {
            return groups;
        }

        var found = await grains.Find(agent.Value, ClusterScope.All);
        if (found is [var machine])
        {
            groups[machine.Id] = await grains.GroupsOf(rules, machine);
        }

        return groups;
    }
}
