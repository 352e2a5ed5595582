using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Lets a halted campaign go on without the node that has halted it. The next node's guests may move there, and its vote is needed while
/// the next one restarts. So only a node is skipped that is up, whole, and as the campaign found it.
/// </summary>
public static class HostSkips
{
    /// <summary>The refusal when the campaign has not halted at that node.</summary>
    public const string NothingToSkip = "nothing-to-skip";

    /// <summary>The refusal when going on without the node could do harm.</summary>
    public const string Unsafe = "unsafe-to-skip";

    private const string ResumeOrEnd = "Then resume the rolling update, or end it.";

    /// <summary>Says why the campaign's own state forbids skipping the node at which it has halted; null when it does not.</summary>
    public static Refusal? Obstacle(CampaignState campaign)
    {
        if (campaign is not { Status: CampaignStatus.Halted, Current: { } node })
        {
            return new(NothingToSkip, "The rolling update has not halted at a node.");
        }

        if (Harm(campaign, node) is { } harm)
        {
            return new(Unsafe, $"{node.Node} can't be skipped. {harm}");
        }

        return null;
    }

    /// <summary>Skips the node at which a campaign has halted, and goes on with the next. Idempotent.</summary>
    /// <param name="campaign">The campaign.</param>
    /// <param name="host">The node that the person means.</param>
    /// <param name="picture">The cluster as it is known now.</param>
    /// <param name="by">Who says so.</param>
    /// <param name="now">The server's clock.</param>
    public static Outcome<CampaignState> Skip(CampaignState campaign, NodeName host, ClusterPicture picture, string by, DateTimeOffset now)
    {
        if (CampaignEnding.WaitingAt(campaign) is { } awaited && awaited.Node == host)
        {
            return CampaignEnding.GiveUp(campaign, awaited, by, now);
        }

        if (IsSkipped(campaign, host))
        {
            return campaign;
        }

        if (campaign is { Status: CampaignStatus.Halted, Current: { } other } && other.Node != host)
        {
            return new Refusal(NothingToSkip, $"The rolling update has halted at {other.Node}, not at {host}.");
        }

        if ((Obstacle(campaign) ?? ObstacleNow(campaign, host, picture, now)) is { } refusal)
        {
            return refusal;
        }

        var node = campaign.Current!;
        var left = node.PatchedAt is null ? "It is not updated." : "It is updated, but not rebooted.";
        var running = campaign with { Status = CampaignStatus.Running, Reason = null };
        var note = $"{by} skipped {host}. {left}";
        return running.Go(node with { Note = $"{note} The cause: {campaign.Reason}" }, NodeStep.Skipped, note, now);
    }

    /// <summary>True when the campaign has passed over this node and gone on.</summary>
    public static bool IsSkipped(CampaignState campaign, NodeName host) =>
        campaign.Nodes.Any(node => node.Node == host && node is { Step: NodeStep.Skipped, Note: not null });

    /// <summary>True when work may have left its node with a part of its updates.</summary>
    internal static bool MayLeavePart(CampaignOrder order, CampaignWork work) =>
        order.Mode is PatchMode.Apply
        && work is { Kind: NodeWork.PatchNode, End: { Succeeded: false, NeverRan: false, ChangedNothing: false } };

    private static string? Harm(CampaignState campaign, NodeProgress node)
    {
        if (CampaignSteps.IsBusy(node))
        {
            return $"A task there has not reported its end, and may still run. Check that its agent reports. {ResumeOrEnd}";
        }

        if (HandOver.NodeOf(campaign) is not null)
        {
            return $"Its upgrade may be half done, and guests of the next node could migrate there. Remove the cause. {ResumeOrEnd}";
        }

        if (node.Step is NodeStep.Reboot or NodeStep.CephRestart or NodeStep.Back || node.MissesDaemons)
        {
            return $"It is not known to be back, and the next reboot could cost quorum. Bring it up. {ResumeOrEnd}";
        }

        if (node.Maintenance || campaign.CephFlags.Count > 0)
        {
            return $"Maintenance mode or Ceph's noout flag is still set for it. Remove the cause. {ResumeOrEnd}";
        }

        if (node.Step is NodeStep.RemoveKernel)
        {
            return $"Its bad kernel is not removed yet. Remove the cause. {ResumeOrEnd}";
        }

        if (node.Step is NodeStep.Settle)
        {
            return $"Its work is done, but the cluster is not healthy. Remove the cause. {ResumeOrEnd}";
        }

        if (node.Guests is { Count: > 0 })
        {
            return $"Its guests are not all back and running. Remove the cause. {ResumeOrEnd}";
        }

        if (node.Rebooted)
        {
            return "Its new kernel did not come up, and the next node would get the same one. Repair or remove that kernel. " + ResumeOrEnd;
        }

        var isInPart = node.PartlyUpdated || node.Work.Any(work => MayLeavePart(campaign.Order!, work));
        if (isInPart && node.PatchedAt is null)
        {
            return "Its update failed and may be half installed, and guests of the next node could migrate there. "
                + $"Remove the cause. {ResumeOrEnd}";
        }

        if (campaign.Order!.Canary == node.Node)
        {
            return $"It goes first to test the updates for the other nodes. Remove the cause. {ResumeOrEnd}";
        }

        return null;
    }

    private static Refusal? ObstacleNow(CampaignState campaign, NodeName host, ClusterPicture picture, DateTimeOffset now)
    {
        if (campaign.Order!.Mode is PatchMode.DryRun)
        {
            return null;
        }

        if (now >= campaign.Order.WindowEnd)
        {
            return new(Unsafe, $"{host} can't be skipped. The window has ended, so no other node may begin. Resume with a later end.");
        }

        var gates = Gates.Settled(campaign, host, picture, now);
        if (!gates.Hold())
        {
            return new(Unsafe, $"{host} can't be skipped now, because no other node may begin either. {gates.Reasons()}");
        }

        return null;
    }
}
