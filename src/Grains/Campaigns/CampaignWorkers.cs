using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Campaigns;

/// <summary>Has a campaign's work done by operations and batches, each under the id the campaign gave it, so that asking twice is asking once.</summary>
internal sealed class CampaignWorkers(ClusterId cluster, IGrainFactory grains, PatchSettings settings, TimeProvider clock)
{
    private const string LeftOut = "left-out";
    private readonly Dictionary<JobId, WorkEnd> refused = [];

    private (JobId Work, GuestAgentRetries Retries)? guestAgents;

    /// <summary>How work ended; null while it has not, or was never asked for.</summary>
    /// <param name="work">The work.</param>
    /// <param name="isLate">Whether it must not be begun any more: what waits for its turn is taken back.</param>
    /// <param name="isOnWayHome">Whether it brings a guest home.</param>
    public async Task<WorkEnd?> End(CampaignWork work, bool isLate, bool isOnWayHome = false)
    {
        if (refused.TryGetValue(work.Job, out var refusal))
        {
            return refusal;
        }

        if (work.Kind is NodeWork.PatchGuests)
        {
            // A guest should not migrate while it is checked, but a slow check doesn't fail the updates.
            var batch = await grains.GetGrain<IBatchGrain>(work.Job.Value).Get();
            var hasEnded = batch is { IsDone: true } && (isLate || !batch.Batch.HasChecksLeft);
            return hasEnded ? await Of(batch!) : null;
        }

        if (await Operation(work).Get() is not { } operation)
        {
            // It may still wait for its guest's update or its node's check, and nobody asks for it any more.
            var isGivenUp = isLate && work.Kind is NodeWork.RemoveSnapshots or NodeWork.PatchNode;
            var what = work.Kind is NodeWork.PatchNode ? "update" : "removal";
            return isGivenUp ? new(false, $"The {what} did not start within its time limit.") { ChangedNothing = true } : null;
        }

        if (isLate && operation.Status is OperationStatus.Pending)
        {
            await Cancel(work);
            operation = await Operation(work).Get() ?? operation;
        }

        return CampaignJobs.End(operation, isOnWayHome);
    }

    /// <summary>Whether work is known to have been asked for.</summary>
    public async Task<bool> IsAsked(CampaignWork work) => work.Kind is NodeWork.PatchGuests
        ? await grains.GetGrain<IBatchGrain>(work.Job.Value).Get() is not null
        : await Operation(work).Get() is not null;

    /// <summary>Asks for work, unless it was asked for before. What can't be asked for now is asked for again later; what never can has ended.</summary>
    public async Task Begin(CampaignState campaign, CampaignWork work, ClusterPicture picture, DateTimeOffset now)
    {
        // An ended one must not be queued again.
        if (refused.ContainsKey(work.Job) || await IsAsked(work) || await HasConflict(WorkType.Campaign, campaign, work))
        {
            return;
        }

        switch (work.Kind)
        {
            case NodeWork.PatchGuests:
                await PatchGuests(campaign, work, now);
                break;
            case NodeWork.PatchNode when await grains.MustUpdatesWait():
                break;
            case NodeWork.PatchNode:
                await PatchNode(campaign, work, picture, now);
                break;
            case NodeWork.RemoveSnapshots:
                await RemoveSnapshots(campaign, work, picture, now);
                break;
            case NodeWork.Reboot or NodeWork.RestartCeph when await HasConflict(WorkType.Restart, campaign, work):
                break; // a person restarts another host, which for some seconds still seems to be well
            case NodeWork.Reboot or NodeWork.RemoveKernel when campaign.Order!.RemoveKernel is not null:
                await HoldAndRevertKernel(campaign, work, picture, now);
                break;
            default:
                Take(work, (await grains.Queue(CampaignJobs.Of(cluster, campaign, work, picture, now))).Refusal);
                break;
        }
    }

    /// <summary>Ends work that was asked for, where it can be ended.</summary>
    public Task Cancel(CampaignWork work) => work.Kind is NodeWork.PatchGuests
        ? grains.GetGrain<IBatchGrain>(work.Job.Value).Cancel()
        : grains.GetGrain<INodeGrain>(new NodeKey(cluster, work.Via).ToString()).Cancel(work.Job);

