using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

public sealed class RewoundCampaignsTests
{
    [Theory]
    [InlineData(false, true, CampaignStatus.Aborted)]
    [InlineData(false, false, CampaignStatus.Aborting)] // the server undoes an older agent's drain
    [InlineData(true, false, CampaignStatus.Paused)]
    public void A_rolling_update_stops_once_and_asks_for_no_reboot(bool byHand, bool runsOwnReboot, CampaignStatus status)
    {
        var node = new NodeProgress(NodeName.Parse("pve1"), NodeStep.LastLook)
        {
            Since = Some.Noon,
            Deadline = Some.Noon,
            Guests = [],
            Maintenance = true,
            RunsOwnReboot = runsOwnReboot,
        };
        var campaign = new CampaignState
        {
            Id = JobId.Parse("01JDMT2Q4N0000000000000001"),
            Order = new(PatchMode.Apply, "admin") { ByHand = byHand },
            Nodes = [node],
        };

        var stopped = RewoundCampaigns.Stop(campaign, Some.Noon);

        Assert.Equal(status, stopped.Status);
        Assert.Same(stopped, RewoundCampaigns.Stop(stopped, Some.Noon));
    }
}
