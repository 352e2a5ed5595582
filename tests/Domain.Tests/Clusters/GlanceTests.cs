using NannyOrleans.Domain.Clusters;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Clusters;

/// <summary>What is to be seen of a cluster at a glance: how far it is patched, and what is wrong.</summary>
public sealed class GlanceTests
{
    [Theory]
    [InlineData(0, 0, 1, 0, 0)]
    [InlineData(3, 0, 0, 1, 0)]
    [InlineData(0, 2 * 24, 1, 0, 0)]
    [InlineData(0, (2 * 24) + 1, 0, 0, 1)] // what was seen before that says nothing of today
    [InlineData(null, 0, 0, 0, 1)] // who could not tell did not see none
    public void A_container_counts_as_what_was_last_seen_of_it(int? pending, int hoursAgo, int upToDate, int waiting, int unknown)
    {
        var counts = Of(Guest() with { Patches = new(Id(1), Noon.AddHours(-hoursAgo), pending, RebootRequired: true, Failure: null) });
        Assert.Equal(new PatchCounts(upToDate, waiting, unknown, 0, waiting > 0 ? pending!.Value : 0, 1) { Security = 0 }, counts);
    }

    [Fact]
    public void One_that_nobody_has_looked_at_is_unknown_and_what_can_not_be_patched_is_nowhere()
    {
        var guest = Guest();
        Assert.Equal(new PatchCounts(0, 0, 1, 0, 0, 0) { Security = 0 }, Of(guest));
        Assert.Equal(new PatchCounts(0, 0, 0, 0, 0, 0) { Security = 0 },
            Of(guest with { Seen = guest.Seen with { Template = true } }, guest with { DeletedAt = Noon }));
        var machine = guest with { Seen = Machine(), Management = GuestManagement.RequiresAgent };
        Assert.Equal(new PatchCounts(0, 0, 0, 1, 0, 0) { Security = 0 }, Of(machine));
        Assert.Equal(new PatchCounts(0, 0, 0, 1, 0, 0) { Security = 0 }, Of(machine with { AgentlessVm = true })); // it runs Windows
        var linux = machine with { Seen = Machine() with { OsType = "l26" }, AgentlessVm = true };
        Assert.Equal(new PatchCounts(0, 0, 1, 0, 0, 0) { Security = 0 }, Of(linux));
        Assert.Equal(new PatchCounts(0, 0, 0, 0, 0, 0) { Security = 0 }, Of(machine with { Agent = Agent }));
    }

    [Theory]
    [InlineData(NodeStatus.Online, 0, 0, 1, 0)]
    [InlineData(NodeStatus.Online, 0, 8, 0, 1)]
    [InlineData(NodeStatus.Offline, 0, 0, 0, 1)]
    public void A_host_counts_while_it_reports_and_its_lists_are_young(NodeStatus status, int pending, int daysAgo, int upToDate, int unknown)
    {
        var host = Node() with { Agent = Agent, Status = status, Host = new() { PendingUpdates = pending, PackageListsAt = Noon.AddDays(-daysAgo) } };
        Assert.Equal((upToDate, unknown), (Of(host).UpToDate, Of(host).Unknown));
    }

    [Fact]
    public void Machines_that_lack_security_updates_are_counted_and_an_unknown_kind_is_none()
    {
        var guest = Guest() with { Patches = new(Id(1), Noon, 3, RebootRequired: false, Failure: null) };
        Assert.Equal((1, 0), (Of(guest).Pending, Of(guest).Security));
        Assert.Equal(1, Of(guest with { Patches = guest.Patches with { Security = 2 } }).Security);
        var host = Node() with
        {
            Agent = Agent,
            Status = NodeStatus.Online,
            Host = new() { PendingUpdates = 3, PackageListsAt = Noon },
            Patches = guest.Patches with { Security = 2 },
        };
        Assert.Equal(1, Of(host).Security);
        // installed since the last look: of which kind the rest is, nobody knows
        Assert.Equal(0, Of(host with { Host = host.Host with { PendingUpdates = 1 } }).Security);
        Assert.Equal(
            (1, 0), (Of(host with { Host = host.Host with { PendingUpdates = 0 } }).UpToDate,
                Of(host with { Host = host.Host with { PendingUpdates = 0 } }).Security));
    }

