using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Requests;

/// <summary>A person's acceptance of what an update has left.</summary>
public static class AcceptRequests
{
    /// <summary>
    /// Ends the mark of a machine that is worse, releases that update's packages, and lets its kept snapshots go at their end. Also ends
    /// the machine's open failures; what a rollback has held stays held.
    /// </summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="id">The id of the operation.</param>
    /// <param name="target">The machine; for a VM with its own agent, that agent.</param>
    /// <param name="guest">The guest that has the snapshots; null for a machine that is none.</param>
    /// <param name="person">Who accepts.</param>
    /// <param name="now">When.</param>
    public static async Task<Outcome<OperationRecord>> Accept(
        this IGrainFactory grains, JobId id, Target target, Target? guest, string person, DateTimeOffset now)
    {
        // A server that was restored from a backup may not know why a snapshot is kept.
        var watch = FollowUpProbes.WatchOf(target) is { IsUnhealthy: true } worse ? worse : null;
        var kept = guest?.Guest?.Seen.Snapshots?.FirstOrDefault(snapshot => snapshot.Kept);
        var marked = watch?.Update ?? RestorePoint.UpdateOf(kept?.Name ?? string.Empty);
        var inLedger = watch?.Update ?? UpdateLedger.OpenFailure(FollowUpProbes.LedgerOf(target))?.Operation;

        // First: after a failure in between, the person sees the mark and accepts again.
        if (guest is not null && marked is { } update)
        {
            var release = FollowUpProbes.Settle(id.Derive("release"), guest, update, person, now);
            var queued = release.IsRefused ? release.Refusal : await grains.Queue(release.Value);

            // An agent that is too old for this has kept nothing, and one that only watches removes nothing.
            if (inLedger is null || queued.Refusal is { Code: not (JobCode.UnsupportedJob or JobCode.WatchOnly) })
            {
                return queued;
            }
        }

        if (inLedger is null)
        {
            return FollowUpProbes.NotUnhealthy;
        }

        var acceptance = FollowUpProbes.Accept(id, target, inLedger.Value, person, now);
        if (acceptance.IsRefused)
        {
            return acceptance.Refusal;
        }

        var taken = await grains.NodeOf(acceptance.Value.Operation).Accept(acceptance.Value);
        await grains.PassOn(taken);
        return taken.Ended!;
    }
}
