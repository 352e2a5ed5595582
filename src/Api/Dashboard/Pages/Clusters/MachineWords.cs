using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>What the head of a machine's page says.</summary>
internal static class MachineWords
{
    /// <summary>The cause of its verdict in one sentence, or why it has none.</summary>
    /// <param name="row">The machine.</param>
    /// <param name="held">How many of its updates are held.</param>
    public static string Verdict(AgentRow row, int held)
    {
        if (row.Facets is not { } facets)
        {
            return row switch
            {
                GuestRow { DeletedAt: not null } => "It was deleted in Proxmox VE.",
                GuestRow { Template: true } => "Templates are never updated.",
                GuestRow { ReplacedBy: not null } => "A restore has left it as a spare. It is never updated.",
                GuestRow { VmAgent: not null } => "The agent inside it reports its updates.",
                _ => "Nothing is known of its updates.",
            };
        }

        if (facets.Verdict is FacetState.Fine)
        {
            var notLookedAt = row.NotLookedAt ?? [];
            var found = notLookedAt is [] ? "Nothing has to be done." : "The checks have found nothing to do.";
            if (held > 0)
            {
                found = $"Nothing to install. It has {Show.Count(held, "held update")}.";
            }

            return string.Join(' ', notLookedAt.Prepend(found));
        }

        var worst = facets.All.Select(named => named.Facet).MaxBy(facet => facet.State)!;
        return worst.Code switch
        {
            FacetCode.Exploited => FirstSentence(worst.Reason ?? worst.Summary),
            FacetCode.Fixable => "It has vulnerabilities that an update closes.",
            FacetCode.OldCode when worst == facets.Vulnerabilities => "It has vulnerabilities that a restart closes.",
            FacetCode.Pending when worst == facets.Applications => $"Its applications need attention: {worst.Summary}.",
            FacetCode.NotChecked when ReferenceEquals(worst, facets.Applications) => "Not all of its images and applications are checked.",
            FacetCode.Pending when facets.Applications.Code is FacetCode.Pending =>
                $"It lacks {worst.Summary}. It also has {facets.Applications.Summary.Split(", ")[0]}.",
            FacetCode.Pending => $"It lacks {worst.Summary}.",
            FacetCode.Worse => "It has been failing its health checks since an update.",
            FacetCode.Unbootable => "It may not come back from its next reboot.",
            FacetCode.RestartNeeded => "It needs a reboot.",
            FacetCode.OldCode => $"It runs {worst.Summary}.",
            FacetCode.NoFixes => "Its repositories can't bring all fixes.",
            FacetCode.ReleaseEnds or FacetCode.ReleaseEnded => $"{worst.Summary}.",
            _ => FirstSentence(worst.Reason ?? worst.Summary),
        };
    }

    /// <summary>What it is, and where.</summary>
    public static string What(AgentRow row) => row switch
    {
        GuestRow { ProxmoxType: "lxc" } guest => $"Container {guest.ProxmoxVmid} on {Show.Line(row.ProxmoxNodeName, 60)}",
        GuestRow guest => $"VM {guest.ProxmoxVmid} on {Show.Line(row.ProxmoxNodeName, 60)}",
        HostRow { IsStandalone: true } => "Standalone node",
        HostRow => $"Node of {Show.Line(row.ProxmoxCluster, 60)}",
        MachineRow { ProxmoxVm: not null } => "VM with its own agent",
        _ => "Machine outside Proxmox VE",
    };

    /// <summary>Whether it runs, and for how long.</summary>
    public static string Status(AgentRow row) => row switch
    {
        { Status: "running" or "online", UptimeSeconds: { } seconds } => $"running for {Uptime(TimeSpan.FromSeconds(seconds))}",
        { Status: "unknown" } => "status not known",
        { Status: "maintenance" } => "in maintenance",
        _ => Show.Line(row.Status, 30),
    };

    private static string Uptime(TimeSpan span) => span switch
    {
        { TotalDays: >= 1 } => Show.Count((int)span.TotalDays, "day"),
        { TotalHours: >= 1 } => $"{span.Hours} h",
        _ => $"{span.Minutes} min",
    };

    private static string FirstSentence(string text) => $"{Wording.Capital(text.Split(". ")[0].TrimEnd('.'))}.";
}
