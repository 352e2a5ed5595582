using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Says whose word a campaign needs anew: left alone, nodes report every few minutes, and it would wait for them at each step.</summary>
public static class CampaignReports
{
    /// <summary>How often nodes report while a campaign's conditions are looked at; two of these without a word, and nobody knows how a node is.</summary>
    public static readonly TimeSpan Pace = TimeSpan.FromSeconds(15);

    /// <summary>How old a word may be while a step is done but for the world to say so.</summary>
    public static readonly TimeSpan Awaiting = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How old an answer may be that a plan is made from. Whoever has a plan shown looks again with each report: that must not lead to the
    /// next one.
    /// </summary>
    public static readonly TimeSpan PlanAge = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The nodes whose agents are to say what taking them down would mean before a plan is made: those that can, and have not lately.
    /// </summary>
    /// <param name="picture">The cluster.</param>
    /// <param name="nodes">The nodes the plan is about; null for all.</param>
    /// <param name="now">The server's clock.</param>
    public static IReadOnlyList<NodeName> Unanswered(ClusterPicture picture, IReadOnlyList<NodeName>? nodes, DateTimeOffset now) =>
    [
        .. picture.Nodes
            .Where(node => node.AnswersTakeDown && nodes?.Contains(node.Node) is not false)
            .Where(node => node.TakeDownAt is not { } at || now - at >= PlanAge)
            .Select(node => node.Node),
    ];

    /// <summary>The nodes to be asked for a report now.</summary>
    /// <param name="campaign">The campaign.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="due">What is due and known not to have been asked for yet: its conditions are looked at.</param>
    /// <param name="ended">When the last of its work was found to have ended: what was said before tells nothing of that. Null when it is not known.</param>
    /// <param name="now">The server's clock.</param>
    public static IReadOnlyList<NodeName> Wanted(CampaignState campaign, ClusterPicture picture, bool due, DateTimeOffset? ended, DateTimeOffset now)
    {
        if (campaign.IsOver || campaign.Status is CampaignStatus.Halted || campaign.Current is not { } node
            || (campaign.Status is CampaignStatus.Paused && node.Step.IsGate() && HandOver.NodeOf(campaign) is null))
        {
            return [];
        }

        TimeSpan? most = node.Step switch
        {
            NodeStep.Approval => campaign.Order!.ByHand ? Pace : null,
            NodeStep.Settle => now + Pace < node.Deadline ? null : Pace,
            NodeStep.Ready when node.RestartedDaemons is not null => Awaiting, // Ceph recovers from each restart within seconds
            NodeStep.Pending or NodeStep.Preflight or NodeStep.Ready or NodeStep.LastLook => Pace,
            NodeStep.RemoveKernel when node.Work is [] => Pace,
            NodeStep.Reboot when node.RunsOwnReboot && CampaignSteps.IsBusy(node) => Pace,
            NodeStep.Drain when node.Work.Any(work => work.End is { Succeeded: false }) => Awaiting, // its guest may be down
            NodeStep.Drain when CampaignSteps.IsBusy(node) && node.Guests?.Count > 1 => Pace,
            _ when CampaignSteps.IsBusy(node) => due ? Pace : null,
            NodeStep.CephRestart => Awaiting,
            NodeStep.Assess or NodeStep.MaintenanceOn or NodeStep.Drain or NodeStep.Reboot or NodeStep.Back or NodeStep.MaintenanceOff or NodeStep.GuestsHome => Awaiting,
            _ => null,
        };
        var since = ended is { } end && end > node.Since ? end : node.Since;
        return most is not { } age ? [] : [.. picture.Nodes.Where(IsWanted).Select(one => one.Node)];

        bool IsWanted(NodePicture one) => SaidAt(campaign, one, due) is not { } at || at <= since || now - at >= age;
    }

    /// <summary>When a node said what is wanted of it, by the server's clock; null when it has not.</summary>
    /// <param name="campaign">The campaign.</param>
    /// <param name="node">The node.</param>
    /// <param name="due">What is due and known not to have been asked for yet.</param>
    public static DateTimeOffset? SaidAt(
        CampaignState campaign, NodePicture node, bool due) => AsksTakeDown(campaign, node, due) ? node.TakeDownAt : node.At;

    /// <summary>
    /// Whether a node is asked, too, what taking it down would mean: as long as that decides something, since it takes programs on its
    /// host.
    /// </summary>
    /// <param name="campaign">The campaign.</param>
    /// <param name="node">The node.</param>
    /// <param name="due">What is due and known not to have been asked for yet.</param>
    public static bool AsksTakeDown(CampaignState campaign, NodePicture node, bool due) =>
        node.AnswersTakeDown && campaign.Current is { } current && current.Node == node.Node
        && current.Step switch
        {
            NodeStep.Ready => true,
            NodeStep.LastLook => node.Sees?.Ceph is not null,
            NodeStep.Approval => campaign.Order!.ByHand && node.Sees?.Ceph is not null,
            NodeStep.Reboot or NodeStep.CephRestart or NodeStep.Back or NodeStep.Settle when !CampaignSteps.IsBusy(current) =>
                current.CephDaemons is not null,
            NodeStep.CephFlagsOn or NodeStep.MaintenanceOn or NodeStep.Drain or NodeStep.Reboot or NodeStep.CephRestart =>
                due && node.Sees?.Ceph is not null,
            _ => false,
        };
}
