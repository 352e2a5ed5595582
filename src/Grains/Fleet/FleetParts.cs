using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using Orleans.Runtime.Placement;

namespace NannyOrleans.Grains.Fleet;

/// <summary>The clusters and machines that were last seen on one silo.</summary>
/// <param name="Silo">Its address; null for those whose silo is not known.</param>
/// <param name="Clusters">The clusters and machines, in the order in which they were asked for.</param>
/// <param name="Agents">The agents of those machines.</param>
public sealed record FleetPart(string? Silo, IReadOnlyList<ClusterId> Clusters, IReadOnlyList<AgentId> Agents);

/// <summary>
/// Reads many clusters and machines with a few calls to each silo (<see cref="IFleetPartGrain"/>). The answers are those of
/// <see cref="FleetReading"/>, which sends a call, and gets up to a page of rows, for each of them.
/// </summary>
/// <param name="grains">The control plane.</param>
/// <param name="ids">The clusters and machines.</param>
/// <param name="parts">The same by their silos.</param>
public sealed class FleetParts(IGrainFactory grains, IReadOnlyList<ClusterId> ids, IReadOnlyList<FleetPart> parts)
{
    /// <summary>The most clusters and machines that are asked one by one.</summary>
    public const int MostAskedSingly = 50;

    /// <summary>The most rows that one silo is asked for.</summary>
    public const int MostRows = 10_000;

    /// <summary>Finds their silos. Null when they are few.</summary>
    public static async Task<FleetParts?> Of(IGrainFactory grains, IReadOnlyList<ClusterId> ids)
    {
        if (ids.Count <= MostAskedSingly)
        {
            return null;
        }

        return new(grains, ids, await grains.Links().Parts(new(ids)));
    }

    /// <summary>Sums them.</summary>
    public async Task<FleetSummary> Summary() => FleetSummary.Sum(await AskEach((grain, part) => grain.Summary(new(part.Clusters))));

    /// <summary>Reads their open vulnerabilities, as far as <see cref="FindingMerging.Totals"/> needs them.</summary>
    public Task<ClusterHoles[]> HoleTotals() => AskEach((grain, part) => grain.HoleTotals(new(part.Clusters)));

    /// <summary>True when the reports of one of their hosts can't be read now.</summary>
    public async Task<bool> HasUnreadNode() => (await AskEach((grain, part) => grain.HasUnreadNode(new(part.Clusters)))).Contains(true);

    /// <summary>Answers a query. Without an order, clusters come before machines, and both in the order of their ids' list.</summary>
    public async Task<AgentPage> List(AgentQuery query)
    {
        var vms = await Vms();
        var pages = await AskEach((grain, part) => grain.List(query, new(part.Clusters), VmsOf(part, vms)));
        var places = ids.OrderBy(id => id.IsMachine).Distinct().Index().ToDictionary(entry => entry.Item, entry => entry.Index);
        var rows = pages.SelectMany(answer => answer.Page.Rows.Zip(answer.Homes)).OrderBy(found => places[found.Second]);
        var all = new AgentPage(pages.Sum(answer => answer.Page.Total), [.. rows.Select(found => found.First)])
        {
            Ids = [.. pages.SelectMany(answer => answer.Page.Ids)],
        };
        return query.Merge([all]);
    }

    /// <summary>Names, for each filter, those in which it selects anything.</summary>
    public async Task<ClusterId[][]> Having(string[] filters)
    {
        var vms = await Vms();
        var found = await AskEach((grain, part) => grain.Having(filters, new(part.Clusters), VmsOf(part, vms)));
        return [.. filters.Select((_, at) => found.SelectMany(ofPart => ofPart[at]).ToArray())];
    }

    private async Task<LinkedVm[]> Vms()
    {
        if (!ids.Any(id => id.IsMachine))
        {
            return [];
        }

        var linked = await AskEach((grain, part) => grain.Linked(new([.. part.Clusters.Where(id => !id.IsMachine)])));
        return [.. linked.SelectMany(vms => vms.All)];
    }

    // Where the silo is not known, the agents may not be either.
    private static VmList VmsOf(FleetPart part, LinkedVm[] vms)
    {
        var agents = part.Agents.ToHashSet();
        return new([.. vms.Where(vm => part.Silo is null || agents.Contains(vm.Agent))]);
    }

    private Task<T[]> AskEach<T>(Func<IFleetPartGrain, FleetPart, Task<T>> ask)
    {
        return Task.WhenAll(parts.Select(Ask));

        // The context is that of this one call: it ends with the asynchronous method.
        async Task<T> Ask(FleetPart part)
        {
            if (part.Silo is { } silo)
            {
                RequestContext.Set(IPlacementDirector.PlacementHintKey, SiloAddress.FromParsableString(silo));
            }

            return await ask(grains.GetGrain<IFleetPartGrain>(part.Silo ?? "unknown"), part);
        }
    }
}
