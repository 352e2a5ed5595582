using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Nodes;

// What was undone stays undone: no update goes out before the rollbacks of its guest are known, nor without their holds.
internal sealed partial class NodeGrain
{
    private const string AwaitsReport = "the list of rollbacks from the agent of";

    // Stored data can also go back without the command restore, with the server's own guest or database. Every activation is new then,
    // and every agent connects anew.
    private bool hasHeardRollbacks;
    private bool awaitsRollbacks;

    // Jobs at the agent that the server does not know: it has lost them, and they may end in a rollback.
    private UnsettledJob[] lostJobs = [];

    // A restore ends all activations, so this never becomes false again.
    private bool isRestoreOver;

    public async Task<Refusal?> RecordRollbacks(AgentId agent, RollbackReport report)
    {
        if (NodeMachine.Speaks(stored.State, agent) is { } refusal)
        {
            return refusal;
        }

        await LearnAll(agent, report.Rollbacks);
        lostJobs = [.. report.Unsettled.Where(job => NodeMachine.Find(stored.State, job.Job) is null)];
        if (lostJobs is [] && !isRestoreOver)
        {
            await GrainFactory.LastRestore().Hear(Key.ToString());
        }

        hasHeardRollbacks = true;
        awaitsRollbacks = false;
        if (stored.State.Outbox.Any(entry => RememberedRollbacks.Installs(entry) && session?.Sent.Contains(entry.Job.Id) is false))
        {
            await SendDue();
            await TellCancelled();
        }

        return null;
    }

    // Nobody waits for an agent that remembers no rollbacks.
    private async Task HearOlderAgent(Inventory inventory)
    {
        if (Capability.Has(inventory, Capability.Rollbacks))
        {
            return;
        }

        lostJobs = [];
        if (hasHeardRollbacks)
        {
            return;
        }

        try
        {
            await GrainFactory.LastRestore().Hear(Key.ToString());
            hasHeardRollbacks = true;
        }
        catch (Exception failure)
        {
            LogNotHeard(logger, Key.Node, failure); // the inventory counts all the same, and the next one tries again
        }
    }

    private async Task LearnAll(AgentId agent, IReadOnlyList<RollbackSeen> rollbacks)
    {
        if (rollbacks is [])
        {
            return;
        }

        var known = GrainFactory.GetGrain<IKnownRollbacksGrain>(Key.ToString());
        var jobs = (await known.Get()).Jobs;
        foreach (var rollback in rollbacks.ExceptBy(jobs, rollback => rollback.Job))
        {
            var operation = await Operation(rollback.Job).Get();
            if (RememberedRollbacks.WasReported(operation, NodeMachine.Find(stored.State, rollback.Job)) || await Learn(agent, rollback))
            {
                await known.Add(rollback.Job);
            }
        }
    }

    // False when the agent's word is not taken now; its next report brings the rollback again.
    private async Task<bool> Learn(AgentId agent, RollbackSeen rollback)
    {
        AgentId? agentInside = null;
        if (rollback.Undone?.Inside is { } inside)
        {
            if (!await MayBeInside(inside.Machine))
            {
                LogNotLearned(logger, Key.Node, rollback.Job, $"machine {inside.Machine} is not known as a VM of its cluster");
                return false;
            }

            var members = (await GrainFactory.GetGrain<IClusterGrain>(inside.Machine.Value).Stored()).Nodes;
            agentInside = members.FirstOrDefault(member => member.Node == inside.Node)?.Agent;
        }

        var holds = await GrainFactory.GetGrain<IPackageExceptionsGrain>(0).All();
        var createdBy = $"agent {agent}";
        if (holds.Count(hold => hold.CreatedBy == createdBy) >= RememberedRollbacks.MostHolds)
        {
            LogNotLearned(logger, Key.Node, rollback.Job, "too many holds of this agent are in place");
            return false;
        }

        var operation = RememberedRollbacks.OperationOf(rollback, Key, agent, Latest.Report?.Guests ?? [], clock.GetUtcNow());
        await Hold(RememberedRollbacks.HoldOf(rollback, operation, agentInside), operation, rollback.RestoredAs);
        if (RememberedRollbacks.FindReplacedHold(rollback, operation, holds) is { } replaced)
        {
            await GrainFactory.GetGrain<IPackageExceptionsGrain>(0).Remove(replaced.Id);
        }

        // The server's own snapshot is from the middle of that update, so the update looks as if it were still running.
        if (rollback.Result?.Update is { } update && NodeMachine.Find(stored.State, update) is { } unfinished
            && RememberedRollbacks.Installs(unfinished) && unfinished.Job.Target == rollback.Vmid)
        {
            await Take(unfinished, RememberedRollbacks.CreateReportOfUpdate(update), reporter: null);
        }

        // Last, because a stored result means that nothing is left to learn. An agent never ends a task that it doesn't own.
        if (RememberedRollbacks.CreateReport(rollback) is { } report
            && (await Operation(rollback.Job).Get() ?? operation).RequestedBy == createdBy)
        {
            await Operation(rollback.Job).Open(operation);
            await Operation(rollback.Job).Report(report);
        }

        LogLearned(logger, Key.Node, rollback.Job, operation.Name);
        return true;
    }

