using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>How far the work on a guest is. A guest whose work has ended, or that has none, has no progress.</summary>
public enum GuestProgress
{
    /// <summary>Its work has not started, and its dependents wait for it.</summary>
    Waiting,

    /// <summary>Its work has not started, and nobody waits for it, because it goes last or can't start.</summary>
    Deferred,

    /// <summary>Its work is under way.</summary>
    Running,
}

/// <summary>
/// Decides which guests of a cluster must wait for others: providers go first and never together with their dependents, and the members
/// of a cycle go one at a time. Each decision takes linear time.
/// </summary>
public sealed class DependencyOrder
{
    // Proxmox starts the guests without an order after all others.
    private const int Unordered = int.MaxValue;

    private readonly DependencyGraph graph;
    private readonly List<List<Vmid>> components;
    private readonly Dictionary<Vmid, int> componentOf = [];
    private readonly Dictionary<Vmid, int> placeInCycle = [];
    private readonly int[] ranks;
    private readonly int[] depths;

    /// <summary>Prepares the order of a graph.</summary>
    public DependencyOrder(DependencyGraph graph)
    {
        this.graph = graph;
        components = DependencyCycles.FindComponents(graph).ConvertAll(SortCycle);
        for (var index = 0; index < components.Count; index++)
        {
            foreach (var (place, member) in components[index].Index())
            {
                componentOf[member] = index;
                placeInCycle[member] = place;
            }
        }

        depths = new int[components.Count];
        for (var index = 0; index < components.Count; index++)
        {
            foreach (var dependent in DependentsOf(index))
            {
                depths[dependent] = Math.Max(depths[dependent], depths[index] + 1);
            }
        }

        // Real use wins over the startup order, so a provider goes as early as its earliest dependent.
        ranks = new int[components.Count];
        for (var index = components.Count - 1; index >= 0; index--)
        {
            ranks[index] = components[index].Min(StartupOrderOf);
            foreach (var dependent in DependentsOf(index))
            {
                ranks[index] = Math.Min(ranks[index], ranks[dependent]);
            }
        }
    }

    /// <summary>Returns a sort key that is lower for a guest that goes earlier, and equal for guests without dependencies.</summary>
    public (int Rank, int Depth, int InCycle) FindPlace(Vmid guest) => (RankOf(guest), depths[componentOf[guest]], placeInCycle[guest]);

    /// <summary>Says for each guest that may not start yet what it waits for, in words that follow "Waiting for".</summary>
    /// <param name="progress">The guests with unfinished work.</param>
    /// <param name="followsStartupOrder">False to order by real use alone.</param>
    public Dictionary<Vmid, string> FindWaits(IReadOnlyDictionary<Vmid, GuestProgress> progress, bool followsStartupOrder)
    {
        var turns = components.ConvertAll(members => FindTurn(members, progress));
        var providers = FindUnfinishedProviders(turns);
        var dependents = FindRunningDependents(turns, progress);
        var ordered = progress.Keys.Where(guest => followsStartupOrder && componentOf.ContainsKey(guest)).ToArray();
        var earliest = FindFirst(ordered.Where(guest => progress[guest] is not GuestProgress.Deferred).OrderBy(RankOf));
        var latestRunning = FindFirst(ordered.Where(guest => progress[guest] is GuestProgress.Running).OrderByDescending(RankOf));
        var waits = new Dictionary<Vmid, string>();
        foreach (var (guest, state) in progress)
        {
            if (state is not GuestProgress.Running && componentOf.TryGetValue(guest, out var index) && Explain(guest, index) is { } reason)
            {
                waits[guest] = reason;
            }
        }

        return waits;

        string? Explain(Vmid guest, int index)
        {
            if (providers[index] is { } provider)
            {
                return $"{NameOf(provider)}, which it depends on";
            }

            if (turns[index] is { } member && member != guest)
            {
                return $"{NameOf(member)}, because they depend on each other";
            }

            if (dependents[index] is { } dependent)
            {
                return $"{NameOf(dependent)}, which depends on it";
            }

            if (earliest is { } earlier && RankOf(earlier) < ranks[index])
            {
                return $"{NameOf(earlier)}, which comes earlier in the startup order";
            }

            if (latestRunning is { } later && RankOf(later) > ranks[index])
            {
                return $"{NameOf(later)}, which has another place in the startup order";
            }

            return null;
        }
    }

    // The member of a cycle that runs, or else the one that is next.
    private static Vmid? FindTurn(List<Vmid> members, IReadOnlyDictionary<Vmid, GuestProgress> progress)
    {
        return FindIn(GuestProgress.Running) ?? FindIn(GuestProgress.Waiting);

        Vmid? FindIn(GuestProgress wanted) =>
            FindFirst(members.Where(guest => progress.TryGetValue(guest, out var state) && state == wanted));
    }

    // For each component, its nearest unfinished provider. The search passes through guests that have no work.
    private Vmid?[] FindUnfinishedProviders(List<Vmid?> turns)
    {
        var providers = new Vmid?[components.Count];
        for (var index = 0; index < components.Count; index++)
        {
            foreach (var dependent in DependentsOf(index))
            {
                providers[dependent] = turns[index] ?? providers[dependent] ?? providers[index];
            }
        }

        return providers;
    }

    private Vmid?[] FindRunningDependents(List<Vmid?> turns, IReadOnlyDictionary<Vmid, GuestProgress> progress)
    {
        var dependents = new Vmid?[components.Count];
        for (var index = components.Count - 1; index >= 0; index--)
        {
            foreach (var dependent in DependentsOf(index))
            {
                var isRunning = turns[dependent] is { } guest && progress[guest] is GuestProgress.Running;
                dependents[index] ??= isRunning ? turns[dependent] : dependents[dependent];
            }
        }

        return dependents;
    }

    private IEnumerable<int> DependentsOf(int component) => components[component].SelectMany(graph.ListDependents)
        .Select(use => componentOf[use.Dependent]).Where(dependent => dependent != component);

    private List<Vmid> SortCycle(List<Vmid> members) =>
        [.. members.OrderBy(StartupOrderOf).ThenByDescending(member => graph.ListDependents(member).Count()).ThenBy(member => member)];

    private static Vmid? FindFirst(IEnumerable<Vmid> guests) => guests.Select(guest => (Vmid?)guest).FirstOrDefault();

    private int StartupOrderOf(Vmid guest) => graph.Guests[guest].Seen.StartupOrder ?? Unordered;

    private int RankOf(Vmid guest) => ranks[componentOf[guest]];

    private string NameOf(Vmid guest) => graph.Guests[guest].Name;
}
