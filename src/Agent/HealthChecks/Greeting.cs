using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Health.Checks;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Takes the first step of a server's own protocol, and leaves without logging in. An open port says little there, because a master
/// process holds it even when the programs that serve clients can't start.
/// </summary>
internal static class Greeting
{
    public const string Welcome = "ok";

    /// <summary>Finds out how a server greets; null when it doesn't.</summary>
    public static async Task<HealthResult?> Discover(
        HealthResult request, MachineNetwork network, TimeSpan timeout, CancellationToken stopping)
    {
        var answer = await Exchange(request.Id, network, timeout, stopping);
        if (answer is null || (request.Id.IsDatabase && !DatabaseGreeting.IsLasting(answer)))
        {
            return null;
        }

        return request with { Run = answer };
    }

    /// <summary>Repeats it. A server may go on refusing anonymous clients, but must not begin to.</summary>
    public static async Task<HealthResult> Repeat(HealthResult old, MachineNetwork network, TimeSpan timeout, CancellationToken stopping)
    {
        if (await Exchange(old.Id, network, timeout, stopping) is not { } answer)
        {
            return new(old.Id, FailureType.NoAnswer);
        }

        if (answer is DatabaseGreeting.StartingUp)
        {
            return new(old.Id, FailureType.StillStarting);
        }

        var isAsBefore = answer is Welcome || answer == (old.Run ?? answer);
        return isAsBefore ? new(old.Id) : new(old.Id, CheckFailure.Describe($"it refuses clients with code {answer}"));
    }

    // Returns "ok", the code with which the server refuses the client, or null.
    private static async Task<string?> Exchange(CheckId server, MachineNetwork network, TimeSpan timeout, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(timeout);
        try
        {
            await using var connection = await network.Connect(server.Port, limit.Token);
            await using var stream = server.Port is 465 or 993 or 995 or 8883
                ? await MachineNetwork.StartTls(connection, SiteRequest.DefaultHost, limit.Token)
                : connection;
            return server.Name switch
            {
                CheckId.PostgreSql => await DatabaseGreeting.GreetPostgreSql(stream, limit.Token),
                CheckId.MySql => await DatabaseGreeting.GreetMySql(stream, limit.Token),
                "MQTT" => await ConnectMqtt(stream, limit.Token),
                "SMB" => await NegotiateSmb(stream, limit.Token),
                "Redis" => await Ask("PING", stream, limit.Token, "+PONG", "-NOAUTH", "-DENIED", "-NOPERM", "-BUSY"),
                "memcached" => await Ask("version", stream, limit.Token, "VERSION", "CLIENT_ERROR"),
                _ => await ReadBanner(server.Name, stream, limit.Token) ? Welcome : null,
            };
        }
        catch (Exception e) when (e is IOException or AuthenticationException or UnauthorizedAccessException or OperationCanceledException)
        {
            stopping.ThrowIfCancellationRequested();
            return null;
        }
    }

    private static async Task<bool> ReadBanner(string protocol, Stream stream, CancellationToken limit)
    {
        var (start, goodbye) = protocol switch
        {
            "IMAP" => ("* OK", "a LOGOUT\r\n"),
            "POP3" => ("+OK", "QUIT\r\n"),
            "SSH" => ("SSH-", null),
            "rsync" => ("@RSYNCD: ", null),
            _ => ("220", "QUIT\r\n"),
        };
        var buffer = new byte[1024];
        var length = await stream.ReadAtLeastAsync(buffer, start.Length + 1, throwOnEndOfStream: false, limit);
        var banner = Encoding.ASCII.GetString(buffer, 0, length);

        // Dovecot sends this while its authentication process doesn't answer, and the real greeting when that does.
        if (banner.StartsWith("* OK Waiting for", StringComparison.Ordinal) && banner.AsSpan().Count('\n') < 2)
        {
            banner = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer, limit));
        }

        // sshd works as it should when it sheds load. "220-" comes from postscreen, which penalises a client that speaks too early.
        string[] alive = ["Exceeded MaxStartups", "Not allowed at this time", "220-"];
        if (alive.Any(text => banner.StartsWith(text, StringComparison.Ordinal)))
        {
            return true;
        }

        if (!banner.StartsWith(start, StringComparison.Ordinal))
        {
            return false;
        }

        if (goodbye is not null)
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(goodbye), limit);
            _ = await stream.ReadAsync(buffer, limit);
        }

        return true;
    }

    // A server that asks for a login, or is busy with a client's script, is alive.
    private static async Task<string?> Ask(string command, Stream stream, CancellationToken limit, params string[] answers)
    {
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"{command}\r\n"), limit);
        var buffer = new byte[1024];
        var reply = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer, limit));
        return answers.Any(answer => reply.StartsWith(answer, StringComparison.Ordinal)) ? Welcome : null;
    }

    // MQTT 3.1.1 with a clean session. The client ID is random, because a broker disconnects another client that has the same one.
    private static async Task<string?> ConnectMqtt(Stream stream, CancellationToken limit)
    {
        const byte Connect = 0x10, Acknowledge = 0x20, Disconnect = 0xE0;
        var id = Encoding.ASCII.GetBytes($"nannyorleans{RandomNumberGenerator.GetHexString(8)}");
        byte[] packet = [Connect, (byte)(12 + id.Length), 0, 4, .. "MQTT"u8, 4, 0x02, 0, 10, 0, (byte)id.Length, .. id];
        await stream.WriteAsync(packet, limit);
        var reply = new byte[4];
        await stream.ReadExactlyAsync(reply, limit);
        if (reply is not [Acknowledge, 2, _, var code])
        {
            return null;
        }

        if (code is not 0)
        {
            return $"{code}";
        }

        await stream.WriteAsync(new byte[] { Disconnect, 0 }, limit);
        return Welcome;
    }

    // An SMB2 NEGOTIATE request for the dialects 2.0.2 to 3.0.2 ([MS-SMB2] 2.2.3), which comes before any login.
    private static async Task<string?> NegotiateSmb(Stream stream, CancellationToken limit)
    {
        byte[] signature = [0xFE, .. "SMB"u8];
        byte[] header = [.. signature, 64, .. new byte[59]];
        byte[] request = [36, 0, 4, 0, 1, .. new byte[31], 0x02, 0x02, 0x10, 0x02, 0x00, 0x03, 0x02, 0x03];
        byte[] packet = [0, 0, 0, (byte)(header.Length + request.Length), .. header, .. request];
        await stream.WriteAsync(packet, limit);
        var reply = new byte[1024];
        await stream.ReadAtLeastAsync(reply, 16, throwOnEndOfStream: true, limit);
        if (!reply.AsSpan(4).StartsWith(signature))
        {
            return null;
        }

        var status = BitConverter.ToUInt32(reply, 12);
        return status is 0 ? Welcome : $"{status:X8}";
    }
}
