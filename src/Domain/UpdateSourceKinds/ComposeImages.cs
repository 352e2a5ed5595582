namespace NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>The images of Docker Compose's projects: <c>compose:PROJECT/SERVICE</c>.</summary>
public static class ComposeImages
{
    /// <summary>Its name.</summary>
    public const string Name = "compose";

    /// <summary>Its words, and what it can do.</summary>
    public static UpdateSourceKind Kind { get; } = new(Name, "Compose images", "image")
    {
        Label = "Docker Compose images",
        FoundNoun = "Compose project",
        OtherNames = ["docker", "docker-compose"],
        OtherPrefixes = ["docker"],
        HasProjects = true,
        Facet = UpdateSourceFacet.Applications,

        // Docker's client alone is no engine. The snap has both, and shows only the client.
        FoundBy = "has_program dockerd || [ -L /snap/bin/docker ] || [ -L /var/lib/snapd/snap/bin/docker ]",
        IsCheckedDaily = true,
        CanDownload = true,
        HasStages = true,
        VersionsAreDigests = true,
        AsksRegistries = true,
    };
}
