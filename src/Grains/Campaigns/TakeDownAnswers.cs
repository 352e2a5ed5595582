using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Campaigns;

/// <summary>
/// Has agents say what taking their hosts down would mean, for whoever decides about that now. A campaign that runs asks by itself.
/// </summary>
public static class TakeDownAnswers
{
    /// <summary>How long agents are waited for: well within the time a grain call may take.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The cluster as a campaign decides from, once the agents have answered that can and have not lately, or <see cref="MaxWait"/> is
    /// over.
    /// </summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="nodes">The nodes that are to be taken down; null for all.</param>
    /// <param name="clock">The server's clock.</param>
    public static async Task<CampaignView> PictureForTakeDown(
        this IGrainFactory grains, ClusterId cluster, IReadOnlyList<NodeName>? nodes, TimeProvider clock)
    {
        var source = grains.GetGrain<IClusterGrain>(cluster.Value);
        var (seen, began) = (await source.Picture(pace: null), clock.GetUtcNow());
        var wanted = CampaignReports.Unanswered(seen.Picture, nodes, began);
        var asked = await Task.WhenAll(wanted.Select(async node => (Node: node, Refusal: await Ask(node))));
        var before = asked.Where(one => one.Refusal is null).ToDictionary(one => one.Node, one => seen.Picture.Find(one.Node)?.TakeDownAt);
        while (before.Any(one => seen.Picture.Find(one.Key)?.TakeDownAt == one.Value) && clock.GetUtcNow() - began < MaxWait)
        {
            await Task.Delay(Between, clock);
            seen = await source.Picture(pace: null);
        }

        return seen;

        Task<Domain.Refusal?> Ask(NodeName node) =>
            grains.GetGrain<INodeGrain>(new NodeKey(cluster, node).ToString())
                .Discover(new(Vmid: null) { HostOnly = true, ForTakeDown = true });
    }

    /// <summary>Says why packages must not be reverted on a node now; null when its cluster has quorum and HA is healthy.</summary>
    public static async Task<Domain.Refusal?> RefuseRevert(
        this IGrainFactory grains, ClusterId cluster, NodeName node, CampaignState campaign, TimeProvider clock)
    {
        var picture = (await grains.GetGrain<IClusterGrain>(cluster.Value).Picture(pace: null)).Picture;
        if (picture.Nodes.Count < 2)
        {
            return null;
        }

        picture = await grains.AwaitReports(cluster, picture, picture.Nodes, takenDown: null, clock);
        var gates = Gates.BeforeRevert(campaign, node, picture, clock.GetUtcNow());
        const string Why = "A revert restarts Proxmox's services, so it needs quorum and healthy HA.";
        return gates.Hold() ? null : new(RebootGates.NotReady, $"Nothing was reverted. {gates.Reasons()} {Why}");
    }

    /// <summary>Has a node report now; null when it does not within <see cref="MaxWait"/>.</summary>
    internal static async Task<NodePicture?> NewReportOf(this IGrainFactory grains, ClusterId cluster, NodeName node, TimeProvider clock)
    {
        var began = clock.GetUtcNow();
        var before = await Read();
        var host = grains.GetGrain<INodeGrain>(new NodeKey(cluster, node).ToString());
        if (await host.Discover(new(Vmid: null) { HostOnly = true }) is not null)
        {
            return null;
        }

        while (clock.GetUtcNow() - began < MaxWait)
        {
            var seen = await Read();
            if (seen?.At != before?.At)
            {
                return seen;
            }

            await Task.Delay(Between, clock);
        }

        return null;

        async Task<NodePicture?> Read() => (await grains.GetGrain<IClusterGrain>(cluster.Value).Picture(pace: null)).Picture.Find(node);
    }
}
