using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Readers;

/// <summary>Says back what was understood. The readers take these words again, with the same meaning.</summary>
public static partial class TimeWords
{
    /// <summary>Writes a moment with weekday and zone: <c>Mon 1 Feb 2027, 04:00 (Europe/Berlin)</c>.</summary>
    public static string Moment(DateTimeOffset at, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(at, zone);

        // In the hour that a clock change repeats, only the offset tells which one is meant.
        var name = zone.IsAmbiguousTime(at) ? Zones.OfOffset(local.Offset).Id : zone.Id;
        return $"{local.ToString("ddd d MMM yyyy, HH:mm", CultureInfo.InvariantCulture)} ({name})";
    }

    /// <summary>Rewrites the UTC times in one of the server's sentences, such as <c>2027-01-05 03:00:00Z</c>.</summary>
    public static string ReplaceUniversal(string text, Func<DateTimeOffset, string> write) => UniversalTime().Replace(
        text, found => Moments.ReadDate($"{found.Groups[1]}Z", TimeZoneInfo.Utc) is { Problem: null } at ? write(at.Value) : found.Value);

    /// <summary>Writes an end for a list: its last day, with the time unless the whole day is included.</summary>
    public static string End(DateTimeOffset end, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(end, zone);
        var isWholeDay = local is { Hour: 23, Minute: 59 };
        return local.ToString(isWholeDay ? "d MMM yyyy" : "d MMM yyyy HH:mm", CultureInfo.InvariantCulture);
    }

    /// <summary>Writes a length of time to the second: <c>1 day 12 hours</c>.</summary>
    public static string Length(TimeSpan length)
    {
        (int Count, string Unit)[] parts = [(length.Days, "day"), (length.Hours, "hour"), (length.Minutes, "minute"), (length.Seconds, "second")];
        string[] words = [.. parts.Where(part => part.Count is not 0).Select(part => Wording.Count(part.Count, part.Unit))];
        return words is [] ? "0 seconds" : string.Join(' ', words);
    }

    [GeneratedRegex("([0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}:[0-9]{2})(?:Z| UTC)")]
    private static partial Regex UniversalTime();
}
