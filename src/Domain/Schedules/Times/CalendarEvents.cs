using System.Text.RegularExpressions;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The calendar events of Proxmox VE and systemd: <c>[WEEKDAYS] [[YEARS-]MONTHS-DAYS] [HOURS:MINUTES[:SECONDS]]</c>.</summary>
internal static partial class CalendarEvents
{
    private static readonly Field Year = new("year", RecurrencePattern.FirstYear, RecurrencePattern.LastYear);
    private static readonly Field Month = new("month", 1, 12);
    private static readonly Field Day = new("day", 1, 31);
    private static readonly Field DayFromEnd = new("day after '~'", 1, 28);
    private static readonly Field Hour = new("hour", 0, 23);
    private static readonly Field Minute = new("minute", 0, 59);
    private static readonly Field Second = new("second", 0, 59);

    /// <summary>Reads a text in lower case; null when it does not have the form of a calendar event.</summary>
    public static Reading<RecurrencePattern>? Read(string text)
    {
        if (Parts(text) is not (var weekdays, { } parts))
        {
            return null;
        }

        var time = parts.Groups["time"].Value;
        if ((LoneNumber(parts) ?? TwoTimes(time) ?? RangeOrDate(parts)) is { } doubt)
        {
            return Reading.Refused<RecurrencePattern>(doubt);
        }

        var rule = ReadDate(parts.Groups["date"].Value);
        var times = ReadTime(time);
        if ((rule.Problem ?? times.Problem) is { } problem)
        {
            return Reading.Refused<RecurrencePattern>(problem);
        }

        return Reading.Of(new RecurrencePattern([rule.Value with { Weekdays = weekdays }], times.Value));
    }

    /// <summary>Writes the meaning of a cron expression as a calendar event; null when there is no such event.</summary>
    public static string? Write(RecurrencePattern pattern)
    {
        if (pattern.Rules is not [{ Weeks: [], MovesToWeekday: false, Days: not [< -28] } rule])
        {
            return null;
        }

        var weekdays = string.Join(',', RecurrenceWords.Ranges(rule.Weekdays, day => CalendarNames.Weekday(day)[..3], ".."));
        var days = rule.Days is [< 0 and var fromEnd] ? $"~{-fromEnd:00}" : $"-{Written(rule.Days)}";
        var hours = Written(pattern.Times.Select(time => time.Hour));
        var minutes = Written(pattern.Times.Select(time => time.Minute));
        return $"{weekdays} *-{Written(rule.Months)}{days} {hours}:{minutes}".TrimStart();
    }

    private static string Written(IEnumerable<int> numbers)
    {
        int[] sorted = [.. numbers.Distinct().Order()];
        return sorted is [] ? "*" : string.Join(',', RecurrenceWords.Ranges(sorted, number => $"{number:00}", ".."));
    }

    private static (int[] Weekdays, Match? Parts) Parts(string text)
    {
        var written = text switch
        {
            "minutely" => "*:*",
            "hourly" => "*:00",
            "daily" => "00:00",
            "weekly" => "mon",
            "monthly" => "*-01",
            "quarterly" => "*-01,04,07,10-01",
            "semiannually" or "semi-annually" => "*-01,07-01",
            "yearly" or "annually" => "*-01-01",
            _ => text,
        };
        var parts = Event().Match(written);
        if (!parts.Success)
        {
            return ([], null);
        }

        var weekdays = new SortedSet<int>();
        foreach (var range in parts.Groups["weekdays"].Value.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))
        {
            var ends = range.Split(["..", "-"], StringSplitOptions.None).Select(CalendarNames.FindWeekday).ToArray();
            if (ends[0] is not { } first || ends[^1] is not { } last)
            {
                return ([], null);
            }

            weekdays.UnionWith(CalendarNames.Around(first, last, 7));
        }

