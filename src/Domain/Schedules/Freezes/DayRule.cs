using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// The days on which a calendar's event repeats: an RRULE of RFC 5545 without its end and its time of day. In each list, a negative
/// number counts from the end.
/// </summary>
/// <param name="Unit">FREQ.</param>
/// <param name="Interval">INTERVAL: 2 for every second day, week, month or year.</param>
public sealed record DayRule(RuleUnit Unit, int Interval)
{
    private const int Week = 7;

    /// <summary>BYMONTH.</summary>
    public IReadOnlyList<int> Months { get; init; } = [];

    /// <summary>BYWEEKNO.</summary>
    public IReadOnlyList<int> Weeks { get; init; } = [];

    /// <summary>BYYEARDAY.</summary>
    public IReadOnlyList<int> YearDays { get; init; } = [];

    /// <summary>BYMONTHDAY.</summary>
    public IReadOnlyList<int> MonthDays { get; init; } = [];

    /// <summary>BYDAY.</summary>
    public IReadOnlyList<RuleWeekday> Weekdays { get; init; } = [];

    /// <summary>BYSETPOS: which of the days that the other lists give in one week, month or year.</summary>
    public IReadOnlyList<int> Positions { get; init; } = [];

    /// <summary>WKST.</summary>
    public DayOfWeek WeekStart { get; init; } = DayOfWeek.Monday;

    /// <summary>Lists the rule's days in a span, in order. The work depends on the span alone, not on the age of the series.</summary>
    /// <param name="first">The day on which the series begins. Intervals count from it, and it gives what the rule leaves open.</param>
    /// <param name="from">The first day of the span.</param>
    /// <param name="until">The last day of the span.</param>
    public IEnumerable<DateOnly> Days(DateOnly first, DateOnly from, DateOnly until)
    {
        if (from < first)
        {
            from = first;
        }

        var unitsBehind = (UnitOf(from) - UnitOf(first)) % Interval;
        var lastUnit = UnitOf(until);
        for (var unit = UnitOf(from) + ((Interval - unitsBehind) % Interval); unit <= lastUnit; unit += Interval)
        {
            var start = StartOf(unit);
            var end = StartOf(unit + 1) - 1;
            if (Positions.Count is 0)
            {
                start = Math.Max(start, from.DayNumber);
                end = Math.Min(end, until.DayNumber);
            }

            foreach (var day in DaysOfUnit(first, start, end))
            {
                if (day >= from && day <= until)
                {
                    yield return day;
                }
            }
        }
    }

    private static bool Allows(IReadOnlyList<int> chosen, int number, int count) =>
        chosen.Count is 0 || chosen.Contains(number) || chosen.Contains(number - count - 1);

    private static int DaysIn(int year) => DateTime.IsLeapYear(year) ? 366 : 365;

    private IEnumerable<DateOnly> DaysOfUnit(DateOnly first, int start, int end)
    {
        List<DateOnly>? days = null;
        for (var number = start; number <= end; number++)
        {
            var day = DateOnly.FromDayNumber(number);
            if (!Allows(Months, day.Month, 12))
            {
                number += DateTime.DaysInMonth(day.Year, day.Month) - day.Day;
            }
            else if (Matches(day, first))
            {
                days ??= [];
                days.Add(day);
            }
        }

        if (days is null)
        {
            return [];
        }

        return days.Where((_, index) => Allows(Positions, index + 1, days.Count));
    }

    private bool Matches(DateOnly day, DateOnly first)
    {
        var (year, month, dayOfMonth) = day;
        var daysInMonth = DateTime.DaysInMonth(year, month);
        if (!Allows(MonthDays, dayOfMonth, daysInMonth) || !Allows(YearDays, day.DayOfYear, DaysIn(year)))
        {
            return false;
        }

        if (Weeks.Count > 0 && !IsInWeeks(day))
        {
            return false;
        }

        if (Weekdays.Count > 0)
        {
            if (Unit is RuleUnit.Year && Months.Count is 0)
            {
                return IsOnWeekdays(day.DayOfWeek, day.DayOfYear, DaysIn(year));
            }

            return IsOnWeekdays(day.DayOfWeek, dayOfMonth, daysInMonth);
        }

        if (Unit is RuleUnit.Day || MonthDays.Count > 0 || YearDays.Count > 0)
        {
            return true;
        }

        if (Unit is RuleUnit.Week || Weeks.Count > 0)
        {
            return day.DayOfWeek == first.DayOfWeek;
        }

        return dayOfMonth == first.Day && (Unit is RuleUnit.Month || Months.Count > 0 || month == first.Month);
    }

    private bool IsOnWeekdays(DayOfWeek weekday, int number, int count)
    {
        var fromStart = ((number - 1) / Week) + 1;
        var fromEnd = -((count - number) / Week) - 1;
        for (var index = 0; index < Weekdays.Count; index++)
        {
            var chosen = Weekdays[index];
            if (chosen.Day == weekday && (chosen.Nth is 0 || chosen.Nth == fromStart || chosen.Nth == fromEnd))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsInWeeks(DateOnly day)
    {
        var year = YearOfWeek(day);
        var start = FirstWeekOf(year);
        return Allows(Weeks, ((day.DayNumber - start) / Week) + 1, (FirstWeekOf(year + 1) - start) / Week);
    }

    // A week belongs to the year that has its fourth day, so the first week is the one with 4 January.
    private int YearOfWeek(DateOnly day) => DateOnly.FromDayNumber(StartOfWeek(day) + 3).Year;

    private int FirstWeekOf(int year) => StartOfWeek(new(year, 1, 4));

    private int StartOfWeek(DateOnly day) => day.DayNumber - ((day.DayOfWeek - WeekStart + Week) % Week);

    // Days, weeks, months and years are numbered from the year 1, whose first day is a Monday.
    private int UnitOf(DateOnly day) => Unit switch
    {
        RuleUnit.Day => day.DayNumber,
        RuleUnit.Week => StartOfWeek(day) / Week,
        RuleUnit.Month => (day.Year * 12) + day.Month - 1,
        _ when Weeks.Count > 0 => YearOfWeek(day),
        _ => day.Year,
    };

    private int StartOf(int unit) => Unit switch
    {
        RuleUnit.Day => unit,
        RuleUnit.Week => (unit * Week) + ((WeekStart - DayOfWeek.Monday + Week) % Week),
        RuleUnit.Month => new DateOnly(unit / 12, (unit % 12) + 1, 1).DayNumber,
        _ when Weeks.Count > 0 => FirstWeekOf(unit),
        _ => new DateOnly(unit, 1, 1).DayNumber,
    };
}

/// <summary>A weekday of a rule.</summary>
/// <param name="Day">The weekday.</param>
/// <param name="Nth">1 for the first in the month or year, -1 for the last, 0 for each.</param>
public sealed record RuleWeekday(DayOfWeek Day, int Nth);

/// <summary>The time after which a rule repeats.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<RuleUnit>))]
public enum RuleUnit
{
    /// <summary>Daily.</summary>
    [JsonStringEnumMemberName("day")]
    Day,

    /// <summary>Weekly.</summary>
    [JsonStringEnumMemberName("week")]
    Week,

    /// <summary>Monthly.</summary>
    [JsonStringEnumMemberName("month")]
    Month,

    /// <summary>Yearly.</summary>
    [JsonStringEnumMemberName("year")]
    Year,
}
