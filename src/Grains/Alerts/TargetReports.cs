using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Reads the runs that a notification target is told about, limited to the clusters and groups of its rules.</summary>
internal sealed class TargetReports(IGrainFactory grains, IReadOnlyList<NotificationRule> rules, DateTimeOffset now)
{
    /// <summary>Reads the recent nights and the plans, if one of these alerts may belong to them.</summary>
    public async Task<NightReports> ReadFor(IEnumerable<Alert> alerts)
    {
        var book = alerts.Any(NightReports.MayConcern) ? await grains.Book().Get() : new();
        if (book.Schedules is [] || rules is [])
        {
            return NightReports.None;
        }

        var recent = await grains.ReadRecentRuns(book.Schedules, now - NightReports.LongestWait - TimeSpan.FromHours(1));
        var nights = new List<ReportedNight>();
        foreach (var night in Night.Group(recent, now))
        {
            nights.Add(new(night.Id, Limit(await grains.ReadRuns(night)), night.FindEnd(book, now)));
        }

        var planned = await grains.ReadRuns(new([.. recent.Where(entry => entry.Run.Status is RunStatus.AwaitingApproval)]));
        var waitSeconds = rules.Min(rule => rule.WaitSeconds ?? NotificationRule.UsualWaitSeconds);
        var named = nights.SelectMany(night => night.Runs).SelectMany(run => run.Targets).Select(target => target.Id).ToHashSet();
        var coversAll = rules.Any(rule => rule is { Clusters: null or [], Groups: null or [] });
        var results = await grains.ReadResults(ClusterScope.All, row => coversAll || named.Contains(row.Id));

        // Even without a wait, the alert of a night's last failure only arrives with the next search.
        var grace = TimeSpan.FromSeconds(Math.Max(2 * waitSeconds, NotificationRule.UsualWaitSeconds));
        return new(nights, Limit(planned), results, grace) { Rules = rules };
    }

    /// <summary>Builds a digest of the time since the previous one.</summary>
    public async Task<Message> ReadDigest(string id, DateTimeOffset from, IAlertLog log, IComplianceHistory history)
    {
        var rule = rules.Single();
        var rosters = await grains.ReadRosters(ClusterScope.All, now);
        var machines = rosters
            .SelectMany(roster => roster.Machines.Where(machine => rule.Covers(roster.Cluster, machine.Groups)))
            .DistinctBy(machine => machine.Id)
            .ToDictionary(machine => machine.Id);
        var recent = await grains.ReadRecentRuns((await grains.Book().Get()).Schedules, from);
        var nights = new List<ScheduleRun[]>();
        foreach (var night in Night.Group(recent.Where(entry => entry.Run.EndedAt is not null), now))
        {
            nights.Add(Limit(await grains.ReadRuns(night)));
        }

        var results = await grains.ReadResults(ClusterScope.All, row => machines.ContainsKey(row.Id));
        var runs = nights.SelectMany(night => night).SelectMany(run => run.Targets, (run, target) => (target.Id, run))
            .ToLookup(entry => entry.Id, entry => entry.run);
        var installs = await history.Installs(new(from, now, null, null, int.MaxValue), withPackages: false);
        var newest = await log.List(new(null, 0, 10_000));
        var alerts = newest.Items.Where(alert => rule.Matches(alert) && (alert.BeganAt > from || alert.EndedAt is null));
        var open = (await history.Open()).SelectMany(ofCluster => ofCluster);
        var lines = results.Summarize(nights.Where(night => night is not []));
        return Digest.Of(id, machines, lines, installs.Where(install => !IsOfRun(install)), open, alerts, now);

        bool IsOfRun(InstallRecord install) => runs[install.Machine].Any(run => run.StartedAt <= install.At && install.At <= run.EndedAt);
    }

    private ScheduleRun[] Limit(IEnumerable<ScheduleRun> runs) => [.. runs.Select(Limit).OfType<ScheduleRun>()];

    private ScheduleRun? Limit(ScheduleRun run)
    {
        RunTarget[] targets = [.. run.Targets.Where(target => rules.Any(rule => rule.Covers(target.Via.Cluster, target.Groups)))];
        var coversSchedule = rules.Any(rule => rule.Covers(run.Schedule.Clusters is [var only] ? only : null, run.Schedule.Groups));
        if (targets is [] && !coversSchedule)
        {
            return null;
        }

        var checks = run.CheckResults?.Where(result => rules.Any(rule => rule.Covers(result.Cluster, []))).ToArray();
        return run with { Targets = targets, CheckResults = checks };
    }
}
