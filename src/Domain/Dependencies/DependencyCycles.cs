using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>Finds the strongly connected components of a graph with Kosaraju's algorithm, without recursion and in linear time.</summary>
internal static class DependencyCycles
{
    /// <summary>Groups the guests that depend on each other, and lists the groups providers first. Most groups have one guest.</summary>
    public static List<List<Vmid>> FindComponents(DependencyGraph graph)
    {
        var components = new List<List<Vmid>>();
        var placed = new HashSet<Vmid>();
        foreach (var first in SortProvidersFirst(graph).Where(placed.Add))
        {
            // All providers outside its own cycle have been placed already.
            List<Vmid> members = [first];
            for (var at = 0; at < members.Count; at++)
            {
                members.AddRange(graph.ListProviders(members[at]).Select(use => use.Provider).Where(placed.Add));
            }

            components.Add(members);
        }

        return components;
    }

    // The reverse of the order in which a depth-first search along the dependents leaves the guests.
    private static Stack<Vmid> SortProvidersFirst(DependencyGraph graph)
    {
        var finished = new Stack<Vmid>();
        var visited = new HashSet<Vmid>();
        var open = new Stack<(Vmid Guest, bool IsLeaving)>(graph.Guests.Keys.Select(guest => (guest, false)));
        while (open.TryPop(out var step))
        {
            if (step.IsLeaving)
            {
                finished.Push(step.Guest);
            }
            else if (visited.Add(step.Guest))
            {
                open.Push((step.Guest, true));
                foreach (var use in graph.ListDependents(step.Guest))
                {
                    open.Push((use.Dependent, false));
                }
            }
        }

        return finished;
    }
}
