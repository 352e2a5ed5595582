using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Notifications;

/// <summary>The message that sums up a day or a week.</summary>
public static class Digest
{
    private static readonly string[] KindsWithOwnLines =
    [
        AlertKind.PatchFailed, "overdue", "unchecked", VerdictAlerts.NoFixes, VerdictAlerts.RestartNeeded, VerdictAlerts.ReleaseEnds,
        VerdictAlerts.ReleaseEnded,
    ];

    /// <summary>Makes it.</summary>
    /// <param name="id">The message's id.</param>
    /// <param name="machines">The machines that its rule covers, by id.</param>
    /// <param name="installs">The period's installations, newest first.</param>
    /// <param name="open">What is pending now.</param>
    /// <param name="alerts">The alerts of its rule that began in the period, or still last.</param>
    /// <param name="now">When.</param>
    public static Message Of(
        string id, IReadOnlyDictionary<string, RosterMachine> machines, IEnumerable<InstallRecord> installs, IEnumerable<OpenUpdates> open,
        IEnumerable<Alert> alerts, DateTimeOffset now)
    {
        var lastInstalls = installs
            .Where(install => machines.ContainsKey(install.Machine) && install.Failure is not "cancelled" && !install.HadNothing)
            .DistinctBy(install => install.Machine)
            .Select(install => install.AsKnownTo(machines[install.Machine]))
            .ToArray();
        var title = TitleOf(lastInstalls);
        var failed = FailureLines(lastInstalls).ToArray();
        var late = OverdueLines(machines, open, now).ToArray();
        var updatable = machines.Values.Where(machine => machine.Unchecked is not (Roster.NoAgent or Roster.OfImage));
        var verdicts = VerdictCounts.Of(updatable.Select(machine => machine.Verdict));
        string[] lines =
        [
            $"{title}.", .. failed, .. late, .. VerdictLines(verdicts, machines.Values), .. HoleLines(machines.Values),
            .. UncheckedLines(machines.Values), .. AlertLines(alerts),
        ];
        var severity = failed.Length + late.Length + verdicts.Urgent > 0 ? AlertLevel.Warning : AlertLevel.Info;
        return new(id, severity, $"Digest: {title}", [.. lines.Select(line => Message.Line(line, 1000))], "/compliance", []);
    }

    internal static string Some(string[] names, string between = ", ") => Wording.FirstOf(names, 5, between);

    private static string TitleOf(InstallRecord[] installs)
    {
        if (installs is [])
        {
            return "No machine was updated";
        }

        var patched = installs.Count(install => install.Trouble is null);
        return $"{patched} of {installs.Length} updated";
    }

    private static IEnumerable<string> FailureLines(InstallRecord[] installs)
    {
        var failed = installs.Where(install => install.Trouble is not null);
        foreach (var sameFailure in failed.GroupBy(install => install.Trouble!))
        {
            var names = sameFailure.Select(install => install.Name).ToArray();
            var line = $"{names.Length} failed: {names[0]} {FailureAdvice.Of(sameFailure.Key).Cause}";
            if (names.Length > 1)
            {
                line += $". The same for {Some(names[1..])}";
            }

            yield return $"{line}.";
        }
    }

    private static IEnumerable<string> OverdueLines(
        IReadOnlyDictionary<string, RosterMachine> machines, IEnumerable<OpenUpdates> open, DateTimeOffset now)
    {
        var late = open
            .Where(updates => updates.Security && machines.ContainsKey(updates.Machine))
            .Where(updates => machines[updates.Machine].IsOverdue(true, now - updates.Since));
        foreach (var sameDays in late.GroupBy(updates => machines[updates.Machine].SecurityDays))
        {
            var count = sameDays.Sum(updates => updates.Count);
            var names = sameDays.Select(updates => machines[updates.Machine].Name).Distinct().ToArray();
            yield return $"Security updates older than {sameDays.Key} days: {count}, on {Some(names)}.";
        }
    }

