using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Fleet;

/// <summary>
/// Reads the fleet, or a part of it. The clusters and machines of that part are asked, and no others.
/// </summary>
public static class FleetReading
{
    /// <summary>The topology of all clusters and machines that somebody may see.</summary>
    public static async Task<Topology> ReadTopology(this IGrainFactory grains, ClusterScope clusterScope) =>
        await grains.ReadPart(await grains.SeenClusters(clusterScope));

    /// <summary>The topology of some clusters and machines, with the machines inside them and the clusters around them.</summary>
    public static async Task<Topology> ReadRelated(this IGrainFactory grains, IEnumerable<ClusterId> clusters) =>
        await grains.ReadPart(await grains.Links().WithRelated([.. clusters]));

    /// <summary>Names all clusters, by name and then id.</summary>
    public static async Task<IReadOnlyList<ClusterBrief>> ReadClusters(this IGrainFactory grains, ClusterScope clusterScope)
    {
        IEnumerable<ClusterBrief> clusters;
        if (await FleetParts.OfAll(grains, clusterScope) is { } parts)
        {
            clusters = await parts.Briefs();
        }
        else
        {
            var ids = await grains.SeenClusters(clusterScope);
            clusters = (await grains.ReadOverviews(ids.Where(id => !id.IsMachine))).Select(cluster => cluster.Brief);
        }

        return [.. clusters.OrderBy(one => one.Name, StringComparer.Ordinal).ThenBy(one => one.Id.Value, StringComparer.Ordinal)];
    }

    /// <summary>Some clusters or machines, without their nodes.</summary>
    public static Task<ClusterOverview[]> ReadOverviews(this IGrainFactory grains, IEnumerable<ClusterId> ids) =>
        Task.WhenAll(ids.Select(id => grains.Cluster(id).Overview()));

    /// <summary>All clusters and machines in a few numbers.</summary>
    public static async Task<FleetSummary> ReadSummary(this IGrainFactory grains, ClusterScope clusterScope)
    {
        if (await FleetParts.OfAll(grains, clusterScope) is { } all)
        {
            return await all.Summary();
        }

        var ids = await grains.SeenClusters(clusterScope);
        return await FleetParts.Of(grains, ids) is { } parts ? await parts.Summary() : FleetSummary.Of(await grains.ReadOverviews(ids));
    }

    /// <summary>One Proxmox VE cluster; null when there is none of this id.</summary>
    public static async Task<ClusterView?> ReadCluster(this IGrainFactory grains, ClusterId id, ClusterScope clusterScope)
    {
        var isThere = !id.IsMachine && clusterScope.Sees(id) && (await grains.GetGrain<IFleetGrain>(0).Clusters()).Contains(id);
        return isThere ? await grains.ReadView(id) : null;
    }

    /// <summary>One cluster or machine that is known to be in the fleet.</summary>
    public static async Task<ClusterView> ReadView(this IGrainFactory grains, ClusterId id)
    {
        var links = id.IsMachine ? [] : (await grains.Links().Inside([id]))[0].Links;
        return await grains.Cluster(id).View(links);
    }

    /// <summary>All things that a person's text may mean. For an id, only its own cluster or machine is asked.</summary>
    public static async Task<IReadOnlyList<Target>> Find(this IGrainFactory grains, string text, ClusterScope clusterScope)
    {
        // No agent is inside a container, so not even the links are needed.
        if (Targets.ContainerOf(text) is { } container && clusterScope.Sees(container.Cluster)
            && await grains.Cluster(container.Cluster).Find(text, machines: null) is [{ Guest.DeletedAt: null } named] && named.Id == text)
        {
            return [named];
        }

        if (Targets.ClusterOf(text) is { } cluster)
        {
            return await grains.FindIn(clusterScope.Sees(cluster) ? [cluster] : [], text);
        }

        if (AgentId.TryParse(text, null, out var agent) && await grains.Links().HomeOf(agent) is { } home)
        {
            var part = home.IsMachine ? await grains.Links().WithRelated([home]) : [home];
            return await grains.FindIn([.. part.Where(clusterScope.Sees)], text);
        }

        return await grains.FindIn(await grains.SeenClusters(clusterScope), text);
    }

