using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Nodes;

// Updates that are not known to be good yet: what follows from a later look, and a person's acceptance.
internal sealed partial class NodeGrain
{
    public async Task<TakenReport> Accept(OutboxEntry acceptance)
    {
        // The hold of an undone update stays: its machine is well only without those versions.
        var update = acceptance.Operation.Follows!.Value;
        var isUndone = await Operation(update).Get() is { } task && (task.Evidence is { RolledBack: true } || task.HasUndoneProject());
        if (!isUndone && UpdateLedger.LastGoodBefore(await LedgerOf(acceptance.Operation)) == update)
        {
            await GrainFactory.GetGrain<IPackageExceptionsGrain>(0).Remove(ExceptionId.Parse(update.Value));
        }

        return await Take(acceptance, new(acceptance.Job.Id, JobOutcome.Succeeded, null), reporter: null);
    }

    // Read when the job is sent: the update before it may have ended a moment ago, and the cluster's copy is not that quick.
    private async Task<Job> WithWatch(OutboxEntry entry)
    {
        var job = await WithBatch(entry);
        if (job is RebootGuest || (job is RebootHost && Key.Cluster.IsMachine))
        {
            return job with { Protection = await ProbesOfRestart(entry.Operation) };
        }

        if (job.Protection?.Look is { IsAfterRestart: true })
        {
            return await WithProbesBefore(entry);
        }

        // An older agent would count all probes.
        if (job is PatchJob { Protection: null, RestartServices: not null } && Capability.Has(Latest.Report, Capability.ServiceRestarts)
            && await ProbesOfRestart(entry.Operation) is { } ofRestart)
        {
            return job with { Protection = ProtectionScopes.OfRestartedServices(ofRestart) };
        }

        if (job is not PatchJob { Protection: { } order, Target: { } vmid } || (await Guest(vmid).Get()).Updates.Watch is null)
        {
            return job;
        }

        return job with { Protection = order with { KeepsEarlier = true } };
    }

    // For each job that may reuse the backup of its run, or removes the snapshots before that of its update.
    private async Task<Job> WithBatch(OutboxEntry entry)
    {
        const int MostTasks = 100;
        var job = entry.Job;
        if (job is not { Target: not null, Protection: { } order } || !order.Policy.Saves())
        {
            return job;
        }

        var update = job switch
        {
            PatchJob => entry.Operation,
            ProtectGuest save => await Operation(save.Update).Get(),
            LookAgain look => await Operation(look.Update).Get(),
            PruneSnapshots prune => await Operation(prune.Update).Get(),
            SettleSnapshots settle => await Operation(settle.Update).Get(),
            _ => null,
        };
        if (update is not { Batch: { } batch, Campaign: null })
        {
            return job;
        }

        var query = new OperationQuery(OperationKind.Patch, 0, MostTasks) { Mode = PatchMode.Apply, Target = update.Target };
        var tasks = await GrainFactory.GetGrain<IOperationsGrain>(0).List(query);
        var ofRun = tasks.Operations.Where(task => task.Batch is { } own && (own == batch || SecondTries.BatchAfter(own) == batch));
        JobId[] updates = [.. ofRun.Select(task => task.Id).Union([update.Id])];
        return updates.Length > 1 ? job with { Protection = order with { SameBatch = updates } } : job;
    }

    private async Task<ProtectionOrder?> ProbesOfRestart(OperationRecord restart)
    {
        if (!Capability.Has(Latest.Report, Capability.Aftercare))
        {
            return null;
        }

        var groups = (await settings.For(ExceptionTarget.Of(restart))).Groups;
        if (await GrainFactory.Find(restart.Target, Sight.All) is not [var target])
        {
            // Whether commands may run in a VM is not known then.
            return restart.Type is GuestType.Qemu ? null : new(new(), restart.RequestedBy);
        }

        return ProtectionScopes.OfRestart(restart, target, groups.Protections, await GrainFactory.GroupsOf(groups.Rules, target));
    }

    private async Task<MachineUpdates> LedgerOf(OperationRecord operation) =>
        operation.Vmid is { } vmid ? (await Guest(vmid).Get()).Updates : Latest.Updates;

    // Before the ledger takes the look: after a crash in between all of this is repeated.
    private async Task AfterFollowUpProbe(OutboxEntry entry, OperationRecord look)
    {
        if (look.Work is not WorkKind.Probe)
        {
            return;
        }

        var updates = await LedgerOf(look);
        if (updates.All.Select(summary => summary.Watch).FirstOrDefault(watch => watch?.Update == look.Follows) is not { } known)
        {
            return;
        }

        var next = WatchLedger.Take(known, look);
        var hasTurnedWorse = !known.IsWorse && next is { IsWorse: true };
        if (hasTurnedWorse && look.Evidence is { InDoubt: false } && await Operation(known.Update).Get() is { } update)
        {
            await Hold(null, Suspects.WithLateFailure(update, look.Evidence.StillFailing), restoredAs: null);
        }

        // A hold that names its versions ends with newer ones. One of all packages would wait for a person whom no alert tells any more.
        var holds = GrainFactory.GetGrain<IPackageExceptionsGrain>(0);
        var id = ExceptionId.Parse(known.Update.Value);
        if (known.IsWorse && next is null
            && (await holds.For(ExceptionTarget.Of(look))).Any(hold => hold.Id == id && hold.Versions is null))
        {
            await holds.Remove(id);
        }

        if (FollowUpProbes.AfterLookInVm(entry, known, next, clock.GetUtcNow()) is { } onHost)
        {
            await Step(onHost);
        }
    }
}
