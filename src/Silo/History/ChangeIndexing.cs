using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Silo.History;

/// <summary>Adds the tasks to <see cref="ChangeIndex"/> that an earlier release has stored, before or during the upgrade.</summary>
internal sealed class ChangeIndexing(IDbContextFactory<HistoryDb> databases, HistoryWrites writes, Passes passes)
    : RecurringService("history", passes)
{
    private const int AtOnce = 200;
    private const string DryRun = nameof(PatchMode.DryRun);

    // An agent can report a task some time after its end.
    private static readonly TimeSpan Overlap = TimeSpan.FromHours(1);

    private static readonly string[] Kinds =
    [
        nameof(OperationKind.Patch), nameof(OperationKind.Reboot), nameof(OperationKind.Rollback), nameof(OperationKind.CampaignStep),
    ];

    protected override TimeSpan Period => TimeSpan.FromHours(6);

    /// <summary>Reads the tasks that have ended since a time, in Unix milliseconds.</summary>
    public async Task CatchUp(long at, CancellationToken cancellationToken)
    {
        await using var database = await databases.CreateDbContextAsync(cancellationToken);
        var lastId = string.Empty;
        var settled = (Clock.GetUtcNow() - Overlap).ToUnixTimeMilliseconds();
        while (true)
        {
            var rows = await database.Operations
                .Where(row => row.Completed >= at && (row.Completed > at || row.Id.CompareTo(lastId) > 0))
                .OrderBy(row => row.Completed).ThenBy(row => row.Id).Take(AtOnce)
                .Select(row => new { row.Id, row.Completed, Record = Kinds.Contains(row.Kind) && row.Mode != DryRun ? row.Record : null })
                .ToListAsync(cancellationToken);
            if (rows is [])
            {
                return;
            }

            (at, lastId) = (rows[^1].Completed!.Value, rows[^1].Id);
            await Store([.. rows.Select(row => row.Record).OfType<string>().Select(OperationHistory.Read)], Math.Min(at, settled));
        }
    }

    protected override async Task Pass(CancellationToken stopping)
    {
        await using var database = await databases.CreateDbContextAsync(stopping);
        var readUntil = database.Database.SqlQueryRaw<long>("""SELECT "At" AS "Value" FROM "changes_read" """);
        await CatchUp(await readUntil.SingleAsync(stopping), stopping);
    }

    private Task Store(OperationRecord[] tasks, long readUntil) => writes.Write(async database =>
    {
        foreach (var task in tasks)
        {
            await ChangeIndex.Add(database, task);
        }

        await database.Execute($"""UPDATE "changes_read" SET "At" = {readUntil}""");
    });
}
