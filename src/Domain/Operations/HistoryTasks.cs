using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>Decides which tasks History shows: those that changed a machine, or tried to and failed.</summary>
public static class HistoryTasks
{
    /// <summary>True for an ended task that History shows. Checks, skipped machines and runs with nothing to do are left out.</summary>
    public static bool IsListed(OperationRecord task)
    {
        if (task.CompletedAt is null)
        {
            return false;
        }

        if (task.Work is WorkKind.Probe)
        {
            return task.HasFoundDamage;
        }

        // A rolling update's other steps change nothing that outlasts it.
        if (task.Work is WorkKind.CampaignStep)
        {
            return task is { Vmid: not null, Status: OperationStatus.Succeeded };
        }

        if (!task.Work.ChangesMachine())
        {
            return false;
        }

        return HasChanged(task) || (task is { Failure: { } failure, Status: not OperationStatus.Cancelled } && !IsSkip(failure.Code));
    }

    /// <summary>Lists the packages, images and applications that a task has changed, or has failed on.</summary>
    public static IEnumerable<string> ListNames(OperationRecord task)
    {
        var found = task.Findings;
        IEnumerable<string?> names =
        [
            .. (found?.Packages ?? []).Select(package => package?.Name), .. found?.Removed ?? [], .. found?.Failed ?? [],
            .. (task.Evidence?.Repair?.Reverted ?? []).Select(package => package.Name),
            .. (task.Undoes ?? []).SelectMany(update => update.Items).Select(item => item.Name),
        ];
        return names.OfType<string>().Distinct();
    }

    private static bool HasChanged(OperationRecord task)
    {
        var hasSucceeded = task.Status is OperationStatus.Succeeded;

        // A rollback names its packages from the moment that it is queued.
        if (task.Work is WorkKind.Reboot or WorkKind.Rollback)
        {
            return hasSucceeded;
        }

        var hasRestarted = task.Findings?.ServicesRestarted is [_, ..] || task.Evidence?.Repair?.Restarted is [_, ..];
        return hasRestarted || ListNames(task).Any() || (hasSucceeded && task.Work is WorkKind.ReleaseUpgrade);
    }

    private static bool IsSkip(string code) => code is UpdatePolicies.RefusalCode or "too-new"
        or "container-not-running" or "vm-not-running" or JobCode.RebootPostponed or JobCode.RebootNeedsPerson;
}
