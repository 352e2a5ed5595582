using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Handles requests to queue a job, to cancel one, and to release or refuse a held reboot.</summary>
internal sealed class JobQueue(
    NodeStore store,
    InventoryStore inventory,
    AgentConnection connection,
    ScriptCompatibility scripts,
    JobHolds holds,
    HostRebootChecks rebootChecks,
    JobDispatcher dispatcher,
    JobResultRecorder results,
    NodeOptions options,
    IGrainFactory grains,
    TimeProvider clock)
{
    /// <inheritdoc cref="INodeGrain.Enqueue"/>
    public async Task<Outcome<OperationRecord>> Enqueue(OutboxEntry entry)
    {
        if (JobNeeds.Unmet(entry.Job, store.Key.Node, inventory.Latest.Report) is { } unsupported)
        {
            return unsupported;
        }

        entry = RememberedRollbacks.WithUndone(entry) with { Trace = Traces.Here };
        OutboxEntry? sendable = null;
        if (connection.Online is not null && scripts.CanSendUnchanged(entry))
        {
            sendable = await holds.TryAddToNew(entry);
        }

        entry = sendable ?? entry;
        var outcome = NodeMachine.Enqueue(store.State, entry);
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        // The caller is waiting, so a job that can be sent at once is queued and assigned in one write.
        var queued = await rebootChecks.AddChecks(outcome.Value, entry);
        await store.Save(sendable is null ? queued : AssignAtOnce(queued, entry));

        // The job is sent while its operation is being opened. If opening fails, the caller learns that the outcome is unknown, and the
        // agent's first report or the next renewal opens it.
        var opening = grains.GetOperation(entry.Job.Id).Open(entry.Operation);
        await dispatcher.SendDue(opened: entry.Job.Id, withCurrentHolds: sendable?.Job);
        await opening;

        // Downloads give way to the new job.
        if (NodeMachine.ToCancel(store.State).Any(cancelled => cancelled.Operation.Work is WorkKind.Download))
        {
            await connection.SendCancellations();
        }

        return entry.Operation;
    }

    /// <inheritdoc cref="INodeGrain.Cancel"/>
    public async Task<Outcome<OperationRecord>> Cancel(JobId id)
    {
        await store.Save(NodeMachine.Cancel(store.State, id));
        var operation = grains.GetOperation(id);
        if (store.FindJob(id) is { } entry)
        {
            await operation.Open(entry.Operation);
            if (await operation.Cancel() is { } cancelled && !cancelled.Status.IsFinal())
            {
                await dispatcher.SendDue(); // This ends the job if it was never sent, and starts the next ones.
                await connection.SendCancellations();
                return await operation.Get() ?? cancelled;
            }
        }

        if (await operation.Get() is { } ended)
        {
            return new Refusal("already-ended", $"The task has ended already; it is {ended.Status.ToString().ToLowerInvariant()}.");
        }

        return new Refusal("not-found", "There is no such task on this host.");
    }

    /// <inheritdoc cref="INodeGrain.DecideRestart"/>
    public async Task<OperationRecord?> DecideReboot(JobId job, Refusal? refusal)
    {
        // A reboot can be refused at any time, but it may only start at its turn.
        if (HeldReboots.Find(store.State, job) is not { } held || (refusal is null && !HeldReboots.IsAtItsTurn(store.State, held)))
        {
            return await grains.GetOperation(job).Get();
        }

        if (refusal is null)
        {
            await store.Save(HeldReboots.LetGo(store.State, job, clock.GetUtcNow() + RebootGates.Life));
        }
        else
        {
            await results.RecordRefusal(held, refusal);
        }

        await dispatcher.SendDue();
        return await grains.GetOperation(job).Get();
    }

    // A job whose turn is now was prepared a moment ago and has the latest holds, so its rules need no second read.
    private NodeState AssignAtOnce(NodeState node, OutboxEntry added)
    {
        if (NodeMachine.AtTheirTurn(node, options.GuestJobsAtOnce).Any(entry => ReferenceEquals(entry, added)))
        {
            node = NodeMachine.Replace(node, added with { Asked = null });
        }

        return NodeMachine.Assign(node, options.GuestJobsAtOnce);
    }
}
