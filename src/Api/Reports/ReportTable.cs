using System.Globalization;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Api.Reports;

/// <summary>One list of a compliance report in the spreadsheet. Programs read its columns and words, so these are only added to.</summary>
internal sealed record ReportTable(string Title, string[] Columns, IEnumerable<string?[]> Rows)
{
    private static readonly string[] ColumnsOfHoles = ["State", "Severity", "Exploited since", "Days counted", "Accepted until"];

    private static ReportTable[] Of(ComplianceReport report)
    {
        var names = report.Machines.ToDictionary(judged => judged.Machine.Id, judged => judged.Machine.Name);
        string[] machineColumns =
        [
            "Id", "Machine", "Status", "Pending", "Security", "Days exposed", "Days allowed", "Not checked", "Verdict", "Why",
            "Cluster", "Host", "OS", "Status reason",
        ];
        string[] exposureColumns = ["Id", "Machine", "Package", "Version", "Kind", "CVE", "Since", "Days", "Status", "Source"];
        string[] holdColumns = ["Id", "Machine", "Package", "By", "Reason", "Until"];
        string[] installColumns = ["Id", "Machine", "At", "Status", "By", "Approved by", "Package", "Operation"];
        return
        [
            new("Machines", machineColumns, report.Machines.Select(MachineCells)),
            new("Pending updates", exposureColumns, report.Open.Select(ExposureCells)),
            new("Held packages", holdColumns, report.Holds.Select(hold => HoldCells(hold, names))),
            new("Installations", installColumns, report.Installs.Select(InstallCells)),
            new("No longer pending", [.. exposureColumns, "Until", "Operation"], report.Closed.Select(ClosedCells)),
            .. Of(report.Vulnerabilities),
        ];
    }

    private static ReportTable[] Of(ReportedVulnerabilities? findings)
    {
        if (findings is null)
        {
            return [];
        }

        string[] columns =
        [
            "Id", "Machine", "Package", "Version", "CVE", "Since", "Days", "Status", "Until", "By", "Reason", .. ColumnsOfHoles,
        ];
        string?[][] notes = ReportWords.Shortened(findings) is { } note ? [[note]] : [];
        return
        [
            new("Note", ["Reason"], notes),
            new("Open vulnerabilities", columns, findings.Open.Select(HoleCells)),
            new("Ended vulnerabilities", columns, findings.Closed.Select(HoleCells)),
        ];
    }

    // One sheet with the columns of all tables, so that a filter on the first gives each. Excel needs the mark to read UTF-8.
    public static IEnumerable<string> Csv(ComplianceReport report)
    {
        string?[] about = [Time(report.From), Time(report.At), report.Seal, report.Organisation, report.MadeBy];
        ReportTable[] tables = [new("Report", ["Since", "At", "Seal", "Organisation", "By"], [about]), .. Of(report)];

        // The columns that came later stand last, so that the others keep their places.
        string[] later = ["Verdict", "Why", "Cluster", "Host", "OS", "Status reason", "Organisation", "Source"];
        if (report.Vulnerabilities is not null)
        {
            later = [.. later, .. ColumnsOfHoles];
        }

        string[] columns = [.. tables.Skip(1).Concat(tables).SelectMany(table => table.Columns).Except(later), .. later];
        var heading = Readers.Csv.Line(["Table", .. columns]);
        return tables.SelectMany(table => SheetLines(table, columns)).Prepend($"\uFEFF{heading}");
    }

    private static IEnumerable<string> SheetLines(ReportTable table, string[] columns)
    {
        var places = Array.ConvertAll(columns, name => Array.IndexOf(table.Columns, name));
        return table.Rows.Select(row => Readers.Csv.Line([table.Title, .. places.Select(place => row.ElementAtOrDefault(place))]));
    }

    private static string?[] MachineCells(MachineCompliance judged) =>
    [
        judged.Machine.Id,
        judged.Machine.Name,
        judged.Status,
        Count(judged.Open, judged),
        Count(judged.Security, judged),
        Count(judged.DaysExposed, judged),
        DaysAllowed(judged.Machine),
        judged.Machine.Unchecked,
        FacetStates.Spell(judged.Machine.Verdict),
        WhyOf(judged.Machine.Facets),
        judged.Cluster,
        judged.Machine.Host,
        judged.Machine.Os,
        judged.Reason,
    ];

