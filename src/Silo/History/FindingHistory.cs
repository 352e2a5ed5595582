using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Silo.History;

/// <summary>The records of findings in SQL. A portion goes as one JSON parameter: a statement for each row would take minutes.</summary>
internal sealed class FindingHistory(IDbContextFactory<HistoryDb> databases, HistoryWrites writes) : IFindingHistory, IDisposable
{
    private const int PortionsAtOnce = 2;
    private const int PrunedAtOnce = 5000;
    private const string Records = """SELECT "Target", "Name", "Cve", "Source", "Phases", "Until", "EndedBy" FROM "holes" """;

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly SemaphoreSlim turns = new(PortionsAtOnce);

    /// <summary>Drops the records that ended before a time, some in each transaction.</summary>
    public static async Task Prune(HistoryWrites writes, DateTimeOffset before)
    {
        var limit = before.ToUnixTimeMilliseconds();
        var dropped = 0;
        do
        {
            await writes.Write(async database => dropped = await database.Execute(
                $"""
                DELETE FROM "holes" WHERE ("Target", "Cve", "Source", "Since") IN
                (SELECT "Target", "Cve", "Source", "Since" FROM "holes" WHERE "Until" < {limit} LIMIT {PrunedAtOnce})
                """));
        }
        while (dropped is PrunedAtOnce);
    }

    public void Dispose() => turns.Dispose();

    public async Task InTurn(Func<Task> portion)
    {
        await turns.WaitAsync();
        try
        {
            await portion();
        }
        finally
        {
            turns.Release();
        }
    }

    public async Task<Dictionary<string, string>> Marks(ClusterId cluster)
    {
        var marks = await Query(
            _ => """SELECT "Target", "Mark" FROM "hole_marks" WHERE "Cluster" = {0}""",
            row => (row.GetString(0), row.GetString(1)),
            cluster.Value);
        return marks.ToDictionary();
    }

    public async Task<IReadOnlyList<FindingRecord>> Exploited(ClusterId cluster) =>
        await Query(_ => $$"""{{Records}} WHERE "Cluster" = {0} AND "Exploited" = 1 AND "Until" IS NULL""", RecordOf, cluster.Value);

    // An expression has no index: the machines choose the rows, and no plan looks up each number on each machine.
    public async Task<IReadOnlyList<FindingRecord>> Read(
        ClusterId cluster, IReadOnlyCollection<string> machines, IReadOnlyCollection<string> cves) =>
        await Query(
            database => $$"""
                {{Records}} WHERE {{OfMachines(database)}} AND "Cluster" || '' = {0} AND "IsFinal" = 0
                AND ("Until" IS NULL OR "Cve" || '' IN {{TextsIn(database, 2)}})
                """,
            RecordOf,
            cluster.Value,
            JsonSerializer.Serialize(machines),
            JsonSerializer.Serialize(cves));

    public Task Keep(ClusterId cluster, IReadOnlyCollection<FindingRecord> records, IReadOnlyDictionary<string, string> marks) =>
        Task.Run(() =>
        {
            var recordRows = JsonSerializer.Serialize(records.Select(RowOf));
            var markRows = JsonSerializer.Serialize(marks.Select(mark => new[] { mark.Key, mark.Value }));
            return writes.Write(database => Store(database, cluster, recordRows, markRows));
        });

    // What was closed earlier is marked too, so that it is not opened again.
    public Task Finish(ClusterId cluster, IReadOnlyCollection<string> machines, string endedBy, DateTimeOffset now) =>
        writes.Write(async database =>
        {
            var ending = $$"""
                UPDATE "holes" SET "IsFinal" = 1, "EndedBy" = COALESCE("EndedBy", {2}),
                "Until" = COALESCE("Until", CASE WHEN "Since" > {3} THEN "Since" ELSE {3} END)
                WHERE {{OfMachines(database)}} AND "Cluster" || '' = {0} AND "IsFinal" = 0
                """;
            var forgetting = $$"""DELETE FROM "hole_marks" WHERE "Cluster" = {0} AND {{OfMachines(database)}}""";
            var ids = JsonSerializer.Serialize(machines);
            await database.Execute(FormattableStringFactory.Create(ending, cluster.Value, ids, endedBy, now.ToUnixTimeMilliseconds()));
            await database.Execute(FormattableStringFactory.Create(forgetting, cluster.Value, ids));
        });

