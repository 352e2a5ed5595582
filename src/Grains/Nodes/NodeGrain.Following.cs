using System.Collections.Concurrent;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Jobs that go after a guest which has moved to another node.</summary>
internal sealed partial class NodeGrain
{
    private readonly ConcurrentDictionary<JobId, NodeName> leaving = [];

    public async Task<bool> Moved(JobId job, Refusal? refusal)
    {
        if (NodeMachine.Find(stored.State, job) is not { MovedTo: not null } entry)
        {
            return false;
        }

        if (refusal is not null)
        {
            await Take(entry, Following.EndOf(entry, refusal), reporter: null);
            return false;
        }

        await stored.Replace(NodeMachine.Close(stored.State, job), this);
        return entry.CancelRequested;
    }

    // Two nodes that each have a job for the other must not wait for one another: nothing here is done in this grain's turn.
    private void SendAfterGuests()
    {
        foreach (var entry in Following.Leaving(stored.State).Where(entry => leaving.TryAdd(entry.Job.Id, entry.MovedTo!.Value)))
        {
            Log.Following(logger, this.GetPrimaryKeyString(), entry.Job.Id, entry.MovedTo!.Value);
            var self = this.AsReference<INodeGrain>();
            var next = GrainFactory.GetGrain<INodeGrain>(new NodeKey(Key.Cluster, entry.MovedTo.Value).ToString());
            _ = Task.Run(() => SendAfter(self, next, entry));
        }
    }

    private async Task SendAfter(INodeGrain self, INodeGrain next, OutboxEntry entry)
    {
        try
        {
            var taken = await next.Enqueue(Following.Onward(entry));
            if (await self.Moved(entry.Job.Id, taken.IsRefused ? taken.Refusal : null))
            {
                await next.Cancel(entry.Job.Id);
            }
        }
        catch (Exception failure)
        {
            Log.NotSent(logger, this.GetPrimaryKeyString(), entry.Job.Id, failure); // with the next renewal it is tried again
        }
        finally
        {
            leaving.TryRemove(entry.Job.Id, out _);
        }
    }
}
