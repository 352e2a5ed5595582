namespace NannyOrleans.Scripts.Tests;

/// <summary>The scripts as they are sent: the common parts, and then the one that knows a package manager.</summary>
internal static class CatalogueScript
{
    private static readonly string Directory = Path.Combine(AppContext.BaseDirectory, "Scripts");

    private static readonly string[] OtherSources = ["application", "compose", "podman", "release"];

    private static readonly string[] ReleaseParts =
    [
        "common", "helper-script", "apt-commands", "apt-install", "apt-removals", "release-document", "release-sources", "release-lists",
        "release-plan", "release-traps", "release-install", "release-update",
    ];

    /// <summary>Those of package managers.</summary>
    public static IEnumerable<string> Families =>
        System.IO.Directory.GetFiles(Directory, "*-update.sh").Select(file => Path.GetFileName(file)[..^"-update.sh".Length])
            .Except(OtherSources).Order(StringComparer.Ordinal);

    /// <summary>Those, and the ones of images, applications and releases.</summary>
    public static IEnumerable<string> All => Families.Concat(OtherSources);

    /// <summary>One of them.</summary>
    public static string Of(string family)
    {
        if (family is "release")
        {
            return string.Concat(ReleaseParts.Select(name => Part($"{name}.sh")));
        }

        if (OtherSources.Contains(family))
        {
            var registry = family is "application" ? Part("helper-script.sh") : Part("registry.sh") + Part("image-downloads.sh");
            var own = family is "compose" ? Part("compose-containers.sh") + Part("compose-files.sh") + Part("compose-install.sh") : "";
            return Part("common.sh") + Part("applications.sh") + registry + own + Part($"{family}-update.sh");
        }

        var shared = family switch
        {
            "apt" => Part("apt-commands.sh") + Part("apt-sources.sh") + Part("apt-install.sh") + Part("apt-security.sh")
                + Part("apt-removals.sh") + Part("apt-list.sh"),
            "dnf" or "zypper" => Part("rpm.sh"),
            _ => "",
        };
        return Part("common.sh") + Part("services.sh") + Part("service-kinds.sh") + Part("package-list.sh") + Part("downloads.sh") + shared
            + Part($"{family}-update.sh");
    }

    private static string Part(string name) => File.ReadAllText(Path.Combine(Directory, name));
}
