using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Campaigns.CampaignSteps;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Makes sure that the guests that leave a node run where they arrive. A guest that doesn't start there is recalled: it migrates back, is
/// started to prove that it still can be, and then stays with its node. Each guest is handled on its own, so none waits for a slow one.
/// </summary>
internal static class Arrivals
{
    /// <summary>True for work that brings a guest back, which must not wait for the conditions of a reboot.</summary>
    public static bool IsRecall(NodeProgress node, CampaignWork work) =>
        node.Step is NodeStep.Drain && node.Guests?.Any(move => move.IsRecalled && move.Vmid == work.Vmid) is true;

    /// <summary>Takes the next step for a guest that has not started on its target; null when there is none to take.</summary>
    public static CampaignState? Look(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        foreach (var move in node.Guests!)
        {
            var work = node.Work.Where(one => one.Vmid == move.Vmid).ToArray();
            if (work.Any(one => one.End is null) || !IsExpectedElsewhere(move))
            {
                continue;
            }

            var place = Locate(node, move, picture, now);
            var stepped = move.IsRecalled
                ? ContinueRecall(campaign, node, place, work, picture, now, next)
                : CheckArrival(campaign, node, place, now);
            if (stepped is not null)
            {
                return stepped;
            }
        }

        return null;
    }

    /// <summary>Says which guest is not known to be running yet; null when all are.</summary>
    public static string? FindMissing(NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        foreach (var move in node.Guests!.Where(IsExpectedElsewhere))
        {
            var place = Locate(node, move, picture, now);
            if (place.Seen is null)
            {
                return $"No node has reported {place.Name} since it left {node.Node}.";
            }

            // Its owner has stopped it before its turn, or has asked HA to keep it stopped.
            var isMeantToBeStopped = !move.IsRecalled && (place.At == node.Node || place.Seen.HaState is "stopped");
            if (move.IsRecalled || (place.Seen.Status is not GuestStatus.Running && !isMeantToBeStopped))
            {
                return $"{place.Name} is on {place.At}, but is not running.";
            }
        }

        return null;
    }

    private static bool IsExpectedElsewhere(GuestMove move) =>
        move.Way is GuestWay.Migrate or GuestWay.Ha || move.Failure is not null || move.IsRecalled;

    private static CampaignState? CheckArrival(CampaignState campaign, NodeProgress node, Place place, DateTimeOffset now)
    {
        if (place.Seen is not { Status: GuestStatus.Stopped, Lock: null } guest || place.At == node.Node)
        {
            return null;
        }

        if (guest.HaManaged ?? place.Move.Way is GuestWay.Ha)
        {
            var hasGivenUp = guest.HaState is "error" && !IsBusy(node);
            return hasGivenUp ? Fail(campaign, node, $"HA could not start {place.Name} on {place.At}.", now) : null;
        }

        // The report may be from the middle of the migration, so only a later one counts.
        if (place.Move.DownSince is null)
        {
            return campaign.With(Replace(node, place.Move with { DownSince = now }));
        }

        var recalled = place.Move with
        {
            Way = GuestWay.ShutDown,
            Target = null,
            IsRecalled = true,
            Failure = null,
            Barred = [.. (place.Move.Barred ?? []).Union([place.At!.Value])],
            Reason = $"It did not start on {place.At}, so it stays on {node.Node} and is started again after the reboot.",
        };
        var text = $"{place.Name} did not start on {place.At}, so it is migrated back to {node.Node}.";
        return campaign.With(ForgetWork(Replace(node, recalled), recalled)).Tell(node.Node, text, now);
    }

    private static CampaignState? ContinueRecall(
        CampaignState campaign, NodeProgress node, Place place, CampaignWork[] work, ClusterPicture picture, DateTimeOffset now,
        Func<JobId> next)
    {
        var move = place.Move;
        if (work.FirstOrDefault(one => !one.End!.Succeeded) is { } failed)
        {
            return IsBusy(node) ? null : Fail(campaign, node, $"{node.Node} is not rebooted. {failed.End!.Detail}", now);
        }

        if (place.Seen?.Status is GuestStatus.Running)
        {
            var settled = move with { IsRecalled = false, DownSince = null };
            if (place.At != node.Node)
            {
                settled = settled with { Way = GuestWay.Migrate, Target = place.At, Reason = $"Somebody has started it on {place.At}." };
            }

            var updated = ForgetWork(Replace(node, settled), settled);
            if (picture.Groups?.Overdrawn(node.Node, [.. updated.Guests!]) is { } overdrawn)
            {
                return IsBusy(node) ? null : Fail(campaign, node, overdrawn, now);
            }

            return campaign.With(updated).Tell(node.Node, $"{place.Name} is running again on {place.At}.", now);
        }

        var isHome = place.At == node.Node || work.Any(one => one.Kind is NodeWork.MoveGuest);
        if (work.Any(one => one.Kind is NodeWork.StartGuest) || (!isHome && place.At is null))
        {
            return null;
        }

        var step = isHome
            ? new CampaignWork(next(), NodeWork.StartGuest, node.Node)
            : new CampaignWork(next(), NodeWork.MoveGuest, place.At!.Value) { Target = node.Node };
        return campaign.With(node with { Work = [.. node.Work, step with { Vmid = move.Vmid }] });
    }

    // Two nodes list a guest while the report of one is from before its migration, so the expected place is searched first.
    private static Place Locate(NodeProgress node, GuestMove move, ClusterPicture picture, DateTimeOffset now)
    {
        var since = move.Way is not GuestWay.Ha && move.DownSince > node.Since ? move.DownSince : node.Since;
        var hasLeft = !move.IsRecalled
            && node.Work.Any(work => work.Vmid == move.Vmid && work is { Kind: NodeWork.MoveGuest, End.Succeeded: true });
        var reports = picture.Nodes.Where(one => one.IsFresh(now) && one.At > since && !(hasLeft && one.Node == node.Node));
        foreach (var report in reports.OrderByDescending(one => (one.Node == node.Node) == move.IsRecalled))
        {
            if (report.Guests?.FirstOrDefault(guest => guest.Vmid == move.Vmid) is { } seen)
            {
                return new(move, report.Node, seen);
            }
        }

        return new(move, null, null);
    }

    private static NodeProgress Replace(NodeProgress node, GuestMove changed) =>
        node with { Guests = [.. node.Guests!.Select(move => move.Vmid == changed.Vmid ? changed : move)] };

    private static NodeProgress ForgetWork(NodeProgress node, GuestMove move) =>
        node with { Work = [.. node.Work.Where(work => work.Vmid != move.Vmid)] };

    private sealed record Place(GuestMove Move, NodeName? At, GuestPicture? Seen)
    {
        public string Name => $"{Move.Vmid} {Move.Name}";
    }
}