    private async Task HoldAndRevertKernel(CampaignState campaign, CampaignWork work, ClusterPicture picture, DateTimeOffset now)
    {
        var entry = CampaignJobs.Of(cluster, campaign, work, picture, now);
        var hold = RollbackHolds.OfRevertedKernels(
            entry.Operation, KernelReverts.ListRemoved(campaign.Order!, picture.Find(work.Via)), now);
        var notHeld = hold is null ? null : (await grains.GetHolds().Add(hold)).Refusal;
        Take(work, notHeld ?? (await grains.Queue(entry)).Refusal);
    }

    private async Task RemoveSnapshots(CampaignState campaign, CampaignWork work, ClusterPicture picture, DateTimeOffset now)
    {
        if (SnapshotClearing.Removable(picture, work.Via, work.Vmid!.Value) is not { } names)
        {
            Take(work, new(PointRemovals.StillNeeded, "They may not be removed any more."));
            return;
        }

        var entry = CampaignJobs.Of(cluster, campaign, work, picture, now);
        if (await grains.Find(entry.Operation.Target, ClusterScope.All) is not [var guest])
        {
            return;
        }

        // An update or rollback that is under way needs its snapshot. The removal is asked for when that has ended.
        var inside = await grains.Inside(guest);
        if (await grains.WorkOnRestorePoints(guest.Id, inside.Id) is not null || await IsEndUnrecorded(inside))
        {
            return;
        }

        // The cluster's copy, and so the picture, may not have the last update yet.
        var ledger = await grains.ReadLedger(new(inside.Cluster, inside.Node.Name), inside.Guest?.Vmid);
        if (ledger.Watch is null && !SnapshotClearing.IsForFailure(names, SnapshotClearing.OpenFailures(ledger)))
        {
            Take(work, (await grains.Queue(entry)).Refusal);
        }
    }

    // History has the end of an update before the ledger does. Its job leaves the outbox after both.
    private async Task<bool> IsEndUnrecorded(Target machine)
    {
        var query = new OperationQuery(OperationKind.Patch, 0, 1)
        {
            Target = machine.Id,
            Mode = PatchMode.Apply,
            Order = OperationOrder.CompletedAt,
        };
        return (await grains.GetGrain<IOperationsGrain>(0).List(query)).Operations is [var last]
            && await grains.NodeOf(last).Unended(last.Id) is not null;
    }

    private async Task PatchNode(CampaignState campaign, CampaignWork work, ClusterPicture picture, DateTimeOffset now)
    {
        var found = picture.Find(work.Via)?.Agent is { } agent ? await grains.FindIn([cluster], agent.Value) : [];
        if (found.SingleOrDefault(host => host.Node.Name == work.Via) is not { } target)
        {
            return; // its conditions will say what is wrong with it
        }

        var order = CampaignJobs.Patch(campaign, work.Via);
        if (campaign.Order!.Plans?.GetValueOrDefault(work.Via) is { } id && id != default)
        {
            var pinned = order.HeldTo(id, await grains.GetGrain<IOperationGrain>(id.Value).Get(), target.Id);
            if (pinned.IsRefused)
            {
                Take(work, pinned.Refusal);
                return;
            }

            var renewed = campaign.Order.AcceptNewerVersions
                ? await RenewPlan(campaign.Order, work, pinned.Value, target, picture, now)
                : pinned.Value;
            if (renewed is null)
            {
                return;
            }

            order = renewed;
        }

        var entry = await grains.PreparePatch(settings, work.Job, target, order, now);
        if (entry.Value is { Job: PatchHost { DebianSecurity: true } job } prepared && DebianFixes.LeaderOf(campaign).Node != work.Via)
        {
            var ofLeader = await ListInstallations(picture.Find(DebianFixes.LeaderOf(campaign).Node)?.Agent);
            entry = prepared with { Job = DebianFixes.FollowLeader(job, ofLeader, now) };
        }

        Take(work, entry.IsRefused ? entry.Refusal : (await grains.Queue(entry.Value)).Refusal);
    }

