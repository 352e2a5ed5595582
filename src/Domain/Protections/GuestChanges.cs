using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Protections;

/// <summary>The tasks that have changed what is installed in a guest. A confirmed rollback only holds until the next one.</summary>
/// <param name="tasks">The guest's updates, reverts and rollbacks.</param>
public sealed class GuestChanges(IEnumerable<OperationRecord> tasks)
{
    private readonly OperationRecord[] changes = [.. tasks.Where(HasChanged).OrderByDescending(task => task.ReportedAt ?? task.CreatedAt)];

    /// <summary>The newest change; null when History has none.</summary>
    public JobId? Last => changes.FirstOrDefault()?.Id;

    /// <summary>Says why a rollback must not run on the strength of its request; null when it may.</summary>
    /// <param name="option">The restore point.</param>
    /// <param name="confirmed">The <see cref="Last"/> that the user was shown; null if the request doesn't say.</param>
    /// <param name="ledger">The ledger of the guest, or of the machine inside it.</param>
    public Refusal? RefuseOutdated(RollbackOption option, string? confirmed, MachineUpdates ledger)
    {
        if (confirmed is not null && confirmed == Last?.Value)
        {
            return null;
        }

        if (IsUndone(option, ledger))
        {
            var advice = confirmed is null ? "send the restore point's last_change" : "list the restore points and confirm again";
            return UndoChoices.RefuseUndone($"A rollback would discard what has been written since. If you still want one, {advice}.");
        }

        if (confirmed is null)
        {
            return null;
        }

        return new("guest-changed", "The guest has changed since this rollback was shown. List its restore points and confirm again.");
    }

    /// <summary>True when a user has rolled an update back. History has that a moment before the ledger does.</summary>
    public bool HasRolledBack(JobId update) => changes.Any(task =>
        task.Work is WorkKind.Rollback && (task.Follows == update || task.Undoes?.Any(undone => undone.Update == update) is true));

    private static bool HasChanged(OperationRecord task)
    {
        // A rollback names its packages from the moment that it is queued.
        if (task.Work is WorkKind.Rollback)
        {
            return task.Status is OperationStatus.Succeeded;
        }

        return HistoryTasks.ListNames(task).Any() || task.Evidence?.RolledBack is true;
    }

    private bool IsUndone(RollbackOption option, MachineUpdates ledger)
    {
        if (option.Update is not { } update)
        {
            return changes.FirstOrDefault() is { Work: WorkKind.Rollback } last && last.CreatedAt >= option.Point.At;
        }

        return new UndoChoices(update, ledger).IsUndone || HasRolledBack(update.Id);
    }
}
