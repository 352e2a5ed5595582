namespace NannyOrleans.Domain.Exceptions;

/// <summary>The holds that keep back only some of Proxmox's kernels. Holding any kernel package by its name holds them all.</summary>
public static class KernelHolds
{
    /// <summary>The name that holds every new series, while the installed ones keep getting their fixes.</summary>
    public const string NewSeries = "kernel-series";

    private const string Prefix = "proxmox-kernel-";

    /// <summary>True when a held name is <see cref="NewSeries"/>, and the package is one that it stands for.</summary>
    public static bool Covers(string name, string package) =>
        name is NewSeries && package is "proxmox-default-kernel" or "proxmox-default-headers";

    /// <summary>The metapackage that brings a kernel, and its version then; null for a kernel that is not Proxmox's.</summary>
    /// <param name="release">Such as <c>6.17.4-1-pve</c>.</param>
    public static (string Package, string Version)? FindMetapackage(string release) =>
        release.EndsWith("-pve", StringComparison.Ordinal) && ReadSeries(release) is { } series ? (Prefix + series, release[..^4]) : null;

    /// <summary>Spells the metapackage of a series so that the script leaves the other series alone. Other names are kept.</summary>
    public static string LimitToSeries(string package) =>
        ReadSeriesOfPackage(package) is null ? package : $"*{package["proxmox".Length..]}";

    /// <summary>Reads the series, such as 6.17, from the release of a kernel; null when it has none.</summary>
    public static Version? ReadSeries(string? release) =>
        Version.TryParse(string.Join('.', $"{release}".Split('.', '-').Take(2)), out var series) ? series : null;

    /// <summary>Reads it from the name of one of Proxmox's kernels or their metapackages; null for any other package.</summary>
    public static Version? ReadSeriesOfPackage(string package) =>
        package.StartsWith(Prefix, StringComparison.Ordinal) ? ReadSeries(package[Prefix.Length..]) : null;
}
