using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Makes the fleet's list of vulnerabilities from the lists of its clusters.</summary>
public static class FindingMerging
{
    /// <summary>The most updates in an answer.</summary>
    public const int MostFixes = 1000;

    /// <summary>The most vulnerabilities that are named for one update.</summary>
    public const int MostHoles = 1000;

    /// <summary>The most machines that are named for all updates together. After that each update names a few.</summary>
    public const int MostMachines = 50_000;

    /// <summary>The machines that each update may name.</summary>
    public const int FewestMachines = 10;

    /// <summary>The most unknown machines that are named, and the most entries of software that gets no more updates.</summary>
    public const int MostUnknown = 1000;

    /// <summary>The open vulnerabilities of some clusters, grouped by the update that closes them.</summary>
    public static FleetFindings Of(AdvisoryBook book, IReadOnlyList<ClusterHoles> clusters, HeldFixes holds, DateTimeOffset now)
    {
        var updates = ListUpdates(clusters, holds);
        return Summarize(book, clusters, now) with
        {
            Fixes = Bounded(updates.Take(MostFixes), MostMachines),
            MoreFixes = Math.Max(0, updates.Length - MostFixes),
        };
    }

    /// <summary>
    /// Returns one page of those updates, and the number that match the query. The totals and the unknown machines always cover all
    /// clusters, so that an empty page can't pass for a healthy fleet.
    /// </summary>
    public static (FleetFindings Page, int Total) GetPage(
        AdvisoryBook book, IReadOnlyList<ClusterHoles> clusters, HeldFixes holds, FixQuery query, ClusterScope updatable,
        DateTimeOffset now)
    {
        var updates = ListUpdates(clusters, holds);
        var matching = Array.FindAll(updates, query.Matches);
        var selected = matching.Skip(query.Skip).Take(query.Take).ToArray();
        var fixes = Bounded(selected, query.MaxMachines)
            .Zip(selected, (bounded, whole) => bounded with { MoreHosts = CountHosts(whole) - CountHosts(bounded) });
        var page = Summarize(book, clusters, now) with
        {
            Fixes = [.. fixes],
            MoreFixes = Math.Max(0, matching.Length - query.Skip - selected.Length),
            Affected = new(
                CountMachines(updates.Where(fix => fix.IsExploited())),
                CountMachines(updates.Where(fix => fix.State.LacksFix())),
                CountMachines(updates.Where(fix => fix.State is FindingState.OldCode))),
            GuestsWithMostFixes = MachineFixes.Rank(matching, machine => !machine.IsHost && updatable.Sees(machine.Cluster)),
        };
        return (page, matching.Length);
    }

    /// <summary>The sums of some clusters. Holds do not change them.</summary>
    public static FindingTotals Totals(IReadOnlyList<ClusterHoles> clusters)
    {
        var findings = clusters.SelectMany(cluster => cluster.Groups).SelectMany(group => group.Holes)
            .ToLookup(finding => finding.Accepted is null);
        var open = findings[true];
        var folded = clusters.SelectMany(cluster => cluster.Unfixed).SelectMany(source => source.Cves);
        return new(
            Numbers(open.Where(finding => finding.ExploitedSince is not null)).Count(),
            Numbers(open.Where(finding => finding.State.LacksFix())).Count(),
            Numbers(open.Where(finding => finding.State is FindingState.OldCode)).Count(),
            Numbers(open.Where(finding => finding.State is FindingState.NoFix)).Union(folded).Count(),
            Numbers(findings[false]).Count(),
            clusters.Sum(cluster => cluster.Machines),
            clusters.Sum(cluster => cluster.PartlyCovered));

        static IEnumerable<string> Numbers(IEnumerable<Finding> some) => some.Select(finding => finding.Cve).Distinct();
    }

    /// <summary>The sums for metrics, by kind. A zero is left out while the data does not count, or no machine is known.</summary>
    public static Dictionary<string, int> Known(AdvisoryBook book, IReadOnlyList<ClusterHoles> clusters, DateTimeOffset now)
    {
        var totals = Totals(clusters);
        var isKnown = FeedFreshness.Of(book, now) is null && clusters.Any(cluster => cluster.Machines > cluster.Unknown.Count);
        (string Kind, int Count, bool IsKnown)[] sums =
        [
            ("exploited", totals.Exploited, isKnown && FeedFreshness.KnowsExploited(book, now)), ("fixable", totals.Fixable, isKnown),
            ("old-code", totals.OldCode, isKnown), ("no-fix", totals.NoFix, isKnown),
        ];
        return sums.Where(sum => sum.IsKnown || sum.Count > 0).ToDictionary(sum => sum.Kind, sum => sum.Count);
    }

    /// <summary>Machines as people look for them.</summary>
    internal static IComparer<MachineName> ByName { get; } = Comparer<MachineName>.Create((one, other) =>
    {
        var order = string.CompareOrdinal(one.Name, other.Name);
        return order is 0 ? string.CompareOrdinal(one.AgentId, other.AgentId) : order;
    });

    /// <summary>Each number once: exploited ones first, then the worst, then the newest.</summary>
    internal static VulnerabilityName[] Names(IEnumerable<Finding> findings) =>
    [
        .. findings.DistinctBy(finding => (finding.Cve, finding.Severity))
            .OrderBy(finding => finding.ExploitedSince is null).ThenByDescending(finding => Weight(finding.Severity))
            .ThenByDescending(finding => finding.Cve, StringComparer.Ordinal)
            .DistinctBy(finding => finding.Cve)
            .Select(finding => new VulnerabilityName(finding.Cve, finding.Severity, finding.ExploitedSince)),
    ];

