using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// The end of a host or guest in the fleet.
internal sealed partial class NodeGrain
{
    public async Task Forget()
    {
        await Revoke();
        await EndUnsent(_ => true, $"Host {Key.Node} was removed from NannyOrleans before this task started.");
        await reported.Replace(new NodeInventory(), this);
        latest = null;
    }

    public async Task ForgetGuest(Vmid vmid)
    {
        await EndUnsent(job => job.Target == vmid, $"Guest {vmid} was removed from NannyOrleans before this task started.");
        await reported.Replace(Latest.Without(vmid), this);
        latest = null;
    }

    private async Task EndUnsent(Func<Job, bool> isMeant, string reason)
    {
        var unsent = stored.State.Outbox.Where(entry => entry.Agent is null && isMeant(entry.Job)).ToArray();
        await stored.Replace(unsent.Aggregate(stored.State, (node, entry) => NodeMachine.Cancel(node, entry.Job.Id)), this);
        foreach (var entry in unsent)
        {
            await Take(entry, new(entry.Job.Id, JobOutcome.Cancelled, reason), reporter: null);
        }
    }
}
