using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Protections;

/// <summary>Decides how a failure is repaired that was found after its update's task had ended. Each task examines one update.</summary>
public static class LateRepairs
{
    /// <summary>Lists the updates that may have caused the ledger's failure and have yet to be examined, newest first.</summary>
    public static RevertOption[] ListSuspects(IEnumerable<RevertOption> options, MachineUpdates ledger)
    {
        var watch = ledger.Watch!;
        if (watch != ledger.Patches?.Watch)
        {
            return [];
        }

        var examined = (watch.Attempts ?? []).Where(attempt => attempt.HasFailed).Select(attempt => attempt.Update);

        // Arch doesn't support partial upgrades, so an update can't be reverted beneath a newer one.
        var revertible = options.Where((option, index) => index is 0 || option.Update.Family is not PlatformFamily.Arch);
        var earlier = revertible.Where(option => option.Update.ReportedAt <= watch.Since);
        return [.. earlier.Where(option => IsSuspect(option.Update)).ExceptBy(examined, option => option.Update.Id)];

        bool IsSuspect(OperationRecord update)
        {
            if (watch.Updates.Contains(update.Id))
            {
                return true;
            }

            if (watch.HasBooted)
            {
                return !Reverts.HasBootedHealthySince(update, ledger);
            }

            // Without a boot, nothing suggests that a version from weeks ago has just begun to run.
            var isRecent = watch.Since - update.ReportedAt < TimeSpan.FromDays(update.Findings!.Saved!.Days);
            return isRecent && (watch.IsAfterRun || (watch.IsOfRestart && !Reverts.HasBootedHealthySince(update, ledger)));
        }
    }

    /// <summary>True when the failed services get one restart although there is nothing to revert.</summary>
    /// <param name="watch">The failure.</param>
    /// <param name="cause">The task after which it was found.</param>
    public static bool MayOnlyRestart(UpdateWatch watch, OperationRecord cause)
    {
        // The check after a run has already restarted whatever its schedule allows, unless a provider was down then.
        var isSettledByRun = watch.IsAfterRun && cause.Evidence?.Repair?.IsPostponed is not true;
        if (isSettledByRun || watch.Repairs > 0 || watch.HasFailedRepair || cause.Evidence?.Repair?.Restarted.Count > 0)
        {
            return false;
        }

        // An application's update that has failed may have replaced half of its program.
        var kind = UpdateSourceKind.Of(cause.Source);
        return !kind.AsksRegistries && (!kind.NeedsCommands || cause.Status is OperationStatus.Succeeded);
    }

    /// <summary>Lists the earlier repairs whose holds can go, because reverting another update has fixed the machine.</summary>
    public static IEnumerable<JobId> ListMistakenRepairs(UpdateWatch? watch, JobId culprit) =>
        (watch?.Attempts ?? []).Where(attempt => attempt.Update != culprit).Select(attempt => attempt.Task);
}
