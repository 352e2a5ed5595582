using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>A task in a few words, for the page of its machine.</summary>
internal static class TaskWords
{
    /// <summary>What it does, while it has not ended.</summary>
    public static string Now(PatchView task) =>
        task is { Work: WorkKind.Install, Status: OperationStatus.Pending } ? "Waiting to install updates…" : $"{task.Work.Words().Doing}…";

    /// <summary>What came of it.</summary>
    public static string Title(PatchView task) => task switch
    {
        { CompletedAt: null } => Now(task),
        { Failure.Code: JobCode.RolledBack, Work: WorkKind.ReleaseUpgrade } => $"{Kind(task)} rolled back",
        { Failure.Code: JobCode.RolledBack } => "Update rolled back",
        { Failure.Code: JobCode.Reverted } => "Update reverted",
        { Status: OperationStatus.Cancelled } => $"{Kind(task)} cancelled",
        { Status: not OperationStatus.Succeeded } => $"{Kind(task)} failed",
        _ when HasOwnWords(task) => Kind(task),
        { Work: WorkKind.ServiceRestart, ServicesRestarted: { } services } => $"{Show.Count(services.Count, "service")} restarted",
        { Work: WorkKind.Download } => "Downloaded updates",
        { Work: WorkKind.Check } => "Checked for updates",
        { PackagesUpgraded: [_, ..] packages } => $"{Show.Count(packages.Count, "update")} installed",
        { PackagesUpgraded: [] } => "Nothing to install",
        _ => $"{Kind(task)} ended",
    };

    /// <summary>Its result, and who asked for it.</summary>
    public static string Detail(PatchView task) => task switch
    {
        { Failure.Message: var message } when RollbackText.FindCause(message) is { } cause => Wording.Capital(cause),
        { Failure: { } failure } => failure.Message,
        { CompletedAt: not null, Summary: { } summary } when HasOwnWords(task) => $"{summary} · by {task.RequestedBy}",
        { Mode: PatchMode.DryRun, TotalCount: 0, Gaps: [_, ..] } => $"Fixes can't arrive · by {task.RequestedBy}",
        { Mode: PatchMode.DryRun, TotalCount: 0 } => $"Found nothing to install · by {task.RequestedBy}",
        { Mode: PatchMode.DryRun, TotalCount: { } count } => $"Found {Show.Count(count, "update")} · by {task.RequestedBy}",
        { StartedAt: { } start, CompletedAt: { } end } => $"Took {Show.Span(end - start)} · by {task.RequestedBy}",
        _ => $"by {task.RequestedBy}",
    };

    /// <summary>How it is meant. A check that has succeeded says nothing good of its machine.</summary>
    public static Mood MoodOf(PatchView task) => task.Status switch
    {
        OperationStatus.Pending => Mood.Waiting,
        OperationStatus.Running => Mood.Busy,
        OperationStatus.Succeeded when task.Mode is PatchMode.DryRun => Mood.Neutral,
        OperationStatus.Succeeded => Mood.Good,
        OperationStatus.Cancelled => Mood.Neutral,
        _ => Mood.Bad,
    };

    private static bool HasOwnWords(PatchView task) => task.Work.IsOfRelease() || task.Work.IsRehearsal();

    private static string Kind(PatchView task) => task.Title ?? task.Work.Words().Name;
}
