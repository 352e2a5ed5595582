using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>What a release upgrade would do, or has done: the member <c>release</c> of its script's document.</summary>
/// <param name="From">The release before, such as <c>12</c>.</param>
/// <param name="To">The next release, such as <c>13</c>.</param>
public sealed record ReleaseFindings(string From, string To)
{
    /// <summary>The packages that get another version, and the new ones.</summary>
    public IReadOnlyList<PackageChange> Packages { get; init; } = [];

    /// <summary>The installed packages that stay as they are, since they are held.</summary>
    public IReadOnlyList<string> Held { get; init; } = [];

    /// <summary>The bytes to download; null when not known.</summary>
    public long? DownloadBytes { get; init; }

    /// <summary>The bytes that must be free, the download included; null when not known.</summary>
    public long? NeededBytes { get; init; }

    /// <summary>The bytes that are free; null when not known.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>What stands in the way inside the container.</summary>
    public IReadOnlyList<Obstacle> Obstacles { get; init; } = [];

    /// <summary>Counts the obstacles that keep the upgrade from running. The others are warnings.</summary>
    public int Blockers() => Obstacles.Count(obstacle => obstacle.Blocks);
}
