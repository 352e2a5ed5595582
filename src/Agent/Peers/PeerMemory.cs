using System.Globalization;
using System.Text;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Peers;

/// <summary>
/// Remembers the peers of guests for two weeks, also across a restart of the agent. Connections come and go by the second, but this
/// list only changes for a new peer, so it causes few inventory changes and about one write a day.
/// </summary>
internal sealed class PeerMemory(Host host, TimeProvider clock)
{
    /// <summary>The kind of a guest's own addresses, which are remembered so that it stays a provider while it reboots.</summary>
    public const string Own = "own";

    private const int KeptDays = 14;

    // The rest of GuestPeer.MaxCount is left for resolvers, gateways and mounts, and for the guests of this node.
    private const int MostStrangers = 64;

    private bool isChanged;

    private string FilePath => $"{host.State}/peers";

    private int Today => (int)(clock.GetUtcNow().ToUnixTimeSeconds() / 86_400);

    // For each vmid, the peers with the day on which they were last seen.
    private Dictionary<int, Dictionary<GuestPeer, int>> Guests => field ??= Load();

    /// <summary>Notes a peer that was seen now.</summary>
    /// <param name="vmid">The guest.</param>
    /// <param name="peer">Its peer.</param>
    /// <param name="isStranger">True when it may be any computer. These must not crowd out the peers that are known to matter.</param>
    public void Add(Vmid vmid, GuestPeer peer, bool isStranger = false)
    {
        var peers = PeersOf(Guests, vmid.Value);
        var hasRoom = peers.Count < (isStranger ? MostStrangers : GuestPeer.MaxCount);
        if (peers.TryGetValue(peer, out var day) ? day != Today : hasRoom)
        {
            peers[peer] = Today;
            isChanged = true;
        }
    }

    /// <summary>Replaces the peers of one kind. An empty list changes nothing, because a guest that boots has no addresses yet.</summary>
    public void Replace(Vmid vmid, string kind, IReadOnlyList<string> addresses)
    {
        if (addresses.Count is 0)
        {
            return;
        }

        RemoveWhere(PeersOf(Guests, vmid.Value), (peer, _) => peer.Kind == kind && !addresses.Contains(peer.Address));
        foreach (var address in addresses)
        {
            Add(vmid, new(kind, address));
        }
    }

    /// <summary>Lists the peers of a guest in a fixed order.</summary>
    public List<GuestPeer> List(Vmid vmid)
    {
        if (!Guests.TryGetValue(vmid.Value, out var peers))
        {
            return [];
        }

        return [.. peers.Keys.OrderBy(Format, StringComparer.Ordinal)];
    }

    /// <summary>Forgets the guests that have left this node, and the connections and mounts that were not seen for two weeks.</summary>
    public void Prune(IReadOnlySet<Vmid> present)
    {
        var oldest = Today - KeptDays;
        foreach (var (vmid, peers) in Guests)
        {
            RemoveWhere(peers, (peer, day) => day < oldest && peer.Kind is GuestPeer.Client or GuestPeer.Server or GuestPeer.Mount);
            if (!present.Contains(new(vmid)))
            {
                isChanged |= peers.Count > 0;
                Guests.Remove(vmid);
            }
        }
    }

    /// <summary>Writes the file if anything has changed.</summary>
    public void Save()
    {
        if (!isChanged)
        {
            return;
        }

        var text = new StringBuilder();
        foreach (var (vmid, peers) in Guests)
        {
            foreach (var (peer, day) in peers)
            {
                text.Append(CultureInfo.InvariantCulture, $"{vmid} {day} {Format(peer)}\n");
            }
        }

        try
        {
            DurableFile.Write(FilePath, Encoding.UTF8.GetBytes(text.ToString()));
            isChanged = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A full disk must not stop the inventory. The next one tries again.
        }
    }

    private Dictionary<int, Dictionary<GuestPeer, int>> Load()
    {
        var guests = new Dictionary<int, Dictionary<GuestPeer, int>>();
        var file = new FileBytes();
        _ = file.Read(FilePath); // without the file, the peers are discovered again
        foreach (var line in Encoding.UTF8.GetString(file.Content).Split('\n'))
        {
            if (line.Split(' ') is [var vmidText, var dayText, { Length: < 16 } kind, { Length: < 64 } address, var portText]
                && TryParse(vmidText, out var vmid) && TryParse(dayText, out var day) && TryParse(portText, out var port)
                && PeersOf(guests, vmid).Count < GuestPeer.MaxCount)
            {
                guests[vmid][new(kind, address) { Port = port }] = day;
            }
        }

        return guests;
    }

    private void RemoveWhere(Dictionary<GuestPeer, int> peers, Func<GuestPeer, int, bool> isObsolete)
    {
        foreach (var (peer, day) in peers)
        {
            if (isObsolete(peer, day))
            {
                isChanged |= peers.Remove(peer);
            }
        }
    }

    private static Dictionary<GuestPeer, int> PeersOf(Dictionary<int, Dictionary<GuestPeer, int>> guests, int vmid)
    {
        if (!guests.TryGetValue(vmid, out var peers))
        {
            peers = [];
            guests[vmid] = peers;
        }

        return peers;
    }

    private static string Format(GuestPeer peer) => string.Create(CultureInfo.InvariantCulture, $"{peer.Kind} {peer.Address} {peer.Port}");

    private static bool TryParse(string text, out int number) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
