using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Readers;
using static NannyOrleans.Api.Reports.ReportWords;

namespace NannyOrleans.Api.Reports;

/// <summary>
/// A compliance report for an auditor, to print: the result first, then the evidence, the seal last. What is the same on several
/// machines takes one row. What failed or was late is never summed up with what went well.
/// </summary>
/// <param name="report">The report.</param>
/// <param name="query">What it was asked for.</param>
/// <param name="withDetails">Whether an appendix lists each installation and each single update.</param>
internal sealed class PrintedReport(ComplianceReport report, ComplianceQuery query, bool withDetails)
{
    private const string Title = "Patch compliance report";
    private const string Tight = "tight";
    private const string Right = "number";
    private const string Long = "long";
    private const int MostNames = 20;
    private const int MostCves = 3;
    private const int MostHoles = 10;

    private readonly PaperWriter paper = new();
    private readonly Dictionary<string, string> names = NamesIn(report);

    public IResult ToPage()
    {
        WriteFirstPage();
        WriteMachines();
        WriteRemarks();
        WriteVulnerabilities();
        WritePending();
        WriteInstallations();
        WriteClosed();
        if (withDetails)
        {
            WriteAppendix();
        }

        WriteSeal();
        return Pages.Paper($"{Title}, {Day(report.At)}", paper.Finish());
    }

    // A machine that has been removed is known by the name that its installations have kept.
    private static Dictionary<string, string> NamesIn(ComplianceReport report) =>
        report.Machines.Select(judged => (judged.Machine.Id, judged.Machine.Name))
            .Concat(report.Installs.Select(install => (Id: install.Machine, install.Name)))
            .DistinctBy(machine => machine.Id)
            .ToDictionary(machine => machine.Id, machine => machine.Name);

    private static string ClassOf(MachineCompliance judged) => judged.Status switch
    {
        "compliant" => "tight said fine",
        "overdue" => "tight said urgent",
        _ => "tight said none",
    };

    private static string ClassOf(Exposure[] same) => same[0].Overdue ? "said urgent" : string.Empty;

    private static string Listed(IEnumerable<string> things, int most)
    {
        string[] sorted = [.. things.Order(StringComparer.Ordinal)];
        return Wording.FirstOf(sorted, most);
    }

    private void WriteFirstPage()
    {
        paper.Markup($"<header>{Pages.Brand}");
        paper.Element("h1", Title, "headline");
        paper.Markup("""</header><dl class="facts">""");
        paper.Fact("Fleet of", report.Organisation);
        paper.Fact("Scope", Scope());
        paper.Fact("Period", $"{Period(report)}. The result is the state at its end.");
        paper.Fact("Made by", $"{report.MadeBy}, on {Time(report.MadeAt ?? report.At)} UTC");
        paper.Markup("""</dl><div class="result">""");
        paper.Element("p", Result(report), "headline");
        paper.Element("p", $"{Number(report.Totals.Overdue)} overdue, {DescribeUnknown(report.Totals)}", "lead");
        foreach (var sentence in report.NotLookedAt)
        {
            paper.Element("p", sentence);
        }

        paper.Element("p", $"{Activity(report.Totals)} {Holes(report)}".TrimEnd());
        paper.Markup("</div>");
        if (query.Take is not int.MaxValue)
        {
            paper.Element("p", $"This is an extract: each list is made of the first {Count(query.Take, "row")} only.", "note work");
        }

        paper.Element("h2", "Rules");
        paper.Markup("<ol>");
        foreach (var rule in Rules(report))
        {
            paper.Element("li", rule);
        }

        paper.Markup("</ol>");
        paper.Table<MachineCompliance>(
            "Exceptions",
            [.. report.Machines.Where(judged => judged.Reason is not null)],
            "None.",
            new("Machine", judged => judged.Machine.Name, "who"),
            new("Status", Status) { ClassesOf = ClassOf },
            new("Reason", judged => ReportCauses.Of(judged.Reason)));
        paper.Table(
            "Held packages",
            report.Holds,
            "None.",
            new("Machine", hold => hold.Name, "who"),
            new("Packages", hold => string.Join(", ", hold.Packages)),
            new("Reason", hold => hold.Reason ?? "none given"),
            new("Held by", HoldOwner),
            new("Until", HoldEnd) { ClassesOf = hold => hold.Summary is null ? Tight : string.Empty });
    }

