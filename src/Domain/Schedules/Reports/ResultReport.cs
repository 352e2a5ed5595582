using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Builds the report of runs: what is down now, then what has failed, and what was repaired, updated and rebooted.</summary>
/// <param name="down">The machines that are failing their health checks now.</param>
/// <param name="holds">The holds that exist now.</param>
public sealed class ResultReport(IReadOnlyList<AgentRow> down, IReadOnlyList<ExceptionRecord> holds)
{
    /// <summary><see cref="AgentRow.IsDown"/> as a filter, in terms that the silos of the previous release know.</summary>
    public const string DownFilter =
        $"update_status!=null&&(update_failure=='{JobCode.ProbeFailed}'||update_failure=='{JobCode.UnhealthyAfterRun}')";

    private const int MaxHeldNames = 6;
    private const string JobInterrupted = "job-interrupted";
    private const string Recovered = "It failed its health checks, and is no longer marked as down.";

    private readonly ILookup<string, ExceptionRecord> holdsByMachine =
        holds.Where(hold => hold.IsOfRollback).ToLookup(hold => hold.AgentId);

    /// <summary>True when any machine is down.</summary>
    public bool HasDown => down.Count > 0;

    /// <summary>True when these runs have worked on a machine that is down.</summary>
    public bool HasLeftDown(IEnumerable<ScheduleRun> runs) =>
        runs.SelectMany(run => run.Targets).Any(target => target.Status is not TargetStatus.Skipped && IsDown(target.Id));

    /// <summary>Builds the report of one run, or of the runs of one night, oldest first.</summary>
    public RunReport Build(IReadOnlyList<ScheduleRun> runs)
    {
        var involved = runs.SelectMany(run => run.Targets.Where(IsInvolved).Select(target => target.Id)
            .Concat((run.CheckResults ?? []).Select(result => result.AgentId))).ToHashSet();
        var broken = down.Where(row => involved.Contains(row.Id) || involved.Contains((row as GuestRow)?.ProxmoxParentHost ?? row.Id));
        var updates = ListUpdated(runs).GroupBy(target => ReportLines.ListItems([target]), target => target.Name)
            .Select(alike => ReportLines.Create(ReportTopic.Updated, alike, alike.Key));
        ReportLine[] all = [.. broken.Select(DescribeDown), .. runs.SelectMany(ListEvents), .. updates];
        var main = runs.MaxBy(run => run.Targets.Count(target => target.Packages is not 0))!;
        var work = runs.All(run => run.Schedule.Action is ScheduleAction.Reboot) ? "reboots" : "updates";
        var title = CreateTitle(all, $"{ReportLines.FormatStart(main, "dddd")}'s {work}", runs);
        return new(title, runs[0].Window.Start, ReportLines.GetPage(main), ReportLines.Arrange(all));
    }

    /// <summary>Lists the lines of a digest: all machines that are down, and each night's events with one line for its updates.</summary>
    public ReportLine[] Summarize(IEnumerable<IReadOnlyList<ScheduleRun>> nights)
    {
        var lines = down.Select(DescribeDown).ToList();
        foreach (var runs in nights)
        {
            var ofNight = runs.SelectMany(ListEvents).ToList();
            if (ListUpdated(runs).ToArray() is [_, ..] updated)
            {
                ofNight.Add(ReportLines.Create(ReportTopic.Updated, updated.Select(target => target.Name), ReportLines.ListItems(updated)));
            }

            var day = ReportLines.FormatStart(runs[^1], "dddd");
            lines.AddRange(ofNight.Select(line => line with { Machines = $"{line.Machines}, on {day}" }));
        }

        return ReportLines.Arrange(lines);
    }

    private static bool IsInvolved(RunTarget target) =>
        target.Status is not TargetStatus.Skipped || target.Reason?.Code is UpdateWatch.StillUnhealthy;

    private static string CreateTitle(ReportLine[] lines, string occasion, IReadOnlyList<ScheduleRun> runs)
    {
        var byTopic = lines.ToLookup(line => line.Topic);
        if (Name(ReportTopic.Down) is ({ } broken, var isOne))
        {
            return $"{broken} {(isOne ? "is" : "are")} down after {occasion}";
        }

        if (Name(ReportTopic.Failed) is ({ } failed, _))
        {
            return $"{occasion} failed on {failed}";
        }

        if (Name(ReportTopic.Repaired) is ({ } repaired, var wasOne))
        {
            return $"{repaired} {(wasOne ? "was" : "were")} repaired during {occasion}";
        }

        if (runs.Any(run => run.EndedAt is null))
        {
            return $"{occasion} are running";
        }

        var notices = runs.SelectMany(run => run.Targets).SelectMany(target => target.Notices ?? [], (target, notice) => (target, notice));
        var withNotices = notices.ToLookup(found => found.notice.Code is JobInterrupted, found => found.target.Name);
        if (withNotices.Contains(true))
        {
            return $"{occasion} may have interrupted a job on {ReportLines.ListNames(withNotices[true], 3)}";
        }

        if (withNotices.Contains(false))
        {
            return $"{occasion} ended with a note about {ReportLines.ListNames(withNotices[false], 3)}";
        }

        if (byTopic.Contains(ReportTopic.Updated) || byTopic.Contains(ReportTopic.Rebooted))
        {
            return byTopic.Contains(ReportTopic.Skipped) ? $"{occasion} were partly skipped" : $"{occasion} went well";
        }

        return byTopic.Contains(ReportTopic.Skipped) ? $"{occasion} were skipped" : $"{occasion} had nothing to do";

        (string? Names, bool IsOne) Name(ReportTopic topic)
        {
            string[] names = [.. byTopic[topic].Select(line => line.Machines).Distinct()];
            return (names is [] ? null : ReportLines.ListNames(names, 3), names.Length is 1);
        }
    }

