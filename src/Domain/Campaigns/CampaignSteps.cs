using System.Text.RegularExpressions;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>One node's way through its steps.</summary>
internal static partial class CampaignSteps
{
    /// <summary>Takes one step, if one can be taken.</summary>
    public static CampaignState Look(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var seen = picture.Find(node.Node);
        return node.Step switch
        {
            _ when OutOfTime(campaign, node, now) is { } note => LeaveForNextTime(campaign, node with { Note = note }, now),
            NodeStep.Pending when node.IsPostponed => PostponedReboots.Resume(campaign, node, now),
            NodeStep.Pending when campaign.Order!.ByHand => BeginByHand(campaign, node, picture, now),
            NodeStep.Pending => campaign.Go(node with { Agent = seen?.Agent }, NodeStep.Preflight, $"Checking {node.Node}.", now),
            NodeStep.Preflight when campaign.Order!.RemoveKernel is not null => AtGates(
                campaign, node, Gates.BeforePatch(campaign, node.Node, picture, now), now,
                () => KernelReverts.Begin(campaign, node, seen, now)),
            NodeStep.Preflight or NodeStep.PatchGuests
                when GuestProbes.BeforeInstallation(campaign, node, picture, now, next) is { } checking => checking,
            NodeStep.Preflight => AtGates(campaign, node, Gates.BeforePatch(campaign, node.Node, picture, now), now, () => AfterPreflight(campaign, node, now, next)),
            NodeStep.PatchGuests => AfterWork(campaign, node, now, () => Patch(TellLeftOut(campaign, node, now), node, now, next)),
            NodeStep.Patch when node.Work is [{ End: { IsUnapproved: true } end }] =>
                campaign.Go(node with { Note = end.Detail }, NodeStep.Skipped, end.Detail!, now),
            NodeStep.Patch when HarmHalts.AfterInstallation(campaign, node, now) is { } halted => halted,
            NodeStep.Patch => AfterWork(campaign, node, now, () => Patched(TellLeftOut(campaign, node, now), node, now)),
            NodeStep.Assess => Assess(campaign, node, seen, picture, now),
            NodeStep.Approval when campaign.Order!.ByHand => HandOver.Look(campaign, node, picture, now, next),
            NodeStep.Approval when node.Approved => campaign.Go(node, NodeStep.Ready, $"The reboot of {node.Node} is approved.", now),
            NodeStep.Approval => campaign,
            NodeStep.Ready when campaign.Probing?.HaltsFor is not null => GuestProbes.Halt(campaign, node, now),
            NodeStep.Ready when GuestProbes.AreAwaited(campaign) => GuestProbes.Await(campaign, node, now),
            // An earlier answer may be from before the last daemon's restart, or show a noout that was ours.
            NodeStep.Ready when node.Work is [] && seen is { KnowsCephDaemons: true } && Gates.IsToAnswerAgain(node, seen, now) => campaign,
            NodeStep.Ready when node.RestartedDaemons is not null =>
                AtGates(campaign, node, Gates.BeforeTakeDown(campaign, node.Node, picture, now), now,
                    () => CephSteps.BeginRestart(campaign, node, picture, now, next)),
            NodeStep.Ready when PostponedReboots.BeforeDrain(campaign, node, picture, now) is { } postponed => postponed,
            NodeStep.Ready when GuestProbes.AreWanted(campaign, node, picture, now) && !WasRebooted(node, seen, now)
                && Gates.BeforeTakeDown(campaign, node.Node, picture, now).Hold() =>
                GuestProbes.Renew(campaign, node, picture, next(), now),
            NodeStep.Ready when WasRebooted(node, seen, now) => Return(campaign, node, now),
            NodeStep.Ready when node.Work is not [] => SnapshotClearing.Look(campaign, node, picture, now),
            NodeStep.Ready =>
                AtGates(
                    campaign, node, Gates.BeforeTakeDown(campaign, node.Node, picture, now), now,
                    () => SnapshotClearing.Begin(campaign, node, picture, now, next) ?? Draining.Begin(campaign, node, picture, now, next)),
            NodeStep.CephFlagsOn => AfterWork(campaign, node, now, () => Draining.AfterFlags(campaign, node, picture, now, next)),
            NodeStep.MaintenanceOn =>
                AfterWork(campaign, node, now, () => Draining.AfterMaintenance(campaign, node, seen, picture, now, next)),
            NodeStep.Drain => Draining.Look(campaign, node, seen, picture, now, next),
            // By words said since it was drained: who was cut off meanwhile may have been heard half a minute ago, and that still counts as fresh.
            NodeStep.LastLook when picture.Nodes.Any(one => one.At <= node.Since && one.IsFresh(now))
                || Gates.IsToAnswerAgain(node, seen, now) => campaign,
            NodeStep.LastLook when campaign.Order!.ByHand =>
                AtGates(campaign, node, Gates.BeforeTakeDown(campaign, node.Node, picture, now), now,
                    () => HandOver.Begin(campaign, node, now)),
            NodeStep.LastLook =>
                AtGates(campaign, node, Gates.BeforeTakeDown(campaign, node.Node, picture, now), now,
                    () => Reboot(campaign, node, seen!, picture, now, next)),
            // While its job may still come to it, another boot id is not the end of it: it could go down once more.
            NodeStep.Reboot when !IsBusy(node) && WasRebooted(node, seen, now) => Return(campaign, node, now),
            // Its agent may say so before it reports the new boot: the guests come home before the campaign halts.
            NodeStep.Reboot when now < node.Deadline && node.Work.Any(work => work.End is { WrongKernel: true }) => campaign,
            NodeStep.Reboot when OwnReboots.IsAtWork(campaign, node, seen, now) => campaign,
            NodeStep.Reboot => AfterWork(campaign, node, now,
                () => AfterDeadline(campaign, node, $"{node.Node} has not reported since its reboot.", now)),
            NodeStep.CephRestart => AfterWork(campaign, node, now, () => CephSteps.Restarted(campaign, node, now)),
            NodeStep.Back when HarmHalts.BeforeReturn(campaign, node, seen, now) is { } broken => broken,
            NodeStep.Back when ReleaseMoves.BeforeFailback(campaign, node, picture, now) is [_, ..] down =>
                now < node.Deadline
                    ? Waiting(campaign, node, down, now)
                    : Halt(campaign.With(node with { WaitsFor = down }), node, down.Reasons(), now, down),
            NodeStep.Back => NotBack(campaign, node, seen, picture, now) is { } reason
                ? AfterDeadline(campaign, node, reason, now, mustHalt: true)
                : Back(campaign, node, seen!, picture, now, next),
            NodeStep.MaintenanceOff => AfterWork(campaign, node, now, () => IsOutOfMaintenance(node, picture, now)
                ? FlagsOff(campaign, node with { Maintenance = false }, picture, now, next)
                : AfterDeadline(campaign, node, $"HA has not taken {node.Node} out of maintenance mode.", now)),
            NodeStep.CephFlagsOff when !IsBusy(node) && Undone(node) is { } failure && node.Anew < MostAnew + MostRemovals =>
                FlagsOff(campaign.Tell(node.Node, $"Retrying: {failure}", now), node with { Anew = node.Anew + 1 }, picture, now, next),
            NodeStep.CephFlagsOff => AfterWork(campaign, node, now, () => Homecoming.Begin(campaign.WithoutFlag(), node, now)),
            NodeStep.GuestsHome => Homecoming.Look(campaign, node, picture, now, next),
            NodeStep.RemoveKernel => KernelReverts.Remove(campaign, node, picture, now, next),
            NodeStep.Settle when campaign.Probing?.HaltsFor is not null => GuestProbes.Halt(campaign, node, now),
            NodeStep.Settle when now < node.Deadline => campaign,
            NodeStep.Settle when GuestProbes.AreAwaited(campaign) => GuestProbes.Await(campaign, node, now),
            NodeStep.Settle when GuestProbes.RepeatAfterWatch(campaign, now) is { } repeated => repeated,
            NodeStep.Settle when HarmHalts.AfterSecondCheck(campaign, node, seen, now) is { } checking => checking,
            NodeStep.Settle => Settled(campaign, node, picture, now),
            _ => campaign,
        };
    }

