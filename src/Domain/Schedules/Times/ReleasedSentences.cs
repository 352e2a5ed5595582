using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Reads words as release 990dc8d did, which passed over some of them. Stored schedules keep their times by it, so it must not change.
/// </summary>
internal static partial class ReleasedSentences
{
    private static readonly string[] Ordinals = ["first", "second", "third", "fourth", "last", "1st", "2nd", "3rd", "4th"];

    /// <summary>Reads a text; null for one that the release refused.</summary>
    public static RecurrencePattern? Parse(string text)
    {
        var words = Filler().Replace(text.ToLowerInvariant(), " ").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var sentence = Sentence().Match(string.Join(' ', words));
        if (!sentence.Success || EveryOther().IsMatch(text))
        {
            return null;
        }

        return TimeOf(sentence) is { } time && Days(sentence.Groups["days"].Value) is { } days ? new([days], [time]) : null;
    }

    private static TimeOnly? TimeOf(Match sentence)
    {
        var hour = CalendarNames.FindNumber(sentence.Groups["hour"].Value) ?? 0;
        var minute = CalendarNames.FindNumber(sentence.Groups["minute"].Value) ?? 0;
        var half = sentence.Groups["half"].Value;
        if (minute > 59 || hour > 23)
        {
            return null;
        }

        if (half is "")
        {
            return new TimeOnly(hour, minute);
        }

        if (hour is < 1 or > 12)
        {
            return null;
        }

        var firstHourOfHalf = half is "pm" ? 12 : 0;
        return new TimeOnly(firstHourOfHalf + (hour % 12), minute);
    }

    private static DayPattern? Days(string text) => text.Split(' ') switch
    {
        ["daily" or "day" or "night" or "nightly"] => new(),
        ["weekday" or "weekdays"] => new() { Weekdays = [1, 2, 3, 4, 5] },
        [var nth, var day] when Ordinals.Contains(nth) => Monthly(nth, day, 0),
        [var nth, var day, var plus, "day" or "days"] when Ordinals.Contains(nth) => Monthly(nth, day, CalendarNames.FindNumber(plus)),
        var days => Weekly(days),
    };

    private static DayPattern? Weekly(string[] days)
    {
        var wanted = days.Select(Weekday).ToArray();
        return wanted.Contains(null) ? null : new() { Weekdays = [.. wanted.OfType<int>().Distinct().Order()] };
    }

    private static DayPattern? Monthly(string nth, string weekday, int? plus)
    {
        if (Weekday(weekday) is not { } day || plus is null or > 27)
        {
            return null;
        }

        return new() { Weekdays = [day], Weeks = [CalendarNames.FindOrdinal(nth)!.Value], PlusDays = plus.Value };
    }

    private static int? Weekday(string word) => word is "weds" ? null : CalendarNames.FindWeekday(word);

    [GeneratedRegex(@"\b(of (the|a|each|every) month|every|each|the|on|at|and|plus)\b|[,+\s]")]
    private static partial Regex Filler();

    [GeneratedRegex("^(?<days>.+) (?<hour>[0-9]{1,2})([:.](?<minute>[0-9]{2}))? ?(?<half>am|pm)?$")]
    private static partial Regex Sentence();

    [GeneratedRegex(@"every\s+(second|third|fourth|[2-4][a-z]{2})\b(?!.*month)", RegexOptions.IgnoreCase)]
    private static partial Regex EveryOther();
}