    /// <summary>Whether there is a host whose reports can't be read now: what is not found may be among them.</summary>
    public static async Task<bool> HasUnreadNode(this IGrainFactory grains, ClusterScope clusterScope)
    {
        if (await FleetParts.OfAll(grains, clusterScope) is { } all)
        {
            return await all.HasUnreadNode();
        }

        return await grains.HasUnreadNode(await grains.SeenClusters(clusterScope));
    }

    /// <summary>The same for some clusters and machines.</summary>
    public static async Task<bool> HasUnreadNode(this IGrainFactory grains, IEnumerable<ClusterId> clusters)
    {
        ClusterId[] ids = [.. clusters];
        if (await FleetParts.Of(grains, ids) is { } parts)
        {
            return await parts.HasUnreadNode();
        }

        return (await Task.WhenAll(ids.Select(id => grains.Cluster(id).HasUnreadNode()))).Contains(true);
    }

    /// <summary>The hosts, guests and machines that a query selects. Clusters evaluate it over what is theirs.</summary>
    public static async Task<AgentPage> List(this IGrainFactory grains, AgentQuery query, ClusterScope clusterScope)
    {
        if (query.Take <= FleetParts.MostRows && await FleetParts.OfAll(grains, clusterScope) is { } all)
        {
            return await all.List(query);
        }

        return await grains.List(query, await grains.SeenClusters(clusterScope));
    }

    /// <summary>The same for some clusters and machines.</summary>
    public static async Task<AgentPage> List(this IGrainFactory grains, AgentQuery query, IReadOnlyList<ClusterId> part)
    {
        // All rows of a silo could be too many for one message.
        if (query.Take <= FleetParts.MostRows && await FleetParts.Of(grains, part) is { } parts)
        {
            return await parts.List(query);
        }

        var clusters = await grains.WithLinks(part);
        var pages = (await Portions.Ask(clusters, cluster => grains.Cluster(cluster.Id).List(query, cluster.Links))).ToList();
        var machines = await grains.ReadMachines(part, clusters);
        if (machines.Count > 0)
        {
            pages.Add(query.Of(machines.Select(MachineRow.Of)));
        }

        return query.Merge(pages);
    }

    /// <summary>A page of the images and applications of some clusters and machines. All count theirs, and only the page is sent.</summary>
    public static async Task<PendingPage<ApplicationRow>> ListApplications(
        this IGrainFactory grains, ApplicationQuery query, IReadOnlyList<ClusterId> part)
    {
        var links = (await grains.WithLinks(part)).ToDictionary(cluster => cluster.Id, cluster => cluster.Links);

        // A filter may select thousands of machines that are each a cluster, so the whole list of ids goes to none of them.
        var wanted = query.AgentIds?.ToHashSet();
        var forAll = wanted?.Count > 1 ? query with { AgentIds = null } : query;
        var counted = await Task.WhenAll(part.Select(id => grains.Cluster(id).CountApplications(forAll, LinksOf(id))));
        var counts = counted.SelectMany(ofCluster => ofCluster).Where(machine => wanted?.Contains(machine.AgentId) is not false).ToArray();
        var ids = counts.ToLookup(machine => machine.Cluster, machine => machine.AgentId);
        var rows = await Task.WhenAll(ApplicationRows.Parts(counts, query.Skip, query.Take).Select(page =>
        {
            var own = query with { Skip = page.Value.Skip, Take = page.Value.Take, AgentIds = ids[page.Key].ToArray() };
            return grains.Cluster(page.Key).ListApplications(own, LinksOf(page.Key));
        }));
        return new(counts.Sum(machine => machine.Count), ApplicationRows.Merge(rows));

        IReadOnlyList<MachineLink> LinksOf(ClusterId id) => links.GetValueOrDefault(id) ?? [];
    }

    /// <summary>Names the clusters and machines in which a filter selects anything.</summary>
    public static async Task<IReadOnlyList<ClusterId>> ClustersWith(this IGrainFactory grains, string filter)
    {
        var query = new AgentQuery(filter, Sort: null, Take: 0, Deleted: false);
        var all = await grains.SeenClusters(ClusterScope.All);
        var clusters = await grains.WithLinks(all);
        var pages = await Task.WhenAll(clusters.Select(cluster => grains.Cluster(cluster.Id).List(query, cluster.Links)));
        var machines = (await grains.ReadMachines(all, clusters)).Where(machine => query.Of([MachineRow.Of(machine)]).Total > 0);
        return [.. clusters.Where((_, at) => pages[at].Total > 0).Select(cluster => cluster.Id), .. machines.Select(machine => machine.Id)];
    }

