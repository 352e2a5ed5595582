using CsCheck;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Clusters;

/// <summary>Two guests with one number, and all that only looks like it.</summary>
public sealed class NumberClaimsTests
{
    private static readonly Vmid Hundred = new(100);
    private static readonly ClusterSeen Whole = Sees("pve1 pve2 pve3");

    private ClusterIndex index = Reported.Nothing;
    private DateTimeOffset now = Noon;

    private IReadOnlyList<ClusterAlert> Alerts =>
        [.. View(index, now).Overview.Alerts!.Where(alert => alert.Code is "not-a-member" or NumberClaims.Code)];

    private GuestView Shown => Assert.Single(View(index, now).Nodes.SelectMany(node => node.Guests ?? []));

    [Theory]
    [InlineData("pve1 pve2", true)] // after pvecm delnode
    [InlineData("pve1 pve2 -pve3", true)] // before it
    [InlineData("pve1 -pve3", false)] // one of two is left, without quorum
    public void A_node_that_left_is_named_and_its_number_is_disputed_whoever_reports_last(string members, bool quorate)
    {
        var cluster = Sees(members) with { Quorate = quorate };
        Report(Pve1, cluster, Container());
        Report(Pve3, Alone(Pve3), Container(name: "other"));
        Report(Pve3, Alone(Pve3), Container(name: "other"));

        Assert.Equal(("web-01", UpdateStatus.Unknown), (Shown.Name, Shown.UpdateStatus));
        Assert.Equal([Pve1, Pve3], Shown.ClaimedBy!);
        Assert.Equal(
            [
                "pve1 and pve3 each have a guest 100: guests with the same number are not updated, rebooted or rolled back",
                "pve3 has this cluster's CA and is not a member: it has left without a reinstall, or was cloned from the same image",
            ],
            Alerts.Select(alert => alert.Text));

        var stored = index.Stored;
        Assert.Equal("lab", stored.Name);
        Assert.Equal(cluster.Members.Select(member => member.Node).Union([Pve3]), stored.Nodes.Select(member => member.Node));
        Report(Pve1, cluster, Container());
        Report(Pve3, Alone(Pve3), Container(name: "other"));
        Assert.Same(stored, index.Stored);
    }

    [Fact]
    public void Clones_are_named_and_one_alert_has_all_their_numbers()
    {
        Report(Pve2, Alone(Pve2), Container(100), Container(101), Container(102));
        Report(Pve1, Alone(Pve1), Container(100), Container(101));
        Report(Pve3, Alone(Pve3), Container(100), Container(101));

        Assert.Equal([Pve1, Pve3], View(index, now).Overview.Outsiders!);
        var dispute = Assert.Single(Alerts, alert => alert.Code is NumberClaims.Code);
        Assert.StartsWith("pve1, pve2 and pve3 each have guests 100, 101:", dispute.Text);
        Assert.Null(View(index, now).Nodes[1].Guests![2].ClaimedBy);
    }

    [Fact]
    public void Members_that_keep_listing_one_number_dispute_it_and_a_campaign_waits()
    {
        Report(Pve1, Whole, Container());
        Report(Pve2, Whole, Container());
        Report(Pve1, Whole, Container());
        Assert.Null(Shown.ClaimedBy);
        Report(Pve2, Whole, Container());

        Assert.Equal([Pve1, Pve2], Shown.ClaimedBy!);
        var gates = RebootGates.Of(Pve1, ClusterPictures.Of(index, pace: null, now), RebootGates.Others(null), now);
        Assert.StartsWith("pve1 and pve2 each have a guest 100.", gates.Single(gate => gate.Name is "nodes").Reason);
    }

    [Fact]
    public void A_dispute_outlasts_silence_and_a_restart_and_ends_with_the_second_guest_or_its_host()
    {
        Report(Pve1, Sees("pve1 pve2"), Container());
        index = index.Annotate(Hundred, new(null, new(["precious"]), null, null)).Value!;
        Report(Pve3, Alone(Pve3), Machine(100));
        Assert.Null(index.Without(Pve3).Stored.Disputed);
        Report(Pve1, Sees("pve1 pve2"), Container());

        var beforeRestart = index;
        index = new() { Stored = index.Stored };
        now = now.AddDays(1);
        Report(Pve1, Sees("pve1 pve2"), Container());
        Assert.NotNull(Shown.ClaimedBy);

        index = beforeRestart;
        Report(Pve3, Alone(Pve3)); // it has deleted its own, which says nothing of the other
        Assert.Equal((null, null, "web-01"), (Shown.ClaimedBy, Shown.DeletedAt, Shown.Name));
        Assert.Equal(["precious"], Shown.Tags);
    }

