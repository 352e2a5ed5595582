using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Clusters;

/// <summary>
/// The one way of an ended task into the ledger of the machine that it has changed, and into its cluster's copy. No node may call this:
/// the node of a machine inside a VM may be waiting for its host's.
/// </summary>
public static class JobReports
{
    /// <summary>Takes an agent's report. Repeating it changes nothing, but mends what a crash has left undone.</summary>
    /// <returns>Why it was not taken; null when it was.</returns>
    public static async Task<Refusal?> TakeReport(this IGrainFactory grains, NodeKey node, AgentId agent, JobReport report)
    {
        var taken = await grains.GetGrain<INodeGrain>(node.ToString()).TakeReport(agent, report);
        if (taken.IsRefused || !report.Outcome.IsFinal())
        {
            return taken.Refusal;
        }

        var ended = taken.Value.Ended is null ? await grains.EndedBefore(node, report.Id) : taken.Value;
        if (ended is not null)
        {
            await grains.PassOn(ended);
        }

        return null;
    }

    /// <summary>Passes on an end that its node has taken.</summary>
    public static async Task PassOn(this IGrainFactory grains, TakenReport taken)
    {
        var ended = taken.Ended!;
        var cluster = grains.GetGrain<IClusterGrain>(ended.Cluster.Value);
        if (ended.Vmid is not null)
        {
            await cluster.RecordUpdates(taken);
            await grains.PassToMachineInside(ended);
        }
        else if (ended.Work.IsInLedger()
            && await grains.NodeOf(ended).Inventory() is { Report: not null } inventory)
        {
            await cluster.RecordInventory(ended.Node, inventory);
        }
    }

    // The report is said again, so the cluster may not have heard of it.
    private static async Task<TakenReport?> EndedBefore(this IGrainFactory grains, NodeKey node, JobId job)
    {
        var operation = await grains.GetGrain<IOperationGrain>(job.Value).Get();
        if (operation is null || operation.Cluster != node.Cluster || operation.Node != node.Node)
        {
            return null;
        }

        if (operation.Vmid is not { } vmid)
        {
            return new(operation);
        }

        var guest = await grains.GetGrain<IGuestGrain>(new GuestKey(node.Cluster, vmid).ToString()).Get();
        return new(operation, guest.Patches) { OtherSources = guest.OtherSources };
    }

    // A VM is rolled back by its host, and its updates are in the ledger of the agent inside.
    private static async Task PassToMachineInside(this IGrainFactory grains, OperationRecord ended)
    {
        var neverBegan = ended is { StartedAt: null, Status: OperationStatus.Failed or OperationStatus.Cancelled };
        if (ended is not { Work: WorkKind.Rollback, Type: GuestType.Qemu } || neverBegan
            || await grains.Find(ended.Target, ClusterScope.All) is not [var vm]
            || await grains.Inside(vm) is not { Machine: not null } machine)
        {
            return;
        }

        var inventory = await grains.TakeRollback(new NodeKey(machine.Cluster, machine.Node.Name), ended);
        if (inventory.Report is null)
        {
            return;
        }

        var cluster = grains.GetGrain<IClusterGrain>(machine.Cluster.Value);
        await cluster.RecordInventory(machine.Node.Name, inventory);
        foreach (var summary in inventory.Updates.All)
        {
            await cluster.CheckSoon(machine.Id, summary.Source);
        }
    }

    private static async Task<NodeInventory> TakeRollback(this IGrainFactory grains, NodeKey node, OperationRecord rollback)
    {
        var machine = grains.GetGrain<INodeGrain>(node.ToString());
        if (await grains.AreAllSilosUpgraded())
        {
            return await machine.TakeRollback(rollback);
        }

        return await machine.DoubtPackages(); // all that a silo of the release before can do
    }
}