    // A host speaks for no machine but those in its cluster's VMs. One that was approved after the backup is not in the fleet yet.
    private async Task<bool> MayBeInside(ClusterId machine)
    {
        if (Key.Cluster.IsMachine)
        {
            return false;
        }

        var fleet = await GrainFactory.GetGrain<IFleetGrain>(0).Clusters();
        return !fleet.Contains(machine) || (await GrainFactory.Links().WithRelated([Key.Cluster])).Contains(machine);
    }

    /// <summary>The entry as it may go out now, with the holds of all rollbacks until this moment; null while it has to wait.</summary>
    private async Task<OutboxEntry?> Cleared(OutboxEntry entry)
    {
        if (!RememberedRollbacks.Installs(entry))
        {
            return entry;
        }

        if (await WaitsForRollbacks(entry))
        {
            return null;
        }

        var cleared = RememberedRollbacks.WithHoldsOfNow(entry, await settings.Holds(ExceptionTarget.Of(entry.Operation)));

        // An agent that has answered goes by its journal, unless a rollback of its own machine has erased that.
        if (!ReferenceEquals(cleared, entry) && entry.LastOutcome is null)
        {
            await stored.Replace(NodeMachine.Replace(stored.State, cleared), this);
        }

        return cleared;
    }

    /// <summary>The same for an entry that is not queued yet. What can't be read now is read at its turn.</summary>
    private async Task<OutboxEntry?> ClearedAtOnce(OutboxEntry entry)
    {
        if (!RememberedRollbacks.Installs(entry))
        {
            return entry;
        }

        try
        {
            if (await AwaitedRollbacks(entry) is not null)
            {
                return null;
            }

            return RememberedRollbacks.WithHoldsOfNow(entry, await settings.Holds(ExceptionTarget.Of(entry.Operation)));
        }
        catch (Exception failure)
        {
            Log.NotSent(logger, this.GetPrimaryKeyString(), entry.Job.Id, failure);
            return null;
        }
    }

    /// <summary>True while an update has to wait for rollbacks. Its operation says so, and it is tried again soon.</summary>
    private async Task<bool> WaitsForRollbacks(OutboxEntry entry)
    {
        if (!RememberedRollbacks.Installs(entry) || await AwaitedRollbacks(entry) is not { } awaited)
        {
            return false;
        }

        SendSoon();
        if (entry.LastOutcome is null)
        {
            await Take(entry, new(entry.Job.Id, JobOutcome.Accepted, awaited), reporter: null);
        }

        return true;
    }

    private async Task<string?> AwaitedRollbacks(OutboxEntry update)
    {
        if (awaitsRollbacks && Capability.Has(Latest.Report, Capability.Rollbacks))
        {
            return $"{AwaitsReport} {Key.Node}";
        }

        if (lostJobs.FirstOrDefault(job => job.Vmid == update.Job.Target) is { } lost)
        {
            return $"the end of task {lost.Job}, which its agent still has";
        }

        ClusterId[] related = Key.Cluster.IsMachine ? await GrainFactory.Links().WithRelated([Key.Cluster]) : [Key.Cluster];
        return await AwaitedAfterRestore(related) ?? await RollbackAround(update, related);
    }

    private async Task<string?> AwaitedAfterRestore(ClusterId[] related)
    {
        if (isRestoreOver)
        {
            return null;
        }

        var restore = await GrainFactory.LastRestore().Get();
        var hosts = new List<NodeKey>();
        foreach (var cluster in related.Where(cluster => restore.Backup is not null && !cluster.IsMachine))
        {
            var members = (await GrainFactory.GetGrain<IClusterGrain>(cluster.Value).Stored()).Nodes;
            hosts.AddRange(members.Where(member => member.Agent is not null).Select(member => new NodeKey(cluster, member.Node)));
        }

        var awaited = restore.Awaited(Key, hosts, clock.GetUtcNow());
        if (awaited is [])
        {
            isRestoreOver = restore.Backup is null || !Key.Cluster.IsMachine; // the VM around a machine may become known later
            return null;
        }

        return $"{AwaitsReport} {string.Join(", ", awaited.Select(node => node.Node))}, since the server was restored from a backup";
    }

    // A VM and the machine inside it have an outbox each. Its agent is back before the host has reported the rollback.
    private async Task<string?> RollbackAround(OutboxEntry update, ClusterId[] related)
    {
        if (related is [_] || await GrainFactory.FindIn(related, update.Operation.Target) is not [{ Machine.Vm: { } vm }])
        {
            return null;
        }

        var unended = await GrainFactory.GetGrain<IOperationsGrain>(0).List(new(OperationKind.Rollback, 0, 1)
        {
            Target = vm.Guest,
            Statuses = [OperationStatus.Pending, OperationStatus.Running],
        });
        return unended.Operations is [var rollback] ? $"the end of rollback {rollback.Id}" : null;
    }

    [LoggerMessage(2821, LogLevel.Warning, "Node {Node}: the server had lost task {Job} of {Guest}; what it undid is held again",
        EventName = "RollbackLearned")]
    private static partial void LogLearned(ILogger logger, NodeName node, JobId job, string guest);

    [LoggerMessage(2822, LogLevel.Error, "Node {Node}: what task {Job} undid is not held: {Reason}", EventName = "RollbackNotLearned")]
    private static partial void LogNotLearned(ILogger logger, NodeName node, JobId job, string reason);

    [LoggerMessage(2823, LogLevel.Warning, "Node {Node}: it could not be noted that its agent has reported", EventName = "AgentNotHeard")]
    private static partial void LogNotHeard(ILogger logger, NodeName node, Exception failure);
}
