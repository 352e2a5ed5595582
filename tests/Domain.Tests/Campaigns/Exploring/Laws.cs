using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>What must hold always, counted from the world and from what was heard, with none of the campaign's own arithmetic.</summary>
internal static class Laws
{
    private static readonly CampaignPlan Another = new(new(PatchMode.Apply, "another"), [], null, null);

    /// <summary>
    /// Nothing that disturbs a node is asked for while, for all that was heard, another one is not good or the rest would lose quorum.
    /// </summary>
    public static void MayAsk(World world, CampaignWork work)
    {
        MayDisturb(world, work);
        MayTouchCeph(world, work);
        MayFollowSchedule(world, work);
        MayCrossBoundary(world, work);
        if (world.Model.Order.ByHand && work.Kind is NodeWork.PatchGuests or NodeWork.PatchNode or NodeWork.Reboot)
        {
            throw new BrokenLaw($"{work.Kind} is asked for, which a user was to do.");
        }

        if (world.Nodes.Any(node => node.IsHalfDone))
        {
            throw new BrokenLaw($"{work.Kind} is asked for on {work.Via} in the middle of a user's upgrade.");
        }

        if (world.Model.Order.ByHand && world.Nodes.Any(node => node.NeedsReboot))
        {
            throw new BrokenLaw($"{work.Kind} is asked for on {work.Via} before the restart that ends a user's upgrade.");
        }

        var isUndisturbed = world.Faults == world.Model.Faults && !world.Jobs.ContainsKey(work.Job);
        var isDownElsewhere = world is { Model.Guest: true, GuestRuns: false, GuestAt: not 0 };
        if (work.Kind is NodeWork.Reboot && work.Via == Model.Name(0) && isUndisturbed && isDownElsewhere)
        {
            throw new BrokenLaw("A node is rebooted while its guest is down on another one.");
        }

        if (work.Kind is NodeWork.RemoveKernel && isUndisturbed && world.Nodes[World.Index(work.Via)].Kernel is BadKernel.Running)
        {
            throw new BrokenLaw("The running kernel is to be removed.");
        }

        if (work.Kind is NodeWork.MaintenanceOff or NodeWork.CephFlagsOff or NodeWork.StartGuest
            || world.Campaign.Current!.Step is NodeStep.GuestsHome || work.Target == world.Campaign.Current.Node)
        {
            return;
        }

        var votes = world.Model.Device;
        for (var node = 0; node < world.Nodes.Length; node++)
        {
            var heard = world.Nodes[node].Heard;
            var good = heard is not null && heard.IsFresh(world.Now) && heard.Sees!.Quorate;
            var missed = world.Nodes.Any(
                other => other.Heard is { } voice && voice.IsFresh(world.Now) && voice.Sees!.Quorate && !voice.Sees.Members[node].Online);
            var own = Model.Name(node) == world.Campaign.Current.Node;
            if (!own && (!good || missed))
            {
                throw new BrokenLaw($"{work.Kind} is asked for on {work.Via} while {Model.Name(node)} is not known to be good.");
            }

            votes += own || !good || missed ? 0 : world.Model.Votes[node];
        }

        if (work.Kind is not (NodeWork.PatchNode or NodeWork.PatchGuests or NodeWork.RemoveKernel)
            && world.Nodes.Length > 1 && votes < world.Model.Needed)
        {
            throw new BrokenLaw($"{work.Kind} is asked for on {work.Via} though only {votes} of {world.Model.Needed} votes would stay.");
        }
    }

