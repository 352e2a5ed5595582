using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Fleet;

/// <summary>Asks clusters and machines for their vulnerabilities. When one fails, this throws: a part is no answer.</summary>
public static class FindingReading
{
    /// <summary>The open vulnerabilities of each.</summary>
    public static Task<ClusterHoles[]> SumHoles(this IGrainFactory grains, IReadOnlyList<ClusterId> part) =>
        grains.AskEach(part, (_, cluster, links) => cluster.SumHoles(links));

    /// <summary>The open vulnerabilities of all that somebody sees, in any number of parts.</summary>
    public static async Task<ClusterHoles[]> SumHoles(this IGrainFactory grains, ClusterScope clusterScope)
    {
        if (await FleetParts.OfAll(grains, clusterScope) is { } whole)
        {
            return await whole.Holes();
        }

        var seen = await grains.SeenClusters(clusterScope);
        if (await FleetParts.Of(grains, seen) is { } parts && await grains.AreAllSilosUpgraded())
        {
            return await parts.Holes();
        }

        return await grains.SumHoles(seen);
    }

    /// <summary>How each stands with one number.</summary>
    public static Task<CveAnswers[]> FindCve(this IGrainFactory grains, CveQuery query, IReadOnlyList<ClusterId> part) =>
        grains.AskEach(part, (_, cluster, links) => cluster.FindCve(query, links));

    /// <summary>Names the feeds of the distributions that the fleet has.</summary>
    public static async Task<string[]> NeededFeeds(this IGrainFactory grains)
    {
        var all = await grains.GetGrain<IFleetGrain>(0).Clusters();
        var needed = await grains.AskEach(all, (_, cluster, links) => cluster.NeededFeeds(links));
        return [.. needed.SelectMany(ofCluster => ofCluster).Distinct()];
    }

    /// <summary>The open vulnerabilities of some machines. Only their clusters are asked.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="machines">The ids of the machines, by their clusters.</param>
    /// <param name="withoutFix">Whether vulnerabilities without a fix are wanted too.</param>
    public static async Task<MachineHoleList[]> ListHoles(this IGrainFactory grains, ILookup<ClusterId, string> machines, bool withoutFix)
    {
        var lists = await grains.AskEach([.. machines.Select(ofCluster => ofCluster.Key)], (id, cluster, links) =>
            cluster.ListHoles(new() { AgentIds = machines[id].Distinct().ToArray(), WithoutFix = withoutFix }, links));
        return [.. lists.SelectMany(ofCluster => ofCluster)];
    }

    private static async Task<T[]> AskEach<T>(
        this IGrainFactory grains, IReadOnlyList<ClusterId> part, Func<ClusterId, IClusterGrain, IReadOnlyList<MachineLink>, Task<T>> ask)
    {
        ClusterId[] clusters = [.. part.Where(id => !id.IsMachine)];
        var inside = clusters is [] ? [] : await grains.Links().Inside(clusters);
        var links = clusters.Zip(inside).ToDictionary(pair => pair.First, pair => pair.Second.Links);
        return await Portions.Ask(part, id => ask(id, grains.GetGrain<IClusterGrain>(id.Value), links.GetValueOrDefault(id) ?? []));
    }
}
