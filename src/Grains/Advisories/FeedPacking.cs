using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.IO.Compression;
using System.Text;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Advisories;

/// <summary>
/// The data of a <see cref="FeedRow"/>: a byte for the format, the unpacked length, and the records in Brotli. This is stored, so
/// another layout needs another format byte.
/// </summary>
internal static class FeedPacking
{
    /// <summary>The release of the rows that have numbers.</summary>
    public const string Numbers = "";

    private const byte Format = 1;
    private const int HeadBytes = 5;
    private const int LongestKey = 250;

    /// <summary>False for a name that no package has, and that PostgreSQL could not store or index.</summary>
    public static bool IsKey(string name) => name.Length is > 0 and <= LongestKey && !name.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <summary>One of 256 keys, by FNV-1a.</summary>
    public static string KeyOf(string cve)
    {
        var hash = 2166136261;
        foreach (var letter in cve)
        {
            hash = unchecked((hash ^ char.ToUpperInvariant(letter)) * 16777619);
        }

        return ((hash >> 8) & 0xff).ToString("x2", CultureInfo.InvariantCulture);
    }

    public static void Write(BinaryWriter writer, Advisory advisory)
    {
        writer.Write(advisory.Cve);
        WriteOptional(writer, advisory.Fixed);
        WriteOptional(writer, advisory.Severity);
        WriteOptional(writer, advisory.Introduced);
        WriteOptional(writer, advisory.PaidFix);
        WriteOptional(writer, advisory.Note);
    }

    public static void Write(BinaryWriter writer, CveText text)
    {
        writer.Write(text.Cve);
        WriteOptional(writer, text.Summary);
        writer.Write7BitEncodedInt(text.ExploitedSince?.DayNumber + 1 ?? 0);
        writer.Write7BitEncodedInt(text.Sources.Count);
        foreach (var source in text.Sources)
        {
            writer.Write(source);
        }
    }

    public static byte[] Pack(ReadOnlySpan<byte> records)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(HeadBytes + BrotliEncoder.GetMaxCompressedLength(records.Length));
        buffer[0] = Format;
        BinaryPrimitives.WriteInt32LittleEndian(buffer.AsSpan(1), records.Length);
        if (!BrotliEncoder.TryCompress(records, buffer.AsSpan(HeadBytes), out var written, quality: 3, window: 18))
        {
            throw new InvalidOperationException("Brotli needs more room than its stated most.");
        }

        var packed = buffer[..(HeadBytes + written)];
        ArrayPool<byte>.Shared.Return(buffer);
        return packed;
    }

    /// <summary>Unpacks advisories. Versions and words repeat, so each is kept once in <paramref name="shared"/>.</summary>
    public static IEnumerable<Advisory> Advisories(FeedRow row, HashSet<string> shared)
    {
        return Records(row, reader => new Advisory(reader.ReadString(), Shared(reader), Shared(reader))
        {
            Introduced = Shared(reader),
            PaidFix = Shared(reader),
            Note = Shared(reader),
        });

        string? Shared(BinaryReader reader)
        {
            if (ReadOptional(reader) is not { } text)
            {
                return null;
            }

            if (shared.TryGetValue(text, out var known))
            {
                return known;
            }

            shared.Add(text);
            return text;
        }
    }

    public static IEnumerable<CveText> Texts(FeedRow row) => Records(row, reader =>
    {
        var cve = reader.ReadString();
        var summary = ReadOptional(reader);
        var day = reader.Read7BitEncodedInt();
        var sources = new string[reader.Read7BitEncodedInt()];
        for (var index = 0; index < sources.Length; index++)
        {
            sources[index] = reader.ReadString();
        }

        return new CveText(cve, summary, sources) { ExploitedSince = day is 0 ? null : DateOnly.FromDayNumber(day - 1) };
    });

    private static List<T> Records<T>(FeedRow row, Func<BinaryReader, T> read)
    {
        var packed = row.Data.Span;
        if (packed.Length < HeadBytes || packed[0] is not Format)
        {
            throw Unreadable();
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(packed[1..]);
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        if (!BrotliDecoder.TryDecompress(packed[HeadBytes..], buffer, out var written) || written != length)
        {
            throw Unreadable();
        }

        var records = new List<T>();
        using var reader = new BinaryReader(new MemoryStream(buffer, 0, length), Encoding.UTF8);
        while (reader.BaseStream.Position < length)
        {
            records.Add(read(reader));
        }

        ArrayPool<byte>.Shared.Return(buffer);
        return records;
    }

    private static FeedMissingException Unreadable() => new("The stored data of a feed of advisories is damaged. Import it again.");

    private static void WriteOptional(BinaryWriter writer, string? text)
    {
        writer.Write(text is not null);
        if (text is not null)
        {
            writer.Write(text);
        }
    }

    private static string? ReadOptional(BinaryReader reader) => reader.ReadBoolean() ? reader.ReadString() : null;
}
