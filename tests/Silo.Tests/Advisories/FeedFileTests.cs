using System.Text;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Silo.Advisories;

namespace NannyOrleans.Silo.Tests.Advisories;

/// <summary>How files are packed, saved, cut off and damaged, and their limits.</summary>
public sealed class FeedFileTests
{
    private static readonly DateTimeOffset Day = new(2030, 1, 2, 0, 0, 0, TimeSpan.Zero);
    private static readonly GeneratedFinding Finding = new("kettle", "CVE-2030-1000", "2.0-1") { Description = "Böils över." };
    private static readonly byte[] Json = GeneratedFeeds.Bytes(file => GeneratedFeeds.Debian(file, 0, Finding));
    private static readonly byte[] Tar = GeneratedFeeds.Bytes(file => GeneratedFeeds.UbuntuTar(file, Day, 1, Finding));
    private static readonly byte[] Zip = GeneratedFeeds.Bytes(file => GeneratedFeeds.UbuntuZip(file, Day, 1, Finding));

    public static TheoryData<string> WithChecksum => ["gzip", "xz", "tar.xz", "zip"];

    [Theory]
    [InlineData("json")]
    [InlineData("bom")]
    [InlineData("utf-16")]
    [InlineData("utf-16be")]
    [InlineData("gzip")]
    [InlineData("two gzip members")]
    [InlineData("xz")]
    [InlineData("xz blocks")]
    [InlineData("two xz streams")]
    [InlineData("tar")]
    [InlineData("tar.xz")]
    [InlineData("tar.xz.gz")]
    [InlineData("zip")]
    public async Task A_file_is_told_by_its_content_however_it_arrives(string form)
    {
        var file = Packed(form);
        foreach (var bytesAtOnce in (int[])[1, int.MaxValue])
        {
            var feed = await ReadFeed.Of(file, bytesAtOnce: bytesAtOnce);

            Assert.Null(feed.Outcome.Refusal);
            Assert.Contains(feed.Entries, entry => entry.Advisory == new Advisory(Finding.Cve, Finding.Fixed, Finding.Severity));
            Assert.Contains(feed.Texts, text => text.Summary == Finding.Description);
        }
    }

    [Theory]
    [MemberData(nameof(WithChecksum))]
    [InlineData("json")]
    [InlineData("xz blocks")]
    [InlineData("tar.xz.gz")]
    public async Task A_file_that_is_cut_off_anywhere_is_refused(string form)
    {
        var file = Packed(form);
        foreach (var length in Places(file).Where(length => length >= 6))
        {
            Assert.Equal((length, "feed-cut-off"), (length, (await ReadFeed.Of(file[..length])).Code));
        }
    }

    [Fact]
    public async Task A_tar_that_ends_between_two_files_or_has_a_gap_of_zeros_is_refused()
    {
        for (var length = 512; length < Tar.Length - 512; length += 512)
        {
            Assert.Equal("feed-cut-off", (await ReadFeed.Of(Tar[..length])).Code);
        }

        Assert.Equal("feed-cut-off", (await ReadFeed.Of(ReadFeed.Xz(Tar[..^1024]))).Code);
        Assert.Equal("feed-damaged", (await ReadFeed.Of([.. Tar, .. Tar])).Code);
    }

    [Theory]
    [MemberData(nameof(WithChecksum))]
    public async Task A_changed_byte_refuses_the_file_or_changes_no_advisory(string form)
    {
        var file = Packed(form);
        var whole = await ReadFeed.Of(file);
        foreach (var place in Places(file))
        {
            var damaged = file.ToArray();
            damaged[place] ^= 0x04;

            var feed = await ReadFeed.Of(damaged);

            Assert.True(feed.Outcome.IsRefused || feed.Entries.SequenceEqual(whole.Entries), $"byte {place} of {file.Length}");
        }
    }

    [Fact]
    public async Task Checksums_are_compared()
    {
        var xz = Packed("xz");
        var gzip = Packed("gzip");
        var zip = Zip.ToArray();
        xz[^(12 + ((BitConverter.ToInt32(xz, xz.Length - 8) + 1) * 4) + 1)] ^= 1; // before the footer and the index
        gzip[^8] ^= 1;
        zip[zip.AsSpan().LastIndexOf("PK\u0001\u0002"u8) + 16] ^= 1;

        foreach (var file in (byte[][])[xz, gzip, zip])
        {
            Assert.Equal("feed-damaged", (await ReadFeed.Of(file)).Code);
        }
    }

