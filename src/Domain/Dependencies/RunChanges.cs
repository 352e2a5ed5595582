using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>Tells which tasks belong to one run, and which of them have changed their guest.</summary>
public static class RunChanges
{
    /// <summary>Returns the id under which the health checks before a batch are stored.</summary>
    public static JobId DeriveChecksBefore(JobId batch) => batch.Derive("checks-before");

    /// <summary>Returns the id under which the health checks after a batch are stored.</summary>
    public static JobId DeriveChecksAfter(JobId batch) => batch.Derive("checks-after");

    /// <summary>Returns the id of the batch with the second tries of a batch.</summary>
    public static JobId DeriveSecondTries(JobId batch) => batch.Derive("second-try");

    /// <summary>True when a task was done by the run of a batch, which may also be that of the run's second tries or checks.</summary>
    public static bool IsInRun(OperationRecord task, JobId batch)
    {
        // A batch of one has the id of its task, which names no batch.
        var own = task.Batch ?? task.Id;
        JobId[] batches = [own, DeriveSecondTries(own)];
        return batches.Any(candidate => candidate == batch || DeriveChecksAfter(candidate) == batch);
    }

    /// <summary>True when a task has installed, restarted, isolated or rolled back anything, or may have.</summary>
    public static bool HasChangedGuest(OperationRecord task)
    {
        if (!task.Work.ChangesMachine() || task.StartedAt is null)
        {
            return false;
        }

        // A reboot that its agent has called off ends as cancelled.
        if (task.Work is WorkKind.Reboot)
        {
            return task.Status is not OperationStatus.Cancelled;
        }

        var hasDoneNothing = task.Findings is { Packages: [], Removed: [], Failed: [], ServicesRestarted: null or [], Error: null };
        var wasIsolated = task.Evidence?.Isolation is { Obstacle: null };
        return !hasDoneNothing || wasIsolated || task.Evidence is { RolledBack: true };
    }
}
