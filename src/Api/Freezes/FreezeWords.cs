using NannyOrleans.Domain.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Freezes;

/// <summary>Says back what was understood of a calendar.</summary>
internal static class FreezeWords
{
    /// <summary>Counts events and series, such as "3 events and 1 series".</summary>
    public static string Of(FreezeEvents events) => $"{Wording.Count(events.Once.Count, "event")} and {events.Series.Count} series";

    /// <summary>Tells of events that freeze no time; null when there is none.</summary>
    public static string? Warning(Freeze freeze, DateTimeOffset now)
    {
        var empty = freeze.Coming(now).Take(CalendarFile.MostSize).FirstOrDefault(period => period.Start == period.End);
        if (empty is null)
        {
            return null;
        }

        return $"The event of {freeze.InWords(empty, now)} has no length, so it freezes only that moment. Give it an end.";
    }
}
