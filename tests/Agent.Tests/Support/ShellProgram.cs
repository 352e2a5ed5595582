using System.Diagnostics;

namespace NannyOrleans.Agent.Tests.Support;

/// <summary>A script that a test writes, and that is started as a program right after.</summary>
internal static class ShellProgram
{
    /// <summary>
    /// Another process writes the file. A program that another test is just starting has a copy of all open files of this process, and
    /// Linux refuses to start a file that is open for writing.
    /// </summary>
    public static void Write(string path, string script)
    {
        var next = $"{path}.new";
        var start = new ProcessStartInfo("install", ["-D", "-m", "700", "/dev/stdin", next]) { RedirectStandardInput = true };
        using var install = Process.Start(start)!;
        install.StandardInput.Write($"#!/bin/sh\n{script}\n");
        install.StandardInput.Close();
        install.WaitForExit();
        Assert.Equal(0, install.ExitCode);

        // Replaced by rename: the old one may be running.
        File.Move(next, path, overwrite: true);
    }
}
