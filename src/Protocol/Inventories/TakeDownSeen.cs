using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Inventories;

/// <summary>What Proxmox VE and Ceph say of taking a host down, asked by its agent at the time of the report.</summary>
/// <param name="Guests">Where each running guest could go, those that HA manages among them.</param>
public sealed record TakeDownSeen(IReadOnlyList<GuestRoute> Guests)
{
    /// <summary>
    /// Why this host's daemons of Ceph may not stop now (<c>ok-to-stop</c>), or why that could not be asked; null when they may, and
    /// without any.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CephProblem { get; init; }

    /// <summary>Ceph on this host; null without Ceph, when it did not answer, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CephHostSeen? Ceph { get; init; }

    /// <summary>The older kernels that may be unable to import this node's ZFS pools, each with the reason; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? UnfitKernels { get; init; }

    internal bool HasGaps() => Guests.Any(guest => guest is null || guest.HasGaps()) || Ceph?.HasGaps() is true
        || UnfitKernels?.Values.Any(reason => reason is null) is true;
}

/// <summary>Where a running guest could go.</summary>
/// <param name="Vmid">The guest.</param>
/// <param name="Barred">The other members to which Proxmox VE would not move it as it is now, each with the reason in a person's words.</param>
public sealed record GuestRoute(Vmid Vmid, IReadOnlyDictionary<NodeName, string> Barred)
{
    /// <summary>Bytes that a move would copy, by the storage that the other node needs room on; null when nothing is copied.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, long>? CopiedBytes { get; init; }

    /// <summary>The members that have replicas of its volumes; null when none has, and from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReplicaRoute? Replicas { get; init; }

    /// <summary>Why it is not known where it could go; null when it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    /// <summary>Why the Backup Server in this container may not stop now, such as its tasks; null when it may, and without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BackupServerProblem { get; init; }

    /// <summary>Where it could go without our snapshots; null when they bar no node, and from an agent that can't remove them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RouteWithoutSnapshots? WithoutOurSnapshots { get; init; }

    /// <summary>
    /// The members that Proxmox VE refuses for a reason that may end with their update, each with that reason; null for none. They are not
    /// among the barred ones.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<NodeName, string>? Refusals { get; init; }

    /// <summary>Bars more members, with and without our snapshots.</summary>
    public GuestRoute Bar(IReadOnlyDictionary<NodeName, string> more)
    {
        return this with
        {
            Barred = Merge(Barred),
            WithoutOurSnapshots = WithoutOurSnapshots is { } freed ? freed with { Barred = Merge(freed.Barred) } : null,
        };

        Dictionary<NodeName, string> Merge(IReadOnlyDictionary<NodeName, string> barred) =>
            barred.Concat(more).DistinctBy(one => one.Key).ToDictionary();
    }

    /// <summary>Whether a member has replicas of its volumes.</summary>
    public bool HasReplicaOn(NodeName node) => Replicas?.Nodes.Contains(node) is true;

    /// <summary>Bytes that a move to this member would copy, by storage; null or empty when nothing is copied.</summary>
    public IReadOnlyDictionary<string, long>? CopiedTo(NodeName node) => HasReplicaOn(node) ? Replicas!.CopiedBytes : CopiedBytes;

    internal bool HasGaps() =>
        Barred.Values.Concat(Refusals?.Values ?? []).Any(reason => reason is null) || WithoutOurSnapshots?.HasGaps() is true;
}

/// <summary>The way of a guest to the members that have replicas of its volumes. Of those, only the changes are sent.</summary>
/// <param name="Nodes">The members.</param>
/// <param name="CopiedBytes">Bytes of the volumes that are not replicated, by storage.</param>
public sealed record ReplicaRoute(IReadOnlyList<NodeName> Nodes, IReadOnlyDictionary<string, long> CopiedBytes);

/// <summary>Where a running guest could go once our snapshots of it are removed.</summary>
/// <param name="Snapshots">Their names.</param>
/// <param name="Barred">The members to which it could still not go, each with the reason.</param>
public sealed record RouteWithoutSnapshots(IReadOnlyList<string> Snapshots, IReadOnlyDictionary<NodeName, string> Barred)
{
    /// <inheritdoc cref="GuestRoute.CopiedBytes"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, long>? CopiedBytes { get; init; }

    /// <inheritdoc cref="GuestRoute.Replicas"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReplicaRoute? Replicas { get; init; }

    /// <summary>Why the agent would not remove them for a move; null when it would.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Obstacle { get; init; }

    /// <summary>The guest's route then.</summary>
    public GuestRoute For(Vmid vmid) => new(vmid, Barred) { CopiedBytes = CopiedBytes, Replicas = Replicas };

    internal bool HasGaps() => Snapshots.Any(name => name is null) || Barred.Any(node => node.Value is null);
}
