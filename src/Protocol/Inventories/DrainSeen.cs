using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Protocol.Inventories;

/// <summary>What an agent has changed on its node for a rolling update, and has not seen undone yet.</summary>
/// <param name="Campaign">The rolling update that made the last change.</param>
/// <param name="StoppedGuests">The guests that it has shut down.</param>
/// <param name="Maintenance">Whether it has put the node into HA's maintenance mode.</param>
/// <param name="NoOut">The OSDs on which it has set <c>noout</c>, or <see cref="WholeCluster"/>.</param>
/// <param name="UndoAt">When it undoes these changes itself, by its own clock; null when it leaves that to the server or a user.</param>
public sealed record DrainSeen(
    JobId? Campaign, IReadOnlyList<Vmid> StoppedGuests, bool Maintenance, IReadOnlyList<string> NoOut, DateTimeOffset? UndoAt)
{
    /// <summary>Stands in <see cref="NoOut"/> for the flag of the whole Ceph cluster.</summary>
    public const string WholeCluster = "cluster";

    internal bool HasGaps() => StoppedGuests is not { Count: <= Inventory.MaxItems } || NoOut is not { Count: <= Inventory.MaxItems }
        || !NoOut.All(name => name is WholeCluster || CephDaemon.IsName(name));
}
