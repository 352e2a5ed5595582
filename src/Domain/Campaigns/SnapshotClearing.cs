using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Removes our snapshots of the guests that could not move with them. It happens once, when all conditions for the restart hold. The
/// guests' ways are decided afterwards, from what the host says then. So a removal that fails changes no way.
/// </summary>
public static class SnapshotClearing
{
    /// <summary>For how long after a guest's update its second round of probes is waited for.</summary>
    public static readonly TimeSpan ProbesAwaitedFor = TimeSpan.FromMinutes(15);

    // After that the snapshots that a host names are those of a new update.
    private static readonly TimeSpan AnswerAwaitedFor = TimeSpan.FromMinutes(2);

    // Most removals have ended by then.
    private static readonly TimeSpan SilentFor = TimeSpan.FromSeconds(30);

    /// <summary>The snapshots of a guest that may be removed for its move now; null when none may.</summary>
    public static IReadOnlyList<string>? Removable(ClusterPicture picture, NodeName node, Vmid vmid)
    {
        var guest = picture.Find(node)?.Guests?.FirstOrDefault(candidate => candidate.Vmid == vmid);
        if (guest?.Route?.WithoutOurSnapshots is not { Obstacle: null } route || !IsKnown(picture, vmid))
        {
            return null;
        }

        return picture.Watches![vmid] is null && !IsForFailure(route.Snapshots, picture.OpenFailures) ? route.Snapshots : null;
    }

    /// <summary>The failed or cancelled updates of a machine whose failure is open. Those that were rolled back are left out.</summary>
    public static JobId[] OpenFailures(MachineUpdates ledger)
    {
        var recorded = ledger.All.SelectMany(summary => summary.Outcomes ?? []).ToArray();
        var open = recorded.Where(one => one is { Outcome: UpdateOutcome.Failed, Failure: not null }).Select(one => one.Update);
        var shown = ledger.All.Select(summary => summary.FailedInstall).OfType<FailedPatch>()
            .Where(failed => UpdateLedger.OutcomeOfFailure(failed.Failure.Code) is UpdateOutcome.Failed)
            .Select(failed => failed.Operation);
        var undone = recorded.Where(one => one.Outcome is UpdateOutcome.RolledBack).Select(one => one.Update);
        return [.. open.Union(shown).Except(undone)];
    }

    /// <summary>True when a snapshot is that of such an update. An update that has changed nothing leaves none.</summary>
    public static bool IsForFailure(IReadOnlyList<string> snapshots, IReadOnlyCollection<JobId>? failures) =>
        failures?.Any(update => snapshots.Contains(RestorePoint.NameFor(update))) is true;

    /// <summary>The names of the guests that a plan's restarts would take down only because of our snapshots.</summary>
    public static string[] GuestsOf(CampaignPlan plan)
    {
        var names = new List<string>();
        foreach (var node in plan.Nodes.Where(node => node.Forecast?.Restart.Outlook is not RebootOutlook.None))
        {
            var pinned = (node.Guests ?? []).Where(move => node.PinnedBySnapshots?.Contains(move.Vmid) is true);
            names.AddRange(pinned.Select(move => move.Name));
        }

        return [.. names];
    }

    /// <summary>Says what our snapshots mean for these guests, with and without their removal.</summary>
    public static string Describe(string[] guests, bool areRemoved)
    {
        var named = Wording.FirstOf(guests, 10);
        if (areRemoved)
        {
            return $"NannyOrleans removes its snapshots of {named} just before the migration, if the node reboots. "
                + "Those updates can then no longer be rolled back.";
        }

        return $"Only snapshots of NannyOrleans keep {named} from migrating.";
    }

    /// <summary>The offer of a plan, as the label of a button.</summary>
    public static string Offer(int guests) =>
        guests is 1 ? "Remove the snapshots of this guest, and migrate it" : $"Remove the snapshots of these {guests} guests, and migrate them";

    /// <summary>The order by which the ways of a node's guests are decided. It counts on a removal only while that is to come.</summary>
    internal static CampaignOrder OrderAt(this CampaignState campaign, NodeName node)
    {
        var order = campaign.Order!;
        if (!order.RemoveSnapshots)
        {
            return order;
        }

        var progress = campaign.Nodes.FirstOrDefault(candidate => candidate.Node == node);
        var isToCome = progress is null or { Guests: null, SnapshotsRemoved: null };
        return order with { RemoveSnapshots = isToCome };
    }

