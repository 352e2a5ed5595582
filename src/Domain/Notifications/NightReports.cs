using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Notifications;

/// <summary>A recent night, with only those machines that one notification target may hear about.</summary>
/// <param name="Id">The night.</param>
/// <param name="Runs">Its runs.</param>
/// <param name="EndedAt">When its last run ended; null while it is not over.</param>
public sealed record ReportedNight(JobId Id, IReadOnlyList<ScheduleRun> Runs, DateTimeOffset? EndedAt);

/// <summary>Decides which alerts wait for the report of their night, and builds the messages that carry a report or a plan.</summary>
/// <param name="nights">The recent nights.</param>
/// <param name="planned">The runs that wait for approval.</param>
/// <param name="results">Builds the reports.</param>
/// <param name="grace">The time that the last alerts of a night get to arrive.</param>
public sealed class NightReports(
    IReadOnlyList<ReportedNight> nights, IReadOnlyList<ScheduleRun> planned, ResultReport results, TimeSpan grace)
{
    /// <summary>No alert waits longer for its report, even if a run does not end.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromHours(8);

    // An update is checked again some minutes after its run, and may be repaired then.
    private static readonly TimeSpan Aftermath = TimeSpan.FromMinutes(30);

    /// <summary>Without any runs, each alert is sent by itself.</summary>
    public static NightReports None { get; } = new([], [], new([], []), TimeSpan.Zero);

    /// <summary>The target's rules, without its digests.</summary>
    public IReadOnlyList<NotificationRule> Rules { get; init; } = [];

    /// <summary>True for an alert that may be part of a report, or may need a plan.</summary>
    public static bool MayConcern(Alert alert) => alert is { EndedAt: null, IsOutage: false }
        && alert.Kind is AlertKind.PatchFailed or "task-failed" or "schedule-ran" or "schedule-missed" or "approval";

    internal ReportedNight? FindNight(Alert alert) => MayConcern(alert) && alert.Kind is not "approval" && !IsUrgent(alert)
        ? nights.LastOrDefault(night => night.Runs.Any(run => IsAbout(alert, run)))
        : null;

    internal ScheduleRun? FindRun(Alert alert) => nights.SelectMany(night => night.Runs).FirstOrDefault(run => IsNamedIn(alert, run));

    internal bool IsReady(ReportedNight night, DateTimeOffset now)
    {
        var isWatched = night.Runs.SelectMany(run => run.Targets).Any(target => target.Outcome is UpdateOutcome.Watching);
        return now - night.EndedAt >= (isWatched ? Aftermath : grace);
    }

    internal Message CreateMessage(string id, ReportedNight night, IReadOnlyList<Alert> alerts)
    {
        var report = results.Build(night.Runs);

        // No alert is lost if the report has no line for it, as for a guest that a rolling update has failed on.
        var named = report.Lines.Select(line => line.AgentId).OfType<string>().ToHashSet();
        var others = alerts.Where(alert => alert.Machine is { } machine ? !named.Contains(machine) : IsUnlistedMiss(alert)).ToArray();
        if (others is [var first, ..] && !report.NeedsAttention)
        {
            report = report with { Title = first.Text };
        }

        var severity = report.Lines is [{ Topic: ReportTopic.Down }, ..] ? AlertLevel.Error : alerts.Max(alert => alert.Severity);
        string[] lines = [.. report.Lines.Select(line => line.Format()), .. others.Select(alert => alert.Text)];
        return new(id, severity, Message.Line(report.Title, Message.LongestTitle), lines, report.Page, alerts) { Report = report };

        bool IsUnlistedMiss(Alert alert) =>
            alert.Kind is "schedule-missed" && !night.Runs.Any(run => run.Reason is not null && IsNamedIn(alert, run));
    }

    internal Message AddPlan(Message message)
    {
        if (message.Alerts is not [{ Kind: "approval" } alert] || planned.FirstOrDefault(run => IsNamedIn(alert, run)) is not { } waiting)
        {
            return message;
        }

        var plan = PlanReport.Build(waiting);
        return message with
        {
            Title = Message.Line($"Approval needed: {plan.Title}", Message.LongestTitle),
            Lines = [.. plan.Lines.Select(line => line.Format()), ApprovalWords.DescribeDeadline(waiting)],
            Report = plan,
        };
    }

    // A rule that shortens the wait must not have its failures held for hours. The end of a run still waits, because it carries the report.
    private bool IsUrgent(Alert alert) =>
        alert.Kind is not "schedule-ran" && Rules.Any(rule => rule.WaitSeconds < NotificationRule.UsualWaitSeconds && rule.Matches(alert));

    private static bool IsNamedIn(Alert alert, ScheduleRun run) => alert.Key == $"{alert.Kind}/{run.Id}";

    private static bool IsAbout(Alert alert, ScheduleRun run)
    {
        if (alert.Machine is null)
        {
            return IsNamedIn(alert, run);
        }

        var failedAt = alert.FailedAt ?? alert.BeganAt;
        var isCampaign = run.Schedule.Campaign is not null;
        return failedAt >= run.StartedAt && !(failedAt > run.EndedAt + Aftermath)
            && run.Targets.Any(target => target.Id == alert.Machine || (isCampaign && target.Via.Cluster == alert.Cluster));
    }
}
