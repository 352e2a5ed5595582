using System.Runtime.InteropServices;

namespace NannyOrleans.Silo.Backups;

/// <summary>
/// Replaces files of the data directory, either all or none. The new files are written to a staging directory and then only renamed.
/// Disposing without <see cref="Commit"/> brings the previous files back.
/// </summary>
internal sealed class FileSwap : IDisposable
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly PosixSignal[] Interruptions = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP];

    private readonly SiloOptions options;
    private readonly string aside;
    private readonly string staging;
    private readonly Stack<Action> undo = [];
    private PosixSignalRegistration[] ignoredSignals = [];

    /// <param name="options">Names the data directory.</param>
    /// <param name="aside">The directory for the previous files. It is only created if there are any.</param>
    public FileSwap(SiloOptions options, string aside)
    {
        this.options = options;
        this.aside = aside;
        staging = options.PathOf("restore.staged");
        if (Directory.Exists(staging))
        {
            Directory.Delete(staging, recursive: true); // left by an interrupted restore
        }

        Directory.CreateDirectory(staging, Private);
    }

    /// <summary>Returns the path at which to write a new file.</summary>
    public string Stage(string file) => Path.Combine(staging, file);

    /// <summary>Moves the previous files aside and the staged ones in. From here on, signals no longer interrupt the process.</summary>
    /// <param name="previous">The files to move aside, as far as they exist.</param>
    /// <param name="marker">A file to create first, so that a power cut between two renames is noticed; null for none.</param>
    public void Apply(IEnumerable<string> previous, string? marker = null)
    {
        ignoredSignals = Array.ConvertAll(Interruptions, signal => PosixSignalRegistration.Create(signal, sent => sent.Cancel = true));
        if (marker is not null && !File.Exists(marker))
        {
            undo.Push(() => File.Delete(marker));
            BackupFiles.Write(marker, []);
        }

        foreach (var file in previous.Where(file => File.Exists(options.PathOf(file))))
        {
            if (!Directory.Exists(aside))
            {
                Directory.CreateDirectory(aside, Private);
                undo.Push(() => Directory.Delete(aside));
            }

            Move(options.PathOf(file), Path.Combine(aside, file));
        }

        foreach (var staged in Directory.GetFiles(staging))
        {
            Move(staged, options.PathOf(Path.GetFileName(staged)));
        }
    }

    public void Commit() => undo.Clear();

    public void Dispose()
    {
        while (undo.TryPop(out var step))
        {
            step();
        }

        Directory.Delete(staging, recursive: true);
        Array.ForEach(ignoredSignals, registration => registration.Dispose());
    }

    private void Move(string from, string to)
    {
        File.Move(from, to);
        undo.Push(() => File.Move(to, from));
    }
}
