using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Campaigns.CampaignSteps;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// How a node is emptied before its reboot: Ceph's flags, HA's maintenance mode, then its guests, whatever is there to be done of it.
/// </summary>
internal static class Draining
{
    /// <summary>Begins once the conditions hold, among them that it is known what becomes of each guest.</summary>
    public static CampaignState Begin(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        // What was decided at a first try stands: it says who is to come home.
        node = node.Guests is null ? node with { Guests = GuestMoves.Of(campaign.OrderAt(node.Node), node.Node, picture, now) } : node;
        node = CephSteps.WithDaemons(campaign, node, picture);
        node = node with { RunsOwnReboot = OwnReboots.AreUsed(campaign, picture.Find(node.Node)) };
        return CephSteps.SetNoOut(campaign, node, picture, now, next) ?? Maintain(campaign, node, picture, now, next);
    }

    /// <summary>Goes on once Ceph's flag is set.</summary>
    public static CampaignState AfterFlags(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (campaign.CephFlags.Count is 0)
        {
            campaign = campaign.Tell(node.Node, "Ceph's noout flag was set already. It stays set.", now);
        }

        return node.RestartedDaemons is null
            ? Maintain(campaign, node, picture, now, next)
            : CephSteps.Restart(campaign, node, picture, now, next);
    }

    /// <summary>Puts the node into maintenance mode where HA has anything to do; what HA cannot move it stops before.</summary>
    private static CampaignState Maintain(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var isUsed = picture.Find(node.Node)?.Sees is { Ha: { Used: true, Idle: false }, Clustered: not false };
        if (!isUsed && node.Guests!.All(move => move.Way is not GuestWay.Ha && !move.ThroughHa))
        {
            return Drain(campaign, node, picture, now, next);
        }

        var pinned = node.Guests!.Where(move => move.ThroughHa).ToArray();
        if (pinned is [])
        {
            return SwitchOn(campaign, node, now, next);
        }

        var stops = PickHaStops(node, pinned, next);
        var asked = Ask(campaign, node, NodeStep.MaintenanceOn, stops, $"HA is asked to stop {Named(pinned)}, which cannot migrate.", now);
        return asked.With(asked.Current! with { Deadline = now + CampaignMachine.Limit(campaign.Order!, NodeStep.Drain) });
    }

    /// <summary>Goes on once what was asked of HA has ended: first that it stops what cannot move, then maintenance mode.</summary>
    public static CampaignState AfterMaintenance(
        CampaignState campaign, NodeProgress node, NodePicture? seen, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (node.Work.Any(work => work.Kind is NodeWork.MaintenanceOn))
        {
            return IsInMaintenance(node, picture, now) ? Drain(campaign, node, picture, now, next)
                : AfterDeadline(campaign, node, $"HA has not put {node.Node} into maintenance mode.", now);
        }

        if (Remaining(node, seen, now, WasAsked) is { } reason)
        {
            return AfterDeadline(campaign, node, reason, now);
        }

        var stops = PickHaStops(node, node.Guests!.Where(move => move.ThroughHa && !WasAsked(move)), next);
        return stops is [] ? SwitchOn(campaign, node, now, next) : campaign.With(node with { Work = [.. node.Work, .. stops] });

        bool WasAsked(GuestMove move) => node.Work.Any(work => work.Vmid == move.Vmid);
    }

    /// <summary>Checks that all guests have left and are running, and deals with those that did not go where they were to.</summary>
    public static CampaignState Look(
        CampaignState campaign, NodeProgress node, NodePicture? seen, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (GuestWaves.RetryLocked(campaign, node, now, next) is { } retried)
        {
            return retried;
        }

        if (Arrivals.Look(campaign, node, picture, now, next) is { } recalling)
        {
            return recalling;
        }

        // A guest that is still locked when the time is over fails the node, rather than being shut down.
        if (now < node.Deadline && Unmoved(node) is { Length: > 0 } unmoved && !unmoved.Any(work => work.End!.WasLocked))
        {
            return Redirect(campaign, node, unmoved, picture, now);
        }

        return AfterWork(campaign, node, now, () =>
        {
            var reason = Remaining(node, seen, now, move => IsToLeave(node, move)) ?? RemainingHa(node, picture, now)
                ?? Arrivals.FindMissing(node, picture, now);
            return reason is null ? Drained(campaign, node, picture, now)
                : Watched(node, seen, now) is var watched && !ReferenceEquals(watched, node) ? campaign.With(watched)
                : TriedInVain(campaign, node, seen, now) is { } vain ? Fail(campaign, node, vain, now)
                : Leaving(node, seen, now, next) is { Length: > 0 } work ? campaign.With(node with { Work = [.. node.Work, .. work] })
                : AfterDeadline(campaign, node, reason, now);
        });
    }

