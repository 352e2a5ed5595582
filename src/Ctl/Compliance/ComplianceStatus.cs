using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Compliance;

/// <summary>The machines of a compliance report, and what a person and a script are told of them.</summary>
internal sealed class ComplianceStatus
{
    private ComplianceStatus(IReadOnlyList<Answer<MachineCompliance>> rows) => Rows = rows;

    public static Column<MachineCompliance>[] Columns =>
    [
        new("machine", row => row.Machine.Name),
        new("status", row => row.Status)
        {
            Words = row => row.Value.Status is "unknown" ? "not checked" : row.Value.Status,
            IsState = true,
        },
        Counted("updates", machine => machine.Open) with { Rank = 1 },
        Counted("security", machine => machine.Security) with { Rank = 2 },
        new("why") { Value = row => Why(row.Value), Lines = 8, Least = 20 },
    ];

    /// <summary>The machines, as the API has them.</summary>
    public IReadOnlyList<Answer<MachineCompliance>> Rows { get; }

    /// <summary>Only machines that are known to be compliant make a success, and none at all do not.</summary>
    public int ExitCode => Rows.Count > 0 && Count("compliant") == Rows.Count ? ExitCodes.Done : ExitCodes.NotAll;

    public string Summary
    {
        get
        {
            if (Rows.Count is 0)
            {
                return "No machine is recorded for this day.";
            }

            var notChecked = Rows.Count - Count("compliant") - Count("overdue");
            return $"{Count("compliant")} of {Wording.Count(Rows.Count, "machine")} compliant, "
                + $"{Count("overdue")} overdue, {notChecked} not checked.";
        }
    }

    /// <summary>Takes the machines from a report.</summary>
    /// <param name="report">The server's answer.</param>
    /// <param name="chosen">Only these machines; null for all. One that the report lacks is not checked.</param>
    public static ComplianceStatus Of(Answer<ComplianceReport> report, IReadOnlyList<Machine>? chosen)
    {
        var rows = report.Each(whole => whole.Machines).ToList();
        if (chosen is not null)
        {
            var wanted = chosen.Where(machine => machine.Guest is not { Template: true })
                .ToLookup(machine => machine.AgentInside ?? machine.Id);
            var reported = rows.Select(IdOf).ToHashSet();
            rows.RemoveAll(row => !wanted.Contains(IdOf(row)));
            rows.InsertRange(0, wanted.Where(same => !reported.Contains(same.Key)).Select(same => Missing(same.First())));
        }

        return new(rows);
    }

    private static Answer<MachineCompliance> Missing(Machine machine) => new(new Body<MachineCompliance>([])
    {
        [row => row.Machine.Id] = machine.Id,
        [row => row.Machine.Name] = machine.Name,
        [row => row.Machine.Unchecked] = "it is not recorded for this day",
        [row => row.Status] = "unknown",
    });

    private static string IdOf(Answer<MachineCompliance> row) => row.Value.Machine.Id;

    private static Column<MachineCompliance> Counted(string name, Func<MachineCompliance, int> count)
    {
        return new(name) { Value = row => Known(row.Value), Words = row => Known(row.Value) is { } known ? $"{known}" : "?" };

        // Nothing found is not zero where nobody could check, or where no updates are published any more.
        int? Known(MachineCompliance row)
        {
            var isBlind = row.Machine.Unchecked is not null || row.Machine.HasEnded;
            return isBlind && count(row) is 0 ? null : count(row);
        }
    }

    private int Count(string status) => Rows.Count(row => row.Value.Status == status);

    // A server of an earlier release gives no reason.
    private static string? Why(MachineCompliance row) => row.Reason ?? row.Machine.Unchecked ?? row.Remark;
}
