using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// Queues and cancels the jobs around the update of a VM that has its own agent. The VM's node calls its host's node in its own turn,
/// which can't deadlock because no host calls a VM's node.
/// </summary>
internal sealed class VmUpdateSteps(
    NodeStore store, AgentConnection connection, DispatchTimer retry, IGrainFactory grains, TimeProvider clock)
{
    /// <summary>Queues a job for the host, or a health check for the VM, unless it exists. Returns its current state.</summary>
    public async Task<OperationRecord> EnsureStep(OutboxEntry step)
    {
        if (await grains.GetOperation(step.Job.Id).Get() is { } known)
        {
            if (!known.Status.IsFinal() && step.Job.StartBy < clock.GetUtcNow())
            {
                await grains.NodeOf(known).EndOverdue();
            }

            return known;
        }

        if (step.Job is Diagnose)
        {
            await store.Save(NodeMachine.Enqueue(store.State, step).Value ?? store.State);
            await grains.GetOperation(step.Job.Id).Open(step.Operation);
        }
        else if ((await grains.Queue(step)).Refusal is { } refusal)
        {
            return step.Operation with { Status = OperationStatus.Failed, Failure = refusal };
        }

        return step.Operation;
    }

    /// <summary>Queues the preparation or conclusion of an update in the VM, unless it exists. Returns its current state.</summary>
    public async Task<OperationRecord> EnsurePart(OutboxEntry part, OutboxEntry update)
    {
        if (await grains.GetOperation(part.Job.Id).Get() is { } known)
        {
            return known;
        }

        await store.Save(VmParts.Enqueue(store.State, part, update));
        await grains.GetOperation(part.Job.Id).Open(part.Operation);
        return part.Operation;
    }

    /// <summary>Cancels the host's snapshot or backup for an update that was cancelled before it had one.</summary>
    public async Task CancelRestorePoint(OutboxEntry update, DateTimeOffset now)
    {
        if (update is { CancelRequested: true, Vm: { Saved: null } vm })
        {
            var save = vm.Save(update, now).Operation;
            await grains.NodeOf(save).Cancel(save.Id);
        }
    }

    /// <summary>Defers the end of an update while the owner's command after the update has still to run. True if it is deferred.</summary>
    public async Task<bool> TryDeferEnd(OutboxEntry update, JobReport end)
    {
        // An agent that was replaced will never run the command.
        var isAgentReplaced = update.Agent is not null && update.Agent != store.State.Agent;
        if (update.Vm is not { IsPreparing: true } vm || !end.Outcome.IsFinal() || isAgentReplaced)
        {
            return false;
        }

        if (vm.Ending is not null)
        {
            return true;
        }

        retry.Schedule();
        var preparation = UpdatePart.PreparationOf(update.Job.Id);
        if (store.FindJob(preparation) is not null)
        {
            await store.Save(NodeMachine.Cancel(store.State, preparation));
            await grains.GetOperation(preparation).Cancel();
            await connection.SendCancellations();
        }

        if (!VmParts.OwesCommand(update, end))
        {
            return false;
        }

        await CancelRestorePoint(update, clock.GetUtcNow());
        await store.SaveJob(update with { Vm = vm.Await(end) });
        return true;
    }
}
