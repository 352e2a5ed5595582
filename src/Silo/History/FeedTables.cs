using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Grains.Advisories;

namespace NannyOrleans.Silo.History;

/// <summary>
/// The tables <c>feed_generations</c> and <c>feed_rows</c>. Each step changes a generation's state only from the one that it expects, so
/// imports and pruning may run in several silos at once.
/// </summary>
internal sealed class FeedTables(IDbContextFactory<HistoryDb> databases, HistoryWrites writes) : IFeedTables
{
    private const int Writing = 0;
    private const int Whole = 1;
    private const int Dropping = 2;
    private const int KeysAtOnce = 100; // SQLite's driver needs quadratic time for parameters
    private const int DroppedAtOnce = 250;

    public Task Begin(string generation, DateTimeOffset now) => Change($"""
        INSERT INTO "feed_generations" ("Id", "State", "Rows", "UsedAt") VALUES ({generation}, {Writing}, 0, {now.ToUnixTimeMilliseconds()})
        ON CONFLICT DO NOTHING
        """);

    public async Task<bool> Add(FeedRows rows, DateTimeOffset now)
    {
        var isOpen = false;
        await writes.Write(async database =>
        {
            isOpen = await database.Execute($"""
                UPDATE "feed_generations" SET "UsedAt" = {now.ToUnixTimeMilliseconds()} WHERE "Id" = {rows.Generation} AND "State" = {Writing}
                """) is 1;
            foreach (var row in isOpen ? rows.Rows : [])
            {
                await database.Execute($"""
                    INSERT INTO "feed_rows" ("Generation", "Release", "Key", "Part", "Data")
                    VALUES ({rows.Generation}, {row.Release}, {row.Key}, {row.Part}, {row.Data.ToArray()}) ON CONFLICT DO NOTHING
                    """);
            }
        });
        return isOpen;
    }

    public async Task<bool> Finish(string generation, int rows, DateTimeOffset now) => await Change($"""
        UPDATE "feed_generations" SET "State" = {Whole}, "Rows" = {rows}, "UsedAt" = {now.ToUnixTimeMilliseconds()}
        WHERE "Id" = {generation} AND "State" <> {Dropping} AND {rows} = (SELECT count(*) FROM "feed_rows" WHERE "Generation" = {generation})
        """) is 1;

    public Task MarkUsed(string generation, DateTimeOffset at) =>
        Change($"""UPDATE "feed_generations" SET "UsedAt" = {at.ToUnixTimeMilliseconds()} WHERE "Id" = {generation}""");

    public Task Discard(string generation) =>
        Change($"""UPDATE "feed_generations" SET "State" = {Dropping} WHERE "Id" = {generation} AND "State" = {Writing}""");

    public async Task<bool> HasAllRows(string generation) => await Generations(command => $"""
        "Id" = {command.Parameter(generation)} AND "State" = {Whole}
        AND "Rows" = (SELECT count(*) FROM "feed_rows" WHERE "Generation" = "Id")
        """) is not [];

    public async Task<IReadOnlyList<FeedRow>?> Read(string generation, string release, IReadOnlyCollection<string>? keys)
    {
        var found = new List<FeedRow>();
        IEnumerable<string[]> portions = keys?.Chunk(KeysAtOnce) ?? [[]];
        foreach (var some in portions)
        {
            found.AddRange(await Query(
                command => $"""
                    SELECT "Key", "Part", "Data" FROM "feed_rows"
                    WHERE "Generation" = {command.Parameter(generation)} AND "Release" = {command.Parameter(release)} {Among(command, some)}
                    """,
                row => new FeedRow(release, row.GetString(0), row.GetInt32(1), row.GetFieldValue<byte[]>(2))));
        }

        // Afterwards: pruning changes the state before it drops the first row.
        var whole = await Generations(command => $""" "Id" = {command.Parameter(generation)} AND "State" = {Whole}""");
        return whole is [] ? null : found;

        static string Among(DbCommand command, string[] some) =>
            some is [] ? string.Empty : $"""AND "Key" IN ({string.Join(", ", some.Select(command.Parameter))})""";
    }

    public async Task Prune(IReadOnlyCollection<string> kept, DateTimeOffset before, CancellationToken cancellation)
    {
        var limit = before.ToUnixTimeMilliseconds();
        var unused = await Generations(command => $""" "State" = {Dropping} OR "UsedAt" < {command.Parameter(limit)}""");
        foreach (var generation in unused.Except(kept))
        {
            var marked = await Change($"""
                UPDATE "feed_generations" SET "State" = {Dropping} WHERE "Id" = {generation} AND ("State" = {Dropping} OR "UsedAt" < {limit})
                """);
            if (marked is 1)
            {
                await Drop(generation, cancellation);
            }
        }
    }

    private async Task Drop(string generation, CancellationToken cancellation)
    {
        int dropped;
        do
        {
            cancellation.ThrowIfCancellationRequested();
            dropped = await Change($"""
                DELETE FROM "feed_rows" WHERE ("Generation", "Release", "Key", "Part") IN
                (SELECT "Generation", "Release", "Key", "Part" FROM "feed_rows" WHERE "Generation" = {generation} LIMIT {DroppedAtOnce})
                """);
        }
        while (dropped > 0);

        // Another silo may be dropping the same rows, and may be killed.
        await Change($"""
            DELETE FROM "feed_generations" WHERE "Id" = {generation} AND NOT EXISTS (SELECT 1 FROM "feed_rows" WHERE "Generation" = {generation})
            """);
    }

    private async Task<int> Change(FormattableString statement)
    {
        var changed = 0;
        await writes.Write(async database => changed = await database.Execute(statement));
        return changed;
    }

    private Task<List<string>> Generations(Func<DbCommand, string> condition) =>
        Query(command => $"""SELECT "Id" FROM "feed_generations" WHERE {condition(command)}""", row => row.GetString(0));

    // Without a transaction, which on SQLite would take the turn of the one writer.
    private async Task<List<T>> Query<T>(Func<DbCommand, string> text, Func<DbDataReader, T> read)
    {
        await using var database = await databases.CreateDbContextAsync();
        await database.Database.OpenConnectionAsync();
        await using var command = database.Database.GetDbConnection().CreateCommand();
        command.CommandText = text(command);
        await using var rows = await command.ExecuteReaderAsync();
        var found = new List<T>();
        while (await rows.ReadAsync())
        {
            found.Add(read(rows));
        }

        return found;
    }
}
