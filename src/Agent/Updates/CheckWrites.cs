using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>Forbids an automatic rollback that would discard data, unless the guest's owner accepts the loss.</summary>
internal sealed class CheckWrites : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        var evidence = update.Evidence;

        // An agent of an earlier release may have begun the rollback already.
        var isTooLate = update.Journal.Has("ha") && !update.Journal.Has("writes");
        if (!evidence.LeavesUnhealthy() || evidence.InDoubt || isTooLate || FindSnapshotTime(update) is not { } since)
        {
            return;
        }

        if (update.Policy.Rollback is RollbackRule.WithData && evidence.NoRollback is null)
        {
            return;
        }

        // No client could write to an isolated guest, so a rollback loses none of their data.
        if (update.Isolation is { } isolation && await isolation.HasHeld())
        {
            return;
        }

        var loss = await update.Guard.FindLoss(since);

        // A VM's host rolls it back after this job, so the job itself has to pause the services.
        if (loss is null && update.Guest is null && evidence.NoRollback is null)
        {
            loss = await update.Guard.PauseUnlessWritten(since);
            update.Evidence = evidence with { IsPaused = loss is null };
        }

        if (loss is not null)
        {
            update.Evidence = evidence with { NoRollback = evidence.NoRollback is { } other ? $"{other}; {loss}" : loss };
        }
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
