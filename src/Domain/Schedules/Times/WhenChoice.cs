using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The times of a schedule as the choices of its form have them.</summary>
/// <param name="Every"><c>day</c>, <c>week</c> or <c>month</c>.</param>
/// <param name="Nth">Of a month, which of its weekdays, such as <c>first</c>.</param>
/// <param name="Day">The weekday.</param>
/// <param name="At">The time of day.</param>
public sealed partial record WhenChoice(string Every, string Nth, DayOfWeek Day, TimeOnly At)
{
    /// <summary>What a new schedule begins with.</summary>
    public static readonly WhenChoice Usual = new("week", "first", DayOfWeek.Sunday, new(3, 0));

    /// <summary>The options of a weekday field, from Monday.</summary>
    public static readonly IReadOnlyList<(string, string)> Days =
        [.. Enumerable.Range(1, 7).Select(number => $"{(DayOfWeek)(number % 7)}").Select(day => (day, day))];

    /// <summary>The time of day, such as <c>03:00</c>.</summary>
    public string Time => At.ToString("HH:mm", CultureInfo.InvariantCulture);

    /// <summary>The choices as the API takes them.</summary>
    public string Text => Every switch
    {
        "day" => $"daily at {Time}",
        "week" => $"every {Day} at {Time}",
        _ => $"{Nth} {Day} at {Time}",
    };

    /// <summary>Reads a schedule's <c>when</c>; null for one that the choices can't express.</summary>
    public static WhenChoice? Of(string? when)
    {
        var match = Form().Match(when?.Trim() ?? string.Empty);
        var time = match.Groups["time"].Value;
        if (!match.Success || !TimeOnly.TryParseExact(time, "H:mm", CultureInfo.InvariantCulture, default, out var at))
        {
            return null;
        }

        if (!match.Groups["day"].Success)
        {
            return Usual with { Every = "day", At = at };
        }

        var weekly = Usual with { Day = Enum.Parse<DayOfWeek>(match.Groups["day"].Value, ignoreCase: true), At = at };
        if (match.Groups["nth"].Success)
        {
            return weekly with { Every = "month", Nth = match.Groups["nth"].Value.ToLowerInvariant() };
        }

        return weekly;
    }

    /// <summary>Reads any form of a recurrence, such as a cron expression; null unless the choices mean the same.</summary>
    public static WhenChoice? Interpret(string when) =>
        Of(Recurrence.Parse(when, TimeZoneInfo.Utc)?.Words.Replace(" of the month", null, StringComparison.Ordinal));

    /// <summary>Moves a daily or weekly time by less than a day, across midnight if necessary.</summary>
    public WhenChoice Add(TimeSpan offset)
    {
        var time = At.Add(offset, out var days);
        return Every is "day" ? this with { At = time } : this with { At = time, Day = (DayOfWeek)(((int)Day + days + 7) % 7) };
    }

    /// <summary>Returns the same time of day on every day.</summary>
    public WhenChoice ToDaily() => Usual with { Every = "day", At = At };

    [GeneratedRegex(
        @"\A(daily|every day|(every |(?<nth>first|second|third|fourth|last) )?(?<day>(mon|tues|wednes|thurs|fri|satur|sun)day))"
            + @" (at )?(?<time>[0-9]{1,2}:[0-9]{2})\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Form();
}
