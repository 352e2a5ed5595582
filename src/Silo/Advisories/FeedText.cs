using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace NannyOrleans.Silo.Advisories;

/// <summary>What a feed's texts must look like. They are a stranger's: names are checked, and sentences are made short and plain.</summary>
internal static partial class FeedText
{
    /// <summary>The most characters of a summary.</summary>
    public const int LongestSummary = 300;

    /// <summary>The most characters of a note.</summary>
    public const int LongestNote = 200;

    /// <summary>Whether it is a CVE number.</summary>
    public static bool IsCve(ReadOnlySpan<char> text) => Cve().IsMatch(text);

    /// <summary>Whether it is a CVE number or an id like <c>TEMP-0000000-A1B2C3</c> or <c>XSA-400</c>.</summary>
    public static bool IsId(ReadOnlySpan<char> text) => text.Length <= 64 && Id().IsMatch(text);

    /// <summary>Whether it is the name of a package.</summary>
    public static bool IsPackage(ReadOnlySpan<char> text) => Package().IsMatch(text);

    /// <summary>Whether it is a version.</summary>
    public static bool IsVersion(ReadOnlySpan<char> text) => Version().IsMatch(text);

    /// <summary>Whether it is one word in lower case, such as a codename or a severity.</summary>
    public static bool IsWord(ReadOnlySpan<char> text) => Word().IsMatch(text);

    /// <summary>A moment in ISO 8601, in UTC unless it says otherwise; null when it is none.</summary>
    public static DateTimeOffset? Moment(string? text)
    {
        const DateTimeStyles InUtc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        var beginsWithYear = text is [>= '1' and <= '9', _, _, _, '-' or '.', _, _, _, _, _, ..]; // a time alone would be today's
        return beginsWithYear && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, InUtc, out var moment) ? moment : null;
    }

    /// <summary>A text on one line, without control characters, and shortened with an ellipsis; null when nothing is left.</summary>
    public static string? Line(string? text, int longest)
    {
        var line = new StringBuilder(Math.Min(text?.Length ?? 0, longest + 2));
        var followsBlank = false;
        foreach (var character in text.AsSpan())
        {
            if (char.IsWhiteSpace(character) || char.IsControl(character))
            {
                followsBlank = line.Length > 0;
            }
            else if (char.GetUnicodeCategory(character) is not UnicodeCategory.Format)
            {
                line.Append(' ', followsBlank ? 1 : 0).Append(character);
                followsBlank = false;
            }

            if (line.Length > longest)
            {
                line.Length = char.IsHighSurrogate(line[longest - 2]) ? longest - 2 : longest - 1;
                return line.Append('…').ToString();
            }
        }

        return line.Length > 0 ? line.ToString() : null;
    }

    [GeneratedRegex(@"\ACVE-[0-9]{4}-[0-9]{4,19}\z")]
    private static partial Regex Cve();

    [GeneratedRegex(@"\A[A-Z][A-Z0-9]*(-[A-Z0-9.]+)+\z")]
    private static partial Regex Id();

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9+._-]{0,127}\z")]
    private static partial Regex Package();

    [GeneratedRegex(@"\A[0-9][A-Za-z0-9+.:~_-]{0,127}\z")]
    private static partial Regex Version();

    [GeneratedRegex(@"\A[a-z]{1,32}\z")]
    private static partial Regex Word();
}
