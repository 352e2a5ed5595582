using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Moves;

/// <summary>Reads what Proxmox VE has against single nodes, in its answers for both kinds of guests.</summary>
internal static class NodeBars
{
    private const string Storages = "unavailable_storages";
    private const string Resources = "unavailable-resources";
    private const string HaRules = "blocking-ha-resources";

    /// <summary>Says why a node is not allowed; null when it is, or only has one of the <see cref="Refusals"/>.</summary>
    public static string? Of(NodeName node, JsonElement? allowed, JsonElement? notAllowed)
    {
        var bars = LenientJson.Members(LenientJson.Property(notAllowed, node.Value)).ToArray();
        var reasons = bars.Select(Reason).OfType<string>().ToList();
        if (reasons.Count > 0)
        {
            return string.Join("; ", reasons);
        }

        return LenientJson.Texts(allowed).Contains(node.Value) || bars.Any(IsRefusal) ? null : "Proxmox VE does not allow it";
    }

    /// <summary>Lists the nodes that are refused for another reason than their setup, such as their version; null for none.</summary>
    public static Dictionary<NodeName, string>? Refusals(IEnumerable<NodeName> nodes, JsonElement? notAllowed)
    {
        var refusals = new Dictionary<NodeName, string>();
        foreach (var node in nodes)
        {
            foreach (var bar in LenientJson.Members(LenientJson.Property(notAllowed, node.Value)).Where(IsRefusal))
            {
                var reason = LenientJson.Text(bar.Value, "required-version") is { } version
                    ? $"the guest needs Proxmox VE {version} or newer there"
                    : $"Proxmox VE does not allow it ({bar.Name})";
                refusals[node] = PlainText.Of(reason, 200);
            }
        }

        return refusals.Count is 0 ? null : refusals;
    }

    private static bool IsRefusal(JsonProperty bar) => bar.Name is not (Storages or Resources or HaRules);

    private static string? Reason(JsonProperty bar) => bar.Name switch
    {
        Storages => Some("it has no storage", LenientJson.Texts(bar.Value)),
        Resources => Some("it has no mapped device for", LenientJson.Texts(bar.Value)),
        HaRules => Some("HA's rules keep it apart from", [.. LenientJson.Items(bar.Value).Select(one =>
            LenientJson.Text(one, "cause") is "node-affinity" ? "that host" : LenientJson.Text(one, "sid") ?? "another guest")]),
        _ => null,
    };

    private static string? Some(string words, IReadOnlyList<string> list) =>
        list.Count is 0 ? null : $"{words} {string.Join(", ", list.Distinct())}";
}