    /// <summary>Begins to put back what was changed for a node; each part is passed over when there is nothing to it.</summary>
    public static CampaignState PutBack(CampaignState campaign, NodeProgress node, ClusterPicture picture, string text, DateTimeOffset now, Func<JobId> next) => node.Maintenance
        ? Ask(campaign, node, NodeStep.MaintenanceOff, [new(next(), NodeWork.MaintenanceOff, Via(node, picture, now))], text, now)
        : FlagsOff(campaign, node, picture, now, next);

    /// <summary>Why a step's work is not done; null when it is.</summary>
    public static string? Undone(NodeProgress node) =>
        node.Work.FirstOrDefault(work => work.End is { Succeeded: false }) is { } failed ? failed.End!.Detail ?? $"{failed.Kind} failed." : null;

    /// <summary>Whether anything of a step is still under way, for all that is known.</summary>
    public static bool IsBusy(NodeProgress node) => node.Work.Any(work => work.End is null);

    /// <summary>True when a node's reboot is known not to have begun.</summary>
    public static bool HasStayedUp(NodeProgress node) => node.Work.All(work => work.End is { NeverRan: true } or { StayedUp: true });

    /// <summary>
    /// Moves that ended without the guest having moved. Only once nothing of the step is under way any more, and where nothing else failed:
    /// then the step goes on, and the other guests are not disturbed by one that stays.
    /// </summary>
    public static CampaignWork[] Unmoved(NodeProgress node)
    {
        var failed = node.Work.Where(work => work.End is { Succeeded: false, NeverRan: false }).ToArray();
        return IsBusy(node) || failed.Any(work => work.Kind is not NodeWork.MoveGuest) ? [] : failed;
    }

