using NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>The one line of a tile.</summary>
internal static class TileWords
{
    /// <summary>What a fine machine is, or why another is not fine.</summary>
    public static string Of(AgentRow row) => CauseOf(row) ?? string.Join(" · ", new[] { KindOf(row), row.Release }.OfType<string>());

    /// <summary>The cause of a verdict in a few words; null for a fine machine.</summary>
    public static string? CauseOf(AgentRow row)
    {
        if (row.Facets is not { } facets)
        {
            return "Not checked";
        }

        if (row.UpdatePolicy is UpdatePolicy.Ignored || MachineState.NeedsRepair(row))
        {
            return MachineState.Describe(row).Word;
        }

        if (facets.Verdict is FacetState.Fine)
        {
            return null;
        }

        var (name, worst) = facets.All.MaxBy(named => named.Facet.State);
        if (worst.State is not FacetState.Urgent && worst.Code is not FacetCode.Unhealthy && row.InstallFailure is { } failure)
        {
            return failure.Code switch
            {
                JobCode.RolledBack or JobCode.ProjectRolledBack => "Update rolled back",
                JobCode.Reverted => "Update reverted",
                _ => "Last update failed",
            };
        }

        return worst.Code switch
        {
            _ when MachineState.IsWaiting(row) && facets.Packages.NeedsWork => Show.Count(row.PendingUpdates ?? 0, "update"),
            FacetCode.Exploited => "Exploited vulnerability",
            _ when name is nameof(Facets.Vulnerabilities) => Wording.Capital(FindingWords.CauseOf(worst)),
            FacetCode.NotCovered => $"Unsupported: {worst.Summary}",
            FacetCode.ReleaseEnded when row.Release is { } release => $"{release} has ended",
            FacetCode.NotChecked => WhyNotChecked(row, name),
            _ => Wording.Capital(worst.Summary.Replace(" for security", " security", StringComparison.Ordinal)),
        };
    }

    private static string WhyNotChecked(AgentRow row, string facet) => row switch
    {
        { Status: "stopped" } => "Not checked: stopped",
        { Status: "offline" } => "Does not report",
        { Status: "unknown" } => "Not checked: no report",
        _ when facet is not "Packages" => $"{facet} not checked",
        { UpdateFailure: not null } => "Last check failed",
        { UpdatesAt: null } => "Not checked yet",
        _ => "Not checked lately",
    };

    private static string KindOf(AgentRow row) => row is MachineRow { ProxmoxVmid: { } vmid } ? $"VM {vmid}" : AgentRows.KindOf(row);
}
