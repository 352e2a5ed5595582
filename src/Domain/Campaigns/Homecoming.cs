using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Campaigns.CampaignSteps;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>How the guests of a node come home: HA brings those that it has moved, the campaign all others.</summary>
internal static class Homecoming
{
    /// <summary>Begins once the node is out of maintenance mode.</summary>
    public static CampaignState Begin(CampaignState campaign, NodeProgress node, DateTimeOffset now) => node.Guests is { Count: > 0 }
        ? Ask(campaign, node, NodeStep.GuestsHome, [], $"Bringing the guests of {node.Node} back.", now)
        : Restored(campaign, node, now);

    /// <summary>Looks who is not home yet, and has those brought that HA does not bring.</summary>
    public static CampaignState Look(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (GuestWaves.RetryLocked(campaign, node, now, next) is { } retried)
        {
            return retried;
        }

        if (now < node.Deadline && Unmoved(node) is { Length: > 0 } unmoved)
        {
            return GiveUp(campaign, node, unmoved, now);
        }

        if (now < node.Deadline && !IsBusy(node) && Undone(node) is not null
            && TryTheRest(campaign, node, picture, now, next) is { } trying)
        {
            return trying;
        }

        return AfterWork(campaign, node, now, () =>
        {
            // After a restart of the server nothing may be known of where they are.
            if (picture.Find(node.Node) is not { Guests: not null } seen || !IsSince(seen, node, now))
            {
                return AfterDeadline(campaign, node, $"{node.Node} hasn't reported its current guests yet.", now);
            }

            Found[] all = [.. node.Guests!.Select(move => Find(move, node, picture, now))];
            if (WithoutWayDown(campaign, node, all, picture, now) is { } kept)
            {
                return kept;
            }

            Found[] away = [.. all.Where(guest => !IsHome(guest, node))];
            Found[] awaited = [.. away.Where(guest => !IsLeft(campaign, guest, node, now))];
            return awaited is [] ? Finish(Leave(campaign, node, away, now), node, all, now)
                : Homeward(node, awaited, next) is { Length: > 0 } work ? campaign.With(node with { Work = [.. node.Work, .. work] })
                : awaited.FirstOrDefault(guest => !guest.IsHas) is { } missing
                    ? AfterDeadline(
                        campaign, node, $"{missing.Move.Vmid} {missing.Move.Name} ran on {node.Node} before and does not now.", now)
                : ForHa(campaign, node, awaited, now);
        });
    }

    // A guest that fails to start must not keep the others down. Those that run elsewhere stay there. Null when all have been tried.
    private static CampaignState? TryTheRest(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var untried = node.Guests!.Select(move => Find(move, node, picture, now))
            .Where(guest => !guest.IsHas && FindWork(guest, NodeWork.StartGuest) is null).ToArray();
        var work = untried.Where(guest => guest.Seen?.Status is GuestStatus.Stopped).Select(Rescue).ToArray();
        if (work is not [])
        {
            return campaign.With(node with { Work = [.. node.Work, .. GuestWaves.PickFirstToReturn(node, work)] });
        }

        var mayStillBeReported = now < node.Since + CampaignMachine.Limit(campaign.Order!, NodeStep.MaintenanceOn);
        return mayStillBeReported && untried.Any(guest => guest.At is null) ? campaign : null;

        CampaignWork? FindWork(Found guest, NodeWork kind) =>
            node.Work.FirstOrDefault(one => one.Vmid == guest.Move.Vmid && one.Kind == kind);

        CampaignWork Rescue(Found guest)
        {
            var migration = FindWork(guest, NodeWork.MoveGuest);
            var mayMigrate = migration is null && ReleaseMoves.Against(picture, guest.At!.Value, node.Node) is null;
            var at = migration?.End!.Succeeded is true ? node.Node : guest.At!.Value;
            return mayMigrate ? Home(node, guest, next)! : new(next(), NodeWork.StartGuest, at) { Vmid = guest.Move.Vmid };
        }
    }

