using NannyOrleans.Domain;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Reads and writes update ledgers. A node keeps its own in its inventory, and each guest keeps one in its grain.</summary>
internal sealed class NodeLedgers(ClusterId cluster, InventoryStore inventory, AgentConnection connection, IGrainFactory grains)
{
    /// <summary>Reads the ledger of the machine that an operation is for.</summary>
    public async Task<MachineUpdates> Read(OperationRecord operation) =>
        operation.Vmid is { } vmid ? await ReadGuest(vmid) : inventory.Latest.Updates;

    public async Task<MachineUpdates> ReadGuest(Vmid vmid) => (await grains.GetGuest(cluster, vmid).Get()).Updates;

    /// <summary>Records an ended operation in its machine's ledger.</summary>
    public async Task<TakenReport> Record(OperationRecord ended)
    {
        if (ended.Vmid is not { } vmid)
        {
            await RecordForHost(ended);
            return new(ended);
        }

        var guest = grains.GetGuest(cluster, vmid);
        var taken = new TakenReport(ended, await guest.RecordPatch(ended));
        if (ended is { Kind: OperationKind.Patch, Source: SourceName.Packages })
        {
            return taken;
        }

        return taken with { OtherSources = (await guest.Get()).OtherSources };
    }

    /// <summary>Records the rollback of the VM that this machine runs in.</summary>
    public async Task<NodeInventory> RecordVmRollback(OperationRecord rollback)
    {
        var known = inventory.Latest.Updates;
        var updates = UpdateLedger.TakeRollbackOfVm(known, rollback);
        if (!ReferenceEquals(updates, known))
        {
            await inventory.Update(inventory.Latest with { Patches = updates.Patches, OtherSources = updates.OtherSources });
        }

        return inventory.Latest;
    }

    /// <summary>Marks the list of installed packages as unconfirmed.</summary>
    public async Task<NodeInventory> InvalidatePackageList()
    {
        if (inventory.Latest.Patches is { Installed: { ConfirmedAt: not null } lists } known)
        {
            await inventory.Update(inventory.Latest with { Patches = known with { Installed = lists with { ConfirmedAt = null } } });
        }

        return inventory.Latest;
    }

    private async Task RecordForHost(OperationRecord ended)
    {
        var known = inventory.Latest.Updates;
        var updates = UpdateLedger.Take(known, ended, inventory.Latest.Report?.Host);
        if (ReferenceEquals(updates, known))
        {
            return;
        }

        // The old figures are dropped before new ones are requested, because the answer may be late or never come.
        var hasInstalled = ended is { Mode: PatchMode.Apply, StartedAt: not null };
        var next = inventory.Latest with { Patches = updates.Patches, OtherSources = updates.OtherSources };
        await inventory.Update(hasInstalled ? InventoryMachine.Doubt(next, ended.Id) : next);

        // After a successful update a campaign requests an inventory itself, and that request would wait behind this one.
        var isRequestedByCampaign = ended is { Campaign: not null, Status: OperationStatus.Succeeded };
        if (hasInstalled && !isRequestedByCampaign)
        {
            await connection.RequestInventory(new(null) { HostOnly = true });
        }
    }
}
