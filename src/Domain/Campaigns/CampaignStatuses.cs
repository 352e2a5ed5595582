namespace NannyOrleans.Domain.Campaigns;

/// <summary>The statuses of a campaign as pages and the terminal say them.</summary>
public static class CampaignStatuses
{
    /// <summary>Words a status for people; null for a value that is no member.</summary>
    public static string? Word(this CampaignStatus status) => status switch
    {
        CampaignStatus.Running => "running",
        CampaignStatus.Paused => "paused",
        CampaignStatus.Halted => "halted",
        CampaignStatus.Aborting => "ending",
        CampaignStatus.Aborted => "ended",
        CampaignStatus.Completed => "completed",
        _ => null,
    };
}
