using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>How an aborted campaign ends: what was changed for its node is put back, however often that has to be tried.</summary>
internal static class CampaignEnding
{
    /// <summary>How long something that failed is left alone before it is tried again.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(30);

    /// <summary>Takes one step towards the end, if one can be taken.</summary>
    public static CampaignState Look(CampaignState campaign, ClusterPicture picture, DateTimeOffset now, Func<JobId> next) => campaign.Current switch
    {
        null or { Step: NodeStep.Pending } => End(campaign, now),
        _ when picture.Nodes is [] => End(campaign, now, "The cluster was removed from NannyOrleans, so nothing was put back."),
        { Step: NodeStep.MaintenanceOff or NodeStep.CephFlagsOff or NodeStep.GuestsHome } node => PuttingBack(campaign, node, picture, now, next),
        // What runs on a host is awaited for as long as its step may take: what is put back beside it could collide with it.
        { } node when CampaignSteps.IsBusy(node) && now < node.Deadline => campaign,
        { } node when Obstacles(campaign, node, picture, now) is var gates && !gates.Hold() =>
            CampaignSteps.Waiting(campaign, node, gates, now),
        { } node => PutBack(campaign, node, picture, now, next),
    };

    /// <summary>The node for which an aborted campaign waits, without a time limit, before it puts anything back; null for none.</summary>
    public static NodeProgress? WaitingAt(CampaignState campaign)
    {
        if (campaign is not { Status: CampaignStatus.Aborting, Current: { WaitsFor: { } gates } node })
        {
            return null;
        }

        var isForRelease = gates.Any(gate => gate.Name is ReleaseMoves.Gate or ReleaseMoves.UpgradeGate);
        return HandOver.NodeOf(campaign) is not null || isForRelease ? node : null;
    }

    /// <summary>Ends a campaign whose node will not come back. Nothing is put back, and its reason says what is left to a person.</summary>
    public static CampaignState GiveUp(CampaignState campaign, NodeProgress node, string by, DateTimeOffset now)
    {
        var left = new List<string> { $"{by} gave up waiting for {node.Node}, so nothing was put back." };
        if (node.Maintenance)
        {
            left.Add($"To end its maintenance mode: ha-manager crm-command node-maintenance disable {node.Node}.");
        }

        if (campaign.CephFlags.Count > 0)
        {
            left.Add(CephSteps.FlagRemoval(campaign));
        }

        if (node.Guests is [_, ..] guests)
        {
            left.Add($"These guests ran there: {guests.Select(move => move.Vmid).Order().ToArray().Listed()}.");
        }

        return End(campaign, now, string.Join(' ', left));
    }

    // The person may be in the middle of the upgrade: guests must not return to that, and Ceph's flag is still needed.
    private static IReadOnlyList<GateResult> Obstacles(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var ofPerson = HandOver.NodeOf(campaign) is null ? [] : HandOverGates.BeforeEnding(campaign, node, picture, now);
        var isOnWayBack = node.Step is NodeStep.Reboot or NodeStep.CephRestart or NodeStep.Back && now < node.Deadline;
        if (isOnWayBack && campaign.CephOsds is not null && CephSteps.Away(campaign, node, picture.Find(node.Node), now) is { } away)
        {
            return [new(CephGates.Gate, GateVerdict.Wait, away)];
        }

        return [.. ofPerson, .. ReleaseMoves.BeforeFailback(campaign, node, picture, now)];
    }

    private static CampaignState PutBack(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        campaign = OwnReboots.AdoptDrain(campaign, node, picture.Find(node.Node));
        node = campaign.Current! with { Failed = true, Note = campaign.Reason, MissesDaemons = false };
        var back = CampaignSteps.PutBack(campaign, node, picture, "What was changed is put back.", now, next);
        return back.Current is { Step: NodeStep.Settle or NodeStep.Back } ? End(back, now) : back;
    }

    private static CampaignState PuttingBack(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (node.Step is not NodeStep.GuestsHome && CampaignSteps.Undone(node) is { } reason && !CampaignSteps.IsBusy(node))
        {
            return Again(campaign, node, reason, picture, now, next);
        }

        if (node.Step is NodeStep.GuestsHome && now >= node.Deadline)
        {
            return End(campaign, now, "It is not known whether all guests are back.");
        }

        var on = CampaignSteps.Look(campaign, node, picture, now, next);
        return on switch
        {
            { Status: not CampaignStatus.Halted } => on.Current is { Step: NodeStep.Settle } ? End(on, now) : on,
            // Guests that do not come home need a person; maintenance mode and flags come off however long it takes.
            _ when node.Step is NodeStep.GuestsHome =>
                End(campaign, now, $"Not all guests are back: {CampaignSteps.Undone(node) ?? on.Reason}"),
            _ => Again(campaign, node, on.Reason, picture, now, next),
        };
    }

    private static CampaignState Again(
        CampaignState campaign, NodeProgress node, string? reason, ClusterPicture picture, DateTimeOffset now, Func<JobId> next) =>
        now < node.Since + RetryAfter ? campaign : CampaignSteps.PutBack(campaign, node, picture, $"Retrying: {reason}", now, next);

    /// <summary>Ends it now. Without a note, its timeline says that everything is put back.</summary>
    public static CampaignState End(CampaignState campaign, DateTimeOffset now, string? note = null)
    {
        if (note is null && campaign.Current is { Guests: { } moves } last && moves.Any(move => MoveWords.DidNotComeHome(move, last.Node)))
        {
            note = $"Not all guests are back on {last.Node}: its note says where they are.";
        }

        // It was ended while the guests came home without Ceph's daemons.
        if (campaign is { Current.MissesDaemons: true, CephFlags.Count: > 0 })
        {
            note = $"{note} {CephSteps.FlagRemoval(campaign)}".TrimStart();
        }

        var ended = GuestProbes.AtTheirEnd(campaign, campaign.Current, now) with
        {
            Status = CampaignStatus.Aborted,
            Reason = note is null ? campaign.Reason : $"{campaign.Reason} {note}",
            EndedAt = now,
            Nodes = [.. campaign.Nodes.Select(node => node.Step.IsEnd() ? node : EndTurn(node))],
        };
        return ended.Tell(null, note is null ? "Ended. Everything is put back." : $"Ended. {note}", now);
    }

    private static NodeProgress EndTurn(NodeProgress node) => node with
    {
        Step = node.Step is NodeStep.Pending ? NodeStep.Skipped : NodeStep.Failed,
        Note = node.IsPostponed ? PostponedReboots.DescribeUnfinished(node) : node.Note,
        Work = [],
    };
}
