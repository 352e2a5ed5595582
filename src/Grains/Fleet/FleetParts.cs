using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.FeatureLevels;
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
/// <param name="layout">For the whole fleet: the <see cref="FleetLayout"/> that stands in place of all ids.</param>
public sealed class FleetParts(IGrainFactory grains, IReadOnlyList<ClusterId> ids, IReadOnlyList<FleetPart> parts, string? layout = null)
{
    /// <summary>The key of the part whose silo is not known.</summary>
    internal const string UnknownSilo = "unknown";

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

    /// <summary>Finds the silos of the whole fleet. Null when it is small, for somebody who sees a part, and during an upgrade.</summary>
    public static async Task<FleetParts?> OfAll(IGrainFactory grains, ClusterScope clusterScope)
    {
        if (clusterScope != ClusterScope.All || !await grains.AreAllSilosUpgraded() || await grains.Links().Layout() is not { } all)
        {
            return null;
        }

        return new(grains, [], [.. all.Silos.Select(silo => new FleetPart(silo, [], []))], all.Id);
    }

    /// <summary>Counts them for metrics. Only for <see cref="OfAll"/>, as is the next one: an older silo could not answer.</summary>
    public async Task<FleetCensus> Census() => FleetCensus.Sum(await AskEach((grain, part) => grain.Census(ListOf(part))));

    /// <summary>Names the Proxmox VE clusters.</summary>
    public async Task<IEnumerable<ClusterBrief>> Briefs() =>
        (await AskEach((grain, part) => grain.Briefs(ListOf(part)))).SelectMany(briefs => briefs.All);

    /// <summary>Reads their open vulnerabilities. All silos must be upgraded.</summary>
    public Task<ClusterHoles[]> Holes() => AskEach(async (grain, part) => (await grain.Findings(ListOf(part))).Unpack());

    /// <summary>Sums them.</summary>
    public async Task<FleetSummary> Summary() => FleetSummary.Sum(await AskEach((grain, part) => grain.Summary(ListOf(part))));

    /// <summary>Reads their open vulnerabilities, as far as <see cref="FindingMerging.Totals"/> needs them.</summary>
    public Task<ClusterHoles[]> HoleTotals() => AskEach((grain, part) => grain.HoleTotals(ListOf(part)));

    /// <summary>True when the reports of one of their hosts can't be read now.</summary>
    public async Task<bool> HasUnreadNode() => (await AskEach((grain, part) => grain.HasUnreadNode(ListOf(part)))).Contains(true);

    /// <summary>Answers a query. Without an order, clusters come before machines, and both in the order of their ids' list.</summary>
    public async Task<AgentPage> List(AgentQuery query)
    {
        var vms = await Vms();
        var pages = await AskEach((grain, part) => grain.List(query, ListOf(part), VmsOf(part, vms)));
        var places = ids.OrderBy(id => id.IsMachine).Distinct().Index().ToDictionary(entry => entry.Item, entry => entry.Index);
        var rows = pages.SelectMany(answer => answer.Page.Rows.Zip(answer.Places ?? answer.Homes.Select(home => places[home])))
            .OrderBy(found => found.Second);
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
        var found = await AskEach((grain, part) => grain.Having(filters, ListOf(part), VmsOf(part, vms)));
        return [.. filters.Select((_, at) => found.SelectMany(ofPart => ofPart[at]).ToArray())];
    }

    // The context is that of this one call: it ends with the asynchronous method.
    internal static async Task<T> Ask<T>(IGrainFactory grains, string silo, Func<IFleetPartGrain, Task<T>> ask)
    {
        if (silo is not UnknownSilo)
        {
            RequestContext.Set(IPlacementDirector.PlacementHintKey, SiloAddress.FromParsableString(silo));
        }

        return await ask(grains.GetGrain<IFleetPartGrain>(silo));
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

    private ClusterList ListOf(FleetPart part) => new(part.Clusters) { Layout = layout };

    private Task<T[]> AskEach<T>(Func<IFleetPartGrain, FleetPart, Task<T>> ask) =>
        Task.WhenAll(parts.Select(part => Ask(grains, part.Silo ?? UnknownSilo, grain => ask(grain, part))));
}
