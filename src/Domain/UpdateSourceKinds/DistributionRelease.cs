namespace NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>The next release of a container's distribution. Only a person asks for it.</summary>
public static class DistributionRelease
{
    /// <summary>Its words, and what it can do.</summary>
    public static UpdateSourceKind Kind { get; } = new(SourceName.Release, "release upgrades", "package")
    {
        Facet = UpdateSourceFacet.Release,
        CanRehearse = true,
        HasStages = true,
    };
}
