using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>Finds what a user can undo one update with.</summary>
/// <param name="update">The update.</param>
/// <param name="ledger">Its machine's ledger.</param>
public sealed class UndoChoices(OperationRecord update, MachineUpdates ledger)
{
    /// <summary>True when the update was rolled back, or all its packages were reverted.</summary>
    public bool IsUndone
    {
        get
        {
            var outcomes = UpdateLedger.LaterOutcomes(ledger)
                .Where(recorded => recorded.Update == update.Id && recorded.Outcome is UpdateOutcome.RolledBack).ToArray();
            var undone = outcomes.SelectMany(recorded => recorded.Missing ?? []).Select(item => item.Name);
            return update.Evidence is { RolledBack: true } || (outcomes is not [] && AreAllOf(update, undone));
        }
    }

    /// <summary>Refuses a second undo of an update.</summary>
    public static Refusal RefuseUndone(string? advice = null) =>
        new("already-undone", $"This update has already been undone. {advice}".TrimEnd());

    /// <summary>Finds its revert, which loses no data.</summary>
    public Outcome<RevertOption> FindRevert(IEnumerable<RevertOption> options)
    {
        if (options.FirstOrDefault(option => option.Update.Id == update.Id) is { } found)
        {
            return found;
        }

        if (IsUndone)
        {
            return RefuseUndone();
        }

        var obstacle = update switch
        {
            { Work: WorkKind.ReleaseUpgrade } => "A release upgrade can't be reverted package by package.",
            { Findings.Saved: null } => "The previous versions were not saved with this update.",
            _ => "The saved previous versions have expired, or these packages have changed again since.",
        };
        return new Refusal(Reverts.NotRevertible, obstacle);
    }

    /// <summary>Finds the newest snapshot or backup from before it, which loses the least.</summary>
    /// <param name="options">The guest's restore points, newest first.</param>
    /// <param name="isBackup">True for a backup, false for a snapshot.</param>
    public Outcome<RollbackOption> FindRestorePoint(IReadOnlyList<RollbackOption> options, bool isBackup)
    {
        if (IsUndone || options.Any(option => option.Changes.HasRolledBack(update.Id)))
        {
            return RefuseUndone();
        }

        // An update of several steps has a snapshot before each, and only the first is from before all of it.
        var before = options.Where(option => RestorePoint.UpdateOf(option.Point.Name) is null == isBackup)
            .Where(option => option.Undone.Any(undone => undone.Id == update.Id)).ToArray();
        var found = before.FirstOrDefault(option => option.Point.Name == RestorePoint.NameFor(update.Id)) ?? before.FirstOrDefault();
        if (found is null)
        {
            return new Refusal(JobCode.RollbackFailed, $"There is no {(isBackup ? "backup" : "snapshot")} from before this update.");
        }

        return found;
    }

    /// <summary>True when the names include each package that an update has upgraded.</summary>
    internal static bool AreAllOf(OperationRecord update, IEnumerable<string> names) =>
        !(update.Findings?.Packages ?? []).Where(package => package.From is not null).Select(package => package.Name).Except(names).Any();
}