    private string Scope()
    {
        if (query.Machine is { } only)
        {
            return $"Only the machine {NameOf(only)}";
        }

        List<string> places = [];
        if (report.Clusters is [_, ..] clusters)
        {
            places.Add($"in the {(clusters.Count is 1 ? "cluster" : "clusters")} {string.Join(", ", clusters)}");
        }

        if (report.Machines.Any(judged => judged.Cluster is null))
        {
            places.Add("with an agent of their own");
        }

        var machines = $"{Count(MachinesOf(report), "machine")} {string.Join(", and ", places)}".Trim();
        return query.Clusters is null ? $"The whole fleet: {machines}" : $"Only the {machines}";
    }

    private void WriteMachines()
    {
        var installed = report.Installs.Where(install => install.Trouble is null).ToLookup(install => install.Machine);
        List<PaperColumn<MachineCompliance>> columns =
        [
            new("Machine", judged => judged.Machine.Name, "who"),
            new("Cluster", judged => judged.Cluster ?? "own agent"),
            new("Host", judged => judged.Machine.Host ?? "–"),
            new("OS", judged => judged.Machine.Os ?? NotKnown),
            new("Status", Status) { ClassesOf = ClassOf },
            new("Pending", judged => Figure(judged.Open, judged), Right),
            new("Security", judged => Figure(judged.Security, judged), Right),
            new("Days exposed", judged => Figure(judged.DaysExposed, judged), Right),
            new("Last installation", judged => LastOf(installed[judged.Machine.Id]), Tight),
        ];
        if (report.Rules.Count > 1)
        {
            columns.Add(new("Days allowed", judged => DaysAllowed(judged.Machine), Right));
        }

        paper.Table("Machines", report.Machines, "None.", [.. columns]);
        paper.Element("p", "Days exposed: the age of the oldest open security update.", "small faint");

        static string LastOf(IEnumerable<InstallRecord> installs) =>
            installs.Any() ? Day(installs.Max(install => install.At)) : "none in the period";
    }

    // What needs work without breaking a rule yet, such as a restart or a release that ends soon.
    private void WriteRemarks()
    {
        // An auditor must also see the images and applications that do not count. A facet that needs work names them already.
        var ofApplications = report.Machines.Select(judged => judged.Machine)
            .Where(machine => machine.ApplicationsRemark is not null && machine.Facets?.Applications.Code is not FacetCode.Pending)
            .Select(machine => (machine.Id, Text: machine.ApplicationsRemark));
        var notLookedAt = report.Machines.Where(judged => judged.Remark is not null)
            .Select(judged => (judged.Machine.Id, Text: judged.Remark));
        var remarks = report.Machines
            .SelectMany(judged => judged.Machine.Facets?.All ?? [], (judged, named) => (judged.Machine.Id, named.Facet))
            .Where(found => found.Facet is { NeedsWork: true, Reason: not null, Code: not FacetCode.ReleaseEnded })
            .Select(found => (found.Id, Text: found.Facet.Reason))
            .Concat(ofApplications)
            .Concat(notLookedAt)
            .ToLookup<(string Id, string? Text), string?, string>(found => ReportCauses.Of(found.Text), found => found.Id);
        if (remarks.Count > 0)
        {
            paper.Table<IGrouping<string?, string>>(
                "Remarks", [.. remarks], "None.", new("Machines", MachineNames, "who"), new("Remark", same => same.Key));
        }
    }

    private void WriteVulnerabilities()
    {
        if (report.Vulnerabilities is not { } findings)
        {
            return;
        }

        if (Shortened(findings) is { } note)
        {
            paper.Element("p", note, "note work");
        }

        WriteHoles("Open vulnerabilities", findings.Open, "None is known.");
        WriteHoles("Vulnerabilities that ended in the period", findings.Closed, "None.");
        paper.Element("p", "Vulnerabilities without a fix are listed only if they are known to be exploited.", "small faint");
    }