    private static CampaignWork[] PickHaStops(NodeProgress node, IEnumerable<GuestMove> pinned, Func<JobId> next)
    {
        var stops = pinned.Select(move => new CampaignWork(next(), NodeWork.StopGuest, node.Node) { Vmid = move.Vmid });
        return GuestWaves.PickFirstToLeave(node, [.. stops]);
    }

    private static CampaignState SwitchOn(CampaignState campaign, NodeProgress node, DateTimeOffset now, Func<JobId> next) =>
        Ask(
            campaign, node with { Maintenance = true }, NodeStep.MaintenanceOn, [new(next(), NodeWork.MaintenanceOn, node.Node)],
            $"Putting {node.Node} into maintenance mode.", now);

    private static CampaignState Drain(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var listed = picture.Find(node.Node)?.Guests;
        bool IsThere(GuestMove move) =>
            listed is null || listed.Any(guest => guest.Vmid == move.Vmid && guest.Status is not GuestStatus.Stopped);
        return Ask(campaign, node, NodeStep.Drain, Work(node, node.Guests!.Where(IsThere), next), MoveWords.BeforeDrain(node), now);
    }

    // A migration that fails may have moved its guest all the same.
    private static CampaignState Drained(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var moves = new List<GuestMove>();
        var places = new List<string>();
        foreach (var move in node.Guests!)
        {
            var at = picture.Nodes.FirstOrDefault(other => HasListed(node, other, now) && Find(other, move)?.Status is GuestStatus.Running);
            var placed = move with { Failure = null, DownSince = move.Way is GuestWay.Ha ? move.DownSince : null };
            if (move.Failure is not null && at is not null && at.Node != node.Node)
            {
                places.Add($"{move.Vmid} {move.Name} runs on {at.Node}.");
                if (move.Way is GuestWay.ShutDown)
                {
                    var reason = $"It has left {node.Node}, although its migration ended with an error: {move.Failure}";
                    placed = placed with { Way = GuestWay.Migrate, Target = at.Node, Reason = reason };
                }
            }

            moves.Add(placed);
        }

        node = node with { Guests = moves };
        return campaign.Go(node, NodeStep.LastLook, string.Join(" ", places.Prepend(MoveWords.AfterDrain(node))), now);
    }

    private static CampaignWork[] Work(NodeProgress node, IEnumerable<GuestMove> moves, Func<JobId> next)
    {
        var all = moves.Where(move => IsToLeave(node, move))
            .Select(move => new CampaignWork(next(), Kind(move), node.Node) { Vmid = move.Vmid, Target = move.Target });
        return GuestWaves.PickFirstToLeave(node, [.. all]);
    }

    private static bool IsToLeave(NodeProgress node, GuestMove move) =>
        move.Way is GuestWay.Migrate or GuestWay.ShutDown && !move.IsRecalled && !OwnReboots.Stops(node, move);

    private static NodeWork Kind(GuestMove move) => move.Way is GuestWay.Migrate ? NodeWork.MoveGuest : NodeWork.StopGuest;

    // Looked at from the beginning: who is still there, only a report made since says.
    private static CampaignState Redirect(
        CampaignState campaign, NodeProgress node, CampaignWork[] unmoved, ClusterPicture picture, DateTimeOffset now)
    {
        var refused = node.Guests!
            .Join(unmoved, move => move.Vmid, work => work.Vmid!.Value, (move, work) => move with { Failure = Why(work) })
            .Select(move => (Move: move, Why: move.Failure!))
            .ToArray();
        var instead = GuestMoves.Instead(campaign.Order!, node.Node, refused, picture, now);
        var texts = refused.Select(one => $"Migrating {one.Move.Vmid} {one.Move.Name} to {one.Move.Target} failed: {one.Why}.");
        if (instead.Awaited is not [])
        {
            var awaits = $"{string.Join(" ", texts)} It is not known yet {instead.Awaited.Listed()}, and so not what becomes of them.";
            return Waiting(campaign, node, [new("room", GateVerdict.Wait, awaits)], now);
        }

        var stuck = refused.Select(one => one.Move)
            .IntersectBy(instead.Moves.Where(move => move.Way is GuestWay.ShutDown).Select(move => move.Vmid), move => move.Vmid);
        if (PostponedReboots.AfterRefusal(campaign, node, stuck, picture, now) is { } postponed)
        {
            return postponed;
        }

        var then = texts.Zip(instead.Moves.Select(Then), (text, next) => $"{text} {next}");
        var moves = node.Guests!.Select(move => instead.Moves.FirstOrDefault(one => one.Vmid == move.Vmid) ?? move).ToArray();
        if (picture.Groups?.Overdrawn(node.Node, moves) is { } overdrawn)
        {
            return Fail(campaign, node, $"{string.Join(" ", texts)} {overdrawn}", now);
        }

        return campaign.Go(node with { Guests = moves }, NodeStep.Drain, string.Join(" ", then), now);

        string Then(GuestMove move) => move.Target is { } next
            ? $"If it is still on {node.Node}, it goes to {next}."
            : $"If it is still on {node.Node}, it is shut down and started again.";
        static string Why(CampaignWork work) => (work.End!.Detail ?? "it is not known why").TrimEnd('.');
    }

