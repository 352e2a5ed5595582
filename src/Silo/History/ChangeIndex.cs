using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Silo.History;

/// <summary>
/// The table <c>changes</c>, with a short row for each task that History shows. Most tasks are empty runs and their records are large, so
/// a page or a search would otherwise read far more than it shows.
/// </summary>
internal static class ChangeIndex
{
    /// <summary>Adds an ended task if History shows it. Idempotent.</summary>
    public static Task Add(HistoryDb database, OperationRecord task)
    {
        if (!HistoryTasks.IsListed(task))
        {
            return Task.CompletedTask;
        }

        var names = Normalize(string.Join('\n', HistoryTasks.ListNames(task)));
        return database.Execute(
            $"""
            INSERT INTO "changes" ("Id", "At", "Cluster", "Target", "Work", "Names")
            VALUES ({task.Id.Value}, {task.CompletedAt!.Value.ToUnixTimeMilliseconds()}, {task.Cluster.Value}, {task.Target},
                {task.Work.ToString()}, {names})
            ON CONFLICT ("Id") DO NOTHING
            """);
    }

    /// <summary>Finds the IDs of one page, newest first.</summary>
    public static async Task<List<string>> Find(HistoryDb database, HistoryQuery query)
    {
        var all = database.Database.SqlQueryRaw<Row>("""SELECT "Id", "At", "Cluster", "Target", "Work", "Names" FROM "changes" """);
        var rows = Select(all, query);
        if (query.Before is { } before)
        {
            // If that task was pruned, so is everything older.
            var at = await all.Where(row => row.Id == before).Select(row => (long?)row.At).FirstOrDefaultAsync() ?? long.MinValue;
            rows = rows.Where(row => row.At <= at && (row.At < at || row.Id.CompareTo(before) < 0));
        }

        var found = new List<(long At, string Id)>();
        foreach (var selected in query.Parts?.Select(part => Select(rows, part)) ?? [rows])
        {
            var newest = selected.OrderByDescending(row => row.At).ThenByDescending(row => row.Id).Take(query.Take);
            found.AddRange((await newest.Select(row => new { row.At, row.Id }).ToListAsync()).Select(row => (row.At, row.Id)));
        }

        var ordered = found.OrderByDescending(row => row.At).ThenByDescending(row => row.Id, StringComparer.Ordinal);
        return [.. ordered.Select(row => row.Id).Distinct().Take(query.Take)];
    }

    /// <summary>Removes the rows of tasks that are being pruned.</summary>
    public static Task Remove(HistoryDb database, IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var places = string.Join(", ", ids.Select((_, index) => $"{{{index}}}"));
        var statement = "DELETE FROM \"changes\" WHERE \"Id\" IN (" + places + ")";
        return database.Database.ExecuteSqlRawAsync(statement, ids, cancellationToken);
    }

    private static string Normalize(string text) => StorableText.Of(text).ToLowerInvariant();

    private static IQueryable<Row> Select(IQueryable<Row> rows, HistoryQuery query)
    {
        if (query.Clusters is { } clusters)
        {
            rows = rows.Where(row => clusters.Contains(row.Cluster));
        }

        if (query.Package is { } package)
        {
            var search = Normalize(package);
            rows = rows.Where(row => row.Names.Contains(search));
        }

        return query.Since?.ToUnixTimeMilliseconds() is { } since ? rows.Where(row => row.At >= since) : rows;
    }

    private static IQueryable<Row> Select(IQueryable<Row> rows, HistoryPart part)
    {
        var from = part.From?.ToUnixTimeMilliseconds() ?? long.MinValue;
        var until = part.Until?.ToUnixTimeMilliseconds() ?? long.MaxValue;
        rows = rows.Where(row => row.Target == part.Target && row.At >= from && row.At <= until);
        return part.Work?.ToString() is { } work ? rows.Where(row => row.Work == work) : rows;
    }

    private sealed class Row
    {
        public required string Id { get; init; }

        public required long At { get; init; }

        public required string Cluster { get; init; }

        public required string Target { get; init; }

        public required string Work { get; init; }

        public required string Names { get; init; }
    }
}
