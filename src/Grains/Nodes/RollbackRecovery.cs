using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Recreates the holds and results of rollbacks that an agent remembers and the server has lost, as after a restore.</summary>
internal sealed partial class RollbackRecovery(
    NodeStore store,
    InventoryStore inventory,
    BadUpdateHolds badUpdateHolds,
    JobResultRecorder results,
    IGrainFactory grains,
    TimeProvider clock,
    ILogger logger)
{
    private NodeKey Key => store.Key;

    public async Task RecoverAll(AgentId agent, IReadOnlyList<RollbackSeen> rollbacks)
    {
        if (rollbacks is [])
        {
            return;
        }

        var known = grains.GetGrain<IKnownRollbacksGrain>(Key.ToString());
        var knownJobs = (await known.Get()).Jobs;
        foreach (var rollback in rollbacks.ExceptBy(knownJobs, rollback => rollback.Job))
        {
            var operation = await grains.GetOperation(rollback.Job).Get();
            if (RememberedRollbacks.WasReported(operation, store.FindJob(rollback.Job)) || await TryRecover(agent, rollback))
            {
                await known.Add(rollback.Job);
            }
        }
    }

    // A rollback that is refused now comes again with the agent's next report.
    private async Task<bool> TryRecover(AgentId agent, RollbackSeen rollback)
    {
        AgentId? agentInside = null;
        if (rollback.Undone?.Inside is { } inside)
        {
            if (!await MayReportFor(inside.Machine))
            {
                LogNotRecovered(logger, Key.Node, rollback.Job, $"machine {inside.Machine} is not known as a VM of its cluster");
                return false;
            }

            var members = (await grains.GetCluster(inside.Machine).Stored()).Nodes;
            agentInside = members.FirstOrDefault(member => member.Node == inside.Node)?.Agent;
        }

        var holds = await grains.GetHolds().All();
        var createdBy = $"agent {agent}";
        if (holds.Count(hold => hold.CreatedBy == createdBy) >= RememberedRollbacks.MostHolds)
        {
            LogNotRecovered(logger, Key.Node, rollback.Job, "too many holds of this agent are in place");
            return false;
        }

        var operation = RememberedRollbacks.OperationOf(rollback, Key, agent, inventory.Latest.Report?.Guests ?? [], clock.GetUtcNow());
        await badUpdateHolds.Hold(RememberedRollbacks.HoldOf(rollback, operation, agentInside), operation, rollback.RestoredAs);
        if (RememberedRollbacks.FindReplacedHold(rollback, operation, holds) is { } replaced)
        {
            await grains.GetHolds().Remove(replaced.Id);
        }

        await EndInterruptedUpdate(rollback);

        // This comes last, because a stored result marks the rollback as recovered. An agent never ends a task that it doesn't own.
        var task = grains.GetOperation(rollback.Job);
        if (RememberedRollbacks.CreateReport(rollback) is { } report && (await task.Get() ?? operation).RequestedBy == createdBy)
        {
            await task.Open(operation);
            await task.Report(report);
        }

        LogRecovered(logger, Key.Node, rollback.Job, operation.Name);
        return true;
    }

    // A host may only report for machines in its cluster's VMs. A machine that was approved after the backup is not in the fleet yet.
    private async Task<bool> MayReportFor(ClusterId machine)
    {
        if (Key.Cluster.IsMachine)
        {
            return false;
        }

        var fleet = await grains.GetGrain<IFleetGrain>(0).Clusters();
        return !fleet.Contains(machine) || (await grains.Links().WithRelated([Key.Cluster])).Contains(machine);
    }

    // The server's own snapshot is from the middle of that update, so the update looks as if it were still running.
    private async Task EndInterruptedUpdate(RollbackSeen rollback)
    {
        if (rollback.Result?.Update is not { } update || store.FindJob(update) is not { } unfinished)
        {
            return;
        }

        if (RememberedRollbacks.Installs(unfinished) && unfinished.Job.Target == rollback.Vmid)
        {
            await results.Record(unfinished, RememberedRollbacks.CreateReportOfUpdate(update));
        }
    }

    [LoggerMessage(2821, LogLevel.Warning, "Node {Node}: the server had lost task {Job} of {Guest}; what it undid is held again",
        EventName = "RollbackLearned")]
    private static partial void LogRecovered(ILogger logger, NodeName node, JobId job, string guest);

    [LoggerMessage(2822, LogLevel.Error, "Node {Node}: what task {Job} undid is not held: {Reason}", EventName = "RollbackNotLearned")]
    private static partial void LogNotRecovered(ILogger logger, NodeName node, JobId job, string reason);
}
