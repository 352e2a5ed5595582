using NannyOrleans.Api.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo.FeatureLevels;

namespace NannyOrleans.Api.Patches;

/// <summary>Starts one operation on one target, as a person asks for it.</summary>
internal static class PatchStart
{
    /// <summary>
    /// Queues a patch at the agent that carries it out, for a VM with an agent of its own that one. When this throws, it may be queued or
    /// not. The same id again starts no second one.
    /// </summary>
    /// <returns>The operation, or why there is none.</returns>
    internal static async Task<Outcome<OperationRecord>> Start(
        this IGrainFactory grains, PatchSettings settings, DependencyCache dependencies, OperationLog log, JobId id, PatchRequest request,
        Target target, string requestedBy, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        var run = request.DryRun is { } asked ? await grains.GetGrain<IOperationGrain>(asked.Value).Get() : null;
        var plan = request.DryRun is { } named ? PinnedPlan.Of(named, run, target.Id) : null;
        if (plan is { IsRefused: true })
        {
            return plan.Refusal;
        }

        var order = request.Order(requestedBy, run, plan?.Value);
        if (run is not null && order.Work.IsOfRelease() != run.Work.IsOfRelease())
        {
            return PinnedPlan.OfAnotherSource(run.Id);
        }

        if (await grains.RefusedByOlderRelease(order) is { } tooNew)
        {
            return tooNew;
        }

        if (target.Guest is { } vm && GuestAgents.NeedsRetry(vm))
        {
            await new GuestAgentRetries(grains, clock).Retry(target);
            target = await grains.Find(target.Id, ClusterScope.All) is [var refreshed] ? refreshed : target;
        }

        var entry = await grains.PreparePatch(settings, id, target, order, now);
        if (entry.IsRefused)
        {
            return entry.Refusal;
        }

        return await log.Start(entry.Value.Operation, () => grains.QueueInTurn(entry.Value, order, target, dependencies));
    }

    /// <summary>Refuses an order while a silo that could get it wrong has not been upgraded; null otherwise.</summary>
    internal static async Task<Refusal?> RefusedByOlderRelease(this IGrainFactory grains, PatchOrder order) =>
        StoredWork.NewerThanOlderSilo(order) is { } what
            ? await grains.RefusedByOlderRelease(what)
            : await grains.RefusedByOlderRelease(order.Protection);

    /// <summary>An operation's id, made now.</summary>
    internal static JobId NewId(DateTimeOffset now) => JobId.Parse(Ulid.NewUlid(now).ToString());
}
