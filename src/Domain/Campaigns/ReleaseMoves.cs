using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Keeps guests from moving to an older major release of Proxmox VE, which Proxmox does not support. In a cluster that is known to have
/// several releases, one that is not known may be any. In other clusters nothing here applies.
/// </summary>
public static class ReleaseMoves
{
    /// <summary>The condition's name.</summary>
    public const string Gate = "releases";

    /// <summary>Its name once a person was told to upgrade the node. The stored name is what remembers that they may have begun.</summary>
    public const string UpgradeGate = "upgrade";

    /// <summary>Names the hosts of each release, for a plan; null unless there are several.</summary>
    public static string? Describe(ClusterPicture picture)
    {
        if (!IsMixed(picture))
        {
            return null;
        }

        var releases = picture.Nodes.GroupBy(node => node.PveRelease).OrderByDescending(hosts => hosts.Key)
            .Select(hosts =>
                $"{(hosts.Key is null ? "not known" : $"{hosts.Key}")} on {hosts.Select(node => node.Node).ToArray().Listed()}");
        return $"This cluster has different releases of Proxmox VE: {string.Join("; ", releases)}. No guest migrates to an older release.";
    }

    /// <summary>
    /// Says what is against a move: <c>never</c> for an older release or across one of the known <see cref="MigrationBoundaries"/>, and
    /// <c>wait</c> for an unknown release. Else null.
    /// </summary>
    internal static GateResult? Against(ClusterPicture picture, NodeName from, NodeName to)
    {
        var source = picture.Find(from);
        var target = picture.Find(to);
        if (target is null || !MigrationBoundaries.IsKnownBetween(target, source))
        {
            return AgainstRelease(picture, from, to);
        }

        var reason = $"{to} runs Proxmox VE {target.PveVersion}, which is older than {source!.PveVersion} on {from}";
        return new(Gate, GateVerdict.Never, reason);
    }

    // HA keeps to a boundary within a release by itself.
    private static GateResult? AgainstRelease(ClusterPicture picture, NodeName from, NodeName to)
    {
        if (from == to || !IsMixed(picture))
        {
            return null;
        }

        var source = picture.Find(from)?.PveRelease;
        var target = picture.Find(to)?.PveRelease;
        if (source is null || target is null)
        {
            return new(Gate, GateVerdict.Wait, $"it is not known which Proxmox VE {(source is null ? from : to)} runs");
        }

        return target < source
            ? new(Gate, GateVerdict.Never, $"{to} runs Proxmox VE {target}, which is older than {source} on {from}")
            : null;
    }

    /// <summary>True unless work would move a guest to a release that may be older.</summary>
    internal static bool Allows(ClusterPicture picture, CampaignWork work) =>
        work is not { Kind: NodeWork.MoveGuest, Target: { } target } || Against(picture, work.Via, target) is null;

    /// <summary>Says how HA could move a guest of a node down, away or on its way back; null when it can't.</summary>
    /// <param name="guest">A guest that HA manages.</param>
    /// <param name="node">Its node.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="isUpgraded">True when the node gets a newer release meanwhile. <see cref="BeforeFailback"/> checks that it did.</param>
    internal static GateResult? AgainstHa(GuestPicture guest, NodeName node, ClusterPicture picture, bool isUpgraded)
    {
        if (!IsMixed(picture))
        {
            return null;
        }

        var targets = picture.Nodes.Select(other => other.Node)
            .Where(other => guest.Route?.Barred.ContainsKey(other) is not true).ToArray();
        var found = targets.Select(other => AgainstRelease(picture, node, other));
        if (!isUpgraded && guest.HaFailback is not false)
        {
            found = found.Concat(targets.Select(other => AgainstRelease(picture, other, node)));
        }

        return found.OfType<GateResult>().MaxBy(gate => gate.Verdict);
    }

    /// <summary>The condition of a restart without a campaign: HA's shutdown policy may move guests away and back.</summary>
    internal static IEnumerable<GateResult> BeforeReboot(NodeName node, ClusterPicture picture)
    {
        var managed = (picture.Find(node)?.Guests ?? []).Where(guest => guest is { HaManaged: not false, Status: not GuestStatus.Stopped });
        foreach (var guest in managed)
        {
            if (AgainstHa(guest, node, picture, isUpgraded: false) is { } against)
            {
                return [Wait($"HA could migrate {guest.Vmid} {guest.Name} to an older release: {against.Reason}. Migrate or stop it first.")];
            }
        }

        return [];
    }

