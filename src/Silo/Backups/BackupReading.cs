using NannyOrleans.Domain.Protections;
using NannyOrleans.Silo.Signing;
using NannyOrleans.Silo.Storage;

namespace NannyOrleans.Silo.Backups;

/// <summary>Puts a backup where a server will find it. It overwrites nothing, and a failure leaves the data as it was.</summary>
internal static class BackupReading
{
    /// <summary>Verifies a backup, and changes nothing. The server may be running.</summary>
    /// <exception cref="CannotStartException">The backup is incomplete, or doesn't fit this server.</exception>
    public static BackupContents Check(SiloOptions options, string directory) =>
        BackupContents.Read(directory, BackupContents.StoreOf(options));

    /// <summary>Puts it there.</summary>
    /// <param name="options">The server's settings.</param>
    /// <param name="directory">The backup.</param>
    /// <param name="replaces">Whether files that are in the way are moved aside, once the backup has been checked.</param>
    /// <returns>What was done, for a person.</returns>
    /// <exception cref="CannotStartException">It is no whole backup, or there is something already.</exception>
    public static async Task<string> Restore(SiloOptions options, string directory, bool replaces = false)
    {
        var contents = Check(options, directory);
        if (options.OnPostgres)
        {
            await PostgresDump.CheckEmpty(options);
        }

        options.MakeDataDirectory();
        var restored = new RestoredBackup(contents.MadeAt, TimeProvider.System.GetUtcNow());
        var keys = contents.SmallFiles();
        var aside = options.PathOf($"replaced-{restored.RestoredAt:yyyy-MM-ddTHHmmss}Z");
        var where = options.OnPostgres
            ? await IntoPostgres(options, directory, keys, restored, aside, replaces)
            : IntoSqlite(options, directory, keys, restored, aside, replaces);
        var earlier = Directory.Exists(aside) ? $" The previous data is in {aside}." : null;
        return $"The backup of {contents.MadeAt:u} is in {where}.{earlier} Start the servers now. All schedules are paused. "
            + "No task changes a machine until you resume them, and nannyctl status lists the waiting work. "
            + "When the nodes have connected, check that work, your holds and your settings. Then run: nannyctl schedule resume";
    }

    private static string IntoSqlite(
        SiloOptions options, string directory, IReadOnlyList<string> keys, RestoredBackup restored, string aside, bool replaces)
    {
        using var only = new DataDirectoryLock(options, restoring: true);
        var begun = options.PathOf(DataDirectoryLock.Restoring);
        string[] files = [.. keys, .. BackupContents.Databases];
        var existing = files.Except([HttpsFiles.PlainPortClosed]).Select(options.PathOf).FirstOrDefault(File.Exists);
        if (existing is not null && !replaces && !File.Exists(begun))
        {
            throw new CannotStartException($"{existing} is there already. To move the data aside, add --replace.");
        }

        using var swap = new FileSwap(options, aside);
        var needed = files.Sum(file => new FileInfo(Path.Combine(directory, file)).Length);
        if (new DriveInfo(options.DataDirectory).AvailableFreeSpace < needed)
        {
            throw new CannotStartException($"The backup needs {(needed >> 20) + 1} MiB beside the current data. Free some space.");
        }

        foreach (var file in files)
        {
            BackupFiles.Copy(Path.Combine(directory, file), swap.Stage(file));
        }

        BackupFiles.Write(swap.Stage(RestoreMarkFile.Name), RestoreMarkFile.Serialize(restored));
        var journals = BackupContents.Databases.SelectMany(file => (string[])[$"{file}-wal", $"{file}-shm"]);
        string[] previous = [.. files, .. journals, RestoreMarkFile.Name];
        swap.Apply(replaces ? previous.Union(BackupContents.Optional) : previous, begun);
        File.Delete(begun);
        swap.Commit();
        return Path.GetFullPath(options.DataDirectory);
    }

    private static async Task<string> IntoPostgres(
        SiloOptions options, string directory, IReadOnlyList<string> keys, RestoredBackup restored, string aside, bool replaces)
    {
        using var swap = new FileSwap(options, aside);
        var changed = new List<string>();
        foreach (var key in keys)
        {
            var (saved, path) = (Path.Combine(directory, key), options.PathOf(key));
            if (File.Exists(path) && File.ReadAllBytes(path).AsSpan().SequenceEqual(File.ReadAllBytes(saved)))
            {
                continue;
            }

            if (File.Exists(path) && !replaces)
            {
                throw new CannotStartException($"{path} is another key than the backup's. To move the keys aside, add --replace.");
            }

            BackupFiles.Copy(saved, swap.Stage(key));
            changed.Add(key);
        }

        if (replaces && !keys.Contains(HttpsFiles.PlainPortClosed))
        {
            changed.Add(HttpsFiles.PlainPortClosed);
        }

        var dump = Path.Combine(directory, BackupContents.Dump);
        var database = await PostgresDump.Restore(options, dump, restored, beforeCommit: () => swap.Apply(changed));
        swap.Commit();
        return $"the database {database}";
    }
}
