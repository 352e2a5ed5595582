using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Readers;

/// <summary>Reads the number of a vulnerability as people type and paste it.</summary>
public static partial class CveNumbers
{
    /// <summary>The beginning of the id under which the risk of software without updates is accepted.</summary>
    public const string NoUpdates = "NO-UPDATES-";

    private const int LongestText = 2000;
    private const string Cure = "Write it like CVE-2024-3094.";

    /// <summary>
    /// Gives the number in upper case. It may be without <c>CVE-</c>, have blanks or other dashes, or be part of an address. The ids of
    /// distributions, such as <c>TEMP-0841856-B18BAF</c> and <c>XSA-458</c>, are numbers too.
    /// </summary>
    public static Reading<string> Read(string? typed)
    {
        if (typed?.Length > LongestText)
        {
            return Reading.Refused<string>($"It is too long for the number of a vulnerability. {Cure}");
        }

        var plain = Reading.Plain(WithoutHidden(Uri.UnescapeDataString(typed ?? string.Empty)));
        if (plain.Length is 0)
        {
            return Reading.Refused<string>($"The number of the vulnerability is missing. {Cure}");
        }

        var text = string.Concat(plain.Select(letter => char.IsAsciiLetterLower(letter) ? char.ToUpperInvariant(letter) : letter));
        var numbers = NumberInText().Matches(text).Select(NumberOf).Distinct().ToArray();
        if (numbers.Length > 1)
        {
            return Reading.Refused<string>($"{Reading.Quote(plain)} has several numbers. Give one at a time.");
        }

        if (numbers is [var number])
        {
            return Reading.Of(number);
        }

        var last = LastPart(text).Trim(' ', '.', ',', ';', ':', '(', ')', '[', ']', '<', '>', '`');
        if (BareNumber().Match(last) is { Success: true } bare)
        {
            return Reading.Of(NumberOf(bare));
        }

        if (OtherId().IsMatch(last))
        {
            return Reading.Of(last);
        }

        return Reading.Refused<string>($"{Reading.Quote(plain)} is not the number of a vulnerability. {Cure}");
    }

    private static string NumberOf(Match found) => $"CVE-{found.Groups["year"].Value}-{found.Groups["serial"].Value}";

    // Web pages break long numbers with soft hyphens and joiners, which are copied too.
    private static string WithoutHidden(string text) =>
        string.Concat(text.Where(letter => char.GetUnicodeCategory(letter) is not UnicodeCategory.Format));

    private static string LastPart(string text) =>
        text.Contains("://", StringComparison.Ordinal) ? text.Split('?', '#')[0].TrimEnd('/').Split('/')[^1] : text;

    // A letter after the digits is a typing error, such as O for 0. Without it the digits would be another number.
    [GeneratedRegex("CVE[ _:-]*(?<year>(19|20)[0-9]{2})[ _-]*(?<serial>[0-9]{4,19})(?![0-9A-Z])")]
    private static partial Regex NumberInText();

    [GeneratedRegex(@"\A(?<year>(19|20)[0-9]{2})[ _-]+(?<serial>[0-9]{4,19})\z")]
    private static partial Regex BareNumber();

    [GeneratedRegex(@"\A(?!CVE)(?=.{4,64}\z)(?=.*[0-9]|GHSA-|NO-UPDATES-)[A-Z][A-Z0-9]+(-[A-Z0-9][A-Z0-9:._]*)+\z")]
    private static partial Regex OtherId();
}