    /// <summary>What keeps a node in maintenance mode, whose end has HA bring its guests back; empty when nothing does.</summary>
    internal static IReadOnlyList<GateResult> BeforeFailback(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        if (!node.Maintenance)
        {
            return [];
        }

        var wasTold = node.WaitsFor?.Any(gate => gate.Name is UpgradeGate) is true;
        var stays = $"{node.Node} stays in maintenance mode.";
        foreach (var move in (node.Guests ?? []).Where(move => move.Way is GuestWay.Ha))
        {
            var newer = picture.Nodes.Where(other => move.Barred?.Contains(other.Node) is not true)
                .Select(other => AgainstRelease(picture, other.Node, node.Node)).OfType<GateResult>().FirstOrDefault();
            if (newer is not null && WhyDown(campaign, move, node, newer, picture, now) is { } down)
            {
                return [down with { Name = wasTold ? UpgradeGate : down.Name, Reason = $"{stays} {down.Reason}" }];
            }
        }

        // pveversion names the new release long before the upgrade ends. A hand-over has these conditions in any case.
        if (wasTold && HandOver.NodeOf(campaign) is null)
        {
            var gates = HandOverGates.BeforeEnding(campaign, node, picture, now);
            if (!gates.Hold())
            {
                return [new(UpgradeGate, GateVerdict.Wait, $"{stays} {gates.Reasons()}")];
            }
        }

        return [];
    }

    private static GateResult? WhyDown(
        CampaignState campaign, GuestMove move, NodeProgress node, GateResult newer, ClusterPicture picture, DateTimeOffset now)
    {
        var named = $"{move.Vmid} {move.Name}";
        var hosts = picture.Nodes.Where(host => host.IsFresh(now) && host.At > node.Since);
        if (hosts.Where(host => host.Guests?.Any(guest => guest.Vmid == move.Vmid) is true).ToArray() is not [var at])
        {
            return Wait($"It is not known where HA has {named}, and {newer.Reason}.");
        }

        var seen = at.Guests!.First(guest => guest.Vmid == move.Vmid);
        if (seen is { HaManaged: false } or { HaFailback: false })
        {
            return null;
        }

        var cure = $"take the guest out of HA: ha-manager remove {(move.Type is GuestType.Lxc ? "ct" : "vm")}:{move.Vmid}.";
        if (at.Node == node.Node)
        {
            var isKeptStopped = seen.HaState is "stopped" or "disabled" or "error";
            return !isKeptStopped && MayBeInMaintenance(campaign, node, at)
                ? Wait($"HA is still migrating {named} away, and {newer.Reason}. If it does not leave, {cure}")
                : null;
        }

        return AgainstRelease(picture, at.Node, node.Node) is { } against
            ? new(UpgradeGate, GateVerdict.Wait, $"HA would migrate {named} back, but {against.Reason}. Upgrade {node.Node}, or {cure}")
            : null;
    }

    // The report may be older than the request, until that can't take effect any more.
    private static bool MayBeInMaintenance(CampaignState campaign, NodeProgress node, NodePicture seen)
    {
        var request = node.Work.FirstOrDefault(work => work.Kind is NodeWork.MaintenanceOn);
        var lastEffect = node.Deadline + CampaignMachine.Limit(campaign.Order!, NodeStep.MaintenanceOn);
        if (request is { End.Succeeded: true } || (request is { End: null } && seen.At <= lastEffect))
        {
            return true;
        }

        return seen.Sees?.Ha?.MaintenanceRequested?.Contains(node.Node.Value) is not false;
    }

    private static bool IsMixed(ClusterPicture picture)
    {
        int? first = null;
        foreach (var node in picture.Nodes)
        {
            first ??= node.PveRelease;
            if (node.PveRelease is not null && node.PveRelease != first)
            {
                return true;
            }

            // Each major release has a Debian of its own, so a host whose pveversion fails still shows that it is different.
            if (node is { PveRelease: null, DebianRelease: { } debian }
                && picture.Nodes.Any(other => other.DebianRelease is not null && other.DebianRelease != debian))
            {
                return true;
            }
        }

        return false;
    }

    private static GateResult Wait(string reason) => new(Gate, GateVerdict.Wait, reason);
}
