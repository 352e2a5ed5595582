namespace NannyOrleans.Agent.Tests.Support;

/// <summary>A script that a test writes, and that is started as a program right after.</summary>
internal static class ShellProgram
{
    /// <summary>
    /// The program is a link to one that reads the script beside it. A process that another test is just starting has a copy of all open
    /// files of this process, and Linux refuses to start a file that is open for writing.
    /// </summary>
    public static void Write(string path, string script)
    {
        // Both are replaced by rename: the old program may be running.
        var next = $"{path}.new";
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(next, $"{script}\n");
        File.Move(next, $"{path}.script", overwrite: true);
        File.CreateSymbolicLink(next, $"{AppContext.BaseDirectory}Fixtures/programs/written.sh");
        File.Move(next, path, overwrite: true);
    }
}