    [Fact]
    public void A_machine_outside_Proxmox_VE_is_as_the_last_look_found_it()
    {
        var machine = Node() with { Agent = Agent, Status = NodeStatus.Online, Host = new() };
        Assert.Equal(1, Of(machine).Unknown);
        Assert.Equal(1, Of(machine with { Patches = new(Id(1), Noon, 0, RebootRequired: false, Failure: null) }).UpToDate);
        Assert.Equal(1, Of(machine with { Host = new() { PendingUpdatesProblem = "pvesh failed" }, Patches = new(Id(1), Noon, 0, RebootRequired: false, Failure: null) }).Unknown); // a host's own count
    }

    [Fact]
    public void A_healthy_cluster_has_no_alerts() =>
        Assert.Empty(View(Lab((Pve1, Taken(Pve1, Inventory()))).Enrol(Pve2, new(OtherAgent, "pve2", "lab")).RecordInventory(Pve2, Taken(Pve2, Inventory()), remembered: false, Noon)).Overview.Alerts!);

    [Fact]
    public void HAs_manager_that_rests_for_want_of_services_is_no_alert()
    {
        var healthy = View(Lab((Pve1, Taken(Pve1, Inventory())))).Overview;
        Assert.Empty(ClusterAlert.Of(healthy with { Ha = new(true, Pve1, false, new Dictionary<string, string>(), []) { Idle = true } }, []));
    }

    [Fact]
    public void Each_thing_that_is_wrong_is_said_the_worst_first()
    {
        var healthy = View(Lab((Pve1, Taken(Pve1, Inventory())))).Overview;
        (ClusterOverview Cluster, NodeView[] Nodes, string Code, AlertLevel Level)[] cases =
        [
            (healthy with { Quorate = false, QuorateReason = "no quorum" }, [], "quorum", AlertLevel.Error),
            (healthy with { Quorate = null, QuorateReason = null }, [], "quorum", AlertLevel.Warning),
            (healthy with { Clustered = true, Votes = new(3, 2, 2) }, [], "last-vote", AlertLevel.Warning),
            (healthy, [Node() with { Status = NodeStatus.Offline }], "node-offline", AlertLevel.Error),
            (healthy, [Node() with { Status = NodeStatus.NoAgent }], "node-without-agent", AlertLevel.Warning),
            (healthy, [Node() with { Status = NodeStatus.Maintenance }], "node-maintenance", AlertLevel.Info),
            (healthy, [Node() with { Problems = ["pct list failed"] }], "node-problem", AlertLevel.Warning),
            (healthy with { Ha = new(true, Pve1, false, new Dictionary<string, string>(), []) }, [], "ha-manager", AlertLevel.Error),
            (healthy with { Ha = new(true, Pve1, true, new Dictionary<string, string>(), ["ct:100"]) }, [], "ha-service", AlertLevel.Error),
            (healthy with { Ha = new(true, Pve1, true, new Dictionary<string, string>(), []) { Disarmed = "freeze" } }, [], "ha-disarmed", AlertLevel.Warning),
            (healthy with { Ceph = new("HEALTH_WARN", ["OSD_DOWN"], null) }, [], "ceph", AlertLevel.Warning),
            (healthy with { Ceph = new(null, [], "it did not answer") }, [], "ceph", AlertLevel.Warning),
            (healthy with { Storages = [Storage() with { Health = "DEGRADED" }] }, [], "storage-health", AlertLevel.Error),
            (healthy with { Storages = [Storage() with { UsedBytes = 90, TotalBytes = 100 }] }, [], "storage-full", AlertLevel.Warning),
            (healthy with { Storages = [Storage() with { Status = "unknown" }] }, [Node()], "storage-unknown", AlertLevel.Warning),
            (healthy with { Storages = [Storage() with { Status = "unknown", Node = null, Shared = true }] }, [Node()], "storage-unknown", AlertLevel.Warning),
            (healthy with { Storages = [Storage() with { Status = "unknown" }] }, [Node() with { Status = NodeStatus.Offline }], "node-offline", AlertLevel.Error), // which says it all
        ];
        Assert.All(cases, one =>
        {
            var alert = Assert.Single(ClusterAlert.Of(one.Cluster, one.Nodes));
            Assert.Equal((one.Code, one.Level), (alert.Code, alert.Level));
        });

        NodeView[] all = [.. cases.SelectMany(one => one.Nodes)];
        var levels = ClusterAlert.Of(cases[0].Cluster, all).Select(alert => alert.Level).ToArray();
        Assert.Equal(levels.OrderDescending(), levels);
    }

