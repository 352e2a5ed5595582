using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Grains.Requests;

/// <summary>
/// Starts a restart. That of a cluster's host, a Backup Server or a QDevice's machine begins only where the fleet can do without it, or
/// where somebody insists.
/// </summary>
public static class RebootRequests
{
    /// <summary>Queues a restart. When this throws, it may be queued or not.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="entry">The restart.</param>
    /// <param name="target">Its host, guest or machine.</param>
    /// <param name="force">Whether somebody who may do so insists. The line of a guest's groups holds all the same.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="clusterScope">What the one who asks may see; null for all.</param>
    /// <returns>The operation or why there is none, with the conditions that were looked at.</returns>
    public static async Task<(Outcome<OperationRecord> Started, IReadOnlyList<GateResult> Gates)> StartReboot(
        this IGrainFactory grains, OutboxEntry entry, Target target, bool force, TimeProvider clock, ClusterScope? clusterScope = null)
    {
        if (target.WatchOnly is { } watchOnly)
        {
            return (watchOnly, []);
        }

        if (!force)
        {
            var gates = await grains.LookBeforeReboot(entry.Operation, clock, clusterScope ?? ClusterScope.All);
            return await grains.QueueReboot(entry, gates, Queue, clock);
        }

        // Whether a container is a Backup Server only the agent of its host sees.
        var hasConditions = target.Guest is null || entry.Operation.Type is GuestType.Lxc
            || await new RebootDependencies(grains, clock).Before(entry.Operation) is not [];
        return (await Queue(hasConditions ? RebootGates.Forced(entry, clock.GetUtcNow()) : entry), []);

        Task<Outcome<OperationRecord>> Queue(OutboxEntry restart) =>
            grains.QueueInTurn(restart, BatchMachine.OrderOf(entry), target);
    }
}
