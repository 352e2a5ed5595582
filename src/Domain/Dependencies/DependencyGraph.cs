using NannyOrleans.Domain.Clusters;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>The dependencies between the guests of one cluster. Two clusters may use the same addresses, so no edge joins them.</summary>
public sealed class DependencyGraph
{
    private readonly Dictionary<Vmid, GuestView> guests;
    private readonly IReadOnlySet<string> serverMacs;
    private readonly ILookup<Vmid, Dependency> byDependent;
    private readonly ILookup<Vmid, Dependency> byProvider;

    /// <summary>Discovers the dependencies between some guests.</summary>
    /// <param name="all">The guests of one cluster.</param>
    /// <param name="serverMacs">The MAC addresses of this server, by which its own guest is recognised; null when not known.</param>
    public DependencyGraph(IEnumerable<GuestView> all, IReadOnlySet<string>? serverMacs = null)
    {
        var present = all.Where(guest => guest is { Template: false, DeletedAt: null, ReplacedBy: null });
        guests = present.DistinctBy(guest => guest.Vmid).ToDictionary(guest => guest.Vmid);
        this.serverMacs = serverMacs ?? new HashSet<string>();
        Dependencies = DependencyDiscovery.Find(guests, this.serverMacs);
        byDependent = Dependencies.ToLookup(dependency => dependency.Dependent);
        byProvider = Dependencies.ToLookup(dependency => dependency.Provider);
    }

    /// <summary>The guests, without templates and deleted or replaced ones.</summary>
    public IReadOnlyDictionary<Vmid, GuestView> Guests => guests;

    /// <summary>All direct dependencies. Proxmox's startup order is not among them, because it does not show real use.</summary>
    public IReadOnlyList<Dependency> Dependencies { get; }

    /// <summary>Discovers the dependencies in a cluster.</summary>
    public static DependencyGraph Discover(ClusterView cluster, IReadOnlySet<string>? serverMacs = null) =>
        new(cluster.Nodes.SelectMany(node => node.Guests ?? []), serverMacs);

    /// <summary>Lists what a guest uses directly.</summary>
    public IEnumerable<Dependency> ListProviders(Vmid guest) => byDependent[guest];

    /// <summary>Lists the direct uses of a guest.</summary>
    public IEnumerable<Dependency> ListDependents(Vmid guest) => byProvider[guest];

    /// <summary>Lists the direct and indirect providers of a guest, nearest first.</summary>
    public IEnumerable<GuestView> WalkProviders(Vmid guest) => Walk(guest, next => byDependent[next].Select(use => use.Provider));

    /// <summary>Lists the providers that a guest reaches by TCP connections alone, such as a proxy's application and database.</summary>
    public IEnumerable<GuestView> WalkBackends(Vmid guest) =>
        Walk(guest, next => byDependent[next].Where(use => use.Reasons.Any(IsToBackend)).Select(use => use.Provider));

    /// <summary>Lists the direct and indirect dependents of a guest, nearest first.</summary>
    public IEnumerable<GuestView> WalkDependents(Vmid guest) => Walk(guest, next => byProvider[next].Select(use => use.Dependent));

    /// <summary>True for the guest in which this server runs.</summary>
    public bool RunsServer(Vmid guest) => DependencyDiscovery.RunsServer(guests[guest], serverMacs);

    /// <summary>Says why others can't do without a guest for a few minutes; null when nothing is known.</summary>
    public string? FindIsolationObstacle(Vmid guest)
    {
        if (RunsServer(guest))
        {
            return IsolationObstacles.Server;
        }

        foreach (var use in byProvider[guest])
        {
            if (use.Reasons.FirstOrDefault(reason => !IsToBackend(reason)) is { } reason)
            {
                return $"{guests[use.Dependent].Name} uses it as {(reason.Port is null ? reason.Text : "DNS server")}";
            }
        }

        // A guest that connects to the server may be the proxy through which agents reach it.
        var isOnWayToServer = byDependent[guest].Any(use => RunsServer(use.Provider))
            || WalkDependents(guest).Any(user => RunsServer(user.Vmid));
        return isOnWayToServer ? "NannyOrleans may depend on it, or be reached through it" : null;
    }

    // A resolver is also asked over TCP when its answer is long.
    private static bool IsToBackend(DependencyReason reason) => reason is { Kind: DependencyReason.Connection, Port: not 53 };

    private IEnumerable<GuestView> Walk(Vmid start, Func<Vmid, IEnumerable<Vmid>> neighbours)
    {
        HashSet<Vmid> seen = [start];
        var open = new Queue<Vmid>(seen);
        while (open.TryDequeue(out var current))
        {
            foreach (var neighbour in neighbours(current).Where(seen.Add))
            {
                open.Enqueue(neighbour);
                yield return guests[neighbour];
            }
        }
    }
}