    /// <summary>Tells all clusters and machines that the guest settings have changed.</summary>
    public static async Task TellGuestSettings(this IGrainFactory grains) =>
        await Task.WhenAll((await grains.SeenClusters(ClusterScope.All)).Select(id => grains.Cluster(id).GuestSettingsChanged()));

    /// <summary>Tells all clusters and machines that feeds or accepted risks have changed.</summary>
    public static async Task TellAdvisories(this IGrainFactory grains) =>
        await Task.WhenAll((await grains.SeenClusters(ClusterScope.All)).Select(id => grains.Cluster(id).AdvisoriesChanged()));

    /// <summary>The grain that knows the links between clusters and machines.</summary>
    public static IFleetLinksGrain Links(this IGrainFactory grains) => grains.GetGrain<IFleetLinksGrain>(0);

    /// <summary>The ids of the clusters and machines that somebody may see.</summary>
    public static async Task<ClusterId[]> SeenClusters(this IGrainFactory grains, ClusterScope clusterScope) =>
        [.. (await grains.GetGrain<IFleetGrain>(0).Clusters()).Where(clusterScope.Sees)];

    private static async Task<Topology> ReadPart(this IGrainFactory grains, IReadOnlyList<ClusterId> part)
    {
        var clusters = await grains.WithLinks(part);
        var views = await Portions.Ask(clusters, cluster => grains.Cluster(cluster.Id).View(cluster.Links));
        var machines = (await grains.ReadMachines(part, clusters))
            .OrderBy(machine => machine.Node.Hostname, StringComparer.Ordinal).ThenBy(machine => machine.Id.Value, StringComparer.Ordinal);
        return new(
            [.. views.OrderBy(view => view.Name, StringComparer.Ordinal).ThenBy(view => view.Id.Value, StringComparer.Ordinal)],
            [.. machines]);
    }

    /// <summary>Finds what an id means in some clusters and machines.</summary>
    public static async Task<IReadOnlyList<Target>> FindIn(this IGrainFactory grains, IReadOnlyList<ClusterId> part, string text)
    {
        var clusters = await grains.WithLinks(part);
        var found = await Task.WhenAll(clusters.Select(cluster => grains.Cluster(cluster.Id).Find(text, cluster.Links)));
        var machines = (await grains.ReadMachines(part, clusters)).SelectMany(machine => Targets.Matching(machine, text));
        return Targets.Meant(found.SelectMany(targets => targets).Concat(machines), text);
    }

    // A cluster gets its links whoever asks: what is inside a VM is the VM's, and is said to whoever sees that.
    internal static async Task<LinkedCluster[]> WithLinks(this IGrainFactory grains, IReadOnlyList<ClusterId> part)
    {
        ClusterId[] clusters = [.. part.Where(id => !id.IsMachine)];
        var inside = clusters is [] ? [] : await grains.Links().Inside(clusters);
        return [.. clusters.Zip(inside, (id, machines) => new LinkedCluster(id, machines.Links))];
    }

    private static async Task<IReadOnlyList<MachineView>> ReadMachines(
        this IGrainFactory grains, IReadOnlyList<ClusterId> part, LinkedCluster[] clusters)
    {
        var machines = await Portions.Ask(part.Where(id => id.IsMachine), id => grains.Cluster(id).View([]));
        if (machines is [])
        {
            return [];
        }

        var withVms = clusters.Where(cluster => cluster.Links.Count > 0);
        var linked = await Task.WhenAll(withVms.Select(cluster => grains.Cluster(cluster.Id).Linked(cluster.Links)));
        var vms = linked.SelectMany(ofCluster => ofCluster).ToLookup(vm => vm.Agent);
        return [.. machines.SelectMany(machine => machine.Nodes, (machine, node) => TopologyView.Machine(machine.Id, node, vms))];
    }

    private static IClusterGrain Cluster(this IGrainFactory grains, ClusterId id) => grains.GetGrain<IClusterGrain>(id.Value);

    internal sealed record LinkedCluster(ClusterId Id, IReadOnlyList<MachineLink> Links);
}
