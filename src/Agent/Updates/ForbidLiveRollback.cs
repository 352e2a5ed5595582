using NannyOrleans.Agent.Repairs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>Forbids the automatic rollback of a guest that clients could reach, unless its owner accepts the loss of their data.</summary>
internal sealed class ForbidLiveRollback : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        // A rollback that has begun makes its own last check, and has to put the guest back either way.
        var evidence = update.Evidence;
        if (!evidence.LeavesUnhealthy() || evidence.InDoubt || update.Journal.Has("ha") || FindSnapshotTime(update) is not { } since)
        {
            return;
        }

        if (update.Policy.Rollback is RollbackRule.WithData && evidence.NoRollback is null)
        {
            return;
        }

        if (update.Isolation is { } isolation && await isolation.HasHeld())
        {
            return;
        }

        var loss = await new WrittenDataSearch(update.Checker, update.Journal).DescribeLoss(since);
        update.Evidence = evidence with { NoRollback = evidence.NoRollback is { } other ? $"{other}; {loss}" : loss };
    }

    private static DateTimeOffset? FindSnapshotTime(ProtectedUpdate update)
    {
        if (update.Job.Protection!.SnapshotAt is not { } onHost)
        {
            return update.Evidence.Snapshot?.At;
        }

        // This VM's clock may be behind its host's. The snapshot was made after the preparation, and before this job arrived.
        if (update.Preparation?.CompletedAt is { } prepared)
        {
            return prepared < onHost ? prepared : onHost;
        }

        return update.ReceivedAt < onHost ? update.ReceivedAt - (update.Job.StartBy - onHost).GetValueOrDefault().Duration() : onHost;
    }
}
