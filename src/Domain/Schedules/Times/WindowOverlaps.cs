using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Compares the times of two repeating schedules, whatever machines they select.</summary>
public static class WindowOverlaps
{
    // Long enough for every combination of a weekday and a week of the month, in summer and in winter.
    private static readonly TimeSpan Horizon = TimeSpan.FromDays(370);

    /// <summary>
    /// Finds the first two windows that overlap; null if there are none. The night of a clock change doesn't count, because it moves the
    /// end of a window by an hour.
    /// </summary>
    public static (Period Own, Period Other)? FindFirst(Schedule own, Schedule other, DateTimeOffset now)
    {
        if (!CanDisturb(own) || !CanDisturb(other) || own.WaitsFor(other) || other.WaitsFor(own))
        {
            return null;
        }

        using var others = ListWindows(other, now).GetEnumerator();
        var hasOther = others.MoveNext();
        foreach (var window in ListWindows(own, now))
        {
            while (hasOther && others.Current.End <= window.Start)
            {
                hasOther = others.MoveNext();
            }

            if (hasOther && others.Current.Overlaps(window))
            {
                return (window, others.Current);
            }
        }

        return null;
    }

    private static bool CanDisturb(Schedule schedule) => schedule.Enabled && schedule.Action is not ScheduleAction.Check
        && Zones.FindStored(schedule.TimeZone) is { } zone && Recurrence.Parse(schedule.When, zone) is not null;

    private static IEnumerable<Period> ListWindows(Schedule schedule, DateTimeOffset now)
    {
        var zone = schedule.Zone;
        return schedule.WindowsAfter(now).TakeWhile(window => window.Start < now + Horizon)
            .Where(window => zone.GetUtcOffset(window.Start.AddHours(-1)) == zone.GetUtcOffset(window.End));
    }
}
