using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Says in whole sentences what closes some vulnerabilities.</summary>
internal static class FindingCures
{
    private const int MostNames = 3;

    /// <summary>For vulnerabilities that all have a fix.</summary>
    public static string OfFixes(IReadOnlyList<Finding> findings)
    {
        var leftovers = OfLeftovers(findings);
        var others = findings.Where(finding => finding.State is not FindingState.LeftOver).ToArray();
        if (others is [] && leftovers is not null)
        {
            return leftovers;
        }

        var cure = others.All(finding => finding.State is FindingState.OldCode)
            ? "The fix is installed, and outdated libraries are still in use. Restart the services, or the machine."
            : "Install the fix.";
        return leftovers is null ? cure : $"{cure} {leftovers}";
    }

    /// <summary>For those in packages of an earlier release; null when there are none, or all are accepted.</summary>
    public static string? OfLeftovers(IEnumerable<Finding> findings)
    {
        var open = findings.Where(finding => finding is { LeftOverFrom: not null, Accepted: null }).ToArray();
        if (open is [])
        {
            return null;
        }

        string[] sources = [.. open.Select(finding => finding.Source).Distinct()];
        var releases = string.Join(" or ", open.Select(finding => finding.LeftOverFrom).Distinct());
        return sources is [var only]
            ? $"{only} is from {releases} and gets no updates. Remove or replace it."
            : $"{Wording.FirstOf(sources, MostNames)} are from {releases} and get no updates. Remove or replace them.";
    }
}
