using System.Globalization;
using System.Text.RegularExpressions;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Http;

/// <summary>Times as a person puts them into a field, by the clock on the wall, and as they are in addresses and for the API, in UTC.</summary>
internal static partial class LocalTime
{
    private const string Field = "yyyy-MM-dd'T'HH:mm";
    private const string DayForm = "d MMM yyyy";

    /// <summary>What a field holds, as UTC; null when that is nothing or no time.</summary>
    public static string? ToUtc(string? local, TimeZoneInfo zone) => ForApi(Moments.ReadDate(local, zone));

    /// <summary>The same for an end: a day alone is included.</summary>
    public static string? EndToUtc(string? local, TimeZoneInfo zone) => ForApi(Moments.ReadDate(local, zone, MomentRole.End));

    /// <summary>The moment that stands in an address; null when that is nothing or no time.</summary>
    public static DateTimeOffset? OfAddress(string? utc) =>
        Moments.ReadDate(utc, TimeZoneInfo.Utc) is { Problem: null } time ? time.Value : null;

    /// <summary>What stands in an address, for a field; null when that is nothing or no time.</summary>
    public static string? FromUtc(string? utc, TimeZoneInfo zone) => OfAddress(utc) is { } time ? Write(time, zone) : null;

    /// <summary>A moment, for a field.</summary>
    public static string Write(DateTimeOffset at, TimeZoneInfo zone) => TimeZoneInfo.ConvertTime(at, zone).ToString(Field, CultureInfo.InvariantCulture);

    /// <summary>What a field holds, as the API takes times; what is none stays as it is, and the API says what is wrong with it.</summary>
    public static string Read(string text, TimeZoneInfo zone) => ToUtc(text, zone) ?? text;

    /// <summary>A moment as pages show it: <c>Tue 29 Dec 2026, 04:54</c>.</summary>
    public static string Moment(DateTimeOffset at, TimeZoneInfo? zone) =>
        TimeZoneInfo.ConvertTime(at, zone ?? TimeZoneInfo.Utc).ToString($"ddd {DayForm}, HH:mm", CultureInfo.InvariantCulture);

    /// <summary>The same to the second, for a log.</summary>
    public static string Second(DateTimeOffset at, TimeZoneInfo? zone) => $"{Moment(at, zone)}:{at.Second:00}";

    /// <summary>A day as pages show it: <c>29 Dec 2026</c>.</summary>
    public static string Day(DateOnly day) => day.ToString(DayForm, CultureInfo.InvariantCulture);

    /// <summary>The day of a moment.</summary>
    public static string Day(DateTimeOffset at, TimeZoneInfo? zone) =>
        Day(DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(at, zone ?? TimeZoneInfo.Utc).DateTime));

    /// <summary>Gives the UTC times and the days in a message the form of pages.</summary>
    public static string InText(string text, TimeZoneInfo zone)
    {
        var local = TimeWords.ReplaceUniversal(text, at => Moment(at, zone));
        return NamedDay().Replace(
            local, found => DateOnly.TryParse(found.Value, CultureInfo.InvariantCulture, out var day) ? Day(day) : found.Value);
    }

    private static string? ForApi(Reading<DateTimeOffset> time) =>
        time.Problem is null ? time.Value.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) : null;

    // A version or a tag may look like a day, so the word before it must fit.
    [GeneratedRegex(@"(?<=\b(?:on|until|is from) )[0-9]{4}-[0-9]{2}-[0-9]{2}(?=$|[.,]( |$))")]
    private static partial Regex NamedDay();
}