    // A guest on a newer release stays there, like one whose way home has failed. Null when that is no news for any guest.
    private static CampaignState? WithoutWayDown(
        CampaignState campaign, NodeProgress node, Found[] all, ClusterPicture picture, DateTimeOffset now)
    {
        var toMove = all.Where(guest => guest is { IsHas: false, At: not null } && guest.Move.Barred?.Contains(node.Node) is not true);
        foreach (var guest in toMove)
        {
            if (ReleaseMoves.Against(picture, guest.At!.Value, node.Node) is not { } against)
            {
                continue;
            }

            if (against.Verdict is GateVerdict.Wait)
            {
                return AfterDeadline(campaign, node, $"{guest.Move.Vmid} {guest.Move.Name} is not migrated back: {against.Reason}.", now);
            }

            var stays = guest.Move with { Barred = [.. guest.Move.Barred ?? [], node.Node], Failure = against.Reason };
            return campaign.With(node with { Guests = [.. node.Guests!.Select(move => move.Vmid == stays.Vmid ? stays : move)] });
        }

        return null;
    }

    // However long it takes while HA is at it: a container has to stop first. One that HA leaves where it is needs a person.
    private static CampaignState ForHa(CampaignState campaign, NodeProgress node, Found[] awaited, DateTimeOffset now)
    {
        var hasGivenUp = awaited.All(guest => guest.Seen?.HaState is "error");
        if (!hasGivenUp && (now < node.Deadline || awaited.Any(guest => guest.Seen is { IsMovedByHa: true })))
        {
            var home = new GateResult("home", GateVerdict.Wait, $"Waiting for HA to bring {Named(awaited)} home to {node.Node}.");
            return Waiting(campaign, node, [home], now);
        }

        var cure = "See what HA says (ha-manager status), or have it migrated (ha-manager migrate).";
        return Fail(campaign, node, $"HA has not brought {Named(awaited)} home to {node.Node}. {cure}", now);
    }

    // A migration that fails may have moved its guest all the same. The step begins anew, so that only later reports say where it is.
    private static CampaignState GiveUp(CampaignState campaign, NodeProgress node, CampaignWork[] unmoved, DateTimeOffset now)
    {
        var texts = new List<string>();
        var moves = node.Guests!.Select(move =>
        {
            if (unmoved.FirstOrDefault(work => work.Vmid == move.Vmid) is not { } work)
            {
                return move;
            }

            var failure = MoveWords.Failure(work);
            texts.Add($"{failure}. Looking where {move.Vmid} {move.Name} is now.");
            var isRefused = work.End is { NeverRan: false, WasLocked: false };
            return move with { Barred = [.. move.Barred ?? [], node.Node], Failure = failure, IsRefusedAtHome = isRefused };
        }).ToArray();
        return campaign.Go(node with { Guests = moves }, NodeStep.GuestsHome, string.Join(" ", texts), now);
    }

    // A guest that runs elsewhere stays there. If the updated node has failed to take it back, the next one might as well.
    private static CampaignState Finish(CampaignState campaign, NodeProgress node, Found[] all, DateTimeOffset now)
    {
        var failed = all.Where(guest => guest.At is not null && MoveWords.DidNotComeHome(guest.Move, node.Node)).ToArray();
        if (failed is [])
        {
            return Restored(campaign, node, now);
        }

        var text = string.Join(" ", failed.Select(guest => MoveWords.AfterWayHome(guest.Move, node.Node, guest.At!.Value)));
        var noted = node with
        {
            Note = node.Note is null ? text : $"{node.Note} {text}",
            Guests = [.. all.Select(guest => guest.At == node.Node ? guest.Move with { Failure = null } : guest.Move)],
        };
        campaign = campaign.Tell(node.Node, text, now);
        var isHarm = failed.Any(guest => guest.At != node.Node && guest.Move.IsRefusedAtHome);
        return Restored(isHarm ? HarmHalts.BeforeNextNode(campaign, node, text) : campaign, noted, now);
    }