    private void WriteHoles(string title, IEnumerable<ReportedVulnerability> findings, string whenEmpty) => paper.Table(
        title,
        Together(findings),
        whenEmpty,
        new("Machines", same => Listed(same.DistinctBy(finding => finding.Machine).Select(finding => finding.Name), MostNames)),
        new("Package and vulnerabilities", NumbersOf, Long),
        new("Exploited", same => Exploited(same[0])),
        new("Since", same => Day(same[0].Since), Tight),
        new("Until", same => same[0].Until is { } until ? Day(until) : "open", Tight),
        new("Days", same => Number(same.Max(finding => finding.Days)), Right),
        new("Status", StatusOf) { ClassesOf = same => same[0].Overdue ? "said urgent" : string.Empty });

    // One row for all numbers of a package that had the same fate on the same machines. An exploited one has a row of its own.
    private static ReportedVulnerability[][] Together(IEnumerable<ReportedVulnerability> findings)
    {
        var numbers = findings.GroupBy(finding => (
            finding.Cve,
            Fate: (finding.Source, finding.Since.UtcDateTime.Date, finding.Until?.UtcDateTime.Date, State(finding), finding.Acceptance),
            Own: finding.ExploitedSince is null ? null : finding.Cve));
        var rows = numbers.GroupBy(number => (
            number.Key.Fate, number.Key.Own, string.Join(' ', number.Select(finding => finding.Machine).Order(StringComparer.Ordinal))));
        return [.. rows.Select(row => row.SelectMany(number => number).ToArray())];
    }

    private static string NumbersOf(ReportedVulnerability[] same) =>
        $"{same[0].Source}: {Listed(same.Select(finding => finding.Cve).Distinct(), MostHoles)}";

    private static string StatusOf(ReportedVulnerability[] same) =>
        Acceptance(same[0]) is { } accepted ? $"{State(same[0])} (risk accepted {accepted})" : State(same[0]);

    private void WritePending() => paper.Table(
        "Pending updates",
        Together(report.Open, update => update.Since),
        "None is known.",
        new("Machines", same => MachineNames(same.Select(update => update.Machine))),
        new("Packages, with new version", PackagesOf, Long),
        new("Kind", same => Kind(same[0]), Tight),
        new("Since", same => Day(same.Min(update => update.Since)), Tight),
        new("Days", same => Number(same.Max(update => update.Days)), Right),
        new("Status", same => State(same[0])) { ClassesOf = ClassOf });

    private void WriteInstallations()
    {
        InstallRecord[][] rounds =
        [
            .. report.Installs
                .GroupBy(install => (Day(install.At), StartedBy(install), install.ApprovedBy, Outcome(install)))
                .Select(same => same.ToArray()),
        ];
        paper.Table(
            "Installations",
            rounds,
            "None in the period.",
            new("Day", same => Day(same[0].At), Tight),
            new("Machines", same => MachineNames(same.Select(install => install.Machine))),
            new("Updates", same => Number(same.Sum(install => install.Packages.Count)), Right),
            new("Started by", same => StartedBy(same[0])),
            new("Approved by", same => same[0].ApprovedBy ?? "not required"),
            new("Result", same => Outcome(same[0])) { ClassesOf = same => same[0].Trouble is null ? "" : "said urgent" });
    }

    private void WriteClosed()
    {
        var isListed = report.Closed.ToLookup(update => update.Security || update.Overdue || update.MayBeOverdue);
        paper.Table(
            "Security updates and late updates closed in the period",
            Together(isListed[true], update => update.Until!.Value),
            "None.",
            new("Machines", same => MachineNames(same.Select(update => update.Machine))),
            new("Packages, with new version", PackagesOf, Long),
            new("Closed by", same => same[0].Operation is null ? "no longer listed" : "installation"),
            new("On", same => Day(same.Max(update => update.Until!.Value)), Tight),
            new("Days", same => Number(same.Max(update => update.Days)), Right),
            new("Status", same => State(same[0])) { ClassesOf = ClassOf });
        if (isListed[false].ToArray() is [_, ..] others)
        {
            var packages = Count(others.DistinctBy(update => update.Package).Count(), "package");
            var longest = Number(others.Max(update => update.Days));
            paper.Element("p", $"Other updates closed: {Number(others.Length)}, of {packages}. The longest was open for {longest} days.");
        }
    }

