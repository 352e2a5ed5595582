using System.Diagnostics;

namespace NannyOrleans.Bench.Limits;

/// <summary>
/// Four reports at once of 2,000 containers with 200,000 updates. Then again with 200,000 vulnerabilities and 20,000 installations
/// more, which are the other limits of a report. The checks are real; a month of history is written into the tables.
/// </summary>
internal static class LargestReports
{
    private const string Report = "/api/compliance";
    private const long Day = 86_400_000;

    private static readonly (string Query, string Ending)[] Formats =
        [("format=html&details=true", "</html>"), ("format=csv", "\r\n"), ("format=json", "}"), ("format=html", "</html>")];

    public static async Task Measure(int tenths)
    {
        await using var limited = await LimitedServer.Start(hosts: 2 * tenths);
        var guests = await limited.Server.CheckContainers();
        Figures.Say($"{guests} containers checked, at most {limited.PeakMiB:F0} MiB");
        using var history = new ServerTables(limited.Server, "history.db");
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var updates = 20_000 * tenths;
        history.Run("""
            CREATE TEMP TABLE guests AS SELECT row_number() OVER () - 1 AS number, Target, Cluster, Name, Id FROM operations;
            CREATE INDEX temp.by_number ON guests (number);
            DELETE FROM exposures
            """);
        AddUpdates(history, guests, first: 0, updates, now);
        await FourAtOnce(limited, "reports", updates);

        AddHoles(history, guests, updates, now);
        AddInstalls(history, guests, updates / 10, now);
        await FourAtOnce(limited, "reports-with-all-limits", updates);

        AddUpdates(history, guests, first: updates, updates, now);
        var watch = Stopwatch.StartNew();
        var totals = (await limited.Server.Get($"{Report}?rows=0")).GetProperty("totals");
        var counted = totals.GetProperty("open").GetInt32() + totals.GetProperty("closed").GetInt32();
        Figures.Say($"the sums of {counted} updates: {watch.Elapsed.TotalSeconds:F1} s");
        Figures.Exactly("report-sums-beyond-the-limit", counted, "updates", 2 * updates);
        SaySizes(limited.Server, history);
    }

    private static async Task FourAtOnce(LimitedServer limited, string name, int updates)
    {
        var totals = (await limited.Server.Get($"{Report}?rows=1")).GetProperty("totals");
        if (totals.GetProperty("open").GetInt32() + totals.GetProperty("closed").GetInt32() != updates)
        {
            throw new InvalidOperationException($"The report does not have {updates} updates: {totals}");
        }

        var reports = await Task.WhenAll(Formats.Select(format => limited.Read($"{Report}?{format.Query}", format.Ending)));
        Figures.Say($"{name}: at most {limited.PeakMiB:F0} MiB");
        foreach (var (format, report) in Formats.Zip(reports))
        {
            Figures.Say($"  {format.Query}: {report.Megabytes:F0} MB after {report.Seconds:F1} s");
        }

        Figures.Exactly($"{name}-complete", reports.Count(report => report.IsComplete), "reports", Formats.Length);
        Figures.AtMost($"{name}-memory", limited.PeakMiB, "MiB", LimitedServer.LimitMiB);
    }

    // Half of them are closed, and a third is for security. A guest has other packages than its neighbours.
    private static void AddUpdates(ServerTables history, int guests, int first, int count, long now) => history.Run($"""
        INSERT INTO exposures (Target, Package, Since, Cluster, Security, Installed, Available, Cves, Until, Operation)
        WITH RECURSIVE n(i) AS (SELECT {first} UNION ALL SELECT i + 1 FROM n WHERE i + 1 < {first + count}),
        updates AS (SELECT *, i / {guests} * 10 + number % 10 AS package, i / {guests} AS turn FROM n JOIN guests ON number = i % {guests})
        SELECT Target, 'libpackage-' || package, {now - (5 * Day)} - turn % 20 * {Day} - number, Cluster, turn % 3 = 0,
            '2.' || package || '.1-1+deb12u1', '2.' || package || '.1-1+deb12u2',
            iif(turn % 3 = 0, 'CVE-2026-' || (10000 + package) || ' CVE-2026-' || (20000 + package), NULL),
            iif(turn % 2 = 0, {now - Day} - number, NULL), iif(turn % 2 = 0, Id, NULL)
        FROM updates
        """);

    private static void AddHoles(ServerTables history, int guests, int count, long now) => history.Run($"""
        INSERT INTO holes (Target, Cve, Source, Since, Cluster, Until, EndedBy, IsFinal, Exploited, Name, Phases)
        WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < {count}),
        found AS (SELECT *, i / {guests} * 10 + number % 10 AS hole, i / {guests} AS turn FROM n JOIN guests ON number = i % {guests})
        SELECT Target, 'CVE-2026-' || (10000 + hole), 'package-' || (hole / 30), {now - (9 * Day)}, Cluster,
            iif(turn % 2 = 0, {now - Day}, NULL), iif(turn % 2 = 0, 'closed', NULL), 0, 0, Name,
            json_array(json_object('from', '{DateTimeOffset.FromUnixTimeMilliseconds(now - (9 * Day)):O}', 'state', 'fixable',
                'installed', '2.' || hole || '.1-1+deb12u1', 'fixed', '2.' || hole || '.1-1+deb12u2', 'severity', 'high'))
        FROM found
        """);

    // Copies of the checks, each with the packages that it has found.
    private static void AddInstalls(ServerTables history, int guests, int count, long now) => history.Run($"""
        INSERT INTO operations (Id, Kind, Cluster, Node, Target, Name, Mode, RequestedBy, Status, Created, Completed, Record)
        WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < {count})
        SELECT substr(o.Id, 1, 20) || printf('%06d', i), 'Patch', o.Cluster, Node, o.Target, o.Name, 'Apply', RequestedBy, Status,
            {now - Day} - i, {now - Day} - i, Record
        FROM n JOIN guests ON number = i % {guests} JOIN operations o ON o.Id = guests.Id
        """);

    private static void SaySizes(BenchServer server, ServerTables history)
    {
        Figures.Say($"on disk, with indexes:");
        history.SaySize("checks", "operations", "Mode <> 'Apply'");
        foreach (var table in (string[])["operation_outputs", "pending_updates", "exposures", "holes", "rosters", "audit_log"])
        {
            history.SaySize(table, table);
        }

        using var grains = new ServerTables(server, "grains.db");
        foreach (var state in (string[])["guest", "inventory", "cluster", "batch"])
        {
            grains.SaySize($"the state {state}", "OrleansStorage", $"GrainType = '{state}'");
        }
    }
}
