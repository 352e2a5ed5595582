namespace NannyOrleans.Protocol.Jobs;

/// <summary>Puts the scripts of this release together from their files. The server and the agent both have those.</summary>
public static class ScriptParts
{
    private static readonly string[] OfPackages =
    [
        "common.sh", "services.sh", "service-kinds.sh", "running-jobs.sh", "stopped-services.sh", "edited-units.sh", "package-list.sh",
        "downloads.sh", "held-versions.sh",
    ];

    private static readonly string[] OfReverts =
    [
        "repair-services.sh", "written-files.sh", "external-data.sh", "locate-data.sh", "survey-data.sh", "save-packages.sh",
        "revert-packages.sh",
    ];

    /// <summary>True for the file that a script is named after.</summary>
    public static bool IsScript(string file) => file.EndsWith("-update.sh", StringComparison.Ordinal);

    /// <summary>Makes a script. Its last part runs it, so all functions stand before that.</summary>
    /// <param name="name">The script.</param>
    /// <param name="read">Reads a file.</param>
    /// <param name="findSources">The function that takes the place of the empty one in <c>common.sh</c>.</param>
    public static byte[] Join(string name, Func<string, byte[]> read, byte[] findSources)
    {
        var parts = PartsOf(name);
        using var script = new MemoryStream();
        foreach (var part in parts[..^1])
        {
            script.Write(read(part));
        }

        script.Write(findSources);
        script.Write(read(parts[^1]));
        return script.ToArray();
    }

    // The files that together are one script.
    private static string[] PartsOf(string name) => name switch
    {
        "apt-update.sh" =>
        [
            .. OfPackages, .. OfReverts, "apt-revert.sh",
            "apt-commands.sh", "apt-sources.sh", "apt-install.sh", "apt-security.sh", "apt-removals.sh", "apt-passwords.sh",
            "apt-holds.sh", "apt-list.sh", "apt-debian-fixes.sh", name,
        ],
        "release-update.sh" =>
        [
            "common.sh", "helper-script.sh", "apt-commands.sh", "apt-install.sh", "apt-removals.sh", "release-document.sh",
            "release-sources.sh", "release-lists.sh", "release-keys.sh", "release-plan.sh", "release-traps.sh", "release-install.sh", name,
        ],
        "dnf-update.sh" or "zypper-update.sh" => [.. OfPackages, .. OfReverts, "rpm.sh", "rpm-revert.sh", name],
        "pacman-update.sh" => [.. OfPackages, .. OfReverts, name],
        "compose-update.sh" =>
        [
            "common.sh", "applications.sh", "registry.sh", "image-tags.sh", "image-downloads.sh", "written-files.sh", "image-reverts.sh",
            "stored-files.sh", "image-files.sh", "external-data.sh", "compose-containers.sh", "compose-files.sh", "compose-jobs.sh",
            "compose-addresses.sh", "compose-projects.sh", "compose-install.sh", name,
        ],
        "podman-update.sh" =>
        [
            "common.sh", "applications.sh", "registry.sh", "image-tags.sh", "image-downloads.sh", "written-files.sh", "image-reverts.sh",
            "stored-files.sh", "image-files.sh", "external-data.sh", name,
        ],
        "application-update.sh" =>
        [
            "common.sh", "applications.sh", "stopped-services.sh", "helper-script.sh", "helper-sources.sh", "helper-states.sh",
            "helper-advisories.sh", name,
        ],
        _ => [.. OfPackages, name],
    };
}
