using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Finds the guests that an updated node may be unable to migrate, because other nodes still run an older version of the same release.
/// <see cref="ReleaseMoves"/> deals with different major releases.
/// </summary>
internal static class MigrationBoundaries
{
    public const string Manager = "pve-manager";

    // From this version on, any write to a guest's configuration gives it a uid, with which it can't migrate to an older node.
    private static readonly string[] Known = ["9.2.33"];

    /// <summary>True when a rolling update installs Proxmox VE's own updates, and then decides about each reboot.</summary>
    public static bool UpdatesProxmox(CampaignOrder order) =>
        order is { Mode: PatchMode.Apply, ByHand: false, RemoveKernel: null, DebianSecurity: false, Fixes: null }
        && !HoldChecks.Covers(order.Exclusions, Manager);

    /// <summary>Lists the nodes that a rolling update would update.</summary>
    public static NodeName[] ListUpdated(CampaignOrder order, ClusterPicture picture)
    {
        return UpdatesProxmox(order) ? [.. picture.Nodes.Where(IsUpdated).Select(node => node.Node)] : [];

        bool IsUpdated(NodePicture node)
        {
            var isChosen = order.Nodes?.Contains(node.Node) ?? order.Scheduled?.Any(slot => slot.Node == node.Node) ?? true;
            var refusal = node.Policy.Refuse(node.Node.Value, changes: true, isUnattended: order.Scheduled is not null);
            return isChosen && !node.WatchesOnly && refusal is null;
        }
    }

    /// <summary>Lists the nodes that run an older version of the same release as this one.</summary>
    public static NodeName[] ListOlder(ClusterPicture picture, NodeName node) =>
        [.. picture.Nodes.Where(other => IsOlder(other, picture.Find(node))).Select(other => other.Node)];

    /// <summary>Returns the cluster as it will be once these nodes have the highest version that any node has or is offered.</summary>
    public static ClusterPicture Update(ClusterPicture picture, IReadOnlyCollection<NodeName> nodes, string? offered = null)
    {
        var updated = picture.Nodes.Where(node => nodes.Contains(node.Node)).ToArray();
        var versions = picture.Nodes.Select(node => node.PveVersion).Append(offered).OfType<string>().ToLookup(MajorOf);
        return picture with { Nodes = [.. picture.Nodes.Select(Project)] };

        NodePicture Project(NodePicture node)
        {
            var caughtUp = updated.Where(other => IsOlder(other, node)).Select(other => other.Node).ToArray();
            var version = node.PveVersion;
            if (version is not null && nodes.Contains(node.Node))
            {
                version = versions[MajorOf(version)].Max(DebianVersion.Order);
            }

            var guests = caughtUp is [] ? node.Guests : node.Guests?.Select(guest => guest.WithoutRefusalsOf(caughtUp)).ToArray();
            return node with { PveVersion = version, Guests = guests };
        }
    }

    /// <summary>Says why a node's guests can't leave as they would if all nodes had its version; null when they can.</summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="node">The node.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="next">The nodes that can still be updated first, if a refusal only shows later.</param>
    /// <param name="now">The server's clock.</param>
    public static string? FindObstacle(
        CampaignOrder order, NodeName node, ClusterPicture picture, IReadOnlyCollection<NodeName> next, DateTimeOffset now)
    {
        var older = ListOlder(picture, node);
        if (older is [] || !UpdatesProxmox(order) || picture.Find(node) is not { Guests: { } guests, PveVersion: { } version })
        {
            return null;
        }

        var actual = GuestMoves.Of(order, node, picture, now).ToDictionary(move => move.Vmid);
        var planned = GuestMoves.Of(order, node, Update(picture, older, version), now);
        foreach (var move in planned.Where(move => move.Way is GuestWay.Migrate or GuestWay.Ha))
        {
            var guest = guests.First(candidate => candidate.Vmid == move.Vmid);
            if (older.Where(other => Stops(other, guest, move)).ToArray() is [_, ..] obstacles)
            {
                return $"{move.Vmid} {move.Name} may be unable to migrate to {obstacles.Listed()}, "
                    + $"where Proxmox VE is older than {version}";
            }
        }

        return null;

        bool Stops(NodeName other, GuestPicture guest, GuestMove move)
        {
            var isTarget = move.Way is GuestWay.Ha ? MayBeChosenByHa(guest, move, other) : actual[move.Vmid].Target == other;
            var olderNode = picture.Find(other)!;
            if (guest.IsRefusedBy(other) || IsKnownBetween(olderNode, picture.Find(node)))
            {
                return isTarget || actual[move.Vmid].Way is GuestWay.ShutDown;
            }

            // Proxmox VE only answers for a guest without its snapshots once they are gone, and a point release is the likeliest boundary.
            return isTarget && move.RemovesSnapshots && !next.Contains(other) && PointOf(olderNode.PveVersion!) != PointOf(version);
        }
    }

    /// <summary>True when guests are known to be unable to migrate from the newer of two nodes to the older one.</summary>
    public static bool IsKnownBetween(NodePicture older, NodePicture? newer) =>
        IsOlder(older, newer) && Known.Any(boundary => Crosses(boundary, older.PveVersion!, newer!.PveVersion!));

    public static bool IsOlder(NodePicture node, NodePicture? than) =>
        node.PveVersion is { } own && than?.PveVersion is { } other
        && MajorOf(own) == MajorOf(other) && DebianVersion.Order.Compare(own, other) < 0;

    private static bool MayBeChosenByHa(GuestPicture guest, GuestMove move, NodeName node)
    {
        var route = guest.UnrefusedRoute ?? guest.Route;
        var barred = move.RemovesSnapshots ? route?.WithoutOurSnapshots?.Barred : route?.Barred;
        return barred?.ContainsKey(node) is not true;
    }

    private static bool Crosses(string boundary, string older, string newer) =>
        DebianVersion.Order.Compare(older, boundary) < 0 && DebianVersion.Order.Compare(boundary, newer) <= 0;

    private static string MajorOf(string version) => version.Split('.')[0];

    private static string? PointOf(string version) => version.Split('.', '-').ElementAtOrDefault(1);
}
