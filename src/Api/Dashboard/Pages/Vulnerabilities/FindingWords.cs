using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;

/// <summary>Words and addresses for vulnerabilities.</summary>
internal static class FindingWords
{
    /// <summary>The page on which advisories are switched on.</summary>
    public const string SettingsPage = "/settings/advisories";

    /// <summary>The chip of a vulnerability that is in CISA's list.</summary>
    public const string Exploited = "Known to be exploited";

    /// <summary>A number of vulnerabilities.</summary>
    public static string Count(int findings) => Show.Count(findings, "vulnerability", "vulnerabilities");

    /// <summary>The facet Vulnerabilities in a few words, for a line that does not name the facet. It is not fine.</summary>
    public static string CauseOf(Facet facet) => facet.Code switch
    {
        FacetCode.Exploited => "exploited vulnerability",
        FacetCode.Fixable => "vulnerabilities with a fix",
        FacetCode.OldCode => "vulnerable until a restart",
        FacetCode.NoUpdates => "software without updates",
        FacetCode.NotCovered => "vulnerabilities not covered",
        _ => "vulnerabilities not checked",
    };

    /// <summary>What an empty list of fixes says, where all machines are known.</summary>
    public static string NoneMissing(bool hasAccepted) =>
        hasAccepted ? "No known fix is missing, except for accepted risks." : "No known fix is missing.";

    /// <summary>The page of a number. Software that gets no more updates has no page of its own.</summary>
    public static string PageOf(string cve) => PageLinks.ToVulnerability(cve);

    /// <summary>The page of a machine.</summary>
    public static string PageOf(MachineName machine) => $"/agents/{Uri.EscapeDataString(machine.AgentId)}";

    /// <summary>The number in a text that was typed or pasted, also in an address; null without one.</summary>
    public static string? NumberIn(string? text) => CveNumbers.Read(text) is { Problem: null } number ? number.Value : null;

    /// <summary>True for a CVE number, and false for a distribution's own id.</summary>
    public static bool IsCve(string number) => number.StartsWith("CVE-", StringComparison.Ordinal);

    /// <summary>The worst of the distribution's words; null when it has none.</summary>
    public static string? WorstSeverity(IEnumerable<VulnerabilityName> findings) =>
        findings.Select(finding => finding.Severity).MaxBy(FindingMerging.Weight);

    /// <summary>The pages of others about a number: those of the distributions that have a feed here, and the CVE record.</summary>
    public static IEnumerable<(string Name, string Address)> TrackersOf(string cve, IReadOnlyList<string> feeds)
    {
        var number = Uri.EscapeDataString(cve);
        if (feeds.Contains(FeedName.Debian))
        {
            yield return ("Debian's tracker", $"https://security-tracker.debian.org/tracker/{number}");
        }

        if (!IsCve(cve))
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
}
