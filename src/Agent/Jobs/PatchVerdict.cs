using System.Globalization;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>What the end of its program means for a patch job. Exit codes alone do not tell: pct's own cannot be told from the script's.</summary>
internal static class PatchVerdict
{
    /// <summary>The first line a catalogue script writes to standard error: from here on it is the script that speaks.</summary>
    public const string Marker = "nanny-patch: started";

    /// <summary>The line with which a script begins to watch the services that it has restarted.</summary>
    public const string SettlingMarker = "nanny-patch: waiting to see that the services stay up";

    /// <summary>Judges a run that has an exit code: why it failed, or null when it succeeded.</summary>
    /// <param name="job">The job.</param>
    /// <param name="exitCode">What it exited with.</param>
    /// <param name="ran">From start to end.</param>
    /// <param name="stderr">Standard error, as far as kept; its beginning is.</param>
    public static Cause? Of(PatchJob job, int exitCode, TimeSpan ran, string stderr)
    {
        if (!HasStarted(stderr))
        {
            return NotStarted(job, exitCode, stderr);
        }

        var last = LastLines(stderr.Replace(SettlingMarker, string.Empty, StringComparison.Ordinal), Said);
        last.RemoveRange(0, last.LastIndexOf(Marker) + 1);
        last.RemoveAll(line => line.StartsWith(StepReporter.Marker, StringComparison.Ordinal));
        var words = last is [] ? null : QuotedOutput.Of(string.Join("; ", last), Longest);
        return exitCode switch
        {
            0 => null,

            // timeout(1) says 124, or 137 when it had to kill; BusyBox' passes on the 143 of the ended script.
            124 or 137 or 143 when ran >= TimeSpan.FromSeconds(job.TimeoutSeconds) => TimedOut(job),
            137 => new(JobCode.Killed, With("exit code 137: killed, perhaps because memory ran out", words)),
            _ => new(JobCode.ScriptFailed, With(string.Create(CultureInfo.InvariantCulture, $"exit code {exitCode}"), words)),
        };
    }

    /// <summary>Whether the script itself has spoken.</summary>
    public static bool HasStarted(string stderr) => HasLine(stderr, Marker);

    /// <summary>What there is to say of a job that took too long.</summary>
    public static Cause TimedOut(PatchJob job) => new(JobCode.Timeout, string.Create(CultureInfo.InvariantCulture, $"timed out after {job.TimeoutSeconds} s"));

    private static Cause NotStarted(PatchJob job, int exitCode, string stderr)
    {
        var isUnknownToLxc = stderr.Contains("Failed to get init pid", StringComparison.Ordinal);
        if (job is PatchGuest { Vmid: var vmid } && (isUnknownToLxc || HasLine(stderr, $"container '{vmid}' not running!")))
        {
            return new(JobCode.ContainerNotRunning, "container not running");
        }

        var lines = LastLines(stderr, Said);

        // It left between the look and the start.
        if (job is PatchGuest { Vmid: var gone } && lines.Any(line => line.StartsWith("Configuration file 'nodes/", StringComparison.Ordinal) && line.EndsWith($"/{gone}.conf' does not exist", StringComparison.Ordinal)))
        {
            return new(JobCode.NotOnNode, $"container {gone} is not on this host");
        }

        var reason = lines switch
        {
            [] => string.Create(CultureInfo.InvariantCulture, $"exit code {exitCode}, no message"),
            [DetachedRun.Changed] => DetachedRun.Changed,
            _ => QuotedOutput.Of(string.Join("; ", lines), Longest),
        };
        if (job is PatchGuest && exitCode is 127 && lines.Any(line => line.Contains("Failed to exec \"", StringComparison.Ordinal)))
        {
            return new(JobCode.NoShell, $"could not start in the container: {reason}");
        }

        return new(
            lines is [DetachedRun.Changed] ? JobCode.ScriptRefused : JobCode.NotStarted,
            $"could not start {(job is PatchVm ? "in the VM" : job.Target is null ? "on this machine" : "in the container")}: {reason}");
    }

    // Line by line in place: cut into strings, a quarter of a megabyte of short lines takes ten times as much.
    private static bool HasLine(string text, string wanted)
    {
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            if (line.Trim().SequenceEqual(wanted))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The last lines that are not blank, in order.</summary>
    private static List<string> LastLines(string text, int count)
    {
        var lines = new List<string>();
        for (var rest = text.AsSpan().TrimEnd(); rest.Length > 0 && lines.Count < count;)
        {
            var start = rest.LastIndexOf('\n') + 1;
            lines.Insert(0, rest[start..].Trim().ToString());
            rest = rest[..start].TrimEnd();
        }

        return lines;
    }

    private static string With(string what, string? words) => words is null ? what : $"{what}: {words}";

    private const int Said = 3;
    private const int Longest = 1000;
}
