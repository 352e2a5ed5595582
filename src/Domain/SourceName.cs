namespace NannyOrleans.Domain;

/// <summary>The names of the sources of updates, as they are stored and as the API spells them.</summary>
public static class SourceName
{
    /// <summary>The system's package manager. It is meant wherever no source is named.</summary>
    public const string Packages = "packages";

    /// <summary>The images of Docker Compose's projects.</summary>
    public const string Compose = "compose";

    /// <summary>The images of Podman's units.</summary>
    public const string Podman = "podman";

    /// <summary>Applications that a command or a helper script updates.</summary>
    public const string Application = "application";

    /// <summary>The next release of a container's distribution. No other update includes it.</summary>
    public const string Release = "release";

    /// <summary>True for the sources whose versions are digests of images.</summary>
    public static bool IsOfImages(string source) => source is Compose or Podman;

    /// <summary>True when an item is written as all sources but packages write theirs, such as <c>compose:nginx</c>.</summary>
    public static bool IsPrefixOf(string source, string? item) => item?.StartsWith($"{source}:", StringComparison.Ordinal) is true;
}
