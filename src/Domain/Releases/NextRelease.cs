namespace NannyOrleans.Domain.Releases;

/// <summary>The release upgrades that can be done in a container. No release is skipped.</summary>
public static class NextRelease
{
    /// <summary>Names the release that follows, such as <c>Debian 13</c>; null when there is no upgrade from this one.</summary>
    /// <param name="release">The release now.</param>
    /// <param name="unfinished">The number of the release of an upgrade that has failed half way; null for none.</param>
    public static string? Of(ReleaseSupport? release, string? unfinished = null) => release?.Name switch
    {
        // os-release changes early in an upgrade. One that has failed after that is finished, and not followed by the next.
        { } name when name == $"Debian {unfinished}" => name,
        "Debian 11" => "Debian 12",
        "Debian 12" => "Debian 13",
        _ => null,
    };
}
