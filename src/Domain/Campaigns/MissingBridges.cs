using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Keeps a guest away from nodes that lack one of its bridges, where it would migrate and then fail to start.</summary>
/// <param name="interfaces">The network interfaces of each node that has reported them.</param>
internal sealed class MissingBridges(IReadOnlyDictionary<NodeName, IReadOnlyList<string>> interfaces)
{
    /// <summary>Adds those nodes to the ones that a guest can't go to.</summary>
    public GuestRoute? AddTo(GuestRoute? route, GuestSeen guest, NodeName home)
    {
        if (route is null || !interfaces.TryGetValue(home, out var own))
        {
            return route;
        }

        // A name that its own node doesn't list is nothing that we can compare.
        var bridges = (guest.Networks ?? []).Select(network => network.Bridge).OfType<string>().Where(own.Contains).ToArray();
        var missing = new Dictionary<NodeName, string>();
        foreach (var (node, names) in interfaces)
        {
            if (bridges.FirstOrDefault(bridge => !names.Contains(bridge)) is { } bridge)
            {
                missing[node] = $"bridge {bridge} does not exist there";
            }
        }

        return missing.Count is 0 ? route : route.Bar(missing);
    }
}
