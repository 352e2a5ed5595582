using System.Globalization;
using System.Net;
using System.Text;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Peers;

/// <summary>Adds their peers to the guests of an inventory. Not for use from two places at once.</summary>
internal sealed class PeerDiscovery(Host host, ContainerProbe probe, TimeSpan discoveryInterval, TimeProvider clock)
{
    private static readonly IPNetwork[] PrivateNetworks =
    [
        IPNetwork.Parse("10.0.0.0/8"), IPNetwork.Parse("172.16.0.0/12"), IPNetwork.Parse("192.168.0.0/16"),
        IPNetwork.Parse("100.64.0.0/10"), IPNetwork.Parse("fc00::/7"),
    ];

    private readonly PeerMemory memory = new(host, clock);
    private readonly ContainerResolvers resolvers = new(host, clock);
    private readonly SocketSampling sampling = new(discoveryInterval, clock);
    private readonly FileBytes file = new();

    // A guest can fill its routing table with a blocklist. It then only loses its discovered gateway or file servers.
    private readonly FileBytes textFile = new(1 << 20);

    /// <summary>Has the DNS servers and connections of a container read again, because a job has worked in it.</summary>
    public void NoteWork(Vmid vmid)
    {
        resolvers.MarkDue(vmid);
        sampling.MarkDue(vmid);
    }

    /// <summary>Has the connections of a container, or of all, read in the next inventory.</summary>
    public void Forget(Vmid? vmid) => sampling.MarkDue(vmid);

    /// <summary>Returns the guests with their peers.</summary>
    /// <param name="guests">All guests of this node.</param>
    /// <param name="confs">The configurations that could be read.</param>
    /// <param name="storages">This node's storages.</param>
    /// <param name="findInit">Returns the first process of a container that runs.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public async Task<IReadOnlyList<GuestSeen>> AddPeers(
        IReadOnlyList<GuestSeen> guests, IReadOnlyDictionary<Vmid, GuestConf> confs, IReadOnlyList<StorageCfg> storages,
        Func<Vmid, ProcessStat?> findInit, CancellationToken cancellationToken)
    {
        resolvers.BeginRound();
        memory.Prune(guests.Select(guest => guest.Vmid).ToHashSet());
        var localAddresses = guests.SelectMany(guest => guest.Addresses ?? []).ToHashSet();
        var servers = new StorageServers(host);
        var storageServers = storages.ToLookup(storage => storage.Name, servers.FindServer);
        var described = new List<GuestSeen>();
        foreach (var guest in guests)
        {
            memory.Replace(guest.Vmid, PeerMemory.Own, guest.Addresses ?? []);
            var storageNames = (guest.Disks ?? []).Select(disk => disk.Volume.Split(':')[0]);
            AddMounts(guest.Vmid, PeerFiles.Normalize(storageNames.SelectMany(name => storageServers[name])));
            if (findInit(guest.Vmid) is { } init)
            {
                ReadKernelFiles(guest, init, localAddresses);

                // A container that has not answered for its os-release would not answer this either.
                if (probe is ContainerProbe.LxcAttach && guest is { Problem: null, HasNoShell: false })
                {
                    memory.Replace(guest.Vmid, GuestPeer.Resolver, await resolvers.ReadIfDue(guest.Vmid, cancellationToken));
                }
            }

            described.Add(Describe(guest, confs.GetValueOrDefault(guest.Vmid)));
        }

        memory.Save();
        return described;
    }

    /// <summary>True for an address in a private network or in the guest's own subnet, so that no visitor is recorded.</summary>
    internal static bool MayBeGuest(IPAddress address, IReadOnlyList<IPAddress> own)
    {
        if (own.Contains(address))
        {
            return false;
        }

        return Array.Exists(PrivateNetworks, network => network.Contains(address)) || own.Any(mine => IsSameSubnet(mine, address));
    }

    // These are the kernel's own files, so no path of the container is followed and no read can hang.
    private void ReadKernelFiles(GuestSeen guest, ProcessStat init, HashSet<string> localAddresses)
    {
        var directory = string.Create(CultureInfo.InvariantCulture, $"/proc/{init.Pid}");
        var sockets = new SocketTable();
        if (sampling.TakeTurn(guest.Vmid))
        {
            sockets.Add(Read($"{directory}/net/tcp"));
            sockets.Add(Read($"{directory}/net/tcp6"));
        }

        var gateways = PeerFiles.FindGateways(ReadText($"{directory}/net/route"));
        var fileServers = PeerFiles.FindFileServers(ReadText($"{directory}/mounts"));
        if (!init.IsAlive())
        {
            return; // the files may have been those of another process
        }

        memory.Replace(guest.Vmid, GuestPeer.Gateway, gateways);
        AddMounts(guest.Vmid, fileServers);
        IPAddress[] own = [.. (guest.Addresses ?? []).Select(IPAddress.Parse)];
        foreach (var peer in sockets.FindPeers(address => MayBeGuest(address, own)))
        {
            memory.Add(guest.Vmid, peer, isStranger: !localAddresses.Contains(peer.Address));
        }
    }

    private void AddMounts(Vmid vmid, List<string> servers) => servers.ForEach(server => memory.Add(vmid, new(GuestPeer.Mount, server)));

    private GuestSeen Describe(GuestSeen guest, GuestConf? conf)
    {
        var remembered = memory.List(guest.Vmid);
        var configured = PeerFiles.Normalize(conf?.NameServers ?? []).Select(address => new GuestPeer(GuestPeer.Resolver, address));
        GuestPeer[] peers = [.. configured.Union(remembered.Where(peer => peer.Kind is not PeerMemory.Own)).Take(GuestPeer.MaxCount)];
        string[] lastAddresses = [.. remembered.Where(peer => peer.Kind is PeerMemory.Own).Select(peer => peer.Address)];
        return guest with
        {
            StartupOrder = conf?.StartupOrder,
            Peers = peers is [] ? null : peers,
            LastAddresses = guest.Addresses is null or [] && lastAddresses is not [] ? lastAddresses : null,
        };
    }

    // A file that can't be read is empty, as tcp6 is missing without IPv6.
    private ReadOnlySpan<byte> Read(string path)
    {
        _ = file.Read(path);
        return file.Content;
    }

    /// <summary>Reads a guest's routes or mounts; empty when they can't be read, or are larger than 1 MiB.</summary>
    internal string ReadText(string path) => textFile.Read(path) is 0 ? Encoding.UTF8.GetString(textFile.Content) : string.Empty;

    // The prefix lengths are not known here, so the usual /24 and /64 stand for them.
    private static bool IsSameSubnet(IPAddress own, IPAddress other)
    {
        var ownBytes = own.GetAddressBytes();
        var prefix = ownBytes.Length is 4 ? 3 : 8;
        return own.AddressFamily == other.AddressFamily && other.GetAddressBytes().AsSpan().StartsWith(ownBytes.AsSpan(0, prefix));
    }
}
