using System.Security.Authentication;
using System.Text;
using NannyOrleans.Health.Checks;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Reads the greeting of an SMTP, IMAP or POP3 server, and logs out. An open port says little there, because a master process holds it
/// even when the programs that serve clients can't start.
/// </summary>
internal static class MailGreeting
{
    /// <summary>Returns why the server did not greet; null when it did.</summary>
    public static async Task<CheckFailure?> Check(MachineNetwork network, int port, TimeSpan timeout, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(timeout);
        try
        {
            await using var connection = await network.Connect(port, limit.Token);
            await using var stream = port is 465 or 993 or 995
                ? await MachineNetwork.StartTls(connection, SiteRequest.DefaultHost, limit.Token)
                : connection;
            return await Greet(stream, limit.Token) ? null : new(FailureType.NoAnswer);
        }
        catch (Exception e) when (e is IOException or AuthenticationException or UnauthorizedAccessException or OperationCanceledException)
        {
            stopping.ThrowIfCancellationRequested();
            return new(FailureType.NoAnswer);
        }
    }

    private static async Task<bool> Greet(Stream stream, CancellationToken limit)
    {
        var buffer = new byte[1024];
        var greeting = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAtLeastAsync(buffer, 4, throwOnEndOfStream: false, limit));

        // Dovecot sends this while its authentication process doesn't answer, and the real greeting when that does.
        if (greeting.StartsWith("* OK Waiting for", StringComparison.Ordinal) && greeting.AsSpan().Count('\n') < 2)
        {
            greeting = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer, limit));
        }

        // An unfinished "220-" comes from postscreen, which penalises a client that speaks too early.
        if (greeting.StartsWith("220-", StringComparison.Ordinal))
        {
            return true;
        }

        var isImap = greeting.StartsWith("* OK", StringComparison.Ordinal);
        if (!isImap && !greeting.StartsWith("220", StringComparison.Ordinal) && !greeting.StartsWith("+OK", StringComparison.Ordinal))
        {
            return false;
        }

        await stream.WriteAsync(Encoding.ASCII.GetBytes(isImap ? "a LOGOUT\r\n" : "QUIT\r\n"), limit);
        _ = await stream.ReadAsync(buffer, limit);
        return true;
    }
}
