using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Offers a rolling update again a week after its window was missed, frozen or not approved. The offer always needs approval, because
/// nobody has agreed to a reboot on that day.
/// </summary>
public static class CatchUp
{
    private static readonly TimeSpan ApprovalLead = TimeSpan.FromHours(18);

    /// <summary>Returns the window that makes up for a run; null if it needs none, or the next regular one is about as near.</summary>
    public static Period? FindWindow(ScheduleRun run)
    {
        var schedule = run.Schedule;
        if (run.IsExtra || schedule.Campaign is null || !WasMissed(run))
        {
            return null;
        }

        var local = TimeZoneInfo.ConvertTime(run.Window.Start, schedule.Zone).DateTime.AddDays(7);
        var start = new DateTimeOffset(local, schedule.Zone.GetUtcOffset(local)).ToUniversalTime();
        var regular = schedule.WindowsAfter(run.Window.Start).FirstOrDefault();
        return regular?.Start > start.AddDays(2) ? new(start, start + schedule.Length) : null;
    }

    /// <summary>Returns the window that is on offer now. A successful extra run or a change of the schedule withdraws it.</summary>
    public static Period? FindWindow(ScheduleState state, Schedule schedule)
    {
        var last = state.Past.FirstOrDefault(run => !run.IsExtra || run.Reason is null);
        return last?.Schedule.ChangedAt == schedule.ChangedAt ? FindWindow(last) : null;
    }

    /// <summary>Says why a run did nothing, and when it is offered again.</summary>
    internal static string Explain(ScheduleRun run, Refusal reason) => FindWindow(run) is { } window
        ? $"{reason.Message} It is offered again for {ReportLines.FormatStart(run with { Window = window }, "dddd d MMM")}."
        : reason.Message;

    /// <summary>Returns the schedule as it runs in such a window. An approved plan covers only the nodes themselves.</summary>
    internal static Schedule RequireApproval(Schedule schedule) => schedule with
    {
        ApprovalLead = schedule.ApprovalLead ?? ApprovalLead,
        Campaign = schedule.Campaign! with { Guests = GuestsFirst.None, GuestTag = null },
    };

    private static bool WasMissed(ScheduleRun run)
    {
        if (run.Reason is { } reason)
        {
            return reason.Code is "missed" or "not-approved" or "frozen";
        }

        return run.Targets.All(node => node.Status is TargetStatus.Skipped)
            && run.Targets.Any(node => node.Reason?.Code is JobCode.TooLate or "agent-offline" or "frozen");
    }
}