    private void WriteAppendix()
    {
        paper.Table(
            "Appendix: each installation",
            report.Installs,
            "None in the period.",
            new("Machine", install => install.Name),
            new("Ended (UTC)", install => Time(install.At), Tight),
            new("By", install => install.ApprovedBy is { } approver ? $"{StartedBy(install)}, approved by {approver}" : StartedBy(install)),
            new("Result", Outcome),
            new("Task and packages", install => $"{install.Operation}: {string.Join(", ", install.Packages)}", Long));
        paper.Table<Exposure>(
            "Appendix: each update",
            [.. report.Open, .. report.Closed],
            "None.",
            new("Machine", update => update.Name ?? NameOf(update.Machine)),
            new("Package", update => update.Package),
            new("Version", Versions),
            new("Kind", Kind, Tight),
            new("CVE", update => string.Join(", ", update.Cves)),
            new("Since", update => Day(update.Since), Tight),
            new("Until", update => update.Until is { } until ? Day(until) : "open", Tight),
            new("Days", update => Number(update.Days), Right),
            new("Status", State));
        if (report.Vulnerabilities is { } findings)
        {
            paper.Table<ReportedVulnerability>(
                "Appendix: each vulnerability",
                [.. findings.Open, .. findings.Closed],
                "None.",
                new("Machine", finding => finding.Name),
                new("CVE", finding => finding.Cve, Tight),
                new("Package", finding => $"{finding.Source} {Versions(finding)}"),
                new("Severity", finding => finding.Severity ?? "–"),
                new("Exploited", Exploited),
                new("Since", finding => Day(finding.Since), Tight),
                new("Until", finding => finding.Until is { } until ? Day(until) : "open", Tight),
                new("Days", finding => Number(finding.Days), Right),
                new("Status", finding => StatusOf([finding])));
        }
    }

    private void WriteSeal()
    {
        paper.Markup("""<section class="seal">""");
        paper.Element("h2", "Seal");
        if (!withDetails)
        {
            paper.Element("p", "The report with details, and its CSV and JSON files, list each installation and update of each machine.");
        }

        if (report.Seal is null)
        {
            paper.Element("p", "There is no seal: the audit log was empty.");
        }
        else
        {
            paper.Element(
                "p",
                "The seal is the last entry of the server's audit log when this report was made. It vouches for that log, not for this "
                + "document. To check that no entry up to it was changed or removed, run this on the server:");
            paper.Markup("<p><code>nanny-api audit verify --expect ");
            paper.Element("span", report.Seal);
            paper.Markup("</code></p>");
        }

        paper.Markup("</section>");
    }

    // One row for all packages that had the same fate on the same machines on one day.
    private static Exposure[][] Together(IEnumerable<Exposure> updates, Func<Exposure, DateTimeOffset> when)
    {
        var packages = updates.GroupBy(update => (
            update.Package,
            update.Available,
            Fate: (Day(when(update)), Kind(update), State(update), update.Operation is null)));
        var rows = packages.GroupBy(
            package => (package.Key.Fate, string.Join(' ', package.Select(update => update.Machine).Order(StringComparer.Ordinal))));
        return
        [
            .. rows.Select(row => row.SelectMany(package => package).ToArray())
                .OrderByDescending(same => (same[0].Overdue, same[0].Security, same[0].Until)),
        ];
    }

    private static string PackagesOf(Exposure[] same)
    {
        var packages = same.GroupBy(update => (update.Package, update.Available)).Select(package =>
        {
            var text = $"{package.Key.Package} {package.Key.Available ?? "(held, version not known)"}";
            var cves = Listed(package.SelectMany(update => update.Cves).Distinct(), MostCves);
            return cves is "" ? text : $"{text} ({cves})";
        });
        return string.Join("; ", packages.Order(StringComparer.Ordinal));
    }

    private string MachineNames(IEnumerable<string> ids) => Listed(ids.Distinct().Select(NameOf), MostNames);

    private string NameOf(string id) => names.GetValueOrDefault(id, id);
}
