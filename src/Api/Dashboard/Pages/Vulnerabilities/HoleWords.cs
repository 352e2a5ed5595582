using System.Text.RegularExpressions;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;

/// <summary>Words and addresses for holes.</summary>
internal static partial class HoleWords
{
    /// <summary>The page on which advisories are switched on.</summary>
    public const string SettingsPage = "/settings/advisories";

    /// <summary>The chip of a hole that is in CISA's list.</summary>
    public const string Exploited = "Known to be exploited";

    // The distributions' words, the worst first.
    private static readonly string[] Severities = ["critical", "high", "important", "medium", "moderate", "low", "negligible"];

    /// <summary>A number of holes.</summary>
    public static string Count(int holes) => Show.Count(holes, "vulnerability", "vulnerabilities");

    /// <summary>The page of a number.</summary>
    public static string PageOf(string cve) => $"/vulnerabilities/{Uri.EscapeDataString(cve)}";

    /// <summary>The page of a machine.</summary>
    public static string PageOf(MachineName machine) => $"/agents/{Uri.EscapeDataString(machine.AgentId)}";

    /// <summary>The CVE number in a text that was typed or pasted, also in an address; null without one.</summary>
    public static string? NumberIn(string? text) =>
        Number().Match(text ?? string.Empty) is { Success: true } found ? $"CVE-{found.Groups[1]}-{found.Groups[2]}" : null;

    /// <summary>The worst of the distribution's words; null when it has none.</summary>
    public static string? WorstSeverity(IEnumerable<HoleName> holes) =>
        holes.Select(hole => hole.Severity).OfType<string>().MinBy(word => (uint)Array.IndexOf(Severities, word));

    /// <summary>The pages of others about a number: those of the distributions that have a feed here, and the CVE record.</summary>
    public static IEnumerable<(string Name, string Address)> TrackersOf(string cve, IReadOnlyList<string> feeds)
    {
        var number = Uri.EscapeDataString(cve);
        if (feeds.Contains(FeedName.Debian))
        {
            yield return ("Debian's tracker", $"https://security-tracker.debian.org/tracker/{number}");
        }

        if (NumberIn(cve) != cve)
        {
            yield break;
        }

        if (feeds.Contains(FeedName.Ubuntu))
        {
            yield return ("Ubuntu's tracker", $"https://ubuntu.com/security/{number}");
        }

        if (feeds.Any(feed => feed.StartsWith("alpine-", StringComparison.Ordinal)))
        {
            yield return ("Alpine's tracker", $"https://security.alpinelinux.org/vuln/{number}");
        }

        yield return ("CVE record", $"https://www.cve.org/CVERecord?id={number}");
    }

    // Text that is copied from an article often has other dashes.
    [GeneratedRegex(@"(?:CVE[\p{Pd}_ ]*|^\s*)([0-9]{4})[\p{Pd}_ ]([0-9]{4,19})(?![0-9])", RegexOptions.IgnoreCase)]
    private static partial Regex Number();
}
