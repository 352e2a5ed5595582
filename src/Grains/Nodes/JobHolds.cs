using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Gives an installation the holds of all rollbacks up to the moment when it is sent. Other jobs pass unchanged.</summary>
internal sealed class JobHolds(
    NodeStore store, RollbackGate gate, JobResultRecorder results, DispatchTimer retry, PatchSettings settings, ILogger logger)
{
    /// <summary>Adds the holds to a job that is not queued yet. Returns null if they can't be known now; its turn adds them then.</summary>
    public async Task<OutboxEntry?> TryAddToNew(OutboxEntry entry)
    {
        if (!RememberedRollbacks.Installs(entry))
        {
            return entry;
        }

        try
        {
            return await gate.FindWaitReason(entry) is null ? await AddCurrentHolds(entry) : null;
        }
        catch (Exception failure)
        {
            NodeLog.NotSent(logger, store.Key, entry.Job.Id, failure);
            return null;
        }
    }

    /// <summary>Adds the holds to a queued job and stores them. Returns null while the job has to wait for rollbacks.</summary>
    public async Task<OutboxEntry?> TryAddToQueued(OutboxEntry entry)
    {
        if (!RememberedRollbacks.Installs(entry))
        {
            return entry;
        }

        if (await DeferIfRollbacksUnknown(entry))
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

    /// <summary>Returns true if a job has to wait for rollbacks. Its operation then shows why, and a retry is scheduled.</summary>
    public async Task<bool> DeferIfRollbacksUnknown(OutboxEntry entry)
    {
        if (!RememberedRollbacks.Installs(entry) || await gate.FindWaitReason(entry) is not { } awaited)
        {
            return false;
        }

        retry.Schedule();
        if (entry.LastOutcome is null)
        {
            await results.RecordWaiting(entry, awaited);
        }

        return true;
    }

    private async Task<OutboxEntry> AddCurrentHolds(OutboxEntry entry) =>
        RememberedRollbacks.WithHoldsOfNow(entry, await settings.Holds(ExceptionTarget.Of(entry.Operation)));
}
