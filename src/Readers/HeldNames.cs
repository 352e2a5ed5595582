namespace NannyOrleans.Readers;

/// <summary>How people write the items of one source of updates.</summary>
/// <param name="Source">Its name, which stands before the colon.</param>
/// <param name="OtherSpellings">What people also type there.</param>
/// <param name="HasProjects">True when an item is <c>PROJECT/PART</c>.</param>
public sealed record ItemPrefix(string Source, IReadOnlyList<string> OtherSpellings, bool HasProjects);

/// <summary>Reads the names of what is held or skipped as people type them.</summary>
public static class HeldNames
{
    private static readonly string[] Architectures =
        ["all", "any", "amd64", "arm64", "armel", "armhf", "i386", "loong64", "mips64el", "ppc64el", "riscv64", "s390x"];

    /// <summary>
    /// <c>docker:</c> is <c>compose:</c>, and a project alone means all its services. A version after an item is left out: what is held
    /// keeps the version that runs. The name of a package stays as it is.
    /// </summary>
    public static string Read(string typed, IReadOnlyList<ItemPrefix> prefixes)
    {
        if (IsEverything(typed))
        {
            return "*";
        }

        if (typed.Split(':', 2) is not [var spelling, var item] || IsPackageWithArchitecture(typed, prefixes))
        {
            return typed;
        }

        var prefix = prefixes.FirstOrDefault(
            known => known.OtherSpellings.Append(known.Source).Contains(spelling, StringComparer.OrdinalIgnoreCase));
        if (prefix is null)
        {
            return typed;
        }

        // A unit of Podman may have an @ in its name.
        item = item.Split('=')[0].Split("@sha256:")[0];
        if (item is "" || item.EndsWith('/'))
        {
            return $"{prefix.Source}:{item}*";
        }

        var isProject = prefix.HasProjects && !item.Contains('/') && !item.EndsWith('*');
        return isProject ? $"{prefix.Source}:{item}/*" : $"{prefix.Source}:{item}";
    }

    /// <summary>True for <c>*</c>, however often it is written.</summary>
    public static bool IsEverything(string pattern) => pattern.Length > 0 && pattern.All(letter => letter is '*');

    /// <summary>True for a name such as <c>podman:arm64</c>: Debian has a package podman, and apt writes it so.</summary>
    public static bool IsPackageWithArchitecture(string name, IReadOnlyList<ItemPrefix> prefixes)
    {
        if (name.Split(':') is not [var package, var architecture] || !Architectures.Contains(architecture))
        {
            return false;
        }

        // An item without a project has no other spelling that could tell it from a package.
        return !prefixes.Any(prefix => prefix.Source == package && !prefix.HasProjects);
    }
}
