using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Silo.History;

/// <summary>Writes the rows that <see cref="UpdateLedger"/> decides, in the transaction that stores an operation's end.</summary>
internal static class LedgerWrites
{
    /// <summary>Takes an ended operation.</summary>
    public static async Task Take(HistoryDb database, OperationRecord ended, DateTimeOffset now)
    {
        if (UpdateLedger.ChangeOf(ended) is RowChange.None)
        {
            return;
        }

        switch (UpdateLedger.ChangeOf(ended, await EndedLater(database, ended)))
        {
            case RowChange.Installs:
                await CloseInstalled(database, ended, now);
                break;
            case RowChange.Lists:
                await ReplaceList(database, ended, DateTimeOffset.FromUnixTimeMilliseconds(now.ToUnixTimeMilliseconds()));
                break;
        }
    }

    // Statements, which cost a fraction of LINQ's queries: each installation comes here.
    private static async Task<IEnumerable<OperationRecord>> EndedLater(HistoryDb database, OperationRecord ended)
    {
        var records = await database.Texts(
            $"""
            SELECT "Record" FROM "operations"
            WHERE "Target" = {ended.Target} AND "Completed" > {ended.CompletedAt!.Value.ToUnixTimeMilliseconds()} AND "Mode" IS NOT NULL
            ORDER BY "Created" DESC LIMIT 20
            """);
        return records.Select(OperationHistory.Read);
    }

    private static async Task CloseInstalled(HistoryDb database, OperationRecord installation, DateTimeOffset now)
    {
        var names = database is PostgresHistoryDb ? "json_array_elements_text({1}::json)" : "json_each({1})";
        var removal = $$"""DELETE FROM "pending_updates" WHERE "Target" = {0} AND "Package" IN (SELECT value FROM {{names}})""";
        var closing = $$"""
            UPDATE "exposures" SET "Until" = {2}, "Operation" = {3}
            WHERE "Until" IS NULL AND "Target" = {0} AND "Package" IN (SELECT value FROM {{names}})
            """;
        var installed = JsonSerializer.Serialize(UpdateLedger.Installed(installation));
        await database.Execute(FormattableStringFactory.Create(removal, installation.Target, installed));
        await database.Execute(
            FormattableStringFactory.Create(closing, installation.Target, installed, now.ToUnixTimeMilliseconds(), installation.Id.Value));

        // What is left is of the old release. The next check lists what is still held.
        if (installation.Work is WorkKind.ReleaseUpgrade)
        {
            var target = installation.Target;
            await database.PendingUpdates.Where(row => row.Target == target && row.Source == SourceName.Packages).ExecuteDeleteAsync();
        }
    }

    private static async Task ReplaceList(HistoryDb database, OperationRecord check, DateTimeOffset now)
    {
        var target = check.Target;
        var pendingRows = database.PendingUpdates.Where(row => row.Target == target && row.Source == check.Source);
        PendingUpdate[] pending = [.. (await pendingRows.AsNoTracking().ToListAsync()).Select(row => row.Read())];
        var exposureRows = await ExposuresOf(database, check);

        var next = UpdateLedger.TakeList(new(pending, [.. exposureRows.Select(row => row.Read())]), check, now);

        // Most rows are there from the day before, and stay.
        var staying = pending.Select(update => update with { CheckedAt = now }).Intersect(next.Pending).ToHashSet();
        string[] leaving = [.. pending.Select(update => update.Package).Except(staying.Select(update => update.Package))];
        await pendingRows.Where(row => leaving.Contains(row.Package)).ExecuteDeleteAsync();
        await pendingRows.ExecuteUpdateAsync(set => set.SetProperty(row => row.Checked, now.ToUnixTimeMilliseconds()));
        database.PendingUpdates.AddRange(next.Pending.Except(staying).Select(PendingUpdateRow.Of));

        var byKey = exposureRows.ToDictionary(row => (row.Package, row.Since));
        foreach (var exposure in next.Exposures)
        {
            var since = exposure.Since.ToUnixTimeMilliseconds();
            if (!byKey.TryGetValue((exposure.Package, since), out var row))
            {
                row = new(target, exposure.Package, since, check.Cluster.Value, exposure.Security, exposure.Installed);
                database.Exposures.Add(row);
            }

            row.Write(exposure);
        }
    }

    private static async Task<List<ExposureRow>> ExposuresOf(HistoryDb database, OperationRecord check)
    {
        var target = check.Target;
        var ofMachine = database.Exposures.Where(row => row.Target == target && row.Source == check.Source);
        var rows = await ofMachine.Where(row => row.Until == null).ToListAsync();
        string[] notOpen = [.. UpdateLedger.Listed(check).Except(rows.Select(row => row.Package))];
        if (notOpen.Length > 0)
        {
            rows.AddRange(await ofMachine.Where(row => notOpen.Contains(row.Package) && row.Operation != null).ToListAsync());
        }

        return rows;
    }
}
