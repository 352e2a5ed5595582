using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Forwards jobs to the node that their guest has migrated to.</summary>
internal sealed class JobForwarder(NodeStore store, JobResultRecorder results, IGrainFactory grains, ILogger logger)
{
    private readonly ConcurrentDictionary<JobId, NodeName> inTransit = [];

    /// <summary>Forwards outside the grain's turn, because two nodes that each have a job for the other would deadlock.</summary>
    public void StartForwarding()
    {
        foreach (var entry in Following.Leaving(store.State))
        {
            var destination = entry.MovedTo!.Value;
            if (!inTransit.TryAdd(entry.Job.Id, destination))
            {
                continue;
            }

            NodeLog.Following(logger, store.Key, entry.Job.Id, destination);
            var self = grains.GetGrain<INodeGrain>(store.Key.ToString());
            var next = grains.GetGrain<INodeGrain>(new NodeKey(store.Key.Cluster, destination).ToString());
            _ = Task.Run(() => Forward(self, next, entry));
        }
    }

    /// <inheritdoc cref="INodeGrain.Moved"/>
    public async Task<bool> Complete(JobId job, Refusal? refusal)
    {
        if (store.FindJob(job) is not { MovedTo: not null } entry)
        {
            return false;
        }

        if (refusal is not null)
        {
            await results.Record(entry, Following.EndOf(entry, refusal));
            return false;
        }

        await store.Save(NodeMachine.Close(store.State, job));
        return entry.CancelRequested;
    }

    // This runs on the thread pool, so it must reach the node's state only through grain calls.
    private async Task Forward(INodeGrain self, INodeGrain next, OutboxEntry entry)
    {
        try
        {
            var queued = await next.Enqueue(Following.Onward(entry));
            var isCancelled = await self.Moved(entry.Job.Id, queued.IsRefused ? queued.Refusal : null);
            if (isCancelled)
            {
                await next.Cancel(entry.Job.Id);
            }
        }
        catch (Exception failure)
        {
            NodeLog.NotSent(logger, store.Key, entry.Job.Id, failure); // The session's next renewal retries.
        }
        finally
        {
            inTransit.TryRemove(entry.Job.Id, out _);
        }
    }
}
