using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Protections;

/// <summary>The changes to what is installed in a guest. A confirmed rollback only holds until the next one.</summary>
/// <param name="tasks">The guest's updates, reverts and rollbacks.</param>
/// <param name="holds">Its holds, which record an update that its owner has undone with any other tool.</param>
/// <param name="rolledBackAt">The newest rollback in its node's list of tasks; null for none.</param>
public sealed class GuestChanges(IEnumerable<OperationRecord> tasks, IEnumerable<ExceptionRecord> holds, DateTimeOffset? rolledBackAt)
{
    private readonly OperationRecord[] changes = [.. tasks.Where(HasChanged).OrderByDescending(EndOf)];
    private readonly ExceptionRecord? newestUndo = holds.Where(hold => hold.Cause is HoldCause.RolledBack).MaxBy(hold => hold.CreatedAt);

    /// <summary>Identifies the newest change; null when none is known.</summary>
    public string? Last => FindNewest()?.Id;

    /// <summary>The time of that change.</summary>
    public DateTimeOffset? LastAt => FindNewest()?.At;

    // Our own rollbacks are in the node's list too, but begin before their task ends.
    private bool WasRolledBackInProxmox => changes is [var newest, ..] && rolledBackAt > EndOf(newest);

    /// <summary>Says why a rollback must not run on the strength of its request; null when it may.</summary>
    /// <param name="option">The restore point.</param>
    /// <param name="confirmed">The <see cref="Last"/> that the user was shown; null if the request doesn't say.</param>
    /// <param name="ledger">The ledger of the guest, or of the machine inside it.</param>
    public Refusal? RefuseOutdated(RollbackOption option, string? confirmed, MachineUpdates ledger)
    {
        if (confirmed is not null && confirmed == Last)
        {
            return null;
        }

        if (IsUndone(option, ledger))
        {
            var advice = confirmed is null ? "send the restore point's last_change" : "start it again";
            return UndoChoices.RefuseUndone($"A rollback would discard what has been written since. If you still want one, {advice}.");
        }

        if (confirmed is null)
        {
            return null;
        }

        return new(JobCode.GuestChanged, "The guest has changed since this rollback was shown. If you still want it, start it again.");
    }

    /// <summary>True when a user has rolled an update back. History and the node have that before the ledger does.</summary>
    public bool HasRolledBack(JobId update) => WasRolledBackInProxmox || changes.Any(task =>
        task.Work is WorkKind.Rollback && (task.Follows == update || task.Undoes?.Any(undone => undone.Update == update) is true));

    private static DateTimeOffset EndOf(OperationRecord task) => task.ReportedAt ?? task.CreatedAt;

    private static bool HasChanged(OperationRecord task)
    {
        // A rollback names its packages from the moment that it is queued.
        if (task.Work is WorkKind.Rollback)
        {
            return task.Status is OperationStatus.Succeeded;
        }

        return HistoryTasks.ListNames(task).Any() || task.Evidence?.RolledBack is true;
    }

    private Change? FindNewest()
    {
        Change?[] known =
        [
            changes is [var task, ..] ? new(task.Id.Value, EndOf(task)) : null,
            changes is [] || newestUndo is null ? null : new(newestUndo.Id.Value, newestUndo.CreatedAt),
            rolledBackAt is { } at ? new($"rollback-{at.ToUnixTimeSeconds()}", at) : null,
        ];
        return known.OfType<Change>().MaxBy(change => change.At);
    }

    private bool IsUndone(RollbackOption option, MachineUpdates ledger)
    {
        if (option.Update is not { } update)
        {
            return rolledBackAt > option.Point.At
                || (changes.FirstOrDefault() is { Work: WorkKind.Rollback } last && last.CreatedAt >= option.Point.At);
        }

        return new UndoChoices(update, ledger).IsUndone || HasRolledBack(update.Id) || HasReverted(update);
    }

    // History has a revert a moment before the ledger does.
    private bool HasReverted(OperationRecord update)
    {
        var reverts = changes.Where(task => task.Work is WorkKind.Revert && task.Status is OperationStatus.Succeeded)
            .Where(task => task.Follows == update.Id);
        string[] reverted = [.. reverts.SelectMany(HistoryTasks.ListNames)];
        return reverted is not [] && UndoChoices.AreAllOf(update, reverted);
    }

    private sealed record Change(string Id, DateTimeOffset At);
}