    /// <summary>Says why our snapshots of a guest stay; null when they may go, perhaps after probes that are due soon.</summary>
    internal static string? WhyKept(ClusterPicture picture, Vmid vmid, RouteWithoutSnapshots route, DateTimeOffset now)
    {
        if (route.Obstacle is { } obstacle)
        {
            return obstacle;
        }

        if (!IsKnown(picture, vmid))
        {
            return "it is not known whether its last update was good";
        }

        var watch = picture.Watches![vmid];
        if (watch is { IsUnhealthy: true })
        {
            return "it has been unhealthy since an update";
        }

        if (IsForFailure(route.Snapshots, picture.OpenFailures))
        {
            return "one is the restore point for an update that has failed or was cancelled";
        }

        return watch is null || AreProbesSoon(watch, now) ? null : "its last update still waits for the second health check";
    }

    /// <summary>Asks for the removal; null when no guest needs one.</summary>
    internal static CampaignState? Begin(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var order = campaign.OrderAt(node.Node);
        if (!order.RemoveSnapshots)
        {
            return null;
        }

        var moves = GuestMoves.Of(order, node.Node, picture, now).Where(move => move.RemovesSnapshots).ToArray();
        if (moves is [])
        {
            return null;
        }

        CampaignWork[] work = [.. moves.Select(move => new CampaignWork(next(), NodeWork.RemoveSnapshots, node.Node) { Vmid = move.Vmid })];
        var named = moves.Select(move => $"{move.Vmid} {move.Name}").ToArray().Listed();
        return CampaignSteps.Ask(campaign, node, NodeStep.Ready, work, $"Removing the snapshots that keep {named} from migrating.", now);
    }

    /// <summary>Goes back to the conditions once each removal has ended or is overdue.</summary>
    internal static CampaignState Look(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        if (CampaignSteps.IsBusy(node) && now < node.Deadline)
        {
            return now < node.Since + SilentFor ? campaign : CampaignSteps.Waiting(campaign, node, [Awaited(node, picture)], now);
        }

        var removed = new List<Vmid>();
        var sentences = new List<string>();
        foreach (var work in node.Work)
        {
            if (work.End is { Succeeded: true })
            {
                removed.Add(work.Vmid!.Value);
            }
            else
            {
                var reason = work.End?.Detail?.TrimEnd('.') ?? "The removal has not ended in time";
                sentences.Add($"Guest {work.Vmid} may still have its snapshots. {reason}.");
            }
        }

        if (removed is not [])
        {
            sentences.Insert(0, $"The snapshots of {Wording.Count(removed.Count, "guest")} are removed.");
        }

        // The wait goes on, and does not begin anew. Only the host's next answer always gets its time.
        var back = CampaignMachine.Enter(campaign, node with { SnapshotsRemoved = removed }, NodeStep.Ready, now);
        var answerBy = now + AnswerAwaitedFor;
        back = back with { Deadline = node.Deadline > answerBy ? node.Deadline : answerBy };
        return campaign.With(back).Tell(node.Node, string.Join(' ', sentences), now);
    }

    /// <summary>True while a host's last answer still names snapshots that were removed a moment ago.</summary>
    internal static bool IsAnswerOld(NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        if (node is not { Guests: null, SnapshotsRemoved: { } removed } || now >= node.Since + AnswerAwaitedFor)
        {
            return false;
        }

        var guests = picture.Find(node.Node)?.Guests ?? [];
        return guests.Any(guest => removed.Contains(guest.Vmid) && guest.Route?.WithoutOurSnapshots is not null);
    }

    private static GateResult Awaited(NodeProgress node, ClusterPicture picture)
    {
        var guests = picture.Find(node.Node)?.Guests ?? [];
        var named = node.Work.Where(work => work.End is null)
            .Select(work => $"{work.Vmid} {guests.FirstOrDefault(guest => guest.Vmid == work.Vmid)?.Name}".TrimEnd()).ToArray();
        return new("guests", GateVerdict.Wait, $"Waiting for the removal of the snapshots of {Wording.FirstOf(named, 10)}. "
            + "A guest's update or rollback must end first.");
    }

    private static bool IsKnown(ClusterPicture picture, Vmid vmid) => picture.Watches?.ContainsKey(vmid) is true;

    private static bool AreProbesSoon(UpdateWatch watch, DateTimeOffset now)
    {
        var latest = watch.Since + ProbesAwaitedFor;
        return now < latest && watch.LookAt < latest;
    }
}
