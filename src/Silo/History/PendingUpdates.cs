using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Silo.History;

/// <summary>Updates that machines have not installed, a row each, as the last look at each machine found them.</summary>
internal sealed class PendingUpdates(IDbContextFactory<HistoryDb> databases) : IPendingUpdates
{
    private const string KeptBack = "kept-back";
    private const int MostRows = 5_000; // an upgrade to the next release of a distribution is half of that
    private const int LongestName = 256; // no package manager has longer ones, and an index takes no text of any length

    /// <summary>Takes what an ended operation has found: a dry run all there are, an apply what it has installed.</summary>
    /// <param name="database">In whose transaction.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="now">The server's clock: a host's may be of another year.</param>
    public static async Task Take(HistoryDb database, OperationRecord operation, DateTimeOffset now)
    {
        // One that lists only security updates says nothing of the others.
        if (operation is not { Kind: OperationKind.Patch, Findings: { Error: null } found, Evidence: not { RolledBack: true } }
            || operation is { Mode: PatchMode.DryRun, SecurityOnly: true }
                or { Mode: PatchMode.DryRun, Status: not OperationStatus.Succeeded })
        {
            return;
        }

        var (target, created) = (operation.Target, operation.CreatedAt.ToUnixTimeMilliseconds());
        if (operation.Mode is PatchMode.Apply)
        {
            await RemoveInstalled(database, operation, now);
            return;
        }

        // The end of an older one may come late.
        if (await database.Operations.AnyAsync(
            row => row.Target == target && row.Created > created && row.Status == nameof(OperationStatus.Succeeded) && row.Mode != null))
        {
            return;
        }

        var rows = database.PendingUpdates.Where(row => row.Target == target);
        var before = await rows.AsNoTracking().ToDictionaryAsync(row => row.Package);
        var pending = Listed(operation, found, before, now.ToUnixTimeMilliseconds());

        // Most of them are there from the day before, and stay.
        var changed = pending.Where(row => !IsSame(before.GetValueOrDefault(row.Package), row)).ToArray();
        string[] old = [.. before.Keys.Except(pending.Select(row => row.Package), StringComparer.Ordinal),
            .. changed.Select(row => row.Package)];
        await rows.Where(row => old.Contains(row.Package)).ExecuteDeleteAsync();
        await rows.ExecuteUpdateAsync(row => row.SetProperty(one => one.Checked, now.ToUnixTimeMilliseconds()));
        database.PendingUpdates.AddRange(changed);
        await Exposures.Take(database, target, pending, found, now.ToUnixTimeMilliseconds());
    }

    // Statements, which cost a fraction of LINQ's queries: each installation comes here.
    private static async Task RemoveInstalled(HistoryDb database, OperationRecord update, DateTimeOffset now)
    {
        var found = update.Findings!;
        var installed = found.Packages.Select(package => package.Name).Except(found.Failed).Select(SqlText.Storable);
        var names = database is PostgresHistoryDb ? "json_array_elements_text({2}::json)" : "json_each({2})";
        var statement = $$"""
            DELETE FROM "pending_updates" WHERE "Target" = {0} AND "Package" IN (SELECT value FROM {{names}})
            AND NOT EXISTS (
                SELECT 1 FROM "operations" WHERE "Target" = {0} AND "Created" > {1} AND "Status" = 'Succeeded' AND "Mode" IS NOT NULL)
            """;
        var closing = $$"""
            UPDATE "exposures" SET "Until" = {1}, "Operation" = {3}
            WHERE "Until" IS NULL AND "Target" = {0} AND "Package" IN (SELECT value FROM {{names}})
            """;
        var list = JsonSerializer.Serialize(installed);
        await database.Execute(FormattableStringFactory.Create(statement, update.Target, update.CreatedAt.ToUnixTimeMilliseconds(), list));
        await database.Execute(
            FormattableStringFactory.Create(closing, update.Target, now.ToUnixTimeMilliseconds(), list, update.Id.Value));
    }

