using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Makes an update wait until all rollbacks of its machine are known, so that it can't reinstall what one has removed.</summary>
internal sealed partial class RollbackGate(
    NodeStore store, InventoryStore inventory, DataWatch data, IGrainFactory grains, TimeProvider clock, ILogger logger)
{
    private const string AwaitedReport = "the list of rollbacks from the agent of";

    // Stored data can go back without our restore command, when the server's own guest or database is rolled back. All activations are
    // new then and all agents reconnect, so each activation waits for one report.
    private bool hasReceivedReport;
    private bool isAwaitingReport;

    // Jobs that the agent still has and the server has lost. They may yet end in a rollback.
    private UnsettledJob[] lostJobs = [];

    // The generation of the data for which all reports have come. A rewind may be found while this activation lives.
    private long? completeGeneration;
    private long? skippedGeneration;

    private NodeKey Key => store.Key;

    /// <summary>Closes the gate for a new session, unless this activation has had the agent's report already.</summary>
    public void ExpectReport() => isAwaitingReport = !hasReceivedReport;

    /// <summary>Opens the gate, except for lost jobs' guests. The report's rollbacks must have their holds by now.</summary>
    public async Task RecordReport(RollbackReport report)
    {
        lostJobs = [.. report.Unsettled.Where(job => store.FindJob(job.Job) is null)];
        if (lostJobs is [])
        {
            await grains.LastRestore().Hear(Key.ToString());
        }

        hasReceivedReport = true;
        isAwaitingReport = false;
    }

    /// <summary>Stops waiting for an agent that is too old to remember rollbacks.</summary>
    public async Task SkipIfUnsupported(Inventory report)
    {
        if (Capability.Has(report, Capability.Rollbacks))
        {
            return;
        }

        lostJobs = [];
        var generation = data.Last?.Generation ?? 0;
        if (hasReceivedReport && skippedGeneration == generation)
        {
            return;
        }

        try
        {
            await grains.LastRestore().Hear(Key.ToString());
            hasReceivedReport = true;
            skippedGeneration = generation;
        }
        catch (Exception failure)
        {
            LogNotRecorded(logger, Key.Node, failure); // The inventory still counts, and the next one retries.
        }
    }

    /// <summary>Describes what an update is waiting for; null if it may be sent.</summary>
    public async Task<string?> FindWaitReason(OutboxEntry update)
    {
        if (isAwaitingReport && Capability.Has(inventory.Latest.Report, Capability.Rollbacks))
        {
            return $"{AwaitedReport} {Key.Node}";
        }

        if (lostJobs.FirstOrDefault(job => job.Vmid == update.Job.Target) is { } lost)
        {
            return $"the end of task {lost.Job}, which its agent still has";
        }

        ClusterId[] related = Key.Cluster.IsMachine ? await grains.Links().WithRelated([Key.Cluster]) : [Key.Cluster];
        return await FindReportsMissingSinceRestore(related) ?? await FindRollbackOfEnclosingVm(update, related);
    }

    private async Task<string?> FindReportsMissingSinceRestore(ClusterId[] related)
    {
        if (completeGeneration == (data.Last?.Generation ?? 0))
        {
            return null;
        }

        var restore = await grains.LastRestore().Get();
        var hosts = new List<NodeKey>();
        foreach (var cluster in related.Where(cluster => restore.Backup is not null && !cluster.IsMachine))
        {
            var members = (await grains.GetCluster(cluster).Stored()).Nodes;
            hosts.AddRange(members.Where(member => member.Agent is not null).Select(member => new NodeKey(cluster, member.Node)));
        }

        var awaited = restore.Awaited(Key, hosts, clock.GetUtcNow());
        if (awaited is [])
        {
            // The VM around a machine may become known later.
            completeGeneration = restore.Backup is null || !Key.Cluster.IsMachine ? restore.Generation() : null;
            return null;
        }

        return $"{AwaitedReport} {string.Join(", ", awaited.Select(node => node.Node))}, since the server was restored from a backup";
    }

    // A VM and the machine inside it have separate outboxes, and the agent inside reconnects before the host reports the rollback.
    private async Task<string?> FindRollbackOfEnclosingVm(OutboxEntry update, ClusterId[] related)
    {
        if (related is [_] || await grains.FindIn(related, update.Operation.Target) is not [{ Machine.Vm: { } vm }])
        {
            return null;
        }

        var unfinished = await grains.GetGrain<IOperationsGrain>(0).List(new(OperationKind.Rollback, 0, 1)
        {
            Target = vm.Guest,
            Statuses = [OperationStatus.Pending, OperationStatus.Running],
        });
        return unfinished.Operations is [var rollback] ? $"the end of rollback {rollback.Id}" : null;
    }

    [LoggerMessage(2823, LogLevel.Warning, "Node {Node}: it could not be noted that its agent has reported", EventName = "AgentNotHeard")]
    private static partial void LogNotRecorded(ILogger logger, NodeName node, Exception failure);
}
