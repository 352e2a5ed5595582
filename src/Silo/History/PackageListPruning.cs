using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;

namespace NannyOrleans.Silo.History;

/// <summary>Drops the lists of installed packages that no report has named for a week, and that no ledger names.</summary>
internal sealed class PackageListPruning(PackageLists lists, IGrainFactory grains, TimeProvider clock)
{
    // A list is stored before its ledger names it, and an agent may take days to repeat its report.
    private static readonly TimeSpan UnusedKept = TimeSpan.FromDays(7);

    /// <summary>Drops them, and gives their number. It throws and drops nothing when a ledger can't be read.</summary>
    public async Task<int> Prune(CancellationToken cancellationToken)
    {
        // By whole days, so that the ledgers are read once a day at most.
        var before = new DateTimeOffset(clock.GetUtcNow().UtcDateTime.Date, TimeSpan.Zero) - UnusedKept;
        var unused = await lists.UnusedSince(before);
        if (unused is [])
        {
            return 0;
        }

        var named = await NamedByLedgers(cancellationToken);
        await lists.RenewAll(unused.Where(named.Contains));
        return await lists.Drop(unused.Where(id => !named.Contains(id)), before);
    }

    private async Task<HashSet<string>> NamedByLedgers(CancellationToken cancellationToken)
    {
        var named = new HashSet<string>();
        foreach (var cluster in await grains.GetGrain<IFleetGrain>(0).Clusters())
        {
            var stored = await grains.GetGrain<IClusterGrain>(cluster.Value).Stored();
            named.UnionWith(stored.Guests.SelectMany(guest => IdsOf(guest.Patches)));
            foreach (var member in stored.Nodes)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var inventory = await grains.GetGrain<INodeGrain>(new NodeKey(cluster, member.Node).ToString()).Inventory();
                named.UnionWith(IdsOf(inventory.Patches));
            }
        }

        return named;
    }

    private static IEnumerable<string> IdsOf(PatchState? ledger) => ledger?.Installed?.Seen.Select(list => list.Id) ?? [];
}
