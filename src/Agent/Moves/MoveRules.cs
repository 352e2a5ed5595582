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
    /// <summary>A storage; null when there is none. Every node has <c>local</c>, whether the file says so or not.</summary>
    public StorageCfg? Storage(string name) =>
        Storages.FirstOrDefault(one => one.Name == name) ?? (name is "local" ? new(name, "dir", [], Shared: false, Disabled: false, Pool: null) : null);

    /// <summary>The nodes to which a guest is replicated.</summary>
    public IReadOnlyList<string> ReplicatedTo(Vmid vmid) =>
        [.. Replications.Where(job => job.Type is "local" && job.Id.StartsWith($"{vmid}-", StringComparison.Ordinal)).Select(job => job["target"]).OfType<string>()];

    /// <summary>Why a node cannot take a guest that needs this storage; null when it can.</summary>
    public string? Missing(string storage, NodeName node) => Storage(storage) is { Disabled: false } known && known.IsOn(node) ? null : $"it has no storage {storage}";

    /// <summary>Why a volume on a storage that is not shared cannot be copied to another node at all; null when it can.</summary>
    public string? NotCopied(string storage) =>
        Storage(storage) is { Shared: false, Type: not ("dir" or "btrfs" or "zfspool" or "lvmthin" or "lvm") } known ? $"volumes of type {known.Type} are not copied to other hosts" : null;

    /// <summary>Where a guest can go: nowhere for the first of the reasons that hold everywhere, else where a node has no reason of its own.</summary>
    public GuestRoute Route(GuestType type, Vmid vmid, IEnumerable<string> everywhere, Func<NodeName, string?> there, Dictionary<string, long> copied)
    {
        var all = string.Join("; ", everywhere.Distinct());
        var allowed = Ha.Manages(type, vmid) is false ? null : Affinity.Allowed(type, vmid);
        var barred = new Dictionary<NodeName, string>();
        foreach (var node in Others)
        {
            var reason = all.Length > 0 ? all
                : allowed?.Contains(node.Value) is false ? $"HA's rules keep it on {string.Join(", ", allowed)}"
                : there(node);
            if (reason is not null)
            {
                barred[node] = PlainText.Of(reason, 200);
            }
        }

        return new(vmid, barred) { CopiedBytes = copied.Count > 0 && barred.Count < Others.Count ? copied : null };
    }
}
