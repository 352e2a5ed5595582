using System.Globalization;
using Microsoft.Data.Sqlite;
using Npgsql;
using NpgsqlTypes;

namespace NannyOrleans.Silo.Backups;

/// <summary>Copies one SQLite table into the PostgreSQL table of the same name, inside the target's open transaction.</summary>
internal sealed class TableCopy(SqliteConnection source, string sourceTable, NpgsqlConnection target, string targetTable)
{
    private const int RowsBetweenReports = 100_000;

    /// <exception cref="CannotStartException">The tables differ, or a row is missing afterwards.</exception>
    public async Task Run(TextWriter progress)
    {
        var columns = await ReadColumns();
        var total = AskSource($"""SELECT count(*) FROM "{sourceTable}" """);
        if (AskSource($"SELECT count(*) FROM pragma_table_info('{sourceTable}')") != columns.Count)
        {
            throw new CannotStartException($"The table {sourceTable} has other columns in SQLite than in PostgreSQL. Nothing was moved.");
        }

        var copied = await CopyRows(columns, rows => progress.WriteLine($"  {targetTable}: {rows} of {total} rows"));
        if (copied != total)
        {
            throw new CannotStartException($"Only {copied} of the {total} rows of {sourceTable} were copied. Nothing was moved.");
        }

        foreach (var column in columns.Where(column => column.Sequence is not null))
        {
            await ContinueNumbering(column);
        }

        await progress.WriteLineAsync($"  {targetTable}: {total} rows");
    }

    private static Task WriteValue(NpgsqlBinaryImporter import, SqliteDataReader row, int at, string type) => type switch
    {
        _ when row.IsDBNull(at) => import.WriteNullAsync(),
        "bool" => import.WriteAsync(row.GetBoolean(at), NpgsqlDbType.Boolean),
        "int2" => import.WriteAsync(row.GetInt16(at), NpgsqlDbType.Smallint),
        "int4" => import.WriteAsync(row.GetInt32(at), NpgsqlDbType.Integer),
        "int8" => import.WriteAsync(row.GetInt64(at), NpgsqlDbType.Bigint),
        "float8" => import.WriteAsync(row.GetDouble(at), NpgsqlDbType.Double),
        "bytea" => import.WriteAsync(row.GetFieldValue<byte[]>(at), NpgsqlDbType.Bytea),

        // PostgreSQL refuses the character 0, which a task's output may have.
        "text" or "varchar" => import.WriteAsync(row.GetString(at).Replace('\0', '\uFFFD'), NpgsqlDbType.Text),
        "timestamptz" => import.WriteAsync(
            DateTimeOffset.Parse(row.GetString(at), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).UtcDateTime,
            NpgsqlDbType.TimestampTz),
        _ => throw new CannotStartException($"A column of the type {type} can't be copied. Nothing was moved."),
    };

    private async Task<long> CopyRows(List<Column> columns, Action<long> report)
    {
        // In brackets, because SQLite takes an unknown name in double quotes for a text.
        await using var select = source.CreateCommand();
        select.CommandText = $"SELECT {string.Join(", ", columns.Select(column => $"[{column.Name}]"))} FROM [{sourceTable}]";
        await using var rows = await select.ExecuteReaderAsync();
        var names = string.Join(", ", columns.Select(column => $"\"{column.Name}\""));
        await using var import = await target.BeginBinaryImportAsync($"COPY \"{targetTable}\" ({names}) FROM STDIN (FORMAT BINARY)");
        import.Timeout = TimeSpan.FromMinutes(30);
        for (var count = 1L; await rows.ReadAsync(); count++)
        {
            await import.StartRowAsync();
            for (var at = 0; at < columns.Count; at++)
            {
                await WriteValue(import, rows, at, columns[at].Type);
            }

            if (count % RowsBetweenReports is 0)
            {
                report(count);
            }
        }

        return (long)await import.CompleteAsync();
    }

    private async Task<List<Column>> ReadColumns()
    {
        await using var command = new NpgsqlCommand(
            """
            SELECT column_name::text, udt_name::text, pg_get_serial_sequence(quote_ident(table_name), column_name)
            FROM information_schema.columns WHERE table_schema = current_schema() AND table_name = $1 ORDER BY ordinal_position
            """,
            target);
        command.Parameters.Add(new() { Value = targetTable });
        await using var rows = await command.ExecuteReaderAsync();
        var columns = new List<Column>();
        while (await rows.ReadAsync())
        {
            columns.Add(new(rows.GetString(0), rows.GetString(1), rows.GetValue(2) as string));
        }

        return columns;
    }

    // SQLite's counter may be past the last row, and a notification target that has read up to there would skip reused numbers.
    private async Task ContinueNumbering(Column column)
    {
        var last = AskSource($"SELECT max([{column.Name}]) FROM [{sourceTable}]");
        if (AskSource("SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_sequence'") > 0)
        {
            last = Math.Max(last, AskSource($"SELECT max(seq) FROM sqlite_sequence WHERE name = '{sourceTable}'"));
        }

        await using var command = new NpgsqlCommand("SELECT setval($1::regclass, $2, false)", target);
        command.Parameters.Add(new() { Value = column.Sequence });
        command.Parameters.Add(new() { Value = last + 1 });
        await command.ExecuteNonQueryAsync();
    }

    private long AskSource(string statement)
    {
        using var command = source.CreateCommand();
        command.CommandText = statement;
        return command.ExecuteScalar() as long? ?? 0;
    }

    private sealed record Column(string Name, string Type, string? Sequence);
}
