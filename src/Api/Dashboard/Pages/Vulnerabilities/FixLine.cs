using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;

/// <summary>One row of a list of fixes.</summary>
/// <param name="Fix">The update, its vulnerabilities and its machines.</param>
public sealed record FixLine(FixView Fix)
{
    /// <summary>The version that has the vulnerabilities; null where the machines may differ.</summary>
    public string? Installed { get; init; }

    /// <summary>Why there is no fix; null when nothing is said.</summary>
    public string? Note { get; init; }

    /// <summary>The decision to live with it; null without one.</summary>
    public AcceptedRisk? Accepted { get; init; }

    /// <summary>True when one of its vulnerabilities is known to be exploited.</summary>
    public bool IsExploited => Fix.IsExploited();

    /// <summary>True when the row leaves out machines that are not hosts.</summary>
    public bool HasMoreGuests => Fix.MoreMachines > (Fix.MoreHosts ?? 0);

    /// <summary>How it is meant.</summary>
    public Mood Mood => this switch
    {
        { Accepted: not null } => Mood.Neutral,
        { IsExploited: true, Fix.State: not FindingState.NoFix } => Mood.Bad,
        { IsExploited: false, Fix.State: FindingState.NoFix } => Mood.Neutral,
        _ => Mood.Warning,
    };

    /// <summary>What tells it from the other rows of its list.</summary>
    public string Key => $"{Fix.Release} {Fix.Source} {Fix.Fixed} {Fix.State} {Fix.NeedsPro} {Installed} {Accepted?.Id}";

    /// <summary>The rows of some vulnerabilities that some machines have alike, in the order of the vulnerabilities.</summary>
    public static IReadOnlyList<FixLine> Of(IEnumerable<Finding> findings, IReadOnlyList<MachineName> machines) =>
        [.. findings.GroupBy(finding => (finding.Source, finding.State, finding.Accepted?.Id, finding.PaidFix is null))
            .Select(alike => OfAlike([.. alike], machines))];

    /// <summary>One row for rows of the same fix that differ in their machines.</summary>
    public static FixLine Together(IReadOnlyList<FixLine> lines)
    {
        var first = lines[0];
        var fix = first.Fix with
        {
            Packages = [.. lines.SelectMany(line => line.Fix.Packages).Distinct()],
            Machines = [.. lines.SelectMany(line => line.Fix.Machines).DistinctBy(machine => machine.AgentId)],
        };
        return first with { Fix = fix, Installed = lines.All(line => line.Installed == first.Installed) ? first.Installed : null };
    }

    /// <summary>The machines that a person can update at once. Hosts are updated one after the other, by a rolling update.</summary>
    public IReadOnlyList<MachineName> Installable(Rights rights) => [.. Operated(rights).Where(machine => !machine.IsHost)];

    /// <summary>The address of the rolling update of its hosts; null when the person may update none.</summary>
    public string? RollingUpdatePage(Rights rights)
    {
        if (Fix.MoreHosts > 0 && rights.Anywhere.HasFlag(Permissions.Operate))
        {
            return "/campaigns/new"; // The hosts that are left out may be in any cluster.
        }

        return Operated(rights).Where(machine => machine.IsHost).Select(host => host.Cluster).Distinct().Take(2).ToArray() switch
        {
            [] => null,
            [var only] => $"/campaigns/new?cluster={only}",
            _ => "/campaigns/new",
        };
    }

    /// <summary>Loads the machines that a page has left out of an installable fix, so that an installation reaches them too.</summary>
    public async Task<(FixLine? Line, string? Problem)> LoadAllMachines(IDashboardClient client)
    {
        if (Fix.MoreMachines is 0)
        {
            return (this, null);
        }

        var package = Uri.EscapeDataString(Fix.Source);
        var answer = await client.Get($"/api/vulnerabilities?package={package}&state=fixable&max_machines={FindingMerging.MostMachines}");
        if (answer.Problem is { } problem)
        {
            return (null, problem.All);
        }

        var whole = answer.Read<FleetFindings>().Fixes.FirstOrDefault(fix => fix.Release == Fix.Release && fix.InKernel == Fix.InKernel);
        if (whole is null)
        {
            return (null, "This fix is no longer listed as installable. Reload the page.");
        }

        return (this with { Fix = whole }, null);
    }

    private static FixLine OfAlike(Finding[] findings, IReadOnlyList<MachineName> machines)
    {
        // Which of several versions closes them all, only the package manager's order says.
        var first = findings[0];
        var fixedIn = findings.All(finding => finding.Fixed == first.Fixed) ? first.Fixed : null;
        string[] packages = [.. findings.SelectMany(finding => finding.Packages).Distinct()];
        VulnerabilityName[] names =
            [.. findings.Select(finding => new VulnerabilityName(finding.Cve, finding.Severity, finding.ExploitedSince))];
        var fix = new FixView(string.Empty, first.Source, fixedIn, first.State, packages, names, machines);
        var needsPro = findings.All(finding => finding.PaidFix is not null);
        return new(fix with { InKernel = first.InKernel, IsOfProxmox = first.IsOfProxmox, NeedsPro = needsPro })
        {
            Installed = first.Installed,
            Note = findings.All(finding => finding.Note == first.Note) ? first.Note : null,
            Accepted = first.Accepted,
        };
    }

    private IEnumerable<MachineName> Operated(Rights rights) =>
        Fix.Machines.Where(machine => rights.On(machine.Cluster).HasFlag(Permissions.Operate));
}
