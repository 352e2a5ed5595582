using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Tests.Campaigns;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Operations;

/// <summary>A host that is restarted without a campaign is no way around a campaign's conditions.</summary>
public sealed class RebootGatesTests
{
    private static readonly GateResult Alone = RebootGates.Others(null);

    [Fact]
    public void A_cluster_in_good_order_can_do_without_one_of_three()
    {
        var gates = RebootGates.Of(Pve1, Seen.Cluster(1, 1, 1), Alone, Noon);
        Assert.Null(RebootGates.Refusal(Pve1, gates));
        Assert.Equal(["report", "quorum", "votes", "nodes", "ha", "ceph", "tasks", "restarts"], gates.Select(gate => gate.Name));
    }

    public static TheoryData<string, string> Troubles => new()
    {
        { "votes", "another has lost corosync" },
        { "nodes", "another said so long ago that it may have gone since" },
        { "ha", "HA is unread" },
        { "ceph", "Ceph warns" },
        { "tasks", "a backup runs" },
        { "restarts", "another is being rebooted" },
    };

    [Theory]
    [MemberData(nameof(Troubles))]
    public void Whatever_a_campaign_would_wait_for_refuses_it_and_says_why(string name, string trouble)
    {
        var well = Seen.Cluster(1, 1, 1);
        var (picture, others) = trouble switch
        {
            "another has lost corosync" => (well.Down("pve3"), Alone),
            "another said so long ago that it may have gone since" => (well.With("pve3", one => one with { At = Noon.AddSeconds(-31) }), Alone), // of an interval of minutes
            "HA is unread" => (well.WithHa(null), Alone),
            "Ceph warns" => (well.With("pve2", one => one with { Sees = one.Sees! with { Ceph = new("HEALTH_WARN", ["OSD_DOWN"], null) } }), Alone),
            "a backup runs" => (well.With("pve1", one => one with { RunningTasks = ["backup of CT 100"] }), Alone),
            _ => (well, RebootGates.Others(Restart(4))),
        };
        var gates = RebootGates.Of(Pve1, picture, others, Noon);
        Assert.Contains(gates, gate => gate.Name == name && gate.Verdict is not GateVerdict.Pass);
        var refusal = RebootGates.Refusal(Pve1, gates)!;
        Assert.Equal("cluster-not-ready", refusal.Code);
        Assert.Contains(gates.First(gate => gate.Name == name).Reason, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_hosts_that_are_asked_for_at_once_the_first_has_its_way()
    {
        Assert.True(RebootGates.GivesWay(Restart(6), Id(5)));
        Assert.False(RebootGates.GivesWay(Restart(6) with { Status = OperationStatus.Running }, Id(5)));
        Assert.Equal(Id(4), RebootGates.Other(Pve1, Id(5), [Restart(6), Restart(4)])!.Id); // and nobody is waited for in vain
        Assert.Null(RebootGates.Other(Pve1, Id(5), [Restart(4) with { Vmid = new(100) }]));
        Assert.Null(RebootGates.Other(Pve2, Id(5), [Restart(4)])); // the host itself
    }

    private static OperationRecord Restart(int number) => Operation() with { Id = Id(number), Kind = OperationKind.Reboot, Vmid = null, Type = null, Node = Pve2 };
}
