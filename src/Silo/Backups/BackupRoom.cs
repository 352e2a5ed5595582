namespace NannyOrleans.Silo.Backups;

/// <summary>Keeps a backup from filling a disk.</summary>
internal static class BackupRoom
{
    /// <summary>
    /// The bytes that stay free, for the databases to grow. That holds on every disk: datasets of ZFS and subvolumes of btrfs look like
    /// disks of their own and share their room, and PostgreSQL's files may be anywhere.
    /// </summary>
    public const long Reserve = 512 * Mebibyte;

    private const long Mebibyte = 1024 * 1024;
    private const string Cure = "Remove old backups, or make the disk larger.";

    /// <summary>Checks that there is room for a backup in a directory that exists.</summary>
    /// <exception cref="CannotStartException">There is none.</exception>
    public static void Check(SiloOptions options, string directory)
    {
        var databases = BackupContents.Databases.Select(options.PathOf);
        var files = databases.SelectMany(path => new FileInfo[] { new(path), new($"{path}-wal") });
        var bytes = options.OnPostgres ? BackupMarks.LastDumpBytes(options) : files.Sum(SizeOf);
        if (Lacking(bytes, new DriveInfo(directory).AvailableFreeSpace) is { } reason)
        {
            throw Refusal(options, reason);
        }
    }

    /// <summary>Says why there is no room, from the sizes; null when there is.</summary>
    public static string? Lacking(long bytes, long free)
    {
        if (free >= bytes + Reserve)
        {
            return null;
        }

        return $"it takes about {(bytes / Mebibyte) + 1} MiB, and {free / Mebibyte} MiB are free";
    }

    /// <summary>Copies a dump, whose size is not known beforehand, as long as the reserve stays free.</summary>
    /// <exception cref="CannotStartException">It does not fit.</exception>
    public static async Task Copy(SiloOptions options, Stream dump, FileStream file)
    {
        var disk = new DriveInfo(Path.GetDirectoryName(file.Name)!);
        var buffer = new byte[Mebibyte];
        while (true)
        {
            var read = await dump.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false);
            if (read is 0)
            {
                return;
            }

            if (disk.AvailableFreeSpace - read < Reserve)
            {
                throw Refusal(options, $"it was stopped after {file.Position / Mebibyte} MiB, because the disk is nearly full");
            }

            await file.WriteAsync(buffer.AsMemory(0, read));
        }
    }

    private static CannotStartException Refusal(SiloOptions options, string reason)
    {
        BackupMarks.NoteSkipped(options);
        return new($"No backup was made: {reason}. {Reserve / Mebibyte} MiB must stay free for the server. {Cure}");
    }

    // The log of a database comes and goes.
    private static long SizeOf(FileInfo file) => file.Exists ? file.Length : 0;
}
