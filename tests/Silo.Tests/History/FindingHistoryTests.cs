using System.Diagnostics;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo.History;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.History;

public sealed class FindingHistoryTests(SharedPostgres postgres)
{
    private static readonly ClusterId Home = ClusterId.Parse("c0000000000000001");
    private static readonly ClusterId Other = ClusterId.Parse("c0000000000000002");
    private static readonly DateTimeOffset First = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly FindingPhase Fixable = new(First, FindingState.Fixable, "3.0.1-1", "3.0.9-1") { Severity = "high" };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_are_stored_once_found_by_their_time_ended_for_good_and_pruned(bool onPostgres)
    {
        await using var tables = await Tables(onPostgres);
        using var writes = tables.Writes();
        using var history = new FindingHistory(tables, writes);
        var phase = Fixable with { ExploitedSince = new(2020, 1, 1), Accepted = new("anna", "It's {0} \"fine\"\0 ✓", First.AddDays(9)) };
        var exploited = new FindingRecord("web", "wéb", "CVE-1", "openssl", [phase]);
        var closed =
            new FindingRecord("web", "wéb", "CVE-2", "tar", [Fixable]) { Until = First.AddDays(2), EndedBy = FindingRecord.Closed };
        var marks = new Dictionary<string, string> { ["web"] = "a" };
        await history.Keep(Home, [exploited, closed with { Until = null, EndedBy = null }], marks);
        await history.Keep(Home, [exploited, closed], marks);
        await history.Keep(Other, [new("db", "db", "CVE-2", "tar", [Fixable])], new Dictionary<string, string> { ["db"] = "b" });

        Assert.Equal(marks, await history.Marks(Home));
        Assert.Equal([phase], Assert.Single(await history.Exploited(Home)).Phases);
        Assert.Single(await history.Read(Home, ["web", "db"], []));
        Assert.Equal(2, (await history.Read(Home, ["web"], ["CVE-2"])).Count);
        Assert.Equal((0, 0, 0), await Count(new(First.AddDays(-9), First.AddDays(-1), null, null, 9)));
        Assert.Equal((3, 0, 3), await Count(new(First, First.AddDays(1), null, null, 9)));
        Assert.Equal((1, 1, 2), await Count(new(First, First.AddDays(3), [Home.Value], null, 9)));
        Assert.Equal((1, 0, 1), await Count(new(First, First.AddDays(3), null, "db", 9)));
        Assert.Equal((2, 1, 1), await Count(new(First, First.AddDays(3), null, null, Take: 0)));

        await history.FinishGone([Other], First.AddDays(5));
        Assert.Empty(await history.Marks(Home));
        Assert.Empty(await history.Read(Home, ["web"], ["CVE-1", "CVE-2"]));
        var ended = await history.Find(new(First, First.AddDays(6), [Home.Value], null, 9));
        Assert.Equal([FindingRecord.MachineRemoved, FindingRecord.Closed], ended.Records.Select(record => record.EndedBy));

        await new ComplianceHistory(tables, writes).Prune(First.AddDays(3));
        Assert.Equal(2, await tables.Count("holes"));

        async Task<(int Open, int Closed, int Read)> Count(ComplianceQuery query)
        {
            var page = await history.Find(query);
            return (page.Open, page.Closed, page.Records.Count);
        }
    }

    [Theory]
    [Long]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Half_a_million_records_are_written_in_portions_and_a_page_of_them_is_read(bool onPostgres)
    {
        const int Guests = 10_000;
        const int Holes = 50;
        await using var tables = await Tables(onPostgres);
        using var writes = tables.Writes();
        using var history = new FindingHistory(tables, writes);
        string[] cves = [.. Enumerable.Range(0, Holes).Select(number => $"CVE-2026-{10_000 + number}")];
        var all = Stopwatch.StartNew();
        var longest = TimeSpan.Zero;

        foreach (var guests in Enumerable.Range(100, Guests).Select(vmid => $"{Home}-lxc-{vmid}").Chunk(FindingRecords.HolesAtOnce / Holes))
        {
            var began = all.Elapsed;
            Assert.Empty(await history.Read(Home, guests, cves));
            FindingRecord[] records =
                [.. guests.SelectMany(_ => cves, (guest, cve) => new FindingRecord(guest, "web", cve, "curl", [Fixable]))];
            await history.Keep(Home, records, guests.ToDictionary(guest => guest, _ => "a"));
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, (all.Elapsed - began).Ticks));
        }

        var written = all.Elapsed;
        var page = await history.Find(new(First, First.AddDays(1), null, null, 50));
        Assert.Equal((Guests * Holes, 50), (page.Open, page.Records.Count));
        TestContext.Current.TestOutputHelper!.WriteLine($"all {written}, longest portion {longest}, a page {all.Elapsed - written}");
    }

    private async Task<HistoryTables> Tables(bool onPostgres)
    {
        if (onPostgres)
        {
            return await new HistoryOnPostgres(postgres).Made();
        }

        return await new HistoryFile().Made();
    }
}
