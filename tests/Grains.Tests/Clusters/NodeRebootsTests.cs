using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Tests.Clusters;

public sealed class NodeRebootsTests(SiloCluster silo)
{
    private readonly ClusterId cluster = Some.Cluster();

    [Theory]
    [InlineData(true, GateVerdict.Wait)]
    [InlineData(false, GateVerdict.Pass)]
    public async Task Of_two_asked_for_at_once_the_second_to_look_waits_for_what_becomes_of_the_first(bool letGo, GateVerdict expected)
    {
        // pve2's has looked before pve1's was there to be seen, and will be let go, or was seen itself by a third and ends.
        var (first, second) = (Restart(2, Some.Pve2, Some.OtherAgent), Restart(1, Some.Pve1, Some.Agent));
        await Queue(first);
        await Queue(second);
        var look = silo.Grains.LookForOtherReboots(Host(Some.Pve1), second.Job.Id, TimeProvider.System);
        await Task.WhenAny(look, Task.Delay(300, TestContext.Current.CancellationToken));
        Assert.False(look.IsCompleted);

        await Node(Some.Pve2).DecideRestart(first.Job.Id, letGo ? null : new(RebootGates.NotReady, "pve3 is being restarted."));
        Assert.Equal(expected, (await look.WaitAsync(NodeReboots.FreshReportTimeout / 2, TestContext.Current.CancellationToken)).Verdict);
    }

    [Fact]
    public async Task Who_came_first_is_not_waited_for()
    {
        var (first, second) = (Restart(1, Some.Pve2, Some.OtherAgent), Restart(2, Some.Pve1, Some.Agent));
        await Queue(first);
        await Queue(second);
        Assert.Equal(GateVerdict.Wait, (await silo.Grains.LookForOtherReboots(Host(Some.Pve1), second.Job.Id, TimeProvider.System)).Verdict);
    }

    private async Task Queue(OutboxEntry restart)
    {
        await Node(restart.Operation.Node).Enrol(Some.Enrolment(restart.Operation.Agent!.Value, restart.Operation.Node));
        Assert.False((await Node(restart.Operation.Node).Enqueue(restart)).IsRefused);
    }

    private OutboxEntry Restart(int number, NodeName node, AgentId agent)
    {
        var id = JobId.Parse($"01M83HW1FS84TH{cluster.Value[^6..].ToUpperInvariant()}{number:D6}");
        var target = new OperationTarget(cluster, node, node.Value, null, null, agent, PlatformFamily.Debian);
        return target.Reboot(id, null, 60, 0, "admin", DateTimeOffset.UnixEpoch) with { IsHeld = true };
    }

    private INodeGrain Node(NodeName node) => silo.Grains.GetGrain<INodeGrain>(Host(node).ToString());

    private NodeKey Host(NodeName node) => new(cluster, node);
}
