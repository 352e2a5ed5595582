namespace NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>The updates of the system's package manager.</summary>
public static class SystemPackages
{
    /// <summary>Its words, and what it can do.</summary>
    public static UpdateSourceKind Kind { get; } = new(SourceName.Packages, "packages", "package")
    {
        Label = "Packages",
        OtherNames = ["package"],
        Facet = UpdateSourceFacet.Packages,
        IsCheckedDaily = true,
        CanDownload = true,
        CanRehearse = true,
        HasSecurityUpdates = true,
        RestartsServices = true,
        ListsInstalledPackages = true,
    };
}
