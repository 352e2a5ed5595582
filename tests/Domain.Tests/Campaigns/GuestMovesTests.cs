using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>What becomes of guests, by what Proxmox VE says beforehand of where they could go.</summary>
public sealed class GuestMovesTests
{
    private const string Mount = "mp0 is a bind mount";
    private static readonly CampaignOrder Order = new(PatchMode.Apply, "admin");
    private static readonly GuestPicture Web = Seen.Guest(100);
    private static readonly GuestPicture Db = Seen.Guest(101) with { HaManaged = true, HaState = "started", HaFailback = true };

    [Theory]
    [InlineData(DrainPolicy.Migrate, true)]
    [InlineData(DrainPolicy.ShutDown, true)]
    [InlineData(DrainPolicy.Leave, false)]
    [InlineData(DrainPolicy.ShutDown, null)]
    public void The_server_never_shuts_down_its_own_guest_and_waits_unless_that_starts_at_boot(DrainPolicy drain, bool? onBoot)
    {
        var order = Order with { Drain = drain, HaPinned = HaPinned.Stop };
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", Web.Barred() with { IsServer = true, OnBoot = onBoot });
        Assert.Equal(GuestWay.Leave, GuestMoves.Of(order, Some.Pve1, picture, Some.Noon).Single().Way);
        Assert.Equal(
            onBoot is true ? [] : ["server"], GuestMoves.Conditions(order, Some.Pve1, picture, Some.Noon).Select(one => one.Name));

        var pinned = picture.Answering("pve1", Db.Barred(("pve2", Mount), ("pve3", Mount)) with { IsServer = true });
        Assert.Equal(GateVerdict.Never, GuestMoves.Conditions(order, Some.Pve1, pinned, Some.Noon).Single().Verdict);
    }

    [Fact]
    public void A_guest_goes_only_where_Proxmox_VE_would_let_it_however_much_memory_is_elsewhere()
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve3", one => one with { MemoryFreeBytes = 60L << 30 });
        Assert.Equal((GuestWay.Migrate, "pve3", string.Empty), Decided(picture, Web.Barred()));
        Assert.Equal((GuestWay.Migrate, "pve2", string.Empty), Decided(picture, Web.Barred(("pve3", "storage tank is not there"))));

