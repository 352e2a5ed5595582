using System.Collections.Concurrent;
using System.Diagnostics;

namespace NannyOrleans.Scripts.Tests;

/// <summary>
/// Small Debian systems that tests work on, each test in an overlay of its own. The lab makes them, once per machine: <c>./nanny test</c>
/// beforehand, and otherwise the first test that needs one.
/// </summary>
internal static class DebianBase
{
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Made = [];

    /// <summary>The release of tests that name none.</summary>
    public static string Release { get; } = Environment.GetEnvironmentVariable("NANNY_TEST_SUITE") ?? "bookworm";

    /// <summary>Where one is: directories that lie over each other, the first on top, as overlayfs takes them.</summary>
    /// <param name="name">A release, or another name that <c>nanny-lab bases</c> knows.</param>
    /// <remarks>Skips the test where this cannot be done, or fails it in CI, where nothing may be skipped.</remarks>
    public static Task<string> Path(string name)
    {
        if (!Environment.IsPrivilegedProcess || !OperatingSystem.IsLinux() || !File.Exists("/usr/bin/mmdebstrap"))
        {
            const string reason = "Real apt runs in a Debian root file system, which needs root on Linux and mmdebstrap.";
            Assert.SkipWhen(Environment.GetEnvironmentVariable("CI") is null or "", reason);
            Assert.Fail(reason);
        }

        return Made.GetOrAdd(name, _ => new(() => Make(name))).Value;
    }

    private static async Task<string> Make(string name)
    {
        // No limit: it takes as long as the mirror and the machine's disk let it.
        var program = NannyOrleans.Tests.Support.BuiltProgram.Of("Lab");
        var start = new ProcessStartInfo(program, ["bases", name]) { RedirectStandardOutput = true };
        using var lab = Process.Start(start)!;
        var path = (await lab.StandardOutput.ReadToEndAsync()).Trim();
        await lab.WaitForExitAsync();
        Assert.True(lab.ExitCode is 0, $"`nanny-lab bases {name}` ended with {lab.ExitCode}.");
        return path;
    }
}
