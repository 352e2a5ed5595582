using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

public sealed class WatchingHostTests
{
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always };
    private static readonly NodeName Pve2 = Seen.Name(1);

    [Fact]
    public void A_rolling_update_leaves_it_out_and_says_so_but_a_check_has_it()
    {
        var plan = Plan(Order, Seen.Guest(100), "pve2");
        Assert.Equal(["pve3", "pve1"], plan.Nodes.Select(node => node.Node.Value));
        Assert.Equal([Pve2], plan.WatchOnly);

        var started = CampaignMachine.Start(new(), JobId.Parse("01JDMT2Q4N0000000000000000"), plan, Some.Noon).Value!;
        Assert.EndsWith("of 2 nodes. Left out, since set to watch only: pve2.", Assert.Single(started.News).Text, StringComparison.Ordinal);
        Assert.Equal(3, Plan(Order with { Mode = PatchMode.DryRun }, Seen.Guest(100), "pve2").Nodes.Count);
    }

    [Fact]
    public void One_that_names_it_or_has_no_other_host_is_refused_with_the_cure()
    {
        CampaignPlan[] plans =
        [
            Plan(Order with { Nodes = [Some.Pve1, Pve2] }, Seen.Guest(100), "pve2"),
            Plan(Order with { Canary = Pve2 }, Seen.Guest(100), "pve2"),
            Plan(Order, Seen.Guest(100), "pve1", "pve2", "pve3"),
        ];
        Assert.All(plans, plan => Assert.EndsWith(WatchOnly.EndLine, plan.Refusal!.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(GuestWay.Migrate, "pve2")]
    [InlineData(GuestWay.Migrate, "pve3", "pve2")]
    [InlineData(GuestWay.ShutDown, null, "pve2", "pve3")]
    public void No_guest_is_moved_there(GuestWay way, string? target, params string[] watching)
    {
        var move = Assert.Single(Plan(Order with { Nodes = [Some.Pve1] }, Seen.Guest(100), watching).Nodes[0].Guests!);
        Assert.Equal((way, target), (move.Way, move.Target?.Value));
    }

    [Fact]
    public void HA_gets_no_chance_to_move_a_guest_there()
    {
        var order = Order with { Nodes = [Some.Pve1] };
        var guest = Seen.Guest(100) with { HaManaged = true };
        Assert.StartsWith("HA could migrate CT 100 guest-100 to pve2, which", Plan(order, guest, "pve2").Refusal!.Message);

        var stopping = Plan(order with { HaPinned = HaPinned.Stop }, guest, "pve2");
        Assert.Equal((null, true), (stopping.Refusal, stopping.Nodes[0].Guests![0].ThroughHa));

        var keptAway = Plan(order, guest.Barred(("pve2", "a rule of HA")), "pve2");
        Assert.Equal((null, GuestWay.Ha), (keptAway.Refusal, keptAway.Nodes[0].Guests![0].Way));
    }

    private static CampaignPlan Plan(CampaignOrder order, GuestPicture onFirst, params string[] watching)
    {
        var nodes = Seen.Cluster(1, 1, 1).Nodes.Select((node, index) => node with
        {
            WatchesOnly = watching.Contains(node.Node.Value),
            Guests = index is 0 ? [onFirst] : [],
        });
        return CampaignPlan.Of(order, new([.. nodes]), null, Some.Noon);
    }
}
