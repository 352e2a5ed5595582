using System.Globalization;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>How a request has ended.</summary>
internal enum SiteReply
{
    /// <summary>An HTTP status came back.</summary>
    Status,

    /// <summary>No connection was made.</summary>
    Unreachable,

    /// <summary>Nothing came back in time.</summary>
    Silence,

    /// <summary>The connection was closed, or a record of TLS came back. The port may speak the other one of HTTP and HTTPS.</summary>
    Rejected,

    /// <summary>Another protocol has answered.</summary>
    Foreign,
}

/// <summary>One <c>GET /</c>. Only the status counts: no redirect is followed, and any certificate is taken.</summary>
internal sealed record SiteRequest(SiteReply Reply, bool UsesTls, int Status = 0)
{
    private const int LongestAnswer = 256 << 10;
    private const byte TlsAlert = 0x15;

    private static readonly TimeSpan TimeForPage = TimeSpan.FromMilliseconds(200);

    public bool IsGood => Reply is SiteReply.Status && Status < 500;

    private static ReadOnlySpan<byte> Text =>
        "GET / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: NannyOrleans-probe\r\nAccept: */*\r\nConnection: close\r\n\r\n"u8;

    public static async Task<SiteRequest> Send(NetworkProbes network, int port, bool usesTls, TimeSpan time, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(time);
        var isConnected = false;
        try
        {
            await using var connection = await network.Connect(port, limit.Token);
            isConnected = true;
            if (!usesTls)
            {
                return await Exchange(connection, usesTls, limit.Token);
            }

            await using var tls = new SslStream(connection);
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
                RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
            };
            await tls.AuthenticateAsClientAsync(options, limit.Token);
            return await Exchange(tls, usesTls, limit.Token);
        }
        catch (Exception e) when (e is IOException or AuthenticationException or UnauthorizedAccessException or OperationCanceledException)
        {
            stopping.ThrowIfCancellationRequested();
            if (!isConnected)
            {
                return new(SiteReply.Unreachable, usesTls);
            }

            return new(limit.IsCancellationRequested ? SiteReply.Silence : SiteReply.Rejected, usesTls);
        }
    }

    private static async Task<SiteRequest> Exchange(Stream stream, bool usesTls, CancellationToken limit)
    {
        await stream.WriteAsync(Text.ToArray(), limit);
        var buffer = new byte[8192];
        var lengthOfStatus = "HTTP/1.1 200".Length;
        var length = await stream.ReadAtLeastAsync(buffer, lengthOfStatus, throwOnEndOfStream: false, limit);
        if (length is 0 || buffer[0] is TlsAlert)
        {
            return new(SiteReply.Rejected, usesTls);
        }

        if (Encoding.ASCII.GetString(buffer, 0, Math.Min(length, lengthOfStatus)).Split(' ') is not ["HTTP/1.0" or "HTTP/1.1", var code]
            || !int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out var status))
        {
            return new(SiteReply.Foreign, usesTls);
        }

        await ReadPage(stream, buffer, limit);
        return new(SiteReply.Status, usesTls, status);
    }

    // A server logs an error for a client that hangs up in the middle of its page.
    private static async Task ReadPage(Stream stream, byte[] buffer, CancellationToken limit)
    {
        using var shortLimit = CancellationTokenSource.CreateLinkedTokenSource(limit);
        shortLimit.CancelAfter(TimeForPage);
        try
        {
            var total = 0;
            while (total < LongestAnswer && await stream.ReadAsync(buffer, shortLimit.Token) is > 0 and var length)
            {
                total += length;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The status is known.
        }
    }
}
