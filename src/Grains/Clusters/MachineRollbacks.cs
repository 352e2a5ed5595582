using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Grains.Clusters;

/// <summary>A VM is rolled back by its host, and its packages are in the ledger of the agent inside.</summary>
public static class MachineRollbacks
{
    /// <summary>
    /// Tells the machine inside a VM of the VM's rollback, and has it checked soon. Any other end changes nothing. No node may call this:
    /// the machine's node may be waiting for its host's.
    /// </summary>
    public static async Task TellOfRollback(this IGrainFactory grains, OperationRecord? ended)
    {
        if (ended is not { Kind: OperationKind.Rollback, Type: GuestType.Qemu } || await grains.Find(ended.Target, Sight.All) is not [var vm])
        {
            return;
        }

        var neverBegan = ended is { StartedAt: null, Status: OperationStatus.Failed or OperationStatus.Cancelled };
        if (neverBegan || await grains.Inside(vm) is not { Machine: not null } machine)
        {
            return;
        }

        var inventory = await grains.GetGrain<INodeGrain>(new NodeKey(machine.Cluster, machine.Node.Name).ToString()).DoubtPackages();
        if (inventory is { Report: not null, Patches.Installed: not null })
        {
            var cluster = grains.GetGrain<IClusterGrain>(machine.Cluster.Value);
            await cluster.RecordInventory(machine.Node.Name, inventory);
            await cluster.CheckSoon(machine.Id, SourceName.Packages);
        }
    }
}
