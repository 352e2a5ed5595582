using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>How a machine stands in one respect.</summary>
/// <param name="State">The answer.</param>
/// <param name="Code">Its cause, for programs, such as <c>pending</c>.</param>
/// <param name="Summary">The same in a few words, such as <c>3 services run old code</c>.</param>
/// <param name="Reason">Whole sentences with cause and cure; null where the summary says all.</param>
public sealed record Facet(FacetState State, string Code, string Summary, string? Reason = null)
{
    /// <summary>True when a person has something to do.</summary>
    [JsonIgnore]
    public bool NeedsWork => State is FacetState.NeedsWork or FacetState.Urgent;

    /// <summary>True when a reboot, or a restart of services, is what it needs.</summary>
    [JsonIgnore]
    public bool NeedsRestart => Code is FacetCode.RestartNeeded or FacetCode.OldCode;
}

/// <summary>The facets of one machine.</summary>
/// <param name="Packages">Whether it lacks updates.</param>
/// <param name="Restart">Whether what is installed also runs.</param>
/// <param name="Release">Whether its release still gets updates.</param>
public sealed record Facets(Facet Packages, Facet Restart, Facet Release)
{
    /// <summary>Whether its images and applications have newer versions.</summary>
    public Facet Applications { get; init => field = value ?? field; } = ApplicationVerdict.NotLookedFor;

    /// <summary>Whether it has vulnerabilities that can be closed.</summary>
    public Facet Vulnerabilities { get; init => field = value ?? field; } = VulnerabilityVerdict.Off;

    /// <summary>All of them with their names for a person, in the order in which they are shown.</summary>
    [JsonIgnore]
    public IReadOnlyList<(string Name, Facet Facet)> All =>
    [
        ("Packages", Packages), ("Applications", Applications), ("Vulnerabilities", Vulnerabilities), ("Restart", Restart),
        ("Release", Release),
    ];

    /// <summary>The worst of them. Where none applies, nothing says that the machine is fine.</summary>
    [JsonIgnore]
    public FacetState Verdict
    {
        get
        {
            var worst = Worst(Worst(Packages.State, Applications.State), Worst(Restart.State, Release.State));
            worst = Worst(worst, Vulnerabilities.State);
            return worst < FacetState.Fine ? FacetState.Unknown : worst;
        }
    }

    private static FacetState Worst(FacetState one, FacetState other) => one > other ? one : other;
}

/// <summary>The state of a facet, from the best to the worst. A verdict is one of the last four.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FacetState>))]
public enum FacetState
{
    /// <summary>The question does not arise for this machine.</summary>
    [JsonStringEnumMemberName("not-applicable")]
    NotApplicable,

    /// <summary>Nobody has switched the facet on.</summary>
    [JsonStringEnumMemberName("off")]
    Off,

    /// <summary>Nothing has to be done, as somebody has seen lately.</summary>
    [JsonStringEnumMemberName("fine")]
    Fine,

    /// <summary>Nobody can tell.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    /// <summary>Something has to be done.</summary>
    [JsonStringEnumMemberName("needs-work")]
    NeedsWork,

    /// <summary>That should not wait for the next run.</summary>
    [JsonStringEnumMemberName("urgent")]
    Urgent,
}

/// <summary>Spells states as the API does.</summary>
public static class FacetStates
{
    /// <summary>The word of a state; null for none.</summary>
    public static string? Spell(FacetState? state) => state switch
    {
        null => null,
        FacetState.NotApplicable => "not-applicable",
        FacetState.Off => "off",
        FacetState.Fine => "fine",
        FacetState.NeedsWork => "needs-work",
        FacetState.Urgent => "urgent",
        _ => "unknown",
    };

    /// <summary>Words a verdict or the state of a facet for people; null for a value that is no member.</summary>
    public static string? Word(this FacetState state) => state switch
    {
        FacetState.NotApplicable => "does not apply",
        FacetState.Off => "switched off",
        FacetState.Fine => "up to date",
        FacetState.Unknown => "not checked",
        FacetState.NeedsWork => "needs attention",
        FacetState.Urgent => "urgent",
        _ => null,
    };
}
