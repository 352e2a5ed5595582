using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// The time in which an emptied node belongs to a person, who upgrades and restarts it. The node waits at
/// <see cref="NodeStep.Approval"/>, as for any word of a person, and their "go on" is <see cref="NodeProgress.Approved"/>.
/// </summary>
public static class HandOver
{
    /// <summary>The refusal of work that would disturb the person.</summary>
    public const string Busy = "host-by-hand";

    /// <summary>How long after a look at the conditions the person may still be told that they hold.</summary>
    public static readonly TimeSpan LookLife = 2 * CampaignReports.Pace;

    /// <summary>The node that a person works on, until putting back begins; null when there is none.</summary>
    public static NodeProgress? NodeOf(CampaignState campaign) =>
        campaign is { IsOver: false, Order.ByHand: true, Current: { Step: NodeStep.Approval } node } ? node : null;

    /// <summary>True for the kinds of work that <see cref="Refused"/> may refuse. Others need no look at the campaign.</summary>
    public static bool MayDisturb(OperationRecord work)
    {
        var isCheckOfGuest = work.Vmid is not null && (work.IsRoutine || work.Work is WorkKind.Download);
        return work is { Kind: OperationKind.Patch or OperationKind.Reboot, Campaign: null, Cluster.IsMachine: false } && !isCheckOfGuest;
    }

    /// <summary>Refuses work from the moment at which a node begins to be emptied for a person, until it is taken back.</summary>
    public static Refusal? Refused(CampaignState campaign, OperationRecord work)
    {
        if (campaign is not { IsOver: false, Order.ByHand: true, Current: { Guests: not null } node })
        {
            return null;
        }

        if (node.Step > NodeStep.LastLook || !Disturbs(work, node.Node))
        {
            return null;
        }

        return new(Busy, $"A user works on {node.Node} in rolling update {campaign.Id}. Try again when that is done.");
    }

    /// <summary>The condition that no work is left which was queued before <see cref="Refused"/> began to refuse it.</summary>
    /// <param name="node">The node.</param>
    /// <param name="unended">The updates and restarts of its cluster that have not ended.</param>
    public static GateResult OtherWork(NodeName node, IEnumerable<OperationRecord> unended)
    {
        if (unended.FirstOrDefault(work => Disturbs(work, node)) is not { } other)
        {
            return new("other-work", GateVerdict.Pass, "No update or reboot is in the way.");
        }

        var what = other.Work is WorkKind.Reboot ? "restart" : "update";
        return new("other-work", GateVerdict.Wait, $"The {what} of {other.Name} has not ended (task {other.Id}).");
    }

    /// <summary>Takes back the permission to restart when the last look is too old. The next look gives it again.</summary>
    /// <param name="campaign">The campaign.</param>
    /// <param name="lookedAt">When the conditions were last looked at; null when that is not known.</param>
    /// <param name="now">The server's clock.</param>
    public static CampaignState Expire(CampaignState campaign, DateTimeOffset? lookedAt, DateTimeOffset now)
    {
        if (now - lookedAt <= LookLife || HeldHost.Of(campaign) is not { State: HeldHost.MayRestart } held)
        {
            return campaign;
        }

        GateResult[] gates = [new("look", GateVerdict.Wait, "The server has no recent check of the conditions.")];
        return CampaignSteps.Waiting(campaign, campaign.Current!, gates, now, HeldHost.Watched(held.Node, gates).Text);
    }

    /// <summary>Leaves the emptied node to the person.</summary>
    internal static CampaignState Begin(CampaignState campaign, NodeProgress node, DateTimeOffset now) =>
        campaign.Go(node, NodeStep.Approval, $"{node.Node} is ready for you. Upgrade and reboot it, then approve to go on.", now);

    /// <summary>Takes the person's word. The step begins again, so that only later reports count.</summary>
    internal static CampaignState GoOn(CampaignState campaign, NodeProgress node, string by, DateTimeOffset now) =>
        campaign.Go(node with { Approved = true }, NodeStep.Approval, $"{by} said that the work on {node.Node} is done.", now);

    /// <summary>Watches the conditions without a time limit, and takes the node back once the person has said so and it is well.</summary>
    internal static CampaignState Look(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        // The restart is still the person's, so they need to be told again whether they may.
        if (node.Approved && picture.Find(node.Node) is { RebootRequired: true } seen && HandOverGates.IsSince(seen, node, now))
        {
            node = node with { Approved = false, WaitsFor = null };
            var text = $"{node.Node} still needs a reboot: {seen.RebootReason ?? "it gives no reason"}. Approve again after it.";
            campaign = campaign.With(node).Tell(node.Node, text, now);
        }

        if (!node.Approved || campaign.Status is CampaignStatus.Paused)
        {
            return Watch(campaign, node, HandOverGates.WhileHeld(campaign, node, picture, now), now);
        }

        var gates = HandOverGates.BeforeGoingOn(campaign, node, picture, now);
        if (gates.Hold())
        {
            return CampaignSteps.PutBack(campaign, node, picture, $"{node.Node} is back.", now, next).Noting(node.Node, gates);
        }

        // The person takes it for done and may have left. A halt notifies them, and changes nothing.
        return now < node.Deadline
            ? CampaignSteps.Waiting(campaign, node, gates, now)
            : CampaignSteps.Halt(campaign, node, gates.Reasons(), now, gates);
    }

    // On the node even a check for updates takes apt's lock. Another host may be checked.
    private static bool Disturbs(OperationRecord work, NodeName node) =>
        MayDisturb(work) && (work.Node == node || work is { Vmid: null, Mode: not PatchMode.DryRun });

    private static CampaignState Watch(CampaignState campaign, NodeProgress node, IReadOnlyList<GateResult> gates, DateTimeOffset now)
    {
        if (!gates.Hold())
        {
            return CampaignSteps.Waiting(campaign, node, gates, now, HeldHost.Watched(node.Node, gates).Text);
        }

        if (node.WaitsFor is null)
        {
            return campaign;
        }

        return campaign.With(node with { WaitsFor = null }).Tell(node.Node, $"The conditions for rebooting {node.Node} hold.", now, gates);
    }
}