    /// <summary>No guest depends on the server for its start where the agent can see to that, and harm reaches nothing else.</summary>
    public static void MayLeaveToAgent(World world, CampaignWork work, RebootPlan? plan)
    {
        var node = World.Index(work.Via);
        var isAgents = NewAgents.IsAt(world, node) && !world.Model.Order.ByHand;
        if (work.Kind is NodeWork.Reboot && isAgents != plan is not null)
        {
            throw new BrokenLaw($"The reboot of {work.Via} does not suit its agent.");
        }

        var stays = world is { Model.Guest: true, IsHas: false, GuestRuns: true } && world.GuestAt == node;
        var isForgotten = plan is { Guests.Count: 0 } && world.Faults == world.Model.Faults;
        if (isAgents && stays && (work.Kind is NodeWork.StopGuest || isForgotten))
        {
            throw new BrokenLaw("The guest would stay off if the server did not come back.");
        }

        var isShutDown = world.Campaign.Current!.Guests?.Any(move => move.Way is GuestWay.ShutDown) is true;
        var couldMove = world.Model is { Faults: 0, Barred: 0, Refused: 0, Order.Drain: DrainPolicy.Migrate, HaGuest: HaGuest.None };
        if (isShutDown && couldMove && world.LocksMet > 0)
        {
            throw new BrokenLaw("A lock has turned a migration into a shutdown.");
        }

        var spreads = work.Kind is NodeWork.PatchNode or NodeWork.Reboot && node != world.Harmed;
        var returns = work.Target is { } target && World.Index(target) == world.Harmed
            && world.Campaign.Status is not CampaignStatus.Aborting;
        if (world.Harmed is not null && (spreads || returns))
        {
            throw new BrokenLaw($"{work.Kind} is asked for on {work.Via}, and nobody has seen that n{world.Harmed} is broken.");
        }
    }

    /// <summary>A node stays with its person until they speak, and they are told that they may restart it only while that is so.</summary>
    public static void HasLooked(World world, CampaignState after)
    {
        var hasJustHalted = after.Status is CampaignStatus.Halted && world.Campaign.Status is not CampaignStatus.Halted;
        var isClean = after.Current is { PartlyUpdated: false } at && at.Work.All(work => work.End is not null);
        if (world.Model.Order.DebianSecurity && hasJustHalted && isClean)
        {
            throw new BrokenLaw("A nightly run has halted, although it has left nothing behind.");
        }

        if (!world.Model.Order.ByHand)
        {
            return;
        }

        var isSilent = world.Campaign is { Status: not CampaignStatus.Aborting, Current: { Step: NodeStep.Approval, Approved: false } };
        if (isSilent && (after.Status != world.Campaign.Status || after.Current?.Step is not NodeStep.Approval))
        {
            throw new BrokenLaw("It has stopped waiting, and the person has said nothing.");
        }

        if (HeldHost.Of(after) is not { State: HeldHost.MayRestart } held)
        {
            return;
        }

        var isWhole = world.Nodes.All(
            node => node.Heard is { Sees.Quorate: true } heard && heard.IsFresh(world.Now)
                && heard.Sees.Members.All(member => member.Online));
        if (!isWhole || world.Nodes[World.Index(held.Node)].Heard!.Guests!.Any(guest => guest.Status is GuestStatus.Running))
        {
            throw new BrokenLaw($"The person may restart {held.Node}, though a node is not known to be good or a guest runs there.");
        }
    }

    /// <summary>A node that is skipped is as the campaign found it, or wholly updated, and nothing more happens to it.</summary>
    public static void MaySkip(World world, NodeName node)
    {
        if (world.Maintenance is not 0 || world.CephFlag || world.OsdFlags is not 0)
        {
            throw new BrokenLaw($"{node} may be skipped, and maintenance mode or a Ceph flag would be left behind.");
        }

        var jobs = world.Jobs.Values.Where(job => job.Work.Via == node).ToArray();
        if (jobs.Any(job => job.End is null && (job.Started || world.Now < job.Expires)))
        {
            throw new BrokenLaw($"{node} may be skipped, and something may still happen to it.");
        }

        var hasFailed = jobs.Any(job => job is { Work.Kind: NodeWork.PatchNode, End: { Succeeded: false, NeverRan: false } });
        if (hasFailed && world.Nodes[World.Index(node)].Patched is 0)
        {
            throw new BrokenLaw($"{node} may be skipped, and its patch has failed half way.");
        }

        var hasWorkFailed = world.Faults < world.Model.Faults;
        if (world.Model.Guest && !hasWorkFailed && !(world.GuestAt is 0 && world.GuestRuns))
        {
            throw new BrokenLaw($"{node} may be skipped, and the guest does not run at home.");
        }
    }

