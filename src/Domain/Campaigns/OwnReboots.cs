using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// What a campaign leaves to a node's agent. The server may depend on a guest that goes down, such as its proxy or database, so it only
/// approves the reboot. The agent then shuts the guests down, reboots and starts them, and undoes a drain that nothing follows.
/// </summary>
internal static class OwnReboots
{
    private const int LongestJobSeconds = 86400;

    /// <summary>True when a node's agent can do that. Only a campaign that began when all silos were upgraded has health checks.</summary>
    public static bool AreUsed(CampaignState campaign, NodePicture? seen) =>
        campaign is { Probing: not null, Order.ByHand: false } && seen is { RunsOwnReboot: true };

    /// <summary>True for a guest that the agent shuts down as a part of the reboot.</summary>
    public static bool Stops(NodeProgress node, GuestMove move) =>
        node.RunsOwnReboot && move is { Way: GuestWay.ShutDown, ThroughHa: false };

    /// <summary>Creates the reboot of the campaign's current node.</summary>
    public static RebootHost CreateJob(CampaignState campaign, CampaignWork work, ClusterPicture picture)
    {
        var (node, limits) = (campaign.Current!, campaign.Order!.Limits);
        var job = new RebootHost(work.Job, CountJobSeconds(node, limits))
        {
            EndsBoot = node.BootId,
            BootsKernel = campaign.Order.RemoveKernel is null ? null : node.Kernel,
        };
        if (!node.RunsOwnReboot)
        {
            return job;
        }

        var staying = node.Guests!.Where(move => move.Way is GuestWay.Leave || Stops(node, move)).Select(move => move.Vmid);
        var votesNeeded = campaign.Votes?.Quorum ?? int.MaxValue;
        var plan = new RebootPlan([.. staying], CountShutdownSeconds(node, limits), limits.RebootSeconds, votesNeeded)
        {
            NeedsMaintenance = node.Maintenance,
            NeedsNoOut = campaign.CephFlags.Count > 0,
            Osds = campaign.CephOsds,
            AsksCeph = picture.Find(node.Node)?.Sees?.Ceph is not null,
        };
        return job with { Plan = plan };
    }

    /// <summary>How long an agent waits for the next step: as long as the campaign would. Null for a drain for manual work.</summary>
    public static int? CountUndoSeconds(CampaignOrder order) =>
        order.ByHand ? null : order.Limits.SwitchSeconds + order.Limits.DrainSeconds + order.Limits.GateSeconds;

    /// <summary>
    /// True while the agent may still be stopping guests, starting them or checking the node. The time for the reboot itself counts from
    /// the node's last report.
    /// </summary>
    public static bool IsAtWork(CampaignState campaign, NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        var limits = campaign.Order!.Limits;
        return node.RunsOwnReboot && CampaignSteps.IsBusy(node) && seen?.At is { } at
            && now < at.AddSeconds(limits.RebootSeconds) && now < node.Since.AddSeconds(CountJobSeconds(node, limits));
    }

    /// <summary>Takes over the changes that the agent reports and the campaign has forgotten, because its data went back in time.</summary>
    public static CampaignState AdoptDrain(CampaignState campaign, NodeProgress node, NodePicture? seen)
    {
        if (seen?.Drain is not { } drain || drain.Campaign != campaign.Id || seen.At <= node.Since)
        {
            return campaign;
        }

        campaign = campaign.With(node with { Maintenance = node.Maintenance || drain.Maintenance });
        if (campaign.CephFlags.Count > 0 || drain.NoOut is [])
        {
            return campaign;
        }

        var isOfCluster = drain.NoOut.Contains(DrainSeen.WholeCluster);
        return campaign with { CephFlags = [SetCephFlag.Allowed], CephOsds = isOfCluster ? null : drain.NoOut };
    }

    private static int CountShutdownSeconds(NodeProgress node, StepLimits limits) =>
        node.Guests!.Any(move => Stops(node, move)) ? limits.DrainSeconds : 0;

    // After the reboot, the guests' start and the health checks get as much time as a drain.
    private static int CountJobSeconds(NodeProgress node, StepLimits limits) => node.RunsOwnReboot
        ? Math.Min(CountShutdownSeconds(node, limits) + limits.RebootSeconds + limits.DrainSeconds, LongestJobSeconds)
        : limits.RebootSeconds;
}
