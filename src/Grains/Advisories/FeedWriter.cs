using System.Buffers;
using System.Text;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Advisories;

/// <summary>
/// Stores one file under a new generation, in bounded memory and messages. It gathers a few MiB before it packs them: Ubuntu's file is
/// ordered by number, and each of its parts has only a few entries of each source package.
/// </summary>
public sealed class FeedWriter : IDisposable
{
    /// <summary>The answer when rows were pruned before their file was whole.</summary>
    public static readonly Refusal RowsGone = new(
        "advisories-interrupted", "The import has paused for over an hour, or the server's clock has jumped. Import the file again.");

    private const int MostGathered = 4 << 20;
    private const int BytesForKey = 150;
    private const int MostInRow = 60 << 10; // with one more record, below the large object heap
    private const int MostInMessage = 256 << 10;
    private const int MostRowsInMessage = 250;

    private readonly IGrainFactory grains;
    private readonly string generation = Ulid.NewUlid().ToString();
    private readonly Dictionary<(string Release, string Key), ArrayBufferWriter<byte>> gathered = [];
    private readonly List<FeedRow> packed = [];
    private readonly MemoryStream record = new();
    private readonly BinaryWriter writer;
    private int gatheredBytes;
    private int rows;
    private bool hasBegun;
    private bool isGone;

    /// <summary>Stores nothing yet.</summary>
    public FeedWriter(IGrainFactory grains)
    {
        this.grains = grains;
        writer = new(record, Encoding.UTF8);
    }

    private IFeedRowsGrain Tables => grains.GetGrain<IFeedRowsGrain>(0);

    /// <summary>Takes the next part.</summary>
    public async Task Take(FeedPart part)
    {
        foreach (var entry in part.Entries.Where(entry => FeedPacking.IsKey(entry.Release) && FeedPacking.IsKey(entry.Source)))
        {
            FeedPacking.Write(writer, entry.Advisory);
            Gather((entry.Release, entry.Source));
        }

        foreach (var text in part.Texts)
        {
            FeedPacking.Write(writer, text);
            Gather((FeedPacking.Numbers, FeedPacking.KeyOf(text.Cve)));
        }

        if (gatheredBytes >= MostGathered)
        {
            PackAll();
        }

        if (packed.Count >= MostRowsInMessage || packed.Sum(row => row.Data.Length) >= MostInMessage)
        {
            await Send();
        }
    }

    /// <summary>Stores the rest, and lets the file replace its feed. A file that is refused is discarded.</summary>
    public async Task<Outcome<Feed>> Finish(StoredFile file)
    {
        PackAll();
        await Send();
        var taken = await grains.GetGrain<IAdvisoriesGrain>(0).TakeFile(file with { Generation = generation, Rows = rows });
        if (taken.IsRefused)
        {
            await Discard();
        }

        return taken;
    }

    /// <summary>Gives the file up. Without this call its rows are pruned after an hour.</summary>
    public async Task Discard()
    {
        if (hasBegun)
        {
            await Tables.Discard(generation);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        writer.Dispose();
        record.Dispose();
    }

    private void Gather((string Release, string Key) place)
    {
        var bytes = record.GetBuffer().AsSpan(0, (int)record.Length);
        if (gathered.TryGetValue(place, out var full) && full.WrittenCount + bytes.Length > MostInRow)
        {
            Pack(place, full);
            gathered.Remove(place);
        }

        if (!gathered.TryGetValue(place, out var records))
        {
            records = new(bytes.Length);
            gathered[place] = records;
            gatheredBytes += BytesForKey;
        }

        records.Write(bytes);
        gatheredBytes += bytes.Length;
        record.SetLength(0);
    }

    private void Pack((string Release, string Key) place, ArrayBufferWriter<byte> records)
    {
        packed.Add(new(place.Release, place.Key, rows++, FeedPacking.Pack(records.WrittenSpan)));
        gatheredBytes -= BytesForKey + records.WrittenCount;
    }

    // In the order of the index, so that a transaction changes few of its pages.
    private void PackAll()
    {
        var ordered = gathered.OrderBy(pair => pair.Key.Release, StringComparer.Ordinal).ThenBy(pair => pair.Key.Key, StringComparer.Ordinal);
        foreach (var (place, records) in ordered)
        {
            Pack(place, records);
        }

        gathered.Clear();
    }

    private async Task Send()
    {
        if (!hasBegun)
        {
            hasBegun = true;
            await Tables.Begin(generation);
        }

        var sent = 0;
        while (sent < packed.Count && !isGone)
        {
            var count = 0;
            var bytes = 0;
            while (sent + count < packed.Count && count < MostRowsInMessage && bytes < MostInMessage)
            {
                bytes += packed[sent + count].Data.Length;
                count++;
            }

            isGone = !await Tables.Add(new(generation, packed.GetRange(sent, count)));
            sent += count;
        }

        packed.Clear();
    }
}
