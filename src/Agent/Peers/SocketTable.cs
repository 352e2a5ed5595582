using System.Globalization;
using System.Net;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Peers;

/// <summary>Finds the clients and servers of a network namespace in its <c>tcp</c> and <c>tcp6</c> tables.</summary>
internal sealed class SocketTable
{
    // A busy server has more connections, but they come from the same few guests or from the internet.
    private const int MostConnections = 20_000;

    private readonly HashSet<int> listening = [];
    private readonly HashSet<Connection> connections = [];

    /// <summary>Adds the rows of one table. Closing connections count, because a short request is often only seen as TIME_WAIT.</summary>
    public void Add(ReadOnlySpan<byte> table)
    {
        foreach (var range in table.Split((byte)'\n'))
        {
            var row = table[range];
            TakeField(ref row); // the row's number
            var local = TakeField(ref row);
            var remote = TakeField(ref row);
            var state = TakeField(ref row);
            if (!TryParsePort(local, out var localPort) || !TryParsePort(remote, out var remotePort))
            {
                continue;
            }

            var isOpening = state.SequenceEqual("02"u8) || state.SequenceEqual("03"u8);
            if (state.SequenceEqual("0A"u8))
            {
                listening.Add(localPort);
            }
            else if (!isOpening && connections.Count < MostConnections && KernelAddress.Parse(remote[..^5]) is { } address)
            {
                connections.Add(new(address, localPort, remotePort));
            }
        }
    }

    /// <summary>Lists the other ends of the connections, without duplicates.</summary>
    public HashSet<GuestPeer> FindPeers(Func<IPAddress, bool> mayBeGuest)
    {
        var peers = new HashSet<GuestPeer>();
        foreach (var (address, localPort, remotePort) in connections)
        {
            if (!mayBeGuest(address))
            {
                continue;
            }

            // The connections of a service that has just stopped outlive its listener, and their remote port is the client's high one.
            if (listening.Contains(localPort))
            {
                peers.Add(new(GuestPeer.Client, address.ToString()) { Port = localPort });
            }
            else if (localPort > remotePort && remotePort < FirstEphemeralPort)
            {
                peers.Add(new(GuestPeer.Server, address.ToString()) { Port = remotePort });
            }
        }

        return peers;
    }

    private static ReadOnlySpan<byte> TakeField(scoped ref ReadOnlySpan<byte> row)
    {
        var rest = row.TrimStart((byte)' ');
        var end = rest.IndexOf((byte)' ');
        if (end < 0)
        {
            end = rest.Length;
        }

        row = rest[end..];
        return rest[..end];
    }

    // An endpoint is ADDRESS:PORT, and the port has four hex digits.
    private static bool TryParsePort(ReadOnlySpan<byte> endpoint, out int port)
    {
        port = 0;
        return endpoint.Length > 5 && endpoint[^5] is (byte)':'
            && int.TryParse(endpoint[^4..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out port);
    }

    private const int FirstEphemeralPort = 32768;

    private sealed record Connection(IPAddress Remote, int LocalPort, int RemotePort);
}
