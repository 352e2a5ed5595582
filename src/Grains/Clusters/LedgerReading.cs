using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Asks ledgers what has become of updates. It reads the ledgers themselves: a cluster's copy may be a moment behind.</summary>
internal static class LedgerReading
{
    private const int MostRollbacks = 100;

    /// <summary>Reads the ledger of a guest, or without one that of the node.</summary>
    public static async Task<MachineUpdates> ReadLedger(this IGrainFactory grains, NodeKey node, Vmid? vmid)
    {
        if (vmid is { } guest)
        {
            return (await grains.GetGrain<IGuestGrain>(new GuestKey(node.Cluster, guest).ToString()).Get()).Updates;
        }

        return (await grains.GetGrain<INodeGrain>(node.ToString()).Inventory()).Updates;
    }

    /// <summary>Reads the ledger of an operation's target.</summary>
    public static Task<MachineUpdates> ReadLedger(this IGrainFactory grains, OperationRecord operation) =>
        grains.ReadLedger(new(operation.Cluster, operation.Node), operation.Vmid);

    /// <summary>Reads what has become of an ended update.</summary>
    public static async Task<UpdateOutcome> ReadOutcome(this IGrainFactory grains, OperationRecord ended) =>
        UpdateLedger.OutcomeOf(ended, await grains.ReadLedger(ended));

    /// <summary>
    /// Names the updates that people have rolled back lately. Nothing else changes an outcome once its probes are over, so nobody has to
    /// ask all ledgers again and again.
    /// </summary>
    public static async Task<HashSet<JobId>> UndoneSince(this IOperationHistory history, DateTimeOffset since)
    {
        var query = new OperationQuery(OperationKind.Rollback, 0, MostRollbacks) { Since = since, Statuses = [OperationStatus.Succeeded] };
        var rollbacks = (await history.List(query)).Operations;
        return [.. rollbacks.SelectMany(rollback => rollback.Undoes ?? []).Select(undone => undone.Update)];
    }
}
