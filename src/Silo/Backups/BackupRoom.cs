namespace NannyOrleans.Silo.Backups;

/// <summary>Keeps a backup from filling the disk of the server that it saves.</summary>
internal static class BackupRoom
{
    /// <summary>The bytes that stay free on the disk of the data directory, for the databases to grow.</summary>
    public const long Reserve = 512 * Mebibyte;

    private const long Mebibyte = 1024 * 1024;

    /// <summary>Says why there is no room for a backup in a directory that exists; null when there is.</summary>
    public static string? Lacking(SiloOptions options, string directory)
    {
        // The size of a dump is not known beforehand.
        string[] databases = options.OnPostgres ? [] : [.. BackupContents.Databases.Select(options.PathOf)];
        var bytes = databases.SelectMany(path => new FileInfo[] { new(path), new($"{path}-wal") }).Sum(SizeOf);
        var disk = new DriveInfo(directory);
        var isDiskOfData = disk.TotalSize == new DriveInfo(options.PathOf(BackupContents.Keys[0])).TotalSize;
        return Lacking(bytes, disk.AvailableFreeSpace, isDiskOfData);
    }

    /// <summary>Decides the same from the sizes.</summary>
    public static string? Lacking(long bytes, long free, bool isDiskOfData)
    {
        var reserve = isDiskOfData ? Reserve : 0;
        if (free >= bytes + reserve)
        {
            return null;
        }

        var forServer = isDiskOfData ? $" The server needs {Reserve / Mebibyte} MiB more on the same disk." : string.Empty;
        return $"No backup was made: it takes {(bytes / Mebibyte) + 1} MiB, and {free / Mebibyte} MiB are free.{forServer} "
            + "Remove old backups, or make the disk larger.";
    }

    // The log of a database comes and goes.
    private static long SizeOf(FileInfo file) => file.Exists ? file.Length : 0;
}
