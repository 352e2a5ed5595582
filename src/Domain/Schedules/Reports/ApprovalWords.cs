using System.Globalization;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Asks for the approval of a run where no page is seen, as in a mail.</summary>
public static class ApprovalWords
{
    private const int MostOfName = 40;

    /// <summary>Names the machines, the start and the deadline, by the schedule's clock. It follows "Schedule NAME".</summary>
    public static string Of(Schedule schedule, RunSummary run)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById(schedule.TimeZone);
        var sources = schedule.Patch.SourceNames();
        var what = sources is [SourceName.Packages] ? Machines(run) : $"{Machines(run)} (sources: {string.Join(", ", sources)})";
        var reboots = run.Reboots is null ? null : $"{run.Reboots} ";
        var verb = schedule.Action is ScheduleAction.Reboot ? "reboot" : "update";
        return $"waits for approval to {verb} {what}. {reboots}Its window opens on {Time(run.Start)} ({schedule.TimeZone}). "
            + $"Without approval by {Time(run.End)} the run is skipped";

        string Time(DateTimeOffset instant) =>
            TimeZoneInfo.ConvertTime(instant, zone).ToString("dddd d MMM HH:mm", CultureInfo.InvariantCulture);
    }

    /// <summary>Says until when a plan can be approved, by the schedule's clock.</summary>
    public static string DescribeDeadline(ScheduleRun run)
    {
        var end = ReportLines.FormatStart(run with { Window = new(run.Window.End, run.Window.End) }, "dddd d MMM HH:mm");
        return $"Schedule {run.Schedule.Name} waits for your approval. Without it by {end} ({run.Schedule.TimeZone}), the run is skipped.";
    }

    private static string Machines(RunSummary run)
    {
        var waiting = run.Total - run.Succeeded - run.Failed - run.Skipped;
        if (run.AskedFor is not { Count: > 0 } names)
        {
            return Wording.Count(waiting, "machine");
        }

        var named = string.Join(", ", names.Select(name => PrintableText.Of(string.Concat(name.Take(MostOfName)))));
        return Wording.AndMore(named, waiting - names.Count);
    }
}