    // Checks the node again, and pins the update to that check if the approval covers it. Null while it runs, and when the work has ended.
    private async Task<PatchOrder?> RenewPlan(
        CampaignOrder campaign, CampaignWork work, PatchOrder approved, Target target, ClusterPicture picture, DateTimeOffset now)
    {
        var id = work.Job.Derive("check");
        if (await grains.GetGrain<IOperationGrain>(id.Value).Get() is not { } check)
        {
            var asked = approved with { Mode = PatchMode.DryRun, Plan = null, Campaign = null };
            var entry = await grains.PreparePatch(settings, id, target, asked, now);

            // Not with Queue, which would call this rolling update's own grain.
            Take(work, entry.IsRefused ? entry.Refusal : (await grains.NodeOf(entry.Value.Operation).Enqueue(entry.Value)).Refusal);
            return null;
        }

        if (!check.Status.IsFinal())
        {
            return null;
        }

        var pinned = approved.HeldTo(id, check, target.Id);
        if (pinned.IsRefused)
        {
            Take(work, check.Failure ?? pinned.Refusal);
            return null;
        }

        var plan = await grains.GetGrain<IOperationGrain>(approved.Plan!.Operation.Value).Get();
        if (NewerVersions.FindExcess(campaign, work.Via, plan!.Findings!, check.Findings!, picture.Find(work.Via)) is { } excess)
        {
            refused[work.Job] = new(false, excess) { ChangedNothing = true, IsUnapproved = true };
            return null;
        }

        return pinned.Value;
    }

    private async Task<IReadOnlyList<OperationRecord>> ListInstallations(AgentId? node)
    {
        const int Recent = 20;
        var query = new OperationQuery(OperationKind.Patch, 0, Recent) { Target = $"{node}", Mode = PatchMode.Apply };
        return node is null ? [] : (await grains.GetGrain<IOperationsGrain>(0).List(query)).Operations;
    }

    private async Task PatchGuests(CampaignState campaign, CampaignWork work, DateTimeOffset now)
    {
        if (guestAgents?.Work != work.Job)
        {
            guestAgents = (work.Job, new(grains, clock));
        }

        var retries = guestAgents.Value.Retries;
        if (retries.IsWaiting)
        {
            return;
        }

        var view = await grains.ReadCluster(cluster, ClusterScope.All);
        var node = view?.Nodes.FirstOrDefault(one => one.Name == work.Via);
        var selected = (node?.Guests ?? []).Where(guest => GuestPatches.IsMeant(campaign.Order!, guest));
        if (retries.Start(selected.Select(guest => new Target(cluster, view!.Name, node!, guest))))
        {
            return;
        }

        if (GuestPatches.Of(campaign.Order!, node) is not { } own
            || await new CampaignGroups(cluster, grains).WithEarlier(own, campaign, view!) is not { } guests)
        {
            return;
        }

        var forecast = await new CampaignGroups(cluster, grains).Forecast(campaign.Order!);
        guests = [.. guests.Select(forecast.Of)];
        if (guests.All(guest => guest.Target is null))
        {
            // nothing to do is done; after a restart it is found out anew
            refused[work.Job] = new(true, GuestPatches.LeftOut(guests.Select(GuestPatches.WhyNot)));
            return;
        }

        BatchTarget[] targets = [.. await Task.WhenAll(guests.Select(guest => Target(guest, now)))];

        await grains.GetGrain<IBatchGrain>(work.Job.Value).Start(new()
        {
            Id = work.Job,
            Order = CampaignJobs.Patch(campaign),
            CreatedAt = clock.GetUtcNow(),
            Targets = targets,
        });
    }

    // An agent inside a VM is a machine of its own, elsewhere in the fleet.
    private async Task<BatchTarget> Target(GuestPatch guest, DateTimeOffset now)
    {
        var operation = JobId.Parse(Ulid.NewUlid(now).ToString());
        return guest.Target is null ? new(operation, GuestIds.Of(cluster, guest.Type, guest.Vmid), cluster, guest.Vmid, null,
            BatchStep.Refused, new(LeftOut, GuestPatches.WhyNot(guest)))
            : guest.Target == GuestIds.Of(cluster, guest.Type, guest.Vmid)
            ? new(operation, guest.Target, cluster, guest.Vmid, null, BatchStep.Waiting, null)
            : await grains.Find(guest.Target!, ClusterScope.All) is [var machine]
                ? TargetInVm(operation, guest, machine)
                : new(operation, guest.Target!, null, null, null, BatchStep.Refused, new("not-found", $"The agent inside VM {guest.Vmid} is not known any more."));
    }

