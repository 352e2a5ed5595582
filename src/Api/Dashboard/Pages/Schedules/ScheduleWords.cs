using System.Globalization;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>Schedules and runs as pages word them.</summary>
internal static class ScheduleWords
{
    public static readonly (string Value, string Text)[] Actions =
    [
        ("patch-guests", "Update containers and VMs"), ("campaign", "Update hosts, one by one"),
        ("patch-machines", "Update standalone machines"), ("reboot", "Restart what needs it"), ("check", "Check for updates"),
    ];

    public static string PageOf(string schedule) => $"/schedules/{Uri.EscapeDataString(schedule)}";

    public static string What(ScheduleSpec spec) => Actions.First(one => one.Value == spec.Action).Text;

    public static string Time(DateTimeOffset at, TimeZoneInfo? zone, string format = "dddd d MMM HH:mm") =>
        TimeZoneInfo.ConvertTime(at, zone ?? TimeZoneInfo.Utc).ToString(format, CultureInfo.InvariantCulture);

    public static string Size(ComingRun run)
    {
        var noun = run.Action switch { ScheduleAction.PatchGuests => "guest", ScheduleAction.Campaign => "host", _ => "machine" };
        var size = run.Targets is 0
            ? $"no {noun}s"
            : $"{Show.Count(run.Targets, noun)}, about {Show.Count(Math.Max(1, run.Minutes), "minute")}";
        return run.Skipped is 0 ? size : $"{size}, {Show.Number(run.Skipped)} skipped";
    }

    public static (string Word, Mood Mood) State(RunSummary run) => run.Status switch
    {
        RunStatus.AwaitingApproval => ("needs approval", Mood.Warning),
        RunStatus.Ready => ("waits for its window", Mood.Waiting),
        RunStatus.Rejected => ("rejected", Mood.Neutral),
        RunStatus.Skipped => ("skipped", Mood.Warning),
        RunStatus.Completed when run.Failed > 0 => ("with failures", Mood.Bad),
        RunStatus.Completed when run.Skipped > 0 => (run.Succeeded > 0 ? "partly done" : "skipped", Mood.Warning),
        RunStatus.Completed => ("done", Mood.Good),
        var status => ($"{status}".ToLowerInvariant(), Mood.Busy),
    };

    public static Mood MoodOf(TargetStatus status) => status switch
    {
        TargetStatus.Succeeded => Mood.Good,
        TargetStatus.Failed => Mood.Bad,
        TargetStatus.Running => Mood.Busy,
        TargetStatus.Waiting => Mood.Waiting,
        _ => Mood.Neutral,
    };
}
