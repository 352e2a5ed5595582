using System.Globalization;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Reports;

/// <summary>What the page and the printout of a compliance report say alike. Times are in UTC.</summary>
internal static class ReportWords
{
    public const string NotKnown = "not known";

    public static int MachinesOf(ComplianceReport report) => report.Totals.Compliant + report.Totals.Overdue + report.Totals.Unknown;

    public static string Result(ComplianceReport report)
    {
        var machines = MachinesOf(report);
        return machines is 0 ? "No machines" : $"{Number(report.Totals.Compliant)} of {Number(machines)} compliant";
    }

    public static string DescribeUnknown(ComplianceTotals totals)
    {
        (int Machines, string Word)[] kinds = [(totals.Ignored, "ignored"), (totals.Unsupported, "unsupported")];
        var details = string.Join(", ", kinds.Where(kind => kind.Machines > 0).Select(kind => $"{Number(kind.Machines)} {kind.Word}"));
        var all = $"{Number(totals.Unknown)} not checked";
        return details is "" ? all : $"{all} ({details})";
    }

    public static string Period(ComplianceReport report) => $"{Day(report.From)} to {Time(report.At)} UTC";

    public static string Activity(ComplianceTotals totals)
    {
        var where = totals.Unknown > 0 ? ", as far as they are known" : string.Empty;
        return $"Pending updates: {Number(totals.Open)}{where}; {Number(totals.Security)} of them for security. "
            + $"Installations in the period: {Number(totals.Installs)}.";
    }

    public static string? Holes(ComplianceReport report)
    {
        if (report.Vulnerabilities is not { } findings)
        {
            return null;
        }

        // None found is not zero where nobody has looked.
        if (report.Rules.All(rule => rule.ExploitedDays is null))
        {
            return "Vulnerabilities are not known: advisories were off.";
        }

        if (findings.OpenTotal is 0 && report.Machines.Any(judged => judged.Machine.Facets?.Vulnerabilities.NeedsWork is true))
        {
            return "Vulnerabilities are open, and are not recorded yet.";
        }

        return $"Open vulnerabilities with a fix or exploited: {Number(findings.OpenTotal)}, counted on each machine where they are known.";
    }

    public static IEnumerable<string> Rules(ComplianceReport report)
    {
        foreach (var rule in report.Rules)
        {
            var limits = $"security updates must be installed within {Count(rule.SecurityDays, "day")}, "
                + $"other updates within {Count(rule.OtherDays, "day")}.";
            if (rule.ExploitedDays is { } days)
            {
                limits += $" A vulnerability that is known to be exploited and has a fix must be closed within {Count(days, "day")}.";
            }

            yield return report.Rules.Count is 1 ? $"On all machines, {limits}" : $"On {Count(rule.Machines, "machine")}, {limits}";
        }

        yield return "The days count from the check that first found the update. A hold does not stop the count.";
        yield return "A security update counts as open until it is in effect. That can need a restart.";
        if (report.Rules.Any(rule => rule.ExploitedDays is not null))
        {
            yield return "The days of an exploited vulnerability count from when the server first knew it and its fix. "
                + "They also count while the fix is held or a restart is required, but not while the risk is accepted.";
        }

        yield return "The release of the operating system must still get updates.";
        yield return "A machine that breaks a rule is overdue. If that can't be told, it is not checked. Neither counts as compliant.";
    }

    public static string Status(MachineCompliance judged) => judged.Status switch
    {
        "compliant" => "Compliant",
        "overdue" => "Overdue",
        _ => "Not checked",
    };

    // Nothing found is not zero where nobody could check, or where no updates are published any more.
    public static string Figure(double number, MachineCompliance judged)
    {
        var isBlind = judged.Machine.Unchecked is not null || judged.Machine.HasEnded;
        return number is 0 && isBlind ? NotKnown : Number(number);
    }

    public static string Kind(Exposure update) => update switch
    {
        { Security: true } => "security",
        { Available: null } or { SecurityUnknown: true } => NotKnown,
        _ => "other",
    };

    public static string State(Exposure update) => update switch
    {
        { NotInEffect: true, Overdue: true } => "overdue: installed, not in effect",
        { NotInEffect: true } => "installed, not in effect",
        { Overdue: true, Until: not null } => "late",
        { Overdue: true } => "overdue",
        { Name: null } => "machine removed",
        { MayBeOverdue: true } => "may be overdue",
        _ => "in time",
    };