    // A node's guests are still running when one of its services has failed.
    private static ReportLine DescribeDown(AgentRow row)
    {
        var topic = row is HostRow ? ReportTopic.Failed : ReportTopic.Down;
        return ReportLines.Create(topic, [AgentRow.NameOf(row)], row.UpdateFailure?.Message ?? "It fails its health checks.") with
        {
            AgentId = row.Id,
            Link = ReportLink.ToRepair(row.Id),
        };
    }

    private IEnumerable<RunTarget> ListUpdated(IEnumerable<ScheduleRun> runs) => runs.Where(run => run.Schedule.Installs)
        .SelectMany(run => run.Targets)
        .Where(target => target.Status is TargetStatus.Succeeded && !IsDown(target.Id))
        .Where(target => RunMachines.ResultOf(target) is TargetResult.Updated);

    private bool IsDown(string machine) => down.Any(row => row.Id == machine);

    private IEnumerable<ReportLine> ListEvents(ScheduleRun run)
    {
        if (run.Reason is { } reason)
        {
            return [ReportLines.Create(ReportTopic.Skipped, [$"Schedule {run.Schedule.Name}"], CatchUp.Explain(run, reason))];
        }

        var targets = run.Targets.Where(target => !IsDown(target.Id)).ToArray();
        var afterRun = (run.CheckResults ?? []).Where(result => !IsDown(result.AgentId)).Select(
            result => ReportLines.Create(ReportTopic.Repaired, [result.Name], result.IsRepaired ? result.Text : Recovered) with
            {
                AgentId = result.AgentId,
            });
        var rebooted = targets
            .Where(target => target.Status is TargetStatus.Succeeded)
            .Where(target => run.Schedule.Action is ScheduleAction.Reboot || target.WasRebooted)
            .GroupBy(target => target.WasRebooted ? target.Reboot : null, target => target.Name)
            .Select(alike => ReportLines.Create(ReportTopic.Rebooted, alike, alike.Key ?? string.Empty));

        // Stopped and unsupported guests would be in every report.
        var skipped = targets
            .Where(target => target.Status is TargetStatus.Skipped || target.Reason?.Code is RunWork.NotRebooted)
            .Where(target => target.SecondTryOf is null && !RunMachines.IsOnPurpose(target))
            .Where(target => target.Reason?.Code is not (null or "not-running" or "not-covered" or "requires-agent"))
            .GroupBy(target => target.Reason!.Message, target => target.Name)
            .Select(alike => ReportLines.Create(ReportTopic.Skipped, alike, alike.Key));
        var troubles = targets.Select(target => DescribeTrouble(run, target)).OfType<ReportLine>();
        return [.. troubles, .. afterRun, .. targets.SelectMany(DescribeNotices), .. rebooted, .. skipped];
    }

    // They have no topic of their own, because released clients can't read a new one.
    private static IEnumerable<ReportLine> DescribeNotices(RunTarget target) => (target.Notices ?? []).Select(notice =>
    {
        var isSkipped = notice.Code is JobCode.RebootPostponed or RunPlans.UpdateHeld or "update-undone";
        var topic = isSkipped ? ReportTopic.Skipped : ReportTopic.Updated;
        return ReportLines.Create(topic, [target.Name], notice.Message);
    });

    private ReportLine? DescribeTrouble(ScheduleRun run, RunTarget target)
    {
        var hasFailed = target.Status is TargetStatus.Failed;
        var hasFailedChecks = hasFailed && target.Reason?.Code is JobCode.ProbeFailed or JobCode.UnhealthyAfterReboot;

        // The stored outcome can't say that it is down now, because it may have been repaired, ignored or deleted since.
        if (target.Outcome is UpdateOutcome.Unhealthy)
        {
            var failure = target.Reason?.Message ?? "It failed its health checks after the update.";
            return ReportLines.Create(ReportTopic.Failed, [target.Name], failure) with { AgentId = target.Id };
        }

        var repair = target.Repair;
        if (target.Outcome is UpdateOutcome.RolledBack && (!hasFailed || hasFailedChecks))
        {
            repair = "Its update was rolled back or reverted afterwards.";
        }
        else if (hasFailedChecks && target.Outcome is UpdateOutcome.Good or UpdateOutcome.Accepted)
        {
            repair = Recovered;
        }

        if (repair is not null)
        {
            var text = $"{repair} {ListHeld(run, target)}";
            return ReportLines.Create(ReportTopic.Repaired, [target.Name], text) with { AgentId = target.Id };
        }

        if (!hasFailed)
        {
            return null;
        }

        var page = run.Schedule.Campaign is null ? $"/operations/{target.Work}" : $"/campaigns/{target.Via.Cluster}/{target.Work}";
        var cause = FailureAdvice.WithoutScriptCure(target.Reason?.Message ?? string.Empty);
        if (QuotedOutput.Begins(cause))
        {
            cause = $"It {FailureAdvice.Of(target.Reason!.Code).Cause}: {cause}";
        }

        return ReportLines.Create(ReportTopic.Failed, [target.Name], cause) with
        {
            AgentId = target.Id,
            Link = target.Work is null ? null : new("See why", page),
        };
    }

    private string? ListHeld(ScheduleRun run, RunTarget target)
    {
        string[] names = [.. holdsByMachine[target.Id].Where(hold => hold.CreatedAt >= run.BegunAt).SelectMany(hold => hold.PackageNames)];
        if (names.Contains("*"))
        {
            return "All its packages are on hold until you release them.";
        }

        return names is [] ? null : $"On hold until a newer version appears: {ReportLines.ListNames(names, MaxHeldNames)}.";
    }
}
