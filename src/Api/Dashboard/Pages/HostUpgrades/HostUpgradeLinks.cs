using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Api.Dashboard.Pages.HostUpgrades;

/// <summary>Decides which other pages lead to the page of host upgrades.</summary>
internal static class HostUpgradeLinks
{
    /// <summary>The page.</summary>
    public const string Page = "/host-upgrades";

    /// <summary>The words of a button that leads there.</summary>
    public const string Text = "Prepare the upgrade";

    private const string Release = "Proxmox VE 8";

    /// <summary>True for a host whose release ends or has ended, and has an upgrade check.</summary>
    public static bool IsFor(AgentRow machine) =>
        machine is HostRow { Release: Release, Facets.Release.Code: FacetCode.ReleaseEnded or FacetCode.ReleaseEnds };

    /// <summary>True for the alert about such hosts.</summary>
    public static bool IsFor(Alert alert) => alert.Kind is VerdictAlerts.ReleaseEnded or VerdictAlerts.ReleaseEnds
        && alert.Text.Contains($": {Release} end", StringComparison.Ordinal);
}
