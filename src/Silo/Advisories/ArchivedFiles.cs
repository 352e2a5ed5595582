using System.Formats.Tar;
using System.IO.Compression;
using System.IO.Hashing;

namespace NannyOrleans.Silo.Advisories;

/// <summary>The files of a tar or a zip, one after the other. Nothing is extracted, so their names never become paths.</summary>
internal static class ArchivedFiles
{
    private const int MostFiles = 2_000_000;
    private const int MostHeaderBytes = 1 << 20;
    private const string OneFile = "A file in the archive";

    /// <summary>The regular files of a tar. It has been read to its end when the last one was taken.</summary>
    public static IEnumerable<(string Name, Stream Content)> OfTar(FeedInput input, FeedLimits limits)
    {
        input.MustNotEnd = true; // a tar ends with a block of zeros, and TarReader does not miss that
        var limit = input.Limit;
        var files = 0;
        using var tar = new TarReader(input, leaveOpen: true);
        while (true)
        {
            input.Limit = Math.Min(limit, input.Position + MostHeaderBytes); // TarReader keeps all headers of an entry in memory
            var entry = FeedRefusedException.WhileUnpacking("tar", () => ReadHeader(tar));
            input.Limit = limit;
            if (entry is null)
            {
                break;
            }

            RefuseAboveLimits(++files, entry.Length, limits);
            if (entry.DataStream is { } content)
            {
                if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile)
                {
                    yield return (entry.Name, content);
                }

                content.CopyTo(Stream.Null);
            }
        }

        if (!input.EndsAfterZeros())
        {
            throw FeedRefusedException.Damaged("data follows the end of its tar archive");
        }
    }

    /// <summary>The files of a zip. Its list of files is at its end, so it is copied to a file first.</summary>
    public static IEnumerable<(string Name, Stream Content)> OfZip(FeedInput input, FeedLimits limits, CancellationToken cancellation)
    {
        using var spool = ZipSpool.Of(input, limits.SpoolDirectory ?? Path.GetTempPath());
        using var zip = spool.Open();
        var files = 0;
        var unpacked = 0L;
        foreach (var entry in zip.Entries)
        {
            RefuseAboveLimits(++files, entry.Length, limits);
            unpacked += entry.Length;
            if (unpacked > limits.UnpackedArchiveBytes)
            {
                throw FeedRefusedException.TooLarge("The unpacked file", limits.UnpackedArchiveBytes, "bytes");
            }

            using var packed = FeedRefusedException.WhileUnpacking("zip", entry.Open);
            using var content = Checked(entry, packed, cancellation);
            yield return (entry.FullName, content);
            content.CopyTo(Stream.Null);
        }
    }

    /// <summary>ZipArchive misses some damage, so we compare the checksum of what we have really read.</summary>
    private static FeedInput Checked(ZipArchiveEntry entry, Stream packed, CancellationToken cancellation)
    {
        var checksum = new Crc32();
        return new FeedInput(Read, entry.Length, OneFile, cancellation);

        int Read(byte[] buffer, int offset, int count)
        {
            var read = FeedRefusedException.WhileUnpacking("zip", () => packed.Read(buffer, offset, count));
            checksum.Append(buffer.AsSpan(offset, read));
            if (read is 0 && checksum.GetCurrentHashAsUInt32() != entry.Crc32)
            {
                throw FeedRefusedException.Damaged("a checksum in the zip file is wrong");
            }

            return read;
        }
    }

    private static TarEntry? ReadHeader(TarReader tar)
    {
        try
        {
            return tar.GetNextEntry();
        }
        catch (InvalidOperationException)
        {
            // That is how TarReader refuses a name or attributes of more than 1 MiB.
            throw FeedRefusedException.TooLarge("A header in the archive", MostHeaderBytes, "bytes");
        }
    }

    private static void RefuseAboveLimits(int files, long length, FeedLimits limits)
    {
        if (files > MostFiles)
        {
            throw FeedRefusedException.TooLarge("The archive", MostFiles, "files");
        }

        if (length < 0 || length > limits.ArchivedFileBytes)
        {
            throw FeedRefusedException.TooLarge(OneFile, limits.ArchivedFileBytes, "bytes");
        }
    }
}
