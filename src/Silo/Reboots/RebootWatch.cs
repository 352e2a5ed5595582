using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Silo.History;

namespace NannyOrleans.Silo.Reboots;

/// <summary>
/// Has restarts begin that waited for their turn, if their cluster still can do without the host, and has nodes end those that nobody answers for: the agent that watches the deadline goes down with its host, and may not come back. From the
/// rows alone, so that a restart of the server changes nothing; a node's own timer would not outlive its activation.
/// </summary>
internal sealed class RebootWatch(OperationHistory history, IGrainFactory grains, Passes passes) : RecurringService("restarts", passes)
{
    protected override TimeSpan Period => TimeSpan.FromSeconds(15);

    // Each by itself: one that can't be read must not keep the others from being looked at.
    protected override async Task Pass(CancellationToken stopping) => await Task.WhenAll((await history.Restarting(stopping)).Select(Look));

    // A restart that had to wait for its turn was asked for when the cluster was another.
    private async Task Look(NodeKey host)
    {
        var node = grains.GetGrain<INodeGrain>(host.ToString());
        await node.EndOverdue();
        if (await node.HeldRestart() is { Operation: var restart })
        {
            await grains.DecideRestart(restart, await grains.LookBeforeReboot(restart, Clock));
        }
    }
}