    [Theory]
    [InlineData("pve1 pve2 -pve3")] // HA has recovered it
    [InlineData("pve1 pve2")] // and the dead node was removed
    public void The_last_list_of_a_dead_node_disputes_nothing(string members)
    {
        Report(Pve3, Whole, Container());
        for (var report = 0; report < 4; report++)
        {
            Report(Pve1, Sees(members), Container());
        }

        Assert.Empty(Alerts);
    }

    [Fact]
    public void A_member_without_quorum_disputes_nothing()
    {
        for (var report = 0; report < 4; report++)
        {
            Report(Pve3, Sees("-pve1 -pve2 pve3") with { Quorate = false }, Container());
            Report(Pve1, Sees("pve1 pve2 -pve3"), Container());
        }

        Assert.Empty(Alerts);
    }

    [Fact]
    public void A_renamed_host_has_no_dispute_with_its_old_entry()
    {
        Report(Pve1, Alone(Pve1), Container());
        now = now.AddHours(1);
        Report(Pve2, Alone(Pve2), Container());
        Report(Pve2, Alone(Pve2), Container());

        Assert.Empty(Alerts);
        Assert.Equal(Pve2, index.Find(Hundred)!.Node);
    }

    [Fact]
    public void A_node_that_has_just_joined_is_no_outsider()
    {
        Report(Pve1, Sees("pve1 pve2"), Container());
        Report(Pve3, Whole, Container());

        Assert.Empty(Alerts);
    }

    [Fact]
    public void A_migration_and_the_way_back_are_no_dispute_however_late_or_often_reports_come()
    {
        NodeName[] nodes = [Pve1, Pve2, Pve3];

        // A step: a node looks, or its last look arrives (again), or the guest takes its next way.
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 2]).Array[1, 60].Repeatable().Sample(steps =>
        {
            var lab = new NumberClaimsTests();
            var ways = new Queue<NodeName>([Pve2, Pve1]);
            var home = Pve1;
            var looks = new Dictionary<NodeName, (bool Has, DateTimeOffset At)>();
            foreach (var (action, which) in steps)
            {
                var node = nodes[which];
                lab.now = lab.now.AddSeconds(1);
                if (action is 0)
                {
                    looks[node] = (home == node, lab.now);
                }
                else if (action is 1 && looks.TryGetValue(node, out var look))
                {
                    var report = Of(node, Whole, look.Has ? [Container()] : []);
                    lab.Take(node, report with { AgeSeconds = (int)(lab.now - look.At).TotalSeconds + 1 });
                    Assert.Null(lab.index.Stored.Disputed);
                }
                else if (action is 2 && which is 0 && ways.TryDequeue(out var next))
                {
                    home = next;
                }
            }
        });
    }

    [Fact]
    public void A_late_report_from_before_a_migration_and_the_way_back_are_no_dispute()
    {
        Report(Pve2, Whole, Container());
        Take(Pve1, Of(Pve1, Whole, [Container()]) with { AgeSeconds = 30 });
        Report(Pve2, Whole, Container());
        Report(Pve1, Whole, Container());

        Assert.Null(index.Stored.Disputed);
    }

    private static ClusterSeen Sees(string members) => new(
        "lab", true, [.. members.Split(' ').Select(name => new MemberSeen(NodeName.Parse(name.TrimStart('-')), name[0] is not '-', 1))])
    {
        Clustered = true,
    };

    private static ClusterSeen Alone(NodeName node) => new(node.Value, true, [new(node, true, 1)]) { Clustered = false };

    private static Inventory Of(NodeName node, ClusterSeen sees, GuestSeen[] guests) =>
        (Inventory(guests) with { Hostname = node.Value, Cluster = sees }).Placing([.. guests.Select(guest => (node, guest.Vmid.Value))]);

    // A ULID begins with its time, in ten digits of five bits.
    private static AgentId AgentOf(DateTimeOffset registeredAt)
    {
        var time = registeredAt.ToUnixTimeMilliseconds();
        var digits = Enumerable.Range(0, 10).Select(place => "0123456789ABCDEFGHJKMNPQRSTVWXYZ"[(int)((time >> (45 - (5 * place))) & 31)]);
        return AgentId.Parse(string.Concat(digits).PadRight(26, '0'));
    }

    private void Report(NodeName node, ClusterSeen sees, params GuestSeen[] guests) => Take(node, Of(node, sees, guests));

    // A node is registered just before its first report.
    private void Take(NodeName node, Inventory report)
    {
        now = now.AddSeconds(1);
        if (!index.Stored.Nodes.Any(member => member.Node == node && member.Agent is not null))
        {
            index = index.Enrol(node, new(AgentOf(now.AddMilliseconds(-1)), node.Value, report.Cluster!.Name!));
        }

        var known = index.Known.GetValueOrDefault(node)?.Inventory ?? new();
        index = index.RecordInventory(node, InventoryMachine.Take(known, new(Cluster, node), report, now).Value!, remembered: false, now);
    }
}
