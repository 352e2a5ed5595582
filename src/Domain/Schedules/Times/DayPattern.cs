namespace NannyOrleans.Domain.Schedules;

/// <summary>Days that meet all of some conditions. Each list is in order, and an empty one is no condition.</summary>
internal sealed record DayPattern
{
    /// <summary>In <see cref="Days"/> and <see cref="Weeks"/>, the last one of a month.</summary>
    public const int Last = -1;

    /// <summary>The years.</summary>
    public int[] Years { get; init; } = [];

    /// <summary>The months, 1 to 12.</summary>
    public int[] Months { get; init; } = [];

    /// <summary>The days of the month. Negative ones count from its end, and come last.</summary>
    public int[] Days { get; init; } = [];

    /// <summary>True when its one day moves to the nearest Monday to Friday of the same month.</summary>
    public bool MovesToWeekday { get; init; }

    /// <summary>The weekdays: 1 is Monday and 7 is Sunday.</summary>
    public int[] Weekdays { get; init; } = [];

    /// <summary>Which of these weekdays in a month: 1 to 5, or <see cref="Last"/>.</summary>
    public int[] Weeks { get; init; } = [];

    /// <summary>The days that are added to each day that meets the conditions.</summary>
    public int PlusDays { get; init; }

    /// <summary>True when each week has the same days.</summary>
    public bool IsWeekly => this is { Years: [], Months: [], Days: [], Weeks: [], PlusDays: 0 };

    /// <summary>True for one of its days.</summary>
    public bool Has(DateOnly day)
    {
        var date = day.AddDays(-PlusDays);
        if (!Allows(Years, date.Year) || !Allows(Months, date.Month) || !Allows(Weekdays, CalendarNames.NumberOf(date.DayOfWeek)))
        {
            return false;
        }

        var length = DateTime.DaysInMonth(date.Year, date.Month);
        var isLastWeek = date.Day + 7 > length;
        if (!Allows(Weeks, (date.Day + 6) / 7) && !(isLastWeek && Weeks.Contains(Last)))
        {
            return false;
        }

        if (MovesToWeekday)
        {
            return date.Day == NearestWeekday(date, length);
        }

        return Allows(Days, date.Day) || Days.Contains(date.Day - length - 1);
    }

    /// <summary>The same days, with "a Saturday of the days 1 to 7" as "the first Saturday".</summary>
    public DayPattern InWeeks()
    {
        if (this is not { Weekdays: [_], Weeks: [], Days: [_, ..], MovesToWeekday: false })
        {
            return this;
        }

        int[] weeks = [.. ((int[])[1, 2, 3, 4, Last]).Where(week => DaysOfWeek(week).All(Days.Contains))];
        return weeks.Length * 7 == Days.Length ? this with { Days = [], Weeks = weeks } : this;
    }

    /// <summary>The days after its days.</summary>
    public DayPattern OneDayLater()
    {
        if (!IsWeekly)
        {
            return this with { PlusDays = PlusDays + 1 };
        }

        return this with { Weekdays = [.. Weekdays.Select(day => (day % 7) + 1).Order()] };
    }

    private static IEnumerable<int> DaysOfWeek(int week) => Enumerable.Range(week is Last ? -7 : (week * 7) - 6, 7);

    private static bool Allows(int[] values, int value) => values is [] || values.Contains(value);

    private int? NearestWeekday(DateOnly month, int length)
    {
        var day = Days[0] > 0 ? Days[0] : length + Days[0] + 1;
        if (day < 1 || day > length)
        {
            return null;
        }

        return new DateOnly(month.Year, month.Month, day).DayOfWeek switch
        {
            DayOfWeek.Saturday => day is 1 ? 3 : day - 1,
            DayOfWeek.Sunday => day == length ? day - 2 : day + 1,
            _ => day,
        };
    }
}
