using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.History;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Grains.Nodes;

/// <summary>A node's latest inventory. Reports without news are kept only in memory, so it can be newer than the stored one.</summary>
internal sealed class InventoryStore(
    NodeKey key, IPersistentState<NodeInventory> stored, IGrainBase activation, IAuditLog audit, TimeProvider clock, ILogger logger)
{
    // An agent repeats a refused inventory every few minutes, which would flood the audit log.
    private static readonly TimeSpan AuditInterval = TimeSpan.FromHours(1);

    private readonly Dictionary<string, DateTimeOffset> nextAuditByCode = [];
    private NodeInventory? latest;

    public NodeInventory Latest => latest ??= stored.State;

    /// <summary>Merges an agent's report into the inventory, or audits and returns the reason for refusing it.</summary>
    public async Task<Refusal?> Record(AgentId agent, Inventory report)
    {
        var outcome = InventoryMachine.Take(Latest, key, report, clock.GetUtcNow());
        if (outcome.IsRefused)
        {
            await AuditRefusal(agent, outcome.Refusal);
            return outcome.Refusal;
        }

        if (InventoryMachine.IsNews(stored.State, outcome.Value))
        {
            await stored.Replace(outcome.Value, activation);
        }

        latest = outcome.Value;
        return null;
    }

    /// <summary>Replaces the inventory in memory, then stores it.</summary>
    public Task Update(NodeInventory next)
    {
        latest = next;
        return stored.Replace(next, activation);
    }

    public Task Clear() => Reset(new NodeInventory());

    public Task RemoveGuest(Vmid vmid) => Reset(Latest.Without(vmid));

    private async Task Reset(NodeInventory next)
    {
        await stored.Replace(next, activation);
        latest = null;
    }

    // A host that reports as another host needs a person's attention.
    private async Task AuditRefusal(AgentId agent, Refusal refusal)
    {
        if (refusal.Code is InventoryMachine.NeedsWhole || clock.GetUtcNow() < nextAuditByCode.GetValueOrDefault(refusal.Code))
        {
            return;
        }

        NodeLog.Refused(logger, key, refusal.Code, refusal.Message);
        await audit.Add(new(clock.GetUtcNow(), $"agent {agent}", "report-inventory", key.ToString(), refusal.Code, refusal.Message)
        {
            Cluster = key.Cluster,
        });

        // Set after the write, so that the next refusal retries a failed one.
        nextAuditByCode[refusal.Code] = clock.GetUtcNow() + AuditInterval;
    }
}
