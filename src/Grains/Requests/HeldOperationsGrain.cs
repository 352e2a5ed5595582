using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Requests;

/// <summary>
/// The second line, in which single operations waited for their groups in data format 2. It is kept to hand over what an installation
/// has stored there, and what API processes of that release still bring. There is one, key 0.
/// </summary>
[GrainInterfaceType("held-operations")]
public interface IHeldOperationsGrain : IGrainWithIntegerKey
{
    /// <summary>Makes a batch of one of an operation. Idempotent.</summary>
    [Alias("Add")]
    Task<Outcome<OperationRecord>> Add(OutboxEntry entry);

    /// <inheritdoc cref="IBatchGrain.CancelAlone"/>
    [Alias("Cancel")]
    Task<OperationRecord?> Cancel(JobId id);

    /// <summary>Makes a batch of one of each stored operation, and empties itself.</summary>
    [Alias("Resume")]
    Task Resume();
}

/// <summary>What data format 2 has stored in that line.</summary>
public sealed record HeldOperations
{
    /// <summary>Operations that wait for their turn, oldest first.</summary>
    public IReadOnlyList<HeldOperation> Waiting { get; init; } = [];

    /// <summary>Operations that are with their hosts.</summary>
    public IReadOnlyList<Ticket> Started { get; init; } = [];
}

/// <summary>An operation that waits there.</summary>
/// <param name="Job">Its job, with the holds of the day of its request.</param>
/// <param name="Operation">The operation.</param>
/// <param name="LastOutcome">Always null.</param>
/// <param name="Agent">Always null.</param>
/// <param name="Groups">Its machine's groups.</param>
public sealed record HeldOperation(Job Job, OperationRecord Operation, JobOutcome? LastOutcome, AgentId? Agent, IReadOnlyList<string> Groups);

[GrainType("held-operations")]
internal sealed class HeldOperationsGrain([PersistentState("held")] IPersistentState<HeldOperations> stored) : Grain, IHeldOperationsGrain
{
    private const string Owner = "single";

    public async Task<Outcome<OperationRecord>> Add(OutboxEntry entry)
    {
        if (await GrainFactory.Find(entry.Operation.Target, ClusterScope.All) is not [var target])
        {
            return new Refusal("not-found", $"There is no host or guest '{entry.Operation.Target}' any more.");
        }

        await HandOver(entry, await GrainFactory.GroupsOf(await GrainFactory.ReadGroups(), target));
        return entry.Operation;
    }

    public async Task<OperationRecord?> Cancel(JobId id)
    {
        await HandOverWaiting();
        return await GrainFactory.GetGrain<IBatchGrain>(id.Value).CancelAlone();
    }

    public async Task Resume()
    {
        if (!stored.RecordExists)
        {
            return;
        }

        await HandOverWaiting();

        // What is with its host keeps its room in the line until it has ended.
        var unended = new List<Ticket>();
        foreach (var ticket in stored.State.Started)
        {
            if (await GrainFactory.GetGrain<IOperationGrain>(ticket.Id.Value).Get() is { CompletedAt: null })
            {
                unended.Add(ticket);
            }
        }

        await GrainFactory.GetGrain<IGroupsGrain>(0).Admit(Owner, [.. unended], down: []);
        if (unended is [])
        {
            await stored.ClearStateAsync();
        }
    }

    private async Task HandOverWaiting()
    {
        if (stored.State.Waiting is [])
        {
            return;
        }

        foreach (var held in stored.State.Waiting)
        {
            await HandOver(new(held.Job, held.Operation, null, null), held.Groups);
        }

        await stored.Replace(stored.State with { Waiting = [] }, this);
    }

    private Task HandOver(OutboxEntry entry, IReadOnlyList<string> groups) =>
        GrainFactory.GetGrain<IBatchGrain>(entry.Job.Id.Value).Start(BatchMachine.OfOne(entry.Operation, OrderOf(entry), groups));

    // The request itself was not kept. The holds and the protection of its day stay, and today's are added.
    private static PatchOrder OrderOf(OutboxEntry entry)
    {
        if (entry.Job is not PatchJob job)
        {
            return BatchMachine.OrderOf(entry);
        }

        var operation = entry.Operation;
        return new(operation, job.Mode, job.Exclusions, operation.RequestedBy)
        {
            TimeoutSeconds = job.TimeoutSeconds,
            WaitSeconds = (job as PatchGuest)?.WaitSeconds ?? (job as PatchVm)?.WaitSeconds ?? PatchOrder.UsualWaitSeconds,
            Plan = operation.Plan is { } plan ? new(plan, job.Plan!) : null,
        };
    }
}
