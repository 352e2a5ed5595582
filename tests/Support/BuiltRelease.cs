using System.Diagnostics;

namespace NannyOrleans.Tests.Support;

/// <summary>The programs of an earlier release, built once from this repository's history.</summary>
internal static class BuiltRelease
{
    /// <summary>Gives the folder that has its <c>Api</c> (with <c>nanny-silo</c>), <c>Agent</c> and <c>Ctl</c>.</summary>
    public static async Task<string> Of(string commit)
    {
        var start = new ProcessStartInfo($"{BuiltProgram.Repository}/tools/build-release.sh", [commit])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var build = Process.Start(start)!;
        var said = await Task.WhenAll(build.StandardOutput.ReadToEndAsync(), build.StandardError.ReadToEndAsync());
        await build.WaitForExitAsync();
        Assert.True(build.ExitCode is 0, said[1]);
        return said[0].Trim();
    }
}
