using SharpCompress.Compressors.Xz;

namespace NannyOrleans.Silo.Advisories;

/// <summary>
/// Unpacks xz with SharpCompress, block by block. Its own XZStream takes as much memory as a block asks for, up to gigabytes, and ends
/// silently after the first of several streams.
/// </summary>
internal sealed class XzReader(FeedInput input, Func<long> freeHeap) : IDisposable
{
    /// <summary>How a block asks for a dictionary of 64 MiB, which <c>xz -9</c> uses.</summary>
    private const int LargestDictionary = 28;
    private const byte Lzma2 = 0x21;

    /// <summary>What reading and storing the records take beside the dictionary.</summary>
    private const long BesideDictionary = 16L << 20;

    private long checkedDictionary;
    private XZHeader? header;
    private XZBlock? block;
    private ulong blocks;

    /// <summary>How an xz file begins.</summary>
    public static ReadOnlySpan<byte> Magic => [0xFD, (byte)'7', (byte)'z', (byte)'X', (byte)'Z', 0];

    /// <summary>Reads some unpacked bytes; none only at the end, when all checksums were right.</summary>
    public int Read(byte[] buffer, int offset, int count)
    {
        input.MustNotEnd = true;
        while (block is not null || OpenNextBlock())
        {
            var read = block!.Read(buffer, offset, count);
            if (read < count)
            {
                Dispose(); // a short read is the block's end, and has compared its checksum
            }

            if (read > 0)
            {
                return read;
            }
        }

        return 0;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        block?.Dispose();
        block = null;
    }

    private bool OpenNextBlock()
    {
        while (header is not null || !input.EndsAfterZeros())
        {
            header ??= XZHeader.FromStream(input);
            if (input.Peek(1) is [not 0])
            {
                RefuseLargeDictionary();
                block = new XZBlock(input, header.BlockCheckType, header.BlockCheckSize);
                blocks++;
                return true;
            }

            ReadIndexAndFooter();
        }

        return false;
    }

    private void RefuseLargeDictionary()
    {
        var fields = PeekWhole((input.Peek(1)[0] + 1) * 4)[1..];
        var flags = fields[0];
        fields = fields[1..];
        foreach (var sizeIsThere in (ReadOnlySpan<int>)[0x40, 0x80])
        {
            if ((flags & sizeIsThere) is not 0)
            {
                TakeNumber(ref fields);
            }
        }

        for (var filter = 0; filter <= (flags & 3); filter++)
        {
            var id = TakeNumber(ref fields);
            var length = checked((int)TakeNumber(ref fields));
            if (id is Lzma2)
            {
                CheckDictionary(fields[0]);
            }

            fields = fields[length..];
        }
    }

    private void CheckDictionary(byte code)
    {
        if (code > LargestDictionary)
        {
            throw FeedRefusedException.TooLarge("The dictionary of the xz file", 64, "MiB");
        }

        // Each block takes the place of the one before.
        var bytes = (2L | (code & 1L)) << ((code / 2) + 11);
        if (bytes <= checkedDictionary)
        {
            return;
        }

        var free = freeHeap();
        if (bytes + BesideDictionary > free)
        {
            throw FeedRefusedException.NoMemory(bytes + BesideDictionary, free);
        }

        checkedDictionary = bytes;
    }

    private void ReadIndexAndFooter()
    {
        // The index is a zero byte and the number of blocks, then their sizes. With the footer, 20 bytes are the least.
        var index = PeekWhole(20)[1..];
        if (TakeNumber(ref index) != blocks)
        {
            throw FeedRefusedException.Damaged("a block of its xz data is missing");
        }

        input.ReadByte();
        XZIndex.FromStream(input, indexMarkerAlreadyVerified: true);
        XZFooter.FromStream(input);
        header = null;
        blocks = 0;
    }

    private ReadOnlySpan<byte> PeekWhole(int count)
    {
        var bytes = input.Peek(count);
        return bytes.Length == count ? bytes : throw FeedRefusedException.CutOff();
    }

    /// <summary>Takes a number with seven bits in each byte, the lowest first.</summary>
    private static ulong TakeNumber(ref ReadOnlySpan<byte> bytes)
    {
        var number = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var next = bytes[0];
            bytes = bytes[1..];
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return number;
            }
        }
    }
}
