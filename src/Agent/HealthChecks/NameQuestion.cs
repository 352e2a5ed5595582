using System.Security.Cryptography;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>What a name server has replied.</summary>
/// <param name="Code">Its RCODE.</param>
/// <param name="IsOwn">True when the answer is authoritative: it needed no other server.</param>
internal sealed record NameReply(int Code, bool IsOwn)
{
    /// <summary>Null for an answer, also for "no such name".</summary>
    public string? Problem => Code switch
    {
        0 or 3 => null,
        2 => "status SERVFAIL",
        5 => "status REFUSED",
        _ => $"status {Code}",
    };
}

/// <summary>Two questions that a name server can answer without any other (RFC 1035, RFC 6761).</summary>
internal static class NameQuestion
{
    /// <summary>Asks for the address of <c>localhost</c>; null for silence.</summary>
    public static Task<NameReply?> Localhost(NetworkProbes network, int port, TimeSpan time, CancellationToken stopping) =>
        Ask(network, port, flags: 0x01, time, stopping);

    /// <summary>Asks for the server's status. Nearly all reply "not implemented", and that shows that they work.</summary>
    public static Task<NameReply?> Status(NetworkProbes network, int port, TimeSpan time, CancellationToken stopping) =>
        Ask(network, port, flags: 0x10, time, stopping);

    private static async Task<NameReply?> Ask(NetworkProbes network, int port, byte flags, TimeSpan time, CancellationToken stopping)
    {
        const int HeaderLength = 12, IsReply = 0x80, IsAuthoritative = 0x04;
        byte[] question = [.. RandomNumberGenerator.GetBytes(2), flags, 0, 0, 1, 0, 0, 0, 0, 0, 0, 9, .. "localhost"u8, 0, 0, 1, 0, 1];
        var reply = await network.Exchange(port, question, time, stopping);
        if (reply.Length < HeaderLength || reply[0] != question[0] || reply[1] != question[1] || (reply[2] & IsReply) is 0)
        {
            return null;
        }

        return new(reply[3] & 0x0F, (reply[2] & IsAuthoritative) is not 0);
    }
}