    /// <summary>Orders the words of Debian, Ubuntu, Red Hat and SUSE. It is never shown.</summary>
    public static int Weight(string? severity) => severity switch
    {
        "critical" => 6,
        "high" or "important" => 5,
        "medium" or "moderate" => 4,
        "low" => 3,
        "negligible" => 2,
        null => 0,
        _ => 1,
    };

    // The order has no ties, so that pages don't depend on the order in which the silos answer.
    private static FixView[] ListUpdates(IReadOnlyList<ClusterHoles> clusters, HeldFixes holds)
    {
        var open = clusters.SelectMany(cluster => cluster.Groups).Select(WithoutAccepted).Where(group => group.Holes.Count > 0);
        var updates = open.SelectMany(holds.Apply)
            .GroupBy(group => (group.Release, group.Holes[0].Source, group.Holes[0].State, group.Holes[0].InKernel))
            .Select(alike => FixOf([.. alike]))
            .OrderBy(fix => fix.Holes[0].ExploitedSince is null).ThenBy(fix => fix.State is FindingState.NoFix)
            .ThenByDescending(fix => fix.Machines.Count).ThenBy(fix => fix.State)
            .ThenBy(fix => fix.Source, StringComparer.Ordinal).ThenBy(fix => fix.Release, StringComparer.Ordinal)
            .ThenBy(fix => fix.InKernel);
        return [.. updates];
    }

    private static FleetFindings Summarize(AdvisoryBook book, IReadOnlyList<ClusterHoles> clusters, DateTimeOffset now)
    {
        var unknown = clusters.SelectMany(cluster => cluster.Unknown).OrderBy(machine => machine.Machine, ByName).ToArray();
        var unmaintained = clusters.SelectMany(cluster => cluster.Unmaintained).OrderBy(found => found.Machine, ByName).ToArray();
        return new(book.IsOn, FeedFreshness.DateOf(book), Fixes: [], Unfixed(clusters), [.. unknown.Take(MostUnknown)], Totals(clusters))
        {
            MoreUnknown = Math.Max(0, unknown.Length - MostUnknown),
            Unmaintained = [.. unmaintained.Take(MostUnknown)],
            MoreUnmaintained = Math.Max(0, unmaintained.Length - MostUnknown),
            WhyUnknown = FeedFreshness.Of(book, now),
        };
    }

    private static int CountHosts(FixView fix) => fix.Machines.Count(machine => machine.IsHost);

    private static int CountMachines(IEnumerable<FixView> fixes) =>
        fixes.SelectMany(fix => fix.Machines).DistinctBy(machine => machine.AgentId).Count();

    private static FindingGroup WithoutAccepted(FindingGroup group) =>
        group with { Holes = [.. group.Holes.Where(finding => finding.Accepted is null)] };

    private static FixView FixOf(FindingGroup[] groups)
    {
        var first = groups[0].Holes[0];
        var findings = groups.SelectMany(group => group.Holes).ToArray();
        var packages = groups.SelectMany(group => group.Holes[0].Packages).Distinct().Order(StringComparer.Ordinal);
        MachineName[] machines = [.. groups.SelectMany(group => group.Machines).DistinctBy(machine => machine.AgentId)];
        return new(groups[0].Release, first.Source, Newest(findings, groups[0].Family), first.State,
            [.. packages], Names(findings), machines)
        {
            InKernel = first.InKernel,
            IsOfProxmox = first.IsOfProxmox,
            NeedsPro = findings.All(finding => finding.PaidFix is not null),
        };
    }

    private static string? Newest(Finding[] findings, PlatformFamily family) =>
        findings.Select(finding => finding.Fixed).OfType<string>().Distinct().Max(VersionOrder.Of(family));

    private static List<FixView> Bounded(IEnumerable<FixView> updates, int maxMachines)
    {
        var bounded = new List<FixView>();
        var room = MostMachines;
        foreach (var fix in updates)
        {
            var limit = Math.Min(maxMachines, Math.Max(room, FewestMachines));
            var named = Math.Min(fix.Machines.Count, limit);
            room -= named;
            bounded.Add(fix with
            {
                Holes = [.. fix.Holes.Take(MostHoles)],
                MoreHoles = Math.Max(0, fix.Holes.Count - MostHoles),
                Machines = [.. fix.Machines.Order(ByName).Take(named)],
                MoreMachines = fix.Machines.Count - named,
            });
        }

        return bounded;
    }

    private static UnfixedSource[] Unfixed(IReadOnlyList<ClusterHoles> clusters) =>
    [
        .. clusters.SelectMany(cluster => cluster.Unfixed).GroupBy(source => (source.Release, source.Source))
            .Select(alike => new UnfixedSource(
                alike.Key.Release,
                alike.Key.Source,
                [.. alike.SelectMany(source => source.Cves).Distinct().OrderDescending(StringComparer.Ordinal)],
                alike.Sum(source => source.Machines)))
            .OrderByDescending(source => source.Cves.Count)
            .ThenBy(source => source.Source, StringComparer.Ordinal).ThenBy(source => source.Release, StringComparer.Ordinal),
    ];
}
