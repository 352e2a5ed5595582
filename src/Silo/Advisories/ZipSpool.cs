using System.IO.Compression;

namespace NannyOrleans.Silo.Advisories;

/// <summary>A private copy of a zip. It has no name while it is used, so nothing stays when the process is killed.</summary>
internal sealed class ZipSpool : FileStream
{
    /// <summary>ZipArchive keeps the whole list of files in memory. This is enough for 200,000 records.</summary>
    private const int MostListBytes = 16 << 20;

    private long mayRead = long.MaxValue;

    private ZipSpool(string path)
        : base(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            BufferSize = 0,
        }) => File.Delete(path);

    /// <summary>Copies the rest of an input.</summary>
    public static ZipSpool Of(FeedInput input, string directory)
    {
        ZipSpool? spool = null;
        try
        {
            OnDisk(directory, () => spool = new ZipSpool(Path.Combine(directory, $"nanny-advisories-{Guid.NewGuid():N}.zip")));
            var buffer = new byte[64 << 10];
            while (input.Read(buffer) is > 0 and var count)
            {
                OnDisk(directory, () => spool!.Write(buffer, 0, count));
            }

            return spool!;
        }
        catch
        {
            spool?.Dispose();
            throw;
        }
    }

    /// <summary>Reads its list of files.</summary>
    public ZipArchive Open()
    {
        mayRead = MostListBytes;
        ZipArchive zip;
        try
        {
            zip = new ZipArchive(this, ZipArchiveMode.Read, leaveOpen: true);
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException)
        {
            throw FeedRefusedException.CutOff(); // the record that ends a zip is not there
        }

        FeedRefusedException.WhileUnpacking("zip", () => zip.Entries);
        mayRead = long.MaxValue;
        return zip;
    }

    /// <summary>Counts what is read. In a class derived from FileStream, reading into a span comes here too.</summary>
    public override int Read(byte[] buffer, int offset, int count)
    {
        var read = base.Read(buffer, offset, count);
        mayRead -= read;
        return mayRead >= 0 ? read : throw FeedRefusedException.TooLarge("The list of files in the zip", MostListBytes, "bytes");
    }

    private static void OnDisk(string directory, Action step)
    {
        try
        {
            step();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw FeedRefusedException.NoRoom(directory);
        }
    }
}
