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

        // Updates that only wait for their window must not hide a reboot that nothing will do.
        if (worst.Code is FacetCode.Pending && row.Scheduled is null && facets.Restart.NeedsRestart && worst.State == facets.Restart.State)
        {
            return $"{DescribeRestart(facets.Restart)} {DescribeUpdates(row, facets)}";
        }

        return worst.Code switch
        {
            FacetCode.Exploited => FirstSentence(worst.Reason ?? worst.Summary),
            FacetCode.Fixable => "Updates are available for some of its vulnerabilities.",
            FacetCode.OldCode when worst == facets.Vulnerabilities => "It stays vulnerable until its outdated libraries are replaced.",
            FacetCode.NotChecked when ReferenceEquals(worst, facets.Applications) => "Not all of its images and applications are checked.",
            FacetCode.Pending => DescribeUpdates(row, facets),
            FacetCode.Unhealthy => "It has been failing its health checks since an update.",
            FacetCode.Unbootable => "It may not come back from its next reboot.",
            FacetCode.RestartNeeded or FacetCode.OldCode => DescribeRestart(worst),
            FacetCode.NoFixes => "Some security fixes can't reach it through its repositories.",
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

    private static string DescribeRestart(Facet restart) =>
        restart.Code is FacetCode.OldCode ? $"It still uses {restart.Summary}." : "It needs a reboot.";

    private static string DescribeUpdates(AgentRow row, Facets facets)
    {
        var sentences = new List<string>();
        if (facets.Packages.Code is FacetCode.Pending)
        {
            var available = row.PendingUpdates.GetValueOrDefault() - row.HeldUpdates;
            var fixes = row.SecurityUpdates - row.HeldSecurityUpdates;
            if (available > 0)
            {
                var including = fixes > 0 ? $", including {Show.Count(fixes.Value, "security fix", "security fixes")}" : null;
                sentences.Add($"{Show.Count(available, "update is", "updates are")} available{including}.");
            }

            if (row.HeldSecurityUpdates > 0)
            {
                sentences.Add($"{Show.Count(row.HeldSecurityUpdates, "security fix is", "security fixes are")} on hold.");
            }

            if (row.HeldUpdates - row.HeldSecurityUpdates is > 0 and var others)
            {
                sentences.Add($"{Show.Count(others, "update is", "updates are")} on hold.");
            }
        }

        if (facets.Applications.Code is FacetCode.Pending)
        {
            sentences.Add($"It has {facets.Applications.Summary.Split(", ")[0]}.");
        }

        return string.Join(' ', sentences);
    }

    private static string Uptime(TimeSpan span) => span switch
    {
        { TotalDays: >= 1 } => Show.Count((int)span.TotalDays, "day"),
        { TotalHours: >= 1 } => $"{span.Hours} h",
        _ => $"{span.Minutes} min",
    };

    private static string FirstSentence(string text) => $"{Wording.Capital(text.Split(". ")[0].TrimEnd('.'))}.";
}