    // Nothing is installed, so the conditions for taking it down are the first. Those of other machines are read for the next look.
    private static CampaignState BeginByHand(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now) =>
        picture.Duties is { } duties && duties.Node != node.Node
            ? campaign
            : campaign.Go(node, NodeStep.Ready, $"Checking {node.Node}.", now);

    private static string? OutOfTime(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        if (campaign.Order is not { Scheduled: { } slots, WindowEnd: { } end } order)
        {
            return null;
        }

        var needed = TimeSpan.FromSeconds(node.Guests is null ? order.Limits.RebootSeconds : 0);
        var lacksCanary = campaign.Nodes.Any(one => one.Node == order.Canary && one.Step is NodeStep.Skipped);
        var noCanary = lacksCanary ? $"The canary {order.Canary} was not done." : null;
        return node.Step switch
        {
            NodeStep.Pending when node.IsPostponed => lacksCanary ? $"{PostponedReboots.DescribeUnfinished(node)} {noCanary}" : null,
            NodeStep.Pending or NodeStep.Preflight when now >= slots.First(slot => slot.Node == node.Node).StartBy =>
                $"{node.Node} would not be done by the end of the window.",
            NodeStep.Pending => noCanary,
            NodeStep.Ready when now >= node.Deadline
                && node.WaitsFor?.FirstOrDefault(gate => gate.Name is GroupedGuests.Gate) is { } room =>
                $"{node.Node} is updated, but not rebooted. {room.Reason}",
            NodeStep.Approval or NodeStep.Ready or NodeStep.LastLook when node.BootId is null && now + needed >= end =>
                $"{node.Node} is updated, but the window has no time left for its reboot.",
            _ => null,
        };
    }

    private static CampaignState LeaveForNextTime(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        if (node.Guests is null && campaign.CephFlags.Count is 0)
        {
            return GuestProbes.CheckWithoutReboot(campaign, node, now) ?? campaign.Go(node, NodeStep.Skipped, node.Note!, now);
        }

        var text = node.Guests is [_, ..] ? $"{node.Note} Its guests migrate back." : node.Note!;
        return campaign.Go(node with { Failed = true }, NodeStep.Back, text, now);
    }

    /// <summary>Goes on once conditions hold, and otherwise waits for them until the step's deadline.</summary>
    public static CampaignState AtGates(
        CampaignState campaign, NodeProgress node, IReadOnlyList<GateResult> gates, DateTimeOffset now, Func<CampaignState> pass)
    {
        if (gates.Hold())
        {
            return pass().Noting(node.Node, gates);
        }

        var never = gates.Any(gate => gate.Verdict is GateVerdict.Never);
        if (!never && now < node.Deadline)
        {
            return Waiting(campaign, node, gates, now);
        }

        // Most of them are the whole cluster's: there the next node would wait as well.
        var reason = never ? gates.Reasons() : $"It has waited since {node.Since:u}. {gates.Reasons()}";
        return gates.Any(gate => gate is { Name: Gates.HaPinned or GroupedGuests.Gate, Verdict: GateVerdict.Never })
            ? Fail(campaign, node, reason, now)
            : Stop(campaign, node, reason, now, gates);
    }

