namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Puts the vulnerabilities of many machines together.</summary>
public static class FindingSums
{
    private static readonly EqualityComparer<MachineFindings> SameSets = EqualityComparer<MachineFindings>.Create(
        (one, other) => SystemOf(one!) == SystemOf(other!) && one!.Sets.SequenceEqual(other!.Sets), findings => findings.HashOfSets);

    /// <summary>Sums some machines.</summary>
    public static ClusterHoles Of(IReadOnlyList<(MachineName Name, MachineFindings Holes)> machines)
    {
        // A machine has some hundred sets, and many machines have the same ones.
        var kinds = machines.Where(machine => machine.Holes.Sets.Count > 0)
            .GroupBy(machine => machine.Holes, machine => machine.Name, SameSets);
        var having = kinds.SelectMany(kind => kind.Key.Sets, (kind, set) => (Kind: kind, System: SystemOf(kind.Key), Set: set))
            .GroupBy(found => (found.System.Release, found.System.Family, found.Set), found => found.Kind)
            .ToArray();
        var groups = having.Where(alike => alike.Key.Set.Notable is not []).Select(alike =>
            new FindingGroup(alike.Key.Release, alike.Key.Family, alike.Key.Set.Notable, [.. alike.SelectMany(kind => kind)]));
        var unfixed = having.Where(alike => alike.Key.Set.Holes.Length > alike.Key.Set.Notable.Length)
            .GroupBy(alike => (alike.Key.Release, alike.Key.Set.Holes[0].Source))
            .Select(source => new UnfixedSource(
                source.Key.Release,
                source.Key.Source,
                Union(source.Select(alike => alike.Key.Set.QuietNumbers)),
                source.SelectMany(alike => alike).Distinct().Sum(kind => kind.Count())));
        var unknown = machines.Where(machine => machine.Holes.Doubt is not null)
            .Select(machine => new UnknownMachine(machine.Name, machine.Holes.Doubt!.Reason));
        var unmaintained = machines.SelectMany(
            machine => machine.Holes.Counts.OpenUnmaintained(), (machine, software) => new UnmaintainedOnMachine(machine.Name, software));
        return new([.. groups], [.. unknown], machines.Count)
        {
            Unmaintained = [.. unmaintained],
            Unfixed = [.. unfixed],
            PartlyCovered = machines.Count(machine => machine.Holes.Counts.NotCovered > 0),
        };
    }

    /// <summary>Joins the answers of one silo's clusters. Vulnerabilities that they have alike are in it once.</summary>
    public static ClusterHoles Join(IReadOnlyList<ClusterHoles> clusters)
    {
        var groups = clusters.SelectMany(cluster => cluster.Groups).GroupBy(group => (group.Release, group.Family, group.Holes))
            .Select(alike => alike.First() with { Machines = [.. alike.SelectMany(group => group.Machines)] });
        var unfixed = clusters.SelectMany(cluster => cluster.Unfixed).GroupBy(source => (source.Release, source.Source))
            .Select(alike => new UnfixedSource(
                alike.Key.Release, alike.Key.Source, Union(alike.Select(source => source.Cves)), alike.Sum(source => source.Machines)));
        return new([.. groups], [.. clusters.SelectMany(cluster => cluster.Unknown)], clusters.Sum(cluster => cluster.Machines))
        {
            Unmaintained = [.. clusters.SelectMany(cluster => cluster.Unmaintained)],
            Unfixed = [.. unfixed],
            PartlyCovered = clusters.Sum(cluster => cluster.PartlyCovered),
        };
    }

    /// <summary>
    /// Joins answers into one that has the same <see cref="FindingMerging.Totals"/> and is good for nothing else. It grows with the numbers
    /// that are open, and not with the machines that have them.
    /// </summary>
    public static ClusterHoles ForTotals(IReadOnlyList<ClusterHoles> clusters)
    {
        var findings = clusters.SelectMany(cluster => cluster.Groups).Select(group => group.Holes).Distinct().SelectMany(holes => holes)
            .DistinctBy(finding => (finding.Cve, finding.State, finding.ExploitedSince is null, finding.Accepted is null));
        var unfixed = Union(clusters.SelectMany(cluster => cluster.Unfixed).Select(source => source.Cves));
        var group = new FindingGroup(string.Empty, Guests.PlatformFamily.Unknown, [.. findings], []);
        return new([group], [.. clusters.SelectMany(cluster => cluster.Unknown)], clusters.Sum(cluster => cluster.Machines))
        {
            Unfixed = [new(string.Empty, string.Empty, [.. unfixed], 0)],
            PartlyCovered = clusters.Sum(cluster => cluster.PartlyCovered),
        };
    }

    /// <summary>Lists the vulnerabilities of one machine.</summary>
    public static MachineHoleList ListOf(MachineName name, MachineFindings findings, bool withoutFix) =>
        new(name, findings.Counts, findings.List(withoutFix))
        {
            NotCovered = withoutFix ? [.. findings.Uncovered.Select(package => package.Name)] : [],
            Family = findings.Code?.Current.System.Family ?? Guests.PlatformFamily.Unknown,
        };

    private static (string Release, Guests.PlatformFamily Family) SystemOf(MachineFindings findings) =>
        (findings.Cover!.Name, findings.Code!.Current.System.Family);

    // Most machines share their lists, so most unions are one of them.
    private static IReadOnlyList<string> Union(IEnumerable<IReadOnlyList<string>> lists)
    {
        var different = lists.Distinct().ToArray();
        return different is [var only] ? only : different.SelectMany(list => list).Distinct().ToArray();
    }
}