    private static string DaysAllowed(RosterMachine machine)
    {
        var ofUpdates = $"{machine.SecurityDays} for security, {machine.OtherDays} for others";
        return machine.ExploitedDays is { } days ? $"{ofUpdates}, {days} for exploited vulnerabilities" : ofUpdates;
    }

    private static string?[] HoleCells(ReportedVulnerability finding) =>
    [
        finding.Machine,
        finding.Name,
        finding.Source,
        ReportWords.Versions(finding),
        finding.Cve,
        Time(finding.Since),
        finding.Days.ToString(CultureInfo.InvariantCulture),
        StatusOf(finding),
        Time(finding.Until),
        finding.Acceptance?.By,
        finding.Acceptance?.Reason,
        finding.EndedBy ?? StateOf(finding.State),
        finding.Severity,
        finding.ExploitedSince?.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
        finding.DaysCounted?.ToString(CultureInfo.InvariantCulture),
        Time(finding.Acceptance?.Until),
    ];

    private static string StatusOf(ReportedVulnerability finding) => finding switch
    {
        { Overdue: true } => "overdue",
        { IsAccepted: true } => "accepted",
        { DaysCounted: null } => "no limit",
        { EndedBy: FindingRecord.MachineRemoved or FindingRecord.AdvisoriesOff } => "unknown",
        _ => "in time",
    };

    private static string StateOf(FindingState state) => state switch
    {
        FindingState.Fixable => "fixable",
        FindingState.Held => "held",
        FindingState.LeftOver => "left-over",
        FindingState.OldCode => "old-code",
        FindingState.NoFix => "no-fix",
        _ => "unknown",
    };

    // What the other columns do not say.
    private static string WhyOf(Facets? facets)
    {
        var others = (facets?.All ?? []).Select(named => named.Facet)
            .Where(facet => facet.Code is not FacetCode.NoAdvisories)
            .Where(facet => facet != facets!.Packages || facet.Code is not FacetCode.NotChecked);
        return string.Join(' ', others.Select(facet => facet.Reason).OfType<string>());
    }

    private static string?[] HoldCells(RosterHold hold, Dictionary<string, string> names) =>
    [
        hold.Machine,
        names.GetValueOrDefault(hold.Machine, hold.Machine),
        string.Join(", ", hold.Packages),
        hold.Owner,
        hold.Reason,
        Time(hold.Until),
    ];

    private static string?[] InstallCells(InstallRecord install) =>
    [
        install.Machine,
        install.Name,
        Time(install.At),
        install.Trouble ?? "succeeded",
        install.RequestedBy,
        install.ApprovedBy,
        string.Join(", ", install.Packages),
        install.Operation,
    ];

    private static string?[] ClosedCells(Exposure exposure) => [.. ExposureCells(exposure), Time(exposure.Until), exposure.Operation];

    private static string?[] ExposureCells(Exposure exposure) =>
    [
        exposure.Machine,
        exposure.Name ?? exposure.Machine,
        exposure.Package,
        $"{exposure.Installed} → {exposure.Available}".Trim(),
        KindOf(exposure),
        string.Join(' ', exposure.Cves),
        Time(exposure.Since),
        exposure.Days.ToString(CultureInfo.InvariantCulture),
        StatusOf(exposure),
        exposure.Source,
    ];

    private static string KindOf(Exposure exposure) => exposure switch
    {
        { Available: null } => "unknown (held)",
        { Security: true } => "security",
        { SecurityUnknown: true } => "not known",
        _ => "other",
    };

    private static string StatusOf(Exposure exposure) => exposure switch
    {
        { NotInEffect: true, Overdue: true } => "overdue: installed, not in effect",
        { NotInEffect: true } => "installed, not in effect",
        { Overdue: true } => "overdue",
        { Name: null } or { MayBeOverdue: true } => "unknown",
        _ => "in time",
    };

    // Nothing known of a machine that nobody could check is not zero.
    private static string Count(double number, MachineCompliance of)
    {
        if (number is 0 && of.Machine.Unchecked is not null)
        {
            return "unknown";
        }

        return number.ToString(CultureInfo.InvariantCulture);
    }

    private static string? Time(DateTimeOffset? at) => at?.UtcDateTime.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
}
