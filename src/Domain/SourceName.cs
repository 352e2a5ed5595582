namespace NannyOrleans.Domain;

/// <summary>The names of sources that stored data gives a meaning of their own. All others are in <c>UpdateSourceKinds</c> alone.</summary>
public static class SourceName
{
    /// <summary>The system's package manager. It is meant wherever no source is named.</summary>
    public const string Packages = "packages";

    /// <summary>The next release of a container's distribution. No other update includes it.</summary>
    public const string Release = "release";

    /// <summary>True when an item is written as all sources but packages write theirs, such as <c>compose:nginx</c>.</summary>
    public static bool IsPrefixOf(string source, string? item) => item?.StartsWith($"{source}:", StringComparison.Ordinal) is true;
}
