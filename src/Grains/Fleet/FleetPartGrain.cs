using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace NannyOrleans.Grains.Fleet;

[Reentrant]
[RandomPlacement]
[GrainType("fleet-part")]
internal sealed class FleetPartGrain(ShownClusters shownClusters, TimeProvider clock) : Grain, IFleetPartGrain, IIncomingGrainCallFilter
{
    private readonly FindingSumCache sums = new();
    private PartLayout? layout;
    private VmList? ownVms;
    private (Dictionary<string, VmList> BySilo, ILookup<AgentId, LinkedVm>? ByAgent) allVms = ([], null);

    private DateTimeOffset Hour => Freshness.HourOf(clock.GetUtcNow());

    // The hint was for this grain. It must not place the clusters that this wakes, nor their nodes.
    public Task Invoke(IIncomingGrainCallContext context)
    {
        RequestContext.Remove(IPlacementDirector.PlacementHintKey);
        return context.Invoke();
    }

    public async Task<FleetSummary> Summary(ClusterList part) =>
        FleetSummary.Of([.. (await Read(await ClustersOf(part))).Select(shown => shown.View.Overview)]);

    public async Task<FleetCensus> Census(ClusterList part) =>
        FleetCensus.Of([.. (await Read(await ClustersOf(part))).Select(shown => (shown.View.Id, shown.View.Overview))]);

    public async Task<BriefList> Briefs(ClusterList part) =>
        new([.. (await ReadWithoutMachines(part)).Select(shown => shown.View.Overview.Brief)]);

    public async Task<PackedHoles> Holes(ClusterList part) => PackedHoles.Of(FindingSums.Join(await ReadHoles(part)));

    public async Task<CompactFindings> Findings(ClusterList part) => CompactFindings.Pack(await Holes(part));

    public async Task<ClusterHoles> HoleTotals(ClusterList part) => FindingSums.ForTotals(await ReadHoles(part));

    public async Task<bool> HasUnreadNode(ClusterList part)
    {
        var ids = part.Layout is null ? part.Ids : (await ClustersOf(part)).Select(cluster => cluster.Id);
        return (await Task.WhenAll(ids.Where(id => !shownClusters.Has(id)).Select(id => Cluster(id).HasUnreadNode()))).Contains(true);
    }

    public async Task<VmList> Linked(ClusterList part) => new([.. (await ReadWithoutMachines(part)).SelectMany(shown => shown.Vms)]);

    public async Task<VmList?> LinkedSince(ClusterList part, string? revision)
    {
        var vms = await Linked(part);
        if (ownVms is null || !ownVms.All.SequenceEqual(vms.All))
        {
            ownVms = vms with { Revision = Guid.NewGuid().ToString() };
        }

        return ownVms.Revision == revision ? null : ownVms;
    }

    public async Task<PartPage> List(AgentQuery query, ClusterList part, VmList vms)
    {
        var clusters = await ClustersOf(part);
        var around = await VmsOf(part, vms);
        var shown = await Read(clusters, query.NamesMeasurement);
        var (page, taken) = query.Of(RowsOf(clusters, shown, around), found => found.Row);
        if (!query.NamesMeasurement)
        {
            page = page with { Rows = await Task.WhenAll(taken.Select(found => Measured(found.Home, found.Row, around))) };
        }

        return new(page, [.. taken.Select(found => found.Home.Id)])
        {
            Places = part.Layout is null ? null : [.. taken.Select(found => found.Home.Place)],
        };
    }

    public async Task<ClusterId[][]> Having(string[] filters, ClusterList part, VmList vms)
    {
        var around = await VmsOf(part, vms);
        var shown = await Read(await ClustersOf(part), filters.Any(AgentFilter.NamesMeasurement));
        return [.. filters.Select(HavingOne)];

        ClusterId[] HavingOne(string filter)
        {
            var test = AgentFilter.ParseStored(filter).Test ?? throw new FormatException("The filter was not checked.");
            var having = shown.Where(cluster => cluster.Rows(around).Any(row => row is not GuestRow { DeletedAt: not null } && test(row)));
            return [.. having.Select(cluster => cluster.View.Id)];
        }
    }

    private static IEnumerable<(PlacedCluster Home, AgentRow Row)> RowsOf(
        IReadOnlyList<PlacedCluster> clusters, ShownCluster[] shown, ILookup<AgentId, LinkedVm> around)
    {
        foreach (var (home, cluster) in clusters.Zip(shown))
        {
            foreach (var row in cluster.Rows(around))
            {
                yield return (home, row);
            }
        }
    }

