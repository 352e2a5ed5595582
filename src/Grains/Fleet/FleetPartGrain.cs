using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace NannyOrleans.Grains.Fleet;

/// <summary>
/// Asks the clusters and machines of one silo, and gives one answer for all of them; key: that silo's address. Calls within a silo are
/// not serialized. It keeps nothing, and its answers are right wherever it and those grains are.
/// </summary>
[GrainInterfaceType("fleet-part")]
public interface IFleetPartGrain : IGrainWithStringKey
{
    /// <summary>Sums some clusters and machines.</summary>
    [Alias("Summary")]
    Task<FleetSummary> Summary(ClusterList part);

    /// <inheritdoc cref="FindingSums.ForTotals"/>
    [Alias("HoleTotals")]
    Task<ClusterHoles> HoleTotals(ClusterList part);

    /// <inheritdoc cref="IClusterGrain.HasUnreadNode"/>
    [Alias("HasUnreadNode")]
    Task<bool> HasUnreadNode(ClusterList part);

    /// <summary>Lists the VMs of some clusters that have an agent inside.</summary>
    [Alias("Linked")]
    Task<VmList> Linked(ClusterList part);

    /// <summary>Answers a query over some clusters and machines.</summary>
    /// <param name="query">The query.</param>
    /// <param name="part">The clusters and machines.</param>
    /// <param name="vms">The VMs that those machines are inside.</param>
    [Alias("List")]
    Task<PartPage> List(AgentQuery query, ClusterList part, VmList vms);

    /// <summary>Names, for each filter, the clusters and machines in which it selects anything.</summary>
    [Alias("Having")]
    Task<ClusterId[][]> Having(string[] filters, ClusterList part, VmList vms);
}

/// <summary>Many clusters and machines as one JSON document. In an array, each would travel as a document of its own.</summary>
/// <param name="Ids">Their ids.</param>
public sealed record ClusterList(IReadOnlyList<ClusterId> Ids);

/// <summary>Many VMs that have an agent inside, as one JSON document.</summary>
/// <param name="All">The VMs.</param>
public sealed record VmList(IReadOnlyList<LinkedVm> All);

/// <summary>A part's answer to a query.</summary>
/// <param name="Page">The answer.</param>
/// <param name="Homes">The cluster or machine of each of its rows.</param>
public sealed record PartPage(AgentPage Page, IReadOnlyList<ClusterId> Homes);

[Reentrant]
[RandomPlacement]
[GrainType("fleet-part")]
internal sealed class FleetPartGrain : Grain, IFleetPartGrain, IIncomingGrainCallFilter
{
    private static readonly AgentQuery Everything = new(Filter: null, Sort: null, Take: null, Deleted: false);

    // The hint was for this grain. It must not place the clusters that this wakes, nor their nodes.
    public Task Invoke(IIncomingGrainCallContext context)
    {
        RequestContext.Remove(IPlacementDirector.PlacementHintKey);
        return context.Invoke();
    }

    public async Task<FleetSummary> Summary(ClusterList part) =>
        FleetSummary.Of(await Task.WhenAll(part.Ids.Select(id => Cluster(id).Overview())));

    // One after the other. Nobody waits for this, and all at once would take every thread from the requests of people.
    public async Task<ClusterHoles> HoleTotals(ClusterList part)
    {
        var found = new List<ClusterHoles>();
        foreach (var id in part.Ids)
        {
            found.AddRange(await GrainFactory.SumHoles([id]));
        }

        return FindingSums.ForTotals(found);
    }

    public async Task<bool> HasUnreadNode(ClusterList part) =>
        (await Task.WhenAll(part.Ids.Select(id => Cluster(id).HasUnreadNode()))).Contains(true);

    public async Task<VmList> Linked(ClusterList part)
    {
        var withVms = (await GrainFactory.WithLinks(part.Ids)).Where(cluster => cluster.Links.Count > 0);
        var linked = await Task.WhenAll(withVms.Select(cluster => Cluster(cluster.Id).Linked(cluster.Links)));
        return new([.. linked.SelectMany(vms => vms)]);
    }

    public async Task<PartPage> List(AgentQuery query, ClusterList part, VmList vms)
    {
        var clusters = await GrainFactory.WithLinks(part.Ids);
        var pages = await Task.WhenAll(clusters.Select(cluster => Cluster(cluster.Id).List(query, cluster.Links)));
        var machines = await RowsOfMachines(part, vms);
        var page = query.Merge([.. pages, query.Of(machines.Select(machine => machine.Row))]);

        var taken = page.Rows.ToHashSet<AgentRow>(ReferenceEqualityComparer.Instance);
        var ofClusters = clusters.Zip(pages).SelectMany(answer => answer.Second.Rows, (answer, row) => (Home: answer.First.Id, Row: row));
        var homes = new Dictionary<AgentRow, ClusterId>(ReferenceEqualityComparer.Instance);
        foreach (var (home, row) in ofClusters.Concat(machines).Where(found => taken.Contains(found.Row)))
        {
            homes[row] = home;
        }

        return new(page, [.. page.Rows.Select(row => homes[row])]);
    }

    public async Task<ClusterId[][]> Having(string[] filters, ClusterList part, VmList vms)
    {
        var clusters = await GrainFactory.WithLinks(part.Ids);
        var pages = await Task.WhenAll(clusters.Select(cluster => Cluster(cluster.Id).List(Everything, cluster.Links)));
        var machines = await RowsOfMachines(part, vms);
        return [.. filters.Select(HavingOne)];

        ClusterId[] HavingOne(string filter)
        {
            var test = AgentFilter.ParseStored(filter).Test ?? throw new FormatException("The filter was not checked.");
            return
            [
                .. clusters.Where((_, at) => pages[at].Rows.Any(test)).Select(cluster => cluster.Id),
                .. machines.Where(machine => test(machine.Row)).Select(machine => machine.Home),
            ];
        }
    }

    private async Task<List<(ClusterId Home, AgentRow Row)>> RowsOfMachines(ClusterList part, VmList vms)
    {
        var views = await Task.WhenAll(part.Ids.Where(id => id.IsMachine).Select(id => Cluster(id).View([])));
        return [.. FleetReading.Machines(views, vms.All).Select(machine => (machine.Id, (AgentRow)MachineRow.Of(machine)))];
    }

    private IClusterGrain Cluster(ClusterId id) => GrainFactory.GetGrain<IClusterGrain>(id.Value);
}
