using System.Globalization;
using Ical.Net.CalendarComponents;
using Ical.Net.Serialization;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>
/// Writes coming windows as an .ics file, event by event. Ical.Net takes too long for 150,000 events. It writes the start of the file
/// and the name of each schedule, which is the only text that may need escapes or several lines.
/// </summary>
internal static class CalendarFeed
{
    private const string End = "END:VCALENDAR\r\n";

    /// <summary>Gives the parts of the file.</summary>
    public static IEnumerable<string> Of(IEnumerable<ComingRun> runs, ScheduleBook book, DateTimeOffset now)
    {
        var empty = new Ical.Net.Calendar();
        empty.AddProperty("X-WR-CALNAME", "NannyOrleans");
        var start = new CalendarSerializer().SerializeToString(empty)![..^End.Length];
        var schedules = book.Schedules.ToDictionary(schedule => schedule.Name, schedule => (schedule.Id.Value, SummaryOf(schedule.Name)));
        var stamp = Time(now);
        return runs.Select(EventOf).Prepend(start).Append(End);

        string EventOf(ComingRun run)
        {
            var (id, summary) = schedules[run.Schedule];
            var isSkippedWhole = run is { Targets: 0, Skipped: > 0 };
            return string.Create(
                CultureInfo.InvariantCulture,
                $"BEGIN:VEVENT\r\nDESCRIPTION:Machines: {run.Targets}. Skipped: {run.Skipped}. About {run.Minutes} min.\r\n"
                + $"DTEND:{Time(run.End)}\r\nDTSTAMP:{stamp}\r\nDTSTART:{Time(run.Start)}\r\nSEQUENCE:0\r\n"
                + $"STATUS:{(isSkippedWhole ? "CANCELLED" : "CONFIRMED")}\r\n{summary}"
                + $"UID:{id}-{run.Start.ToUnixTimeSeconds()}\r\nEND:VEVENT\r\n");
        }
    }

    // The properties of an event are in the order of the alphabet, so UID follows SUMMARY.
    private static string SummaryOf(string name)
    {
        var calendar = new Ical.Net.Calendar();
        calendar.Events.Add(new CalendarEvent { Uid = "0", Summary = $"NannyOrleans: {name}" });
        var text = new CalendarSerializer().SerializeToString(calendar)!;
        var from = text.IndexOf("\nSUMMARY:", StringComparison.Ordinal) + 1;
        var until = text.IndexOf("\nUID:", from, StringComparison.Ordinal) + 1;
        return text[from..until];
    }

    // As two numbers: a custom format for dates is slow.
    private static string Time(DateTimeOffset instant)
    {
        var (day, time) = instant.UtcDateTime;
        var dayDigits = (day.Year * 10_000) + (day.Month * 100) + day.Day;
        var timeDigits = (time.Hour * 10_000) + (time.Minute * 100) + time.Second;
        return string.Create(CultureInfo.InvariantCulture, $"{dayDigits}T{timeDigits:D6}Z");
    }
}
