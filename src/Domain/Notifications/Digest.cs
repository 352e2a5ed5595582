using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Notifications;

/// <summary>The message that sums up a day or a week.</summary>
public static class Digest
{
    private static readonly string[] KindsWithOwnLines =
    [
        "overdue", "unchecked", VerdictAlerts.NoFixes, VerdictAlerts.RestartNeeded, VerdictAlerts.ReleaseEnds,
        VerdictAlerts.ReleaseEnded,
    ];

    /// <summary>Builds the digest: the reports of the period's runs, and then what is still open.</summary>
    /// <param name="id">The message's id.</param>
    /// <param name="machines">The machines that its rule covers, by id.</param>
    /// <param name="reported">The lines of the period's runs, and those of the machines that are down.</param>
    /// <param name="installs">The period's installations that no run has made.</param>
    /// <param name="open">What is pending now.</param>
    /// <param name="alerts">The alerts of its rule that began in the period, or still last.</param>
    /// <param name="now">When.</param>
    public static Message Of(
        string id, IReadOnlyDictionary<string, RosterMachine> machines, IReadOnlyList<ReportLine> reported,
        IEnumerable<InstallRecord> installs, IEnumerable<OpenUpdates> open, IEnumerable<Alert> alerts, DateTimeOffset now)
    {
        var byHand = installs.Where(install => machines.ContainsKey(install.Machine) && !install.HadNothing)
            .Where(install => install.AsKnownTo(machines[install.Machine]).Trouble is null).Select(install => install.Name).ToArray();
        ReportLine[] outside = byHand is [] ? [] : [ReportLines.Create(ReportTopic.Updated, byHand, "Outside of a schedule.")];
        ReportLine[] events = [.. reported.Concat(outside).OrderBy(line => line.Topic)];
        var named = events.Where(line => line.AgentId is not null).ToLookup(line => line.AgentId!, line => line.Topic);
        var listed = alerts.Where(alert => IsListed(alert, named)).ToArray();
        var late = OverdueLines(machines, open, now).ToArray();
        var updatable = machines.Values.Where(machine => machine is { IsUnsupported: false, IsIgnored: false }).ToArray();
        var verdicts = VerdictCounts.Of(updatable.Select(machine => machine.Verdict));
        string[] notes =
        [
            .. late, .. AlertLines(listed), .. VerdictLines(verdicts, machines.Values), .. HoleLines(machines.Values),
            .. UncheckedLines(machines.Values),
        ];

        var report = new RunReport("No machine was updated", now, "/", events);
        var hasProblems = report.NeedsAttention || late.Length + verdicts.Urgent > 0;
        var hasOpenAlerts = listed.Any(alert => alert is { EndedAt: null, IsInformation: false });
        if (events.Where(line => line.Topic is ReportTopic.Down).Select(line => line.Machines).ToArray() is [_, ..] down)
        {
            report = report with { Title = $"{ReportLines.ListNames(down, 3)} {(down.Length is 1 ? "is" : "are")} down" };
        }
        else if (hasProblems || hasOpenAlerts || updatable.Any(machine => machine.LacksCheck))
        {
            report = report with { Title = "Some things need your attention" };
        }
        else if (events.Any(line => line.Topic is not ReportTopic.Skipped))
        {
            report = report with { Title = "Updates were installed, and nothing is down" };
        }

        string[] lines = [.. events.Select(line => line.Format()), .. notes.Select(line => Message.Line(line, 1000))];
        var title = Message.Line($"Digest: {report.Title}", Message.LongestTitle);
        return new(id, hasProblems ? AlertLevel.Warning : AlertLevel.Info, title, lines, report.Page, []) { Report = report };
    }

    private static string Some(string[] names, string between = ", ") => Wording.FirstOf(names, 5, between);

    // The report has the runs and their failures. An approval that is over needs no answer.
    private static bool IsListed(Alert alert, ILookup<string, ReportTopic> reported) => alert switch
    {
        { Muted: not null } or { Kind: "schedule-ran" } or { Kind: "approval", EndedAt: not null } => false,
        { Kind: AlertKind.PatchFailed or "task-failed", Machine: { } machine } =>
            !reported[machine].Any(topic => topic is not ReportTopic.Repaired || alert.EndedAt is not null || JobCode.IsUndone(alert.Code)),
        _ => !KindsWithOwnLines.Contains(alert.Kind),
    };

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
        yield return $"Machines: {verdicts.Fine} up to date, {verdicts.NeedsWork} with pending work, {verdicts.Urgent} urgent, "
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
        var notRestarted = VerdictAlerts.OfOldCode(machines.Where(machine => machine.Facets?.Restart.NeedsRestart is true));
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
        foreach (var sameKind in alerts.GroupBy(alert => alert.Kind))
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

        return $"{alert.Text} (resolved)";
    }
}
