using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Silo.Advisories;

namespace NannyOrleans.Silo.Tests.Advisories;

/// <summary>All that <see cref="FeedFile"/> made of a file that arrived as a request's body does.</summary>
internal sealed record ReadFeed(Outcome<FeedRead> Outcome, List<FeedPart> Parts)
{
    public FeedRead Read => Outcome.Value ?? throw new InvalidOperationException($"Refused: {Outcome.Refusal}");

    public string? Code => Outcome.Refusal?.Code;

    public List<AdvisoryEntry> Entries => [.. Parts.SelectMany(part => part.Entries)];

    public List<CveText> Texts => [.. Parts.SelectMany(part => part.Texts)];

    public static Task<ReadFeed> Of(string json, FeedLimits? limits = null) => Of(Encoding.UTF8.GetBytes(json), limits);

    public static async Task<ReadFeed> Of(byte[] file, FeedLimits? limits = null, int bytesAtOnce = int.MaxValue)
    {
        var parts = new List<FeedPart>();
        await using var body = new Body(file, bytesAtOnce);
        var outcome = await FeedFile.Read(body, limits ?? FeedLimits.WithoutFloors, Take, TestContext.Current.CancellationToken);
        return new(outcome, parts);

        Task Take(FeedPart part)
        {
            parts.Add(part);
            return Task.CompletedTask;
        }
    }

    public static byte[] Gzip(byte[] content) => GeneratedFeeds.Bytes(file =>
    {
        using var gzip = new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true);
        gzip.Write(content);
    });

    public static byte[] Xz(byte[] content, string options = "-0") =>
        GeneratedFeeds.Bytes(file => GeneratedFeeds.Xz(file, input => input.Write(content), options));

    public static byte[] Tar(params (string Name, string Content)[] files) => GeneratedFeeds.Bytes(file =>
    {
        using var tar = new TarWriter(file, leaveOpen: true);
        tar.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "osv/"));
        tar.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "osv/link.json") { LinkName = "cve" });
        foreach (var (name, content) in files)
        {
            using var data = new MemoryStream(Encoding.UTF8.GetBytes(content));
            tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = data });
        }
    });

    /// <summary>Can't seek, and refuses blocking reads.</summary>
    internal sealed class Body(byte[] content, int bytesAtOnce, Exception? atEnd = null) : MemoryStream(content)
    {
        public override bool CanSeek => false;

        public override long Seek(long offset, SeekOrigin loc) => throw new NotSupportedException();

        public override int Read(byte[] buffer, int offset, int count) => throw new InvalidOperationException("A blocking read.");

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var bytes = new byte[Math.Min(buffer.Length, bytesAtOnce)];
            var read = base.Read(bytes, 0, bytes.Length);
            bytes.AsMemory(0, read).CopyTo(buffer);
            return read is 0 && atEnd is not null ? ValueTask.FromException<int>(atEnd) : ValueTask.FromResult(read);
        }
    }
}