        // The reason is Proxmox VE's own, once where it is the same for all.
        var nowhere = Move(picture, Web.Barred(("pve2", Mount), ("pve3", Mount)));
        Assert.Equal(
            (GuestWay.ShutDown, null, $"It is shut down and started again, as it can migrate nowhere: {Mount}"),
            (nowhere.Way, nowhere.Target, nowhere.Reason));
        Assert.Contains(
            "pve2: not enough memory is left there; pve3: a snapshot on local",
            Move(Full(picture, "pve2"), Web.Barred(("pve3", "a snapshot on local"))).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10, 0, "pve3")]
    [InlineData(60, 0, "pve3")] // no host has room for a whole copy
    [InlineData(60, 38, null)] // nor for the volume that is not replicated
    public void The_host_of_a_replica_comes_first_and_needs_no_room_for_it(long used, long notReplicated, string? target)
    {
        StorageSeen[] storages = [new("tank", "zfspool", ["rootdir"], false, "available", used << 30, 100L << 30, "ONLINE")];
        var route = Web.Barred().Route! with
        {
            CopiedBytes = new Dictionary<string, long> { ["tank"] = 40L << 30 },
            Replicas = new([Some.Pve3], new Dictionary<string, long> { ["tank"] = notReplicated << 30 }),
        };
        var picture = Seen.Cluster(1, 1, 1)
            .With("pve2", host => host with { Storages = storages, MemoryFreeBytes = 60L << 30 })
            .With("pve3", host => host with { Storages = storages });

        Assert.Equal(target, Move(picture, Web with { Route = route }).Target?.Value);
        Assert.Equal(used is 10 ? "pve2" : null, Move(Full(picture, "pve3"), Web with { Route = route }).Target?.Value);
    }

    [Theory]
    [InlineData(100, 10, "pve2")]
    [InlineData(100, 88, null)]    // 12 are free, 5 of them stay so, and 10 would be copied
    [InlineData(null, null, "?")]  // nobody has measured: that is awaited
    public void What_is_copied_needs_room_on_the_storage_it_goes_to(int? total, int? used, string? target)
    {
        var storage = new StorageSeen("local-lvm", "lvmthin", ["images"], false, "available", (long?)used << 30, (long?)total << 30, null);
        var vm = Seen.Guest(200, 4, GuestType.Qemu).Barred(("pve3", Mount));
        vm = vm with { Route = vm.Route! with { CopiedBytes = new Dictionary<string, long> { ["local-lvm"] = 10L << 30 } } };
        var picture = Seen.Cluster(1, 1, 1).With("pve2", one => one with { Storages = [storage] }).Answering("pve1", vm);
        Assert.Equal(target is "?" ? null : target, GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon).Single().Target?.Value);
        Assert.Equal(target is "?" ? ["room"] : [], GuestMoves.Conditions(Order, Some.Pve1, picture, Some.Noon).Select(gate => gate.Name));

        // Two that fit one by one do not fit together.
        var both = picture.Answering("pve1", vm, vm with { Vmid = new(201) })
            .With("pve2", one => one with { Storages = [storage with { TotalBytes = 20L << 30, UsedBytes = 0 }] });
        Assert.Equal([GuestWay.Migrate, GuestWay.ShutDown], GuestMoves.Of(Order, Some.Pve1, both, Some.Noon).Select(move => move.Way));
        var gone = picture.With("pve2", one => one with { Storages = [storage with { Status = "disabled" }] });
        Assert.Equal(GuestWay.ShutDown, GuestMoves.Of(Order, Some.Pve1, gone, Some.Noon).Single().Way);
    }

    [Fact]
    public void An_answer_that_is_missing_old_or_none_is_awaited_and_the_plan_says_so()
    {
        var fresh = Seen.Cluster(1, 1, 1).Answering("pve1", Web.Barred());
        Assert.Empty(GuestMoves.Conditions(Order, Some.Pve1, fresh, Some.Noon));
        ClusterPicture[] open =
        [
            fresh.Answering("pve1", Web), // it was started, or changed, since
            fresh.With("pve1", one => one with { TakeDownAt = null }),
            fresh.With("pve1", one => one with { TakeDownAt = Some.Noon - (3 * Seen.Interval) }),
            fresh.Answering("pve1", Web with { Route = Web.Barred().Route! with { Problem = "pvesh gave no answer within 30 s" } }),
            fresh.Answering("pve1", Web.Barred() with { Lock = "backup" }),
            fresh.Answering("pve1", Web.Barred() with { HaManaged = null }),
            fresh.Answering("pve1", Web.Barred() with { MemoryBytes = null }),
        ];
        Assert.All(open, picture =>
        {
            var gate = Assert.Single(GuestMoves.Conditions(Order, Some.Pve1, picture, Some.Noon));
            Assert.Equal(("guests", GateVerdict.Wait), (gate.Name, gate.Verdict));
        });
        Assert.All(open.SkipLast(3), picture =>
            Assert.Contains(
                "not known yet", GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon).Single().Reason, StringComparison.Ordinal));

        // It decides nothing where the guest goes down with its node.
        Assert.All(
            open, picture => Assert.Empty(GuestMoves.Conditions(Order with { Drain = DrainPolicy.Leave }, Some.Pve1, picture, Some.Noon)));
    }

    [Fact]
    public void An_agent_that_cannot_ask_is_not_waited_for_and_that_is_said()
    {
        var picture = Seen.Cluster(1, 1, 1).With("pve1", one => one with { Guests = [Web, Db] });
        Assert.Empty(GuestMoves.Conditions(Order, Some.Pve1, picture, Some.Noon));
        Assert.All(
            GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon),
            move => Assert.Contains("the agent of pve1 is too old to ask", move.Reason, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)] // an agent that can't ask Proxmox VE knows of the mount all the same
    public void A_service_that_HA_cannot_move_is_no_reason_to_take_it_down(bool asks)
    {
        var service = asks ? Db.Barred(("pve2", Mount), ("pve3", Mount)) : Db with { Pinned = Mount };
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", service).With("pve1", one => one with { AnswersTakeDown = asks });
        var gate = Assert.Single(GuestMoves.Conditions(Order, Some.Pve1, picture, Some.Noon));
        Assert.Equal((Gates.HaPinned, GateVerdict.Never), (gate.Name, gate.Verdict));
        Assert.StartsWith($"HA manages ct:101 guest-101, which cannot leave pve1: {Mount}.", gate.Reason, StringComparison.Ordinal);
        Assert.Contains("ha_pinned \"stop\"", gate.Reason, StringComparison.Ordinal);

        // As the order says: HA stops it before. That takes an agent that can ask HA for it.
        var stop = Order with { HaPinned = HaPinned.Stop };
        var move = GuestMoves.Of(stop, Some.Pve1, picture, Some.Noon).Single();
        Assert.Equal((GuestWay.ShutDown, true), (move.Way, move.ThroughHa));
        Assert.Equal(asks ? [] : [GateVerdict.Wait], GuestMoves.Conditions(stop, Some.Pve1, picture, Some.Noon).Select(one => one.Verdict));
    }

    [Fact]
    public void What_HA_will_do_is_in_the_plan_also_where_it_leaves_a_guest_or_may_try_in_vain()
    {
        var picture = Seen.Cluster(1, 1, 1);
        Assert.Contains("failback 0", Move(picture, (Db with { HaFailback = false }).Barred()).Reason, StringComparison.Ordinal);
        var some = Move(picture, Db.Barred(("pve3", "storage tank is not there")));
        Assert.Equal((GuestWay.Ha, "pve3"), (some.Way, Assert.Single(some.Barred!).Value));
        Assert.Contains("It cannot go to pve3 (storage tank is not there).", some.Reason, StringComparison.Ordinal);
        Assert.Equal(GuestWay.Leave, Move(Seen.Cluster(1), Db.Barred()).Way); // there is nowhere to go: HA itself starts it again
    }

    [Fact]
    public void A_guest_that_did_not_move_goes_to_the_next_node_and_is_shut_down_only_when_there_is_none()
    {
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", Web.Barred());
        var first = GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon).Single();
        var second = Instead(picture, first).Moves.Single();
        Assert.Equal(("pve2", "pve3"), (first.Target?.Value, second.Target?.Value));
        var third = Instead(picture, second).Moves.Single();
        Assert.Equal((GuestWay.ShutDown, null), (third.Way, third.Target));
        Assert.Contains("it has no bridge vmbr5", third.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void What_becomes_of_a_guest_that_did_not_move_is_not_decided_by_what_is_not_known()
    {
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", Web.Barred());
        var first = GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon).Single();
        (ClusterPicture, string)[] open =
        [
            (picture.Unasked("pve3"), "how pve3 is"), // silent for a moment
            (picture.Silent("pve3"), "how pve3 is"),
            (picture.With("pve3", one => one with { MemoryFreeBytes = null }), "how much memory pve3 has left"),
            (picture.Unasked("pve1"), "which guests pve1 has"),
            (picture.With("pve1", one => one with { Guests = null }), "which guests pve1 has"),
        ];
        Assert.All(open, one =>
        {
            var instead = Instead(one.Item1, first);
            Assert.Empty(instead.Moves);
            Assert.Equal([one.Item2], instead.Awaited);
        });

        // Where it cannot go anyway is not asked for.
        var barred = first with { Barred = [Seen.Name(2)] };
        Assert.Equal(GuestWay.ShutDown, Instead(picture.Silent("pve3"), barred).Moves.Single().Way);
    }

    [Fact]
    public void Nodes_that_Proxmox_VE_had_barred_stay_so_when_the_answer_no_longer_holds()
    {
        var picture = Seen.Cluster(1, 1, 1, 1).Answering("pve1", Web.Barred(("pve3", Mount)));
        var first = GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon).Single();
        var lapsed = picture.Answering("pve1", Web);
        Assert.Equal(("pve2", "pve4"), (first.Target?.Value, Instead(lapsed, first).Moves.Single().Target?.Value));
    }

    [Fact]
    public void Several_that_did_not_move_do_not_share_the_room_of_one()
    {
        GuestPicture[] guests = [Seen.Guest(200, 20).Barred(), Seen.Guest(201, 20).Barred()];
        var picture = Seen.Cluster(1, 1, 1).Answering("pve1", guests);
        var moves = GuestMoves.Of(Order, Some.Pve1, picture, Some.Noon).Select(move => move with { Target = Some.Pve2 }).ToArray();
        Assert.Equal([GuestWay.Migrate, GuestWay.ShutDown], Instead(picture, moves).Moves.Select(move => move.Way));
    }

    private static Rerouting Instead(ClusterPicture picture, params GuestMove[] moves) =>
        GuestMoves.Instead(
            new(PatchMode.Apply, "admin"), Some.Pve1, [.. moves.Select(move => (move, "it has no bridge vmbr5"))], picture, Some.Noon);

    private static (GuestWay, string?, string) Decided(ClusterPicture picture, GuestPicture guest) =>
        Move(picture, guest) is var move
            ? (
                move.Way, move.Target?.Value,
                string.Concat(GuestMoves.Conditions(Order, Some.Pve1, picture.Answering("pve1", guest), Some.Noon)))
            : default;

    private static GuestMove Move(ClusterPicture picture, GuestPicture guest) =>
        GuestMoves.Of(Order, Some.Pve1, picture.Answering("pve1", guest), Some.Noon).Single();

    private static ClusterPicture Full(ClusterPicture picture, string node) => picture.With(node, one => one with { MemoryFreeBytes = 0 });
}
