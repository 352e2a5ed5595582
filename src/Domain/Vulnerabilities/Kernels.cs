using System.Globalization;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Tells the packages of kernels from all others. Only the kernel that runs has vulnerabilities that count.</summary>
internal static class Kernels
{
    private const int MostNames = 20;

    // Proxmox leaves a series in its repository when it ends it, and announces no date.
    private const int MostDaysBehind = 180;

    private static readonly string[] Parts = ["-image", "-headers-", "-modules-", "-tools-", "-libc-dev", "-buildinfo-", "-source-"];

    /// <summary>Tells which packages of a list are built with a kernel, or bring one: also headers, tools and meta packages.</summary>
    public static Func<InstalledPackage, bool> PartsOf(PackageList list)
    {
        var sources = list.Packages.Where(package => package.Kernel is not null).Select(package => package.Source).ToHashSet();
        return package => IsPart(package) || sources.Contains(package.Source);
    }

    /// <summary>True for the name of a source package that is always the kernel's.</summary>
    public static bool IsSource(string source) =>
        source is "linux" or "linux-lts" or "linux-virt" or "linux-rpi" or "kernel" or "kernel-uek" or "kernel-default" or "kernel-source"
        || source.StartsWith("linux-signed", StringComparison.Ordinal) || source.StartsWith("linux-meta", StringComparison.Ordinal);

    /// <summary>True when a newer version of a package is a newer version of a kernel.</summary>
    public static bool AreOfOneSeries(InstalledPackage kernel, InstalledPackage other)
    {
        if (SeriesOf(kernel) is { } series)
        {
            return series == SeriesOf(other);
        }

        var flavour = other.Source.Replace("-signed", "", StringComparison.Ordinal).Replace("-meta", "", StringComparison.Ordinal);
        return other.Source == kernel.Source || flavour == kernel.Source || other.Source == $"linux-signed-{kernel.Kernel?.Split('-')[^1]}";
    }

    /// <summary>Names the packages whose update brings a newer kernel: its newest image, and the meta packages.</summary>
    public static string[] NamesToUpdate(InstalledPackage newest, IEnumerable<InstalledPackage> series) =>
    [
        .. series.Where(package => package.Kernel is null && IsMeta(package)).Select(package => package.Name)
            .Prepend(newest.Name).Distinct().Take(MostNames),
    ];

    /// <summary>Finds that the kernel that runs gets no more updates; null when it gets them, or when that is not known.</summary>
    public static UnmaintainedSoftware? Unmaintained(RunningSoftware machine, InstalledCode code, DateOnly today)
    {
        var list = code.Current;
        if (machine is not { HasKernel: true, Kernel: { } release } || list.KernelOffers is [] || HasAdvisories(code))
        {
            return null;
        }

        var series = SeriesIn(release);
        var order = VersionOrder.Of(list.System.Family);
        var newest = list.KernelOffers.Where(offer => offer.Series == series).Select(offer => offer.Version).OfType<string>().Max(order);
        var id = UnmaintainedSoftware.IdOf($"kernel-{series}");
        var reason = $"It runs the kernel {release}, which gets no more updates.";
        if (newest is null || (code.Kernel is { } kernel && order.Compare(newest, kernel.Version) < 0))
        {
            return new(id, reason, "Its repositories offer neither it nor a newer one of its series. Start a kernel that they offer.");
        }

        var last = list.Changelogs.FirstOrDefault(entry => entry.Source == code.Kernel?.Source && entry.Version == newest)?.Day;
        if (last is { } day && today.DayNumber - day.DayNumber > MostDaysBehind)
        {
            var date = day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
            return new(id, reason, $"The last update of its series is from {date}. Release any hold or pin, and boot the newest series.");
        }

        return null;
    }

    /// <summary>Cuts the series out of a kernel's version or release: <c>6.8</c> out of <c>6.8.12-13-pve</c>.</summary>
    public static string SeriesIn(string version)
    {
        var numbers = version.Split('.').Take(2).Select(part => string.Concat(part.TakeWhile(char.IsAsciiDigit)));
        return string.Join('.', numbers);
    }

    /// <summary>True for the source package of a series of Proxmox's kernel, such as <c>proxmox-kernel-6.8</c>.</summary>
    public static bool IsOfProxmox(string source) => source.Split('-') is ["proxmox", "kernel", [>= '0' and <= '9', ..]];

    // A kernel that no package has may be the distribution's where that has installed others. Such a machine is not checked.
    private static bool HasAdvisories(InstalledCode code)
    {
        IEnumerable<InstalledPackage> kernels = code.Kernel is { } running ? [running] : code.Current.Packages;
        return kernels.Any(package => package is { Kernel: not null, Origin: PackageOrigin.Distribution });
    }

    private static bool IsPart(InstalledPackage package)
    {
        if (package.Kernel is not null || IsSource(package.Source) || SeriesOf(package) is not null)
        {
            return true;
        }

        // Ubuntu has a source package for each flavour. The same beginning have linux-base, linux-firmware and linux-pam.
        return package.Source.StartsWith("linux-", StringComparison.Ordinal)
            && Parts.Any(part => package.Name.Contains(part, StringComparison.Ordinal));
    }

    // The modules, headers and tools of one release have that in their name, and are not updated.
    private static bool IsMeta(InstalledPackage package) =>
        package.Name is not "linux-libc-dev" && package.Name.Count(letter => letter is '.') < 2;

    // Of Proxmox's kernels, such as 6.8 in proxmox-kernel-6.8.12-22-pve-signed and in proxmox-kernel-6.8.
    private static string? SeriesOf(InstalledPackage package) =>
        package.Origin is PackageOrigin.Proxmox
        && package.Name.Split('-') is ["proxmox" or "pve", "kernel" or "headers", var version, ..]
        && version.Split('.') is [var major, var minor, ..]
            ? $"{major}.{minor}"
            : null;
}
