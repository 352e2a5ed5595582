using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>The conditions around a <see cref="HandOver"/>. What is not known does not hold.</summary>
internal static class HandOverGates
{
    /// <summary>The condition that the node itself reports. While a person restarts it, it does not.</summary>
    public const string Online = "online";

    /// <summary>Before a node is emptied: it could not be taken back if its agent can't tell that its upgrade is complete.</summary>
    public static GateResult Packages(NodePicture? seen, NodeName node) => seen?.HasUnfinishedPackages switch
    {
        null => Wait("packages", $"{node} does not say whether dpkg has finished. If its agent is older than this server, upgrade it."),
        true => Wait("packages", $"dpkg has not finished on {node}. If it does not run any more, run dpkg --configure -a there."),
        false => new("packages", GateVerdict.Pass, $"No package is half installed on {node}."),
    };

    /// <summary>The conditions under which the person may restart the node now. What follows from its being away is none of them.</summary>
    public static IReadOnlyList<GateResult> WhileHeld(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var gates = new List<GateResult>();
        if (picture.Nodes.Count > 1)
        {
            gates.AddRange(OfOthers(campaign, node, picture, now));
        }

        gates.AddRange(picture.Duties?.For(node.Node) ?? []);
        var seen = picture.Find(node.Node);
        if (seen is null || !seen.IsFresh(now) || IsMissed(node.Node, picture, now))
        {
            gates.AddRange(CephWhileAway(node.Node, picture, now));
            gates.Add(Wait(Online, $"{node.Node} is offline. That is expected while it reboots."));
            return gates;
        }

        gates.AddRange([CephGates.BeforeReboot(campaign.Order!, seen, picture, now), Gates.Tasks(seen, node.Node), Empty(node, seen)]);
        gates.AddRange(BootGates.BeforeReboot(campaign.Order!, seen, picture));
        return gates;
    }

    /// <summary>The conditions for taking the node back after the person's word.</summary>
    public static IReadOnlyList<GateResult> BeforeGoingOn(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var gates = BeforeEnding(campaign, node, picture, now).ToList();
        if (picture.Find(node.Node) is { } seen && IsSince(seen, node, now))
        {
            gates.AddRange(Gates.Settled(campaign, node.Node, picture, now));
            gates.AddRange(ReleaseMoves.BeforeFailback(campaign, node, picture, now));
            if (CephSteps.Away(campaign, node, seen, now) is { } away)
            {
                gates.Add(Wait(CephGates.Gate, away));
            }
        }

        return gates;
    }

    /// <summary>The least that must hold before guests return to the node, also when the campaign is aborted.</summary>
    public static IReadOnlyList<GateResult> BeforeEnding(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        if (picture.Find(node.Node) is not { } seen || !IsSince(seen, node, now))
        {
            return [Wait(Online, $"Waiting for {node.Node} to report.")];
        }

        var isUp = QuorumCount.Of(picture, now).Value is { IsQuorate: true } count && count.IsUp(node.Node);
        GateResult online = isUp
            ? new(Online, GateVerdict.Pass, $"{node.Node} is online and part of the quorum.")
            : Wait(Online, $"{node.Node} is not part of the quorum.");

        // Only a node that is handed over is emptied, and has the conditions of its restart watched.
        var warning = " Reboot it only when no guest runs there and the other nodes are well.";
        if (HandOver.NodeOf(campaign) is not null)
        {
            var ofReboot = WhileHeld(campaign, node, picture, now);
            warning = ofReboot.Hold() ? string.Empty : $" Do not reboot it now. {ofReboot.Reasons()}";
        }

        return [online, Packages(seen, node.Node), Restarted(seen, warning), Release(seen)];
    }

    /// <summary>True for a fresh report that was made after the node's step began.</summary>
    public static bool IsSince(NodePicture seen, NodeProgress node, DateTimeOffset now) => seen.IsFresh(now) && seen.At > node.Since;

