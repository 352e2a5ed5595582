using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The open vulnerabilities of all machines that a person may see.</summary>
/// <param name="IsOn">False while no advisories are downloaded or imported. Nothing is known then.</param>
/// <param name="DataAt">The date of the oldest feed; null without one.</param>
/// <param name="Fixes">What can be done, and exploited findings without a fix: exploited ones first, then what most machines need.</param>
/// <param name="Unfixed">The other vulnerabilities without a fix, by source package.</param>
/// <param name="Unknown">The machines whose vulnerabilities may not be all.</param>
/// <param name="Totals">The sums.</param>
public sealed record FleetFindings(
    bool IsOn, DateTimeOffset? DataAt, IReadOnlyList<FixView> Fixes, IReadOnlyList<UnfixedSource> Unfixed,
    IReadOnlyList<UnknownMachine> Unknown, FindingTotals Totals)
{
    /// <summary>How many entries are left out at the end of <see cref="Fixes"/>. The totals count them.</summary>
    public int MoreFixes { get; init; }

    /// <summary>How many machines are left out of <see cref="Unknown"/>.</summary>
    public int MoreUnknown { get; init; }

    /// <summary>The software that runs and gets no more updates, except where that is accepted.</summary>
    public IReadOnlyList<UnmaintainedOnMachine> Unmaintained { get; init => field = value ?? field; } = [];

    /// <summary>How many entries are left out of <see cref="Unmaintained"/>.</summary>
    public int MoreUnmaintained { get; init; }

    /// <summary>Why the advisories do not count now, in whole sentences with the cure; null when they do.</summary>
    public string? WhyUnknown { get; init; }

    /// <summary>Only in a page: the number of affected machines, regardless of the page and its filters.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AffectedMachines? Affected { get; init; }

    /// <summary>Only in a page: up to 100 guests that the user may update and that lack the most matching fixes, over all pages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<MachineFixes>? GuestsWithMostFixes { get; init; }
}

/// <summary>The number of machines that have open vulnerabilities, without accepted risks.</summary>
/// <param name="Exploited">Machines that need an update with a vulnerability that is known to be exploited.</param>
/// <param name="Fixable">Machines that lack a fix, including held and left over ones.</param>
/// <param name="OldCode">Machines on which a fix waits for a restart.</param>
public sealed record AffectedMachines(int Exploited, int Fixable, int OldCode);

/// <summary>The sums of the fleet's vulnerabilities. A number counts once, on however many machines it is open.</summary>
/// <param name="Exploited">Open vulnerabilities that are known to be exploited.</param>
/// <param name="Fixable">Holes with a fix that is not installed somewhere, also held and left over ones.</param>
/// <param name="OldCode">Holes whose fix waits for a restart somewhere.</param>
/// <param name="NoFix">Holes without a fix.</param>
/// <param name="Accepted">Holes that are accepted somewhere.</param>
/// <param name="Machines">All machines.</param>
/// <param name="PartlyCovered">Machines with packages that no feed speaks for.</param>
public sealed record FindingTotals(int Exploited, int Fixable, int OldCode, int NoFix, int Accepted, int Machines, int PartlyCovered);

/// <summary>One update, with the findings that it closes and the machines that need it. Accepted findings are left out.</summary>
/// <param name="Release">The release, such as <c>Debian 12</c>.</param>
/// <param name="Source">The source package.</param>
/// <param name="Fixed">The version that closes all of them; null when there is none.</param>
/// <param name="State">What it waits for. Machines in another state are in another entry.</param>
/// <param name="Packages">The packages to name in an installation.</param>
/// <param name="Holes">The vulnerabilities, exploited ones first.</param>
/// <param name="Machines">The machines.</param>
public sealed record FixView(
    string Release, string Source, string? Fixed, FindingState State, IReadOnlyList<string> Packages,
    IReadOnlyList<VulnerabilityName> Holes,
    IReadOnlyList<MachineName> Machines)
{
    /// <summary>True when it is the kernel, which needs a restart afterwards.</summary>
    public bool InKernel { get; init; }

    /// <summary>True for Proxmox's own packages but the kernel. They are installed with all other updates, never alone.</summary>
    public bool IsOfProxmox { get; init; }

    /// <summary>True when each of its vulnerabilities has a fix in Ubuntu Pro, which the machines lack.</summary>
    public bool NeedsPro { get; init; }

    /// <summary>How many vulnerabilities are left out at the end of <see cref="Holes"/>.</summary>
    public int MoreHoles { get; init; }

    /// <summary>How many machines are left out at the end of <see cref="Machines"/>.</summary>
    public int MoreMachines { get; init; }

    /// <summary>Only in a page: how many of the machines that are left out are Proxmox VE hosts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MoreHosts { get; init; }

    /// <summary>True when one of its vulnerabilities is known to be exploited.</summary>
    public bool IsExploited() => Holes.Any(finding => finding.ExploitedSince is not null);
}

/// <summary>A vulnerability in a list of them.</summary>
/// <param name="Cve">Its number.</param>
/// <param name="Severity">The distribution's word; null when it has none.</param>
/// <param name="ExploitedSince">The day on which CISA listed it as exploited; null when it is not listed.</param>
public sealed record VulnerabilityName(string Cve, string? Severity, DateOnly? ExploitedSince);

/// <summary>The answer to "Are we affected?".</summary>
/// <param name="Cve">The number.</param>
/// <param name="Verdict"><c>affected</c> when one machine is; else <c>unknown</c> when one may be; else <c>not-affected</c>.</param>
/// <param name="DataAt">The date of the oldest feed; null without one.</param>
/// <param name="Answers">The machines that are affected or may be, the worst first.</param>
/// <param name="NotAffected">How many others there are, without the containers that share their host's answer.</param>
public sealed record CveReport(string Cve, string Verdict, DateTimeOffset? DataAt, IReadOnlyList<CveAnswer> Answers, int NotAffected)
{
    /// <summary>Those of the machines that are not affected for which there is a reason to tell, such as hosts.</summary>
    public IReadOnlyList<CveAnswer> Explained { get; init => field = value ?? field; } = [];

    /// <summary>What it is about; null when no feed says.</summary>
    public string? Summary { get; init; }

    /// <summary>The day on which CISA listed it as exploited; null when it is not listed.</summary>
    public DateOnly? ExploitedSince { get; init; }

    /// <summary>True when it is not known whether it is exploited, because CISA's list is missing or too old.</summary>
    public bool IsExploitedUnknown { get; init; }

    /// <summary>The images, applications and packages of other makers on the machines that are not affected.</summary>
    public IReadOnlyList<UncomparedSoftware> NotCompared { get; init => field = value ?? field; } = [];

    /// <summary>False when no feed knows the number: it may be mistyped, too new, or of software that no distribution has.</summary>
    public bool IsKnown { get; init; }

    /// <summary>Why any machine may be affected, in whole sentences with the cure. The answers have those of single machines.</summary>
    public string? WhyUnknown { get; init; }
}

/// <summary>The verdicts of a <see cref="CveReport"/>.</summary>
public static class CveVerdict
{
    /// <summary>The vulnerability is open on a machine, accepted or not.</summary>
    public const string Affected = "affected";

    /// <summary>It is open on no machine that is known, and may be on another.</summary>
    public const string Unknown = "unknown";

    /// <summary>It is open on no machine.</summary>
    public const string NotAffected = "not-affected";
}
