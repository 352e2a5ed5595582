using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Silo.History;

namespace NannyOrleans.Silo.Tests.History;

/// <summary>The rows of feeds in the product's silo. The tests of a class share its one book, so each has a feed of its own.</summary>
public abstract class FeedTablesTests(TestSilo shared)
{
    private const string Release = "debian/bookworm";

    private readonly string name = $"feed{Guid.NewGuid():N}";

    private IAdvisoryStore Store => shared.Silo.Services.GetRequiredService<IAdvisoryStore>();

    private IFeedTables Tables => shared.Silo.Services.GetRequiredService<IFeedTables>();

    private IAdvisoriesGrain Book => shared.Silo.Grains.GetGrain<IAdvisoriesGrain>(0);

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    [Fact]
    public async Task What_was_written_in_parts_is_read_by_release_source_and_number()
    {
        var whole = new Advisory("CVE-2030-1", "1:2.0-1", "high") { Introduced = "1.0", Note = "Größe\0" };
        AdvisoryEntry[] kernel = [.. Enumerable.Range(0, 5000).Select(index => Entry("linux", index))];
        AdvisoryEntry[] others = [.. Enumerable.Range(0, 300).Select(index => Entry($"source{index}", index))];
        var since = new DateOnly(2030, 1, 2);
        var feed = await Put(
            new([new(Release, "curl", whole), new("debian/trixie", "wget", whole), .. kernel], [new("CVE-2030-1", null, ["curl"])]),
            new([.. others, Entry("odd\0name", 1)], [new("CVE-2030-1", "A flaw.", ["wget"]) { ExploitedSince = since }, new("CVE-2030-2", null, [])]));

        var read = await Store.Read(feed.Generation, Release, ["curl", "wget", "linux", "odd\0name", .. others.Select(entry => entry.Source)]);
        Assert.Equal([whole], read["curl"]);
        Assert.Equal(kernel.Select(entry => entry.Advisory), read["linux"]);
        Assert.Equal(302, read.Count);
        Assert.Empty(await Store.Read(feed.Generation, Release, []));
        var text = Assert.Single(await Store.Describe([feed.Generation], "cve-2030-1"));
        Assert.Equal(("A flaw.", since, "curl wget"), (text.Summary, text.ExploitedSince, string.Join(' ', text.Sources)));
        Assert.Empty(await Store.Describe([feed.Generation], "CVE-2030-3"));
        Assert.Equal(2, (await Store.Texts(feed.Generation)).Count);
    }

    [Fact]
    public async Task A_replaced_generation_stays_for_its_readers_and_a_pruned_one_is_no_empty_feed()
    {
        var first = await Put(new FeedPart([Entry("curl", 1)], []));
        await Tables.MarkUsed(first.Generation, Now.AddMinutes(-50));
        var second = await Put(new FeedPart([Entry("curl", 2)], []));
        await Prune(before: Now.AddMinutes(-40));
        Assert.Single(await Store.Read(first.Generation, Release, ["curl"]));

        await Prune(before: Now.AddMinutes(1));
        await Assert.ThrowsAsync<FeedMissingException>(() => Store.Read(first.Generation, Release, ["curl"]));
        await Assert.ThrowsAsync<FeedMissingException>(() => Store.Texts(first.Generation));
        await Assert.ThrowsAsync<FeedMissingException>(() => Store.Describe([first.Generation], "CVE-2030-1"));
        Assert.Equal(0, await RowsOf(first.Generation));
        Assert.Single(await Store.Read(second.Generation, Release, ["curl"]));
    }

    [Fact]
    public async Task An_import_that_was_killed_is_never_read_and_is_pruned_and_can_not_go_on()
    {
        var rows = new FeedRows(name, [.. Enumerable.Range(0, 300).Select(part => new FeedRow(Release, "curl", part, new byte[] { 1 }))]);
        await Tables.Begin(name, Now);
        Assert.True(await Tables.Add(rows, Now));
        Assert.True(await Tables.Add(rows, Now));
        Assert.Equal(300, await RowsOf(name));
        Assert.False(await Tables.Finish(name, 301, Now));
        Assert.Null(await Tables.Read(name, Release, ["curl"]));

        await Task.WhenAll(Prune(before: Now.AddMinutes(1)), Prune(before: Now.AddMinutes(1)));
        Assert.False(await Tables.Add(rows, Now));
        Assert.Equal(0, await RowsOf(name));
        var refused = await Book.TakeFile(new(name, [], 1, null, "hash", new()) { Generation = name });
        Assert.Equal("advisories-interrupted", refused.Refusal?.Code);
    }

    [Fact]
    public async Task A_feed_that_lacks_rows_is_dropped_and_named_as_lost()
    {
        var feed = await Put(new FeedPart([Entry("curl", 1), Entry("wget", 2)], []));
        await Book.CheckFeeds();
        Assert.NotNull((await Book.Book()).FindFeed(name));

        await shared.Silo.Services.GetRequiredService<HistoryWrites>().Write(database =>
            database.Execute($"""DELETE FROM "feed_rows" WHERE "Generation" = {feed.Generation} AND "Key" = 'wget'"""));
        await Book.CheckFeeds();
        Assert.Null((await Book.Book()).FindFeed(name));
        Assert.Contains("missing", (await Book.Status()).Feeds.Single(listed => listed.Name == name).Problem);
        Assert.True(await Book.RemoveFeed(name));
    }

    private static AdvisoryEntry Entry(string source, int index) => new(Release, source, new($"CVE-2030-{index}", $"{index}.0", null));

    private async Task Prune(DateTimeOffset before) =>
        await Tables.Prune([.. (await Book.Book()).Feeds.Select(feed => feed.Generation)], before, TestContext.Current.CancellationToken);

    private async Task<int> RowsOf(string generation)
    {
        await using var database = await shared.Silo.Services.GetRequiredService<IDbContextFactory<HistoryDb>>().CreateDbContextAsync();
        return (await database.Database.SqlQuery<int>($"""SELECT "Part" FROM "feed_rows" WHERE "Generation" = {generation}""").ToListAsync()).Count;
    }

    private async Task<Feed> Put(params FeedPart[] parts)
    {
        using var writer = new FeedWriter(shared.Silo.Grains);
        foreach (var part in parts)
        {
            await writer.Take(part);
        }

        return (await writer.Finish(new(name, [Release], 1, null, $"{Guid.NewGuid()}", new()))).Value!;
    }
}

[Long]
public sealed class FeedTablesOnPostgresTests(SiloOnPostgres silo) : FeedTablesTests(silo), IClassFixture<SiloOnPostgres>;

// A silo of its own: other classes expect advisories to be off.
public sealed class FeedTablesOnSqliteTests(SharedSilo silo) : FeedTablesTests(silo), IClassFixture<SharedSilo>;
