namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The states of a finding as pages and the terminal say them.</summary>
public static class FindingStates
{
    /// <summary>Words a state for people; null for a value that is no member.</summary>
    public static string? Word(this FindingState state) => state switch
    {
        FindingState.Fixable => "fix available",
        FindingState.Held => "held",
        FindingState.OldCode => "old code runs",
        FindingState.NoFix => "no fix yet",
        FindingState.Unknown => "not known",
        FindingState.NotCovered => "not covered",
        FindingState.NotAffected => "not affected",
        _ => null,
    };
}
