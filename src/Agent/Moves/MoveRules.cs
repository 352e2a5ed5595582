using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Moves;

/// <summary>What decides where guests can go, beside themselves.</summary>
/// <param name="Others">The other members of the cluster.</param>
/// <param name="Storages">All nodes' storages.</param>
/// <param name="Replications"><c>replication.cfg</c>.</param>
/// <param name="Ha">Which guests HA manages.</param>
/// <param name="Affinity">Where HA may run them.</param>
internal sealed record MoveRules(
    IReadOnlyList<NodeName> Others, IReadOnlyList<StorageCfg> Storages, IReadOnlyList<ConfigSection> Replications, HaFiles Ha, HaAffinity Affinity)
{
    /// <summary>Which of the replication jobs work.</summary>
    public ReplicationState Synced { get; init; } = new();

    /// <summary>What ZFS says of the volumes of containers; null when it was not asked.</summary>
    public IReadOnlyDictionary<string, ZfsSize>? ZfsSizes { get; init; }

    /// <summary>A storage; null when there is none. Every node has <c>local</c>, whether the file says so or not.</summary>
    public StorageCfg? Storage(string name) =>
        Storages.FirstOrDefault(one => one.Name == name) ?? (name is "local" ? new(name, "dir", [], Shared: false, Disabled: false, Pool: null) : null);

    /// <summary>The nodes to which a guest is replicated.</summary>
    public IReadOnlyList<string> ReplicatedTo(Vmid vmid) =>
        [.. JobsOf(vmid).Select(job => job["target"]).OfType<string>()];

    /// <summary>The nodes that have a replica of a guest, by a job that is in use and works.</summary>
    public NodeName[] ReplicasOf(Vmid vmid)
    {
        var targets = JobsOf(vmid).Where(job => !job.IsOn("disable") && job["remove_job"] is null).Select(job => job["target"]);
        return [.. Others.Where(node => targets.Contains(node.Value) && Synced.Reaches(vmid, node))];
    }

    /// <summary>Why a node cannot take a guest that needs this storage; null when it can.</summary>
    public string? Missing(string storage, NodeName node) => Storage(storage) is { Disabled: false } known && known.IsOn(node) ? null : $"it has no storage {storage}";

    /// <summary>Why a volume on a storage that is not shared cannot be copied to another node at all; null when it can.</summary>
    public string? NotCopied(string storage) =>
        Storage(storage) is { Shared: false, Type: not ("dir" or "btrfs" or "zfspool" or "lvmthin" or "lvm") } known ? $"volumes of type {known.Type} are not copied to other hosts" : null;

    /// <summary>Where a guest can go: nowhere for the first of the reasons that hold everywhere, else where a node has no reason of its own.</summary>
    public GuestRoute Route(
        GuestType type, Vmid vmid, IEnumerable<string> everywhere, Func<NodeName, string?> there, IReadOnlyList<CopiedVolume> volumes)
    {
        var all = string.Join("; ", everywhere.Distinct());
        var followsRules = Ha.Manages(type, vmid) is not false;
        var barred = new Dictionary<NodeName, string>();
        foreach (var node in Others)
        {
            var reason = all.Length > 0 ? all : (followsRules ? Affinity.FindObstacle(type, vmid, node) : null) ?? there(node);
            if (reason is not null)
            {
                barred[node] = PlainText.Of(reason, 200);
            }
        }

        var allowedNodes = Others.Where(node => !barred.ContainsKey(node)).ToArray();
        var replicas = volumes.Any(volume => volume.IsReplicated) ? ReplicasOf(vmid).Intersect(allowedNodes).ToArray() : [];
        var notReplicated = ByStorage(volumes.Where(volume => !volume.IsReplicated));

        // A server that knows nothing of replicas reads this for each node.
        var copied = replicas.Length == allowedNodes.Length ? notReplicated : ByStorage(volumes);
        return new(vmid, barred)
        {
            CopiedBytes = copied.Count > 0 && allowedNodes is not [] ? copied : null,
            Replicas = replicas is [] ? null : new(replicas, notReplicated),
        };
    }

    private static Dictionary<string, long> ByStorage(IEnumerable<CopiedVolume> volumes) => volumes.Where(volume => volume.Bytes > 0)
        .GroupBy(volume => volume.Storage).ToDictionary(storage => storage.Key, storage => storage.Sum(volume => volume.Bytes));

    private IEnumerable<ConfigSection> JobsOf(Vmid vmid) =>
        Replications.Where(job => job.Type is "local" && job.Id.StartsWith($"{vmid}-", StringComparison.Ordinal));
}

/// <summary>A volume on a storage that is not shared.</summary>
/// <param name="Storage">Its storage.</param>
/// <param name="Bytes">What a whole copy of it takes; 0 when that is not known.</param>
/// <param name="IsReplicated">Whether the guest's replication jobs include it.</param>
internal sealed record CopiedVolume(string Storage, long Bytes, bool IsReplicated);
