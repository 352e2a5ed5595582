using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Why a person's word to a campaign is accepted and changes nothing. Each gives null when it does change something.</summary>
public static class CampaignRepeats
{
    /// <summary>Of <see cref="CampaignMachine.Pause"/>.</summary>
    public static string? OfPause(CampaignState campaign) =>
        campaign.Status is CampaignStatus.Paused ? "The rolling update is paused already." : null;

    /// <summary>Of <see cref="CampaignMachine.Abort"/>.</summary>
    public static string? OfAbort(CampaignState campaign) =>
        campaign.Status is CampaignStatus.Aborting ? "The rolling update is being ended already." : null;

    /// <summary>Of <see cref="CampaignMachine.Resume"/>.</summary>
    public static string? OfResume(CampaignState campaign, DateTimeOffset? windowEnd) => (campaign.Status, windowEnd) switch
    {
        (not CampaignStatus.Running, _) => null,
        (_, null) => "The rolling update is neither paused nor halted.",
        _ => "The rolling update is neither paused nor halted. To give its window a new end, pause it first.",
    };

    /// <summary>Of <see cref="CampaignMachine.Approve"/>.</summary>
    public static string? OfApproval(CampaignState campaign, NodeName node)
    {
        if (!campaign.Nodes.Any(progress => progress.Node == node && progress.Approved))
        {
            return null;
        }

        return campaign.Order!.ByHand ? $"The work on {node} is marked as done already." : $"The reboot of {node} is approved already.";
    }
}