    [Fact]
    public void A_damaged_pool_has_an_alert_also_without_a_storage_and_only_one_with_a_storage()
    {
        var healthy = View(Lab((Pve1, Taken(Pve1, Inventory())))).Overview;
        var withStorage = healthy with { Storages = [Storage() with { Name = "vms", Health = "DEGRADED" }] };
        var oneDamaged = WithPools(new() { ["rpool"] = "DEGRADED", ["tank"] = "ONLINE", ["usb"] = "unknown" });
        var twoDamaged = WithPools(new() { ["rpool"] = "DEGRADED", ["tank"] = "DEGRADED" });

        Assert.Equal(["ZFS pool rpool on pve1 is DEGRADED"], Texts(healthy, oneDamaged));
        Assert.Equal(["Storage vms on pve1 is DEGRADED"], Texts(withStorage, oneDamaged));
        Assert.Contains("ZFS pool rpool on pve1 is DEGRADED", Texts(withStorage, twoDamaged));
        Assert.Empty(Texts(healthy, oneDamaged with { Status = NodeStatus.Offline }));

        static NodeView WithPools(Dictionary<string, string> pools) => Node() with { Host = new() { ZfsPools = pools } };

        static IEnumerable<string> Texts(ClusterOverview cluster, NodeView node) =>
            ClusterAlert.Of(cluster, [node]).Where(alert => alert.Code is "storage-health").Select(alert => alert.Text);
    }

    [Fact]
    public void Votes_that_are_all_needed_are_no_news_and_nor_is_a_disabled_storage()
    {
        var healthy = View(Lab((Pve1, Taken(Pve1, Inventory())))).Overview;
        Assert.Empty(ClusterAlert.Of(healthy with { Clustered = true, Votes = new(2, 2, 2) }, []));
        Assert.Empty(ClusterAlert.Of(healthy with { Storages = [Storage() with { Status = "disabled", Health = "DEGRADED" }] }, []));
    }

    [Fact]
    public void A_sum_with_a_gap_is_none()
    {
        Assert.Equal(new PatchCounts(2, 4, 6, 8, 10, 12), PatchCounts.Sum([new(1, 2, 3, 4, 5, 6), new(1, 2, 3, 4, 5, 6)]));
        Assert.Null(PatchCounts.Sum([new(1, 2, 3, 4, 5, 6), null]));
    }

    private static PatchCounts Of(params GuestView[] guests) => Of(Node() with { Guests = guests });

    private static PatchCounts Of(NodeView node)
    {
        var standsFor = UpdateStatuses.UsuallyStandsFor;
        GuestView[] guests = [.. node.Guests!.Select(guest => ViewVerdicts.Judge(guest with { UpdateStatus = null }, Noon, standsFor))];
        return PatchCounts.Of([ViewVerdicts.Judge(node with { UpdateStatus = null, Guests = guests }, isMachine: false, Noon, standsFor)]);
    }

    private static GuestView Guest() => View(Lab((Pve1, Taken(Pve1, Inventory(Container()))))).Nodes[0].Guests![0];

    private static NodeView Node() => View(Lab((Pve1, Taken(Pve1, Inventory())))).Nodes[0] with { Agent = null, Guests = [] };

    private static StorageView Storage() => new("local", Pve1, "dir", ["rootdir"], false, "available", null, 1, 100);
}