    private static void MayCrossBoundary(World world, CampaignWork work)
    {
        if (world.Model.Boundary is Boundary.None || world.Faults < world.Model.Faults)
        {
            return;
        }

        var isAtHome = world.GuestAt is 0 && work.Via == Model.Name(0);
        if (work.Kind is NodeWork.StopGuest || (work.Kind is NodeWork.Reboot && isAtHome))
        {
            throw new BrokenLaw("The guest goes down, although it could migrate once the other nodes are updated.");
        }

        var isTooOld = work.Kind is NodeWork.MaintenanceOn && world.IsHas && isAtHome
            ? Enumerable.Range(0, world.Nodes.Length).Any(world.IsTooOld)
            : work.Target is { } target && world.IsTooOld(World.Index(target));
        if (isTooOld && world.Model.Boundary is not Boundary.Silent)
        {
            throw new BrokenLaw("The guest is sent to a node that is known to refuse it.");
        }

        if (work.Kind is NodeWork.Reboot && work.Via != Model.Name(0) && world.Nodes[0].Boot is 0)
        {
            throw new BrokenLaw("The nodes don't reboot in their order.");
        }
    }

    private static void MayFollowSchedule(World world, CampaignWork work)
    {
        var order = world.Model.Order;
        var current = world.Campaign.Current!.Node;
        var isUnapproved = order.WithoutReboot?.Contains(current) is true;
        if ((order.DebianSecurity || isUnapproved) && work.Kind is not NodeWork.PatchNode)
        {
            throw new BrokenLaw($"{work.Kind} is asked for, although nobody has agreed to downtime on {current}.");
        }

        var hasFailedElsewhere = world.Jobs.Values.Any(
            job => job is { Work.Kind: NodeWork.PatchNode, End: { Succeeded: false, NeverRan: false } } && job.Work.Via != work.Via);
        if (order.DebianSecurity && hasFailedElsewhere && !world.Nodes.Any(node => node.Patched > 0))
        {
            throw new BrokenLaw($"{work.Via} is to get the fixes that have failed on another node.");
        }
    }

    // A power cut may come after the last look, and whoever ends a campaign lets Ceph move the data.
    private static void MayTouchCeph(World world, CampaignWork work)
    {
        if (world.Model.Osds is CephUpdate.None || world.Faults < world.Model.Faults || world.Jobs.ContainsKey(work.Job))
        {
            return;
        }

        var own = 1 << World.Index(world.Campaign.Current!.Node);
        if (work.Kind is NodeWork.Reboot or NodeWork.RestartCeph && (world.OsdsDown is not 0 || world.OsdFlags != own))
        {
            throw new BrokenLaw($"{work.Kind} is asked for while an OSD is down, or noout is not on this node's OSD alone.");
        }

        if (work.Kind is NodeWork.CephFlagsOff && world.OsdsDown is not 0 && world.Campaign.Status is not CampaignStatus.Aborting)
        {
            throw new BrokenLaw("noout comes off while its OSD is down.");
        }

        if (world.Model.Osds is CephUpdate.OldCode && work.Kind is NodeWork.Reboot or NodeWork.MoveGuest or NodeWork.StopGuest)
        {
            throw new BrokenLaw($"{work.Kind} is asked for, where the reboot of an OSD is enough.");
        }
    }

