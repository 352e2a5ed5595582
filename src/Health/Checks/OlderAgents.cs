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

        return id.Type switch
        {
            CheckType.Site or CheckType.DnsServer or CheckType.Forwarding => Capability.AnswerProbes,
            CheckType.Boot or CheckType.DnsLookup or CheckType.Greeting => Capability.ClientChecks,
            CheckType.Address or CheckType.Route or CheckType.FirewallChain => Capability.ClientChecks,
            _ => null,
        };
    }

    /// <summary>Removes the earlier results that an agent without <see cref="Capability.ClientChecks"/> would report as gone.</summary>
    public static ProtectionOrder RemoveUnknownChecks(ProtectionOrder order)
    {
        if (order.Before is null)
        {
            return order;
        }

        return order with { Before = [.. order.Before.Where(result => IsKnown(result.ToCheck()))] };
    }

    private static bool IsKnown(HealthResult result) =>
        FindCapability(result.Id) is not Capability.ClientChecks && result.Owner is not { IsUserUnit: true };
}
