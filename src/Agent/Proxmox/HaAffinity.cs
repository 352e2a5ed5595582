using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>Where HA may run a guest: strict rules of <c>ha/rules.cfg</c>, and restricted groups of <c>ha/groups.cfg</c> before Proxmox VE 9.</summary>
internal sealed class HaAffinity
{
    private readonly Dictionary<string, IReadOnlyList<string>> nodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> avoiding = new(StringComparer.Ordinal);
    private readonly HashSet<string> together = new(StringComparer.Ordinal);

    public HaAffinity(string? rules, string? groups, string? resources)
    {
        var restricted = ConfigSection.Parse(groups ?? string.Empty).Where(group => group.IsOn("restricted")).ToList();
        foreach (var resource in ConfigSection.Parse(resources ?? string.Empty))
        {
            if (restricted.Find(group => group.Id == resource["group"]) is { } group)
            {
                nodes[$"{resource.Type}:{resource.Id}"] = Nodes(group);
            }
        }

        var active = ConfigSection.Parse(rules ?? string.Empty).Where(rule => !rule.IsOn("disable")).ToList();
        together.UnionWith(active.Where(rule => !IsPlainNodeRule(rule)).SelectMany(rule => rule.List("resources")));
        foreach (var ofGuest in active.Where(rule => rule.Type is "node-affinity").SelectMany(rule => rule.List("resources").Select(sid => (sid, rule))).GroupBy(one => one.sid))
        {
            // HA drops rules that name the same guest twice.
            if (ofGuest.Count() is 1 && ofGuest.First().rule is var rule && rule.IsOn("strict"))
            {
                nodes[ofGuest.Key] = Nodes(rule);
                if (rule["affinity"] is "negative")
                {
                    avoiding.Add(ofGuest.Key);
                }
            }
        }
    }

    /// <summary>Says why HA may not run a guest on a node; null when it may.</summary>
    public string? FindObstacle(GuestType type, Vmid vmid, NodeName node)
    {
        var sid = HaFiles.Sid(type, vmid);
        if (nodes.GetValueOrDefault(sid) is not { } named)
        {
            return null;
        }

        if (avoiding.Contains(sid))
        {
            return named.Contains(node.Value) ? $"HA's rules keep it away from {string.Join(", ", named)}" : null;
        }

        return named.Contains(node.Value) ? null : $"HA's rules keep it on {string.Join(", ", named)}";
    }

    /// <summary>Whether only Proxmox VE can say where a guest may go: that depends on other guests, or on a rule not known here.</summary>
    public bool DependsOnOthers(GuestType type, Vmid vmid) => together.Contains(HaFiles.Sid(type, vmid));

    private static bool IsPlainNodeRule(ConfigSection rule) => rule.Type is "node-affinity"
        && rule["affinity"] is null or "positive" or "negative"
        && rule.Properties.Keys.All(key => key is "resources" or "nodes" or "strict" or "affinity" or "disable" or "comment");

    // pve1:2 is pve1 with a priority.
    private static List<string> Nodes(ConfigSection section) => [.. section.List("nodes").Select(node => node.Split(':')[0])];
}