    private static IEnumerable<string> VerdictLines(VerdictCounts verdicts, IEnumerable<RosterMachine> machines)
    {
        yield return $"Machines: {verdicts.Fine} fine, {verdicts.NeedsWork} with work to do, {verdicts.Urgent} urgent, "
            + $"{verdicts.Unknown} not checked.";

        foreach (var sentence in Omissions.Sum(machines.Select(machine => machine.NotLookedAt)).InFleet())
        {
            yield return sentence;
        }

        var withNewer = machines.Where(machine => machine.Facets?.Applications.Code is FacetCode.Pending).Select(machine => machine.Name);
        if (withNewer.ToArray() is [_, ..] behind)
        {
            yield return $"Images or applications have newer versions on {Some(behind)}.";
        }

        // Repositories without fixes are among what is not checked.
        var notRestarted = VerdictAlerts.OfOldCode(machines.Where(machine => machine.Facets?.Restart.NeedsWork is true));
        foreach (var found in VerdictAlerts.OfReleases(machines).Prepend(notRestarted))
        {
            if (found.Machines.Select(machine => machine.Name).ToArray() is [_, ..] names)
            {
                yield return $"{AlertKind.Of(found.Kind).Title}: {found.Text} on {Some(names)}.";
            }
        }
    }

    // The alerts name the numbers, but a mute or the rule may leave those out.
    private static IEnumerable<string> HoleLines(IEnumerable<RosterMachine> machines)
    {
        (string Text, Func<RosterMachine, bool> Has)[] lines =
        [
            ("Vulnerabilities that are known to be exploited are open", machine => CodeOf(machine) is FacetCode.Exploited),
            ("Vulnerabilities with a fix are open", machine => CodeOf(machine) is FacetCode.Fixable or FacetCode.OldCode),
            ("Software that gets no more updates runs", machine => machine.Unmaintained is not null),
            ("Vulnerabilities are not checked", machine => machine is { Unchecked: null, WhyHolesUnknown: not null, HasNoFeed: false }),
            ("No advisories cover the system", machine => machine is { Unchecked: null, HasNoFeed: true }),
        ];
        foreach (var (text, has) in lines)
        {
            if (machines.Where(has).Select(machine => machine.Name).ToArray() is [_, ..] names)
            {
                yield return $"{text} on {Some(names)}.";
            }
        }

        static string? CodeOf(RosterMachine machine) => machine.Facets?.Vulnerabilities.Code;
    }

    private static IEnumerable<string> UncheckedLines(IEnumerable<RosterMachine> machines)
    {
        var notChecked = machines.Where(machine => machine.Unchecked is not null);
        foreach (var sameReason in notChecked.GroupBy(machine => machine.Unchecked))
        {
            var names = sameReason.Select(machine => machine.Name).ToArray();
            yield return $"Not checked, because {sameReason.Key}: {Some(names)}.";
        }

        if (machines.Where(machine => machine.ApplicationsUnknown is not null).Select(machine => machine.Name).ToArray() is [_, ..] unknown)
        {
            yield return $"Images or applications are not checked on {Some(unknown)}.";
        }
    }

    private static IEnumerable<string> AlertLines(IEnumerable<Alert> alerts)
    {
        var listed = alerts.Where(alert => alert.Muted is null && !KindsWithOwnLines.Contains(alert.Kind));
        foreach (var sameKind in listed.GroupBy(alert => alert.Kind))
        {
            var texts = sameKind.Select(TextOf).ToArray();
            yield return $"{AlertKind.Of(sameKind.Key).Title}: {Some(texts, "; ")}";
        }
    }

    private static string TextOf(Alert alert)
    {
        if (alert.EndedAt is null || AlertKind.Of(alert.Kind).IsEvent)
        {
            return alert.Text;
        }

        return $"{alert.Text} (over)";
    }
}
