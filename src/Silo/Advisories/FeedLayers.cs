using System.IO.Compression;
using System.Text;
using System.Text.Json;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Takes the packing off a file, layer by layer, and gives what is inside to its reader.</summary>
internal sealed class FeedLayers(FeedLimits limits, FeedCollector collector, CancellationToken cancellation)
{
    /// <summary>A web server may pack a file that is packed already.</summary>
    private const int MostPackings = 2;
    private const int TarMagicAt = 257;
    private const string Unpacked = "The unpacked file";

    /// <summary>Reads a whole file.</summary>
    public FeedRead Read(FeedInput input) => Read(input, packings: 0);

    private FeedRead Read(FeedInput input, int packings)
    {
        var head = input.Peek(512);
        if (packings < MostPackings && head is [0x1F, 0x8B, ..])
        {
            return ReadGzip(input, packings);
        }

        if (packings < MostPackings && head.StartsWith(XzReader.Magic))
        {
            using var xz = new XzReader(input, limits.FreeHeap);
            return ReadUnpacked("xz", xz.Read, packings);
        }

        if (head is [(byte)'P', (byte)'K', 3, 4, ..] or [(byte)'P', (byte)'K', 5, 6, ..])
        {
            input.Limit = Math.Min(input.Limit, limits.FileBytes);
            return UbuntuFeed.Read(ArchivedFiles.OfZip(input, limits, cancellation), limits, collector);
        }

        if (head.Length > TarMagicAt && head[TarMagicAt..].StartsWith("ustar"u8) && head[..TarMagicAt].Contains((byte)0))
        {
            return UbuntuFeed.Read(ArchivedFiles.OfTar(input, limits), limits, collector);
        }

        if (packings > 0)
        {
            input.Limit = limits.UnpackedJsonBytes;
        }

        return ReadText(input);
    }

    private FeedRead ReadGzip(FeedInput input, int packings)
    {
        input.MarkEnd();
        using var gzip = new GZipStream(input, CompressionMode.Decompress, leaveOpen: true);
        return ReadUnpacked("gzip", Inflate, packings);

        // Once the mark has been read, more data or an error shows that it was taken for a part of the file.
        int Inflate(byte[] buffer, int offset, int count)
        {
            try
            {
                var read = gzip.Read(buffer, offset, count);
                return read > 0 && input.MustNotEnd ? throw FeedRefusedException.CutOff() : read;
            }
            catch (InvalidDataException) when (input.MustNotEnd)
            {
                throw FeedRefusedException.CutOff();
            }
        }
    }

    private FeedRead ReadUnpacked(string format, Func<byte[], int, int, int> read, int packings)
    {
        using var unpacked = new FeedInput(
            (buffer, offset, count) => FeedRefusedException.WhileUnpacking(format, () => read(buffer, offset, count)),
            limits.UnpackedArchiveBytes, Unpacked, cancellation);
        return Read(unpacked, packings + 1);
    }

    private FeedRead ReadText(FeedInput input)
    {
        // Windows PowerShell and Notepad may save text as UTF-16. Its byte order mark becomes that of UTF-8.
        var encoding = input.Peek(2) switch
        {
            [0xFF, 0xFE] => Encoding.Unicode,
            [0xFE, 0xFF] => Encoding.BigEndianUnicode,
            _ => null,
        };
        if (encoding is null)
        {
            return ReadJson(input);
        }

        using var transcoded = Encoding.CreateTranscodingStream(input, encoding, Encoding.UTF8, leaveOpen: true);
        using var text = new FeedInput(transcoded.Read, limits.UnpackedJsonBytes, Unpacked, cancellation);
        return ReadJson(text);
    }

    private FeedRead ReadJson(FeedInput input)
    {
        RefuseAllButJson(input.Peek(4096));
        var json = new JsonStream(limits.TextBytes);
        try
        {
            json.Open(input);
            return ReadFeed(json);
        }
        catch (JsonException)
        {
            throw json.Problem ?? FeedRefusedException.Damaged("it is not valid JSON, or is nested too deeply");
        }
    }

    /// <summary>Debian's file has only objects, one for each package. The others have some texts and one list, in any order.</summary>
    private FeedRead ReadFeed(JsonStream json)
    {
        var debian = new DebianFeed(collector);
        var alpine = new AlpineFeed(collector);
        var exploited = new ExploitedFeed(collector);
        foreach (var name in json.Members())
        {
            if (json.Token is JsonTokenType.StartObject && !alpine.IsRecognised && !exploited.IsRecognised)
            {
                debian.ReadPackage(name.ToString(), json);
            }
            else if (debian.IsRecognised)
            {
                collector.Count(isUnderstood: false);
            }
            else if (!alpine.ReadMember(name, json))
            {
                exploited.ReadMember(name, json);
            }
        }

        json.Close();
        return (debian.IsRecognised, alpine.IsRecognised, exploited.IsRecognised) switch
        {
            (true, false, false) => debian.Finish(limits.DebianFloor),
            (false, true, false) => alpine.Finish(limits.AlpineFloor),
            (false, false, true) => exploited.Finish(limits.ExploitedFloor),
            _ => throw FeedRefusedException.NotUnderstood("The file is JSON, but has no advisories in a known format."),
        };
    }

    private static void RefuseAllButJson(ReadOnlySpan<byte> head)
    {
        if (head.StartsWith(Encoding.UTF8.Preamble))
        {
            head = head[Encoding.UTF8.Preamble.Length..];
        }

        switch (head.TrimStart(" \t\r\n"u8))
        {
            case [(byte)'{', ..]:
                return;
            case []:
                throw FeedRefusedException.TooSmall("The file is empty.");
            case [(byte)'<', ..]:
                throw FeedRefusedException.WebPage();
            case [(byte)'B', (byte)'Z', (byte)'h', ..] or [0x28, 0xB5, 0x2F, 0xFD, ..] or [(byte)'7', (byte)'z', 0xBC, 0xAF, ..]:
                throw FeedRefusedException.NotUnderstood("The file is packed with bzip2, zstd or 7-Zip. Only gzip and xz are unpacked.");
            default:
                throw FeedRefusedException.NotUnderstood("The file is not a file of advisories.");
        }
    }
}
