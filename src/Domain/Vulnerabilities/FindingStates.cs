namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The states of a finding as pages and the terminal say them.</summary>
public static class FindingStates
{
    /// <summary>The words in place of "no fix yet" where only a subscription has one.</summary>
    public const string NeedsPro = "fix needs Ubuntu Pro";

    /// <summary>True when a fix exists, and is not installed.</summary>
    public static bool LacksFix(this FindingState state) => state is FindingState.Fixable or FindingState.Held or FindingState.LeftOver;

    /// <summary>Words a state for people; null for a value that is no member.</summary>
    public static string? Word(this FindingState state) => state switch
    {
        FindingState.Fixable => "fix available",
        FindingState.Held => "held",
        FindingState.LeftOver => "left over",
        FindingState.OldCode => "outdated libraries are in use",
        FindingState.NoFix => "no fix yet",
        FindingState.Unknown => "not known",
        FindingState.NotCovered => "not covered",
        FindingState.NotAffected => "not affected",
        _ => null,
    };
}
