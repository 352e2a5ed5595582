using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

// The answers for all who rely on an update: groups, rings, rolling updates, runs, alerts and reports.
public static partial class UpdateLedger
{
    /// <summary>Says what has become of an ended update or restart, also days later.</summary>
    /// <param name="ended">Its operation.</param>
    /// <param name="ledger">The ledger of its machine.</param>
    public static UpdateOutcome OutcomeOf(OperationRecord ended, MachineUpdates ledger)
    {
        var atEnd = OutcomeAtEnd(ended);
        if (LaterOutcomes(ledger).FirstOrDefault(recorded => recorded.Update == ended.Id) is { } later)
        {
            return Latest(atEnd, later.Outcome);
        }

        var isWatched = ended.Evidence?.Watched is [_, ..] && atEnd.IsInstalled();
        var hasHeard = HasHeardOf(ledger.Of(SourceOf(ended)), ended.ReportedAt ?? DateTimeOffset.MinValue);
        return isWatched && !hasHeard ? UpdateOutcome.Watching : atEnd;
    }

    /// <summary>Says how an update stood when its task ended. Ask <see cref="OutcomeOf"/> for how it stands now.</summary>
    public static UpdateOutcome OutcomeAtEnd(OperationRecord ended)
    {
        if (ended.Evidence is { RolledBack: true } || ended.Evidence?.IsReverted() is true)
        {
            return UpdateOutcome.RolledBack;
        }

        if (ended.Evidence?.LeavesUnhealthy() is true)
        {
            return UpdateOutcome.Unhealthy;
        }

        if (ended.Status is OperationStatus.Succeeded)
        {
            return UpdateOutcome.Good;
        }

        if (ended.Status is OperationStatus.Cancelled)
        {
            return UpdateOutcome.Cancelled;
        }

        return OutcomeOfFailure(ended.Failure?.Code);
    }

    /// <summary>Says what an update that has failed with a code has come to.</summary>
    public static UpdateOutcome OutcomeOfFailure(string? code) => code switch
    {
        OperationMachine.SecurityLeftOpen => UpdateOutcome.Incomplete,
        OperationMachine.PlanChanged => UpdateOutcome.PlanChanged,
        JobCode.RolledBack or JobCode.Reverted => UpdateOutcome.RolledBack,
        _ => UpdateOutcome.Failed,
    };

    /// <summary>Lists the updates of which a ledger knows more than their tasks do. The first entry of an update counts.</summary>
    public static IEnumerable<RecordedOutcome> LaterOutcomes(MachineUpdates ledger)
    {
        var recorded = ledger.All.SelectMany(summary => summary.Outcomes ?? []).ToLookup(one => one.Outcome is UpdateOutcome.RolledBack);
        var watched =
            from summary in ledger.All
            where summary.Watch is not null
            from update in summary.Watch!.Updates
            select new RecordedOutcome(update, summary.Watch!.IsUnhealthy ? UpdateOutcome.Unhealthy : UpdateOutcome.Watching);
        return [.. recorded[true], .. watched, .. recorded[false]];
    }

    /// <summary>True for an update that is on its machine, and has broken nothing that anybody still cares about.</summary>
    public static bool IsInstalled(this UpdateOutcome outcome) =>
        outcome is UpdateOutcome.Watching or UpdateOutcome.Good or UpdateOutcome.Incomplete or UpdateOutcome.Accepted;

    /// <summary>True for an update that counts as failed for those who come after it.</summary>
    public static bool IsFailure(this UpdateOutcome outcome) => !outcome.IsInstalled() && outcome is not UpdateOutcome.Cancelled;

    /// <summary>True while probes may change the outcome. After that, only a rollback by hand does.</summary>
    public static bool IsProbed(this UpdateOutcome outcome) => outcome is UpdateOutcome.Watching or UpdateOutcome.Unhealthy;

    /// <summary>Finds the newest failure of a machine that has not ended; null when there is none.</summary>
    public static FailedPatch? OpenFailure(MachineUpdates ledger)
    {
        var open = ledger.All.SelectMany(summary => summary.Outcomes ?? []).Where(recorded => recorded.Failure is not null);
        var newest = open.MaxBy(recorded => recorded.Update.Time);
        return newest is null ? null : new(newest.Update, newest.Failure!);
    }

    /// <summary>True when the failures of one code have ended: what failed is installed, or a person has ended them.</summary>
    /// <param name="known">What is known of their source.</param>
    /// <param name="code">Their code.</param>
    /// <param name="failedAt">When the server learned of the newest one.</param>
    public static bool HasEnded(PatchState? known, string? code, DateTimeOffset failedAt)
    {
        if (known is null || ServiceLeftDown(known) is not null || FailedUpgrade(known) is not null)
        {
            return false;
        }

        if (known.Outcomes is { } outcomes)
        {
            return HasHeardOf(known, failedAt) && !outcomes.Any(recorded => recorded.Failure is { } open && open.Code == code);
        }

        // Data formats 1 to 3 have not recorded what failed.
        return known.InstalledAt > failedAt || (LacksNothing(known) && known.Trouble is null && MarkOf(known).ReportedAt > failedAt);
    }

    /// <summary>Lists what a rollback by hand takes back with some updates, for the ledger of their machine.</summary>
    public static UndoneUpdate[] Undoing(IEnumerable<OperationRecord> updates)
    {
        var changing = updates.Where(update => update.Findings is { Packages: [_, ..] } || update.Evidence?.LeavesUnhealthy() is true);
        return [.. changing.Take(MostOutcomes).Select(update => new UndoneUpdate(update.Id, SourceOf(update), ItemsUndone(update) ?? []))];
    }

    /// <summary>Names the update whose restore point is the last good one; null unless the machine is worse.</summary>
    public static JobId? LastGoodBefore(MachineUpdates ledger) => ledger.Watch is { IsUnhealthy: true } care ? care.Update : null;

    // An update that has failed may be watched too, for the services that it has restarted.
    private static UpdateOutcome Latest(UpdateOutcome atEnd, UpdateOutcome later) =>
        later is UpdateOutcome.Watching && !atEnd.IsInstalled() ? atEnd : later;

    private static bool LacksNothing(PatchState summary) => summary.Pending is 0 && !HasUnansweredUpdate(summary);
}
