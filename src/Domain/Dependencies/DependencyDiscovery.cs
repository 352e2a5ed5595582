using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>Turns the peers that the guests of one cluster report into dependencies, and leaves out the false ones.</summary>
internal static class DependencyDiscovery
{
    // A guest that connects to at least this many guests, and to three quarters of all, is taken for a monitor.
    private const int FewestMonitored = 8;

    // SSH, syslog, Loki, Munin, Beats, NRPE, Checkmk, node_exporter, Zabbix, Netdata, Beszel and Glances: no service fails without them.
    private static readonly HashSet<int> ManagementPorts =
        [22, 514, 6514, 3100, 4949, 5044, 5666, 6556, 9100, 10050, 10051, 19999, 45876, 61208];

    public static Dependency[] Find(IReadOnlyDictionary<Vmid, GuestView> guests, IReadOnlySet<string> serverMacs)
    {
        var uses = ListUses(guests).Distinct().ToList();
        var gateways = uses.Where(use => use.Reason.Kind is GuestPeer.Gateway).Select(use => (use.Dependent, use.Provider)).ToHashSet();
        var servers = guests.Values.Where(guest => RunsServer(guest, serverMacs)).Select(guest => guest.Vmid).ToHashSet();
        var monitors = FindMonitors(uses, guests.Values.Count(guest => guest.Seen.Status is GuestStatus.Running));
        uses.RemoveAll(use => use.Reason.Kind is DependencyReason.Connection && IsIncidental(use));
        return
        [
            .. uses.GroupBy(use => (use.Dependent, use.Provider), use => use.Reason)
                .Select(pair => new Dependency(pair.Key.Dependent, pair.Key.Provider, [.. pair.OrderBy(reason => reason.Port)])),
        ];

        bool IsIncidental(Use connection)
        {
            // Connections that a gateway forwards seem to come from the gateway itself.
            var isForwarded = gateways.Contains((connection.Provider, connection.Dependent));
            var isOurAgent = servers.Contains(connection.Provider) && guests[connection.Dependent].Agent is not null;
            return isForwarded || isOurAgent || servers.Contains(connection.Dependent) || monitors.Contains(connection.Dependent);
        }
    }

    public static bool RunsServer(GuestView guest, IReadOnlySet<string> serverMacs) =>
        guest.Seen.Networks?.Any(network => network.Mac is not null && serverMacs.Contains(network.Mac)) is true;

    private static IEnumerable<Use> ListUses(IReadOnlyDictionary<Vmid, GuestView> guests)
    {
        var owners = FindOwners(guests.Values);
        foreach (var guest in guests.Values)
        {
            var own = AddressesOf(guest).ToHashSet();
            foreach (var peer in guest.Seen.Peers ?? [])
            {
                if (own.Contains(peer.Address) || !owners.TryGetValue(peer.Address, out var other) || ManagementPorts.Contains(peer.Port))
                {
                    continue;
                }

                if (peer.Kind is GuestPeer.Resolver or GuestPeer.Gateway or GuestPeer.Mount)
                {
                    yield return new(guest.Vmid, other, new(peer.Kind, null));
                }
                else if (peer.Kind is GuestPeer.Server)
                {
                    yield return new(guest.Vmid, other, new(DependencyReason.Connection, peer.Port));
                }
                else if (peer.Kind is GuestPeer.Client)
                {
                    yield return new(other, guest.Vmid, new(DependencyReason.Connection, peer.Port));
                }
            }
        }
    }

    // An address that several running guests have, such as that of Docker's bridge, belongs to none. A stopped clone does not compete.
    private static Dictionary<string, Vmid> FindOwners(IEnumerable<GuestView> guests)
    {
        var owners = new Dictionary<string, Vmid>();
        var claims = guests.SelectMany(AddressesOf, (guest, address) => (Guest: guest, Address: address));
        foreach (var claimants in claims.GroupBy(claim => claim.Address, claim => claim.Guest))
        {
            var running = claimants.Where(guest => guest.Seen.Status is not GuestStatus.Stopped).ToArray();
            var candidates = running is [] ? [.. claimants] : running;
            if (candidates is [var owner])
            {
                owners[claimants.Key] = owner.Vmid;
            }
        }

        return owners;
    }

    private static IEnumerable<string> AddressesOf(GuestView guest)
    {
        var configured = (guest.Seen.Networks ?? []).Select(network => network.Address).OfType<string>();
        return configured.Union(guest.Seen.Addresses ?? []).Union(guest.Seen.LastAddresses ?? []);
    }

    private static HashSet<Vmid> FindMonitors(List<Use> uses, int runningGuests)
    {
        var fewest = Math.Max(FewestMonitored, (runningGuests - 1) * 3 / 4);
        var connected = uses.Where(use => use.Reason.Kind is DependencyReason.Connection).DistinctBy(use => (use.Dependent, use.Provider));
        return [.. connected.CountBy(use => use.Dependent).Where(count => count.Value >= fewest).Select(count => count.Key)];
    }

    private sealed record Use(Vmid Dependent, Vmid Provider, DependencyReason Reason);
}
