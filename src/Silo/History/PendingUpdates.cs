using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Updates;

namespace NannyOrleans.Silo.History;

/// <summary>Updates that machines have not installed, a row each, as the last look at each machine found them.</summary>
internal sealed class PendingUpdates(IDbContextFactory<HistoryDb> databases) : IPendingUpdates
{
    /// <summary>Drops those of machines that nobody has looked at since a time: they are gone, or never answer.</summary>
    public async Task<int> Prune(DateTimeOffset before, CancellationToken cancellationToken)
    {
        await using var database = await databases.CreateDbContextAsync(cancellationToken);
        var limit = before.ToUnixTimeMilliseconds();
        return await database.PendingUpdates.Where(row => row.Checked < limit).ExecuteDeleteAsync(cancellationToken);
    }

    public async Task Forget(IReadOnlyList<string> machines)
    {
        await using var database = await databases.CreateDbContextAsync();
        await database.PendingUpdates.Where(row => machines.Contains(row.Target)).ExecuteDeleteAsync();
    }

    public async Task ForgetSource(string machine, string source, DateTimeOffset now)
    {
        await using var database = await databases.CreateDbContextAsync();
        await database.Exposures.Where(row => row.Target == machine && row.Source == source && row.Until == null)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Until, now.ToUnixTimeMilliseconds()));
        await database.PendingUpdates.Where(row => row.Target == machine && row.Source == source).ExecuteDeleteAsync();
    }

    public async Task<PendingPage<PendingUpdate>> List(PendingQuery query)
    {
        await using var database = await databases.CreateDbContextAsync();
        var rows = Selected(database, query);
        var page = await rows.OrderByDescending(row => row.Security).ThenBy(row => row.Since).ThenBy(row => row.Target)
            .ThenBy(row => row.Package)
            .Skip(query.Skip).Take(query.Take).ToListAsync();
        return new(await rows.CountAsync(), [.. page.Select(row => row.Read())]);
    }

    public async Task<PendingPage<PendingPackage>> Packages(PendingQuery query)
    {
        await using var database = await databases.CreateDbContextAsync();
        var packages = Selected(database, query).GroupBy(row => new { row.Source, row.Package, row.Available })
            .Select(rows => new
            {
                rows.Key.Source,
                rows.Key.Package,
                rows.Key.Available,
                Security = rows.Max(row => row.Security ? 1 : 0),
                SecurityUnknown = rows.Max(row => row.SecurityUnknown ? 1 : 0),
                Machines = rows.Count(),
                Since = rows.Min(row => row.Since),
            });
        var page = await packages.OrderByDescending(one => one.Security).ThenByDescending(one => one.Machines).ThenBy(one => one.Package)
            .ThenBy(one => one.Available ?? string.Empty) // the two databases put null at different ends
            .Skip(query.Skip).Take(query.Take).ToListAsync();
        return new(await packages.CountAsync(),
            [.. page.Select(one => new PendingPackage(one.Package, one.Available, one.Security is 1, one.Machines, Time(one.Since))
            {
                Source = one.Source,
                SecurityUnknown = one.SecurityUnknown is 1 && one.Security is 0,
            })]);
    }

    private static IQueryable<PendingUpdateRow> Selected(HistoryDb database, PendingQuery query)
    {
        var rows = database.PendingUpdates.AsNoTracking();
        rows = query.AgentId is { } target ? rows.Where(row => row.Target == target) : rows;
        rows = query.AgentIds is { } targets ? rows.Where(row => targets.Contains(row.Target)) : rows;
        rows = query.Package is { } package ? rows.Where(row => row.Package == package) : rows;
        rows = query.Source is { } source ? rows.Where(row => row.Source == source) : rows;
        rows = query.Security ? rows.Where(row => row.Security) : rows;
        rows = query.Cluster is { } cluster ? rows.Where(row => row.Cluster == cluster) : rows;
        return query.Clusters is { } seen ? rows.Where(row => seen.Contains(row.Cluster)) : rows;
    }

    private static DateTimeOffset Time(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
}
