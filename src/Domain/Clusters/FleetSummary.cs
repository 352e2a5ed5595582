using System.Text.Json.Serialization;
using NannyOrleans.Domain.Verdicts;

namespace NannyOrleans.Domain.Clusters;

/// <summary>All clusters and machines in a few numbers.</summary>
/// <param name="Clusters">Clusters.</param>
/// <param name="Quorate">Those known to have quorum.</param>
/// <param name="Machines">Hosts, guests and machines outside Proxmox VE that can be updated from here.</param>
/// <param name="Patches">How far they are patched; null while a part of the servers is of an older release.</param>
/// <param name="LooksForUpdates">Whether updates are looked for without anybody asking; null while that is not known.</param>
/// <param name="Tags">The tags there are, by name, the first 200.</param>
public sealed record FleetSummary(
    int Clusters, int Quorate, int? Machines, PatchCounts? Patches, bool? LooksForUpdates, IReadOnlyList<string> Tags)
{
    /// <summary>The verdicts of those machines; null while a part of the servers is of an older release.</summary>
    public VerdictCounts? Verdicts { get; init; }

    /// <summary>All machines by kind and by facet, also those that can't be updated from here; null as for the verdicts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MachineTally? Tally { get; init; }

    /// <summary>The machines whose verdict is unknown, with those that can't be updated from here; null as for the verdicts.</summary>
    public int? NotChecked => Verdicts?.Unknown + Tally?.NotCovered + Tally?.Ignored;

    /// <summary>What the verdicts do not cover, in whole sentences; empty for nothing.</summary>
    public IReadOnlyList<string> NotLookedAt =>
        Tally?.Omissions?.InFleet() ?? ["What is left unchecked is not known: a part of the servers is of an older release."];

    /// <summary>The sum of clusters, and of machines, each of which is one of its own.</summary>
    public static FleetSummary Of(IReadOnlyList<ClusterOverview> all)
    {
        var (clusters, patches) = (all.Where(one => !one.Id.IsMachine).ToArray(), PatchCounts.Sum(all.Select(one => one.Patches)));
        return new(
            clusters.Length, clusters.Count(one => one.Quorate is true), patches?.UpToDate + patches?.Pending + patches?.Unknown, patches,
            all.Select(one => one.LooksForUpdates).Distinct().ToArray() is [{ } same] ? same : null,
            [.. all.SelectMany(one => one.Tags ?? []).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
                .Take(ClusterOverview.MostTags)])
        {
            Verdicts = VerdictCounts.Sum(all.Select(one => one.Verdicts)),
            Tally = MachineTally.Sum(all.Select(one => one.Tally)),
        };
    }

    /// <summary>The sum of parts of the fleet, none of which is empty.</summary>
    public static FleetSummary Sum(IReadOnlyList<FleetSummary> parts)
    {
        var patches = PatchCounts.Sum(parts.Select(part => part.Patches));
        var looks = parts.Select(part => part.LooksForUpdates).Distinct().ToArray();
        var tags = parts.SelectMany(part => part.Tags).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        return new(
            parts.Sum(part => part.Clusters), parts.Sum(part => part.Quorate), patches?.UpToDate + patches?.Pending + patches?.Unknown,
            patches, looks is [var same] ? same : null, [.. tags.Take(ClusterOverview.MostTags)])
        {
            Verdicts = VerdictCounts.Sum(parts.Select(part => part.Verdicts)),
            Tally = MachineTally.Sum(parts.Select(part => part.Tally)),
        };
    }
}
