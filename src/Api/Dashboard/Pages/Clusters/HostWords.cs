using NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>How a host stands, where its cluster lists it: it may have no agent.</summary>
internal static class HostWords
{
    /// <summary>Its verdict; not checked without one.</summary>
    public static FacetState VerdictOf(NodeView host) => host.MachineStatus?.Facets.Verdict ?? FacetState.Unknown;

    /// <summary>The cause of that, in a few words.</summary>
    public static string CauseOf(NodeView host)
    {
        if (host.MachineStatus?.Facets is not { } facets)
        {
            return host.Agent is null ? "it has no agent" : "it has not reported yet";
        }

        var others = facets.All.Skip(1).Where(named => named.Facet.State > FacetState.Fine).Select(WordsOf);
        return string.Join(" · ", others.Prepend(facets.Packages.Summary));
    }

    private static string WordsOf((string Name, Facet Facet) named) => named switch
    {
        { Name: nameof(Facets.Vulnerabilities) } => FindingWords.CauseOf(named.Facet),
        { Facet.NeedsWork: true } => named.Facet.Summary,
        _ => $"{named.Name.ToLowerInvariant()} not checked",
    };
}
