using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Listings;

/// <summary>Times as people read them.</summary>
internal static class Times
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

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

    /// <summary>The day, or the time with its zone, where the reader is. All commands write a time this way.</summary>
    public static string Exact(DateTimeOffset at, TimeForm form) =>
        form is TimeForm.Day
            ? at.ToLocalTime().ToString("d MMM yyyy", CultureInfo.InvariantCulture)
            : TimeWords.Moment(at, Zones.Local());

    /// <summary>An end as a person reads it: the last day, with the time unless the whole day is meant.</summary>
    public static string End(DateTimeOffset end) =>
        Exact(end, end.ToLocalTime() is { Hour: 23, Minute: 59 } ? TimeForm.Day : TimeForm.Minute);

    /// <summary>A moment as the API takes it.</summary>
    public static string ForServer(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
}
