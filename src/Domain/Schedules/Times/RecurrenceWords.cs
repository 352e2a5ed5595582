using System.Globalization;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Puts the meaning of a recurrence into words.</summary>
internal static class RecurrenceWords
{
    private const int MostTimesListed = 6;

    /// <summary>Such as "every Monday to Friday at 21:00".</summary>
    public static string Of(RecurrencePattern pattern)
    {
        // Weekly days come first: release 990dc8d read "the 1st of the month and every Sunday" as the first Sunday.
        var rules = pattern.Rules.OrderBy(rule => rule is not { Days: [], Weeks: [] });
        var days = string.Join(" and ", rules.Select(rule => Days(rule.InWeeks())));
        var times = Times(pattern.Times);
        var hasClause = days.Contains(" if ", StringComparison.Ordinal) || times.StartsWith("every", StringComparison.Ordinal);
        return hasClause ? $"{days}, {times}" : $"{days} {times}";
    }

    /// <summary>Such as "03:00", with seconds where there are any.</summary>
    public static string Clock(TimeOnly time) => time.ToString(time.Second is 0 ? "HH:mm" : "HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Gathers numbers that follow each other into ranges, where there are three or more.</summary>
    public static IEnumerable<string> Ranges(int[] numbers, Func<int, string> nameOf, string between)
    {
        for (var index = 0; index < numbers.Length; index++)
        {
            var end = index;
            while (end + 1 < numbers.Length && numbers[end + 1] == numbers[end] + 1)
            {
                end++;
            }

            if (end - index < 2)
            {
                yield return nameOf(numbers[index]);
                continue;
            }

            yield return $"{nameOf(numbers[index])}{between}{nameOf(numbers[end])}";
            index = end;
        }
    }

    private static string Days(DayPattern rule)
    {
        var months = rule.Months is [] or { Length: 12 } ? null : Listed(rule.Months, CalendarNames.Month);
        var years = rule.Years is [] ? string.Empty : $" in {Years(rule.Years)}";
        var weekdays = rule.Weekdays is [] or { Length: 7 } ? "day" : Listed(rule.Weekdays, CalendarNames.Weekday);
        var weeks = Joined(rule.Weeks.Select(CalendarNames.Week));
        var plus = rule.PlusDays is 0 ? string.Empty : $" plus {Wording.Count(rule.PlusDays, "day")}";
        if (rule is { Days: [], Weeks: [] })
        {
            return months is null ? $"every {weekdays}{years}{plus}" : $"every {weekdays} in {months}{years}{plus}";
        }

        var ofMonths = $"of {months ?? "the month"}{years}{plus}";
        if (rule.Days is [])
        {
            var each = rule.Weekdays.DefaultIfEmpty().Select(day => $"{weeks} {(day is 0 ? "seven days" : CalendarNames.Weekday(day))}");
            return $"{string.Join(" and ", each)} {ofMonths}";
        }

        var dates = $"{DaysOfMonth(rule)} {ofMonths}";
        if (weekdays is "day" && weeks is "")
        {
            return dates;
        }

        var which = weeks is "" ? "a" : $"the {weeks}";
        return $"{dates}, only if that is {which} {weekdays.Replace(" and ", " or ", StringComparison.Ordinal)}";
    }

    private static string DaysOfMonth(DayPattern rule)
    {
        var days = Listed(rule.Days, DayOfMonth);
        if (rule.Days[^1] < 0)
        {
            days += " day";
        }

        return rule switch
        {
            { MovesToWeekday: false } => $"the {days}",
            { Days: [1] } => "the first weekday",
            { Days: [DayPattern.Last] } => "the last weekday",
            _ => $"the weekday nearest to the {days}",
        };
    }

    private static string DayOfMonth(int day) => day switch
    {
        DayPattern.Last => "last",
        < 0 => $"{CalendarNames.Ordinal(-day)} last",
        _ => CalendarNames.Ordinal(day),
    };

    private static string Years(int[] years)
    {
        if (years.Length > 3 && StepOf(years) is > 1 and var step)
        {
            return $"every {CalendarNames.Ordinal(step)} year from {years[0]} to {years[^1]}";
        }

        return Listed(years, year => $"{year}");
    }

    private static string Times(TimeOnly[] times)
    {
        if (times.Length <= MostTimesListed)
        {
            return $"at {Joined(times.Select(Clock))}";
        }

        int[] minutesOfDay = [.. times.Select(time => (time.Hour * 60) + time.Minute)];
        int[] hours = [.. times.Select(time => time.Hour).Distinct()];
        int[] minutes = [.. times.Select(time => time.Minute).Distinct().Order()];
        var second = times[0].Second;
        var haveOneSecond = times.All(time => time.Second == second);
        if (haveOneSecond && StepOf(minutesOfDay) is { } step)
        {
            var rhythm = step switch
            {
                1 => "minute",
                60 => "hour",
                _ when step % 60 is 0 => $"{step / 60} hours",
                _ => $"{step} minutes",
            };
            var isWholeDay = times[0] == TimeOnly.MinValue && times.Length * step is 24 * 60;
            return isWholeDay ? $"every {rhythm}" : $"every {rhythm} from {Clock(times[0])} to {Clock(times[^1])}";
        }

        if (!haveOneSecond || minutes is [_] || hours.Length * minutes.Length != times.Length)
        {
            return $"at {Joined(times.Select(Clock))}";
        }

        var ofHours = hours.Length is 24 ? "each hour" : $"hour {Listed(hours, hour => $"{hour}")}";
        var atSecond = second is 0 ? string.Empty : $"second {second} of ";
        return $"at {atSecond}minute {Listed(minutes, minute => $"{minute}")} of {ofHours}";
    }

    private static int? StepOf(int[] numbers)
    {
        int[] steps = [.. numbers.Zip(numbers.Skip(1), (earlier, later) => later - earlier).Distinct()];
        return steps is [var only] ? only : null;
    }

    private static string Listed(int[] numbers, Func<int, string> nameOf) => Joined(Ranges(numbers, nameOf, " to "));

    private static string Joined(IEnumerable<string> parts)
    {
        string[] all = [.. parts];
        return all.Length < 2 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }
}
