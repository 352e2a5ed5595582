using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Silo.Backups;

/// <summary>The verbs <c>backup DIRECTORY</c> and <c>restore DIRECTORY</c>, which both server programs know.</summary>
public static class BackupVerbs
{
    /// <summary>The option with which a command only checks its input, so that a mistake needn't stop the server.</summary>
    public const string Check = "--check";

    private const string Backup = "backup";
    private const string Restore = "restore";
    private const string Replace = "--replace";
    private const string Mark = "last-backup";

    /// <summary>When the last backup was made or restored on this machine, else when the installation's first file was written.</summary>
    public static DateTimeOffset Last(SiloOptions options) => File.Exists(options.PathOf(Mark))
        ? File.GetLastWriteTimeUtc(options.PathOf(Mark))
        : Directory.EnumerateFiles(options.DataDirectory).Select(File.GetLastWriteTimeUtc).DefaultIfEmpty(DateTime.UnixEpoch).Min();

    /// <summary>Whether the arguments are one of them.</summary>
    public static bool Is(string[] args) => args is [Backup or Restore, ..];

    /// <summary>Does what the arguments say, with the settings that the server itself would have.</summary>
    /// <returns>The process's exit code: 0 when it is done, 1 when it can't be, 2 for wrong arguments.</returns>
    public static async Task<int> Run(string[] args)
    {
        string[] switches = args is [Restore, ..] ? [.. args.Intersect([Replace, Check])] : [];
        var replaces = switches.Contains(Replace);
        if (args.Where(argument => !switches.Contains(argument)).ToArray() is not [var verb, { Length: > 0 } named])
        {
            var option = args[0] is Restore ? $" [{Replace}] [{Check}]" : null;
            await Console.Error.WriteLineAsync($"usage: {AppDomain.CurrentDomain.FriendlyName} {args[0]} DIRECTORY{option}");
            return 2;
        }

        return await ServerProcess.RunCommand(async () =>
        {
            var options = ServerSettings.ForCommand();
            var directory = Path.GetFullPath(named);
            if (switches.Contains(Check))
            {
                var contents = BackupReading.Check(options, directory);
                await Console.Out.WriteLineAsync($"The backup of {contents.MadeAt:u} is complete. Nothing was restored.");
                return;
            }

            var work = verb is Backup ? BackupWriting.Write(options, directory) : BackupReading.Restore(options, directory, replaces);
            await Console.Out.WriteLineAsync(await work);
            NoteBackup(options);
        });
    }

    private static void NoteBackup(SiloOptions options)
    {
        try
        {
            File.Delete(options.PathOf(Mark));
            File.Open(options.PathOf(Mark), new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead,
            }).Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"The backup is good, but its time could not be recorded for the server: {failure.Message}");
        }
    }
}
