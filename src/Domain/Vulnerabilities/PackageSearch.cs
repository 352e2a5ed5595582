using System.IO.Enumeration;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Searches the installed packages of machines.</summary>
public static class PackageSearch
{
    private const string Unread = "The list of its packages can't be read now. If this stays so, check it for updates.";

    /// <summary>Finds packages by their own name or their source package's.</summary>
    /// <param name="query">What is searched.</param>
    /// <param name="machines">The machines.</param>
    /// <param name="lists">Their lists, by their ids.</param>
    public static PackageAnswers Find(
        PackageQuery query, IEnumerable<(MachineName Name, RunningSoftware Code)> machines, IReadOnlyDictionary<string, PackageList> lists)
    {
        var found = new Dictionary<InstalledPackage, List<MachineName>>();
        var unknown = new List<UnknownMachine>();
        foreach (var (name, code) in machines)
        {
            var list = code.Lists is null ? null : lists.GetValueOrDefault(code.Lists.Seen[^1].Id);
            if (list is null || code.WhyUnknown is not null)
            {
                unknown.Add(new(name, code.WhyUnknown ?? Unread));
            }

            foreach (var package in list?.Packages.Where(package => Fits(query, package, list.System.Family)) ?? [])
            {
                found.TryAdd(package, []);
                found[package].Add(name);
            }
        }

        var answers = found.Select(alike => new PackageAnswer(alike.Key, alike.Value));
        return new([.. answers.OrderBy(answer => answer.Package.Name, StringComparer.Ordinal)], unknown);
    }

    private static bool Fits(PackageQuery query, InstalledPackage package, PlatformFamily family)
    {
        var isSource = query.Name is not null && Matches(query.Name, package.Source);
        var isPackage = query.Name is null || Matches(query.Name, package.Name);
        if (!isPackage && !isSource)
        {
            return false;
        }

        if (query.Below is not { } below)
        {
            return true;
        }

        // People take a version from the makers' announcement, which knows no epoch.
        var version = isPackage ? package.Version : package.SourceVersion;
        if (!below.Contains(':', StringComparison.Ordinal))
        {
            version = version[(version.IndexOf(':', StringComparison.Ordinal) + 1)..];
        }

        return VersionOrder.Of(family).Compare(version, below) < 0;
    }

    private static bool Matches(string pattern, string name) => pattern.Contains('*', StringComparison.Ordinal)
        ? FileSystemName.MatchesSimpleExpression(pattern, name)
        : string.Equals(pattern, name, StringComparison.OrdinalIgnoreCase);
}
