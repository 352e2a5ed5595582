using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Operations;

/// <summary>Says which source a held or skipped name is about. <c>*</c> is about all; a name without a source is about packages.</summary>
public static class SourcePatterns
{
    private static readonly string[] Prefixed = [SourceName.Compose, SourceName.Podman, SourceName.Application];

    // Debian has a package podman, and apt writes podman:arm64.
    private static readonly string[] Architectures =
        ["all", "any", "amd64", "arm64", "armel", "armhf", "i386", "loong64", "mips64el", "ppc64el", "riscv64", "s390x"];

    /// <summary>True when a job of a source gets a name or glob. An older agent refuses a job with another source's names.</summary>
    public static bool IsFor(string pattern, string source)
    {
        if (IsEverything(pattern))
        {
            return true;
        }

        if (source is SourceName.Packages)
        {
            return PackagePattern.IsValid(pattern) && SourceOf(pattern) is SourceName.Packages;
        }

        return SourceName.IsPrefixOf(source, pattern) && !IsPackageWithArchitecture(pattern);
    }

    /// <summary>The source of this release that a name begins with; else packages.</summary>
    public static string SourceOf(string name)
    {
        if (IsPackageWithArchitecture(name))
        {
            return SourceName.Packages;
        }

        return Prefixed.FirstOrDefault(source => SourceName.IsPrefixOf(source, name)) ?? SourceName.Packages;
    }

    /// <summary>
    /// Reads a name as people type it. <c>docker:</c> is <c>compose:</c>, a project alone means all its services, and a version after an
    /// item is left out: what is held keeps the version that runs. Anything else stays as it is.
    /// </summary>
    public static string Read(string typed)
    {
        if (IsEverything(typed))
        {
            return "*";
        }

        var name = typed;
        if (name.Split(':', 2) is [var prefix, var rest] && !Architectures.Contains(rest))
        {
            name = prefix.ToUpperInvariant() switch
            {
                "COMPOSE" or "DOCKER" => $"{SourceName.Compose}:{rest}",
                "PODMAN" => $"{SourceName.Podman}:{rest}",
                "APPLICATION" or "APPLICATIONS" => $"{SourceName.Application}:{rest}",
                _ => typed,
            };
        }

        var source = SourceOf(name);
        if (source is SourceName.Packages)
        {
            return typed;
        }

        // A unit of Podman may have an @ in its name.
        name = name.Split('=')[0].Split("@sha256:")[0];
        if (name.EndsWith(':') || name.EndsWith('/'))
        {
            return $"{name}*";
        }

        var isProject = source is not SourceName.Application && !name.Contains('/') && !name.EndsWith('*');
        return isProject ? $"{name}/*" : name;
    }

    private static bool IsEverything(string pattern) => pattern.Length > 0 && pattern.All(letter => letter is '*');

    private static bool IsPackageWithArchitecture(string name) =>
        name.Split(':') is [not SourceName.Application, var architecture] && Architectures.Contains(architecture);
}
