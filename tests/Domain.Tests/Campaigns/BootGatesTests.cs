using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A host that may not come back is not restarted unasked.</summary>
public sealed class BootGatesTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");

    [Theory]
    [InlineData("ONLINE", null, true)]
    [InlineData("DEGRADED", null, false)]
    [InlineData("SUSPENDED", "pool:tank", false)]
    [InlineData("unknown", null, false)]
    [InlineData("DEGRADED", "pool:rpool", true)]
    public void A_pool_that_is_not_online_stops_the_restart_and_not_the_installation(string state, string? accepted, bool restarts)
    {
        var campaign = Accepting(accepted);
        var picture = WithPool(state);

        Assert.True(Gates.BeforePatch(campaign, Some.Pve1, picture, Some.Noon).Hold());
        Assert.Equal(restarts, Gates.BeforeTakeDown(campaign, Some.Pve1, picture, Some.Noon).Hold());
    }

    [Fact]
    public void The_plan_names_the_pool_and_how_to_accept_it_and_afterwards_that_it_is_accepted()
    {
        var refused = CampaignPlan.Of(Order, WithPool("DEGRADED"), null, Some.Noon);
        var accepted = CampaignPlan.Of(Accepting("pool:rpool").Order!, WithPool("DEGRADED"), null, Some.Noon);

        Assert.Matches("rpool of pve1 is DEGRADED.*zpool status.*accept_warnings: pool:rpool.$", refused.Nodes[0].Gates.Reasons());
        Assert.Equal(["The ZFS pool rpool of pve1 is DEGRADED. You have accepted that."], accepted.StorageNotes);
    }

    [Theory]
    [InlineData(RebootPolicy.IfNeeded, true)]
    [InlineData(RebootPolicy.Never, false)]
    public void The_plan_says_that_an_older_agent_does_not_check_its_pools(RebootPolicy reboot, bool isSaid)
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve1", node => node with
        {
            Storages = [new("local-zfs", "zfspool", [], false, "available", 0, 100L << 30, "ONLINE")],
        });

        var notes = CampaignPlan.Of(Order with { Reboot = reboot }, picture, null, Some.Noon).StorageNotes ?? [];

        Assert.Equal(isSaid, notes.Any(note => note.StartsWith("The agent of pve1 is too old", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(200, null, true, true)]
    [InlineData(100, null, false, true)] // four kernels on 512 MiB: they are whole, and a fifth would not be
    [InlineData(0, null, false, false)]
    [InlineData(null, null, false, false)]
    [InlineData(null, "boot-partitions", true, true)]
    public void Boot_partitions_need_room_for_a_kernel_and_must_not_be_full(int? mebibytes, string? accepted, bool installs, bool restarts)
    {
        var campaign = Accepting(accepted);
        var picture = Seen.Cluster(1, 1, 1).With("pve1", node => node with { BootPartitions = new(mebibytes * (1L << 20), "it hangs") });

        Assert.Equal(installs, Gates.BeforePatch(campaign, Some.Pve1, picture, Some.Noon).Hold());
        Assert.Equal(restarts, Gates.BeforeTakeDown(campaign, Some.Pve1, picture, Some.Noon).Hold());
    }

    [Fact]
    public void A_single_restart_is_refused_too_also_of_a_host_without_a_cluster()
    {
        var picture = WithPool("DEGRADED");
        var alone = new ClusterPicture([picture.Nodes[0]]);
        const string Reason = "The ZFS pool rpool of pve1 is DEGRADED. The node may not come back from a reboot. See zpool status there.";

        Assert.Equal(Reason, RebootGates.Of(Some.Pve1, picture, RebootGates.Others(null), Some.Noon).Reasons());
        Assert.Equal(Reason, RebootGates.OfSingleHost(alone).Reasons());
        Assert.Empty(RebootGates.OfSingleHost(new([WithPool("ONLINE").Nodes[0]])));
    }

    [Theory]
    [InlineData(null, "pve3")]
    [InlineData("pool:tank", "pve2")]
    public void No_disk_is_copied_to_a_pool_that_is_not_online(string? accepted, string target)
    {
        var guest = Seen.Guest(100).Barred();
        guest = guest with { Route = guest.Route! with { CopiedBytes = new Dictionary<string, long> { ["local-zfs"] = 1L << 30 } } };
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", guest).With("pve2", node => On(node, "DEGRADED"))
            .With("pve3", node => On(node, "ONLINE"));

        Assert.Equal(target, Assert.Single(GuestMoves.Of(Accepting(accepted).Order!, Some.Pve1, picture, Some.Noon)).Target?.Value);

        static NodePicture On(NodePicture node, string state) => node with
        {
            Storages = [new("local-zfs", "zfspool", [], false, "available", 0, 100L << 30, state)],
            ZfsPools = new Dictionary<string, string> { ["tank"] = state },
        };
    }

    private static CampaignState Accepting(string? name) => new() { Order = Order with { AcceptWarnings = name is null ? null : [name] } };

    private static ClusterPicture WithPool(string state) =>
        Seen.Cluster(1, 1, 1).With("pve1", node => node with { ZfsPools = new Dictionary<string, string> { ["rpool"] = state } });
}