    /// <summary>
    /// Says what is waited for. Once for as long as it is the same: the same words with other times and sizes are no news.
    /// </summary>
    public static CampaignState Waiting(
        CampaignState campaign, NodeProgress node, IReadOnlyList<GateResult> gates, DateTimeOffset now, string? text = null)
    {
        GateResult[] waits = [.. gates.Where(gate => gate.Verdict is not GateVerdict.Pass)];
        if (node.WaitsFor?.Select(Words).SequenceEqual(waits.Select(Words)) is true)
        {
            return campaign;
        }

        var reasons = gates.Reasons();
        text ??= reasons.StartsWith("Waiting ", StringComparison.Ordinal) ? reasons : $"Waiting: {reasons}";
        return campaign.With(node with { WaitsFor = waits }).Tell(node.Node, text, now, gates);

        static string Words(GateResult gate) => $"{gate.Name} {Number().Replace(gate.Reason, string.Empty)}";
    }

    /// <summary>Goes on once all of a step's work has ended well.</summary>
    public static CampaignState AfterWork(CampaignState campaign, NodeProgress node, DateTimeOffset now, Func<CampaignState> done)
    {
        if (IsBusy(node))
        {
            return now < node.Deadline
                ? campaign
                : Stop(campaign, node, $"{Called(node.Step)} began at {node.Since:u}, and its outcome is unknown.", now);
        }

        return Undone(node) is not { } reason ? done()
            : MayBeginAnew(node, now)
                ? campaign.Go(node with { Anew = node.Anew + 1 }, CampaignMachine.Retry(node), $"Retrying: {reason}", now)
            : Fail(campaign, node, reason, now);
    }

    // An agent that was ended just before it ran what it was asked for says so, and a reboot may begin for a minute only. The conditions
    // are looked at once more, and not for ever; what had the whole time of its step has had its turn.
    private static bool MayBeginAnew(NodeProgress node, DateTimeOffset now) =>
        node.Anew < MostAnew && node.Work.All(work => work.End is { Succeeded: true } or { NeverRan: true })
        && (now < node.Deadline || node.Work.All(work => work.End is not { TooLate: true }));

    /// <summary>Waits for something until the step's deadline.</summary>
    public static CampaignState AfterDeadline(
        CampaignState campaign, NodeProgress node, string reason, DateTimeOffset now, bool mustHalt = false) =>
        now < node.Deadline ? campaign : mustHalt ? Halt(campaign, node, reason, now) : Fail(campaign, node, reason, now);

    private static string Called(NodeStep step) => step switch
    {
        NodeStep.PatchGuests => "The update of its guests",
        NodeStep.Patch => "Its update",
        NodeStep.Reboot => "Its reboot",
        NodeStep.RemoveKernel => "The removal of its kernel",
        NodeStep.CephRestart => "The restart of its daemon of Ceph",
        NodeStep.Drain or NodeStep.GuestsHome => "The migration of its guests",
        NodeStep.CephFlagsOn or NodeStep.CephFlagsOff => "The change of Ceph's noout flag",
        _ => "The change of its maintenance mode",
    };

    private static CampaignState AfterPreflight(CampaignState campaign, NodeProgress node, DateTimeOffset now, Func<JobId> next) => campaign.Order!.Guests is GuestsFirst.None
        ? Patch(campaign, node, now, next)
        : Ask(campaign, node, NodeStep.PatchGuests, [new(next(), NodeWork.PatchGuests, node.Node)], $"Updating the guests of {node.Node}.", now);

    private static CampaignState TellLeftOut(CampaignState campaign, NodeProgress node, DateTimeOffset now) =>
        node.Work.Select(work => work.End?.Detail).OfType<string>().FirstOrDefault() is { } leftOut
            ? campaign.Tell(node.Node, leftOut, now)
            : campaign;

    // A node whose packages are known to be installed is not patched a second time, whatever was tried again.
    private static CampaignState Patch(CampaignState campaign, NodeProgress node, DateTimeOffset now, Func<JobId> next) => node.PatchedAt is null
        ? Ask(campaign, node, NodeStep.Patch, [new(next(), NodeWork.PatchNode, node.Node)], $"Updating {node.Node}.", now)
        : campaign.Go(node, NodeStep.Assess, $"{node.Node} is up to date already.", now);

