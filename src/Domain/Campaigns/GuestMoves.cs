using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>The memory of a node that guests may go to. Null: not known, so that none goes there.</summary>
/// <param name="Node">The node.</param>
/// <param name="FreeBytes">What no guest and no program of its own needs now.</param>
/// <param name="FreeAfterBytes">The same once the guests have come.</param>
/// <param name="ReserveBytes">What always stays free.</param>
public sealed record MoveTarget(NodeName Node, long? FreeBytes, long? FreeAfterBytes, long? ReserveBytes);

/// <summary>Where the guests of a node go when it is rebooted.</summary>
public static class GuestMoves
{
    /// <summary>The part of a target's memory that stays free, as a divisor: a tenth.</summary>
    public const int MemoryReserve = 10;

    /// <summary>The part of a storage that stays free where guests' disks are copied to it, as a divisor: a twentieth.</summary>
    public const int StorageReserve = 20;

    /// <summary>
    /// What becomes of each running guest of a node. Those outside HA go, greatest first, to their replica or where most memory is left,
    /// of the nodes to which Proxmox VE would let them; what fits nowhere, and what cannot move, is shut down: it goes down with its node
    /// either way, and shut down before it goes down in order.
    /// </summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="node">The node.</param>
    /// <param name="picture">The cluster; a node that is not known to be good is no target.</param>
    /// <param name="now">The server's clock.</param>
    public static IReadOnlyList<GuestMove> Of(CampaignOrder order, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
        [.. Decide(order, node, picture, now).Select(one => one.Move)];

    /// <summary>What has to be known, or changed, before the guests of a node are moved or shut down; empty when nothing has to.</summary>
    /// <inheritdoc cref="Of" path="/param"/>
    public static IReadOnlyList<GateResult> Conditions(CampaignOrder order, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
    [
        .. Decide(order, node, picture, now).Select(one => one.Condition).OfType<GateResult>().GroupBy(gate => gate.Name)
            .Select(gates => new GateResult(gates.Key, gates.Max(gate => gate.Verdict), gates.ToArray().Reasons())),
    ];

    /// <summary>
    /// The condition that the restart of an emptied node ends no guest that was started or paused there since its guests' ways were
    /// decided; empty when it holds. Nothing would start such a guest again.
    /// </summary>
    internal static IReadOnlyList<GateResult> Unforeseen(NodeName node, IReadOnlyList<GuestMove> moves, ClusterPicture picture)
    {
        foreach (var guest in picture.Find(node)?.Guests ?? [])
        {
            if (guest.Status is GuestStatus.Paused)
            {
                return [IsPaused(guest)];
            }

            if (guest is { Template: false, Status: not GuestStatus.Stopped } && moves.All(move => move.Vmid != guest.Vmid))
            {
                return [Awaits($"{Named(guest)} did not run on {node} when its guests left, and may run now. Migrate it or shut it down.")];
            }
        }

        return [];
    }

    /// <summary>The guests that can move only if our snapshots of them are removed, whether or not the order says so.</summary>
    internal static Vmid[] PinnedBySnapshots(CampaignOrder order, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
        [.. Of(order with { RemoveSnapshots = true }, node, picture, now).Where(move => move.RemovesSnapshots).Select(move => move.Vmid)];

    /// <summary>The guests for which one of the <see cref="Conditions"/> does not hold.</summary>
    internal static HashSet<Vmid> Undecided(CampaignOrder order, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
        [.. Decide(order, node, picture, now).Where(decision => decision.Condition is not null).Select(decision => decision.Move.Vmid)];

    /// <summary>
    /// What becomes of guests that did not move where they were to: each goes to the next node that can have it, or is shut down when none
    /// can.
    /// </summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="node">The node that they are to leave.</param>
    /// <param name="unmoved">What was to become of them, and why each did not move.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="now">The server's clock.</param>
    internal static Rerouting Instead(
        CampaignOrder order, NodeName node, IReadOnlyList<(GuestMove Move, string Why)> unmoved, ClusterPicture picture, DateTimeOffset now)
    {
        if (picture.Find(node) is not { Guests: { } guests } seen || !seen.IsFresh(now))
        {
            return new([], [$"which guests {node} has"]);
        }

        var (room, moves, awaited) = (new MoveRoom(order, node, picture, now), new List<GuestMove>(), new List<string>());
        foreach (var (move, why) in unmoved)
        {
            NodeName[] barred = [.. move.Barred ?? [], .. move.Target is { } target ? new[] { target } : []];
            var guest = guests.FirstOrDefault(one => one.Vmid == move.Vmid);
            var place = guest is { MemoryBytes: not null } ? room.Take(guest, barred) : new(null, string.Empty, []);
            awaited.AddRange([.. place.Silent.Select(silent => $"how {silent} is"), .. place.Unknown]);
            moves.Add(place.Node is { } next
                ? move with { Target = next, Barred = barred, Reason = Moves(move.Type) }
                : move with
                {
                    Way = GuestWay.ShutDown,
                    Target = null,
                    Barred = barred,
                    Reason = $"Its migration failed, so it is shut down and started again: {why}",
                });
        }

        return awaited is [] ? new(moves, []) : new([], [.. awaited.Distinct()]);
    }

    /// <summary>Why a guest can leave its node for no other; null when it can, or when that is not known.</summary>
    public static string? Pinned(GuestPicture guest, NodeName node, ClusterPicture picture)
    {
        if (guest.Route is not { Problem: null } route)
        {
            return guest.Pinned;
        }

        var others = picture.Nodes.Where(other => other.Node != node).Select(other => other.Node).ToArray();
        return others.Length > 0 && others.All(route.Barred.ContainsKey)
            ? MoveRoom.Reason([.. others.Select(other => (other, route.Barred[other]))])
            : null;
    }

    /// <summary>The other nodes and what would be left of their memory; empty when no guest migrates.</summary>
    /// <param name="node">The node whose guests go.</param>
    /// <param name="moves">What becomes of them.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="now">The server's clock.</param>
    public static IReadOnlyList<MoveTarget> Targets(NodeName node, IReadOnlyList<GuestMove> moves, ClusterPicture picture, DateTimeOffset now)
    {
        if (moves.All(move => move.Way is not GuestWay.Migrate))
        {
            return [];
        }

        var memory = (picture.Find(node)?.Guests ?? []).ToDictionary(guest => guest.Vmid, guest => guest.MemoryBytes ?? 0);
        var taken = moves.Where(move => move.Target is not null).ToLookup(move => move.Target!.Value, move => memory.GetValueOrDefault(move.Vmid));
        return
        [
            .. picture.Nodes.Where(other => other.Node != node).Select(other => other is { MemoryFreeBytes: { } free, MemoryBytes: { } all } && other.IsFresh(now)
                ? new MoveTarget(other.Node, free, free - taken[other.Node].Sum(), all / MemoryReserve)
                : new MoveTarget(other.Node, null, null, null)),
        ];
    }

    private static IEnumerable<Decision> Decide(CampaignOrder order, NodeName node, ClusterPicture picture, DateTimeOffset now)
    {
        var room = new MoveRoom(order, node, picture, now);
        return picture.Find(node) is not { Guests: { } guests } seen ? [] : guests
            .Where(guest => guest is { Template: false, Status: not GuestStatus.Stopped })
            .OrderByDescending(guest => guest.MemoryBytes ?? long.MaxValue)
            .ThenBy(guest => guest.Vmid)
            .Select(guest => DecideWithSnapshots(order, seen, guest, picture, room, now));
    }

    private static Decision DecideWithSnapshots(
        CampaignOrder order, NodePicture node, GuestPicture guest, ClusterPicture picture, MoveRoom room, DateTimeOffset now)
    {
        var isToMove = guest.HaManaged is true || order.Drain is DrainPolicy.Migrate;
        if (!isToMove || guest.Route?.WithoutOurSnapshots is not { } route || Pinned(guest, node.Node, picture) is null)
        {
            return Decide(order, node, guest, picture, room, now);
        }

        // A plan does not offer to remove snapshots that have an obstacle, so it must say why.
        var why = order.RemoveSnapshots ? SnapshotClearing.WhyKept(picture, guest.Vmid, route, now) : route.Obstacle;
        if (why is not null)
        {
            var kept = Decide(order, node, guest, picture, room, now);
            var reason = $"{kept.Move.Reason.TrimEnd('.')}. Its snapshots stay: {why}.";
            return kept with { Move = kept.Move with { Reason = reason } };
        }

        if (!order.RemoveSnapshots)
        {
            return Decide(order, node, guest, picture, room, now);
        }

        var freed = Decide(order, node, guest with { Route = route.For(guest.Vmid) }, picture, room, now);
        if (freed.Condition is { Verdict: GateVerdict.Wait })
        {
            return freed;
        }

        // Something else keeps it too. It has taken no room.
        if (freed.Condition is not null || freed.Move.Way is not (GuestWay.Migrate or GuestWay.Ha))
        {
            return freed.Move.Way is GuestWay.ShutDown ? freed : Decide(order, node, guest, picture, room, now);
        }

        GateResult? probes = null;
        if (picture.Watches![guest.Vmid] is not null)
        {
            probes = Awaits($"{Named(guest)} needs its snapshot until the second health check after its update.");
        }

        return new(freed.Move with { RemovesSnapshots = true }, probes);
    }

    private static Decision Decide(
        CampaignOrder order, NodePicture node, GuestPicture guest, ClusterPicture picture, MoveRoom room, DateTimeOffset now)
    {
        var single = picture.Nodes.Count is 1;
        return guest switch
        {
            { Status: GuestStatus.Paused } => Is(GuestWay.Leave, "It is paused, so its host is not rebooted.") with
            {
                Condition = IsPaused(guest),
            },
            { HaManaged: true } when single => Is(GuestWay.Leave, "HA stops it with its host and starts it again."),
            { HaManaged: true } => OfHa(order, node, guest, picture, now),

            // Once it is shut down nobody restarts the node, and a migration that fails may leave it down.
            { IsServer: true } => Is(GuestWay.Leave, "This server runs in it: it goes down with its host and starts at boot.") with
            {
                Condition = guest.OnBoot is true ? null : new(
                    "server", GateVerdict.Wait, $"This server runs in {Named(guest)}, which does not start at boot. Turn that on."),
            },
            _ when order.Drain is DrainPolicy.Leave => Is(GuestWay.Leave, "It goes down with its host and is started again."),
            { Status: GuestStatus.Unknown } =>
                Is(GuestWay.Leave, "It is not known whether it runs.") with
                {
                    Condition = Awaits($"It is not known whether {Named(guest)} runs."),
                },
            { Lock: { } held } => Is(GuestWay.ShutDown, $"It is locked ({held}).") with { Condition = IsLocked(guest, held) },
            _ when order.Drain is DrainPolicy.ShutDown => Is(GuestWay.ShutDown, "It is shut down and started again."),
            _ when single => Is(GuestWay.ShutDown, "There is no other node to migrate to."),
            { HaManaged: null } => Is(GuestWay.ShutDown, "It is not migrated while it is not known whether HA manages it.") with
            {
                Condition = Awaits($"It is not known whether HA manages {Named(guest)}."),
            },
            { Pinned: { } pinned } => Is(GuestWay.ShutDown, $"It is shut down and started again, as it cannot migrate: {pinned}"),
            { MemoryBytes: null } => Is(GuestWay.ShutDown, "It is not migrated while it is not known how much memory it needs.") with
            {
                Condition = Awaits($"It is not known how much memory {Named(guest)} needs."),
            },
            _ => WithWayBack(Place(node, guest, room, now), node.Node, picture),
        };

        Decision Is(GuestWay way, string reason) => new(Move(guest, way, reason), null);
    }

    private static Decision OfHa(CampaignOrder order, NodePicture node, GuestPicture guest, ClusterPicture picture, DateTimeOffset now)
    {
        if (Unanswered(node, guest, now) is { } unknown)
        {
            return new(Move(guest, GuestWay.Ha, "HA is to migrate it; it is not known yet whether Proxmox VE allows that."), Awaits(unknown));
        }

        if (guest.Lock is { } held)
        {
            return new(Move(guest, GuestWay.Ha, $"HA is to migrate it, and it is locked ({held})."), IsLocked(guest, held));
        }

        if (Pinned(guest, node.Node, picture) is { } pinned)
        {
            return OfPinned(order, node, guest, pinned);
        }

        var watching = picture.Nodes.FirstOrDefault(
            other => other.WatchesOnly && other.Node != node.Node && guest.Route?.Barred.ContainsKey(other.Node) is not true);
        if (watching is not null)
        {
            return OfWatchingTarget(order, node, guest, watching.Node);
        }

        return ReleaseMoves.AgainstHa(guest, node.Node, picture, isUpgraded: order.ByHand) is { } down
            ? OfMixedReleases(order, node, guest, down)
            : new(ByHa(node, guest), null);
    }

    // HA chooses the target, and no agent there is asked.
    private static Decision OfWatchingTarget(CampaignOrder order, NodePicture node, GuestPicture guest, NodeName watching)
    {
        if (order.HaPinned is HaPinned.Stop && !guest.IsServer)
        {
            return OfPinned(order, node, guest, $"HA could choose {watching}, which is set to watch only");
        }

        var reason = $"HA could migrate {Named(guest)} to {watching}, which is set to watch only.";
        var stop = guest.IsServer ? string.Empty : " Or ask for ha_pinned \"stop\" to have HA stop it first and start it again afterwards.";
        var cure = $"End watch only there, or migrate the guest yourself.{stop}";
        return new(Move(guest, GuestWay.Ha, reason), new(Gates.HaPinned, GateVerdict.Never, $"{reason} {cure}"));
    }

    // HA chooses the target, and knows nothing of releases. A service that it has stopped stays where it is.
    private static Decision OfMixedReleases(CampaignOrder order, NodePicture node, GuestPicture guest, GateResult down)
    {
        var reason = $"HA could migrate {Named(guest)} to an older release: {down.Reason}.";
        if (down.Verdict is GateVerdict.Wait)
        {
            return new(Move(guest, GuestWay.Ha, reason), Awaits(reason));
        }

        if (order.HaPinned is HaPinned.Stop && !guest.IsServer)
        {
            return OfPinned(order, node, guest, down.Reason);
        }

        var stop = guest.IsServer ? string.Empty : " Or ask for ha_pinned \"stop\" to have HA stop it first and start it again afterwards.";
        var cure = $"Upgrade the older nodes first, or migrate the guest yourself.{stop}";
        return new(Move(guest, GuestWay.Ha, reason), new(Gates.HaPinned, GateVerdict.Never, $"{reason} {cure}"));
    }

    private static GuestMove ByHa(NodePicture node, GuestPicture guest)
    {
        var way = guest.Type is GuestType.Lxc
            ? "HA migrates it: a container is stopped, migrated and started there."
            : "HA migrates it while it runs.";
        var stays = guest.HaFailback is false ? " It stays there: HA does not bring it back (failback 0)." : string.Empty;
        if (Barred(guest) is not { } barred)
        {
            return Move(guest, GuestWay.Ha, way + stays + Unasked(node));
        }

        var not = string.Join("; ", barred.Select(other => $"{other} ({guest.Route!.Barred[other]})"));
        return Move(guest, GuestWay.Ha, $"{way} It cannot go to {not}.{stays}") with { Barred = barred };
    }

    private static Decision OfPinned(CampaignOrder order, NodePicture node, GuestPicture guest, string pinned)
    {
        var service = $"{(guest.Type is GuestType.Lxc ? "ct" : "vm")}:{guest.Vmid} {guest.Name}";
        if (guest.IsServer)
        {
            var stuck = $"This server runs in {service}, which HA cannot migrate: {pinned}. Change that, or take it out of HA.";
            return new(Move(guest, GuestWay.Ha, stuck), new(Gates.HaPinned, GateVerdict.Never, stuck));
        }

        if (order.HaPinned is HaPinned.Refuse)
        {
            var reason = $"HA manages {service}, which cannot leave {node.Node}: {pinned}. "
                + "Maintenance mode would take it down and leave it down. "
                + "Ask for ha_pinned \"stop\" to have HA stop it first and start it again afterwards, or change what keeps it there.";
            return new(
                Move(guest, GuestWay.Ha, $"HA cannot migrate it, so {node.Node} is not taken down: {pinned}"),
                new(Gates.HaPinned, GateVerdict.Never, reason));
        }

        var stop = Move(
            guest, GuestWay.ShutDown, $"HA is asked to stop it before, and to start it again afterwards. It cannot migrate: {pinned}");
        var old = $"The agent of {node.Node} is too old to have HA stop {service}, which cannot migrate: upgrade it.";
        return new(stop with { ThroughHa = true }, node.AnswersTakeDown ? null : new(Gates.HaPinned, GateVerdict.Wait, old));
    }

    private static Decision Place(NodePicture node, GuestPicture guest, MoveRoom room, DateTimeOffset now)
    {
        if (Unanswered(node, guest, now) is { } unknown)
        {
            return new(Move(guest, GuestWay.Migrate, "It is to migrate; it is not known yet where Proxmox VE allows that."), Awaits(unknown));
        }

        var place = room.Take(guest, []);
        return place switch
        {
            { Node: { } target } => new(
                Move(guest, GuestWay.Migrate, Moves(guest.Type) + Unasked(node)) with { Target = target, Barred = Barred(guest) }, null),
            { Unknown: [] } =>
                new(Move(guest, GuestWay.ShutDown, $"It is shut down and started again, as it can migrate nowhere: {place.Against}"), null),
            _ => new(
                Move(guest, GuestWay.ShutDown, "No other node is known to have room for it."),
                new("room", GateVerdict.Wait, $"It is not known yet {place.Unknown.Listed()}: guests of {node.Node} may go there.")),
        };
    }

    private static Decision WithWayBack(Decision decision, NodeName home, ClusterPicture picture)
    {
        if (decision.Move.Target is not { } target || ReleaseMoves.Against(picture, target, home) is not { } against)
        {
            return decision;
        }

        var reason = $"{decision.Move.Reason} It stays there unless {home} is upgraded: {against.Reason}.";
        return decision with { Move = decision.Move with { Reason = reason } };
    }

    // Kept with what was decided: what the agent said no longer holds once the guest or the cluster is another.
    private static NodeName[]? Barred(GuestPicture guest) => guest.Route?.Barred is { Count: > 0 } barred ? [.. barred.Keys] : null;

    // Null when all is known that can be: an agent that can't ask Proxmox VE is not waited for.
    private static string? Unanswered(NodePicture node, GuestPicture guest, DateTimeOffset now) => node switch
    {
        { AnswersTakeDown: false } => null,
        _ when !node.HasAnswered(now) || guest.Route is null => $"{node.Node} hasn't reported yet where its guests can be migrated.",
        _ when guest.Route.Problem is { } problem => $"It is not known where {Named(guest)} could go: {problem}",
        _ => null,
    };

    private static string Unasked(NodePicture node) =>
        node.AnswersTakeDown
            ? string.Empty
            : $" Whether Proxmox VE allows that is not known beforehand: the agent of {node.Node} is too old to ask.";

    private static string Moves(GuestType type) =>
        type is GuestType.Lxc ? "A container is shut down, migrated and started there." : "It migrates while it runs.";

    private static string Named(GuestPicture guest) => $"{(guest.Type is GuestType.Lxc ? "CT" : "VM")} {guest.Vmid} {guest.Name}";

    private static GuestMove Move(GuestPicture guest, GuestWay way, string reason) =>
        new(guest.Vmid, guest.Type, guest.Name, way, null, reason) { StartupOrder = guest.StartupOrder };

    private static GateResult Awaits(string reason) => new("guests", GateVerdict.Wait, reason);

    // Proxmox VE can't shut a paused VM down. When its host goes down, it cuts the VM's power.
    private static GateResult IsPaused(GuestPicture guest) =>
        Awaits($"{Named(guest)} is paused, and the reboot of its host would cut its power. Resume it, or hibernate it.");

    private static GateResult IsLocked(GuestPicture guest, string held)
    {
        var program = guest.Type is GuestType.Lxc ? "pct" : "qm";
        return Awaits($"{Named(guest)} is locked ({held}). If nothing works on it any more: {program} unlock {guest.Vmid}.");
    }

    /// <summary>What becomes of a guest, and what has to be so before; null when nothing has to.</summary>
    private sealed record Decision(GuestMove Move, GateResult? Condition);
}

/// <summary>What becomes of guests that did not move.</summary>
/// <param name="Moves">What becomes of each; empty while that cannot be decided.</param>
/// <param name="Awaited">What has to be known before; empty when all is.</param>
internal sealed record Rerouting(IReadOnlyList<GuestMove> Moves, IReadOnlyList<string> Awaited);
