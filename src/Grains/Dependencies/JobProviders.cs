using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Dependencies;

/// <summary>Tells the agent about the providers of a job's guest, as they are when the job is sent.</summary>
public sealed class JobProviders(IGrainFactory grains, IOperationHistory history, DependencyCache cache, TimeProvider clock)
{
    /// <summary>Adds the guest's providers to a job with health checks, and what its dependents have against an isolation.</summary>
    public async Task<Job> AddTo(Job job, OperationRecord operation)
    {
        var comparesHealth = job is PatchJob or RebootGuest or RebootHost or LookAgain or Diagnose;
        if (!comparesHealth || operation.IsOfHost || job.Protection is not { } order || order.Look is { IsBeforeRestart: true })
        {
            return job;
        }

        var now = clock.GetUtcNow();
        var guests = await cache.Get(grains, operation.Cluster);
        if (job is PatchJob { Target: not null } && order.Policy.Isolate is true)
        {
            order = order with { IsolationObstacle = guests.FindIsolationObstacle(operation.Target) };
            job = job with { Protection = order };
        }

        var providers = await new ProviderReader(grains, history).Read(guests, operation.Target, now);
        if (providers is [])
        {
            return job;
        }

        var batch = await FindBatch(operation);
        var described = Array.ConvertAll(providers, facts => ProviderStates.Describe(facts, batch, now));
        return job with { Protection = order with { Providers = described } };
    }

    // A second health check belongs to the run of the update that it follows. A repair only waits for providers that are failing now.
    private async Task<JobId?> FindBatch(OperationRecord operation)
    {
        if (operation is { Batch: null, Follows: { } update, Work: not WorkKind.Revert })
        {
            return (await history.Find(update.Value))?.Batch;
        }

        return operation.Batch;
    }
}
