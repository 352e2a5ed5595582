using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.HostUpgrades;

/// <summary>The last upgrade checks of some hosts.</summary>
/// <param name="Hosts">The hosts, those with failures first.</param>
/// <param name="Findings">The findings of the results that still count, the worst first. Equal ones are listed once.</param>
/// <param name="MixedClusters">The clusters whose hosts run different releases.</param>
public sealed record UpgradeReport(
    IReadOnlyList<CheckedHost> Hosts, IReadOnlyList<SharedFinding> Findings, IReadOnlyList<MixedCluster> MixedClusters)
{
    /// <summary>The most hosts that one finding names.</summary>
    public const int MostNamed = 50;

    /// <summary>Makes the report.</summary>
    /// <param name="hosts">The hosts.</param>
    /// <param name="clusters">Their clusters.</param>
    /// <param name="checks">The newest check of each host that has one, by the host's id.</param>
    /// <param name="now">The server's clock.</param>
    public static UpgradeReport Of(
        IEnumerable<Target> hosts, IEnumerable<ClusterOverview> clusters, IReadOnlyDictionary<string, OperationRecord> checks,
        DateTimeOffset now)
    {
        var rows = new List<CheckedHost>();
        var found = new List<(UpgradeFinding Finding, FindingHost Host)>();
        foreach (var host in hosts)
        {
            var check = checks.GetValueOrDefault(host.Id);
            var readiness = HostReadiness.Of(host.Node, check, now);
            rows.Add(CheckedHost.Of(host, check, readiness));
            var name = new FindingHost(host.Node.Name, host.ClusterName);
            var own = (readiness.Result?.Findings ?? []).DistinctBy(finding => (finding.Level, finding.Text));
            found.AddRange(own.Select(finding => (finding, name)));
        }

        var shared = found.GroupBy(seen => (seen.Finding.Level, seen.Finding.Text))
            .Select(alike => Share(alike.First().Finding, [.. alike.Select(seen => seen.Host)]));
        var mixed = clusters.Where(cluster => cluster.MixedReleases is not null)
            .Select(cluster => new MixedCluster(cluster.Id, cluster.Name, cluster.MixedReleases!));
        return new([.. rows.OrderBy(row => row.Verdict)], [.. shared.OrderBy(finding => finding.Level)], [.. mixed]);
    }

    private static SharedFinding Share(UpgradeFinding finding, FindingHost[] hosts) =>
        new(finding.Level, finding.Section, finding.Text, [.. hosts.Take(MostNamed)], Math.Max(0, hosts.Length - MostNamed));
}

/// <summary>A host and its last upgrade check.</summary>
/// <param name="AgentId">Its agent; null when it has none.</param>
/// <param name="Name">Its name in the cluster.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="ClusterName">Its cluster's name.</param>
/// <param name="Verdict">How it stands now.</param>
public sealed record CheckedHost(AgentId? AgentId, NodeName Name, ClusterId Cluster, string ClusterName, UpgradeVerdict Verdict)
{
    /// <summary>Its version as it last reported it; null when not known.</summary>
    public string? PveVersion { get; init; }

    /// <summary>The major version of that; null when not known.</summary>
    public int? Release { get; init; }

    /// <summary>Why the verdict is unknown; null otherwise.</summary>
    public string? Reason { get; init; }

    /// <summary>The number of failures; null without a result that counts.</summary>
    public int? Failures { get; init; }

    /// <summary>The number of warnings; null without a result that counts.</summary>
    public int? Warnings { get; init; }

    /// <summary>The task of its last check, which has the whole output; null without one.</summary>
    public JobId? OperationId { get; init; }

    /// <summary>When that was asked for; null without one.</summary>
    public DateTimeOffset? CheckedAt { get; init; }

    internal static CheckedHost Of(Target host, OperationRecord? check, HostReadiness readiness)
    {
        var counted = readiness.Verdict is UpgradeVerdict.Unknown ? null : readiness.Result;
        return new(host.Node.Agent, host.Node.Name, host.Cluster, host.ClusterName, readiness.Verdict)
        {
            PveVersion = host.Node.PveVersion,
            Release = PveReleases.MajorOf(host.Node.PveVersion),
            Reason = readiness.Reason,
            Failures = counted?.Failures,
            Warnings = counted?.Warnings,
            OperationId = check?.Id,
            CheckedAt = check?.CreatedAt,
        };
    }
}

/// <summary>A finding and the hosts that have it.</summary>
/// <param name="Level">Its level.</param>
/// <param name="Section">The heading above it.</param>
/// <param name="Text">Its text, which can have several lines.</param>
/// <param name="Hosts">The first hosts that have it.</param>
/// <param name="MoreHosts">How many more have it.</param>
public sealed record SharedFinding(FindingLevel Level, string Section, string Text, IReadOnlyList<FindingHost> Hosts, int MoreHosts);

/// <summary>A host that has a finding.</summary>
/// <param name="Name">Its name in the cluster.</param>
/// <param name="ClusterName">Its cluster's name.</param>
public sealed record FindingHost(NodeName Name, string ClusterName);

/// <summary>A cluster in the middle of its upgrade.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">Its name.</param>
/// <param name="Releases">Its hosts by release, the oldest release first.</param>
public sealed record MixedCluster(ClusterId Id, string Name, IReadOnlyList<ReleaseHosts> Releases);
