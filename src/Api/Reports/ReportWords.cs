using System.Globalization;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;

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

    public static string Period(ComplianceReport report) => $"{Day(report.From)} to {Time(report.At)} UTC";

    public static string Activity(ComplianceTotals totals)
    {
        var where = totals.Unknown > 0 ? ", as far as they are known" : string.Empty;
        return $"Pending updates: {Number(totals.Open)}{where}; {Number(totals.Security)} of them for security. "
            + $"Installations in the period: {Number(totals.Installs)}.";
    }

    public static IEnumerable<string> Rules(ComplianceReport report)
    {
        foreach (var rule in report.Rules)
        {
            var limits = $"security updates must be installed within {Count(rule.SecurityDays, "day")}, "
                + $"other updates within {Count(rule.OtherDays, "day")}.";
            yield return report.Rules.Count is 1 ? $"On all machines, {limits}" : $"On {Count(rule.Machines, "machine")}, {limits}";
        }

        yield return "The days count from the check that first found the update. A hold does not stop the count.";
        yield return "A security update counts as open until it is in effect. That can need a restart.";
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

    public static string StartedBy(InstallRecord install) => install.Origin switch
    {
        OperationOrigin.Schedule => $"schedule of {install.RequestedBy}",
        OperationOrigin.Campaign => $"rolling update of {install.RequestedBy}",
        _ => install.RequestedBy,
    };

    public static string Outcome(InstallRecord install) =>
        install.Failure is null ? "succeeded" : $"failed: {install.Name} {FailureAdvice.Of(install.Failure).Cause}";

    public static string HoldEnd(RosterHold hold) => hold.Until is { } until ? Time(until) : "no end date";

    public static string Count(int number, string thing) => number is 1 ? $"1 {thing}" : $"{Number(number)} {thing}s";

    public static string Number(double number) => number.ToString("#,0.#", CultureInfo.InvariantCulture);

    // With spaces that do not break.
    public static string Day(DateTimeOffset at) => at.UtcDateTime.ToString("d\u00a0MMM\u00a0yyyy", CultureInfo.InvariantCulture);

    public static string Time(DateTimeOffset at) => $"{Day(at)},\u00a0{at.UtcDateTime.ToString("HH:mm", CultureInfo.InvariantCulture)}";
}