    [Theory]
    [InlineData("", "feed-nearly-empty", "is empty")]
    [InlineData("\uFEFF\n<!DOCTYPE html><title>Sign in</title>", "feed-not-understood", "web page")]
    [InlineData("404 Not Found", "feed-not-understood", "osv-all.tar.xz")]
    [InlineData("BZh91AY", "feed-not-understood", "bzip2")]
    [InlineData("[]", "feed-not-understood", "not a file of advisories")]
    [InlineData("{}", "feed-not-understood", "known format")]
    [InlineData("""{"error":{"code":429}}""", "feed-not-understood", "known format")]
    [InlineData("""{"vulnerabilities":[{"cve":{"id":"CVE-2030-1000"}}]}""", "feed-not-understood", "known format")]
    [InlineData("""{"catalogVersion":"2030.01.02","vulnerabilities":[]}""", "feed-nearly-empty", "CISA's list")]
    [InlineData("""{"catalogVersion":"2030.01.02","vulnerabilities":[{"id":1}]}""", "feed-not-understood", "format may have changed")]
    [InlineData("""{"distroversion":"v3.22","reponame":"main","packages":null}""", "feed-nearly-empty", "Alpine's file")]
    [InlineData("""{"packages":{},"distroversion":"v3.22","reponame":"main"}""", "feed-nearly-empty", "Alpine's file")]
    [InlineData("""{"a":{"b":nope}}""", "feed-damaged", "not valid JSON")]
    [InlineData("{} {}", "feed-damaged", "not valid JSON")]
    [InlineData("""{"a":[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[""", "feed-damaged", "nested too deeply")]
    public async Task Another_file_is_refused_with_its_cause(string text, string code, string cause)
    {
        var feed = await ReadFeed.Of(text);

        Assert.Equal(code, feed.Code);
        Assert.Contains(cause, feed.Outcome.Refusal!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_archive_of_other_records_is_not_understood() =>
        Assert.Equal("feed-not-understood", (await ReadFeed.Of(ReadFeed.Tar(("a.json", """{"id":"DEBIAN-CVE-2030-1000"}""")))).Code);

    [Fact]
    public async Task Each_feed_has_a_floor()
    {
        var alpine = GeneratedFeeds.Bytes(file => GeneratedFeeds.Alpine(file, "3.22", "main", 0, Finding));
        var exploited = GeneratedFeeds.Bytes(file => GeneratedFeeds.Exploited(file, Day, 20));
        foreach (var file in (byte[][])[Json, Tar, alpine, exploited])
        {
            Assert.Equal("feed-nearly-empty", (await ReadFeed.Of(file, FeedLimits.Default)).Code);
            Assert.Null((await ReadFeed.Of(file, FeedLimits.WithoutFloors)).Code);
        }
    }

    [Fact]
    public async Task Each_limit_refuses_what_is_above_it()
    {
        var limits = FeedLimits.WithoutFloors;
        (byte[] File, FeedLimits Limits)[] cases =
        [
            (Json, limits with { FileBytes = Json.Length - 1 }),
            (Zip, limits with { FileBytes = Zip.Length - 1 }),
            (Packed("gzip"), limits with { UnpackedJsonBytes = Json.Length - 1 }),
            (ReadFeed.Gzip(Tar), limits with { UnpackedArchiveBytes = Tar.Length - 1 }),
            (Zip, limits with { UnpackedArchiveBytes = 2_000 }),
            (Tar, limits with { ArchivedFileBytes = 500 }),
            (Zip, limits with { ArchivedFileBytes = 500 }),
            (Json, limits with { TextBytes = 16 }),
            (Json, limits with { Entries = 3 }),
            (ReadFeed.Tar((new string('n', 1_200_000), "{}")), limits),
            (WithDictionaryOf128MiB(Packed("xz")), limits),
        ];

        foreach (var (index, (file, lower)) in cases.Index())
        {
            Assert.Equal((index, "feed-too-large"), (index, (await ReadFeed.Of(file, lower)).Code));
        }
    }

    [Fact]
    public async Task A_dictionary_that_does_not_fit_into_the_heap_is_refused_with_the_memory_that_it_needs()
    {
        var small = FeedLimits.WithoutFloors with { FreeHeap = () => 50L << 20 };

        var large = await ReadFeed.Of(ReadFeed.Xz(Tar, "--lzma2=preset=0,dict=64MiB"), small);

        Assert.Equal("feed-no-memory", large.Code);
        Assert.Contains("It needs 80 MiB for that, and has 50 MiB free.", large.Outcome.Refusal!.Message, StringComparison.Ordinal);
        Assert.Null((await ReadFeed.Of(ReadFeed.Xz(Tar, "--lzma2=preset=0,dict=8MiB"), small)).Code);
    }

    [Fact]
    public async Task The_copy_of_a_zip_leaves_nothing_and_a_place_that_takes_none_is_named()
    {
        var directory = Directory.CreateTempSubdirectory("nanny-spool-");
        var limits = FeedLimits.WithoutFloors with { SpoolDirectory = directory.FullName };

        Assert.Null((await ReadFeed.Of(Zip, limits)).Code);
        directory.Delete(recursive: false);

        Assert.Contains(directory.FullName, (await ReadFeed.Of(Zip, limits)).Outcome.Refusal!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(WithChecksum))]
    public async Task A_lost_connection_is_not_called_a_damaged_file(string form)
    {
        var lost = new IOException("reset");
        await using var body = new ReadFeed.Body([.. Packed(form)[..^20]], int.MaxValue, lost);

        var reading = FeedFile.Read(body, _ => Task.CompletedTask, TestContext.Current.CancellationToken);

        Assert.Same(lost, await Assert.ThrowsAsync<IOException>(() => reading));
    }

    [Fact]
    public async Task One_large_package_comes_in_parts_and_the_reading_ends_with_its_caller()
    {
        var holes = Enumerable.Range(0, 6_000).Select(index => Finding with { Cve = GeneratedFeeds.Cve(index) });
        var file = GeneratedFeeds.Bytes(file => GeneratedFeeds.Debian(file, 0, holes));
        await using var failing = new ReadFeed.Body(file, int.MaxValue);
        await using var cancelled = new ReadFeed.Body(file, int.MaxValue);
        using var cancellation = new CancellationTokenSource();

        var feed = await ReadFeed.Of(file, FeedLimits.Default);
        await Assert.ThrowsAsync<TimeoutException>(() => FeedFile.Read(failing, _ => throw new TimeoutException(), cancellation.Token));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => FeedFile.Read(cancelled, _ => cancellation.CancelAsync(), cancellation.Token));

        Assert.Equal((24_000, 24_000, 6_000), (feed.Read.Entries, feed.Entries.Distinct().Count(), feed.Texts.Count));
        Assert.All(feed.Parts, part => Assert.InRange(part.Entries.Count, 1, 4_000));
        Assert.InRange(failing.Position, 1, file.Length * 2 / 3);
    }

    [Fact]
    [Long]
    public async Task A_file_of_the_real_size_gives_each_advisory_that_was_written()
    {
        const long Size = GeneratedFeeds.RealDebianBytes;
        var file = GeneratedFeeds.Bytes(file => GeneratedFeeds.Xz(file, input => GeneratedFeeds.Debian(input, Size)));

        var feed = await ReadFeed.Of(file, FeedLimits.Default);

        Assert.Equal(
            GeneratedFeeds.DebianHoles(Size).Where(hole => hole is { Fixed: not "0", Severity: not "unimportant" })
                .Select(hole => (hole.Source, hole.Cve, hole.Fixed)),
            feed.Entries.Where(entry => entry.Release is "debian/trixie")
                .Select(entry => (entry.Source, entry.Advisory.Cve, entry.Advisory.Fixed)));
    }

    /// <summary>Each place in a long run; else some, and all of the last 24, where checksums and end marks are.</summary>
    private static IEnumerable<int> Places(byte[] file) =>
        Enumerable.Range(0, file.Length).Where(place => place % TestSize.Of(61, 1) is 0 || place >= file.Length - 24);

    private static byte[] WithDictionaryOf128MiB(byte[] xz)
    {
        var blockHeader = xz.AsSpan(12);
        blockHeader[blockHeader.IndexOf((ReadOnlySpan<byte>)[0x21, 1]) + 2] = 30;
        return xz;
    }

    private static byte[] Packed(string form) => form switch
    {
        "json" => Json,
        "bom" => [.. Encoding.UTF8.Preamble, .. "\r\n"u8, .. Json, .. "\r\n"u8],
        "utf-16" => [.. Encoding.Unicode.Preamble, .. Encoding.Convert(Encoding.UTF8, Encoding.Unicode, Json)],
        "utf-16be" => [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.Convert(Encoding.UTF8, Encoding.BigEndianUnicode, Json)],
        "gzip" => ReadFeed.Gzip(Json),
        "two gzip members" => [.. ReadFeed.Gzip(Json[..100]), .. ReadFeed.Gzip(Json[100..])],
        "xz" => ReadFeed.Xz(Json),
        "xz blocks" => ReadFeed.Xz(Json, "-0 -T2 --block-size=200 --check=sha256"),
        "two xz streams" => [.. ReadFeed.Xz(Json[..100], "-0 --check=crc32"), 0, 0, 0, 0, .. ReadFeed.Xz(Json[100..])],
        "tar" => Tar,
        "tar.xz" => ReadFeed.Xz(Tar),
        "tar.xz.gz" => ReadFeed.Gzip(ReadFeed.Xz(Tar)),
        "zip" => Zip,
        _ => throw new ArgumentOutOfRangeException(nameof(form)),
    };
}
