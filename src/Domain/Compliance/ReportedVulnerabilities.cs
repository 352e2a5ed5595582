using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Compliance;

/// <summary>The records of vulnerabilities that a report has read.</summary>
/// <param name="Records">All open ones that are or were exploited, and the first of the others.</param>
/// <param name="Open">How many were open at the report's time.</param>
/// <param name="Closed">How many ended in its period.</param>
public sealed record FindingRecordPage(IReadOnlyList<FindingRecord> Records, int Open, int Closed)
{
    /// <summary>Nothing is recorded.</summary>
    public static readonly FindingRecordPage None = new([], 0, 0);
}

/// <summary>The vulnerabilities of a report: those with a fix, and those that are known to be exploited.</summary>
/// <param name="OpenTotal">How many were open at the report's time, counted on each machine, also those that are left out.</param>
/// <param name="ClosedTotal">How many ended in the period.</param>
/// <param name="Open">The open ones: overdue ones first, then exploited ones, then the oldest.</param>
/// <param name="Closed">Those that ended, in the same order.</param>
public sealed record ReportedVulnerabilities(
    int OpenTotal, int ClosedTotal, IReadOnlyList<ReportedVulnerability> Open, IReadOnlyList<ReportedVulnerability> Closed)
{
    /// <summary>The most rows of each list. A report with more is not refused: its sums and its machines' states are whole.</summary>
    public const int MaxRows = 100_000;

    /// <summary>Makes the lists, with all rows that were read.</summary>
    public static ReportedVulnerabilities Of(FindingRecordPage page, IReadOnlyDictionary<string, RosterMachine> machines, DateTimeOffset at)
    {
        var byEnd = page.Records.Select(record => ReportedVulnerability.Of(record, machines.GetValueOrDefault(record.Machine), at))
            .OrderByDescending(finding => (finding.Overdue, finding.ExploitedSince is not null, finding.Days))
            .ThenBy(finding => finding.Cve, StringComparer.Ordinal)
            .ThenBy(finding => finding.Name, StringComparer.Ordinal)
            .ToLookup(finding => finding.Until is not null);
        ReportedVulnerability[] open = [.. byEnd[false].Where(finding => machines.ContainsKey(finding.Machine))];
        var ofGoneMachines = byEnd[false].Count() - open.Length;
        return new(Math.Max(open.Length, page.Open - ofGoneMachines), page.Closed, open, [.. byEnd[true]]);
    }

    /// <summary>The same with the first rows of each list.</summary>
    public ReportedVulnerabilities First(int rows) =>
        this with { Open = [.. Open.Take(Math.Min(rows, MaxRows))], Closed = [.. Closed.Take(Math.Min(rows, MaxRows))] };
}

/// <summary>One vulnerability on one machine, as it stood at a report's time or at its end.</summary>
/// <param name="Machine">The machine's id.</param>
/// <param name="Name">The machine's name.</param>
/// <param name="Cve">Its number.</param>
/// <param name="Source">The source package.</param>
/// <param name="Installed">The version that had it.</param>
/// <param name="Fixed">The version that closes it; null without one.</param>
/// <param name="State">What it waited for.</param>
/// <param name="Since">When the server first knew it.</param>
/// <param name="Days">Days open.</param>
public sealed record ReportedVulnerability(
    string Machine, string Name, string Cve, string Source, string Installed, string? Fixed, FindingState State, DateTimeOffset Since,
    double Days)
{
    /// <summary>The distribution's word; null when it has none.</summary>
    public string? Severity { get; init; }

    /// <summary>The day on which CISA listed it as exploited; null when it is not listed.</summary>
    public DateOnly? ExploitedSince { get; init; }

    /// <summary>When it ended; null when it was open at the report's time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Why it ended: <c>closed</c>, <c>machine-removed</c> or <c>advisories-off</c>; null when it was open.</summary>
    public string? EndedBy { get; init; }

    /// <summary>The days for which it was known to be exploited, had a fix and was not accepted; null when it never was.</summary>
    public double? DaysCounted { get; init; }

    /// <summary>Whether that is more than its machine may have. An open one is not overdue while it is accepted.</summary>
    public bool Overdue { get; init; }

    /// <summary>Its last acceptance, also one that has ended; null without one.</summary>
    public RiskAcceptance? Acceptance { get; init; }

    /// <summary>Whether that acceptance was in force.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>A record as of a time. The machine is null when it had left by then.</summary>
    public static ReportedVulnerability Of(FindingRecord record, RosterMachine? machine, DateTimeOffset at)
    {
        var hasEnded = record.Until <= at;
        var end = hasEnded ? record.Until!.Value : at;
        var phase = record.At(end);
        var counted = record.CountedAt(end);
        var days = Math.Round((end - record.Since).TotalDays, 1);
        var name = machine?.Name ?? record.Name;
        return new(record.Machine, name, record.Cve, record.Source, phase.Installed, phase.Fixed, phase.State, record.Since, days)
        {
            Severity = phase.Severity,
            ExploitedSince = phase.ExploitedSince,
            Until = hasEnded ? end : null,
            EndedBy = hasEnded ? record.EndedBy : null,
            DaysCounted = phase.Counts(end) || counted > TimeSpan.Zero ? Math.Round(counted.TotalDays, 1) : null,
            Overdue = hasEnded ? counted.TotalDays > machine?.ExploitedDays : record.IsOverdue(machine?.ExploitedDays, end),
            Acceptance = LastAcceptance(record, end),
            IsAccepted = phase.Accepted?.Until > end,
        };
    }

    // One that a person has taken back ends with its phase.
    private static RiskAcceptance? LastAcceptance(FindingRecord record, DateTimeOffset end)
    {
        RiskAcceptance? last = null;
        foreach (var phase in record.Phases.Where(phase => phase.From <= end))
        {
            if (phase.Accepted is not null)
            {
                last = phase.Accepted;
            }
            else if (last?.Until > phase.From)
            {
                last = last with { Until = phase.From };
            }
        }

        return last;
    }
}
