using NannyOrleans.Domain.Releases;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// One release upgrade. Work that waits is pinned to its step, so a request for Debian 12 never installs Debian 13 in a container that
/// was upgraded meanwhile.
/// </summary>
/// <param name="To">The number of Debian's release after it, such as <c>13</c>.</param>
public sealed record ReleaseStep(string To)
{
    /// <summary>The one item of the source, as documents and holds name it.</summary>
    public const string Item = $"{SourceName.Release}:debian";

    private const string PinPrefix = $"{Item}=";

    /// <summary>The step as one of <see cref="PatchOptions.Versions"/>.</summary>
    public string Pin => PinPrefix + To;

    /// <summary>Finds the step that begins at a release; null when there is none.</summary>
    public static ReleaseStep? From(ReleaseSupport? release, string? unfinished = null) =>
        NextRelease.Of(release, unfinished) is { } next ? new(next.Split(' ')[^1]) : null;

    /// <summary>Finds the step that an order or operation is pinned to; null when it is pinned to none.</summary>
    public static ReleaseStep? PinnedIn(PatchOptions options) =>
        options.Versions?.FirstOrDefault(pin => pin.StartsWith(PinPrefix, StringComparison.Ordinal)) is { } pinned
            ? new(pinned[PinPrefix.Length..])
            : null;
}
