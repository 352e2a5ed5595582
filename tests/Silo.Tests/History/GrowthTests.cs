using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Silo.Advisories;
using NannyOrleans.Silo.History;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.History;

/// <summary>
/// More than a year of a fleet on the tables: hosts with ten guests each, every one patched once a week, and a campaign every ten days. What is kept for a
/// time stops growing; the audit log is kept for ever (docs/development/sizing.md).
/// <c>NANNY_GROWTH_HOSTS=1000</c> has a large fleet's.
/// </summary>
[NotQuick]
public sealed partial class GrowthTests(SharedPostgres postgres, ITestOutputHelper output)
{
    private const int Days = 450;
    private const int Operations = 400; // the days that they are kept
    private const int Metrics = 30;
    private const int Checks = 3;
    private const int Pending = 9;
    private const int Lists = 7;
    private static readonly int Hosts = int.Parse(Environment.GetEnvironmentVariable("NANNY_GROWTH_HOSTS") ?? "7", CultureInfo.InvariantCulture);
    private static readonly int FirstPrunedDay = TestSize.Of(usual: Operations - 20, whenLong: 0); // nothing is old enough before
    private static readonly DateTimeOffset Begin = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly string[] Filled =
    [
        "operations", "operation_outputs", "campaigns", "campaign_events", "metrics", "pending_updates", "exposures", "holes", "rosters",
        "alerts", "notices", "package_lists", "feed_generations", "feed_rows",
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task What_is_kept_for_a_time_comes_to_its_ceiling(bool onPostgres)
    {
        await using HistoryTables tables = onPostgres ? await new HistoryOnPostgres(postgres).Made() : await new HistoryFile().Made();
        var (clock, before) = (new FakeTimeProvider(), "");
        using var writes = tables.Writes();
        var passes = new Passes(clock, NullLogger<Passes>.Instance);
        var (grains, batches) = PlayedBatches.Start();
        var lists = new PackageListPruning(new(tables, writes, clock), grains, clock);
        var feeds = new FeedTables(tables, writes);
        var pruning = new OperationPruning(
            new(tables, writes, clock), new(tables, writes), new(tables), new(tables, writes), grains, new(), passes,
            NullLogger<OperationPruning>.Instance);
        var metrics = new MetricsHistory(tables, passes, NullLogger<MetricsHistory>.Instance);
        for (var day = 0; day < Days; day++)
        {
            clock.SetUtcNow(Begin.AddDays(day + 1));
            batches.Add(BatchOf(day));
            await Pass(tables, day);
            if (day >= FirstPrunedDay && day % 10 is 9)
            {
                await pruning.Prune(CancellationToken.None);
                await metrics.Prune(CancellationToken.None);
                await lists.Prune(CancellationToken.None);
                await feeds.Prune([$"g{day}"], clock.GetUtcNow() - AdvisoryDownloads.RowsStay, CancellationToken.None);
                output.WriteLine($"day {day + 1}: {await Counted(tables)}");
            }

            if (day + 1 is Days - 20)
            {
                before = await Counted(tables);
            }
        }

        var patches = Hosts * 11 / 7;
        var ofPatches = patches * Operations;
        var tasks = ofPatches + (Hosts * 11 * Checks);
        Assert.Equal(
            $"operations {tasks}, operation_outputs {tasks}, campaigns 40, campaign_events 2000, metrics {Hosts * 288 * Metrics}, "
            + $"pending_updates {patches * Pending}, exposures {ofPatches}, holes {ofPatches}, rosters {Operations}, alerts {Operations}, "
            + $"notices {Operations}, package_lists {patches * Lists}, feed_generations 1, feed_rows 10",
            await Counted(tables));
        Assert.Equal(Operations, batches.Count);
        Assert.Equal(before, await Counted(tables));
    }

    private static async Task Pass(HistoryTables tables, int day)
    {
        var (from, seconds) = (Begin.AddDays(day).ToUnixTimeMilliseconds(), Begin.AddDays(day).ToUnixTimeSeconds());
        await tables.Tell($"""
            BEGIN;
            INSERT INTO operations ("Id", "Kind", "Cluster", "Node", "Target", "Name", "Mode", "Batch", "RequestedBy", "Status", "Created", "Completed", "Record")
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {Hosts * 11 / 7})
            SELECT 'o{day}-' || i, 'Patch', 'c', 'pve1', 'lxc-' || i, 'ct', 'Apply', '{BatchOf(day)}', 'admin', 'Succeeded',
                {from} + i, {from} + i, '' FROM n;
            INSERT INTO operation_outputs ("Id", "StandardOutput", "StandardError")
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {Hosts * 11 / 7})
            SELECT 'o{day}-' || i, '', '' FROM n;
            COMMIT
            """);
        await AddCompliance(tables, day, from);
        if (day % 10 is 0)
        {
            await tables.Tell($"""INSERT INTO campaigns ("Id", "Cluster", "Completed", "Record") VALUES ('{day:D6}', 'c', {from + 1}, '')""");
            await tables.Tell($"""
                INSERT INTO campaign_events ("Campaign", "Number", "Record")
                WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 50) SELECT '{day:D6}', i, '' FROM n
                """);
        }

        if (day >= Days - Metrics - 30) // what is older is gone by the end
        {
            await AddShortLived(tables, day, from);
            await tables.Tell(
                $"""
                INSERT INTO metrics ("Cluster", "Node", "At", "Samples", "Data", "Guests")
                WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < {(Hosts * 288) - 1})
                SELECT 'c', 'pve' || (i / 288), {seconds} + (i % 288) * 300, 10, @payload, @payload FROM n
                """,
                Array.Empty<byte>());
        }
    }

    private static Task AddCompliance(HistoryTables tables, int day, long from) => tables.Tell(
        $"""
        BEGIN;
        INSERT INTO exposures ("Target", "Package", "Since", "Cluster", "Security", "Until")
        {Numbers(Hosts * 11 / 7)} SELECT 'lxc-' || i, 'openssl', {from}, 'c', TRUE, {from} + i FROM n;
        INSERT INTO holes ("Target", "Cve", "Source", "Since", "Cluster", "Until", "IsFinal", "Exploited", "Name", "Phases")
        {Numbers(Hosts * 11 / 7)} SELECT 'lxc-' || i, 'CVE-{day}', 'openssl', {from}, 'c', {from} + i, 0, 0, 'ct', '' FROM n;
        INSERT INTO rosters ("Cluster", "Day", "Machines", "Open", "Security", "Overdue", "Unchecked", "Record")
        VALUES ('c', {DateOnly.FromDateTime(Begin.UtcDateTime).DayNumber + day}, 0, 0, 0, 0, 0, @payload);
        INSERT INTO alerts ("Id", "Kind", "Severity", "Muted", "Ended", "Settled", "Record")
        VALUES ('a{day}', 'patch-failed', 1, FALSE, {from + 1}, TRUE, '');
        INSERT INTO notices ("Number", "At", "Record") VALUES ({day}, {from + 1}, '');
        COMMIT
        """,
        Array.Empty<byte>());

    // Each machine is checked. Some are never checked again, some lists are never named again, and a feed is replaced.
    private static Task AddShortLived(HistoryTables tables, int day, long from) => tables.Tell(
        $"""
        BEGIN;
        INSERT INTO operations
        ("Id", "Kind", "Cluster", "Node", "Target", "Name", "RequestedBy", "Status", "Created", "Completed", "Record")
        {Numbers(Hosts * 11)}
        SELECT 'c{day}-' || i, '{OperationHistory.Check}', 'c', 'pve1', 'lxc-' || i, 'ct', '', 'Succeeded',
            {from} + i, {from} + i, '' FROM n;
        INSERT INTO operation_outputs ("Id", "StandardOutput", "StandardError") {Numbers(Hosts * 11)} SELECT 'c{day}-' || i, '', '' FROM n;
        INSERT INTO pending_updates ("Target", "Package", "Name", "Cluster", "Security", "Since", "Checked")
        {Numbers(Hosts * 11 / 7)} SELECT 'gone{day}-' || i, 'openssl', 'ct', 'c', TRUE, {from}, {from} + i FROM n;
        INSERT INTO package_lists ("Id", "Used", "Packed") {Numbers(Hosts * 11 / 7)} SELECT 'l{day}-' || i, {from} + i, @payload FROM n;
        INSERT INTO feed_generations ("Id", "State", "Rows", "UsedAt") VALUES ('g{day}', 1, 10, {from});
        INSERT INTO feed_rows ("Generation", "Release", "Key", "Part", "Data")
        {Numbers(10)} SELECT 'g{day}', 'trixie', 'openssl', i, @payload FROM n;
        COMMIT
        """,
        Array.Empty<byte>());

    private static string Numbers(int last) => $"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {last})";

    private static string BatchOf(int day) => $"01M83HW1FS84TGPXTCYJ45{day:D4}";

    private static async Task<string> Counted(HistoryTables tables)
    {
        var counts = new List<string>();
        foreach (var name in Filled)
        {
            counts.Add($"{name} {await tables.Count(name)}");
        }

        return string.Join(", ", counts);
    }
}
