using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>The colour, the icon and the word of each state.</summary>
internal static class Moods
{
    /// <summary>The class that sets a state's four colours; see <c>tokens.css</c>.</summary>
    public static string ClassOf(Mood mood) => mood switch
    {
        Mood.Good => "fine",
        Mood.Busy => "running",
        Mood.Warning => "work",
        Mood.Bad => "urgent",
        _ => "none",
    };

    public static Glyph GlyphOf(Mood mood) => mood switch
    {
        Mood.Good => Glyph.Fine,
        Mood.Busy => Glyph.Running,
        Mood.Waiting => Glyph.Waiting,
        Mood.Warning => Glyph.NeedsWork,
        Mood.Bad => Glyph.Urgent,
        Mood.Neutral => Glyph.Neutral,
        _ => Glyph.Unknown,
    };

    /// <summary>How a verdict or the state of a facet is meant.</summary>
    public static Mood Of(FacetState? state) => state switch
    {
        FacetState.Fine => Mood.Good,
        FacetState.NeedsWork => Mood.Warning,
        FacetState.Urgent => Mood.Bad,
        FacetState.NotApplicable or FacetState.Off => Mood.Neutral,
        _ => Mood.Unknown,
    };

    /// <summary>The facets that are shown of a machine. That advisories are off is said in words, and is no mark.</summary>
    public static IReadOnlyList<(string Name, Facet Facet)> Shown(Facets facets) =>
        [.. facets.All.Where(named => named.Name is not nameof(Facets.Vulnerabilities) || IsJudged(named.Facet))];

    /// <summary>The state of a facet, as a person reads it.</summary>
    public static string WordOf(Facet facet) => IsNotCovered(facet) ? "Unsupported" : WordOf(facet.State);

    /// <summary>True for a facet that nothing can be known of from here.</summary>
    public static bool IsNotCovered(Facet facet) =>
        facet is { Code: FacetCode.NotCovered, State: FacetState.Unknown or FacetState.NotApplicable };

    /// <summary>How an alert is meant. One that has ended or is muted asks for nothing.</summary>
    public static Mood Of(Alert alert) => alert switch
    {
        { EndedAt: not null } or { Muted: not null } or { IsInformation: true } => Mood.Neutral,
        { Severity: AlertLevel.Warning } => Mood.Warning,
        _ => Mood.Bad,
    };

    /// <summary>A verdict or the state of a facet, as a person reads it.</summary>
    public static string WordOf(FacetState? state) => Wording.Capital((state ?? FacetState.Unknown).Word()!);

    private static bool IsJudged(Facet facet) => facet.State is not (FacetState.Off or FacetState.NotApplicable);
}
