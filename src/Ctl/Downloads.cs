namespace NannyOrleans.Ctl;

/// <summary>Saves a document of the server in a file, or gives it to a pipe.</summary>
internal static class Downloads
{
    /// <summary>The format that a file's name ends with; null when it is none of some.</summary>
    public static string? FormatOf(string? file, params string[] formats) =>
        formats.FirstOrDefault(format => file?.EndsWith($".{format}", StringComparison.OrdinalIgnoreCase) is true);

    public static Task Save(NannyServer server, string path, string file, CancellationToken cancellation) =>
        Save(whole => server.Download(path, whole, cancellation), file, cancellation);

    /// <summary>Reads the whole document first, so that a failure leaves an older file as it is.</summary>
    /// <param name="download">Copies the document.</param>
    /// <param name="file">Where to; <c>-</c> for standard output.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task Save(Func<Stream, Task> download, string file, CancellationToken cancellation)
    {
        if (file is "-" && !Console.IsOutputRedirected)
        {
            // It holds texts of guests, which a terminal might obey.
            throw CtlFailure.Usage("This is a document for a file or a pipe, not for a terminal. Name a file.");
        }

        if (file.Length is 0 || Directory.Exists(file))
        {
            throw CtlFailure.Usage($"'{file}' is not the name of a file.");
        }

        try
        {
            await using var whole = new FileStream(
                Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 4096, FileOptions.DeleteOnClose);
            await download(whole);
            whole.Position = 0;
            await using var destination =
                file is "-" ? Console.OpenStandardOutput() : new FileStream(file, FileMode.Create, FileAccess.Write);
            await whole.CopyToAsync(destination, cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CtlFailure($"{file} is not saved: {failure.Message}", failure);
        }

        if (file is not "-")
        {
            Console.WriteLine(Safe.Line($"{file} is saved."));
        }
    }
}
