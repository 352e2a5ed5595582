using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Downloads a machine's updates for a later installation. Without a <paramref name="node"/> this machine has no guests.
/// </summary>
internal sealed class DownloadHandler(PveNode? node, PatchHandler patches, PatchVmHandler vms, StorageRoom room) : IJobHandler<PatchJob>
{
    /// <inheritdoc/>
    public async Task Run(PatchJob job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        var step = entry.AsStep();
        try
        {
            if (step is { Started: null, End: null } && await WhyNoRoom(job, progress, stopping) is { } cause)
            {
                step.Fail(cause);
            }

            if (step.End is null)
            {
                await RunScript(job, step, progress, stopping);
            }
        }
        catch (TooLateException late)
        {
            step.Fail(new(JobCode.TooLate, late.Message));
        }

        var end = Fetch.Failure(step.End!);
        if (end.Outcome is JobOutcome.Cancelled && !entry.IsCancelled)
        {
            end = end with { Detail = "the download was ended, because another task needs this machine; nothing was installed" };
        }

        if (end.Outcome is JobOutcome.Succeeded && !DownloadVerdict.HasDownloaded(EndReport.Of(step, end).StandardOutput))
        {
            const string Detail = "these updates can't be downloaded beforehand; the installation downloads them";
            end = end with { Outcome = JobOutcome.Failed, Code = JobCode.UnsupportedJob, Detail = Detail };
        }

        entry.Finish(end);
    }

    // A guest sees its own file system. That may have room while the pool below it has none.
    private async Task<Cause?> WhyNoRoom(PatchJob job, JobProgress progress, CancellationToken stopping)
    {
        if (node is null || job.Target is not { } vmid || PatchChecks.Refusal(job) is not null)
        {
            return null;
        }

        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(stopping, progress.Cancelled);
        var guest = new PveGuest(node with { Stopping = wanted.Token }, vmid);
        try
        {
            // A guest that has left is refused before its script starts, with the code that sends the job after it.
            if ((await guest.Placement()).Conf is null)
            {
                return null;
            }

            return await room.WhyNoDownload(guest.Node, (await guest.Read()).Storages);
        }
        catch (Exception failure) when (failure is StepException or UnreadableException)
        {
            return Cause.Unknown($"nothing was downloaded: {failure.Message}");
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested && progress.Cancelled.IsCancellationRequested)
        {
            return null; // its script is not started either
        }
    }

    private Task RunScript(PatchJob job, JournalEntry step, JobProgress progress, CancellationToken stopping) => job switch
    {
        PatchVm vm => vms.Run(vm, step, progress, stopping),
        PatchGuest guest => patches.Run(guest with { StartStopped = false }, step, progress, stopping),
        _ => patches.Run(job, step, progress, stopping),
    };
}