    private static BatchTarget TargetInVm(JobId operation, GuestPatch guest, Target machine)
    {
        if (FollowUpProbes.WatchOf(machine)?.LeftAlone("It") is { } worse)
        {
            var leftOut = new Refusal(LeftOut, GuestPatches.WhyNot(guest with { Reason = worse.Message }));
            return new(operation, guest.Target!, machine.Cluster, null, machine.Node.Name, BatchStep.Refused, leftOut);
        }

        return new(operation, guest.Target!, machine.Cluster, null, machine.Node.Name, BatchStep.Waiting, null);
    }

    private void Take(CampaignWork work, Refusal? refusal)
    {
        // A full outbox empties.
        if (refusal is { Code: not "outbox-full" })
        {
            refused[work.Job] = new(false, refusal.Message) { ChangedNothing = true };
        }
    }

    private async Task<WorkEnd?> Of(BatchProgress batch)
    {
        var leftOut = batch.Batch.Targets.Where(target => target.Refusal?.Code is LeftOut).ToArray();
        var ends = await Task.WhenAll(batch.Batch.Targets.Except(leftOut).Select(EndOf));
        FailedGuest[] guests = [.. ends.Where(end => !end.Outcome.IsInstalled()).Select(end => end.Failure!)];
        if (guests is [])
        {
            // The guests move next, and most local disks don't move with the snapshot that stays until the second round of probes.
            if (ends.Any(end => end.Outcome is UpdateOutcome.Watching))
            {
                return null;
            }

            // A fix that a guest can't get has its own alert. It is no reason to keep the fixes of its host back.
            var notes = ends.Where(end => end.Outcome is UpdateOutcome.Incomplete).Take(5).Select(end => end.Failure!.Reason)
                .Append(GuestPatches.LeftOut(leftOut.Select(target => target.Refusal!.Message))).OfType<string>().ToArray();
            return new(true, notes is [] ? null : string.Join(' ', notes));
        }

        var isLate = guests.All(guest => guest.Code is JobCode.TooLate);
        var causes = guests.Take(5).Select(guest => guest.Reason);
        return new(false, $"{guests.Length} of {ends.Length} guests failed. {string.Join(' ', causes)}")
        {
            NeverRan = isLate,
            TooLate = isLate,
            Guests = guests,
        };
    }

    private async Task<(UpdateOutcome Outcome, FailedGuest? Failure)> EndOf(BatchTarget target)
    {
        var operation = await grains.GetGrain<IOperationGrain>(target.Operation.Value).Get();
        if (operation is null)
        {
            var found = await grains.Find(target.AgentId, ClusterScope.All);
            var name = found is [var known] ? known.Guest?.Name ?? known.Node.Name.Value : target.AgentId;
            var refusal = target.Refusal ?? new("cancelled", "Its update was cancelled.");
            return (UpdateOutcome.Failed, new(target.AgentId, name, refusal.Code, $"{name}: {refusal.Message}", null));
        }

        var ledger = await grains.ReadLedger(operation);
        var outcome = UpdateLedger.OutcomeOf(operation, ledger);
        if (operation.Failure is { } failure && outcome == UpdateLedger.OutcomeAtEnd(operation))
        {
            return (outcome, Failed(target.Refusal?.Code ?? failure.Code, $"{FailureAdvice.For(failure).Cause}."));
        }

        return outcome switch
        {
            UpdateOutcome.Unhealthy => (outcome, Failed(JobCode.ProbeFailed, $"failed its health checks after its update. {ledger.Watch?.Problem}")),
            UpdateOutcome.RolledBack => (outcome, Failed(JobCode.RolledBack, "was rolled back after its update.")),
            _ when outcome.IsInstalled() => (outcome, null),
            _ => (outcome, Failed("cancelled", "has not finished its update.")),
        };

        FailedGuest Failed(string code, string cause) =>
            new(target.AgentId, operation.Name, code, $"{operation.Name} {cause}", operation.Id);
    }

    private IOperationGrain Operation(CampaignWork work) => grains.GetGrain<IOperationGrain>(work.Job.Value);

    private Task<bool> HasConflict(WorkType type, CampaignState campaign, CampaignWork work) =>
        grains.HasConflictInCluster(type, new(cluster, work.Via), work.Job, campaign, clock);
}
