namespace NannyOrleans.Protocol.Jobs;

/// <summary>Something that stands in the way of a release upgrade or of a rehearsal.</summary>
/// <param name="Code">What it is, for programs, such as <c>nesting-missing</c>.</param>
/// <param name="Message">What is so, in plain words.</param>
/// <param name="Cure">What a person can do about it.</param>
/// <param name="Blocks">True when the upgrade is refused until it is cured; false for a warning.</param>
public sealed record Obstacle(string Code, string Message, string Cure, bool Blocks)
{
    /// <summary>No copy of the container can be made. It keeps a rehearsal from running, and never an upgrade.</summary>
    public const string NoCopy = "no-copy";

    /// <summary>The most in one list.</summary>
    public const int MaxCount = 50;
}