    public static string Versions(Exposure update) =>
        update.Available is null ? "held, version not known" : Digests.Shorten($"{update.Installed} → {update.Available}".Trim());

    public static string DaysAllowed(RosterMachine machine)
    {
        var ofUpdates = $"{machine.SecurityDays} / {machine.OtherDays}";
        return machine.ExploitedDays is { } days ? $"{ofUpdates} / {days}" : ofUpdates;
    }

    public static string Versions(ReportedVulnerability finding) =>
        finding.Fixed is null ? finding.Installed : $"{finding.Installed} → {finding.Fixed}";

    public static string Exploited(ReportedVulnerability finding) =>
        finding.ExploitedSince is { } day ? $"since {Day(new(day, TimeOnly.MinValue, TimeSpan.Zero))}" : "not listed";

    public static string State(ReportedVulnerability finding)
    {
        var state = finding switch
        {
            { EndedBy: FindingRecord.MachineRemoved } => "machine removed",
            { EndedBy: FindingRecord.AdvisoriesOff } => "advisories switched off",
            { Until: not null } => "closed",
            { IsAccepted: true } => "accepted",
            { State: FindingState.Held } => "fix is held",
            { State: FindingState.LeftOver } => "left over from an earlier release",
            { State: FindingState.OldCode } => "fix installed, restart required",
            { State: FindingState.NoFix } => "no fix in its repositories",
            _ => "fix can be installed",
        };
        if (!finding.Overdue)
        {
            return state;
        }

        return finding.Until is null ? $"overdue: {state}" : $"late: {state}";
    }

    public static string? Acceptance(ReportedVulnerability finding) =>
        finding.Acceptance is { } accepted ? $"by {accepted.By} until {Time(accepted.Until)}: {accepted.Reason}" : null;

    /// <summary>Says that a report has more vulnerabilities than it can list; null when it has not.</summary>
    public static string? Shortened(ReportedVulnerabilities? findings)
    {
        if (findings is null || Math.Max(findings.OpenTotal, findings.ClosedTotal) <= ReportedVulnerabilities.MaxRows)
        {
            return null;
        }

        return $"Vulnerabilities: {Number(findings.OpenTotal)} are open and {Number(findings.ClosedTotal)} have ended. "
            + $"Each list has at most {Number(ReportedVulnerabilities.MaxRows)}, the exploited ones first. "
            + "For all of them, choose one cluster or a shorter period.";
    }

    public static string StartedBy(InstallRecord install) => install.Origin switch
    {
        OperationOrigin.Schedule => $"schedule of {install.RequestedBy}",
        OperationOrigin.Campaign => $"rolling update of {install.RequestedBy}",
        _ => install.RequestedBy,
    };

    public static string Outcome(InstallRecord install)
    {
        var result = install.Failure is null ? "succeeded" : $"failed: {install.Name} {FailureAdvice.Of(install.Failure).Cause}";
        return install.Outcome switch
        {
            UpdateOutcome.Unhealthy when install.Failure is null => "succeeded, and the machine turned worse later",
            UpdateOutcome.RolledBack when !JobCode.IsUndone(install.Failure) => $"{result}; rolled back later",
            UpdateOutcome.Accepted => $"{result}; the machine was worse, and a person has accepted that",
            _ => result,
        };
    }

    public static string HoldOwner(RosterHold hold) => hold.Summary is null ? hold.Owner : "the server";

    public static string HoldEnd(RosterHold hold) => hold.Summary ?? (hold.Until is { } until ? Time(until) : "no end date");

    public static string Count(int number, string thing) => Wording.Count(number, thing);

    public static string Number(double number) => number.ToString("#,0.#", CultureInfo.InvariantCulture);

    // With spaces that do not break.
    public static string Day(DateTimeOffset at) => at.UtcDateTime.ToString("d\u00a0MMM\u00a0yyyy", CultureInfo.InvariantCulture);

    public static string Time(DateTimeOffset at) => $"{Day(at)},\u00a0{at.UtcDateTime.ToString("HH:mm", CultureInfo.InvariantCulture)}";
}
