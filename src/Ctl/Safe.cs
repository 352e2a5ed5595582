using System.Globalization;
using System.Text;

namespace NannyOrleans.Ctl;

/// <summary>Words from elsewhere on a person's terminal: names and reasons may hold what a terminal would obey.</summary>
internal static class Safe
{
    /// <summary>The text on one line, its control characters (and those that turn the direction of writing) as <c>?</c>.</summary>
    public static string Line(string? text) =>
        string.Concat((text ?? "").EnumerateRunes().Select(rune => IsObeyed(rune) ? "?" : rune.ToString()));

    /// <summary>As <see cref="Line"/>, with its line breaks and tabs.</summary>
    public static string Text(string? text) => string.Concat((text ?? "").Replace("\r\n", "\n", StringComparison.Ordinal).EnumerateRunes()
        .Select(rune => rune.Value is not ('\n' or '\t') && IsObeyed(rune) ? "?" : rune.ToString()));

    private static bool IsObeyed(Rune rune) =>
        Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control
            or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
