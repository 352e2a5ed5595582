namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>What is installed on a machine, and what of it runs.</summary>
/// <param name="Current">Its packages.</param>
/// <param name="Earlier">Those at the start of the oldest code that still runs; null when no old code does.</param>
/// <param name="Kernel">The package of the kernel that runs; null in a container, and when no package has that kernel.</param>
/// <param name="Fixes">What any of its lists has named. A list names a fix only while it is pending, and if its source answers.</param>
internal sealed record InstalledCode(PackageList Current, PackageList? Earlier, InstalledPackage? Kernel, IReadOnlyList<NamedFix> Fixes)
{
    /// <summary>What earlier releases have left among its packages.</summary>
    public required Leftovers Leftovers { get; init; }
}

/// <summary>Matches the packages of one machine, by source package and source version.</summary>
/// <param name="code">The packages.</param>
/// <param name="release">The key of their release; null when no feed has it.</param>
/// <param name="data">The advisories.</param>
internal sealed class ListMatching(InstalledCode code, string? release, AdvisoryData data)
{
    // These are started for each use, so their fix is in effect at once, whatever else runs old code.
    private static readonly string[] Commands = ["sudo", "shadow", "git", "tar", "gzip", "cpio", "unzip", "wget", "less", "patch"];

    private readonly IComparer<string> order = VersionOrder.Of(code.Current.System.Family);
    private readonly ILookup<string, NamedFix> fixes = code.Fixes.ToLookup(fix => fix.Package);
    private readonly Func<InstalledPackage, bool> isOfKernel = Kernels.PartsOf(code.Current);
    private readonly ILookup<string, InstalledPackage> earlier = (code.Earlier?.Packages ?? []).ToLookup(package => package.Source);

    /// <summary>Finds all open vulnerabilities; null when the advisories of a source package have not been added to the data.</summary>
    public List<FindingSet>? Find()
    {
        var sets = new List<FindingSet>();
        var sources = code.Current.Packages.Where(package => !isOfKernel(package))
            .GroupBy(package => (package.Source, Version: VersionOf(package, HasFeed(package)), HasFeed: HasFeed(package)));
        foreach (var packages in sources)
        {
            if (OfSource([.. packages]) is not { } found)
            {
                return null;
            }

            sets.AddRange(found);
        }

        if (code.Kernel is { } kernel)
        {
            if (OfKernel(kernel) is not { } found)
            {
                return null;
            }

            sets.AddRange(found);
        }

        return sets;
    }

    // Proxmox and others rebuild packages under Debian's names, with other patches.
    private bool HasFeed(InstalledPackage package) => release is not null && package.Origin is PackageOrigin.Distribution;

    // Feeds name versions of source packages. Repositories and changelogs name those of packages.
    private static string VersionOf(InstalledPackage package, bool hasFeed) => hasFeed ? package.SourceVersion : package.Version;

    private FindingSet[]? OfSource(InstalledPackage[] packages)
    {
        var hasFeed = HasFeed(packages[0]);
        NamedFix[] named = hasFeed ? [] : [.. packages.SelectMany(package => fixes[package.Name])];
        if (!hasFeed && named is [])
        {
            return [];
        }

        var judged = hasFeed ? packages[0] : packages.First(package => package.Name == named[0].Package);
        var installed = VersionOf(judged, hasFeed);

        // An update may add or rename the packages of a source.
        var before = earlier[judged.Source].Where(package => package.Origin == judged.Origin && (hasFeed || package.Name == judged.Name));
        var running = before.Select(package => VersionOf(package, hasFeed)).Max(order);
        if (running is null || Commands.Contains(judged.Source))
        {
            running = installed;
        }

        var names = string.Join(' ', packages.Select(package => package.Name).Distinct());
        var use = new InstalledSourcePackage(
            judged.Source, installed, running, names, packages.Any(package => package.IsHeld), IsKernel: false);
        var hasSubscription = packages.Any(package => package.HasSubscription);
        return Match(use with { IsOfProxmox = judged.Origin is PackageOrigin.Proxmox, HasSubscription = hasSubscription }, hasFeed, named);
    }

    private FindingSet[]? OfKernel(InstalledPackage kernel)
    {
        var hasFeed = HasFeed(kernel);
        var series = code.Current.Packages.Where(package => isOfKernel(package) && Kernels.AreOfOneSeries(kernel, package)).ToArray();
        var images = series.Where(package => package.Kernel is not null && package.Origin == kernel.Origin);
        var newest = images.MaxBy(package => VersionOf(package, hasFeed), order) ?? kernel;
        var names = Kernels.NamesToUpdate(newest, series);
        var isHeld = series.Any(package => package.IsHeld && names.Contains(package.Name));
        var use = new InstalledSourcePackage(
            kernel.Source, VersionOf(newest, hasFeed), VersionOf(kernel, hasFeed), string.Join(' ', names), isHeld, IsKernel: true)
        {
            HasSubscription = series.Any(package => package.HasSubscription),
        };

        // Tools that are built with the kernel can have versions of their own, as bpftool has.
        var alike = series.Where(package => package.Kernel is not null || package.Version == newest.Version);
        return Match(use, hasFeed, [.. alike.Append(kernel).Select(package => package.Name).Distinct().SelectMany(name => fixes[name])]);
    }

    private FindingSet[]? Match(InstalledSourcePackage use, bool hasFeed, NamedFix[] named) =>
        hasFeed ? data.Match(code.Current.System.Family, release!, use) : data.Match(code.Current.System.Family, named, use);
}
