using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.Ctl.Listings;

/// <summary>Times as people read and type them.</summary>
internal static partial class Times
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeOnly LastSecond = new(23, 59, 59);

    /// <summary>The moment that a field of the API names; null when it names none.</summary>
    public static DateTimeOffset? Read(JsonNode? value) =>
        value is JsonValue text && text.TryGetValue<string>(out var said)
            && DateTimeOffset.TryParse(said, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;

    /// <summary>Such as <c>12 min ago</c> or <c>in 3 days</c>; a date for what is further away than two months.</summary>
    public static string Relative(DateTimeOffset at, DateTimeOffset now)
    {
        // What is typed as 7d is seen a moment later, and is still "in 7 days".
        var (span, past) = at <= now ? (now - at, true) : (at - now + TimeSpan.FromMinutes(1), false);
        if (span.TotalMinutes < 1)
        {
            return "just now";
        }

        if (span > 60 * Day)
        {
            return Exact(at, TimeForm.Day);
        }

        var length = span switch
        {
            { TotalHours: < 1 } => $"{(int)span.TotalMinutes} min",
            { TotalDays: < 1 } => $"{(int)span.TotalHours} h",
            { TotalDays: < 2 } => "1 day",
            _ => $"{(int)span.TotalDays} days",
        };
        return past ? $"{length} ago" : $"in {length}";
    }

    /// <summary>The time where the reader is.</summary>
    public static string Exact(DateTimeOffset at, TimeForm form) =>
        at.ToLocalTime().ToString(form is TimeForm.Day ? "yyyy-MM-dd" : "yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    /// <summary>The moment that somebody has typed: a date, a time, or how long from now, such as <c>7d</c>.</summary>
    /// <param name="text">What was typed.</param>
    /// <param name="now">The clock.</param>
    /// <param name="back">Whether a length of time goes back from now.</param>
    public static DateTimeOffset? Typed(string text, DateTimeOffset now, bool back = false)
    {
        if (Length().Match(text) is { Success: true } length
            && int.TryParse(length.Groups["number"].ValueSpan, CultureInfo.InvariantCulture, out var number) && number <= 10_000)
        {
            var span = number * (length.Groups["unit"].Value switch { "m" => TimeSpan.FromMinutes(1), "h" => TimeSpan.FromHours(1), "d" => Day, _ => 7 * Day });
            return back ? now - span : now + span;
        }

        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var at) ? at : null;
    }

    /// <summary>The end that somebody has typed. A day alone is the last day: its last second is the end.</summary>
    public static DateTimeOffset? TypedEnd(string text, DateTimeOffset now)
    {
        if (DateOnly.TryParseExact(text, ["yyyy-M-d", "d MMM yyyy", "d MMMM yyyy"], CultureInfo.InvariantCulture, default, out var day))
        {
            return day.Year is > 1 and < 9999 ? EndOf(day) : null;
        }

        var year = now.ToLocalTime().Year;
        if (DateOnly.TryParseExact($"{text} {year}", ["d MMM yyyy", "d MMMM yyyy"], CultureInfo.InvariantCulture, default, out day))
        {
            return EndOf(day) > now ? EndOf(day) : EndOf(day.AddYears(1));
        }

        return Typed(text, now);

        static DateTimeOffset EndOf(DateOnly last) => new(last.ToDateTime(LastSecond, DateTimeKind.Local));
    }

    /// <summary>An end as a person reads it: the last day, with the time unless the whole day is meant.</summary>
    public static string End(DateTimeOffset end)
    {
        var local = end.ToLocalTime();
        var isWholeDay = TimeOnly.FromTimeSpan(local.TimeOfDay) >= LastSecond;
        return local.ToString(isWholeDay ? "d MMM yyyy" : "d MMM yyyy HH:mm", CultureInfo.InvariantCulture);
    }

    /// <summary>A moment as the API takes it.</summary>
    public static string ForServer(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    /// <summary>The failure for an option whose value is no time.</summary>
    public static CtlFailure Wrong(string option, string? text) =>
        CtlFailure.Usage($"{option}: '{text}' is not a time. It can be {Typable}.");

    /// <summary>What can be typed, for help and errors.</summary>
    public const string Typable = "a date such as 2026-12-31, a time such as 2026-12-31T04:00, or a length of time such as 12h, 7d or 2w";

    [GeneratedRegex(@"^(?<number>\d{1,5})(?<unit>[mhdw])$")]
    private static partial Regex Length();
}
