using System.Text.RegularExpressions;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Reads a recurrence in English words: finds its times, and leaves the rest to <see cref="SentenceDays"/>.</summary>
internal static partial class SentenceTimes
{
    private const string OneTime = @"((12 )?(noon|midday|midnight)|[0-9]{1,2}([:.][0-9]{2}(:[0-9]{2})?)?( ?[ap]m| o.?clock)?)";
    private const string MonthAhead = "(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)";
    private const string NoOtherNumber =
        @"(?![\w:]|\.[0-9]|(?<!([:.][0-9]{2}|[a-z])) ((days?|weeks?|months?|of)\b|" + MonthAhead + "))";
    private const string AddTime = "Add a time, such as 'every Sunday at 02:00'.";

    /// <summary>Reads a text in lower case.</summary>
    public static Reading<RecurrencePattern> Read(string text)
    {
        if (EveryOther().IsMatch(text))
        {
            return Refused(
                "A rhythm such as every other week has no first day, so it can't be followed. Name the days, such as "
                + "'first and third Sunday at 02:00', 'second Sunday of the month at 02:00' or 'Monday and Thursday at 02:00'.");
        }

        if (OnlyOnce().IsMatch(text))
        {
            return Refused("For a single time, write its whole date as year-month-day, and then the time. Otherwise remove the word once.");
        }

        if (TimeRange().IsMatch(text))
        {
            return Refused("Give only the time at which it starts, such as 'Saturday at 22:00'. A window's length is a field of its own.");
        }

        var sentence = HalfOfDay().Replace(text, "$1m");
        sentence = NumberedDays().Replace(sentence, days => Digits().Replace(days.Groups["numbers"].Value, "$0th"));
        var rhythm = Rhythm().Match(sentence);
        if (rhythm.Success)
        {
            return WithRhythm(rhythm, sentence.Remove(rhythm.Index, rhythm.Length));
        }

        var lists = Times().Matches(sentence);
        if (lists.Count > 1)
        {
            return Refused(
                "It has times in more than one place. All its days have the same times, such as 'Saturday and Sunday at 02:00 and 14:30'. "
                + "For different times on different days, make an entry for each.");
        }

        var rest = lists is [var list] ? sentence.Remove(list.Index, list.Length).Insert(list.Index, " ") : sentence;
        var part = PartOfDay().Match(rest);
        var days = SentenceDays.Read(rest.Remove(part.Index, part.Length));
        if (days.Problem is { } problem)
        {
            return Refused(problem);
        }

        // "2.30" alone can be a date.
        if (lists is not [var found] || (rest is " " && BareNumbers().IsMatch(found.Value)))
        {
            return Refused($"It does not say at what time. {AddTime}");
        }

        return WithTimes(days.Value, [.. found.Groups["time"].Captures.Select(time => time.Value)], part);
    }

    private static Reading<RecurrencePattern> WithRhythm(Match rhythm, string rest)
    {
        var count = CalendarNames.FindNumber(rhythm.Groups["count"].Value) ?? 1;
        var unit = rhythm.Groups["unit"].Value[0];
        if (unit is 's')
        {
            return Refused(RecurrenceReader.TooOften);
        }

        var minutes = unit is 'h' ? count * 60 : count;
        if (minutes is 0 || 24 * 60 % minutes is not 0 || Times().IsMatch(rest) || PartOfDay().IsMatch(rest))
        {
            return Refused(
                "A rhythm starts at 00:00 and must divide the day evenly, such as 'every 6 hours'. "
                + "Otherwise name the times, such as 'every day at 03:00 and 15:00' or 'mon..fri 8..17:00'.");
        }

        var days = SentenceDays.Read(rest);
        if (days.Problem is { } problem)
        {
            return Refused(problem);
        }

        var times = Enumerable.Range(0, 24 * 60 / minutes).Select(index => TimeOnly.MinValue.AddMinutes(index * minutes));
        return Reading.Of(new RecurrencePattern(days.Value, times));
    }

