using Microsoft.Data.Sqlite;

namespace NannyOrleans.Bench.Limits;

/// <summary>A database of a running server.</summary>
internal sealed class ServerTables : IDisposable
{
    private readonly SqliteConnection connection;

    public ServerTables(BenchServer server, string file)
    {
        connection = new($"Data Source={Path.Combine(server.DataDirectory, file)};Pooling=False");
        connection.Open();
    }

    /// <summary>Runs statements, and gives the first value of their result; 0 without one.</summary>
    public long Run(string statements)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statements;
        return (long?)command.ExecuteScalar() ?? 0;
    }

    /// <summary>Says what some rows take on disk with their indexes: the pages of a copy of their table that has only them.</summary>
    public void SaySize(string what, string table, string condition = "TRUE")
    {
        const string Pages = "SELECT page_count * page_size FROM pragma_page_count('copy'), pragma_page_size('copy')";
        using var schema = connection.CreateCommand();
        schema.CommandText = $"SELECT group_concat(sql, ';') FROM sqlite_schema WHERE tbl_name = '{table}' AND type <> 'trigger'";
        var making = ((string)schema.ExecuteScalar()!)
            .Replace("CREATE TABLE ", "CREATE TABLE copy.", StringComparison.Ordinal)
            .Replace("CREATE INDEX ", "CREATE INDEX copy.", StringComparison.Ordinal);
        Run($"ATTACH ':memory:' AS copy; {making}");
        var empty = Run(Pages);
        Run($"INSERT INTO copy.{table} SELECT * FROM main.{table} WHERE {condition}");
        var rows = Run($"SELECT count(*) FROM copy.{table}");
        Figures.Say($"  {what}: {(Run(Pages) - empty) / Math.Max(1, rows)} bytes a row, of {rows} rows");
        Run("DETACH copy");
    }

    public void Dispose() => connection.Dispose();
}
