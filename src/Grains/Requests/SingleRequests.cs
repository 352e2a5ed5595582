using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Grains.Requests;

/// <summary>Starts and cancels what a person asks of one machine. When a call throws, its work may be queued or not.</summary>
public static class SingleRequests
{
    private const int MostInLine = 1000;

    /// <summary>
    /// Queues an update or restart. On a member of a group with rules it waits in the same line as batches, schedules and campaigns,
    /// and is prepared again at its turn. An update that may isolate its guest also waits there, for the checks of the guest's dependents.
    /// Hosts take their turns in campaigns.
    /// </summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="entry">The work as it would be now.</param>
    /// <param name="order">What was asked for.</param>
    /// <param name="target">The machine, as <see cref="OperationStart.Inside"/> gives it.</param>
    /// <param name="dependencies">Finds the dependents of an updated guest; null for a restart.</param>
    public static async Task<Outcome<OperationRecord>> QueueInTurn(
        this IGrainFactory grains, OutboxEntry entry, PatchOrder order, Target target, DependencyCache? dependencies = null)
    {
        if (!entry.Operation.Work.TakesTurns() || target.IsHost)
        {
            return await grains.Queue(entry);
        }

        // The groups of the VM around a machine hold also for a person who does not see that VM.
        var rules = await grains.ReadGroups();
        if (rules.All is not [] && target.Machine is { Vm: null } && await grains.Find(target.Id, ClusterScope.All) is [var whole])
        {
            target = whole;
        }

        var groups = await grains.GroupsOf(rules, target);
        if (!rules.TakesTurns(groups) && !await grains.MayCutOffDependents(entry.Operation, dependencies))
        {
            return await grains.Queue(entry);
        }

        if ((await grains.GetGrain<IUnfinishedBatchesGrain>(0).All()).Count >= MostInLine)
        {
            return new Refusal(BatchMachine.OutboxFull, $"{MostInLine} requests wait for their turn already. Use a batch.");
        }

        var asked = order with { Protection = entry.Asked?.Protection };
        if (entry.Operation.Work is WorkKind.ReleaseUpgrade)
        {
            asked = asked with { Versions = entry.Operation.Versions }; // the step of today, whenever its turn comes
        }

        await grains.GetGrain<IBatchGrain>(entry.Job.Id.Value).Start(BatchMachine.OfOne(entry.Operation, asked, groups));
        return entry.Operation;
    }

    /// <summary>Ends an operation, wherever it waits or runs, or says why that can't be.</summary>
    public static async Task<Outcome<OperationRecord>> Cancel(this IGrainFactory grains, OperationRecord operation)
    {
        if (operation.Status is OperationStatus.Pending
            && await grains.GetGrain<IBatchGrain>(operation.Id.Value).CancelAlone() is { } cancelled)
        {
            return cancelled;
        }

        return await grains.NodeOf(operation).Cancel(operation.Id);
    }

    private static async Task<bool> MayCutOffDependents(this IGrainFactory grains, OperationRecord update, DependencyCache? dependencies)
    {
        if (dependencies is null || update.Work is not WorkKind.Install || update.Protection?.Isolate is not true)
        {
            return false;
        }

        return DependentChecks.ListAffected(await dependencies.Get(grains, update.Cluster), update.Target, update.Protection).Any();
    }
}
