namespace NannyOrleans.Domain.Schedules;

/// <summary>The meaning of a recurrence in any notation: days, and the same times on each of them.</summary>
internal sealed class RecurrencePattern(IEnumerable<DayPattern> rules, IEnumerable<TimeOnly> times)
{
    /// <summary>The first year that can be named.</summary>
    public const int FirstYear = 1970;

    /// <summary>The last year that can be named, as in systemd and Proxmox VE.</summary>
    public const int LastYear = 2199;

    // A date falls on the same weekday again after 40 years at most. So a search that finds nothing in this time can end.
    private const int YearsSearched = 41;

    /// <summary>A day is wanted when any of these has it.</summary>
    public DayPattern[] Rules { get; } = [.. rules];

    /// <summary>The times of day, in order.</summary>
    public TimeOnly[] Times { get; } = [.. times.Distinct().Order()];

    /// <summary>True when a time that a clock change repeats is due twice.</summary>
    public bool RepeatsWithClock { get; init; }

    private int? LastNamedYear => Rules.All(rule => rule.Years is not []) ? Rules.Max(rule => rule.Years[^1]) : null;

    /// <summary>Lists each combination of hours and minutes.</summary>
    public static IEnumerable<TimeOnly> TimesOf(IEnumerable<int> hours, IEnumerable<int> minutes, int second = 0) =>
        hours.SelectMany(hour => minutes.Select(minute => new TimeOnly(hour, minute, second)));

    /// <summary>Lists the times after an instant, in UTC.</summary>
    public IEnumerable<DateTimeOffset> After(DateTimeOffset instant, TimeZoneInfo zone)
    {
        var last = instant;
        var from = TimeZoneInfo.ConvertTime(instant, zone).DateTime;
        if (RepeatsWithClock && from.Year >= FirstYear)
        {
            from -= ClockChanges.Longest;
        }

        foreach (var day in DaysFrom(DateOnly.FromDateTime(from)))
        {
            // Several times that a clock change skips are due at one instant.
            foreach (var next in InstantsOf(day, from, zone).Where(next => next > last))
            {
                last = next;
                yield return next;
            }
        }
    }

    /// <summary>True when both have the same days and times.</summary>
    public bool IsSameAs(RecurrencePattern other)
    {
        if (!Times.SequenceEqual(other.Times))
        {
            return false;
        }

        // After 28 years the weekdays fall on the same dates again.
        var namesYears = Rules.Concat(other.Rules).Any(rule => rule.Years is not []);
        var endYear = namesYears ? LastYear + 2 : FirstYear + 28;
        return DaysOf(this).SequenceEqual(DaysOf(other));

        IEnumerable<DateOnly> DaysOf(RecurrencePattern pattern) =>
            pattern.DaysFrom(new(FirstYear, 1, 1)).TakeWhile(day => day.Year < endYear);
    }

    private IEnumerable<DateTimeOffset> InstantsOf(DateOnly day, DateTime from, TimeZoneInfo zone)
    {
        var wallTimes = Times.Select(time => day.ToDateTime(time)).Where(wallTime => wallTime > from);
        if (RepeatsWithClock && ClockChanges.IsNear(day, zone))
        {
            return wallTimes.SelectMany(wallTime => ClockChanges.InstantsOf(wallTime, zone)).Order();
        }

        return wallTimes.Select(wallTime => ClockChanges.InstantsOf(wallTime, zone)[0]);
    }

    private IEnumerable<DateOnly> DaysFrom(DateOnly first)
    {
        var day = first.Year < FirstYear ? new(FirstYear, 1, 1) : first;
        var lastNamedYear = LastNamedYear;
        var foundInYear = day.Year;
        while (day.Year <= (lastNamedYear ?? foundInYear + YearsSearched) && day.Year < DateOnly.MaxValue.Year)
        {
            if (Has(day))
            {
                foundInYear = day.Year;
                yield return day;
            }

            day = day.AddDays(1);
        }
    }

    private bool Has(DateOnly day)
    {
        foreach (var rule in Rules)
        {
            if (rule.Has(day))
            {
                return true;
            }
        }

        return false;
    }
}