    // What is there and was not asked for in this round: whoever did not move in the one before.
    private static CampaignWork[] Leaving(NodeProgress node, NodePicture? seen, DateTimeOffset now, Func<JobId> next)
    {
        if (!HasListed(node, seen, now))
        {
            return [];
        }

        var there = seen!.Guests!.Where(guest => guest.Status is not GuestStatus.Stopped).Select(guest => guest.Vmid).ToHashSet();
        return Work(node, node.Guests!.Where(move => there.Contains(move.Vmid) && node.Work.All(work => work.Vmid != move.Vmid)), next);
    }

    private static string? Remaining(NodeProgress node, NodePicture? seen, DateTimeOffset now, Func<GuestMove, bool> isMeant)
    {
        if (!HasListed(node, seen, now))
        {
            return $"{node.Node} hasn't reported its current guests yet.";
        }

        var gone = node.Guests!.Where(isMeant).Select(move => move.Vmid).ToHashSet();
        return seen!.Guests!.FirstOrDefault(guest => gone.Contains(guest.Vmid) && guest.Status is not GuestStatus.Stopped) is { } guest
            ? $"{guest.Vmid} {guest.Name} is still {guest.Status.ToString().ToLowerInvariant()} on {node.Node}."
            : null;
    }

    private static string? RemainingHa(NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        if (!node.Maintenance)
        {
            return null;
        }

        var active = picture.Nodes.Where(voice => IsVoice(voice, node, now))
            .Select(voice => voice.Sees!.Ha!.ActiveServices?.GetValueOrDefault(node.Node.Value))
            .ToArray();
        return active is [] || active.Any(count => count is null) ? "It is not known whether HA's services have left it."
            : active.All(count => count is 0) ? null
            : $"{active.Max()} of HA's services are still active on {node.Node}.";
    }

    // HA stops a container, moves it, and when that fails tries again, for as long as maintenance mode lasts. One that is being copied is
    // locked meanwhile.
    private static string? TriedInVain(CampaignState campaign, NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        var most = CampaignMachine.Limit(campaign.Order!, NodeStep.MaintenanceOn);
        var ofHa = node.Guests!.Where(move => move.Way is GuestWay.Ha);
        if (ofHa.FirstOrDefault(move => now - move.DownSince >= most && Find(seen, move) is { Lock: null }) is not { } stuck)
        {
            return null;
        }

        var rule = stuck.Barred is null ? string.Empty : " Tell HA by a rule where it can run.";
        return $"HA does not get {stuck.Vmid} {stuck.Name} away from {node.Node}, and it is down since {stuck.DownSince:u}: "
            + $"the task log of {node.Node} says why. {stuck.Reason}{rule}";
    }

    // The node itself when nothing has changed.
    private static NodeProgress Watched(NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        if (!HasListed(node, seen, now) || !node.Guests!.Any(HasChanged))
        {
            return node;
        }

        return node with
        {
            Guests = [.. node.Guests!.Select(move => HasChanged(move) ? move with { DownSince = IsDown(move) ? seen!.At : null } : move)],
        };

        bool HasChanged(GuestMove move) => move.Way is GuestWay.Ha && IsDown(move) != move.DownSince is not null;

        // Whoever has HA keep it stopped wants it down.
        bool IsDown(GuestMove move) =>
            Find(seen, move) is { Status: GuestStatus.Stopped, HaManaged: true, HaState: not ("stopped" or "request_stop") };
    }

    private static GuestPicture? Find(NodePicture? seen, GuestMove move) => seen?.Guests?.FirstOrDefault(guest => guest.Vmid == move.Vmid);

    private static bool HasListed(NodeProgress node, NodePicture? seen, DateTimeOffset now) =>
        seen is { Guests: not null } && seen.At > node.Since && seen.IsFresh(now);

    private static bool IsInMaintenance(NodeProgress node, ClusterPicture picture, DateTimeOffset now) =>
        picture.Nodes.Any(voice => IsVoice(voice, node, now) && voice.Sees!.Ha!.Nodes.GetValueOrDefault(node.Node.Value) is "maintenance");

    private static string Named(IEnumerable<GuestMove> moves) => moves.Select(move => $"{move.Vmid} {move.Name}").ToArray().Listed();
}
