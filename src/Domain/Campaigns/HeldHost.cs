using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>A host that a campaign keeps emptied while it waits for a person, and what that person has to know.</summary>
/// <param name="Node">The host.</param>
/// <param name="State"><c>may-restart</c>, <c>do-not-restart</c>, <c>offline</c>, <c>going-on</c> or <c>ending</c>.</param>
/// <param name="Text">The same for a person, with the reasons.</param>
public sealed record HeldHost(NodeName Node, string State, string Text)
{
    /// <summary>All conditions for a restart hold.</summary>
    public const string MayRestart = "may-restart";

    /// <summary>A condition does not hold.</summary>
    public const string DoNotReboot = "do-not-restart";

    /// <summary>The host does not report, and the rest of the cluster is well.</summary>
    public const string Offline = "offline";

    /// <summary>The person has said "go on", and the host is not taken back yet.</summary>
    public const string GoingOn = "going-on";

    /// <summary>The campaign is aborted, and it is not safe yet to put back what it has changed.</summary>
    public const string Ending = "ending";

    /// <summary>The held host of a campaign; null when it has none, or has halted and looks at nothing.</summary>
    public static HeldHost? Of(CampaignState campaign)
    {
        if (CampaignEnding.WaitingAt(campaign) is { } last)
        {
            return new(last.Node, Ending, $"Nothing is put back yet. {last.WaitsFor!.Reasons()}");
        }

        if (HandOver.NodeOf(campaign) is not { } node || campaign.Status is CampaignStatus.Halted or CampaignStatus.Aborting)
        {
            return null;
        }

        if (node.Approved)
        {
            return new(node.Node, GoingOn, $"It goes on when {node.Node} is well. {(node.WaitsFor ?? []).Reasons()}".TrimEnd());
        }

        return Watched(node.Node, node.WaitsFor ?? []);
    }

    /// <summary>Sums up the conditions of a restart.</summary>
    internal static HeldHost Watched(NodeName node, IReadOnlyList<GateResult> gates)
    {
        GateResult[] others = [.. gates.Where(gate => gate.Name is not HandOverGates.Online)];
        if (!others.Hold())
        {
            return new(node, DoNotReboot, $"Do not reboot {node} now. {others.Reasons()}");
        }

        return gates.Hold() ? new(node, MayRestart, $"You may upgrade and reboot {node} now.") : new(node, Offline, gates.Reasons());
    }
}