    // Who comes to it in the morning finds no node half emptied: either the node is down, or all is as it was.
    private static void HasHalted(World world, NodeProgress at)
    {
        var isChanged = at.Maintenance || world.Campaign.CephFlags.Count > 0 || at.Guests is { Count: > 0 };
        if (isChanged && at.Step is NodeStep.CephFlagsOn or NodeStep.MaintenanceOn or NodeStep.Drain or NodeStep.LastLook)
        {
            throw new BrokenLaw($"It halted at {at.Step}, in the middle of emptying the node.");
        }

        var mayStay = world.Model.HaGuest is HaGuest.MovesForGood || IsOnNewerRelease(world);
        var isGone = world.Model.Guest && (!world.GuestRuns || (world.GuestAt is not 0 && !mayStay));

        // A revert that takes over a halt finds its node drained, and leaves it so until the old kernel runs.
        var wasTakenOver = world.Campaign.Order!.RemoveKernel != world.Model.Order.RemoveKernel;
        if (at.Step is NodeStep.Ready or NodeStep.Preflight && !wasTakenOver
            && world.Faults == world.Model.Faults
            && (world.Maintenance is not 0 || world.CephFlag || isGone))
        {
            throw new BrokenLaw(
                $"It halted at {at.Node}, {at.Step}, though all could be put back: "
                + $"maintenance {world.Maintenance}, flag {world.CephFlag}, guest on n{world.GuestAt}, runs {world.GuestRuns}.");
        }
    }

    private static bool IsOnNewerRelease(World world) => world.Nodes[world.GuestAt].Release > world.Nodes[0].Release;

    // Nothing that runs is taken down for nothing, and nobody touches what HA is moving.
    private static void MayDisturb(World world, CampaignWork work)
    {
        var move = world.Campaign.Current!.Guests?.SingleOrDefault();
        if (work.Vmid is not null && world.IsHas && move is not { ThroughHa: true })
        {
            throw new BrokenLaw($"{work.Kind} is asked for, of a guest that HA manages.");
        }

        if (work.Kind is NodeWork.PatchGuests or NodeWork.PatchNode && world.HaMoves)
        {
            throw new BrokenLaw($"{work.Kind} is asked for on {work.Via} while HA moves a guest.");
        }

        if (work.Kind is NodeWork.MaintenanceOn
            && world.IsHas
            && world.Model.HaGuest is HaGuest.Cannot
            && world.GuestRuns
            && work.Via == Model.Name(world.GuestAt))
        {
            throw new BrokenLaw("Maintenance mode is asked for a node with a guest that runs and that HA cannot move.");
        }

        if (world.Model.Answers
            && work.Target is { } target
            && world.Campaign.Current.Step is NodeStep.Drain
            && (world.Model.Barred & (1 << World.Index(target))) is not 0)
        {
            throw new BrokenLaw($"The guest is to move to {target}, which Proxmox VE had refused beforehand.");
        }

        var others = Enumerable.Range(0, world.Nodes.Length).Where(
            node =>
                node != world.GuestAt && (world.Model.Barred & (1 << node)) is 0 && move?.Barred?.Contains(Model.Name(node)) is not true);
        others = others.Where(node => !(world.Nodes[node].Release < world.Nodes[world.GuestAt].Release));
        if (work.Kind is NodeWork.StopGuest && !world.IsHas && world.Model.Order.Drain is DrainPolicy.Migrate && others.Any()
            && !world.WasGuestRecalled)
        {
            throw new BrokenLaw($"The guest is to be shut down, and {Model.Name(others.First())} could have it.");
        }
    }

