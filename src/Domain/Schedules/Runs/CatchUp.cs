using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Offers a rolling update again a week after its window was missed, frozen or not approved. The offer needs approval in any schedule,
/// because nobody has agreed to a reboot on that day.
/// </summary>
public static class CatchUp
{
    private static readonly TimeSpan ApprovalLead = TimeSpan.FromHours(18);

    /// <summary>Returns the window that makes up for a run; null if it needs none, or the next regular one is about as near.</summary>
    public static Period? FindWindow(ScheduleRun run)
    {
        var schedule = run.Schedule;
        if (run.IsExtra || schedule.Campaign is null or { DebianSecurity: true } || !WasMissed(run))
        {
            return null;
        }

        var local = TimeZoneInfo.ConvertTime(run.Window.Start, schedule.Zone).DateTime.AddDays(7);
        var start = new DateTimeOffset(local, schedule.Zone.GetUtcOffset(local)).ToUniversalTime();
        var regular = schedule.WindowsAfter(run.Window.Start).FirstOrDefault();
        return regular?.Start > start.AddDays(2) ? new(start, start + schedule.Length) : null;
    }

    /// <summary>Returns the window that is on offer now. A successful extra run or a change of the schedule withdraws it.</summary>
    /// <param name="past">The runs that have ended, newest first.</param>
    /// <param name="schedule">The schedule as it is now.</param>
    public static CatchUpOffer? FindOffer(IEnumerable<ScheduleRun> past, Schedule schedule)
    {
        var last = past.FirstOrDefault(run => !run.IsExtra || run.Reason is null);
        if (last?.Schedule.ChangedAt != schedule.ChangedAt || FindWindow(last) is not { } window)
        {
            return null;
        }

        // An approved plan covers only the nodes themselves.
        return new(window, schedule with
        {
            ApprovalLead = schedule.ApprovalLead ?? ApprovalLead,
            Campaign = schedule.Campaign! with { Guests = GuestsFirst.None, GuestTag = null },
            Clusters = last.Reason is null ? ListMissedClusters(last) : last.Schedule.Clusters,
        });
    }

    /// <summary>Says why a run did nothing, and when it is offered again.</summary>
    internal static string Explain(ScheduleRun run, Refusal reason) => FindWindow(run) is { } window
        ? $"{reason.Message} It is offered again for {ReportLines.FormatStart(run with { Window = window }, "dddd d MMM")}."
        : reason.Message;

    private static bool WasMissed(ScheduleRun run)
    {
        if (run.Reason is { } reason)
        {
            return reason.Code is "missed" or "not-approved" or "frozen";
        }

        return ListMissedClusters(run) is not [];
    }

    private static ClusterId[] ListMissedClusters(ScheduleRun run) =>
    [
        .. run.Targets.GroupBy(node => node.Via.Cluster)
            .Where(nodes => nodes.All(node => node.Status is TargetStatus.Skipped))
            .Where(nodes => nodes.Any(node => node.Reason?.Code is JobCode.TooLate or "agent-offline" or "frozen"))
            .Select(nodes => nodes.Key),
    ];
}

/// <summary>An extra window for a rolling update that was missed.</summary>
/// <param name="Window">The window.</param>
/// <param name="Schedule">The schedule as it runs then: with approval, and only in the clusters that were missed.</param>
public sealed record CatchUpOffer(Period Window, Schedule Schedule);
