using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Operations;

/// <summary>The words that each answer about a task carries. Pages and <c>nannyctl</c> only show them.</summary>
internal static class TaskTexts
{
    /// <summary>What it does.</summary>
    public static string Title(OperationRecord task)
    {
        if (UpgradeTask.Of(task) is { } upgrade)
        {
            return upgrade.Name;
        }

        var words = task.Words();
        return words.IsStep ? PrintableText.Line(task.Reason ?? words.Name, 200) : words.Name;
    }

    /// <summary>Its status. "Failed" beside an undone update would read as if the rollback had failed.</summary>
    public static string Status(OperationRecord task) => task switch
    {
        { Failure.Code: JobCode.RolledBack } => "undone",
        { Failure.Code: JobCode.Reverted } => "reverted",
        { Status: OperationStatus.Pending } => "waiting",
        { IsTimedOutReboot: true } => "timeout",
        { Status: not OperationStatus.Succeeded } => task.Status.ToString().ToLowerInvariant(),
        { Work: WorkKind.Reboot } => "completed",
        _ when UpgradeTask.Of(task) is { Work: not WorkKind.ReleaseUpgrade, Blockers: > 0 } => TaskView.Blocked,
        _ when task.Rehearsal?.IsPartial() is true => TaskView.PartlyTried,
        _ => "succeeded",
    };

    /// <summary>What came of it, or what it waits for; null while nothing is known.</summary>
    public static string? Summary(OperationRecord task)
    {
        if (task.Failure is { } failure)
        {
            return FailureAdvice.All.TryGetValue(failure.Code, out var advice)
                ? $"{char.ToUpperInvariant(advice.Cause[0])}{advice.Cause[1..]}"
                : failure.Message;
        }

        if (task.Status is OperationStatus.Pending or OperationStatus.Running)
        {
            return task.CancelRequested ? "Cancelling" : task.WaitingFor ?? UpgradeTask.StepOf(task.Steps);
        }

        // A patch has its warnings in a list, beside its result.
        if (task.Kind is not OperationKind.Patch)
        {
            return task.Warning is null ? null : $"Warning: {task.Warning}";
        }

        if (task.Status is OperationStatus.Succeeded && UpgradeTask.Of(task) is { } upgrade)
        {
            return upgrade.Result;
        }

        return task.Findings is null ? null : Found(task, task.Findings);
    }

    private static string? Found(OperationRecord task, PatchFindings found)
    {
        var isRestart = task.Work is WorkKind.ServiceRestart;
        if (found.ServicesRestarted is [_, ..] restarted && (isRestart || found.Packages is []))
        {
            return $"{Wording.Count(restarted.Count, "service")} restarted";
        }

        if (isRestart)
        {
            return found.ServicesRestarted is null ? null : "no service restarted";
        }

        if (found.Error is not null)
        {
            return null;
        }

        if (found.Packages is [])
        {
            return FoundNothing(task, found);
        }

        var packages = Wording.Count(found.Packages.Count, "package");
        if (found.DownloadBytes is > 0 and var bytes)
        {
            return $"{packages}, {Wording.Bytes(bytes)}";
        }

        var security = found.Packages.Count(package => package.Security);
        return security is 0 ? packages : $"{packages}, {Wording.Number(security)} for security";
    }

    private static string FoundNothing(OperationRecord task, PatchFindings found) => found switch
    {
        { SecurityLeftOpen: [_, ..] } => "security updates left open",
        { Gaps: [_, ..] } => "fixes can't arrive",
        _ when task.Mode is not PatchMode.DryRun => "nothing to install",
        _ when found.NotCompared() is [_, ..] => "not all checked",
        _ when task.Work is WorkKind.Download => "nothing to download",
        _ when found.Applications?.Any(item => item.HasOldTag) is true => "a newer tag exists",
        _ => "up to date",
    };
}
