using NannyOrleans.Domain.Protections;
using NannyOrleans.Silo.Signing;
using NannyOrleans.Silo.Storage;

namespace NannyOrleans.Silo.Backups;

/// <summary>Puts a backup where a server will find it. It overwrites nothing.</summary>
internal static class BackupReading
{
    /// <summary>Puts it there.</summary>
    /// <param name="options">The server's settings.</param>
    /// <param name="directory">The backup.</param>
    /// <param name="replaces">Whether files that are in the way are moved aside, once the backup has been checked.</param>
    /// <returns>What was done, for a person.</returns>
    /// <exception cref="CannotStartException">It is no whole backup, or there is something already.</exception>
    public static async Task<string> Restore(SiloOptions options, string directory, bool replaces = false)
    {
        var contents = BackupContents.Read(directory, BackupContents.StoreOf(options));
        options.MakeDataDirectory();
        var restored = new RestoredBackup(contents.MadeAt, TimeProvider.System.GetUtcNow());
        var keys = contents.SmallFiles();
        var aside = replaces ? options.PathOf($"replaced-{restored.RestoredAt:yyyy-MM-ddTHHmmss}Z") : null;
        var where = options.OnPostgres
            ? await IntoPostgres(options, directory, keys, restored, aside)
            : IntoSqlite(options, directory, keys, restored, aside);
        var earlier = Directory.Exists(aside) ? $" The previous data is in {aside}." : null;
        return $"The backup of {contents.MadeAt:u} is in {where}.{earlier} Start the servers now. All schedules are paused. "
            + "When the hosts have connected, check the held packages and settings. Then run: nannyctl schedule resume";
    }

    private static void MoveAside(SiloOptions options, IEnumerable<string> files, string aside)
    {
        foreach (var file in files.SelectMany(file => (string[])[file, $"{file}-wal", $"{file}-shm"]))
        {
            if (File.Exists(options.PathOf(file)))
            {
                Directory.CreateDirectory(aside, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
                File.Move(options.PathOf(file), Path.Combine(aside, file));
            }
        }
    }

    private static string IntoSqlite(
        SiloOptions options, string directory, IReadOnlyList<string> keys, RestoredBackup restored, string? aside)
    {
        using var only = new DataDirectoryLock(options, restoring: true);
        var begun = options.PathOf(DataDirectoryLock.Restoring);
        string[] files = [.. keys, .. BackupContents.Databases];
        if (aside is not null)
        {
            var needed = files.Sum(file => new FileInfo(Path.Combine(directory, file)).Length);
            if (new DriveInfo(options.DataDirectory).AvailableFreeSpace < needed)
            {
                throw new CannotStartException($"The backup needs {(needed >> 20) + 1} MiB beside the current data. Free some space.");
            }

            BackupFiles.Write(begun, []); // first, so that no server starts on half of the files
            MoveAside(options, files.Union([HttpsFiles.Authority]), aside);
        }

        if (!File.Exists(begun)) // or what is there comes from a restore that was cut off, and is written once more
        {
            if (files.Except([HttpsFiles.PlainPortClosed]).FirstOrDefault(file => File.Exists(options.PathOf(file))) is { } there)
            {
                throw new CannotStartException($"{options.PathOf(there)} is there already. To move the data aside, add --replace.");
            }

            BackupFiles.Write(begun, []);
        }

        foreach (var file in files)
        {
            File.Delete(options.PathOf($"{file}-wal")); // another database's
            File.Delete(options.PathOf($"{file}-shm"));
            BackupFiles.Copy(Path.Combine(directory, file), options.PathOf(file));
        }

        new RestoreMarkFile(options).Write(restored);
        File.Delete(begun);
        return Path.GetFullPath(options.DataDirectory);
    }

    private static async Task<string> IntoPostgres(
        SiloOptions options, string directory, IReadOnlyList<string> keys, RestoredBackup restored, string? aside)
    {
        await PostgresDump.CheckEmpty(options);
        if (aside is not null)
        {
            MoveAside(options, keys, aside);
        }

        foreach (var key in keys)
        {
            var (saved, path) = (Path.Combine(directory, key), options.PathOf(key));
            if (!File.Exists(path))
            {
                continue;
            }

            if (!File.ReadAllBytes(path).AsSpan().SequenceEqual(File.ReadAllBytes(saved)))
            {
                throw new CannotStartException($"{path} is another key than the backup's. To move the keys aside, add --replace.");
            }
        }

        // All of it or nothing; keys that are there without it do no harm, and the same ones are no hindrance when this is done again.
        foreach (var key in keys.Where(key => !File.Exists(options.PathOf(key))))
        {
            BackupFiles.Copy(Path.Combine(directory, key), options.PathOf(key));
        }

        return await PostgresDump.Restore(options, Path.Combine(directory, BackupContents.Dump), restored);
    }
}
