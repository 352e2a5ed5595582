namespace NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>Applications that a command or a helper script updates: <c>application:NAME</c>.</summary>
public static class CommandApplications
{
    /// <summary>Its name.</summary>
    public const string Name = "application";

    /// <summary>Its words, and what it can do.</summary>
    public static UpdateSourceKind Kind { get; } = new(Name, "applications", "application")
    {
        Label = "Applications with an update command",
        FoundNoun = "helper script",
        OtherPrefixes = ["applications"],
        Facet = UpdateSourceFacet.Applications,

        // Newer helper scripts have a variable in their address.
        FoundBy = "[ -f /usr/bin/update ] "
            + "&& head -c 8192 /usr/bin/update 2>/dev/null | LC_ALL=C grep -Eq '/(ct|tools/addon)/[A-Za-z0-9._${}-]+[.]sh'",
        IsCheckedDaily = true,
        NeedsCommands = true,
        InstallsUnknownVersions = true,
    };
}