    public async Task FinishGone(IReadOnlyList<ClusterId> fleet, DateTimeOffset now)
    {
        var recorded = await Query(_ => """SELECT DISTINCT "Cluster" FROM "hole_marks" """, row => ClusterId.Parse(row.GetString(0)));
        foreach (var gone in recorded.Except(fleet))
        {
            foreach (var machines in (await Marks(gone)).Keys.Chunk(FindingRecords.MachinesAtOnce))
            {
                await Finish(gone, machines, FindingRecord.MachineRemoved, now);
            }
        }
    }

    public async Task<FindingRecordPage> Find(ComplianceQuery query)
    {
        const string Open = """ "Since" <= {1} AND ("Until" IS NULL OR "Until" > {1})""";
        const string Closed = """ "Until" >= {0} AND "Until" <= {1}""";
        var limit = string.Create(CultureInfo.InvariantCulture, $"LIMIT {Math.Min(query.Take, ReportedVulnerabilities.MaxRows)}");
        object[] values =
        [
            query.From.ToUnixTimeMilliseconds(), query.At.ToUnixTimeMilliseconds(), JsonSerializer.Serialize(query.Clusters ?? []),
            query.Machine ?? string.Empty,
        ];
        var open = await Count(Open);
        var closed = await Count(Closed);
        if (open + closed is 0)
        {
            return FindingRecordPage.None;
        }

        var texts = new SharedTexts();
        FindingRecord[] records =
        [
            .. await Rows($"""{Open} AND "Exploited" = 1"""),
            .. await Rows($"""{Open} AND "Exploited" = 0 ORDER BY "Since", "Target", "Cve" {limit}"""),
            .. await Rows($"""{Closed} ORDER BY "Exploited" DESC, "Until" - "Since" DESC, "Target", "Cve" {limit}"""),
        ];

        // One that changes between the queries may be in two answers.
        return new([.. records.DistinctBy(record => (record.Machine, record.Cve, record.Source, record.Since))], open, closed);

        Task<List<FindingRecord>> Rows(string condition) =>
            Query(database => $"{Records} {Where(database)} {condition}", row => Sharing(RecordOf(row), texts), values);

        async Task<int> Count(string condition)
        {
            var counts = await Query(
                database => $"""SELECT COUNT(*) FROM "holes" {Where(database)} {condition}""", row => row.GetInt64(0), values);
            return (int)counts[0];
        }

        string Where(HistoryDb database)
        {
            var ofClusters = query.Clusters is null ? string.Empty : $""" "Cluster" IN {TextsIn(database, 2)} AND""";
            var ofMachine = query.Machine is null ? string.Empty : """ "Target" = {3} AND""";
            return $"WHERE{ofClusters}{ofMachine}";
        }
    }

