namespace NannyOrleans.Domain.Releases;

/// <summary>The release upgrades that can be done in a container. No release is skipped.</summary>
public static class NextRelease
{
    /// <summary>Names the release that follows, such as <c>Debian 13</c>; null when there is no upgrade from this one.</summary>
    public static string? Of(ReleaseSupport? release) => release?.Name switch
    {
        "Debian 11" => "Debian 12",
        "Debian 12" => "Debian 13",
        _ => null,
    };
}
