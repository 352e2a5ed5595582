using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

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

    private static bool HasOwnWords(PatchView task) => task.Work.IsOfRelease() || task.Work.IsRehearsal();

    private static string Kind(PatchView task) => task.Title ?? task.Work.Words().Name;
}
