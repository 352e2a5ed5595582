using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// Gives an installation the holds of all rollbacks up to the moment when it is sent, and makes jobs wait while those may be incomplete.
/// </summary>
internal sealed class JobHolds(
    NodeStore store, RollbackGate gate, RewindGate rewind, JobResultRecorder results, DispatchTimer retry, PatchSettings settings,
    ILogger logger)
{
    /// <summary>Adds the holds to a job that is not queued yet. Returns null if they can't be known now; its turn adds them then.</summary>
    public async Task<OutboxEntry?> TryAddToNew(OutboxEntry entry)
    {
        try
        {
            return await FindWaitReason(entry) is null ? await AddCurrentHolds(entry) : null;
        }
        catch (Exception failure)
        {
            NodeLog.NotSent(logger, store.Key, entry.Job.Id, failure);
            return null;
        }
    }

    /// <summary>Adds the holds to a queued job and stores them. Returns null while the job has to wait.</summary>
    public async Task<OutboxEntry?> TryAddToQueued(OutboxEntry entry)
    {
        if (await DeferIfUnsafe(entry))
        {
            return null;
        }

        var withHolds = await AddCurrentHolds(entry);

        // An agent that has acknowledged the job follows its journal, unless a rollback of its own machine has erased that.
        if (!ReferenceEquals(withHolds, entry) && entry.LastOutcome is null)
        {
            await store.SaveJob(withHolds);
        }

        return withHolds;
    }

    /// <summary>Returns true if a job must not be sent now. Its operation then shows why, and a retry is scheduled.</summary>
    public async Task<bool> DeferIfUnsafe(OutboxEntry entry)
    {
        if (await FindWaitReason(entry) is not { } awaited)
        {
            return false;
        }

        retry.Schedule();
        if (awaited is RewindGate.Resume && entry.Vm is null && (entry.CancelRequested || entry.Operation.Campaign is not null))
        {
            // Otherwise it would start at the resume, before its agent hears of the cancellation.
            const string Reason = "Withdrawn because the server's data has gone back in time. It may have run in the time that was lost.";
            await results.Record(entry, new(entry.Job.Id, JobOutcome.Cancelled, Reason));
        }
        else if (entry.LastOutcome is null)
        {
            await results.RecordWaiting(entry, awaited);
        }

        return true;
    }

    private async Task<string?> FindWaitReason(OutboxEntry entry) =>
        await rewind.FindWaitReason(entry) ?? (RememberedRollbacks.Installs(entry) ? await gate.FindWaitReason(entry) : null);

    private async Task<OutboxEntry> AddCurrentHolds(OutboxEntry entry) => RememberedRollbacks.Installs(entry)
        ? RememberedRollbacks.WithHoldsOfNow(entry, await settings.Holds(ExceptionTarget.Of(entry.Operation)))
        : entry;
}