    private static IReadOnlyList<PendingUpdateRow> Listed(
        OperationRecord operation, PatchFindings found, Dictionary<string, PendingUpdateRow> before, long now)
    {
        var held = found.Held.Select(one => (one.Name, Reason: one.Reason ?? KeptBack))
            .Concat(found.KeptBack.Select(name => (Name: name, Reason: KeptBack)));
        IEnumerable<(PackageChange Package, string? Held)> all =
            [.. found.Packages.Select(package => (package, (string?)null)),
                .. held.Select(one => (new PackageChange(one.Name, null, string.Empty, Security: false, null), (string?)one.Reason))];
        return
        [
            .. all.Where(one => one.Package.Name.Length <= LongestName).DistinctBy(one => SqlText.Storable(one.Package.Name))
            .Take(MostRows).Select(one =>
            {
                var (package, reason) = one;
                var name = SqlText.Storable(package.Name);
                var known = before.GetValueOrDefault(name);

                // Of what is held back the package manager says the name alone: the rest is as it was seen last.
                var available = reason is null ? SqlText.Storable(package.To) : known?.Available;
                return new PendingUpdateRow
                {
                    Target = operation.Target,
                    Package = name,
                    Name = SqlText.Storable(operation.Name),
                    Cluster = operation.Cluster.Value,
                    Installed = reason is not null ? known?.Installed : package.From is { } from ? SqlText.Storable(from) : null,
                    Available = available,
                    Security = reason is null ? package.Security : known?.Security is true,
                    Origin = reason is not null ? known?.Origin : package.Origin is { } origin ? SqlText.Storable(origin) : null,
                    Held = reason is null ? null : SqlText.Storable(reason),
                    Since = known is not null && (reason is not null || IsStillPending(known, package)) ? known.Since : now,
                    Checked = now,
                };
            }),
        ];
    }

    // A newer version does not make a package's wait shorter. A security update has an age of its own.
    private static bool IsStillPending(PendingUpdateRow known, PackageChange package) =>
        (known.Installed ?? package.From) == package.From && (known.Security || !package.Security);

    private static bool IsSame(PendingUpdateRow? before, PendingUpdateRow now) => before is not null
        && (before.Name, before.Installed, before.Available, before.Security, before.Origin, before.Held) == (now.Name, now.Installed,
            now.Available, now.Security, now.Origin, now.Held);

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

    public async Task<PendingPage<PendingUpdate>> List(PendingQuery query)
    {
        await using var database = await databases.CreateDbContextAsync();
        var rows = Selected(database, query);
        var page = await rows.OrderByDescending(row => row.Security).ThenBy(row => row.Since).ThenBy(row => row.Target)
            .ThenBy(row => row.Package)
            .Skip(query.Skip).Take(query.Take).ToListAsync();
        return new(await rows.CountAsync(),
        [
            .. page.Select(row => new PendingUpdate(
                row.Target, row.Name, ClusterId.Parse(row.Cluster), row.Package, row.Installed, row.Available, row.Security, row.Origin,
                row.Held, Time(row.Since), Time(row.Checked))),
        ]);
    }

    public async Task<PendingPage<PendingPackage>> Packages(PendingQuery query)
    {
        await using var database = await databases.CreateDbContextAsync();
        var packages = Selected(database, query).GroupBy(row => new { row.Package, row.Available })
            .Select(rows => new { rows.Key.Package, rows.Key.Available, Security = rows.Max(row => row.Security ? 1 : 0), Machines = rows.Count(), Since = rows.Min(row => row.Since) });
        var page = await packages.OrderByDescending(one => one.Security).ThenByDescending(one => one.Machines).ThenBy(one => one.Package)
            .ThenBy(one => one.Available)
            .Skip(query.Skip).Take(query.Take).ToListAsync();
        return new(await packages.CountAsync(),
            [.. page.Select(one => new PendingPackage(one.Package, one.Available, one.Security is 1, one.Machines, Time(one.Since)))]);
    }

    private static IQueryable<PendingUpdateRow> Selected(HistoryDb database, PendingQuery query)
    {
        var rows = database.PendingUpdates.AsNoTracking();
        rows = query.AgentId is { } target ? rows.Where(row => row.Target == target) : rows;
        rows = query.AgentIds is { } targets ? rows.Where(row => targets.Contains(row.Target)) : rows;
        rows = query.Package is { } package ? rows.Where(row => row.Package == package) : rows;
        rows = query.Security ? rows.Where(row => row.Security) : rows;
        rows = query.Cluster is { } cluster ? rows.Where(row => row.Cluster == cluster) : rows;
        return query.Clusters is { } seen ? rows.Where(row => seen.Contains(row.Cluster)) : rows;
    }

    private static DateTimeOffset Time(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
}
