namespace NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>The images of Podman's units that have its auto-update label: <c>podman:UNIT/CONTAINER</c>.</summary>
public static class PodmanImages
{
    /// <summary>Its name.</summary>
    public const string Name = "podman";

    /// <summary>Its words, and what it can do.</summary>
    public static UpdateSourceKind Kind { get; } = new(Name, "Podman images", "image")
    {
        Label = "Podman images",
        FoundNoun = "Podman unit",
        HasProjects = true,
        Facet = UpdateSourceFacet.Applications,
        FoundBy = "has_program podman",
        IsCheckedDaily = true,
        CanDownload = true,
        HasStages = true,
        VersionsAreDigests = true,
        AsksRegistries = true,
    };
}
