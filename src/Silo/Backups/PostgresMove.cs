using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Silo.FeatureLevels;
using NannyOrleans.Silo.History;
using NannyOrleans.Silo.Storage;
using Npgsql;

namespace NannyOrleans.Silo.Backups;

/// <summary>
/// Copies a stopped server's SQLite data into its PostgreSQL database. The copy is one transaction and the SQLite files stay, so an
/// interrupted run leaves a server that works as before.
/// </summary>
public static class PostgresMove
{
    // Each database has its own schema versions and queries.
    private static readonly string[] NotCopied = ["__EFMigrationsHistory", "__EFMigrationsLock", "OrleansQuery"];

    /// <summary>Checks what can be checked while the server is still running, and changes nothing.</summary>
    /// <exception cref="CannotStartException">There is nothing to copy, or the target is in use.</exception>
    public static async Task Check(SiloOptions options)
    {
        if (!options.OnPostgres)
        {
            throw Section.Wrong("Silo:Postgres", "It is missing. Set it to the connection string of a new, empty database.");
        }

        if (BackupContents.Databases.FirstOrDefault(file => !File.Exists(options.PathOf(file))) is { } missing)
        {
            throw new CannotStartException($"{options.PathOf(missing)} is missing, so there is no SQLite data to move.");
        }

        await using var database = PostgresDatabase.Open(options);
        await using var target = await database.OpenConnectionAsync();
        if (await MoveMark.HasTables(target))
        {
            await CheckUnused(target);
        }
    }

    /// <summary>Copies all data.</summary>
    /// <param name="options">The settings, with both the data directory and the connection string.</param>
    /// <param name="migrateAccounts">Brings the tables of the accounts up to date in both databases.</param>
    /// <param name="progress">Gets a line for each table.</param>
    /// <exception cref="CannotStartException">There is nothing to copy, a server runs, or the target is in use.</exception>
    public static async Task Run(SiloOptions options, Func<NpgsqlDataSource, Task> migrateAccounts, TextWriter progress)
    {
        await Check(options);
        using var only = new DataDirectoryLock(options);
        var level = await new SqliteLevelMark(options.PathOf("grains.db")).Read();
        NewerData.Refuse(level);
        await using var database = PostgresDatabase.Open(options);
        await progress.WriteLineAsync("Creating the tables ...");
        await PostgresDatabase.InTurn(database, Move, CancellationToken.None);

        async Task Move()
        {
            await MigrateHistory(options, database);
            await migrateAccounts(database);
            await using var target = await database.OpenConnectionAsync();
            await CheckUnused(target);
            if (await new RestoreMarkFile(options).Read() is { } restored)
            {
                await Execute(target, RestoreMarkTable.BuildScript(restored));
            }

            await progress.WriteLineAsync("Copying ...");
            await using var transaction = await target.BeginTransactionAsync();
            foreach (var file in BackupContents.Databases)
            {
                await CopyFile(options.PathOf(file), target, progress);
            }

            await Execute(target, $"UPDATE data_level SET level = {level}; DELETE FROM installation_keys");
            await MoveMark.Create(target);
            await transaction.CommitAsync();
        }
    }

    private static async Task CheckUnused(NpgsqlConnection target)
    {
        if (!await MoveMark.MayOverwrite(target))
        {
            throw new CannotStartException($"The database {target.Database} has the data of a server already. Name a new, empty one.");
        }
    }

    private static async Task MigrateHistory(SiloOptions options, NpgsqlDataSource database)
    {
        var onSqlite = new DbContextOptionsBuilder<HistoryDb>().UseSqlite(SqliteFiles.Existing(options.PathOf("history.db")));
        var onPostgres = new DbContextOptionsBuilder<PostgresHistoryDb>().UseNpgsql(database, PostgresVersion.SupportOldest);
        onSqlite.SkipModelCheck();
        onPostgres.SkipModelCheck();
        await using var source = new HistoryDb(onSqlite.Options);
        await using var target = new PostgresHistoryDb(onPostgres.Options);
        await TablesMigration.Apply(source.Database, CancellationToken.None);
        await TablesMigration.Apply(target.Database, CancellationToken.None);
    }

    private static async Task CopyFile(string path, NpgsqlConnection target, TextWriter progress)
    {
        await using var source = new SqliteConnection(SqliteFiles.Existing(path));
        await source.OpenAsync();
        var tables = new List<(string Source, string Target)>();
        foreach (var table in ListTables(source).Except(NotCopied))
        {
            tables.Add((table, await FindTable(target, table)));
        }

        // An earlier run may have left a copy. The triggers keep the audit log from being emptied.
        foreach (var (_, table) in tables)
        {
            await Execute(target, $"ALTER TABLE \"{table}\" DISABLE TRIGGER USER");
        }

        await Execute(target, $"TRUNCATE {string.Join(", ", tables.Select(table => $"\"{table.Target}\""))}");
        foreach (var (_, table) in tables)
        {
            await Execute(target, $"ALTER TABLE \"{table}\" ENABLE TRIGGER USER");
        }

        foreach (var table in tables)
        {
            await new TableCopy(source, table.Source, target, table.Target).Run(progress);
        }
    }

    // A table comes after those that it refers to.
    private static List<string> ListTables(SqliteConnection source)
    {
        using var command = source.CreateCommand();
        command.CommandText = """
            WITH RECURSIVE tables(name, depth) AS (
                SELECT name, 0 FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'
                UNION SELECT child.name, depth + 1 FROM tables, sqlite_schema child, pragma_foreign_key_list(child.name) link
                WHERE link."table" = tables.name AND depth < 10)
            SELECT name FROM tables GROUP BY name ORDER BY max(depth), name
            """;
        using var rows = command.ExecuteReader();
        var names = new List<string>();
        while (rows.Read())
        {
            names.Add(rows.GetString(0));
        }

        return names;
    }

    private static async Task<string> FindTable(NpgsqlConnection target, string name)
    {
        await using var command = new NpgsqlCommand(
            "SELECT tablename::text FROM pg_tables WHERE schemaname = current_schema() AND lower(tablename) = lower($1)", target);
        command.Parameters.Add(new() { Value = name });
        return await command.ExecuteScalarAsync() as string
            ?? throw new CannotStartException($"PostgreSQL has no table for the SQLite table {name}. Nothing was moved.");
    }

    private static async Task Execute(NpgsqlConnection target, string statements)
    {
        await using var command = new NpgsqlCommand(statements, target);
        await command.ExecuteNonQueryAsync();
    }
}
