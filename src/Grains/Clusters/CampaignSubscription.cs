using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Grains.Campaigns;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Gives a rolling update its picture of the cluster, and wakes it on each report while it keeps asking.</summary>
internal sealed class CampaignSubscription(ClusterTopology topology, IGrainFactory grains, TimeProvider clock)
{
    // A running campaign asks far more often than this.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private DateTimeOffset activeUntil;

    public bool IsActive(DateTimeOffset now) => now < activeUntil;

    /// <summary>Creates the picture. A campaign that is only being planned has no pace, and does not subscribe.</summary>
    public CampaignView CreatePicture(TimeSpan? pace)
    {
        var now = clock.GetUtcNow();
        if (pace is not null)
        {
            activeUntil = now + Lifetime;
        }

        var server = ClusterPictures.ServerOf(topology.Index, ServerMachine.Macs);
        return new(ClusterPictures.Of(topology.Index, pace, now, server?.Seen.Vmid), server?.Node);
    }

    public async Task NotifyIfActive()
    {
        if (IsActive(clock.GetUtcNow()))
        {
            await grains.GetGrain<IClusterPatchOrchestrator>(topology.Id.Value).Look();
        }
    }
}
