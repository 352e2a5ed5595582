using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>Downloads the packages of an update before its snapshot, and ends the update if it needs no snapshot then.</summary>
internal sealed class DownloadFirst : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.GoesOn || !IsWanted(update))
        {
            return;
        }

        // An agent that does not know this step may have gone past it. What has begun since must be seen to its end.
        if (await update.Journal.Once("downloads-first", HasGonePast(update) ? "no" : "yes") is "no")
        {
            return;
        }

        await update.NoteBoot();
        var run = await update.Runs.Download(DryRunOf(update.Job));
        var end = Fetch.Failure(run.End!);
        var document = EndReport.Of(run, end).StandardOutput;
        if (DownloadVerdict.EarlyEnd(update.Job, end, document, update.Evidence.Before ?? []) is { } early)
        {
            Fetch.EndWith(update, early.End, early.Document);
        }
        else if (end.Outcome is JobOutcome.Succeeded)
        {
            update.Downloaded = document;
        }
    }

    // A VM's own agent that gets its update as one job gets it after the snapshot.
    private static bool IsWanted(ProtectedUpdate update)
    {
        var job = update.Job;
        var isOfPackages = job is { Source: null, HasStages: false, RestartServices: not { Alone: true } };
        var precedesSnapshot = update.Saving is not null || job.Part?.Step is UpdateStep.Prepare;
        return job.DownloadsFirst && isOfPackages && precedesSnapshot && !update.HasNoProtection;
    }

    private static bool HasGonePast(ProtectedUpdate update)
    {
        var journal = update.Journal;
        var hasSaved = journal.Has("snapshot") || journal.HasBegun("snapshot") || journal.Has("backup") || journal.HasBegun("backup");
        return hasSaved || journal.Has("boot") || update.Installation is not { Started: null, End: null };
    }

    /// <summary>Returns the dry run that downloads a job's updates.</summary>
    public static PatchJob DryRunOf(PatchJob job) => job with
    {
        Mode = PatchMode.DryRun,
        Fetches = true,
        Plan = null,
        RestartServices = null,
        NeverRestart = job.RestartServices?.Never ?? job.NeverRestart,
        ListsRestarts = job.RestartServices is not null,
        CommandBefore = null,
        CommandAfter = null,
    };
}
