using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>When a Backup Server, or the machine of a QDevice, may go down.</summary>
public sealed class DutyGatesTests
{
    private static readonly QDeviceSeen Device = new("net", "192.0.2.9", "ffsplit", 1, Voting: true);
    private static readonly ClusterPicture Well = Seen.Cluster([1, 1], Device);

    [Theory]
    [InlineData("idle", GateVerdict.Pass)]
    [InlineData("busy", GateVerdict.Wait)]
    [InlineData("unread", GateVerdict.Wait)]
    [InlineData("idle long ago", GateVerdict.Wait)]
    [InlineData("never heard", GateVerdict.Wait)]
    public void Only_a_Backup_Server_that_is_known_to_be_idle_goes_down(string state, GateVerdict expected)
    {
        var idle = Well.Nodes[0];
        var seen = state switch
        {
            "idle" => idle,
            "busy" => idle with { RunningTasks = ["backup of store"] },
            "unread" => idle with { RunningTasks = null },
            "idle long ago" => idle with { At = Noon.AddHours(-1) },
            _ => null,
        };
        Assert.Equal(expected, DutyGates.IsIdle("pbs1", seen, Noon).Verdict);
    }

    [Theory]
    [InlineData("well", "keeps its quorum")]
    [InlineData("the QDevice does not vote", "keeps its quorum")]
    [InlineData("a host is down", "part of the quorum: pve2")]
    [InlineData("one of four is down", "part of the quorum: pve4")]
    [InlineData("a host is silent", "part of the quorum: pve2")]
    [InlineData("all are silent", "No node has reported lately")]
    [InlineData("more votes are expected", "Only 2 votes would stay online; 3 are needed")]
    [InlineData("a node is being rebooted", "pve2 is being rebooted")]
    [InlineData("a campaign runs", "rolling update")]
    public void A_QDevice_goes_down_only_while_its_cluster_is_whole(string state, string said)
    {
        var picture = state switch
        {
            "the QDevice does not vote" => Seen.Cluster([1, 1], Device with { Voting = false }),
            "a host is down" => Well.Down("pve2"),
            "one of four is down" => Seen.Cluster([1, 1, 1, 1], Device).Down("pve4"),
            "a host is silent" => Well.Silent("pve2"),
            "all are silent" => Well.Silent("pve1").Silent("pve2"),
            "more votes are expected" => Well.With("pve1", node => node with { Sees = node.Sees! with { ExpectedVotes = 4 } }),
            _ => Well,
        };
        var restart = state is "a node is being rebooted" ? Operation() with { Kind = OperationKind.Reboot, Node = Pve2 } : null;
        var campaign = state is "a campaign runs" ? new CampaignState { Id = Id(1) } : null;
        var gate = DutyGates.IsVoteSpare("arbiter", new(picture, restart, campaign), together: null, Noon);
        Assert.Contains(said, gate.Reason, StringComparison.Ordinal);
        Assert.Equal(said is "keeps its quorum", gate.Verdict is GateVerdict.Pass);
    }

    [Fact]
    public void A_host_that_runs_the_QDevice_of_its_own_cluster_takes_two_votes_with_it()
    {
        Assert.Equal(GateVerdict.Wait, DutyGates.IsVoteSpare("arbiter", new(Well, null, null), Pve1, Noon).Verdict);
        var four = Seen.Cluster([1, 1, 1, 1], Device);
        Assert.Equal(GateVerdict.Pass, DutyGates.IsVoteSpare("arbiter", new(four, null, null), Pve1, Noon).Verdict);
    }

    [Theory]
    [InlineData("192.0.2.9", "other", "192.0.2.9", true)]
    [InlineData("192.0.2.9", "192", "192.0.2.90", false)]
    [InlineData("2001:DB8:0::9", "other", "2001:db8::9", true)]
    [InlineData("Arbiter.example.org", "arbiter", "192.0.2.1", true)]
    [InlineData("arbiter", "arbiter.example.org", "192.0.2.1", true)]
    [InlineData("arbiter.example.org", "arbiter2", "192.0.2.1", false)]
    public void The_QDevice_is_found_by_address_or_name(string host, string name, string address, bool isIt) =>
        Assert.Equal(isIt, new QDeviceAddress(Operation().Cluster, host).IsAt(name, [address]));

    [Fact]
    public void A_campaign_that_has_not_looked_does_not_take_its_node_down()
    {
        var campaign = new CampaignState { Order = new(PatchMode.Apply, "admin") };
        Assert.True(Gates.BeforeTakeDown(campaign, Pve1, Well with { Duties = new(Pve1, []) }, Noon).Hold());
        Assert.False(Gates.BeforeTakeDown(campaign, Pve1, Well with { Duties = new(Pve2, []) }, Noon).Hold());
    }

    [Fact]
    public void A_VM_that_migrates_goes_on_with_its_duty_and_a_container_does_not()
    {
        GuestMove[] leaving =
        [
            new(new(100), GuestType.Lxc, "ct", GuestWay.Migrate, Pve2, ""), new(new(200), GuestType.Qemu, "vm", GuestWay.Migrate, Pve2, ""),
        ];
        Assert.False(DutyGates.GoesOn(new("ct", new(100)), leaving));
        Assert.True(DutyGates.GoesOn(new("vm", new(200)), leaving));
        Assert.False(DutyGates.GoesOn(new("host", null), leaving));
    }
}
