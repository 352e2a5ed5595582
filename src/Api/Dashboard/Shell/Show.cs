using System.Globalization;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>Figures and texts for people. What is not known is a word, never a number.</summary>
internal static class Show
{
    /// <summary>What stands where nothing is known.</summary>
    public const string Unknown = "unknown";

    /// <summary>A number; unknown where there is none.</summary>
    public static string Number(long? number) => number is { } known ? Wording.Number(known) : Unknown;

    /// <summary>A number and what it counts.</summary>
    public static string Count(long number, string one, string? many = null) => Wording.Count(number, one, many);

    /// <summary>Bytes in binary units.</summary>
    public static string Bytes(double? bytes) => bytes is { } known ? Wording.Bytes(known) : Unknown;

    /// <summary>A version, with a digest cut to its first digits.</summary>
    public static string Version(string? version) => version is null ? "–" : Line(Domain.Digests.Shorten(version), 120);

    /// <summary>Bytes a second.</summary>
    public static string Rate(double? bytes) => bytes is null ? Unknown : $"{Bytes(bytes)}/s";

    /// <summary>Percent, 0 to 100.</summary>
    public static string Percent(double? percent) => percent is { } known ? $"{known.ToString("0", CultureInfo.InvariantCulture)} %" : Unknown;

    /// <summary>A span of time in its two largest units.</summary>
    public static string Span(TimeSpan? span) => span is { } known ? Wording.Span(known) : Unknown;

    /// <summary>How long ago a moment was, or how soon it comes; its day where that is a week or more.</summary>
    /// <param name="at">The moment.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="zone">Where the reader is.</param>
    public static string Ago(DateTimeOffset at, DateTimeOffset now, TimeZoneInfo zone)
    {
        var span = (now - at).Duration();
        if (span.TotalDays >= 7)
        {
            return LocalTime.Day(at, zone);
        }

        if (span.TotalMinutes < 1)
        {
            return at > now ? "in a moment" : "just now";
        }

        var words = span.TotalHours < 1
            ? $"{(int)span.TotalMinutes} min"
            : span.TotalDays < 1 ? $"{(int)span.TotalHours} h" : Count((int)span.TotalDays, "day");
        return at > now ? $"in {words}" : $"{words} ago";
    }

    /// <summary>A text on one line, harmless whatever is in it, and no longer than people read.</summary>
    public static string Line(string? text, int most = 500) => PrintableText.Line(text, most);
}
