namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Stops a rolling update whose stored state may be older than what its nodes have done. Continuing could reboot a node a second time,
/// and undoing the drain from here could clear <c>noout</c> in the middle of a reboot.
/// </summary>
public static class RewoundCampaigns
{
    private const string Server = "NannyOrleans";
    private const string Reason = "Ended because the server's data has gone back in time. "
        + "On nodes whose agent is from an older release, check maintenance mode, Ceph flags and stopped guests yourself.";

    /// <summary>The refusal for starting or resuming one meanwhile.</summary>
    public static Refusal Refusal { get; } = new(
        "server-rewound", "The server's data has gone back in time. Check the holds and settings, then run: nannyctl schedule resume");

    /// <summary>Ends or pauses it; the same state when that is done already.</summary>
    public static CampaignState Stop(CampaignState campaign, DateTimeOffset now)
    {
        if (campaign.IsOver)
        {
            return campaign;
        }

        // An administrator may be working on the drained node.
        if (campaign.Order!.ByHand)
        {
            return campaign.Status is CampaignStatus.Running ? CampaignMachine.Pause(campaign, Server, now).Value! : campaign;
        }

        // An older agent does not undo its drain, so the server undoes as much as it knows of.
        if (campaign.Current is { RunsOwnReboot: false, Guests: not null })
        {
            var isEnding = campaign.Status is CampaignStatus.Aborting;
            return isEnding ? campaign : CampaignMachine.Abort(campaign, Server, now).Value! with { Reason = Reason };
        }

        const string Note = "Other agents undo these by themselves. Migrated guests stay where they are, unless HA migrates them back.";
        return CampaignEnding.End(campaign with { Reason = Reason }, now, Note);
    }
}
