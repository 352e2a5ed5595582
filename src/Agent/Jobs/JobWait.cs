using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Decides for how long a run of the update script waits for the machine's own jobs, such as a database dump.</summary>
internal static class JobWait
{
    // The installation must still begin in time, after the snapshot or backup.
    private static readonly TimeSpan Reserve = TimeSpan.FromMinutes(15);

    /// <summary>Returns null if the run doesn't wait. Half of its time is left for the work itself, and for other guests.</summary>
    public static int? FindSeconds(PatchJob run, DateTimeOffset now)
    {
        if (run.StartBy is not { } latestStart || run.Source is not null || !IsFirstStep(run))
        {
            return null;
        }

        var secondsLeft = Math.Min((latestStart - Reserve - now).TotalSeconds, run.TimeoutSeconds);
        return secondsLeft >= 2 ? (int)(secondsLeft / 2) : null;
    }

    // After a snapshot or the owner's command, a wait would add to what a rollback loses, or to the downtime.
    private static bool IsFirstStep(PatchJob run)
    {
        if (run.Mode is PatchMode.DryRun)
        {
            return run is { Fetches: true, KeepDownloadUntil: null };
        }

        var isPrepared = run.DownloadsFirst || run.Protection?.Policy.Saves() is true || run.CommandBefore is not null;
        return !isPrepared && run is { Part: null, StepOf: null, RevertStep: null };
    }
}