    private static CampaignState Patched(CampaignState campaign, NodeProgress node, DateTimeOffset now) => campaign.Order!.Mode is PatchMode.DryRun
        ? campaign.Go(node, NodeStep.Done, $"The updates of {node.Node} are listed.", now)
        : campaign.Go(
            node with { PatchedAt = now, Unchanged = campaign.Order.Guests is GuestsFirst.None && node.Work.All(work => work.End is { ChangedNothing: true }) }, NodeStep.Assess, $"{node.Node} is updated.", now);

    // Only a report made after the patch knows.
    private static CampaignState Assess(CampaignState campaign, NodeProgress node, NodePicture? seen, ClusterPicture picture, DateTimeOffset now)
    {
        var order = campaign.Order!;

        // A host whose fix is held or not offered would be restarted night after night.
        var lacksItsFix = node.Unchanged && order.Fixes?.GetValueOrDefault(node.Node)?.Any(fix => fix.AwaitsRestart) is false;
        if (!order.MayStopCeph() || lacksItsFix)
        {
            return Leave(campaign, node, now);
        }

        // Who restarts it in any case need not know whether it has old code, but still which kernel is to come up.
        var isKnown = seen?.RebootRequired is not null
            || (order.Reboot is RebootPolicy.Always && seen is { KernelRunning: not null, KernelNewest: not null });
        if (seen is null || seen.At <= node.Since || !seen.IsFresh(now) || !isKnown)
        {
            return AfterDeadline(campaign, node, seen?.RebootReason
                ?? $"{node.Node} hasn't reported yet whether its update needs a reboot.", now);
        }

        if (CephSteps.RestartsDaemons(campaign, seen, picture))
        {
            var first = order.ApproveReboots ? NodeStep.Approval : NodeStep.Ready;
            return campaign.Go(node with { RestartedDaemons = [] }, first, $"Ceph daemons run an outdated version on {node.Node}.", now);
        }

        if (order.Reboot is RebootPolicy.Never || (order.Reboot is RebootPolicy.IfNeeded && seen.RebootRequired is false))
        {
            return Leave(campaign, node, now);
        }

        if (order.WithoutQuorum is WithoutQuorum.PatchOnly && QuorumCount.Of(picture, now) is { Value: { } count } && !count.CouldSurviveLossOf(node.Node))
        {
            var note = $"{node.Node} needs a reboot and was not rebooted: the rest of the cluster would lose quorum.";
            return Restored(campaign, node with { Note = note }, now);
        }

        if (NewerVersions.ForbidsReboot(order, node.Node))
        {
            var note = $"{node.Node} needs a reboot and was not rebooted, because the approved plan didn't show one.";
            return Restored(campaign, node with { Note = note, MissesReboot = true }, now);
        }

        if (PostponedReboots.BeforeDrain(campaign, node, picture, now) is { } postponed)
        {
            return postponed;
        }

        var reason = seen.RebootRequired is null ? null : seen.RebootReason;
        return campaign.Go(node, order.ApproveReboots ? NodeStep.Approval : NodeStep.Ready, reason ?? $"{node.Node} is to reboot.", now);
    }

    // A node on which nothing was done is passed over: the next one's own conditions are looked at all the same.
    private static CampaignState Leave(CampaignState campaign, NodeProgress node, DateTimeOffset now) =>
        node.Unchanged ? campaign.Go(node, NodeStep.Done, "Nothing to do.", now) : Restored(campaign, node, now);

    private static CampaignState Reboot(
        CampaignState campaign, NodeProgress node, NodePicture seen, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        node = node with
        {
            BootId = node.BootId ?? seen.BootId,
            Kernel = KernelReverts.FindPrevious(campaign.Order!, seen) ?? node.Kernel ?? seen.KernelNewest,
            HasNewKernel = campaign.Order!.RemoveKernel is null && seen is { KernelNewest: { } newest, KernelRunning: { } running }
                && DebianVersion.Order.Compare(newest, running) > 0,
            TriesKernelSeries = KernelSeries.GoesFirst(campaign, seen, picture),
        };
        return Ask(campaign, node, NodeStep.Reboot, [new(next(), NodeWork.Reboot, node.Node)], $"Rebooting {node.Node}.", now);
    }

