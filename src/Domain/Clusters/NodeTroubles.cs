namespace NannyOrleans.Domain.Clusters;

/// <summary>Sums up the part of a node's word that begins or ends an alert without delay.</summary>
public static class NodeTroubles
{
    /// <summary>Gives a text that is the same for as long as those facts are. Loads, sizes and times are not in it.</summary>
    /// <param name="index">The node's cluster.</param>
    /// <param name="known">What the node has said.</param>
    /// <param name="isOnline">True while it reports.</param>
    public static string MarkOf(ClusterIndex index, NodeKnown known, bool isOnline)
    {
        var report = known.Inventory?.Report;
        var cluster = report?.Cluster;
        var storages = (report?.Storages ?? []).Where(storage => storage is not { Status: "available", Health: null or "ONLINE" });
        object?[] facts =
        [
            isOnline,
            known.Metrics?.Quorate ?? cluster?.Quorate,
            cluster?.Members.Count(member => !member.Online),
            cluster?.Ceph?.Health,
            cluster?.Ha?.Disarmed,
            index.Stored.Disputed?.Count,
            report?.Problems.Count,
            .. cluster?.Ha?.ServicesInError ?? [],
            .. storages.Select(storage => $"{storage.Name} {storage.Status} {storage.Health}"),
            .. report?.Host?.ZfsPools?.Where(pool => pool.Value is not "ONLINE").Select(pool => $"{pool.Key} {pool.Value}") ?? [],
        ];
        return string.Join('\n', facts);
    }
}
