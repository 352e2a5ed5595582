using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Checks;

/// <summary>
/// Keeps checks away from agents that don't know them, for example after a guest has migrated to a node with an older agent.
/// </summary>
public static class OlderAgents
{
    /// <summary>Returns the capability that an agent needs to repeat a check; null when every agent with health checks can.</summary>
    public static string? FindCapability(CheckId id)
    {
        if (id.IsUserUnit || id is { Type: CheckType.Site, Name: not "" })
        {
            return Capability.ClientChecks;
        }

        if (id.IsDatabase || id.Type is CheckType.ServiceReload)
        {
            return Capability.ServiceChecks;
        }

        return id.Type switch
        {
            CheckType.Site or CheckType.DnsServer or CheckType.Forwarding => Capability.AnswerProbes,
            CheckType.Boot or CheckType.DnsLookup or CheckType.Greeting => Capability.ClientChecks,
            CheckType.Address or CheckType.Route or CheckType.FirewallChain => Capability.ClientChecks,
            CheckType.SecondAddress or CheckType.DatabaseFile or CheckType.PendingChange => Capability.ServiceChecks,
            _ => null,
        };
    }

    /// <summary>Removes the earlier results that an agent would report as gone, because it can't repeat them.</summary>
    public static ProtectionOrder RemoveUnknownChecks(ProtectionOrder order, Func<string, bool> hasCapability)
    {
        if (order.Before is null || order.Before.All(IsKnown))
        {
            return order;
        }

        return order with { Before = [.. order.Before.Where(IsKnown)] };

        bool IsKnown(ProbeResult probe)
        {
            var result = probe.ToCheck();
            var needed = result.Owner is { IsUserUnit: true } ? Capability.ClientChecks : FindCapability(result.Id);
            return needed is null or Capability.AnswerProbes || hasCapability(needed);
        }
    }
}