    // Without WHERE, SQLite takes ON for the beginning of a join.
    private static async Task Store(HistoryDb database, ClusterId cluster, string records, string marks)
    {
        var rows = database is PostgresHistoryDb ? "json_array_elements({1}::json)" : "json_each({1})";
        var ofRecords = $$"""
            INSERT INTO "holes"
            ("Cluster", "Target", "Cve", "Source", "Since", "Name", "Phases", "Until", "EndedBy", "Exploited", "IsFinal")
            SELECT {0}, value ->> 0, value ->> 1, value ->> 2, CAST(value ->> 3 AS bigint), value ->> 4, value ->> 5,
                CAST(value ->> 6 AS bigint), value ->> 7, CAST(value ->> 8 AS integer), 0
            FROM {{rows}} WHERE TRUE
            ON CONFLICT ("Target", "Cve", "Source", "Since") DO UPDATE SET "Cluster" = excluded."Cluster", "Name" = excluded."Name",
                "Phases" = excluded."Phases", "Until" = excluded."Until", "EndedBy" = excluded."EndedBy",
                "Exploited" = excluded."Exploited", "IsFinal" = 0
            """;
        var ofMarks = $$"""
            INSERT INTO "hole_marks" ("Cluster", "Target", "Mark") SELECT {0}, value ->> 0, value ->> 1 FROM {{rows}} WHERE TRUE
            ON CONFLICT ("Cluster", "Target") DO UPDATE SET "Mark" = excluded."Mark"
            """;
        await database.Execute(FormattableStringFactory.Create(ofRecords, cluster.Value, records));
        await database.Execute(FormattableStringFactory.Create(ofMarks, cluster.Value, marks));
    }

    private static object?[] RowOf(FindingRecord record) =>
    [
        record.Machine, record.Cve, record.Source, record.Since.ToUnixTimeMilliseconds(), record.Name,
        JsonSerializer.Serialize(record.Phases, Json), record.Until?.ToUnixTimeMilliseconds(), record.EndedBy, record.WasExploited ? 1 : 0,
    ];

    private static FindingRecord RecordOf(DbDataReader row)
    {
        var phases = JsonSerializer.Deserialize<FindingPhase[]>(row.GetString(4), Json)!;
        return new(row.GetString(0), row.GetString(1), row.GetString(2), row.GetString(3), phases)
        {
            Until = row.IsDBNull(5) ? null : DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(5)),
            EndedBy = row.IsDBNull(6) ? null : row.GetString(6),
        };
    }

    private static FindingRecord Sharing(FindingRecord record, SharedTexts texts)
    {
        var phases = record.Phases.Select(phase => phase with
        {
            Installed = texts.Of(phase.Installed),
            Fixed = texts.Of(phase.Fixed),
            Severity = texts.Of(phase.Severity),
        });
        return new(texts.Of(record.Machine), texts.Of(record.Name), texts.Of(record.Cve), texts.Of(record.Source), phases.ToArray())
        {
            Until = record.Until,
            EndedBy = texts.Of(record.EndedBy),
        };
    }

    // Those of the second parameter. For IN, PostgreSQL expects so many rows that it reads the whole table.
    private static string OfMachines(HistoryDb database)
    {
        var machines = TextsIn(database, 1);
        return database is PostgresHistoryDb ? $"\"Target\" = ANY (ARRAY{machines})" : $"\"Target\" IN {machines}";
    }

    // The texts of a JSON array, which is the parameter of this number.
    private static string TextsIn(HistoryDb database, int parameter)
    {
        var place = string.Create(CultureInfo.InvariantCulture, $"{{{parameter}}}");
        var texts = database is PostgresHistoryDb ? $"json_array_elements_text({place}::json)" : $"json_each({place})";
        return $"(SELECT value FROM {texts})";
    }

    // On the thread pool: SQLite does its work in the caller's thread, which is a grain's.
    private Task<List<T>> Query<T>(Func<HistoryDb, string> format, Func<DbDataReader, T> read, params object[] values) =>
        Task.Run(async () =>
        {
            await using var database = await databases.CreateDbContextAsync();
            await database.Database.OpenConnectionAsync();
            await using var command = database.Database.GetDbConnection().CreateCommand();
            object[] names = [.. values.Select(command.Parameter)];
            command.CommandText = string.Format(CultureInfo.InvariantCulture, format(database), names);
            await using var rows = await command.ExecuteReaderAsync();
            var found = new List<T>();
            while (await rows.ReadAsync())
            {
                found.Add(read(rows));
            }

            return found;
        });
}
