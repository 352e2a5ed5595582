using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Silo.History;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Silo.Tests.History;

public sealed class PackageListsTests(SharedPostgres postgres)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_list_is_stored_once_and_packed_and_goes_when_it_is_unused_or_damaged(bool onPostgres)
    {
        await using HistoryTables tables = onPostgres ? await new HistoryOnPostgres(postgres).Made() : await new HistoryFile().Made();
        using var writes = tables.Writes();
        var clock = new FakeTimeProvider();
        var lists = new PackageLists(tables, writes, clock);
        var text = string.Concat(Enumerable.Range(0, 600).Select(number => $"p\tlibrary{number}\t1.{number}-1\td\tDebian\n"));
        var id = ReportedList.IdOf(text);
        var other = ReportedList.IdOf("other");

        Assert.False(await lists.Renew(id));
        await Task.WhenAll(lists.Add(id, text), lists.Add(id, text), lists.Add(other, "other"));

        Assert.Equal(2, await tables.Count("package_lists"));
        Assert.InRange(await tables.Ask<long>("""SELECT sum(length("Packed")) FROM package_lists"""), 1, text.Length / 4);
        var absent = Enumerable.Range(0, 500).Select(number => $"{number:x64}");
        Assert.Equal(new Dictionary<string, string> { [id] = text }, await lists.Read([.. absent, id]));

        // A report names one of them while the pruning reads the ledgers.
        clock.Advance(TimeSpan.FromDays(9));
        var before = clock.GetUtcNow().AddDays(-7);
        var unused = await lists.UnusedSince(before);
        Assert.True(await lists.Renew(id));
        Assert.Equal((2, 1), (unused.Count, await lists.Drop(unused, before)));
        Assert.Equal([id], (await lists.Read([id, other])).Keys);

        await tables.Tell("""UPDATE package_lists SET "Packed" = substr("Packed", 1, 100)""");
        Assert.Empty(await lists.Read([id]));
        Assert.False(await lists.Renew(id));
    }
}
