namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>What is installed on a machine, and what of it runs.</summary>
/// <param name="Current">Its packages.</param>
/// <param name="Earlier">Those at the start of the oldest code that still runs; null when no old code does.</param>
/// <param name="Kernel">The package of the kernel that runs; null in a container, and when no package has that kernel.</param>
internal sealed record InstalledCode(PackageList Current, PackageList? Earlier, InstalledPackage? Kernel);

/// <summary>Matches the packages of one machine, by source package and source version.</summary>
/// <param name="code">The packages.</param>
/// <param name="release">The key of their release; null when no feed has it.</param>
/// <param name="data">The advisories.</param>
internal sealed class ListMatching(InstalledCode code, string? release, AdvisoryData data)
{
    private readonly IComparer<string> order = VersionOrder.Of(code.Current.System.Family);
    private readonly ILookup<string, NamedFix> fixes = code.Current.Fixes.Union(code.Earlier?.Fixes ?? []).ToLookup(fix => fix.Package);
    private readonly ILookup<string, InstalledPackage> earlier = (code.Earlier?.Packages ?? []).ToLookup(package => package.Name);

    /// <summary>Finds all open holes; null when the advisories of a source package have not been added to the data.</summary>
    public List<HoleSet>? Find()
    {
        var sets = new List<HoleSet>();
        var sources = code.Current.Packages.Where(package => !Kernels.IsPart(package))
            .GroupBy(package => (package.Source, package.SourceVersion, HasFeed: HasFeed(package)));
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

    private HoleSet[]? OfSource(InstalledPackage[] packages)
    {
        var hasFeed = HasFeed(packages[0]);
        NamedFix[] named = hasFeed ? [] : [.. packages.SelectMany(package => fixes[package.Name])];
        if (!hasFeed && named is [])
        {
            return [];
        }

        var judged = hasFeed ? packages[0] : packages.First(package => package.Name == named[0].Package);
        var installed = VersionOf(judged, hasFeed);
        var before = earlier[judged.Name].Where(package => package.Source == judged.Source && package.Origin == judged.Origin);
        var running = before.Select(package => VersionOf(package, hasFeed)).Max(order) ?? installed;
        var names = string.Join(' ', packages.Select(package => package.Name).Distinct());
        var use = new SourceUse(judged.Source, installed, running, names, packages.Any(package => package.IsHeld), IsKernel: false);
        return Match(use with { IsOfProxmox = judged.Origin is PackageOrigin.Proxmox }, hasFeed, named);
    }

    private HoleSet[]? OfKernel(InstalledPackage kernel)
    {
        var hasFeed = HasFeed(kernel);
        var series = code.Current.Packages.Where(package => Kernels.IsPart(package) && Kernels.AreOfOneSeries(kernel, package)).ToArray();
        var images = series.Where(package => package.Kernel is not null && package.Origin == kernel.Origin);
        var newest = images.MaxBy(package => VersionOf(package, hasFeed), order) ?? kernel;
        var names = Kernels.NamesToUpdate(newest, series);
        var isHeld = series.Any(package => package.IsHeld && names.Contains(package.Name));
        var use = new SourceUse(
            kernel.Source, VersionOf(newest, hasFeed), VersionOf(kernel, hasFeed), string.Join(' ', names), isHeld, IsKernel: true);
        return Match(use, hasFeed, [.. series.Append(kernel).Select(package => package.Name).Distinct().SelectMany(name => fixes[name])]);
    }

    private HoleSet[]? Match(SourceUse use, bool hasFeed, NamedFix[] named) =>
        hasFeed ? data.Match(code.Current.System.Family, release!, use) : data.Match(code.Current.System.Family, named, use);
}
