using System.Globalization;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using NannyOrleans.Health.Observations;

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

/// <summary>One <c>GET</c>, of which only the status and a redirect count. Any certificate is accepted.</summary>
internal sealed record SiteRequest(Uri Url, SiteReply Reply, int Status = 0)
{
    /// <summary>The name under which the default site of a port is requested.</summary>
    public const string DefaultHost = "localhost";

    private const int LongestAnswer = 256 << 10;
    private const int LongestRedirect = 2000;
    private const byte TlsAlert = 0x15;

    private static readonly TimeSpan TimeForPage = TimeSpan.FromMilliseconds(200);

    public bool UsesTls => Url.Scheme == Uri.UriSchemeHttps;

    /// <summary>Where a redirect leads; null for any other answer.</summary>
    public Uri? Redirect { get; init; }

    /// <summary>The host names in the server's certificate, without wildcards.</summary>
    public IReadOnlyList<string> CertificateNames { get; init; } = [];

    /// <summary>Sends it to the machine, whichever host the URL names.</summary>
    public static async Task<SiteRequest> Send(MachineNetwork network, Uri url, TimeSpan timeout, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(timeout);
        var isConnected = false;
        try
        {
            await using var connection = await network.Connect(url.Port, limit.Token);
            isConnected = true;
            if (url.Scheme != Uri.UriSchemeHttps)
            {
                return await Exchange(connection, url, limit.Token);
            }

            await using var tls = await MachineNetwork.StartTls(connection, url.Host, limit.Token);
            return await Exchange(tls, url, limit.Token) with { CertificateNames = ReadNames(tls.RemoteCertificate as X509Certificate2) };
        }
        catch (Exception e) when (e is IOException or AuthenticationException or UnauthorizedAccessException or OperationCanceledException)
        {
            stopping.ThrowIfCancellationRequested();
            if (!isConnected)
            {
                return new(url, SiteReply.Unreachable);
            }

            return new(url, limit.IsCancellationRequested ? SiteReply.Silence : SiteReply.Rejected);
        }
    }

    private static string[] ReadNames(X509Certificate2? certificate)
    {
        try
        {
            var names = certificate?.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(list => list.EnumerateDnsNames());
            return [.. (names ?? []).Select(name => name.ToLowerInvariant()).Where(ObservationReader.IsHostName).Except([DefaultHost])];
        }
        catch (CryptographicException)
        {
            return []; // a malformed extension
        }
    }

    private static async Task<SiteRequest> Exchange(Stream stream, Uri url, CancellationToken limit)
    {
        var host = url.Host is DefaultHost ? DefaultHost : url.Authority;
        var request = $"GET {url.PathAndQuery} HTTP/1.1\r\nHost: {host}\r\n"
            + "User-Agent: NannyOrleans-probe\r\nAccept: */*\r\nConnection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request), limit);
        var start = new byte[8192];
        var lengthOfStatus = "HTTP/1.1 200".Length;
        var length = await stream.ReadAtLeastAsync(start, lengthOfStatus, throwOnEndOfStream: false, limit);
        if (length is 0 || start[0] is TlsAlert)
        {
            return new(url, SiteReply.Rejected);
        }

        if (Encoding.ASCII.GetString(start, 0, Math.Min(length, lengthOfStatus)).Split(' ') is not ["HTTP/1.0" or "HTTP/1.1", var code]
            || !int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out var status))
        {
            return new(url, SiteReply.Foreign);
        }

        length = await ReadPage(stream, start, length, limit);
        if (status is not (301 or 302 or 303 or 307 or 308))
        {
            return new(url, SiteReply.Status, status);
        }

        return new(url, SiteReply.Status, status) { Redirect = FindLocation(url, Encoding.ASCII.GetString(start, 0, length)) };
    }

    private static Uri? FindLocation(Uri url, string answer)
    {
        const string Name = "Location:";
        var headers = answer.Split('\n').SkipLast(1).Select(line => line.Trim()).TakeWhile(line => line is not "");
        var location = headers.FirstOrDefault(line => line.StartsWith(Name, StringComparison.OrdinalIgnoreCase))?[Name.Length..].Trim();
        if (location is not { Length: > 0 and <= LongestRedirect } || !Uri.TryCreate(url, location, out var target))
        {
            return null;
        }

        return target is { Scheme: "http" or "https", UserInfo: "" } ? target : null;
    }

    // Reads the rest too, because a server logs an error for a client that hangs up in the middle of a page. Returns the length of start.
    private static async Task<int> ReadPage(Stream stream, byte[] start, int length, CancellationToken limit)
    {
        using var shortLimit = CancellationTokenSource.CreateLinkedTokenSource(limit);
        shortLimit.CancelAfter(TimeForPage);
        var rest = new byte[8192];
        try
        {
            while (length < LongestAnswer)
            {
                var read = await stream.ReadAsync(length < start.Length ? start.AsMemory(length) : rest, shortLimit.Token);
                if (read is 0)
                {
                    break;
                }

                length += read;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The status is already known.
        }

        return Math.Min(length, start.Length);
    }
}
