using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace NannyOrleans.Tests.Support;

/// <summary>Ports for processes that are told theirs.</summary>
internal static class Port
{
    // A program binds its port seconds later, and again after a restart. The UDP port of the same number keeps other tests from it.
    private static readonly ConcurrentBag<UdpClient> Claims = [];

    /// <summary>One that nobody listens at, below those that outgoing connections get: one of those could have it when a process is started again.</summary>
    public static int Free()
    {
        while (true)
        {
            using var probe = new TcpListener(IPAddress.Loopback, RandomNumberGenerator.GetInt32(15000, 32000));
            try
            {
                probe.Start();
                var address = (IPEndPoint)probe.LocalEndpoint;
                Claims.Add(new(address));
                return address.Port;
            }
            catch (SocketException)
            {
                // somebody has it
            }
        }
    }
}