    private static IEnumerable<GateResult> OfOthers(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var otherNodes = picture.Nodes.Where(other => other.Node != node.Node).Select(other => Without(other, node.Node));
        var others = picture with { Nodes = [.. otherNodes] };
        var count = QuorumCount.Of(others, now);
        yield return Gates.Nodes(others, count, now);
        if (count.Value is { } votes && votes.Online < votes.Needed)
        {
            yield return Wait("votes", $"Without {node.Node}, only {votes.Online} of the {votes.Needed} needed votes are known to stay.");
        }

        yield return Gates.Ha(campaign, node.Node, others, now);
        var requested = others.Nodes.Where(other => IsSince(other, node, now)).Select(other => other.Sees?.Ha?.MaintenanceRequested);
        if (node.Maintenance && requested.Any(names => names?.Contains(node.Node.Value) is false))
        {
            var cure = $"To set it again: ha-manager crm-command node-maintenance enable {node.Node}";
            yield return Wait("maintenance", $"{node.Node} is not in maintenance mode any more, so HA may migrate guests there. {cure}.");
        }
    }

    // HA calls a node that restarts unknown, and its local manager dead.
    private static NodePicture Without(NodePicture voice, NodeName node)
    {
        if (voice.Sees is not { Ha: { } ha } sees)
        {
            return voice;
        }

        var rest = ha with
        {
            Nodes = ha.Nodes.Where(entry => entry.Key != node.Value).ToDictionary(),
            Lrms = ha.Lrms?.Where(entry => entry.Key != node.Value).ToDictionary(),
        };
        return voice with { Sees = sees with { Ha = rest } };
    }

    private static bool IsMissed(NodeName node, ClusterPicture picture, DateTimeOffset now) => picture.Nodes
        .Where(voice => voice.IsFresh(now) && voice.Sees is { Quorate: true })
        .Any(voice => voice.Sees!.Members.Any(member => member.Node == node && !member.Online));

    // Ceph warns of the node's monitors and OSDs while it is away.
    private static IEnumerable<GateResult> CephWhileAway(NodeName node, ClusterPicture picture, DateTimeOffset now) => picture.Nodes
        .Where(voice => voice.Node != node && voice.IsFresh(now) && voice.Sees?.Ceph is { Health: not ("HEALTH_OK" or "HEALTH_WARN") })
        .Select(voice => Wait("ceph", $"Ceph is {voice.Sees!.Ceph!.Health ?? "silent"} as {voice.Node} sees it."))
        .Take(1);

    // A guest that was shut down and starts at boot is there again after the first restart.
    private static GateResult Empty(NodeProgress node, NodePicture seen)
    {
        if (seen.Guests is null)
        {
            return Wait("guests", $"{node.Node} could not list its guests.");
        }

        var left = (node.Guests ?? []).Where(move => move.Way is GuestWay.Leave).Select(move => move.Vmid).ToHashSet();
        var running = seen.Guests
            .Where(guest => guest is { Template: false, Status: not GuestStatus.Stopped } && !left.Contains(guest.Vmid));
        if (running.FirstOrDefault() is { } first)
        {
            return Wait("guests", $"{first.Vmid} {first.Name} runs on {node.Node}. Migrate it away or shut it down first.");
        }

        return new("guests", GateVerdict.Pass, $"No guest has come to {node.Node}.");
    }

    private static GateResult Restarted(NodePicture seen, string warning)
    {
        return seen.RebootRequired switch
        {
            null => Wait("restart", $"{seen.Node} does not say whether it needs a reboot."),
            true => Wait("restart", $"{seen.Node} still needs a reboot: {seen.RebootReason ?? "it gives no reason"}.{warning}"),
            false => new("restart", GateVerdict.Pass, $"{seen.Node} needs no reboot."),
        };
    }

    private static GateResult Release(NodePicture seen) => seen.PveRelease is { } release
        ? new("release", GateVerdict.Pass, $"{seen.Node} runs Proxmox VE {release}.")
        : Wait("release", $"{seen.Node} does not say which Proxmox VE it runs. Check pveversion there.");

    private static GateResult Wait(string name, string reason) => new(name, GateVerdict.Wait, reason);
}
