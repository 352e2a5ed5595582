using System.Globalization;
using System.Text;

namespace NannyOrleans.Silo.Backups;

/// <summary>Files in the data directory by which a backup tells the server, and the next backup, how it went.</summary>
public static class BackupMarks
{
    private const string Skipped = "backup-skipped";
    private const string DumpSize = "last-dump-size";

    // A weekly backup renews a mark in time. An older size could refuse the dump of a database that has shrunk for ever.
    private static readonly TimeSpan StandsFor = TimeSpan.FromDays(8);

    /// <summary>True when the last backup on this machine was skipped for lack of room.</summary>
    public static bool IsSkipped(SiloOptions options) => IsRecent(options.PathOf(Skipped));

    /// <summary>Gives the size of the last dump of PostgreSQL; 0 when there is no recent one.</summary>
    internal static long LastDumpBytes(SiloOptions options)
    {
        var path = options.PathOf(DumpSize);
        if (IsRecent(path) && long.TryParse(File.ReadAllText(path), NumberStyles.None, CultureInfo.InvariantCulture, out var bytes))
        {
            return bytes;
        }

        return 0;
    }

    // An empty file, which a full disk may still take.
    internal static void NoteSkipped(SiloOptions options) => Try(() => BackupFiles.Create(options.PathOf(Skipped)).Dispose());

    internal static void NoteMade(SiloOptions options, string directory) => Try(() =>
    {
        File.Delete(options.PathOf(Skipped));
        if (options.OnPostgres)
        {
            var bytes = new FileInfo(Path.Combine(directory, BackupContents.Dump)).Length;
            BackupFiles.Write(options.PathOf(DumpSize), Encoding.ASCII.GetBytes(bytes.ToString(CultureInfo.InvariantCulture)));
        }
    });

    private static bool IsRecent(string path) =>
        File.Exists(path) && TimeProvider.System.GetUtcNow() - File.GetLastWriteTimeUtc(path) < StandsFor;

    private static void Try(Action note)
    {
        try
        {
            note();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"The result of the backup could not be recorded for the server: {failure.Message}");
        }
    }
}