    private static Reading<RecurrencePattern> WithTimes(DayPattern[] days, string[] texts, Match partOfDay)
    {
        var said = new List<SaidTime>();
        foreach (var text in texts)
        {
            if (SaidTime.Of(text) is not { } time)
            {
                return Refused($"{Reading.Quote(text)} is not a time of day. Write one from '00:00' to '23:59', or like '3:30 pm'.");
            }

            said.Add(time);
        }

        if (said.Exists(time => time.HasHalf) && said.Exists(time => time.IsOpen))
        {
            return Refused("Only some of its times have am or pm. Add it to each, such as 'every day at 2 am and 4 pm'.");
        }

        var part = partOfDay.Groups["part"].Value;
        var isDaily = days is [{ IsWeekly: true, Weekdays: [] }];
        var times = new List<TimeOnly>();
        foreach (var time in said)
        {
            var meant = time.In(part);

            // Earlier releases ran "every night at 11" at 11:00, and stored ones still do. One text must not have two meanings.
            if (meant is null || (part is "night" && isDaily && meant != time.Time))
            {
                var morning = new TimeOnly(time.Time.Hour % 12, time.Time.Minute, time.Time.Second);
                return Refused(
                    $"With the word {part}, it is not clear which time is meant. "
                    + $"Write {Cure(days, morning.AddHours(12))} or {Cure(days, morning)}.");
            }

            if (part is "night" && !isDaily && meant.Value.Hour < 12)
            {
                return Refused(
                    "A night has two dates, so it is not clear which day is meant. "
                    + $"Write {Cure(days, meant.Value)} or {Cure(days.Select(rule => rule.OneDayLater()), meant.Value)}.");
            }

            times.Add(meant.Value);
        }

        var pattern = new RecurrencePattern(days, times);
        var isTooOften = pattern.Times.Zip(pattern.Times.Skip(1)).Any(pair => pair.Second - pair.First < TimeSpan.FromMinutes(1));
        return isTooOften ? Refused(RecurrenceReader.TooOften) : Reading.Of(pattern);
    }

    private static string Cure(IEnumerable<DayPattern> days, TimeOnly time) => $"'{RecurrenceWords.Of(new(days, [time]))}'";

    private static Reading<RecurrencePattern> Refused(string problem) => Reading.Refused<RecurrencePattern>(problem);

    // "Every second Sunday" may mean every other one.
    [GeneratedRegex(
        @"\b(every other|alternat|bi-?(weekly|monthly)|fortnight|(every|each) ([2-9]|[1-9][0-9]|two|three|four) (day|night|week|month)"
        + @"|(every|each) ([2-9]|two|three|four) (mon|tue|wed|thu|fri|sat|sun|workday)"
        + @"|(every|each) (fifth|[0-9]?[02-9](st|nd|rd|th)|[1-3]1(st|th)) (day|night)\b(?! of| in|.*month)"
        + @"|(every|each) (second|third|fourth|2nd|3rd|4th) ((day|night|week|month)\b(?! of)|(?!and )[a-z]{3}(?!.*month)))")]
    private static partial Regex EveryOther();

    // "Once a week" is a rhythm. "Once on Sunday" is not.
    [GeneratedRegex(@"\bonce\b(?! (a|every|each|daily|nightly|weekly|monthly|hourly)\b)")]
    private static partial Regex OnlyOnce();

    [GeneratedRegex(@"([:.][0-9]{2}|[0-9] ?[ap]m|(at|from) [0-9]+) ?(-|to|until|till) ?[0-9]|\bbetween [0-9]")]
    private static partial Regex TimeRange();

    [GeneratedRegex(@"(?<=[0-9] ?)([ap])\.m\b\.?")]
    private static partial Regex HalfOfDay();

