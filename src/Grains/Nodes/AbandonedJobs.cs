using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Ends the jobs for which no agent will report a result.</summary>
internal sealed class AbandonedJobs(
    NodeStore store,
    AgentConnection connection,
    JobResultRecorder results,
    DispatchTimer retry,
    IGrainFactory grains,
    TimeProvider clock,
    ILogger logger)
{
    /// <summary>Ends the jobs that were cancelled or have expired before they were sent.</summary>
    public async Task EndCancelled()
    {
        await store.Save(NodeMachine.Expire(store.State, clock.GetUtcNow()));
        foreach (var entry in NodeMachine.CancelledUnsent(store.State).ToArray())
        {
            try
            {
                await results.Record(entry, NodeMachine.EndOfUnsent(entry, clock.GetUtcNow()));
            }
            catch (Exception failure)
            {
                // This job is never sent, so it can wait for the retry, but the others must not.
                NodeLog.NotEnded(logger, store.Key, entry.Job.Id, failure);
                retry.Schedule();
            }
        }
    }

    /// <inheritdoc cref="INodeGrain.EndOverdue"/>
    public async Task EndOverdue()
    {
        if (connection.Online is null)
        {
            await store.Save(HeldReboots.ExpireBehindProbes(store.State, clock.GetUtcNow()));
        }

        await EndCancelled(); // This includes jobs that expired while the agent was offline.
        foreach (var (entry, waited) in NodeMachine.Overdue(store.State, connection.Online is not null, clock.GetUtcNow()).ToArray())
        {
            if (await grains.GetOperation(entry.Job.Id).GiveUp(waited))
            {
                NodeLog.GivenUp(logger, store.Key, entry.Job.Id, waited);
            }
        }
    }

    /// <summary>Ends the jobs of an agent that was revoked or replaced.</summary>
    public async Task EndOrphans()
    {
        foreach (var orphan in NodeMachine.Orphans(store.State).ToArray())
        {
            var taken = await results.Record(orphan, NodeMachine.EndOf(orphan));

            // The hub passes only agents' reports on to the cluster. This is not awaited, so that a slow cluster delays no job.
            grains.GetCluster(store.Key.Cluster).RecordUpdates(taken).Ignore();
        }
    }

    /// <summary>Cancels and ends the matching jobs that no agent has yet.</summary>
    public async Task EndUnsent(Func<Job, bool> matches, string reason)
    {
        var unsent = store.State.Outbox.Where(entry => entry.Agent is null && matches(entry.Job)).ToArray();
        await store.Save(unsent.Aggregate(store.State, (node, entry) => NodeMachine.Cancel(node, entry.Job.Id)));
        foreach (var entry in unsent)
        {
            await results.Record(entry, new(entry.Job.Id, JobOutcome.Cancelled, reason));
        }
    }
}
