namespace NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>What a source of updates is called and what it can do. Code outside this folder asks this, and never compares a name.</summary>
/// <param name="Name">Its name as it is stored and as the API spells it. The names of its items begin with it and a colon.</param>
/// <param name="Title">What it updates, inside a sentence, such as <c>Compose images</c>.</param>
/// <param name="ItemNoun">One of its items, such as <c>image</c>.</param>
public sealed record UpdateSourceKind(string Name, string Title, string ItemNoun)
{
    /// <summary>Its check box in the form of a schedule; null when the form does not offer it.</summary>
    public string? Label { get; init; }

    /// <summary>What is counted where it was found, such as <c>Compose project</c>; null when nobody is asked about it.</summary>
    public string? FoundNoun { get; init; }

    /// <summary>What people also type for it where they choose sources.</summary>
    public IReadOnlyList<string> OtherNames { get; init; } = [];

    /// <summary>What people also type before the colon of an item.</summary>
    public IReadOnlyList<string> OtherPrefixes { get; init; } = [];

    /// <summary>True when an item is <c>PROJECT/PART</c>, so that a project alone means all its parts.</summary>
    public bool HasProjects { get; init; }

    /// <summary>The facet of a machine that its updates count for.</summary>
    public UpdateSourceFacet Facet { get; init; }

    /// <summary>
    /// A condition in POSIX shell that holds on a machine with this source; null when no check looks for it. It is part of each script
    /// for packages, may use <c>has_program</c>, and must only look at files.
    /// </summary>
    public string? FoundBy { get; init; }

    /// <summary>True when a check of packages says which machines have it.</summary>
    public bool IsFoundByCheck => FoundBy is not null;

    /// <summary>True when the server checks it without being asked.</summary>
    public bool IsCheckedDaily { get; init; }

    /// <summary>True when its script can download without installing.</summary>
    public bool CanDownload { get; init; }

    /// <summary>True when its script can install in a copy of a container.</summary>
    public bool CanRehearse { get; init; }

    /// <summary>True when its script knows <c>NANNY_STAGE</c>, so that a protected update downloads before its snapshot.</summary>
    public bool HasStages { get; init; }

    /// <summary>True when its items are images. Their versions have no order, and an installation is held to the listed ones.</summary>
    public bool VersionsAreDigests { get; init; }

    /// <summary>True when its script reads manifests at registries, which an administrator can switch off.</summary>
    public bool AsksRegistries { get; init; }

    /// <summary>True when an installation runs unsigned code: a helper script, or the commands of the guest settings.</summary>
    public bool NeedsCommands { get; init; }

    /// <summary>True when nothing is installed without a snapshot or backup.</summary>
    public bool NeedsProtection => NeedsCommands;

    /// <summary>True when an installation also updates the items whose newest version is not known.</summary>
    public bool InstallsUnknownVersions { get; init; }

    /// <summary>True when its script marks security updates, and can install those alone.</summary>
    public bool HasSecurityUpdates { get; init; }

    /// <summary>True when its script finds what runs old code, and can restart those services.</summary>
    public bool RestartsServices { get; init; }

    /// <summary>True when its script lists all installed packages, which advisories are matched with.</summary>
    public bool ListsInstalledPackages { get; init; }

    /// <summary>Finds a source by its name. No name means packages. A name that no source has gets a kind that can do nothing.</summary>
    public static UpdateSourceKind Of(string? name)
    {
        name ??= SourceName.Packages;
        return UpdateSourceList.Find(name) ?? new(name, $"updates of source {name}", "update");
    }
}

/// <summary>The facet of a machine that a source's updates count for.</summary>
public enum UpdateSourceFacet
{
    /// <summary>No source has this name.</summary>
    None,

    /// <summary>The system's packages.</summary>
    Packages,

    /// <summary>Images and applications. A Proxmox VE host has none.</summary>
    Applications,

    /// <summary>The release of the distribution.</summary>
    Release,
}
