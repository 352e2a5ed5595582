using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Domain.Campaigns.CampaignSteps;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Lets an updated node wait for its reboot until the other nodes are updated too, if one of the <see cref="MigrationBoundaries"/> would
/// otherwise cost a guest its migration. The nodes then reboot in their original order.
/// </summary>
internal static class PostponedReboots
{
    // An agent repeats a refusal of Proxmox VE for half a minute, and it then takes two reports until we hear the new answer.
    private static readonly TimeSpan RefusalsLast = TimeSpan.FromMinutes(2);

    /// <summary>Postpones or drops the reboot of a node that is about to be drained; null when the drain may go ahead.</summary>
    public static CampaignState? BeforeDrain(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        if (node is not { Guests: null, BootId: null, Work: [] } || !MigrationBoundaries.UpdatesProxmox(campaign.Order!))
        {
            return null;
        }

        if (campaign.Nodes.TakeWhile(other => other.Node != node.Node).FirstOrDefault(other => other.IsPostponed) is { } first)
        {
            return Restored(campaign, Postpone(node, $"{node.Node} is updated, and reboots after {first.Node}."), now);
        }

        var next = ListOlderToUpdate(campaign, node, picture);
        if (MigrationBoundaries.FindObstacle(campaign.OrderAt(node.Node), node.Node, picture, next, now) is not { } obstacle)
        {
            return AwaitNewAnswer(campaign, node, picture, now);
        }

        var dropped = $"{node.Node} needs a reboot and was not rebooted, because {obstacle}. Start a rolling update of all nodes.";
        node = next is []
            ? node with { Note = dropped, MissesReboot = true }
            : Postpone(node, $"{node.Node} reboots after the other nodes are updated, because {obstacle}.");
        return Restored(campaign.Tell(node.Node, node.Note!, now), node, now);
    }

    /// <summary>Undoes a drain in which an older node has refused a guest that would now be shut down; null for any other drain.</summary>
    public static CampaignState? AfterRefusal(
        CampaignState campaign, NodeProgress node, IEnumerable<GuestMove> refused, ClusterPicture picture, DateTimeOffset now)
    {
        var next = ListOlderToUpdate(campaign, node, picture);
        if (refused.FirstOrDefault(move => move.Target is { } target && next.Contains(target)) is not { } guest || node.BootId is not null)
        {
            return null;
        }

        var note = $"{node.Node} reboots after the other nodes are updated, because {guest.Vmid} {guest.Name} could not migrate to "
            + $"{guest.Target}, where Proxmox VE is older.";
        return campaign.Go(Postpone(node, note), NodeStep.Back, $"{note} Its migration failed: {guest.Failure}.", now);
    }

    /// <summary>Takes up a postponed node again. It may have been rebooted by hand meanwhile, so it is assessed again.</summary>
    public static CampaignState Resume(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        node = node with { WaitsForOthers = false, Note = null, Approved = false, SnapshotsRemoved = null, Anew = 0 };
        return campaign.Go(node, NodeStep.Assess, $"Returning to {node.Node} for its reboot.", now);
    }

    /// <summary>Describes a postponed node that gets no second turn.</summary>
    public static string DescribeUnfinished(NodeProgress node) => $"{node.Node} is updated, but not rebooted.";

    private static NodeProgress Postpone(NodeProgress node, string note) => node with { WaitsForOthers = true, Note = note };

    private static NodeName[] ListOlderToUpdate(CampaignState campaign, NodeProgress node, ClusterPicture picture)
    {
        var pending = campaign.Nodes.Where(other => other is { Step: NodeStep.Pending, PatchedAt: null }).Select(other => other.Node);
        var older = MigrationBoundaries.ListOlder(picture, node.Node);
        return MigrationBoundaries.UpdatesProxmox(campaign.Order!) ? [.. older.Intersect(pending)] : [];
    }

    private static CampaignState? AwaitNewAnswer(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var updated = campaign.Nodes.Where(other => other.PatchedAt > now - RefusalsLast);
        var guests = picture.Find(node.Node)?.Guests ?? [];
        if (!updated.Any(other => guests.Any(guest => guest.IsRefusedBy(other.Node))))
        {
            return null;
        }

        var gate = new GateResult("guests", GateVerdict.Wait, $"Waiting for {node.Node} to check again where its guests can migrate.");
        return Waiting(campaign, node, [gate], now);
    }
}
