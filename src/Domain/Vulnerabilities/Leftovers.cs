using System.Globalization;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>A release that a machine may have had before its upgrade.</summary>
/// <param name="Key">Its <see cref="AdvisoryEntry.Release"/>.</param>
/// <param name="Name">Its name for a person, such as <c>Debian 12</c>.</param>
/// <param name="Marks">The texts by which the revision of a version names it, such as <c>deb12u</c>.</param>
internal sealed record EarlierRelease(string Key, string Name, IReadOnlyList<string> Marks)
{
    private const int FirstDebian = 9;

    private static readonly string[] Codenames = ["stretch", "buster", "bullseye", "bookworm", "trixie", "forky", "duke"];

    /// <summary>Lists those of a system, the newest first.</summary>
    public static EarlierRelease[] Before(PackageSystem system)
    {
        if (system.Id is "debian" && int.TryParse(system.VersionId, CultureInfo.InvariantCulture, out var own))
        {
            var numbers = Enumerable.Range(FirstDebian, Codenames.Length).Where(number => number < own).Reverse();
            return [.. numbers.Select(OfDebian)];
        }

        if (system.Id is "ubuntu" && Version.TryParse(system.VersionId, out var version))
        {
            return [.. ReleaseTable.UbuntuReleases().Where(number => Version.Parse(number) < version).Select(OfUbuntu)];
        }

        return [];
    }

    /// <summary>True when a version says that it was built for this release.</summary>
    public bool IsNamedIn(string version)
    {
        var revision = version[(version.LastIndexOf('-') + 1)..];
        return Marks.Any(mark => revision.Contains(mark, StringComparison.Ordinal));
    }

    private static EarlierRelease OfDebian(int number) =>
        new($"debian/{Codenames[number - FirstDebian]}", $"Debian {number}", [$"deb{number}u"]);

    private static EarlierRelease OfUbuntu(string number) => new($"ubuntu/{number}", $"Ubuntu {number}", [$".{number}", $"~{number}"]);
}

/// <summary>The packages that earlier releases have left on a machine. Each is compared with the advisories of its own release.</summary>
internal sealed class Leftovers
{
    private const int MostNames = 3;

    private readonly PackageList list;
    private readonly AdvisoryData data;
    private readonly Dictionary<InstalledPackage, EarlierRelease> releases = [];

    /// <summary>Finds the release of each, as far as that can be known.</summary>
    public Leftovers(PackageList list, AdvisoryData data)
    {
        this.list = list;
        this.data = data;
        var leftovers = list.Packages.Where(package => package.IsLeftOver).ToArray();
        if (leftovers is [])
        {
            return;
        }

        var candidates = EarlierRelease.Before(list.System);
        var isOfKernel = Kernels.PartsOf(list);
        foreach (var package in leftovers.Where(package => !isOfKernel(package)))
        {
            var release = candidates.FirstOrDefault(candidate => candidate.IsNamedIn(package.SourceVersion))
                ?? candidates.FirstOrDefault(candidate => HasSeriesOf(candidate, package));
            if (release is not null)
            {
                releases[package] = release;
            }
        }
    }

    /// <summary>The key of the release that a package is compared with; null for no leftover, and when no feed has its release.</summary>
    public string? ComparedWith(InstalledPackage package) =>
        package.IsLeftOver && releases.TryGetValue(package, out var release) && data.Of(release.Key, package.Source) is not null
            ? release.Key
            : null;

    /// <summary>The release of a package, such as <c>Debian 12</c>; null for no leftover, and when that is not known.</summary>
    public string? NameOfRelease(InstalledPackage package) => releases.GetValueOrDefault(package)?.Name;

    /// <summary>Finds their open vulnerabilities.</summary>
    public IEnumerable<FindingSet> Match()
    {
        foreach (var packages in releases.Keys.GroupBy(package => (package.Source, package.SourceVersion)))
        {
            var (source, version) = packages.Key;
            var release = releases[packages.First()];
            var names = string.Join(' ', packages.Select(package => package.Name));
            var use = new InstalledSourcePackage(source, version, version, names, IsHeld: false, IsKernel: false);
            foreach (var set in data.Match(list.System.Family, release.Key, use with { LeftOverFrom = release.Name }) ?? [])
            {
                yield return set;
            }
        }
    }

    /// <summary>Names those that a service runs, by source package. That needs no advisories.</summary>
    public IEnumerable<UnmaintainedSoftware> InService()
    {
        foreach (var packages in list.Packages.Where(package => package.IsInService).GroupBy(package => package.Source))
        {
            var names = Wording.FirstOf([.. packages.Select(package => package.Name)], MostNames);
            var release = NameOfRelease(packages.First()) ?? "another release";
            yield return new(
                UnmaintainedSoftware.IdOf(packages.Key),
                $"A service runs {names} from {release}, which gets no more updates.",
                "Move the service to the packages of this release, and then remove the old ones.");
        }
    }

    // Such as 8.2 of 1:8.2.24-1~deb12u1.
    private static string SeriesOf(string version) =>
        string.Join('.', version[(version.IndexOf(':', StringComparison.Ordinal) + 1)..].Split('.', '-', '+', '~').Take(2));

    // A release also lists the fixes of versions long before its own. So only its newest fix tells which series it has.
    private bool HasSeriesOf(EarlierRelease release, InstalledPackage package)
    {
        var fixes = (data.Of(release.Key, package.Source) ?? []).Select(advisory => advisory.Fixed ?? advisory.PaidFix).OfType<string>();
        var newest = fixes.Max(VersionOrder.Of(list.System.Family));
        return newest is not null && SeriesOf(newest) == SeriesOf(package.SourceVersion);
    }
}
