namespace NannyOrleans.Domain.Schedules;

/// <summary>Recognises a schedule's time that comes once a week.</summary>
public static class WeeklyTimes
{
    private const int Weeks = 53;

    /// <summary>
    /// Returns one start on its own clock; null unless it starts once a week. The change to summer time can delay one start, so this takes
    /// the earliest time of day.
    /// </summary>
    public static DateTimeOffset? FindStart(string when, TimeZoneInfo? zone, DateTimeOffset now)
    {
        if (zone is null || Recurrence.Parse(when, zone) is not { } recurrence)
        {
            return null;
        }

        var starts = recurrence.After(now).Take(Weeks).Select(start => TimeZoneInfo.ConvertTime(start, zone)).ToArray();
        var isWeekly = starts.Length is Weeks && starts.Zip(starts[1..]).All(pair => pair.First.Date.AddDays(7) == pair.Second.Date);
        return isWeekly ? starts.MinBy(start => start.TimeOfDay) : null;
    }
}