    // "Day 15" is a date. "Every day 15" and "plus three days 15" end with a time.
    [GeneratedRegex(@"(?<=(\A|\bon |, |\bmonthly |\bmonth ))days? (?<numbers>[0-9]{1,2}((, ?| and )[0-9]{1,2})*)(?![\w:.]| [ap]m)")]
    private static partial Regex NumberedDays();

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Digits();

    [GeneratedRegex(@"\A[0-9., ]+\z")]
    private static partial Regex BareNumbers();

    [GeneratedRegex(
        @"\b((?<unit>hourly)|(every|each) ((?<count>[0-9]{1,4}|one|two|three|four|five|six|eight|ten) ?)?"
        + @"(?<unit>hours?|hrs?|h|minutes?|mins?|seconds|second\z))\b")]
    private static partial Regex Rhythm();

    [GeneratedRegex(
        @"(\bat |@ ?)?(?<![\w:.]|(the|plus) |\+ ?|" + MonthAhead + "[a-z]* (?![0-9]+([:.]| ?[ap]m)))"
        + "(?<time>(?>" + OneTime + "))" + NoOtherNumber + "((,? and |, ?| & )(at )?(?<time>(?>" + OneTime + "))" + NoOtherNumber + ")*")]
    private static partial Regex Times();

    [GeneratedRegex(@"\b(in the |at )?(?<part>morning|afternoon|evening|night)(s|ly)?\b")]
    private static partial Regex PartOfDay();

    [GeneratedRegex(@"\A(?<hour>[0-9]+)([:.](?<minute>[0-9]+)(:(?<second>[0-9]+))?)? ?(?<half>[ap]m)?")]
    private static partial Regex Clock();

    /// <summary>A time as it was written.</summary>
    /// <param name="Time">The time by a clock of 24 hours.</param>
    /// <param name="HasHalf">True when it has am or pm.</param>
    /// <param name="IsOpen">True when it can also be twelve hours later, as "11" and "6:30" can, and "06:30" can't.</param>
    private sealed record SaidTime(TimeOnly Time, bool HasHalf, bool IsOpen)
    {
        public static SaidTime? Of(string text)
        {
            if (text.EndsWith("midnight", StringComparison.Ordinal))
            {
                return new(TimeOnly.MinValue, HasHalf: false, IsOpen: false);
            }

            if (text.EndsWith("noon", StringComparison.Ordinal) || text.EndsWith("midday", StringComparison.Ordinal))
            {
                return new(new(12, 0), HasHalf: false, IsOpen: false);
            }

            var clock = Clock().Match(text);
            var hour = Number("hour");
            var half = clock.Groups["half"].Value;
            var isOnDial = hour is >= 1 and <= 12;
            if (hour > 23 || Number("minute") > 59 || Number("second") > 59 || (half is not "" && !isOnDial))
            {
                return null;
            }

            if (half is not "")
            {
                hour = (hour % 12) + (half is "pm" ? 12 : 0);
            }

            return new(new(hour, Number("minute"), Number("second")), half is not "", half is "" && isOnDial && text[0] is not '0');

            int Number(string group) => CalendarNames.FindNumber(clock.Groups[group].Value) ?? 0;
        }

        /// <summary>The one reading of it that is in a part of the day; null when there is none, or there are two.</summary>
        public TimeOnly? In(string part)
        {
            if (part is "")
            {
                return Time;
            }

            if (part is "morning" && IsOpen && Time.Hour is 12)
            {
                return null;
            }

            TimeOnly[] readings = IsOpen ? [Time, Time.AddHours(12)] : [Time];
            TimeOnly[] fitting = [.. readings.Where(time => IsIn(part, time.Hour))];
            return fitting is [var only] ? only : null;
        }

        private static bool IsIn(string part, int hour) => part switch
        {
            "morning" => hour < 12,
            "afternoon" => hour is >= 12 and <= 18,
            "evening" => hour >= 16,
            _ => hour is >= 18 or <= 6,
        };
    }
}
