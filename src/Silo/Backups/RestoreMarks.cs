using System.Text.Json;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Fleet;
using Npgsql;

namespace NannyOrleans.Silo.Backups;

/// <summary>The mark of a restore on SQLite: a file beside the databases.</summary>
internal sealed class RestoreMarkFile(SiloOptions options) : IRestoreMark
{
    public const string Name = "restored.json";

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly string path = options.PathOf(Name);

    public static byte[] Serialize(RestoredBackup backup) => JsonSerializer.SerializeToUtf8Bytes(backup, Json);

    /// <inheritdoc/>
    public async Task<RestoredBackup?> Read()
    {
        if (!File.Exists(path))
        {
            return null;
        }

        // A damaged file says all the same that there was a restore.
        var written = File.GetLastWriteTimeUtc(path);
        try
        {
            return JsonSerializer.Deserialize<RestoredBackup>(await File.ReadAllBytesAsync(path), Json) ?? new(written, written);
        }
        catch (JsonException)
        {
            return new(written, written);
        }
    }

    /// <inheritdoc/>
    public Task Clear()
    {
        File.Delete(path);
        return Task.CompletedTask;
    }
}

/// <summary>The mark of a restore on PostgreSQL: a table of its own, since the first server may start on another machine.</summary>
internal sealed class RestoreMarkTable(NpgsqlDataSource database) : IRestoreMark
{
    /// <summary>The table. No backup has it.</summary>
    public const string Name = "restored_backup";

    /// <summary>Builds the statements that create it, replacing one that an earlier attempt has left.</summary>
    public static string BuildScript(RestoredBackup backup) => $"""
        DROP TABLE IF EXISTS {Name};
        CREATE TABLE {Name} (made_at timestamptz NOT NULL, restored_at timestamptz NOT NULL);
        INSERT INTO {Name} VALUES ('{backup.MadeAt:O}', '{backup.RestoredAt:O}');
        """;

    /// <inheritdoc/>
    public async Task<RestoredBackup?> Read()
    {
        try
        {
            await using var exists = database.CreateCommand($"SELECT to_regclass('{Name}') IS NOT NULL");
            if (await exists.ExecuteScalarAsync() is false)
            {
                return null;
            }

            await using var select = database.CreateCommand($"SELECT made_at, restored_at FROM {Name}");
            await using var row = await select.ExecuteReaderAsync();
            if (!await row.ReadAsync())
            {
                return null;
            }

            return new(await row.GetFieldValueAsync<DateTimeOffset>(0), await row.GetFieldValueAsync<DateTimeOffset>(1));
        }
        catch (NpgsqlException failure)
        {
            throw InWords(failure);
        }
    }

    /// <inheritdoc/>
    public async Task Clear()
    {
        try
        {
            await using var drop = database.CreateCommand($"DROP TABLE IF EXISTS {Name}");
            await drop.ExecuteNonQueryAsync();
        }
        catch (NpgsqlException failure)
        {
            throw InWords(failure);
        }
    }

    // The driver's exception can't be sent to a caller in another process.
    private static OrleansException InWords(NpgsqlException failure) => new($"The table {Name} can't be used: {failure.Message}");
}
