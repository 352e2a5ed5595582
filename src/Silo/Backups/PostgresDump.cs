using System.Text;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Silo.Storage;
using Npgsql;

namespace NannyOrleans.Silo.Backups;

/// <summary>Dumps and restores the server's part of a PostgreSQL database, which other applications may share.</summary>
internal static class PostgresDump
{
    // The schema in which the server finds its tables, and the one in which it creates new ones. They are normally the same.
    private const string OwnSchemas = """
        SELECT nspname::text FROM pg_namespace
        WHERE nspname = current_schema() OR oid = (SELECT relnamespace FROM pg_class WHERE oid = to_regclass('orleansstorage'))
        """;

    private const string CheckSearchPath = """
        DO $$ BEGIN
            IF to_regclass('orleansstorage') IS NULL THEN
                RAISE 'The server would not find the restored tables. Add this to its connection string: Search Path=%',
                    (SELECT relnamespace::regnamespace FROM pg_class WHERE relname = 'orleansstorage' ORDER BY oid DESC LIMIT 1);
            END IF;
        END $$;
        """;

    /// <summary>Writes a dump, all of it as it is at one instant.</summary>
    public static async Task Write(SiloOptions options, string path)
    {
        await using var file = BackupFiles.Create(path);
        await using var database = PostgresDatabase.Open(options);
        await using var connection = await Connect(database);
        var client = await PostgresClient.Create(options, connection);
        var schemas = await Query(connection, $"SELECT quote_ident(nspname) FROM ({OwnSchemas}) own");
        if (schemas is [])
        {
            throw new CannotStartException($"The database {connection.Database} has no schema of this server. Check its Search Path.");
        }

        // The list of silos is left out, because new silos would try to reach them after a restore.
        string[] arguments =
        [
            "--format=custom", "--no-password", "--no-owner", "--no-privileges", .. schemas.Select(schema => $"--schema={schema}"),
            "--exclude-table-data=*.orleansmembership*", $"--exclude-table=*.{RestoreMarkTable.Name}",
        ];
        await client.Run("pg_dump", arguments, dump => BackupRoom.Copy(options, dump.StandardOutput.BaseStream, file));
        file.Flush(flushToDisk: true);
    }

    /// <exception cref="CannotStartException">The server's schema has tables.</exception>
    public static async Task CheckEmpty(SiloOptions options)
    {
        await using var database = PostgresDatabase.Open(options);
        await using var connection = await Connect(database);
        var tables = await Query(connection, $"SELECT tablename::text FROM pg_tables WHERE schemaname IN ({OwnSchemas})");
        if (tables.Exists(table => table is not RestoreMarkTable.Name))
        {
            throw new CannotStartException(
                $"There are tables in the database {connection.Database} already. Stop the servers and make a new database.");
        }
    }

    /// <summary>Loads a dump and its restore mark in one transaction, and returns the database's name.</summary>
    /// <remarks>
    /// <c>pg_restore</c> can't load into a server that is older than itself, so its script goes through <c>psql</c>. The commit is only
    /// sent after all else has succeeded, so PostgreSQL rolls back whichever process fails or is killed.
    /// </remarks>
    public static async Task<string> Restore(SiloOptions options, string path, RestoredBackup restored, Action beforeCommit)
    {
        await using var database = PostgresDatabase.Open(options);
        await using var connection = await Connect(database);
        var client = await PostgresClient.Create(options, connection);
        var settings = await Query(connection, "SELECT name FROM pg_settings");
        var searchPath = (await Query(connection, "SELECT quote_literal(current_setting('search_path'))"))[0];
        var entries = await ListEntries(client, path, await Query(connection, "SELECT nspname::text FROM pg_namespace"));

        const string Loaded = "loaded";
        string[] toScript = ["--file=-", "--use-list=/dev/stdin", "--no-owner", "--no-privileges", "--no-comments", path];
        await client.Run("psql", ["--no-psqlrc", "--no-password", "--quiet", "--set=ON_ERROR_STOP=1", "--output=/dev/null"], async psql =>
        {
            await psql.StandardInput.WriteLineAsync("BEGIN;");
            await client.Run("pg_restore", toScript, async restore =>
            {
                await restore.StandardInput.WriteLineAsync(entries);
                restore.StandardInput.Close();
                await CopyScript(restore.StandardOutput.BaseStream, psql.StandardInput.BaseStream, settings);
            });
            await psql.StandardInput.WriteLineAsync($"""
                SELECT pg_catalog.set_config('search_path', {searchPath}, false);
                {CheckSearchPath}
                {RestoreMarkTable.BuildScript(restored)}
                \echo {Loaded}
                """);
            if (await psql.StandardOutput.ReadLineAsync() is not Loaded)
            {
                throw new IOException("psql has not loaded the whole backup.");
            }

            beforeCommit();
            await psql.StandardInput.WriteLineAsync("COMMIT;");
        });
        return connection.Database;
    }

    /// <summary>Copies a script of <c>pg_restore</c> without those of its opening settings that the server doesn't know.</summary>
    internal static async Task CopyScript(Stream script, Stream target, IReadOnlyList<string> knownSettings)
    {
        // Latin-1 passes every byte through unchanged.
        using var reader = new StreamReader(script, Encoding.Latin1, detectEncodingFromByteOrderMarks: false, 1 << 16, leaveOpen: true);
        while (await reader.ReadLineAsync() is { } line)
        {
            var words = line.Split(' ');
            if (words is ["SET", var name, "=", ..] && !knownSettings.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                continue;
            }

            await target.WriteAsync(Encoding.Latin1.GetBytes($"{line}\n"));
            if (words[0] is "CREATE" or "COPY")
            {
                break; // From here on, such a line could be part of a function or of the data.
            }
        }

        var buffer = new char[1 << 16];
        while (await reader.ReadAsync(buffer) is > 0 and var length)
        {
            await target.WriteAsync(Encoding.Latin1.GetBytes(buffer, 0, length));
        }
    }

    // Even an empty database has the schema "public", and an administrator may have created ours.
    private static async Task<string> ListEntries(PostgresClient client, string path, List<string> existingSchemas)
    {
        var list = string.Empty;
        await client.Run("pg_restore", ["--list", path], async restore => list = await restore.StandardOutput.ReadToEndAsync());
        return string.Join('\n', list.Split('\n').Where(entry => !IsExistingSchema(entry)));

        bool IsExistingSchema(string entry) =>
            existingSchemas.Exists(name => entry.Contains($" SCHEMA - {name} ", StringComparison.Ordinal));
    }

    private static async Task<NpgsqlConnection> Connect(NpgsqlDataSource database)
    {
        try
        {
            return await database.OpenConnectionAsync();
        }
        catch (NpgsqlException failure)
        {
            throw new CannotStartException($"Connecting to PostgreSQL failed: {failure.GetBaseException().Message}", failure);
        }
    }

    private static async Task<List<string>> Query(NpgsqlConnection connection, string statement)
    {
        await using var command = new NpgsqlCommand(statement, connection);
        await using var rows = await command.ExecuteReaderAsync();
        var values = new List<string>();
        while (await rows.ReadAsync())
        {
            values.Add(rows.GetString(0));
        }

        return values;
    }
}
