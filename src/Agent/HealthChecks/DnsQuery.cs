using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Health.Checks;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>The header of a DNS server's reply.</summary>
/// <param name="Code">Its RCODE.</param>
/// <param name="IsAuthoritative">True when the server needed no other server for it.</param>
/// <param name="HasAnswer">True when it has at least one record.</param>
internal sealed record DnsReply(int Code, bool IsAuthoritative, bool HasAnswer)
{
    /// <summary>Null for an answer, also for "no such name".</summary>
    public CheckFailure? Failure => Code is 0 or CheckFailure.NoSuchName ? null : new(FailureType.DnsStatus, Code: Code);
}

/// <summary>Sends single DNS queries (RFC 1035). Each returns null when there is no reply.</summary>
internal static class DnsQuery
{
    private const byte RecursionDesired = 0x01, StatusOpcode = 0x10;

    /// <summary>Queries the IPv4 address of a valid host name.</summary>
    public static Task<DnsReply?> LookUp(MachineNetwork network, int port, string name, TimeSpan timeout, CancellationToken stopping) =>
        Send(network, port, RecursionDesired, name, timeout, stopping);

    /// <summary>Queries the server's status. Nearly all servers reply "not implemented", which shows that they work.</summary>
    public static Task<DnsReply?> AskStatus(MachineNetwork network, int port, TimeSpan timeout, CancellationToken stopping) =>
        Send(network, port, StatusOpcode, "localhost", timeout, stopping);

    private static async Task<DnsReply?> Send(
        MachineNetwork network, int port, byte flags, string name, TimeSpan timeout, CancellationToken stopping)
    {
        const int HeaderLength = 12, IsReply = 0x80, IsAuthoritative = 0x04;
        var labels = name.Split('.').SelectMany(label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length));
        byte[] query = [.. RandomNumberGenerator.GetBytes(2), flags, 0, 0, 1, 0, 0, 0, 0, 0, 0, .. labels, 0, 0, 1, 0, 1];
        var reply = await network.Exchange(port, query, timeout, stopping);
        if (reply.Length < HeaderLength || reply[0] != query[0] || reply[1] != query[1] || (reply[2] & IsReply) is 0)
        {
            return null;
        }

        return new(reply[3] & 0x0F, (reply[2] & IsAuthoritative) is not 0, HasAnswer: reply[6] + reply[7] > 0);
    }
}
