using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;

namespace NannyOrleans.Api.Attention;

/// <summary>Describes a rolling update that is waiting for a user.</summary>
internal static class CampaignWaits
{
    /// <summary>How a host stands that is kept emptied for a person.</summary>
    public static string Headline(HeldHost held) => held.State switch
    {
        HeldHost.DoNotReboot => $"Do not reboot {held.Node} now",
        HeldHost.GoingOn => $"Checking {held.Node} after your work",
        HeldHost.Ending => $"The end waits for {held.Node}",
        _ => $"{held.Node} waits for you",
    };

    /// <summary>The node whose reboot awaits approval; null when none does.</summary>
    public static NodeProgress? Awaiting(CampaignView campaign)
    {
        if (campaign.Status is CampaignStatus.Completed or CampaignStatus.Aborted)
        {
            return null;
        }

        return campaign.Nodes.FirstOrDefault(node => node.Node == campaign.Current && node is { Step: NodeStep.Approval, Approved: false });
    }
}