    private static CampaignState Return(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        var back = campaign.Go(node with { Rebooted = true }, NodeStep.Back, $"{node.Node} has rebooted.", now);
        return HarmHalts.AfterReboot(back, node.Work is [var reboot] ? reboot.End : null, now);
    }

    // The node itself is up and has quorum.
    private static CampaignState Back(
        CampaignState campaign, NodeProgress node, NodePicture seen, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (CephSteps.Away(campaign, node, seen, now) is { } away)
        {
            return now < node.Deadline
                ? Waiting(campaign, node, [new(CephGates.Gate, GateVerdict.Wait, away)], now)
                : WithoutDaemons(campaign, node, away, picture, now, next);
        }

        node = node with { MissesDaemons = false };
        if (node is { Failed: false, Halts: false } && CephSteps.NextDaemon(node, seen) is not null)
        {
            return campaign.Go(node, NodeStep.Ready, $"The daemons of Ceph on {node.Node} are up.", now);
        }

        node = KernelReverts.MarkFailedTrial(campaign.Order!, WithKernel(node, seen), seen);
        return PutBack(campaign, WithReasonLeft(node, seen), picture, $"{node.Node} is back.", now, next);
    }

    // No guest stays down for a disk that does not start, as long as Ceph serves its data. Without noout, Ceph would move that data.
    private static CampaignState WithoutDaemons(
        CampaignState campaign, NodeProgress node, string away, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var flag = campaign.CephFlags.Count > 0 ? " Ceph's noout flag stays set until then." : string.Empty;
        var reason = $"{away} Start them and resume, or end the rolling update.{flag}";
        if (CephGates.BeforeInstallation(campaign.Order!, picture, now).Verdict is not GateVerdict.Pass)
        {
            return Halt(campaign, node, reason, now);
        }

        node = node with { MissesDaemons = true, Halts = true, Note = reason };
        return PutBack(campaign.Tell(node.Node, reason, now), node, picture, $"{node.Node} itself is back.", now, next);
    }

    private static CampaignState FlagsOff(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (campaign.CephFlags.Count is 0 || node.MissesDaemons)
        {
            return Homecoming.Begin(campaign, node, now);
        }

        // After a failure the next host tries: one that has just booted may be too busy to reach Ceph in time.
        var via = Via(node, picture, now);
        if (node.Work is [{ Kind: NodeWork.CephFlagsOff } failed] && QuorumCount.Of(picture, now).Value is { } count)
        {
            var able = picture.Nodes.Where(one => one.Sees?.Ceph is not null && count.IsUp(one.Node)).Select(one => one.Node).ToList();
            via = able is [] ? via : able[(able.IndexOf(failed.Via) + 1) % able.Count];
        }

        return Ask(campaign, node, NodeStep.CephFlagsOff, [new(next(), NodeWork.CephFlagsOff, via)], "Removing Ceph's flags.", now);
    }

    /// <summary>
    /// All that was changed for a node is put back: the next one's turn comes, or the campaign halts for what had failed before.
    /// </summary>
    public static CampaignState Restored(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        campaign = GuestProbes.AtTheirEnd(campaign, node, now);
        if (KernelReverts.IsDue(campaign, node))
        {
            var waiting = CampaignMachine.Enter(campaign, node, NodeStep.RemoveKernel, now);
            return campaign.With(waiting with { Deadline = now + CampaignMachine.Limit(campaign.Order!, NodeStep.Preflight) });
        }

        if (!node.Halts || campaign.Status is CampaignStatus.Aborting)
        {
            return Settle(campaign, node, now);
        }

        // Tried again from here, with all that is known then.
        var again = CampaignMachine.Enter(campaign, node with { Halts = false, Note = null, Guests = null }, NodeStep.Ready, now);
        var putBack = node.MissesDaemons ? "All else is put back." : $"What was changed for {node.Node} is put back.";
        return Halt(campaign.With(again), again, $"{node.Note} {putBack}", now);
    }

    private static CampaignState Settle(CampaignState campaign, NodeProgress node, DateTimeOffset now) =>
        campaign.Go(node, NodeStep.Settle, $"Watching {node.Node} for {CampaignMachine.SettleTime(campaign, node).TotalSeconds:0} s.", now);

