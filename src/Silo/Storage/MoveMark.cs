using Npgsql;

namespace NannyOrleans.Silo.Storage;

/// <summary>The table that says that a database was filled from SQLite. Until a server has used the copy, it may be made again.</summary>
internal static class MoveMark
{
    public const string Table = "moved_from_sqlite";

    public static Task<bool> Exists(NpgsqlConnection connection) => Ask(connection, $"SELECT to_regclass('{Table}') IS NOT NULL");

    public static Task<bool> HasTables(NpgsqlConnection connection) =>
        Ask(connection, """SELECT (to_regclass('orleansstorage'), to_regclass('audit_log'), to_regclass('"AspNetUsers"')) IS NOT NULL""");

    public static Task<bool> HasData(NpgsqlConnection connection) =>
        Ask(connection, "SELECT EXISTS (SELECT FROM OrleansStorage) OR EXISTS (SELECT FROM audit_log)");

    /// <summary>True when the database holds nothing but an unused copy, or nothing at all.</summary>
    public static async Task<bool> MayOverwrite(NpgsqlConnection connection)
    {
        if (await Exists(connection))
        {
            return await Ask(connection, $"SELECT NOT bool_or(is_used) FROM {Table}");
        }

        return !await HasData(connection) && !await Ask(connection, """SELECT EXISTS (SELECT FROM "AspNetUsers")""");
    }

    public static Task Create(NpgsqlConnection connection) =>
        Ask(connection, $"CREATE TABLE IF NOT EXISTS {Table} AS SELECT false AS is_used");

    public static Task SetUsed(NpgsqlConnection connection) => Ask(connection, $"UPDATE {Table} SET is_used = true WHERE NOT is_used");

    private static async Task<bool> Ask(NpgsqlConnection connection, string statement)
    {
        await using var command = new NpgsqlCommand(statement, connection);
        return await command.ExecuteScalarAsync() is true;
    }
}
