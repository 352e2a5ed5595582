using System.Data.Common;
using System.IO.Compression;
using System.Text;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Advisories;

namespace NannyOrleans.Silo.History;

/// <summary>The lists of installed packages in SQL: a packed row for each, with the time at which it was last known to be in use.</summary>
internal sealed class PackageLists(IDbContextFactory<HistoryDb> databases, HistoryWrites writes, TimeProvider clock) : IPackageLists
{
    private const int AtOnce = 200;

    // Thousands of machines may have one list. Most of their checks then write nothing.
    private static readonly TimeSpan RenewAfter = TimeSpan.FromDays(1);

    public async Task<IReadOnlyDictionary<string, string>> Read(IReadOnlyCollection<string> ids)
    {
        var texts = new Dictionary<string, string>();
        foreach (var some in ids.Distinct().Chunk(AtOnce))
        {
            var rows = await Query(
                command => $"""SELECT "Id", "Packed" FROM "package_lists" WHERE "Id" IN ({Parameters(command, some)})""",
                row => (Id: row.GetString(0), Packed: row.GetFieldValue<byte[]>(1)));
            foreach (var (id, packed) in rows)
            {
                if (Unpack(packed) is { } text && ReportedList.IdOf(text) == id)
                {
                    texts[id] = text;
                    continue;
                }

                // As long as a damaged row is there, no machine is asked for its text.
                await writes.Write(database => database.Execute($"""DELETE FROM "package_lists" WHERE "Id" = {id}"""));
            }
        }

        return texts;
    }

    public async Task<bool> Renew(string id)
    {
        var found = await Query(
            command => $"""SELECT "Used" FROM "package_lists" WHERE "Id" = {command.Parameter(id)}""", row => row.GetInt64(0));
        if (found is not [var used])
        {
            return false;
        }

        return used > (clock.GetUtcNow() - RenewAfter).ToUnixTimeMilliseconds() || await RenewAll([id]) > 0;
    }

    public Task Add(string id, string text)
    {
        var packed = Pack(text);
        return writes.Write(database => database.Execute(
            $"""
            INSERT INTO "package_lists" ("Id", "Used", "Packed") VALUES ({id}, {clock.GetUtcNow().ToUnixTimeMilliseconds()}, {packed})
            ON CONFLICT ("Id") DO UPDATE SET "Used" = excluded."Used"
            """));
    }

    /// <summary>Names the lists that were last renewed before a time.</summary>
    public Task<List<string>> UnusedSince(DateTimeOffset before) => Query(
        command => $"""SELECT "Id" FROM "package_lists" WHERE "Used" < {command.Parameter(before.ToUnixTimeMilliseconds())}""",
        row => row.GetString(0));

    /// <summary>Notes that some lists are in use now, and gives the number of those that are there.</summary>
    public Task<int> RenewAll(IEnumerable<string> ids) => Change(
        ids, command => $"""UPDATE "package_lists" SET "Used" = {command.Parameter(clock.GetUtcNow().ToUnixTimeMilliseconds())} WHERE""");

    /// <summary>Drops some lists, and gives their number. One that was renewed since a time stays.</summary>
    public Task<int> Drop(IEnumerable<string> ids, DateTimeOffset before) => Change(
        ids, command => $"""DELETE FROM "package_lists" WHERE "Used" < {command.Parameter(before.ToUnixTimeMilliseconds())} AND""");

    private async Task<int> Change(IEnumerable<string> ids, Func<DbCommand, string> beginning)
    {
        var changed = 0;
        foreach (var some in ids.Chunk(AtOnce))
        {
            var rows = 0;
            await writes.Write(async database =>
            {
                var command = database.Command(nameof(PackageLists));
                command.CommandText = $"""{beginning(command)} "Id" IN ({Parameters(command, some)})""";
                rows = await command.ExecuteNonQueryAsync();
            });
            changed += rows;
        }

        return changed;
    }

    // Outside a transaction: on SQLite that would wait for the writer.
    private async Task<List<T>> Query<T>(Func<DbCommand, string> statement, Func<DbDataReader, T> read)
    {
        await using var database = await databases.CreateDbContextAsync();
        await database.Database.OpenConnectionAsync();
        await using var command = database.Database.GetDbConnection().CreateCommand();
        command.CommandText = statement(command);
        await using var rows = await command.ExecuteReaderAsync();
        var found = new List<T>();
        while (await rows.ReadAsync())
        {
            found.Add(read(rows));
        }

        return found;
    }

    private static string Parameters(DbCommand command, string[] ids) => string.Join(", ", ids.Select(command.Parameter));

    private static byte[] Pack(string text)
    {
        using var packed = new MemoryStream();
        using (var packing = new ZLibStream(packed, CompressionLevel.Optimal))
        {
            packing.Write(Encoding.UTF8.GetBytes(text));
        }

        return packed.ToArray();
    }

    private static string? Unpack(byte[] packed)
    {
        try
        {
            using var unpacking = new ZLibStream(new MemoryStream(packed), CompressionMode.Decompress);
            using var bytes = new MemoryStream();
            unpacking.CopyTo(bytes);
            return Encoding.UTF8.GetString(bytes.GetBuffer(), 0, (int)bytes.Length);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}
