using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// Completes a job's protection order just before it is sent. The previous update may have only just ended, and the cluster's copy of the
/// ledger lags behind.
/// </summary>
internal sealed class JobProtection(
    NodeKey key, InventoryStore inventory, NodeLedgers ledgers, PatchSettings settings, JobProviders providers, IGrainFactory grains)
{
    private const int MaxTasksOfRun = 100;

    public async Task<Job> Complete(OutboxEntry entry)
    {
        var job = await CompleteOrder(entry);
        if (Capability.Has(inventory.Latest.Report, Capability.ClientChecks))
        {
            job = await providers.AddTo(job, entry.Operation);
        }

        if (job.Protection is not { } order)
        {
            return job;
        }

        return job with { Protection = OlderAgents.RemoveUnknownChecks(order, name => Capability.Has(inventory.Latest.Report, name)) };
    }

    /// <summary>A reboot's operation stores no protection, but the ledger needs it to time the second health check.</summary>
    public async Task<OperationRecord> AddToReboot(OperationRecord operation) =>
        operation is { Work: WorkKind.Reboot, Protection: null, Evidence.Watched: [_, ..] }
            ? operation with { Protection = (await CreateRebootOrder(operation))?.Policy }
            : operation;

    private async Task<Job> CompleteOrder(OutboxEntry entry)
    {
        var job = await AddUpdatesOfSameRun(entry);
        var hasChecks = key.Cluster.IsMachine || Capability.Has(inventory.Latest.Report, Capability.NodeUpdates);
        if (job is RebootGuest || (job is RebootHost && hasChecks))
        {
            return job with { Protection = await CreateRebootOrder(entry.Operation) };
        }

        if (job.Protection?.Look is { IsAfterRestart: true } or { IsAfterRun: true })
        {
            return await AddEarlierResults(entry);
        }

        // An older agent would count all health checks, not only those of the restarted services.
        var restartsServices = job is PatchJob { Protection: null, RestartServices: not null }
            && Capability.Has(inventory.Latest.Report, Capability.ServiceRestarts);
        if (restartsServices && await CreateRebootOrder(entry.Operation) is { } rebootOrder)
        {
            return job with { Protection = ProtectionScopes.OfRestartedServices(rebootOrder) };
        }

        if (job is PatchJob { Protection: { } order, Target: { } vmid } && (await ledgers.ReadGuest(vmid)).Watch is not null)
        {
            return job with { Protection = order with { KeepsEarlier = true } };
        }

        return job;
    }

    // The agent needs these to reuse the run's backup, and to keep the run's first snapshot when it removes older ones.
    private async Task<Job> AddUpdatesOfSameRun(OutboxEntry entry)
    {
        var job = entry.Job;
        if (job is not { Target: not null, Protection: { } order } || !order.Policy.Saves())
        {
            return job;
        }

        var update = job switch
        {
            PatchJob => entry.Operation,
            ProtectGuest save => await grains.GetOperation(save.Update).Get(),
            LookAgain look => await grains.GetOperation(look.Update).Get(),
            PruneSnapshots prune => await grains.GetOperation(prune.Update).Get(),
            SettleSnapshots settle => await grains.GetOperation(settle.Update).Get(),
            _ => null,
        };
        if (update is not { Batch: { } batch, Campaign: null })
        {
            return job;
        }

        order = order with { IsNightly = update.IsNightly };
        var query = new OperationQuery(OperationKind.Patch, 0, MaxTasksOfRun) { Mode = PatchMode.Apply, Target = update.Target };
        var tasks = await grains.GetGrain<IOperationsGrain>(0).List(query);
        var ofRun = tasks.Operations.Where(task => task.Batch is { } own && (own == batch || SecondTries.BatchAfter(own) == batch));
        JobId[] updates = [.. ofRun.Select(task => task.Id).Union([update.Id])];
        return job with { Protection = updates.Length > 1 ? order with { SameBatch = updates } : order };
    }

    private async Task<ProtectionOrder?> CreateRebootOrder(OperationRecord restart)
    {
        if (!Capability.Has(inventory.Latest.Report, Capability.Aftercare))
        {
            return null;
        }

        var groups = (await settings.For(ExceptionTarget.Of(restart))).Groups;
        if (await grains.Find(restart.Target, ClusterScope.All) is not [var target])
        {
            // Without the target, it is unknown whether commands may run in a VM.
            return restart.Type is GuestType.Qemu ? null : new(new(), restart.RequestedBy);
        }

        return ProtectionScopes.OfRestart(restart, target, groups.Protections, await grains.GroupsOf(groups.Rules, target));
    }

    private async Task<Job> AddEarlierResults(OutboxEntry after)
    {
        var before = await grains.GetOperation(after.Operation.Follows!.Value).Get();
        return after.Job with { Protection = after.Job.Protection! with { Before = before?.Evidence?.Before } };
    }
}
