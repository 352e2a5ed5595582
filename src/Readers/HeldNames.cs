namespace NannyOrleans.Readers;

/// <summary>Reads the names of what is held or skipped as people type them.</summary>
public static class HeldNames
{
    private static readonly string[] Architectures =
        ["all", "any", "amd64", "arm64", "armel", "armhf", "i386", "loong64", "mips64el", "ppc64el", "riscv64", "s390x"];

    /// <summary>
    /// <c>docker:</c> is <c>compose:</c>, and a project alone means all its services. A version after an item is left out: what is held
    /// keeps the version that runs. The name of a package stays as it is.
    /// </summary>
    public static string Read(string typed)
    {
        if (IsEverything(typed))
        {
            return "*";
        }

        if (typed.Split(':', 2) is not [var prefix, var item] || IsPackageWithArchitecture(typed) || SourceOf(prefix) is not { } source)
        {
            return typed;
        }

        // A unit of Podman may have an @ in its name.
        item = item.Split('=')[0].Split("@sha256:")[0];
        if (item is "" || item.EndsWith('/'))
        {
            return $"{source}:{item}*";
        }

        var isProject = source is not "application" && !item.Contains('/') && !item.EndsWith('*');
        return isProject ? $"{source}:{item}/*" : $"{source}:{item}";
    }

    /// <summary>True for <c>*</c>, however often it is written.</summary>
    public static bool IsEverything(string pattern) => pattern.Length > 0 && pattern.All(letter => letter is '*');

    /// <summary>True for a name such as <c>podman:arm64</c>: Debian has a package podman, and apt writes it so.</summary>
    public static bool IsPackageWithArchitecture(string name) =>
        name.Split(':') is [not "application", var architecture] && Architectures.Contains(architecture);

    private static string? SourceOf(string prefix) => prefix.ToUpperInvariant() switch
    {
        "COMPOSE" or "DOCKER" => "compose",
        "PODMAN" => "podman",
        "APPLICATION" or "APPLICATIONS" => "application",
        _ => null,
    };
}