    /// <summary>Holds in every world.</summary>
    public static void Hold(World world)
    {
        if (world.GuestWentDown)
        {
            throw new BrokenLaw("The guest has moved to an older release.");
        }

        if (world.Nodes.FirstOrDefault(node => node.Patched > 1) is not null)
        {
            throw new BrokenLaw("A node was patched twice.");
        }

        if (world.Jobs.Values.Any(job => job is { Started: false, End: null, Work.Kind: NodeWork.PatchNode } && world.Now < job.Expires
            && world.Campaign.Nodes.Any(node => node.Node == job.Work.Via && node.Step.IsEnd())))
        {
            throw new BrokenLaw("A node has ended, and it may still be patched.");
        }

        if (world.Jobs.Values.Count(job => job is { Started: true, End: null, Work.Kind: NodeWork.Reboot }) > 1)
        {
            throw new BrokenLaw("Two nodes are down for the campaign at the same time.");
        }

        var isFlagUntold = world.OsdFlags is not 0 && world.Campaign.Reason?.Contains("unset-group", StringComparison.Ordinal) is not true;
        if (world.Campaign.IsOver && (world.Maintenance is not 0 || world.CephFlag || isFlagUntold))
        {
            throw new BrokenLaw("It is over, and maintenance mode or a Ceph flag was left behind.");
        }

        var mayStart = world.Jobs.Values.Where(job => job.End is null && !job.Started && world.Now < job.Expires);
        if (world.Campaign.IsOver && mayStart.Any(job => job.Work.Kind is not (NodeWork.MaintenanceOff or NodeWork.CephFlagsOff)))
        {
            throw new BrokenLaw("It is over, and something it asked for may still be started.");
        }

        if (world.Campaign.Nodes.Any(
            node => node.Step is NodeStep.Done && (world.Model.Order.ByHand ? !node.Approved : node.PatchedAt is null)))
        {
            throw new BrokenLaw("A node is done and was not patched.");
        }

        var reverted = world.Campaign.Nodes.Where(node => world.Campaign.Order is { RemoveKernel: not null } order
            && order.Nodes?.Contains(node.Node) is not false);
        if (reverted.Any(node => node.Step is NodeStep.Done && world.Nodes[World.Index(node.Node)].Kernel is not BadKernel.Absent))
        {
            throw new BrokenLaw("A node is done, and still has the bad kernel.");
        }

        if (world is { Campaign.Status: CampaignStatus.Completed, Model: { Guest: true, Faults: 0, HaGuest: not HaGuest.MovesForGood } }
            && !((world.GuestAt is 0 || IsOnNewerRelease(world) || world.WasResumedWithoutGuest) && world.GuestRuns))
        {
            throw new BrokenLaw("It is completed, nothing went wrong, and the guest does not run at home.");
        }

        var hasCrossed = world is { Campaign.Status: CampaignStatus.Completed, Model: { Boundary: not Boundary.None, Faults: 0 } };
        if (hasCrossed && world.Nodes.Any(node => node.NeedsReboot))
        {
            throw new BrokenLaw("It is completed, and a node has not had its reboot.");
        }

        if (world.Nodes.Count(node => node.Kernel is BadKernel.OnTrial or BadKernel.Failed) > 1)
        {
            throw new BrokenLaw("A kernel that has failed its trial is tried on another node.");
        }

        if (world.Campaign is { Status: CampaignStatus.Halted, Current: { } at })
        {
            HasHalted(world, at);
        }

        var isOn = world.Campaign is { IsOver: false, Status: not CampaignStatus.Aborting, Current.Step: not NodeStep.Pending };
        var home = world.Campaign.Nodes.FirstOrDefault(node => node.Node == Model.Name(0));
        var isAway = world.IsHas && world.Model.HaGuest is not HaGuest.MovesForGood && (world.GuestAt is not 0 || world.HaMoves);
        if (isOn && isAway && home?.Step is NodeStep.Done or NodeStep.Failed)
        {
            throw new BrokenLaw("The next node has begun, and HA has not brought the first one's guest home.");
        }

        if (world.Campaign is { IsOver: false, Id: { } id }
            && CampaignMachine.Start(world.Campaign, World.Id(900_001), Another, world.Now).Refusal?.Code is not "campaign-running")
        {
            throw new BrokenLaw($"A second campaign was begun beside {id}.");
        }

        foreach (var (job, done) in world.Jobs)
        {
            if (done.End is { } end
                && CampaignMachine.Ended(world.Campaign, job, end) is var once
                && !ReferenceEquals(CampaignMachine.Ended(once, job, new(false, "Late.")), once))
            {
                throw new BrokenLaw($"The end of {done.Work.Kind} counted twice.");
            }
        }
    }
}

/// <summary>Something happened that must not.</summary>
internal sealed class BrokenLaw(string message) : Exception(message);
