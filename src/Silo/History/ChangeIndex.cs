using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Silo.History;

/// <summary>
/// The table <c>changes</c>, with a short row for each task that History shows. Most tasks are empty runs and their records are large, so
/// a page or a search would otherwise read far more than it shows. Similar machines install the same packages on the same day, so they
/// share a row of <c>change_names</c>, which is all that a search for a package has to scan.
/// </summary>
internal static class ChangeIndex
{
    // With more matching lists than this, reading the newest tasks fills a page sooner than looking up each list's tasks.
    private const int MaxListsToLookUp = 500;

    /// <summary>Adds an ended task if History shows it. Idempotent.</summary>
    public static async Task Add(HistoryDb database, OperationRecord task)
    {
        if (!HistoryTasks.IsListed(task))
        {
            return;
        }

        var names = Normalize(string.Join('\n', HistoryTasks.ListNames(task)));
        var at = task.CompletedAt!.Value.ToUnixTimeMilliseconds();
        var nameList = CreateListId(at, names);
        await database.Execute(
            $"""INSERT INTO "change_names" ("Id", "Names") VALUES ({nameList}, {names}) ON CONFLICT ("Id") DO NOTHING""");
        await database.Execute(
            $"""
            INSERT INTO "changes" ("Id", "At", "Cluster", "Target", "Work", "NameList")
            VALUES ({task.Id.Value}, {at}, {task.Cluster.Value}, {task.Target}, {GetStoredName(task.Work)}, {nameList})
            ON CONFLICT ("Id") DO NOTHING
            """);
    }

    /// <summary>Finds the IDs of one page, newest first.</summary>
    public static async Task<List<string>> Find(HistoryDb database, HistoryQuery query)
    {
        var all = database.Database.SqlQueryRaw<Row>("""SELECT "Id", "At", "Cluster", "Target", "Work", "NameList" FROM "changes" """);
        var rows = Select(all, query);
        if (query.Package is { } package)
        {
            rows = await SelectPackage(database, rows, Normalize(package));
        }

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
    public static async Task Remove(HistoryDb database, IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var places = string.Join(", ", ids.Select((_, index) => $"{{{index}}}"));
        var statements = $"""
            DELETE FROM "change_names" WHERE "Id" IN (SELECT "NameList" FROM "changes" WHERE "Id" IN ({places}))
                AND NOT EXISTS (SELECT 1 FROM "changes" WHERE "NameList" = "change_names"."Id" AND "changes"."Id" NOT IN ({places}));
            DELETE FROM "changes" WHERE "Id" IN ({places})
            """;
        await database.Database.ExecuteSqlRawAsync(statements, ids, cancellationToken);
    }

    // The day is part of the ID, so that a new task never refers to a list that another silo is pruning.
    private static long CreateListId(long at, string names)
    {
        var text = FormattableString.Invariant($"{at / TimeSpan.MillisecondsPerDay}\n{names}");
        return BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private static async Task<IQueryable<Row>> SelectPackage(HistoryDb database, IQueryable<Row> rows, string search)
    {
        var lists = database.Database.SqlQueryRaw<NameList>("""SELECT "Id", "Names" FROM "change_names" """);
        var matching = lists.Where(list => list.Names.Contains(search)).Select(list => list.Id);
        var few = await matching.Take(MaxListsToLookUp + 1).ToListAsync();
        if (few.Count <= MaxListsToLookUp)
        {
            return rows.Where(row => few.Contains(row.NameList));
        }

        return rows.Where(row => matching.Contains(row.NameList));
    }

    private static string Normalize(string text) => StorableText.Of(text).ToLowerInvariant();

    private static IQueryable<Row> Select(IQueryable<Row> rows, HistoryQuery query)
    {
        if (query.Clusters is { } clusters)
        {
            rows = rows.Where(row => clusters.Contains(row.Cluster));
        }

        return query.Since?.ToUnixTimeMilliseconds() is { } since ? rows.Where(row => row.At >= since) : rows;
    }

    private static IQueryable<Row> Select(IQueryable<Row> rows, HistoryPart part)
    {
        var from = part.From?.ToUnixTimeMilliseconds() ?? long.MinValue;
        var until = part.Until?.ToUnixTimeMilliseconds() ?? long.MaxValue;
        rows = rows.Where(row => row.Target == part.Target && row.At >= from && row.At <= until);
        if (part.Work is not { } kind)
        {
            return rows;
        }

        var work = GetStoredName(kind);
        return rows.Where(row => row.Work == work);
    }

    // The JSON name, which stays the same when the enum's member is renamed.
    private static string GetStoredName(WorkKind work) => JsonSerializer.SerializeToElement(work).ToString();

    private sealed class Row
    {
        public required string Id { get; init; }

        public required long At { get; init; }

        public required string Cluster { get; init; }

        public required string Target { get; init; }

        public required string Work { get; init; }

        public required long NameList { get; init; }
    }

    private sealed class NameList
    {
        public required long Id { get; init; }

        public required string Names { get; init; }
    }
}
