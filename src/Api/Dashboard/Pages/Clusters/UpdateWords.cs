using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>What stands in the place of a machine's list of updates.</summary>
internal static class UpdateWords
{
    /// <summary>Why the list is empty. That is not always good news.</summary>
    public static string WhyNone(AgentRow row) => row switch
    {
        GuestRow { NotCovered: not null } => "Its system is not updated from here.",
        GuestRow { GuestAgent: "off", VmAgent: null } => "Install the agent to update this VM, or allow its QEMU guest agent.",
        GuestRow { UpdateImage: false } => "It was made from an image, so it is not updated. “Edit…” can change that.",
        { UpdateStatus: null } => "Its updates are not checked here.",
        { UpdateStatus: "up-to-date", Facets.Restart.NeedsRestart: true } when HasOthersOpen(row) =>
            "All package updates are installed. Outdated libraries are still in use.",
        { UpdateStatus: "up-to-date" } when HasOthersOpen(row) => "No package updates are pending.",
        { UpdateStatus: "up-to-date", Facets.Restart.NeedsRestart: true } =>
            "All updates are installed. Outdated libraries are still in use.",
        { UpdateStatus: "up-to-date" } => "No updates are pending.",
        { UpdateStatus: "pending" } =>
            $"{Show.Count(row.PendingUpdates ?? 0, "update is", "updates are")} pending. The next check lists the packages.",
        { Facets.Packages.Code: FacetCode.NoFixes } => "Fixes can't arrive, so an empty list says nothing.",
        { Facets.Packages.Code: FacetCode.ReleaseEnded } => "Its release gets no more updates.",
        { Status: "stopped" } => "Not checked: it is stopped.",
        _ => "Not checked. Check for updates to see what it lacks.",
    };

    // The facet Applications says what is open there, and why.
    private static bool HasOthersOpen(AgentRow row) =>
        row is { OtherUpdateStatus: "unknown" or "pending" } or { ApplicationsState: "unknown" or "needs-work" };
}