        return ([.. weekdays], parts);
    }

    private static string? LoneNumber(Match parts)
    {
        var time = parts.Groups["time"];
        if (!time.Success || time.Value.AsSpan().ContainsAny(":*/"))
        {
            return null;
        }

        var days = parts.Value[..time.Index];
        var number = Reading.Quote(time.Value);
        if (Minute.Read(time.Value).Problem is not null)
        {
            return $"{number} is not a time. Write hours and minutes with a colon, such as '{days}03:00'.";
        }

        var asMinute = $"'{days}*:{(time.Length is 1 ? "0" : string.Empty)}{time}'";
        if (Hour.Read(time.Value).Problem is not null)
        {
            return $"{number} alone is a minute in Proxmox VE. For this minute of each hour write {asMinute}. "
                + $"For a time of day write it like '{days}03:00'.";
        }

        return $"{number} alone can be an hour, but in Proxmox VE it is a minute. For the hour write '{days}{time}:00'. "
            + $"For this minute of each hour write {asMinute}.";
    }

    // Both programs take "02:00,14:30" as hour 2, minutes 0 and 14, second 30.
    private static string? TwoTimes(string time)
    {
        if (!ListOfTimes().IsMatch(time))
        {
            return null;
        }

        return $"In a calendar event, {Reading.Quote(time)} is not a list of times: its commas are between minutes. "
            + "Write several times in words, such as 'Sunday at 02:00 and 14:30', or several hours, such as 'Sunday 02,14:00'.";
    }

    // "sat 1-7" is 7 January for both programs, and hardly for a person.
    private static string? RangeOrDate(Match parts)
    {
        var date = parts.Groups["date"].Value;
        var isFullForm = date.Length is 5 && parts.Groups["time"].Success;
        if (!parts.Groups["weekdays"].Success || isFullForm || !TwoNumbers().IsMatch(date))
        {
            return null;
        }

        return $"{Reading.Quote(date)} can be a date or a range. Write a date like 'Sat *-01-07 02:00', "
            + "days of the month like 'Sat *-*-1..7 02:00', and hours like 'Sat 1..7:00'.";
    }

    private static Reading<DayPattern> ReadDate(string date)
    {
        if (date is "")
        {
            return Reading.Of(new DayPattern());
        }

        var fields = date.Split('-', '~');
        var isFromEnd = date[^(fields[^1].Length + 1)] is '~';
        var years = Year.Read(fields.Length is 3 ? fields[0] : "*");
        var months = Month.Read(fields[^2]);
        var days = (isFromEnd ? DayFromEnd : Day).Read(fields[^1]);
        if ((years.Problem ?? months.Problem ?? days.Problem) is { } problem)
        {
            return Reading.Refused<DayPattern>($"{problem} Write a date as year-month-day, such as '*-12-24 03:00'.");
        }

        int[] counted = isFromEnd ? [.. days.Value.Select(day => -day).Order()] : days.Value;
        return Reading.Of(new DayPattern { Years = years.Value, Months = months.Value, Days = counted });
    }

    private static Reading<IEnumerable<TimeOnly>> ReadTime(string time)
    {
        string[] fields = time.Split(':') switch
        {
            [""] => ["0", "0", "0"],
            [var minute] => ["*", minute, "0"],
            [var hour, var minute] => [hour, minute, "0"],
            var all => all,
        };
        var hours = Hour.ReadAll(fields[0]);
        var minutes = Minute.ReadAll(fields[1]);
        var seconds = Second.ReadAll(NoFraction().Replace(fields[2], string.Empty));
        if ((hours.Problem ?? minutes.Problem ?? seconds.Problem) is { } problem)
        {
            return Reading.Refused<IEnumerable<TimeOnly>>($"{problem} Write a time like '03:00' or '*/6:00'. Midnight is '00:00'.");
        }

        if (seconds.Value is not [var second])
        {
            return Reading.Refused<IEnumerable<TimeOnly>>(RecurrenceReader.TooOften);
        }

        return Reading.Of(RecurrencePattern.TimesOf(hours.Value, minutes.Value, second));
    }

    [GeneratedRegex(
        @"\A(?!\z)((?<weekdays>[a-z]+((\.\.|-)[a-z]+)?(, ?[a-z]+((\.\.|-)[a-z]+)?)*),? ?)?"
        + @"((?<date>([0-9*][0-9*,./]*-)?[0-9*][0-9*,./]*[-~][0-9*][0-9*,./]*)( |\z))?"
        + @"(?<time>(?![0-9]+\.[0-9])[0-9*][0-9*,./]*(:[0-9*][0-9*,./]*){0,2})?\z")]
    private static partial Regex Event();

    [GeneratedRegex(@"\A(\*|(?<first>[0-9]{1,4})(\.\.(?<last>[0-9]{1,4}))?)(/(?<step>[0-9]{1,4}))?\z")]
    private static partial Regex Item();

    [GeneratedRegex(@"\A[0-9]{1,2}:[0-9]{2},([01]?[0-9]|2[0-3]):[0-9]{2}\z")]
    private static partial Regex ListOfTimes();

    [GeneratedRegex(@"\A[0-9]+-[0-9]+\z")]
    private static partial Regex TwoNumbers();

    [GeneratedRegex(@"(?<=\A[0-9]+)\.0+\z")]
    private static partial Regex NoFraction();

    /// <summary>One part of a date or time, with its values.</summary>
    private sealed record Field(string Name, int Least, int Most)
    {
        /// <summary>Reads its values in order; none for a star.</summary>
        public Reading<int[]> Read(string text) => text is "*" ? Reading.Of<int[]>([]) : ReadAll(text);

        /// <summary>Reads its values in order; all for a star.</summary>
        public Reading<int[]> ReadAll(string text)
        {
            var values = new SortedSet<int>();
            foreach (var part in text.Split(','))
            {
                var item = Item().Match(part);
                var first = CalendarNames.FindNumber(item.Groups["first"].Value);
                var last = CalendarNames.FindNumber(item.Groups["last"].Value);
                var step = CalendarNames.FindNumber(item.Groups["step"].Value);
                if (!item.Success || first < Least || first > Most || last > Most)
                {
                    return Reading.Refused<int[]>($"The {Name} must be a whole number from {Least} to {Most}, not {Reading.Quote(part)}.");
                }

                if (last < first)
                {
                    return Reading.Refused<int[]>($"The range {Reading.Quote(part)} runs backwards. Make two ranges of it, with a comma.");
                }

                if (step is 0 || step > Most)
                {
                    return Reading.Refused<int[]>($"The step in {Reading.Quote(part)} must be from 1 to {Most}.");
                }

                values.UnionWith(Values(first, last, step));
            }

            return Reading.Of<int[]>([.. values]);
        }

        private IEnumerable<int> Values(int? first, int? last, int? step)
        {
            if (first is { } only && last is null && step is null)
            {
                return [only];
            }

            var all = Enumerable.Range(Least, Most - Least + 1);

            // "~7/2" goes on towards the end of the month.
            if (this == DayFromEnd && first is not null && last is null)
            {
                return all.Where(value => value <= first && (first - value) % step is 0);
            }

            // Proxmox VE counts the years of "*/4" from 0.
            var start = first ?? (this == Year ? 0 : Least);
            return all.Where(value => value >= start && value <= (last ?? Most) && (value - start) % (step ?? 1) is 0);
        }
    }
}
