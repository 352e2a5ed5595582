using System.Globalization;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Compliance;

/// <summary>Why a machine is not compliant, in sentences for an auditor. A machine without such a reason is compliant.</summary>
internal static class ComplianceReasons
{
    private const int MostNames = 4;

    /// <summary>The rules that a machine is known to break.</summary>
    public static IEnumerable<string> Overdue(
        RosterMachine machine, IReadOnlyList<Exposure> open, IReadOnlyList<ReportedVulnerability> findings)
    {
        if (machine.HasEnded)
        {
            yield return $"{machine.Os ?? "Its release"} gets no more updates.";
        }

        if (machine.Unmaintained is { } unmaintained)
        {
            yield return unmaintained;
        }

        foreach (var late in findings.Where(finding => finding.Overdue).GroupBy(finding => finding.State))
        {
            string[] numbers = [.. late.Select(finding => finding.Cve).Distinct()];
            var what = Wording.Count(numbers.Length, "exploited vulnerability", "exploited vulnerabilities");
            var days = late.Max(finding => finding.DaysCounted ?? 0).ToString("0.#", CultureInfo.InvariantCulture);
            var names = Names(late.Select(finding => $"{finding.Cve} in {finding.Source}"));
            var isSeen = machine is { Facets.Vulnerabilities.State: FacetState.Urgent };
            var state = isSeen ? WaitOf(late.Key) : "Nothing has shown that the fix is in effect.";
            yield return $"{what} open for up to {days} days, {machine.ExploitedDays} allowed: {names}. {state}";
        }

        foreach (var late in open.Where(update => update.Overdue).GroupBy(update => (update.Security, update.NotInEffect)))
        {
            var updates = Wording.Count(late.Count(), late.Key.Security ? "security update" : "update");
            var state = late.Key.NotInEffect ? "installed but not in effect without a restart, open" : "pending";
            var days = late.Max(update => update.Days).ToString("0.#", CultureInfo.InvariantCulture);
            var allowed = late.Key.Security ? machine.SecurityDays : machine.OtherDays;
            yield return $"{updates} {state} for up to {days} days, {allowed} allowed: {Names(late)}.";
        }
    }

    /// <summary>What keeps anybody from telling whether a machine follows the rules.</summary>
    public static IEnumerable<string> NotChecked(
        RosterMachine machine, IReadOnlyList<Exposure> open, IReadOnlyList<ReportedVulnerability> findings, DateTimeOffset at)
    {
        if (machine.Unchecked is { } why)
        {
            yield return $"Its updates are not known: {why}.";
        }

        // Also where a newer image, which is not overdue yet, gives the facet another state.
        if (machine.ApplicationsUnknown is { } ofApplications)
        {
            yield return ofApplications;
        }

        // The reason for unknown updates is mostly the one for unknown vulnerabilities, too.
        if (machine is { Unchecked: null, WhyHolesUnknown: { } ofHoles })
        {
            yield return ofHoles;
        }

        // The history is written a moment after a vulnerability is seen. While it can't be written, no days are counted.
        if (machine.Facets?.Vulnerabilities.State is FacetState.Urgent && !findings.Any(finding => finding.DaysCounted is not null))
        {
            yield return "A vulnerability that is known to be exploited is open. Its days are not recorded yet.";
        }

        var others = (machine.Facets?.All ?? [])
            .Where(named => named.Name is not (nameof(Facets.Applications) or nameof(Facets.Vulnerabilities)));
        foreach (var (name, facet) in others)
        {
            // Only a gap in the repositories adds something to the sentence above.
            var isSaid = machine.Unchecked is not null && facet == machine.Facets!.Packages && facet.Code is not FacetCode.NoFixes;
            var isOfEndedRelease = machine.HasEnded && facet.Code is FacetCode.ReleaseEnded;
            if (facet.State is FacetState.Unknown && !isSaid && !isOfEndedRelease)
            {
                yield return facet.Reason ?? $"{name}: {facet.Summary}.";
            }
        }

        var uncertain = open.Where(update => update.MayBeOverdue && !update.Overdue).ToLookup(update => update.Available is null);
        if (uncertain[true].Any())
        {
            yield return $"Version and age of these held updates are not known: {Names(uncertain[true])}.";
        }

        if (uncertain[false].Any())
        {
            yield return "Its repository does not mark security updates, "
                + $"and these are older than {Wording.Count(machine.SecurityDays, "day")}: "
                + $"{Names(uncertain[false])}.";
        }

        // What waits for the restart may be a fix that no repository has marked, or that a person has installed before any check.
        if (machine.NotRestartedSince is { } since && machine.IsOverdue(security: true, at - since))
        {
            var days = Wording.Count(machine.SecurityDays, "day");
            yield return $"It has needed a restart for more than {days}. A security fix may not be in effect.";
        }
    }

    /// <summary>Why the verdict of a machine is not known, or a part of it. Whatever the facet, such a machine is not compliant.</summary>
    public static IEnumerable<string> OfVerdict(Facets? facets)
    {
        if (facets is null)
        {
            return [];
        }

        var unknown = facets.All.Where(named => named.Facet.State is FacetState.Unknown)
            .Select(named => named.Facet.Reason ?? $"{named.Name}: {named.Facet.Summary}.");
        return facets.Verdict is FacetState.Unknown ? unknown.DefaultIfEmpty("Nothing of it is checked.") : unknown;
    }

    /// <summary>What a machine's status does not cover; null for nothing.</summary>
    public static string? Remark(RosterMachine machine)
    {
        var sentences = machine.NotLookedAt.OnMachine();
        return sentences is [] ? null : string.Join(' ', sentences);
    }

    private static string WaitOf(FindingState state) => state switch
    {
        FindingState.Held => "The fix is held.",
        FindingState.LeftOver => "Its package is from an earlier release and gets no updates. Remove or replace it.",
        FindingState.OldCode => "The fix is installed, but outdated libraries are in use.",
        _ => "The fix can be installed.",
    };

    private static string Names(IEnumerable<Exposure> updates) => Names(updates.Select(update => update.Package));

    private static string Names(IEnumerable<string> things)
    {
        string[] names = [.. things.Distinct().Order(StringComparer.Ordinal)];
        return Wording.FirstOf(names, MostNames);
    }
}
