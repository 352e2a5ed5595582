using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>A container or VM, with the target that does its work.</summary>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Guest">The guest as its host sees it.</param>
/// <param name="Target">The guest, or the machine inside a VM that has its own agent.</param>
public sealed record ConnectedGuest(ClusterId Cluster, GuestView Guest, Target Target);

/// <summary>The guests of some clusters with their dependencies, as they were at one moment.</summary>
public sealed class ConnectedGuests
{
    private readonly Dictionary<string, ConnectedGuest> byId = [];
    private readonly Dictionary<ClusterId, DependencyGraph> graphs;
    private readonly Dictionary<ClusterId, DependencyOrder> orders = [];

    /// <summary>Discovers the dependencies in each cluster of a topology.</summary>
    public ConnectedGuests(Topology topology, IReadOnlySet<string> serverMacs)
    {
        graphs = topology.Clusters.ToDictionary(cluster => cluster.Id, cluster => DependencyGraph.Discover(cluster, serverMacs));
        var members = FleetMember.Of(topology, new([])).Where(member => member.Guest is not null);
        All = [.. members.Select(member => new ConnectedGuest(member.Guest!.Cluster, member.Guest.Guest!, member.Target))];
        foreach (var guest in All)
        {
            byId[guest.Guest.Id] = guest;
            byId[guest.Target.Id] = guest;
        }
    }

    /// <summary>All guests.</summary>
    public IReadOnlyList<ConnectedGuest> All { get; }

    /// <summary>Finds a guest by its id, or by that of the agent inside it; null for a host or another machine.</summary>
    public ConnectedGuest? Find(string id) => byId.GetValueOrDefault(id);

    /// <summary>Lists the direct and indirect providers of a guest, nearest first.</summary>
    public IEnumerable<ConnectedGuest> WalkProviders(ConnectedGuest guest) =>
        graphs[guest.Cluster].WalkProviders(guest.Guest.Vmid).Select(provider => Find(provider.Id)).OfType<ConnectedGuest>();

    /// <inheritdoc cref="DependencyGraph.WalkDependents"/>
    public IEnumerable<ConnectedGuest> WalkDependents(ConnectedGuest guest) =>
        graphs[guest.Cluster].WalkDependents(guest.Guest.Vmid).Select(dependent => Find(dependent.Id)).OfType<ConnectedGuest>();

    /// <inheritdoc cref="DependencyGraph.WalkBackends"/>
    public IEnumerable<GuestView> WalkBackends(ConnectedGuest guest) => graphs[guest.Cluster].WalkBackends(guest.Guest.Vmid);

    /// <summary>True for the guest in which this server runs.</summary>
    public bool RunsServer(ConnectedGuest guest) => graphs[guest.Cluster].RunsServer(guest.Guest.Vmid);

    /// <inheritdoc cref="DependencyGraph.FindIsolationObstacle"/>
    public string? FindIsolationObstacle(string id) =>
        Find(id) is { } guest && graphs[guest.Cluster].Guests.ContainsKey(guest.Guest.Vmid)
            ? graphs[guest.Cluster].FindIsolationObstacle(guest.Guest.Vmid)
            : "it is not known yet which guests depend on it";

    /// <summary>Says by guest id what each guest waits for. See <see cref="DependencyOrder.FindWaits"/>.</summary>
    /// <param name="progress">The guests with unfinished work, by guest id.</param>
    /// <param name="followsStartupOrder">False to order by real use alone.</param>
    public Dictionary<string, string> FindWaits(IReadOnlyDictionary<string, GuestProgress> progress, bool followsStartupOrder)
    {
        var waits = new Dictionary<string, string>();
        foreach (var ofCluster in progress.Keys.Select(id => byId[id]).GroupBy(guest => guest.Cluster, guest => guest.Guest))
        {
            var graph = graphs[ofCluster.Key];
            var byVmid = ofCluster.DistinctBy(guest => guest.Vmid).ToDictionary(guest => guest.Vmid, guest => progress[guest.Id]);
            foreach (var (vmid, reason) in OrderOf(ofCluster.Key).FindWaits(byVmid, followsStartupOrder))
            {
                waits[graph.Guests[vmid].Id] = reason;
            }
        }

        return waits;
    }

    /// <inheritdoc cref="DependencyOrder.FindPlace"/>
    public (int Rank, int Depth, int InCycle) FindPlace(ConnectedGuest guest) => OrderOf(guest.Cluster).FindPlace(guest.Guest.Vmid);

    private DependencyOrder OrderOf(ClusterId cluster)
    {
        if (!orders.TryGetValue(cluster, out var order))
        {
            order = new(graphs[cluster]);
            orders[cluster] = order;
        }

        return order;
    }
}