    // A row as it is now, with its newest measurements. One that has gone in this moment stays as it was.
    private async Task<AgentRow> Measured(PlacedCluster home, AgentRow row, ILookup<AgentId, LinkedVm> around)
    {
        if ((await Cluster(home.Id).Find(row.Id, home.Links)).FirstOrDefault(found => found.Id == row.Id) is not { } target)
        {
            return row;
        }

        return home.Id.IsMachine ? MachineRow.Of(TopologyView.Machine(home.Id, target.Node, around)) : AgentRow.Of(target) ?? row;
    }

    private async Task<IReadOnlyList<PlacedCluster>> ClustersOf(ClusterList part)
    {
        if (part.Layout is { } id)
        {
            return (await LayoutOf(id)).Clusters;
        }

        var links = (await GrainFactory.WithLinks(part.Ids)).DistinctBy(cluster => cluster.Id).ToDictionary(cluster => cluster.Id);
        var ids = part.Ids.OrderBy(one => one.IsMachine);
        return [.. ids.Select(one => new PlacedCluster(one, 0, links.GetValueOrDefault(one)?.Links ?? []))];
    }

    private async Task<PartLayout> LayoutOf(string id)
    {
        if (layout?.Layout.Id != id)
        {
            layout = await GrainFactory.Links().PartOf(id, this.GetPrimaryKeyString());
        }

        return layout;
    }

    // The lookup stays the same object while no VM changes, and so do the rows of all machines.
    private async Task<ILookup<AgentId, LinkedVm>> VmsOf(ClusterList part, VmList given)
    {
        if (part.Layout is null)
        {
            return given.All.ToLookup(vm => vm.Agent);
        }

        var silos = (await LayoutOf(part.Layout)).Layout.Silos;
        var (known, byAgent) = allVms;
        var news = await Task.WhenAll(silos.Select(silo => ReadLinked(silo, part, known.GetValueOrDefault(silo)?.Revision)));
        if (byAgent is null || known.Count != silos.Count || news.Any(vms => vms is not null))
        {
            var bySilo = silos.Zip(news).ToDictionary(answer => answer.First, answer => answer.Second ?? known[answer.First]);
            byAgent = bySilo.Values.SelectMany(vms => vms.All).ToLookup(vm => vm.Agent);
            allVms = (bySilo, byAgent);
        }

        return byAgent;
    }

    private Task<VmList?> ReadLinked(string silo, ClusterList part, string? revision)
    {
        if (silo == this.GetPrimaryKeyString())
        {
            return LinkedSince(part, revision); // as a grain call, it would hang while this activation ends
        }

        return FleetParts.Ask(GrainFactory, silo, grain => grain.LinkedSince(part, revision));
    }

    private async Task<ShownCluster[]> ReadWithoutMachines(ClusterList part) =>
        await Read([.. (await ClustersOf(part)).TakeWhile(cluster => !cluster.Id.IsMachine)]);

    private async Task<ShownCluster[]> Read(IReadOnlyList<PlacedCluster> clusters, bool withMeasurements = false)
    {
        var hour = Hour;
        var shown = clusters.Select(cluster => withMeasurements ? null : shownClusters.Find(cluster.Id, cluster.Links, hour)).ToArray();
        await Portions.Ask(Enumerable.Range(0, shown.Length).Where(place => shown[place] is null), async place =>
        {
            var (id, _, links) = clusters[place];
            var view = await Cluster(id).View(links);
            var kept = withMeasurements ? null : shownClusters.Find(id, links, hour);
            return shown[place] = kept ?? new(view, AgentRow.Of(view), links, hour);
        });
        return shown!;
    }

    private async Task<ClusterHoles[]> ReadHoles(ClusterList part)
    {
        var shown = await Read(await ClustersOf(part));
        var asked = await Portions.Ask(
            shown.Where(cluster => cluster.Findings is null), cluster => Cluster(cluster.View.Id).SumHoles(cluster.Links));

        // A query about only some clusters must not evict the sums of the whole fleet.
        var cache = part.Layout is null ? new FindingSumCache() : sums;

        // Beside the grain's other calls: lists need not wait for it.
        var machines = shown.SelectMany(cluster => cluster.Findings ?? []);
        return await Task.Run(() => cache.Sum(machines).Concat(asked).ToArray());
    }

    private IClusterGrain Cluster(ClusterId id) => GrainFactory.GetGrain<IClusterGrain>(id.Value);
}
