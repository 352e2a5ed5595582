using System.Globalization;
using System.Text.RegularExpressions;
using Cronos;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Cron expressions of five fields, and their macros.</summary>
internal static partial class CronExpressions
{
    /// <summary>Reads a text in lower case; null when it does not have the form of a cron expression.</summary>
    public static Reading<RecurrencePattern>? Read(string text)
    {
        if (!Start().IsMatch(text))
        {
            return null;
        }

        var fields = Name().Replace(text, name => Shortened(name.Value)).Split(' ');
        var isMacro = text[0] is '@';
        if (!isMacro && fields.Length is not 5)
        {
            return Reading.Refused<RecurrencePattern>(
                $"A cron expression has five fields, and this has {fields.Length}. "
                + "Write minute, hour, day, month and weekday, without seconds, year or command, such as '0 2 * * 0'.");
        }

        if (Parse(string.Join(' ', fields)) is not { } pattern)
        {
            return Reading.Refused<RecurrencePattern>(
                "This cron expression can't be read. Write minute (0-59), hour (0-23), day (1-31), month (1-12) and weekday (0-7), "
                + "such as '0 2 * * 0', or a macro such as '@daily'.");
        }

        if (!isMacro && IsCondition(fields[2]) && IsCondition(fields[4]) && !IsWeekOfMonth(pattern.Rules[0]))
        {
            return Reading.Refused<RecurrencePattern>(DayAndWeekday([.. fields.Select(field => field.ToUpperInvariant())], pattern));
        }

        return Reading.Of(pattern);
    }

    /// <summary>Reads an expression as Cronos does; null for any other text.</summary>
    public static RecurrencePattern? Parse(string text)
    {
        // Cronos also knows a macro for every second, and "H", which needs a seed.
        if (NotTaken().IsMatch(text) || !CronExpression.TryParse(text.Trim(), out var cron))
        {
            return null;
        }

        return PatternOf(cron, isInterval: Interval().IsMatch(text));
    }

    private static RecurrencePattern PatternOf(CronExpression cron, bool isInterval)
    {
        // Cronos writes each field as a star or a list of numbers, with its marks L, W and #.
        var fields = cron.ToString().Split(' ')[^5..];
        var day = fields[2].TrimEnd('W');
        var weekday = fields[4].TrimEnd('L').Split('#');
        int[] days = day[0] is 'L' ? [DayPattern.Last - Numbers(day[1..].TrimStart('-')).FirstOrDefault()] : Numbers(day);
        var rule = new DayPattern
        {
            Months = Numbers(fields[3]),
            Days = days,
            MovesToWeekday = fields[2].EndsWith('W'),
            Weekdays = [.. Numbers(weekday[0]).Select(number => number is 0 ? 7 : number).Distinct().Order()],
            Weeks = fields[4].EndsWith('L') ? [DayPattern.Last] : Numbers(weekday.ElementAtOrDefault(1) ?? "*"),
        };
        var minutes = fields[0] is "*" ? Enumerable.Range(0, 60) : Numbers(fields[0]);
        var hours = fields[1] is "*" ? Enumerable.Range(0, 24) : Numbers(fields[1]);
        return new([rule], RecurrencePattern.TimesOf(hours, minutes)) { RepeatsWithClock = isInterval };
    }

    private static int[] Numbers(string list) =>
        list is "*" or "" ? [] : [.. list.Split(',').Select(number => int.Parse(number, CultureInfo.InvariantCulture))];

    private static bool IsCondition(string field) => field is not ("*" or "?" or "*/1");

    private static bool IsWeekOfMonth(DayPattern rule) => rule is { Weeks: [] } && rule.InWeeks().Weeks is not [];

    private static string Shortened(string name) =>
        (CalendarNames.FindWeekday(name) ?? CalendarNames.FindMonth(name)) is null ? name : name[..3];

    private static string DayAndWeekday(string[] fields, RecurrencePattern both)
    {
        var rule = both.Rules[0];
        DayPattern[] apart = [rule with { Weekdays = [], Weeks = [] }, rule with { Days = [], MovesToWeekday = false }];
        var either = new RecurrencePattern(apart, both.Times);
        var time = $"{fields[0]} {fields[1]}";
        List<string> sentences = ["It names both a day of the month and a weekday, and programs do not agree on what that means."];
        if (RecurrenceReader.InReadableWords(either) is { } words)
        {
            sentences.Add($"To run on each of these days, as crontab does, write '{words}'.");
        }
        else
        {
            sentences.Add(
                $"To run on each of these days, as crontab does, make one entry with '{time} {fields[2]} {fields[3]} *' "
                + $"and another with '{time} * {fields[3]} {fields[4]}'.");
        }

        if (RecurrenceReader.Rewritten(both) is { } onlyBoth)
        {
            sentences.Add($"To run only when both match, write '{onlyBoth}'.");
        }

        var weekday = rule.Weekdays is [var only] ? only : 6;
        var week = rule.Days is [> 0 and <= 21 and var first, ..] ? (first + 6) / 7 : DayPattern.Last;
        var nth = new RecurrencePattern([new() { Months = rule.Months, Weekdays = [weekday], Weeks = [week] }], both.Times);
        var nthCron = $"'{time} * {fields[3]} {weekday % 7}{(week is DayPattern.Last ? "L" : $"#{week}")}'";
        var nthWords = RecurrenceReader.InReadableWords(nth);
        sentences.Add($"For one weekday a month, write it like {(nthWords is null ? nthCron : $"'{nthWords}' or {nthCron}")}.");
        return string.Join(' ', sentences);
    }

    [GeneratedRegex(@"\A(@|[0-9*?h][0-9*?,/-]* [0-9*?h][0-9*?,/-]* [0-9*?l][0-9*?lw,/-]* \S)")]
    private static partial Regex Start();

    // As in cron itself, these go on through an hour that a clock change repeats.
    [GeneratedRegex(@"\A\s*(@hourly|@every_minute|(\S+\s+)?\S*[*?/-])", RegexOptions.IgnoreCase)]
    private static partial Regex Interval();

    [GeneratedRegex("(?<![a-z@_])[a-z]{4,}")]
    private static partial Regex Name();

    [GeneratedRegex(@"second|(?<![a-z@])h|^\s*$", RegexOptions.IgnoreCase)]
    private static partial Regex NotTaken();
}