    private static CampaignState Settled(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        var gates = Gates.Settled(campaign, node.Node, picture, now);

        // Ceph lists a manager or metadata server for half a minute after it has crashed at its start.
        if (node.CephDaemons is not null && CephSteps.Away(campaign, node, picture.Find(node.Node), now) is { } away)
        {
            gates = [.. gates, new(CephGates.Gate, GateVerdict.Wait, away)];
        }

        if (gates.Hold() && node is { WaitsForOthers: true, Failed: false, Rebooted: false })
        {
            return campaign.Go(node with { Guests = null }, NodeStep.Pending, $"{node.Node} waits for its reboot.", now);
        }

        return gates.Hold()
            ? campaign.Go(node, node.Failed ? NodeStep.Failed : NodeStep.Done, node.Note ?? "Done.", now).Noting(node.Node, gates)
            : now >= node.Deadline + CampaignMachine.Limit(campaign.Order!, NodeStep.Preflight) ? Halt(campaign, node, gates.Reasons(), now, gates)
            : Waiting(campaign, node, gates, now);
    }

    /// <summary>A node has failed: the campaign halts, or what was changed for it is put back and the next is begun.</summary>
    public static CampaignState Fail(CampaignState campaign, NodeProgress node, string reason, DateTimeOffset now)
    {
        var isLeftOut = campaign.Order!.OnFailure is FailurePolicy.SkipNode
            && node.Step is not (NodeStep.MaintenanceOff or NodeStep.CephFlagsOff or NodeStep.GuestsHome or NodeStep.RemoveKernel)
            && (node.Step is not NodeStep.Reboot || node.Work.All(work => work.End is { StayedUp: true }));
        return isLeftOut
            ? campaign.With(CampaignMachine.Enter(campaign, node with { Failed = true, Note = reason }, NodeStep.Back, now)).Tell(node.Node,
                $"Failed: {reason} It is put back and skipped.", now)
            : Stop(campaign, node, reason, now);
    }

    // No guest stays away or down, and no node in maintenance mode, until a person comes: what was changed for a node that was not rebooted
    // is put back first.
    private static CampaignState Stop(
        CampaignState campaign, NodeProgress node, string reason, DateTimeOffset now, IReadOnlyList<GateResult>? gates = null)
    {
        var isChanged = node.Maintenance || campaign.CephFlags.Count > 0 || node.Guests is { Count: > 0 };
        var isUp = node.Step is NodeStep.Ready or NodeStep.CephFlagsOn or NodeStep.MaintenanceOn or NodeStep.Drain or NodeStep.LastLook
            || (node.Step is NodeStep.CephRestart && !IsBusy(node))
            || (node.Step is NodeStep.Reboot && HasStayedUp(node));
        return isChanged && isUp
            ? campaign.With(CampaignMachine.Enter(campaign, node with { Halts = true, Note = reason }, NodeStep.Back, now))
                .Tell(node.Node, $"Failed: {reason} What was changed is put back.", now, gates)
            : Halt(campaign, node, reason, now, gates);
    }

    /// <summary>Stops the campaign where it is, until a person resumes or aborts it.</summary>
    public static CampaignState Halt(
        CampaignState campaign, NodeProgress node, string reason, DateTimeOffset now, IReadOnlyList<GateResult>? gates = null)
    {
        var halted = campaign with { Status = CampaignStatus.Halted, Reason = $"{node.Node}: {reason}" };
        return HarmHalts.RecordFailedBoot(halted, node, reason).Tell(node.Node, $"Halted: {reason}", now, gates);
    }

    /// <summary>The campaign with a node at the beginning of a step.</summary>
    public static CampaignState Go(this CampaignState campaign, NodeProgress node, NodeStep step, string text, DateTimeOffset now) =>
        campaign.With(CampaignMachine.Enter(campaign, node, step, now)).Tell(node.Node, text, now);

    /// <summary>The campaign with a node at the beginning of a step and what that asks for.</summary>
    public static CampaignState Ask(
        CampaignState campaign, NodeProgress node, NodeStep step, CampaignWork[] work, string text, DateTimeOffset now) =>
        campaign.With(CampaignMachine.Enter(campaign, node, step, now, work)).Tell(node.Node, text, now).WithLast(news => news with { Work = work is [] ? null : work });

    /// <summary>The campaign with the conditions added to what has just been told of a node.</summary>
    public static CampaignState Noting(this CampaignState campaign, NodeName node, IReadOnlyList<GateResult> gates) =>
        campaign.News is [.., var last] && last.Node == node ? campaign.WithLast(news => news with { Gates = gates }) : campaign;

