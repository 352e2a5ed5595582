using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Nodes;

public sealed class FollowingTests
{
    private static readonly NodeName Pve1 = NodeName.Parse("pve1");
    private static readonly NodeName Pve2 = NodeName.Parse("pve2");
    private static readonly AgentId Agent = AgentId.Parse("01M83HW1FS84TGPXTCYJ45S8G9");
    private static readonly JobId Id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8GA");
    private static readonly JobReport Gone = new(Id, JobOutcome.Failed, "container 100 is not on this host") { Code = JobCode.NotOnNode, MovedTo = Pve2 };

    private static readonly OperationRecord Operation = new()
    {
        Id = Id,
        Cluster = ClusterId.Parse("c0123456789abcdef"),
        Vmid = new(100),
        Name = "web-01",
        Node = Pve1,
        RequestedBy = "admin",
        CreatedAt = DateTimeOffset.UnixEpoch,
    };

    [Fact]
    public void A_job_goes_to_the_node_that_has_its_guest_and_to_none_twice()
    {
        var node = Node();
        var left = Following.Leave(node, Pve1, Gone);
        var entry = Assert.Single(Following.Leaving(left));
        Assert.Same(left, Following.Leave(left, Pve1, Gone));
        Assert.Empty(NodeMachine.Due(left));

        var onward = Following.Onward(entry);
        Assert.Equal((Pve2, null, null, null), (onward.Operation.Node, onward.Agent, onward.LastOutcome, onward.MovedTo));
        Assert.Equal([Pve1], onward.Operation.LeftNodes!);

        // Back to the first, whose agent has had the job: it ends there.
        var second = new NodeState { Agent = Agent, Outbox = [onward with { Agent = Agent }] };
        Assert.Same(second, Following.Leave(second, Pve2, Gone with { MovedTo = Pve1 }));
    }

    [Fact]
    public void Nothing_goes_on_that_was_begun_or_cancelled_or_is_a_campaigns()
    {
        Stays(Node(), Gone with { StartedAt = DateTimeOffset.UnixEpoch });
        Stays(Node(), Gone with { Code = JobCode.Locked });
        Stays(Node(), Gone with { MovedTo = null });
        Stays(Node(), Gone with { MovedTo = Pve1 });
        Stays(Node() with { Outbox = [Node().Outbox[0] with { CancelRequested = true }] }, Gone);
        Stays(Node() with { Outbox = [Node().Outbox[0] with { Operation = Operation with { Campaign = Id } }] }, Gone);

        static void Stays(NodeState node, JobReport report) => Assert.Same(node, Following.Leave(node, Pve1, report));
    }

    [Fact]
    public void An_operation_knows_where_it_is_carried_out_and_an_ended_one_stays()
    {
        var moved = Operation with { Node = Pve2, LeftNodes = [Pve1] };
        var known = Following.Follow(Operation with { WaitingFor = "a lock" }, moved);
        Assert.Equal((Pve2, null), (known.Node, known.WaitingFor));
        Assert.Same(known, Following.Follow(known, moved));
        Assert.Same(known, Following.Follow(known, Operation)); // the first node's, said again
        var ended = Operation with { Status = OperationStatus.Cancelled };
        Assert.Same(ended, Following.Follow(ended, moved));
    }

    private static NodeState Node() => new() { Agent = Agent, Outbox = [new(new RebootGuest(Id, 300, new(100)), Operation, JobOutcome.Accepted, Agent)] };
}
