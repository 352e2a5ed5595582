using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A rolling update that may remove the snapshot which keeps a guest from moving.</summary>
public sealed class SnapshotRemovalTests
{
    [Fact]
    public async Task The_removal_waits_for_a_cancelled_update_and_the_end_does_not_wait_for_the_removal()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.PointRemoval];
        fleet.Watches = true;
        var web = Guest("web") with { HaManaged = true, MemoryBytes = 1L << 30 };
        var cluster = await fleet.AddCluster(3, web);
        var (home, others) = (NodeName.Parse("pve1"), new[] { NodeName.Parse("pve2"), NodeName.Parse("pve3") });
        var route = new GuestRoute(web.Vmid, others.ToDictionary(node => node, _ => "its disk is in a snapshot"))
        {
            WithoutOurSnapshots = new([RestorePoint.NameFor(fleet.NewId())], new Dictionary<NodeName, string>()),
        };
        var never = new TaskCompletionSource<JobReport>();
        fleet.Agents[0].Host.Says = report => report with { TakeDown = new([route]) };
        fleet.Agents[0].Instead = job => job is PatchGuest ? never.Task : null;
        await fleet.Agents[0].Renew();

        var id = fleet.NewId();
        var orchestrator = fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);
        var order = new CampaignOrder(PatchMode.Apply, "admin")
        {
            Nodes = [home],
            Reboot = RebootPolicy.Always,
            ApproveReboots = true,
            RemoveSnapshots = true,
        };
        Assert.Null((await orchestrator.Start(id, order)).Refusal);
        await fleet.Until(orchestrator.Get, campaign => campaign.Current?.Step is NodeStep.Approval, "the question");
        var update = await fleet.Install("web");
        await fleet.Pass(TimeSpan.FromSeconds(2));
        var node = fleet.Grains.GetGrain<INodeGrain>(new NodeKey(cluster, home).ToString());
        await node.Cancel(update);
        Assert.Null((await orchestrator.Approve(id, home, "admin")).Refusal);

        var waiting = await fleet.Until(orchestrator.Get, campaign => campaign.Current is { Work: [_], WaitsFor: not null }, "the wait");
        Assert.Contains($"snapshots of {web.Vmid} web.", Assert.Single(waiting.Current!.WaitsFor!).Reason);
        Assert.Null(await node.Unended(waiting.Current.Work[0].Job));

        Assert.Null((await orchestrator.Abort(id, "admin")).Refusal);
        await fleet.Pass(TimeSpan.FromSeconds(15));
        Assert.Equal(CampaignStatus.Aborted, (await orchestrator.Get()).Status);
    }
}