    private static bool WasRebooted(NodeProgress node, NodePicture? seen, DateTimeOffset now) =>
        node.BootId is { } before && seen is { BootId: { } boot } && seen.IsFresh(now) && boot != before;

    private static bool IsOutOfMaintenance(NodeProgress node, ClusterPicture picture, DateTimeOffset now) =>
        picture.Nodes.Any(voice => IsVoice(voice, node, now) && voice.Sees!.Ha is { } ha && ha.Nodes.GetValueOrDefault(node.Node.Value) is not "maintenance"
            && ha.MaintenanceRequested?.Contains(node.Node.Value) is false);

    /// <summary>Whether a node says how HA is since the step began: only a report made after that tells how it went.</summary>
    public static bool IsVoice(NodePicture voice, NodeProgress node, DateTimeOffset now) =>
        voice.IsFresh(now) && voice.At > node.Since && voice.Sees is { Quorate: true, Ha: not null };

    /// <summary>Why a node is not back from its reboot; null when it is. "Online" alone proves nothing.</summary>
    private static string? NotBack(CampaignState campaign, NodeProgress node, NodePicture? seen, ClusterPicture picture, DateTimeOffset now)
    {
        if (seen is null || !seen.IsFresh(now) || seen.At <= node.Since)
        {
            return $"{node.Node} has not reported since.";
        }

        // One that failed before its reboot is only to be known good.
        if (node.Rebooted && (seen.KernelRunning is null || (node.Kernel ?? seen.KernelNewest) is null))
        {
            return $"{node.Node} does not say which kernel it runs, or which it should.";
        }

        var count = QuorumCount.Of(picture, now);
        return count.IsRefused ? count.Refusal.Message
            : !count.Value.IsQuorate ? "The cluster has no quorum."
            : !count.Value.IsUp(node.Node) ? $"{node.Node} is not part of the quorum."
            : campaign.Order is { Reboot: RebootPolicy.IfNeeded } && node.Rebooted
                && seen.RebootRequired is null ? $"{node.Node} does not say whether it needs another reboot."
            : null;
    }

    // Another kernel than the reboot was to bring needs a person, and not the guests: they come home first. One that was pinned for a
    // single boot is no more the one that the next boot would bring. An older one is that only because the agent has pinned it.
    private static NodeProgress WithKernel(NodeProgress node, NodePicture seen) =>
        !node.Rebooted || seen.KernelRunning == (node.Kernel ?? node.MissedKernel)
            || (seen.KernelRunning == seen.KernelNewest && string.CompareOrdinal(Sortable(seen.KernelRunning), Sortable(node.Kernel)) > 0)
        ? node
        : node with
        {
            Halts = true,
            Kernel = null,
            MissedKernel = node.Kernel ?? node.MissedKernel,
            Note = $"{node.Node} runs kernel {seen.KernelRunning} and not {node.Kernel ?? seen.KernelNewest}.",
        };

    // A second restart would not help, and the other nodes need theirs: it is said, and the campaign goes on.
    private static NodeProgress WithReasonLeft(NodeProgress node, NodePicture seen)
    {
        if (node.Note is not null || node.BadKernel is not null || seen is not { RebootRequired: true, RebootReason: { } reason })
        {
            return node;
        }

        return node switch
        {
            { Rebooted: true } => node with { Note = $"{node.Node} was rebooted, and still needs a reboot: {reason}." },
            { RestartedDaemons: not null } =>
                node with { Note = $"Only Ceph was restarted, and {node.Node} still needs a reboot: {reason}." },
            _ => node,
        };
    }

    /// <summary>A kernel's release as a text that sorts by age.</summary>
    public static string Sortable(string? kernel) => string.Concat($"{kernel}".Split('.', '-').Select(part => part.PadLeft(8, '0')));

    // HA and Ceph can be told by any node that has quorum: when this one is down, another does it.
    private static NodeName Via(NodeProgress node, ClusterPicture picture, DateTimeOffset now) =>
        QuorumCount.Of(picture, now) is { Value: { } count } && !count.IsUp(node.Node) && picture.Nodes.FirstOrDefault(one => count.IsUp(one.Node)) is { } other
            ? other.Node
            : node.Node;

    [GeneratedRegex(@"\b[\d.:]+\b")]
    private static partial Regex Number();

    private const int MostAnew = 3;
    private const int MostRemovals = 3;
}
