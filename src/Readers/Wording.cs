using System.Globalization;

namespace NannyOrleans.Readers;

/// <summary>Numbers and lists as a sentence has them. Server, agent, pages and terminal all write them this way.</summary>
public static class Wording
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <summary>Such as <c>1,200</c>.</summary>
    public static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Such as <c>1 host</c> or <c>3 hosts</c>.</summary>
    /// <param name="number">How many.</param>
    /// <param name="one">The word for one.</param>
    /// <param name="many">The word for several, where that is more than an s.</param>
    public static string Count(long number, string one, string? many = null)
    {
        if (number is 1)
        {
            return $"1 {one}";
        }

        return $"{Number(number)} {many ?? $"{one}s"}";
    }

    /// <summary>The first few of a list, such as <c>a, b and 3 more</c>.</summary>
    public static string FirstOf<T>(IReadOnlyCollection<T> all, int most, string between = ", ") =>
        AndMore(string.Join(between, all.Take(most)), all.Count - most);

    /// <summary>Adds how many were left out, if any were.</summary>
    public static string AndMore(string named, int leftOut) => leftOut > 0 ? $"{named} and {Number(leftOut)} more" : named;

    /// <summary>The text as the beginning of a sentence.</summary>
    public static string Capital(string text) => text.Length is 0 ? text : char.ToUpperInvariant(text[0]) + text[1..];

    /// <summary>Bytes in binary units, such as <c>1.5 GiB</c>.</summary>
    public static string Bytes(double bytes)
    {
        var unit = 0;
        for (; bytes >= 1024 && unit < Units.Length - 1; unit++)
        {
            bytes /= 1024;
        }

        var format = unit is 0 || bytes >= 100 ? "0" : "0.0";
        return $"{bytes.ToString(format, CultureInfo.InvariantCulture)} {Units[unit]}";
    }

    /// <summary>A span of time in its two largest units, such as <c>3 min 20 s</c>.</summary>
    public static string Span(TimeSpan span) => span switch
    {
        { TotalSeconds: < 0 } => "0 s",
        { TotalMinutes: < 1 } => $"{(int)span.TotalSeconds} s",
        { TotalHours: < 1 } => $"{span.Minutes} min {span.Seconds} s",
        { TotalDays: < 1 } => $"{span.Hours} h {span.Minutes} min",
        _ => $"{(int)span.TotalDays} d {span.Hours} h",
    };
}
