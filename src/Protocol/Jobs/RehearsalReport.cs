using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>What an update did to a copy of its container.</summary>
/// <param name="Seconds">How long the installation took there, with the restart of a release upgrade.</param>
/// <param name="Failed">The probes that passed on the copy before the update, and fail after it.</param>
/// <param name="NotTried">The probes that say nothing, each with its reason: they failed on the copy before, or need a network.</param>
/// <param name="NewConfigFiles">New versions of configuration files that a person has changed.</param>
public sealed record RehearsalReport(
    int Seconds, IReadOnlyList<ProbeResult> Failed, IReadOnlyList<ProbeResult> NotTried, IReadOnlyList<string> NewConfigFiles)
{
    /// <summary>
    /// The beginning of the reason of a probe in <see cref="NotTried"/> that passes in the original. It is stored and read, so it must not
    /// change.
    /// </summary>
    public const string OnlyInOriginal = "it works in the original, but not on the copy";

    /// <summary>True when a service of the original did not work on the copy before the update, so that it could not get worse.</summary>
    public bool IsPartial() => NotTried.Any(probe => probe.Problem?.StartsWith(OnlyInOriginal, StringComparison.Ordinal) is true);
}
