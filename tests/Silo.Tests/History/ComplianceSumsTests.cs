using NannyOrleans.Domain.Compliance;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo.History;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.History;

/// <summary>A report without rows is counted by the database.</summary>
[NotQuick]
public sealed class ComplianceSumsTests(SharedPostgres postgres)
{
    private const long Day = 86_400_000;
    private static readonly DateTimeOffset Now = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_sums_are_those_of_the_rows_and_have_no_limit(bool onPostgres)
    {
        await using HistoryTables tables = onPostgres ? await new HistoryOnPostgres(postgres).Made() : await new HistoryFile().Made();
        using var writes = tables.Writes();
        var history = new ComplianceHistory(tables, writes);
        var machines = Enumerable.Range(0, 90).Select(number => new RosterMachine($"m{number}", "web", [], 7, 30, null)
        {
            NotRestartedSince = number % 7 is 0 ? Now.AddDays(-4) : null,
        });
        Roster[] rosters = [new(ClusterId.Parse("c0123456789abcdef"), [.. machines], [], [], [])];
        var query = new ComplianceQuery(Now.AddDays(-1), Now, null, null, Take: 0);
        var earlier = ComplianceReport.WithOldCode(query, rosters);
        var now = Now.ToUnixTimeMilliseconds();
        await tables.Tell($"""
            INSERT INTO exposures ("Target", "Package", "Since", "Cluster", "Security", "SecurityUnknown", "Available", "Until")
            WITH RECURSIVE n(i) AS (SELECT CAST(0 AS bigint) UNION ALL SELECT i + 1 FROM n WHERE i < 2000)
            SELECT 'm' || (i % 100), 'p' || i, {now} - (6 + i % 4) * {Day}, 'c', i % 3 = 0 AND i % 5 > 1, i % 11 = 0,
                CASE WHEN i % 101 > 0 THEN '2' END, CASE WHEN i % 13 < 7 THEN {now} - (i % 13 - 1) * {Day} END
            FROM n
            """);

        var whole = ComplianceReport.Of(query, rosters, (await history.Exposures(query, earlier))!, [], seal: null).Totals;
        Assert.True(whole is { Compliant: > 0, Overdue: > 0, Unknown: > 0, Closed: > 0 }, $"{whole}");
        Assert.Equal(whole, await Sums());

        await tables.Tell($"""
            INSERT INTO exposures ("Target", "Package", "Since", "Cluster", "Security", "Available")
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {ComplianceReport.MaxUpdates})
            SELECT 'm1', 'more' || i, {now}, 'c', FALSE, '2' FROM n
            """);
        Assert.Null(await history.Exposures(query, earlier));
        Assert.Equal(whole with { Open = whole.Open + ComplianceReport.MaxUpdates }, await Sums());

        async Task<ComplianceTotals> Sums()
        {
            var sums = new ComplianceSums(query, rosters);
            await history.CountExposures(query, earlier, sums);
            return sums.ToReport(await history.CountInstalls(query), seal: null, records: null).Totals;
        }
    }
}
