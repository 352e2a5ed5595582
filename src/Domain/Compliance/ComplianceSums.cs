using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Domain.Compliance;

/// <summary>Makes a report without rows. Its memory depends on the machines alone, so it has no limit of updates.</summary>
/// <param name="query">What is asked for.</param>
/// <param name="rosters">The day's rosters.</param>
public sealed class ComplianceSums(ComplianceQuery query, IReadOnlyList<Roster> rosters)
{
    private readonly Dictionary<string, RosterMachine> machines = ComplianceReport.MachinesOf(query, rosters);

    // One update of each sort gives a machine the status that all of them would.
    private readonly Dictionary<(string Machine, bool Overdue, bool MayBeOverdue), Exposure> samples = [];

    private int open;
    private int security;
    private int closed;

    /// <summary>Counts updates of one machine that differ only in their packages and versions.</summary>
    public void Add(Exposure exposure, int count)
    {
        var machine = machines.GetValueOrDefault(exposure.Machine);
        var aged = ComplianceReport.AsOf(exposure, query.At, machine);
        if (aged.Until >= query.From)
        {
            closed += count;
        }

        if (aged.Until is not null || machine is null)
        {
            return;
        }

        open += count;
        if (aged.Security)
        {
            security += count;
        }

        samples.TryAdd((machine.Id, aged.Overdue, aged.MayBeOverdue), exposure);
    }

    /// <summary>Gives the report of all that was counted.</summary>
    public ComplianceReport ToReport(int installs, string? seal, FindingRecordPage? records)
    {
        var report = ComplianceReport.Of(query with { Take = 0 }, rosters, samples.Values, [], seal, records);
        return report with { Totals = report.Totals with { Open = open, Security = security, Closed = closed, Installs = installs } };
    }
}
