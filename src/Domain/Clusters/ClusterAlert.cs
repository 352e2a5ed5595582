using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Something about a cluster that a person should know at a glance.</summary>
/// <param name="Level">How bad it is.</param>
/// <param name="Code">What it is, for programs.</param>
/// <param name="Text">What it is, for people.</param>
public sealed record ClusterAlert(AlertLevel Level, string Code, string Text)
{
    private const double AlmostFull = 0.9;

    internal NodeName? Node { get; init; }

    // What tells it from others of its code and node.
    internal string? About { get; init; }

    /// <summary>A cluster's alerts, the worst first.</summary>
    public static IReadOnlyList<ClusterAlert> Of(ClusterOverview cluster, IReadOnlyList<NodeView> nodes) => [.. All(cluster, nodes).OrderByDescending(alert => alert.Level)];

    private static IEnumerable<ClusterAlert> All(ClusterOverview cluster, IReadOnlyList<NodeView> nodes)
    {
        if (cluster.Quorate is not true)
        {
            yield return new(cluster.Quorate is false ? AlertLevel.Error : AlertLevel.Warning, "quorum", cluster.QuorateReason ?? "quorum unknown");
        }
        else if (cluster is { Clustered: true, Votes: { Online: { } online } votes } && online == votes.Quorum && votes.Expected > votes.Quorum)
        {
            yield return new(AlertLevel.Warning, "last-vote", $"only {online} of {votes.Expected} votes are online. If one more is lost, the cluster loses quorum");
        }

        foreach (var outsider in cluster.Outsiders ?? [])
        {
            var text = $"{outsider} has this cluster's CA and is not a member: "
                + "it has left without a reinstall, or was cloned from the same image";
            yield return new(AlertLevel.Warning, "not-a-member", text) { Node = outsider };
        }

        if (cluster.MixedReleases is { } releases)
        {
            yield return new(AlertLevel.Warning, PveReleases.MixedCode, PveReleases.Sentence(releases));
        }

        var byClaimants = nodes.SelectMany(node => node.Guests ?? []).Where(guest => guest.ClaimedBy is not null)
            .GroupBy(guest => string.Join(',', guest.ClaimedBy!.Select(node => node.Value).Order(StringComparer.Ordinal)));
        foreach (var guests in byClaimants)
        {
            var claim = NumberClaims.Sentence([.. guests.Select(guest => guest.Vmid).Order()], guests.First().ClaimedBy!);
            var text = $"{claim}: guests with the same number are not updated, rebooted or rolled back";
            yield return new(AlertLevel.Error, NumberClaims.Code, text) { About = guests.Key };
        }

        foreach (var node in nodes)
        {
            if (node.Status is NodeStatus.Offline)
            {
                yield return new(AlertLevel.Error, "node-offline", $"{node.Name} does not report") { Node = node.Name };
            }
            else if (node.Status is NodeStatus.Maintenance)
            {
                yield return new(AlertLevel.Info, "node-maintenance", $"{node.Name} is in maintenance");
            }
            else if (node.Status is NodeStatus.NoAgent)
            {
                yield return new(AlertLevel.Warning, "node-without-agent", $"{node.Name} has no agent: its state is unknown");
            }

            foreach (var problem in node.Problems)
            {
                yield return new(AlertLevel.Warning, "node-problem", $"{node.Name}: {problem}") { Node = node.Name };
            }
        }

        if (cluster.Ha is { Used: true } ha)
        {
            if (ha.Disarmed is { } how)
            {
                yield return new(AlertLevel.Warning, "ha-disarmed", $"HA is disarmed ({how}): if a host fails, its guests are not started on another host");
            }

            // A manager without work rests and writes nothing.
            if (!ha.ManagerActive && !ha.Idle)
            {
                yield return new(AlertLevel.Error, "ha-manager", "HA's manager has not written its status lately");
            }

            foreach (var service in ha.ServicesInError)
            {
                yield return new(AlertLevel.Error, "ha-service", $"HA has given up {service}") { About = service };
            }
        }

        if (cluster.Ceph is { Health: not "HEALTH_OK" } ceph)
        {
            yield return new(ceph.Health is "HEALTH_ERR" ? AlertLevel.Error : AlertLevel.Warning, "ceph", $"Ceph: {string.Join("; ", ceph.Checks is [] ? [ceph.Problem ?? ceph.Health ?? "its health is not known"] : ceph.Checks)}");
        }

        foreach (var alert in nodes.Where(node => node.IsReporting).SelectMany(node => OfPools(node, cluster)))
        {
            yield return alert;
        }

        foreach (var storage in cluster.Storages.Where(storage => storage.Status is not "disabled"))
        {
            var where = storage.Node is { } node ? $" on {node}" : string.Empty;
            if (storage.Health is not (null or "ONLINE" or "HEALTH_OK"))
            {
                yield return new(AlertLevel.Error, "storage-health",
                    $"Storage {storage.Name}{where} is {storage.Health}")
                { Node = storage.Node, About = storage.Name };
            }

            // Of a node that is silent nothing is known, which is said once.
            if (storage.Status is "unknown" && nodes.Any(node => node.Status is NodeStatus.Online or NodeStatus.Maintenance && (storage.Node is null || storage.Node == node.Name)))
            {
                yield return new(AlertLevel.Warning, "storage-unknown",
                    $"Storage {storage.Name}{where} does not answer")
                { Node = storage.Node, About = storage.Name };
            }

            if (storage is { UsedBytes: { } used, TotalBytes: > 0 and var total } && used >= AlmostFull * total)
            {
                yield return new(AlertLevel.Warning, "storage-full", $"Storage {storage.Name}{where} is {100.0 * used / total:0} % full");
            }
        }
    }

    private static IEnumerable<ClusterAlert> OfPools(NodeView node, ClusterOverview cluster)
    {
        var damaged = node.Host?.ZfsPools?.Where(pool => pool.Value is not ("ONLINE" or HostSeen.UnknownPoolState)) ?? [];
        foreach (var alike in damaged.GroupBy(pool => pool.Value, pool => pool.Key))
        {
            // A storage does not name its pool. If only one pool has the storage's state, the storage's alert is about that pool.
            var storages = cluster.Storages.Where(storage => storage.Node == node.Name && storage.Status is not "disabled");
            if (alike.Count() is 1 && storages.Any(storage => storage.Health == alike.Key))
            {
                continue;
            }

            foreach (var pool in alike)
            {
                var text = $"ZFS pool {pool} on {node.Name} is {alike.Key}";
                yield return new(AlertLevel.Error, "storage-health", text) { Node = node.Name, About = $"pool {pool}" };
            }
        }
    }
}

/// <summary>How bad something is.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<AlertLevel>))]
public enum AlertLevel
{
    /// <summary>Somebody wanted it so.</summary>
    [JsonStringEnumMemberName("info")]
    Info,

    /// <summary>Soon it may be worse.</summary>
    [JsonStringEnumMemberName("warning")]
    Warning,

    /// <summary>Something does not work.</summary>
    [JsonStringEnumMemberName("error")]
    Error,
}
