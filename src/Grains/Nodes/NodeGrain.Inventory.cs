using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// What the host has and has installed.
internal sealed partial class NodeGrain
{
    private readonly Dictionary<string, DateTimeOffset> auditAgainAt = [];
    private NodeInventory? latest;

    public async Task<Outcome<NodeInventory>> RecordInventory(AgentId agent, Inventory inventory)
    {
        if (NodeMachine.Speaks(stored.State, agent) is { } refusal)
        {
            return refusal;
        }

        var outcome = InventoryMachine.Take(Latest, Key, inventory, clock.GetUtcNow());
        if (outcome.IsRefused)
        {
            await Audit(agent, outcome.Refusal);
            return outcome.Refusal;
        }

        if (InventoryMachine.IsNews(reported.State, outcome.Value))
        {
            await reported.Replace(outcome.Value, this);
        }

        latest = outcome.Value;
        await HearOlderAgent(inventory);
        return latest;
    }

    public Task<NodeInventory> Inventory() => Task.FromResult(Latest);

    public async Task<NodeInventory> TakeRollback(OperationRecord rollback)
    {
        var known = Latest.Updates;
        var updates = UpdateLedger.TakeRollbackOfVm(known, rollback);
        if (!ReferenceEquals(updates, known))
        {
            latest = Latest with { Patches = updates.Patches, OtherSources = updates.OtherSources };
            await reported.Replace(latest, this);
        }

        return Latest;
    }

    public async Task<Refusal?> Discover(Discover ask)
    {
        if (Online is not { } open)
        {
            return new("agent-offline", "The agent is not connected. It sends a full report when it is back.");
        }

        await open.Observer.Discover(ask with { AskedAt = clock.GetUtcNow() });
        return null;
    }

    private NodeInventory Latest => latest ??= reported.State;

    /// <summary>
    /// A host that speaks for another is for a person to look at. Once an hour for each kind says it as well as each five minutes.
    /// </summary>
    private async Task Audit(AgentId agent, Refusal refusal)
    {
        if (refusal.Code is InventoryMachine.NeedsWhole || clock.GetUtcNow() < auditAgainAt.GetValueOrDefault(refusal.Code))
        {
            return;
        }

        Log.Refused(logger, this.GetPrimaryKeyString(), refusal.Code, refusal.Message);
        await audit.Add(
            new(clock.GetUtcNow(), $"agent {agent}", "report-inventory", this.GetPrimaryKeyString(), refusal.Code,
                refusal.Message)
            { Cluster = Key.Cluster });
        // only now: what could not be written is to be written the next time
        auditAgainAt[refusal.Code] = clock.GetUtcNow() + TimeSpan.FromHours(1);
    }

    private async Task RecordPatch(OperationRecord operation)
    {
        var known = Latest.Updates;
        var updates = UpdateLedger.Take(known, operation, Latest.Report?.Host);
        if (ReferenceEquals(updates, known))
        {
            return;
        }

        // The old figures go before the new ones are asked for: the answer may take long, or not come.
        var hasInstalled = operation is { Mode: PatchMode.Apply, StartedAt: not null };
        var inventory = Latest with { Patches = updates.Patches, OtherSources = updates.OtherSources };
        latest = hasInstalled ? InventoryMachine.Doubt(inventory, operation.Id) : inventory;
        await reported.Replace(latest, this);

        // A campaign whose patch has succeeded asks for itself, and would be answered after this.
        if (hasInstalled && operation is not { Campaign: not null, Status: OperationStatus.Succeeded } && Online is { } open)
        {
            await open.Observer.Discover(new(null) { HostOnly = true, AskedAt = clock.GetUtcNow() });
        }
    }

    private async Task<TakenReport> RecordPatch(Vmid vmid, OperationRecord operation)
    {
        var taken = new TakenReport(operation, await Guest(vmid).RecordPatch(operation));
        if (operation is { Kind: OperationKind.Patch, Source: SourceName.Packages })
        {
            return taken;
        }

        return taken with { OtherSources = (await Guest(vmid).Get()).OtherSources };
    }
}
