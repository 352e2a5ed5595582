using NannyOrleans.Lab.Base;

namespace NannyOrleans.Lab.Guests;

/// <summary>A container's files seen from outside, without a mount: what it has written, over its layers.</summary>
/// <param name="container">Its directory.</param>
internal sealed class ContainerFiles(string container)
{
    /// <summary>True when its init is systemd.</summary>
    public bool HasSystemd => DebianLayer.Services.IsIn(Below) || DebianLayer.Podman.IsIn(Below) || Debian12Layer.Services.IsIn(Below)
        || PackageLayers.AreIn(Below);

    /// <summary>Its layers, the first on top.</summary>
    public string Below => File.Exists($"{container}/base") ? File.ReadAllText($"{container}/base") : "";

    /// <summary>The first line of a file that the container has written itself; null for any other.</summary>
    public string? ChangedLine(string path) =>
        File.Exists($"{container}/upper{path}") ? File.ReadLines($"{container}/upper{path}").FirstOrDefault() : null;

    /// <summary>The version of its systemd, from the name of the library as Proxmox VE reads it; null without one.</summary>
    public int? SystemdVersion()
    {
        const string Prefix = "libsystemd-shared-";
        if (!HasSystemd) { return null; }

        // Libraries are only replaced by newer ones.
        var versions =
            from layer in Below.Split(':').Prepend($"{container}/upper")
            where Directory.Exists($"{layer}/usr/lib")
            from architecture in Directory.EnumerateDirectories($"{layer}/usr/lib", "*-linux-gnu")
            where Directory.Exists($"{architecture}/systemd")
            from library in Directory.EnumerateFiles($"{architecture}/systemd", $"{Prefix}*.so")
            let digits = string.Concat(Path.GetFileName(library)[Prefix.Length..].TakeWhile(char.IsAsciiDigit))
            select int.TryParse(digits, out var version) ? version : (int?)null;
        return versions.Max();
    }
}