    private static CampaignState Leave(CampaignState campaign, NodeProgress node, Found[] left, DateTimeOffset now)
    {
        Found[] has = [.. left.Where(guest => guest is { IsHas: true, Seen: not null })];
        return has is []
            ? campaign
            : campaign.Tell(
                node.Node,
                $"HA does not bring {Named(has)} back: {string.Join(", ", has.Select(guest => guest.At).Distinct())} keeps what it has.",
                now);
    }

    private static Found Find(GuestMove move, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var at = picture.Nodes.FirstOrDefault(one => IsSince(one, node, now) && one.Guests?.Any(guest => guest.Vmid == move.Vmid) is true);
        return new(move, at?.Node, at?.Guests?.FirstOrDefault(guest => guest.Vmid == move.Vmid));
    }

    // One that HA was asked by somebody else to keep stopped meanwhile is where it is to be.
    private static bool IsHome(Found guest, NodeProgress node) => guest.At == node.Node && guest.Seen switch
    {
        { IsMovedByHa: true } => false,
        { Status: GuestStatus.Running } => true,
        { HaManaged: true, HaState: "stopped" } => !guest.Move.ThroughHa,
        _ => false,
    };

    // HA moves its services as soon as their node is out of maintenance mode. Where it is not known whether it brings them back, one that
    // it leaves in peace stays.
    private static bool IsLeft(CampaignState campaign, Found guest, NodeProgress node, DateTimeOffset now)
    {
        if (guest.At == node.Node)
        {
            return false;
        }

        return guest switch
        {
            { IsHas: true } when campaign.Status is CampaignStatus.Aborting => true,
            { Seen: not { Status: GuestStatus.Running, IsMovedByHa: false } } => false,
            { IsHas: false } => guest.Move.Barred?.Contains(node.Node) is true,
            { Seen.HaFailback: { } comesBack } => !comesBack,
            _ => now >= node.Since + CampaignMachine.Limit(campaign.Order!, NodeStep.MaintenanceOn),
        };
    }

    // Each is asked for each thing once.
    private static CampaignWork[] Homeward(NodeProgress node, Found[] awaited, Func<JobId> next)
    {
        var unasked = awaited.Select(guest => Home(node, guest, next)).OfType<CampaignWork>()
            .Where(work => node.Work.All(before => before.Vmid != work.Vmid || before.Kind != work.Kind));
        return GuestWaves.PickFirstToReturn(node, [.. unasked]);
    }

    private static CampaignWork? Home(NodeProgress node, Found guest, Func<JobId> next) => guest switch
    {
        { IsHas: true } or { At: null } => null,
        { At: { } elsewhere } when elsewhere != node.Node && guest.Move.Barred?.Contains(node.Node) is not true =>
            new(next(), NodeWork.MoveGuest, elsewhere) { Vmid = guest.Move.Vmid, Target = node.Node },
        { At: { } there, Seen.Status: GuestStatus.Stopped } => new(next(), NodeWork.StartGuest, there) { Vmid = guest.Move.Vmid },
        _ => null,
    };

    private static bool IsSince(NodePicture seen, NodeProgress node, DateTimeOffset now) => seen.IsFresh(now) && seen.At > node.Since;

    private static string Named(
        IEnumerable<Found> guests) => guests.Select(guest => $"{guest.Move.Vmid} {guest.Move.Name}").ToArray().Listed();

    /// <summary>A guest and where it was seen since the step began; null when nowhere.</summary>
    private sealed record Found(GuestMove Move, NodeName? At, GuestPicture? Seen)
    {
        /// <summary>Whether HA brings it home, or starts it there: whatever it manages now, but for what it was asked to stop.</summary>
        public bool IsHas => !Move.ThroughHa && (Seen?.HaManaged ?? Move.Way is GuestWay.Ha);
    }
}
