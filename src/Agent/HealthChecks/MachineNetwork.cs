using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Connections to one machine, and the owner's HTTP and TCP checks. A URL's host is only the name that is asked for.
/// </summary>
/// <param name="addresses">The guest's addresses, tried in this order.</param>
/// <param name="process">A process of the container, whose network namespace connects; null for this machine's own.</param>
internal sealed partial class MachineNetwork(IReadOnlyList<IPAddress> addresses, int? process)
{
    private const int LongestAnswer = 1 << 20;

    /// <summary>True once the machine has accepted a connection or answered a datagram.</summary>
    public bool HasConnected { get; private set; }

    /// <summary>Starts TLS on a connection, and accepts any certificate.</summary>
    public static async Task<SslStream> StartTls(Stream connection, string host, CancellationToken limit)
    {
        var tls = new SslStream(connection);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        };
        try
        {
            await tls.AuthenticateAsClientAsync(options, limit);
            return tls;
        }
        catch
        {
            await tls.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs one of the owner's checks.</summary>
    public async Task<ProbeResult[]> Run(Probe probe, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(TimeSpan.FromSeconds(10));
        try
        {
            if (probe.Port is not { } port)
            {
                return await Get(probe, limit.Token);
            }

            await using var connection = await Connect(port, limit.Token);
            return [new($"{probe}")];
        }
        catch (Exception e) when (e is HttpRequestException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            stopping.ThrowIfCancellationRequested();
            if (limit.IsCancellationRequested)
            {
                return [new($"{probe}", "no answer in 10 s")];
            }

            return [new($"{probe}", PlainText.Of(e.GetBaseException().Message, 200))];
        }
    }

    // The certificate is judged apart from the page, so that a self-signed one does not hide what the page does.
    private async Task<ProbeResult[]> Get(Probe probe, CancellationToken limit)
    {
        ProbeResult[] certificate = [];
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, UseCookies = false };
        handler.ConnectCallback = async (to, cancelled) => await Connect(to.DnsEndPoint.Port, cancelled);
        handler.SslOptions.CertificateChainPolicy =
            new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, errors) =>
        {
            var nameProblem = errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? "wrong" : null;
            var chainProblem = errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) ? "expired or untrusted" : null;
            certificate = [new($"certificate's name at {probe.Url}", nameProblem), new($"certificate at {probe.Url}", chainProblem)];
            return shown is not null;
        };
        using var client = new HttpClient(handler);
        using var answer = await client.GetAsync(new Uri(probe.Url!), HttpCompletionOption.ResponseHeadersRead, limit);
        var problem = await PageProblem(probe, answer, limit);
        return [new($"{probe}", problem), .. certificate];
    }

    private static async Task<string?> PageProblem(Probe probe, HttpResponseMessage answer, CancellationToken limit)
    {
        var status = (int)answer.StatusCode;
        var isExpected = status == probe.Status || (probe.Status is null && status < 400);
        if (!isExpected)
        {
            return $"status {status}";
        }

        if (probe.Text is not { } text)
        {
            return null;
        }

        var body = new byte[LongestAnswer];
        var content = await answer.Content.ReadAsStreamAsync(limit);
        var length = await content.ReadAtLeastAsync(body, body.Length, false, limit);
        var hasText = body.AsSpan(0, length).IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;
        return hasText ? null : "the text is missing";
    }

    /// <summary>Sends a datagram, and gives the beginning of the reply; empty when there is none.</summary>
    public async Task<byte[]> Exchange(int port, byte[] datagram, TimeSpan time, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(time);
        foreach (var address in addresses)
        {
            try
            {
                using var socket = await Open(address.AddressFamily, SocketType.Dgram);
                await socket.ConnectAsync(address, port, limit.Token);
                await socket.SendAsync(datagram, limit.Token);
                var reply = new byte[4096];
                var length = await socket.ReceiveAsync(reply, limit.Token);
                HasConnected = true;
                return reply[..length];
            }
            catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                stopping.ThrowIfCancellationRequested();
            }
        }

        return [];
    }

    /// <summary>Connects to the first address that takes the connection.</summary>
    public async Task<Stream> Connect(int port, CancellationToken limit)
    {
        string? problem = null;
        foreach (var address in addresses)
        {
            Socket? socket = null;
            try
            {
                socket = await Open(address.AddressFamily, SocketType.Stream);
                await socket.ConnectAsync(address, port, limit);
                var stream = new NetworkStream(socket, ownsSocket: true);
                socket = null;
                HasConnected = true;
                return stream;
            }
            catch (SocketException e)
            {
                problem ??= e.Message;
            }
            finally
            {
                socket?.Dispose();
            }
        }

        throw new IOException(problem ?? "the guest's address is unknown");
    }

    // A socket stays in the namespace that it was made in. The thread that enters the container's ends at once.
    private async Task<Socket> Open(AddressFamily family, SocketType type)
    {
        const int NetworkNamespace = 0x40000000, Inet = 2, Inet6 = 10, CloseOnExec = 0x80000;
        if (process is null)
        {
            return new(family, type, type is SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        }

        using var network = File.OpenHandle($"/proc/{process}/ns/net");
        var descriptor = -1;
        var domain = family is AddressFamily.InterNetwork ? Inet : Inet6;
        var thread = new Thread(() =>
        {
            if (Enter(network, NetworkNamespace) is 0)
            {
                descriptor = MakeSocket(domain, (int)type | CloseOnExec, 0); // Linux numbers these two types as .NET does
            }
        });
        thread.Start();
        await Task.Run(thread.Join);
        if (descriptor < 0)
        {
            throw new SocketException((int)SocketError.AccessDenied);
        }

        return new(new SafeSocketHandle(descriptor, true));
    }

    [LibraryImport("libc", EntryPoint = "setns")]
    private static partial int Enter(SafeHandle space, int kind);

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int MakeSocket(int domain, int type, int protocol);
}
