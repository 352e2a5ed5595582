using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Tests.Clusters;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Nodes;

/// <summary>How long what a host said of being taken down holds: most reports are made without the question.</summary>
public sealed class TakeDownAnswerTests
{
    private static readonly NodeKey Key = new(Some.Cluster, Some.Pve1);
    private static readonly GuestSeen[] Guests = [Reported.Ct(100, "web-01", null), Reported.Ct(101, "db-01", null)];
    private static readonly Inventory Report = Reported.Of("lab", "pve1", Guests);

    private static readonly TakeDownSeen Answer = new(
        [.. Guests.Select(guest => new GuestRoute(guest.Vmid, new Dictionary<NodeName, string>()))])
    {
        CephProblem = "1 monitor is needed",
    };

    [Fact]
    public void It_stays_with_its_time_while_nothing_that_it_depends_on_is_another()
    {
        var known = Taken(new(), Report with { TakeDown = Answer }, minutes: 0);
        var next = Taken(known, Report, minutes: 1);
        Assert.Equal([100, 101], Routes(next));
        Assert.Equal((Some.Noon, "1 monitor is needed"), (next.TakeDownAt, next.Report!.TakeDown!.CephProblem));
    }

    [Fact]
    public void It_holds_no_longer_for_a_guest_that_is_another_and_for_none_in_another_cluster()
    {
        var known = Taken(new(), Report with { TakeDown = Answer }, minutes: 0);
        GuestSeen[][] changed =
        [
            [Guests[0] with { Pinned = "mp0 is a bind mount" }, Guests[1]],
            [Guests[0] with { Status = GuestStatus.Stopped }, Guests[1]],
            [Guests[1]],
        ];
        Assert.All(changed, guests => Assert.Equal([101], Routes(Taken(known, Report with { Guests = guests }, minutes: 1))));

        var more = Report.Cluster! with { Members = [.. Report.Cluster.Members, new(Some.Pve2, true, 1)] };
        var joined = Taken(known, Report with { Cluster = more }, minutes: 1);
        Assert.Equal((null, null), (joined.Report!.TakeDown, joined.TakeDownAt));
    }

    [Fact]
    public void One_that_no_honest_agent_gives_is_refused()
    {
        var twice = Answer with { Guests = [Answer.Guests[0], Answer.Guests[0]] };
        var negative = Answer with { Guests = [Answer.Guests[0] with { CopiedBytes = new Dictionary<string, long> { ["local"] = -1 } }] };
        var replicas = new ReplicaRoute([Some.Pve2], new Dictionary<string, long> { ["local"] = -1 });
        var negativeToReplica = Answer with { Guests = [Answer.Guests[0] with { Replicas = replicas }] };
        Assert.All([twice, negative, negativeToReplica], answer =>
            Assert.Equal("bad-inventory", InventoryMachine.Take(new(), Key, Report with { TakeDown = answer }, Some.Noon).Refusal?.Code));
    }

    private static NodeInventory Taken(NodeInventory known, Inventory report, int minutes) =>
        InventoryMachine.Take(known, Key, report, Some.Noon.AddMinutes(minutes)).Value!;

    private static int[] Routes(NodeInventory known) => [.. known.Report!.TakeDown!.Guests.Select(route => route.Vmid.Value)];
}
