using System.Collections.Concurrent;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>
/// The advisories of some generations of feeds, as far as machines have their source packages. It keeps each answer, since most machines
/// have the same versions. Several threads may use it.
/// </summary>
/// <param name="exploited">CISA's list.</param>
public sealed class AdvisoryData(IEnumerable<CveText> exploited)
{
    private readonly ConcurrentDictionary<(string Release, string Source), IReadOnlyList<Advisory>> advisories = new();
    private readonly ConcurrentDictionary<(PlatformFamily Family, string Basis, InstalledSourcePackage Use), FindingSet[]> matches = new();
    private readonly ConcurrentDictionary<(FindingSet Set, string Risks), FindingSet> accepted = new();
    private readonly Dictionary<string, DateOnly> exploitedSince = exploited.Where(text => text.ExploitedSince is not null)
        .DistinctBy(text => text.Cve).ToDictionary(text => text.Cve, text => text.ExploitedSince!.Value);

    /// <summary>Names the releases whose advisories a list is matched with: its own, and earlier ones when it has leftovers.</summary>
    public static IEnumerable<string> ReleasesOf(PackageList list)
    {
        if (FeedCoverage.KeyOf(list.System) is not { } own)
        {
            return [];
        }

        var earlier = list.Packages.Any(package => package.IsLeftOver) ? EarlierRelease.Before(list.System) : [];
        return earlier.Select(release => release.Key).Prepend(own);
    }

    /// <summary>Names the source packages of a list whose advisories have to be added before it can be matched.</summary>
    public IEnumerable<string> Lacks(string release, PackageList list)
    {
        var isOfKernel = Kernels.PartsOf(list);
        var isOwn = release == FeedCoverage.KeyOf(list.System);
        return list.Packages
            .Where(package => isOwn ? package.Origin is PackageOrigin.Distribution : package.IsLeftOver)
            .Where(package => !advisories.ContainsKey((release, package.Source)))
            .Where(package => package.Kernel is not null || !isOfKernel(package)).Select(package => package.Source);
    }

    /// <summary>Takes all advisories of a source package, also when it has none.</summary>
    public void Add(string release, string source, IReadOnlyList<Advisory> all) => advisories.TryAdd((release, source), all);

    /// <summary>All advisories of a source package; null when they have not been added.</summary>
    public IReadOnlyList<Advisory>? Of(string release, string source) => advisories.GetValueOrDefault((release, source));

    /// <summary>True when a feed has an advisory with this number for the source package.</summary>
    internal bool Names(string release, string source, string cve) =>
        advisories.TryGetValue((release, source), out var all) && all.Any(advisory => advisory.Cve == cve);

    /// <summary>The vulnerabilities that the feeds name; null when the advisories of that source package have not been added.</summary>
    internal FindingSet[]? Match(PlatformFamily family, string release, InstalledSourcePackage use)
    {
        if (!advisories.TryGetValue((release, use.Source), out var all))
        {
            return null;
        }

        return all.Count is 0 ? [] : Match(family, release, use, all);
    }

    /// <summary>The vulnerabilities that repositories or changelogs name.</summary>
    internal FindingSet[] Match(PlatformFamily family, IReadOnlyList<NamedFix> fixes, InstalledSourcePackage use)
    {
        var basis = string.Join(' ', fixes.Select(fix => $"{fix.Cve} {fix.Version} {fix.Severity}"));
        return Match(family, basis, use, fixes.Select(fix => new Advisory(fix.Cve, fix.Version, fix.Severity)));
    }

    /// <summary>A set with the acceptances of its vulnerabilities.</summary>
    internal FindingSet WithAccepted(FindingSet set, IReadOnlyList<AcceptedRisk> risks)
    {
        var own = risks.Where(risk => set.Find(risk.Cve) is not null).ToArray();
        if (own is [])
        {
            return set;
        }

        return accepted.GetOrAdd(
            (set, string.Join(' ', own.Select(risk => $"{risk.Id} {risk.Until.UtcTicks} {risk.AgentId} {risk.Reason}"))),
            _ => new(set.Holes.Select(
                finding => finding with { Accepted = own.Where(risk => risk.Cve == finding.Cve).MaxBy(risk => risk.Until) })));
    }

    private FindingSet[] Match(PlatformFamily family, string basis, InstalledSourcePackage use, IEnumerable<Advisory> all)
    {
        if (matches.TryGetValue((family, basis, use), out var known))
        {
            return known;
        }

        return matches.GetOrAdd((family, basis, use), use.Match(all, VersionOrder.Of(family), exploitedSince));
    }
}
