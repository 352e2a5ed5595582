namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Selects one page of the updates that close vulnerabilities.</summary>
/// <param name="Skip">The number of matching updates before the page.</param>
/// <param name="Take">The size of the page.</param>
/// <param name="MaxMachines">The most machines to name for each update.</param>
public sealed record FixQuery(int Skip, int Take, int MaxMachines)
{
    /// <summary>Part of a package name, release, CVE number or machine name, in any case; null for all.</summary>
    public string? Search { get; init; }

    /// <summary>The whole name of a source package; null for all.</summary>
    public string? Package { get; init; }

    /// <summary>The state of the updates; null for all.</summary>
    public FindingState? State { get; init; }

    /// <summary>True to select only updates with a vulnerability that is known to be exploited.</summary>
    public bool OnlyExploited { get; init; }

    /// <summary>Tests an update, which must still have all its machines and vulnerabilities.</summary>
    internal bool Matches(FixView fix) =>
        (State is null || fix.State == State)
        && (Package is null || fix.Source == Package)
        && (!OnlyExploited || fix.IsExploited())
        && (Search is null || Mentions(fix, Search));

    private static bool Mentions(FixView fix, string text) =>
        fix.Packages.Append(fix.Source).Append(fix.Release)
            .Concat(fix.Holes.Select(finding => finding.Cve))
            .Concat(fix.Machines.Select(machine => machine.Name))
            .Any(name => name.Contains(text, StringComparison.OrdinalIgnoreCase));
}
