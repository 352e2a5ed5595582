using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Names the guests that were running before a node's turn and are down when the campaign halts.</summary>
internal static class StrandedGuests
{
    /// <summary>Puts their names in front of the reason for a halt.</summary>
    public static CampaignState NameInHalt(CampaignState campaign, ClusterPicture picture, DateTimeOffset now)
    {
        if (campaign is not { Status: CampaignStatus.Halted, Current: { Guests: { } moves } node })
        {
            return campaign;
        }

        var down = moves.Where(move => IsDown(node, move, picture, now)).OrderBy(move => move.Vmid)
            .Select(move => $"{move.Vmid} {move.Name}");
        var names = down.ToArray();
        if (names is [])
        {
            return campaign;
        }

        var text = $"{names.Listed()} {(names.Length is 1 ? "is" : "are")} down.";
        return (campaign with { Reason = $"{text} {campaign.Reason}" }).WithLast(news => news with { Text = $"{news.Text} {text}" });
    }

    private static bool IsDown(NodeProgress node, GuestMove move, ClusterPicture picture, DateTimeOffset now)
    {
        // The last report may be from before this start.
        if (node.Work.Any(work => work.Vmid == move.Vmid && work is { Kind: NodeWork.StartGuest, End.Succeeded: true }))
        {
            return false;
        }

        var newest = picture.Nodes.Where(one => one.IsFresh(now) && one.At > node.Since).OrderByDescending(one => one.At)
            .SelectMany(one => one.Guests ?? []).FirstOrDefault(guest => guest.Vmid == move.Vmid);
        if (newest is not null)
        {
            return newest.Status is GuestStatus.Stopped;
        }

        var isNodeAway = node.Step is NodeStep.Reboot && !CampaignSteps.HasStayedUp(node);
        var wasStopped = move.Way is GuestWay.ShutDown && !OwnReboots.Stops(node, move);
        return wasStopped || (isNodeAway && move.Way is GuestWay.ShutDown or GuestWay.Leave && IsSeenOffline(node, picture, now));
    }

    // A node that merely doesn't report may have started its guests by itself.
    private static bool IsSeenOffline(NodeProgress node, ClusterPicture picture, DateTimeOffset now) => picture.Nodes.Any(
        voice => voice.IsFresh(now) && voice.Sees?.Members.Any(member => member.Node == node.Node && !member.Online) is true);
}
