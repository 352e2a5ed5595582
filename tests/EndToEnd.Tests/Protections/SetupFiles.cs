using System.Globalization;
using NannyOrleans.Scripts.Tests;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>The files that a test has put into a guest. They would forbid a rollback, whose search starts 2 s before the snapshot.</summary>
internal static class SetupFiles
{
    // The snapshot's time is rounded down.
    private const int SafeAgeSeconds = 3;

    // These never count as data. Leaving them out spares most tests the wait.
    private static readonly string[] Scratch = ["run", "tmp", "var/tmp", "etc/apt", "var/cache/apt", "var/lib/apt", "var/lib/dpkg"];

    /// <summary>Waits until the files are old enough. Their change times can't be set back.</summary>
    /// <param name="changes">The directory with the changes to a container's root. If there is none, as for a VM, it always waits.</param>
    public static async Task LetAge(string changes)
    {
        var now = ReadClock();
        var newest = Directory.Exists(changes) ? await FindNewestChange(changes, now - SafeAgeSeconds) : now;
        await Waiting.Until(() => Task.FromResult(ReadClock()), time => time >= newest + SafeAgeSeconds, "the setup files to age");
    }

    private static decimal ReadClock() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000m;

    // The exit code is ignored, because a running guest may delete a file while find reads its directory.
    private static async Task<decimal> FindNewestChange(string changes, decimal since)
    {
        var skipped = Scratch.SelectMany(path => new[] { "-path", $"{changes}/{path}", "-prune", "-o" });
        var newer = string.Create(CultureInfo.InvariantCulture, $"@{since}");
        var found = await Command.Run("find", [changes, .. skipped, "-newerct", newer, "-printf", "%C@\\n"]);
        var times = found.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return times.Select(time => decimal.Parse(time, CultureInfo.InvariantCulture)).DefaultIfEmpty(since).Max();
    }
}
