using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace NannyOrleans.Deploy.Tests;

/// <summary>The examples for HAProxy and nginx, running: as they are, but for addresses and for what takes a larger machine.</summary>
internal sealed class Balancer : IAsyncDisposable
{
    private readonly string directory;
    private readonly X509Certificate2 certificate;

    /// <param name="name">haproxy or nginx.</param>
    /// <param name="data">Where its files are.</param>
    /// <param name="servers">Two Api processes; where there is one, the other is down.</param>
    public Balancer(string name, DataDirectory data, params IReadOnlyList<Uri> servers)
    {
        Assert.SkipUnless(Deployment.ToolIs(name), $"{name} is needed. On Debian: apt-get install {name}");
        directory = Directory.CreateDirectory(data.PathOf($"{name}-{Port}")).FullName;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        string[] behind = [servers[0].Authority, servers.Count > 1 ? servers[1].Authority : $"127.0.0.1:{NannyOrleans.Tests.Support.Port.Free()}"];
        behind = [.. behind, behind[0]]; // the examples have three servers
        Program = new(name is "haproxy" ? HAProxy(behind, key) : Nginx(behind, key), new Dictionary<string, string> { ["NANNY_TLS"] = PathOf("tls.pem") });
    }

    public int Port { get; } = NannyOrleans.Tests.Support.Port.Free();

    public Uri Url => new($"https://127.0.0.1:{Port}");

    public RunningProgram Program { get; }

    /// <summary>A client that knows its certificate.</summary>
    public HttpClient Client(string host = "127.0.0.1") =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, SslOptions = { RemoteCertificateValidationCallback = IsShown } }) { BaseAddress = new($"https://{host}:{Port}") };

    /// <summary>Whether a certificate is this one's.</summary>
    public bool IsShown(object asked, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors) =>
        shown?.GetCertHashString(HashAlgorithmName.SHA256) == certificate.GetCertHashString(HashAlgorithmName.SHA256);

    public async ValueTask DisposeAsync()
    {
        await Program.DisposeAsync();
        certificate.Dispose();
    }

    private string PathOf(string file) => Path.Combine(directory, file);

    private string[] HAProxy(string[] servers, ECDsa key)
    {
        var config = OnLoopback(File.ReadAllText(Deployment.PathOf("haproxy/haproxy.cfg")), "bind ", 8443)
            .Replace("server1:8090", servers[0], StringComparison.Ordinal)
            .Replace("server2:8090", servers[1], StringComparison.Ordinal)
            .Replace("server3:8090", servers[2], StringComparison.Ordinal)
            .Replace("maxconn 50000", "maxconn 100", StringComparison.Ordinal); // which takes fewer descriptors than there may be here
        File.WriteAllText(PathOf("haproxy.cfg"), config);
        File.WriteAllText(PathOf("tls.pem"), $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        return ["/usr/sbin/haproxy", "-db", "-f", PathOf("haproxy.cfg")];
    }

    private string[] Nginx(string[] servers, ECDsa key)
    {
        var config = OnLoopback(File.ReadAllText(Deployment.PathOf("nginx/nginx.conf")), "listen ", 443)
            .Replace("192.0.2.11:8090", servers[0], StringComparison.Ordinal)
            .Replace("192.0.2.12:8090", servers[1], StringComparison.Ordinal)
            .Replace("192.0.2.13:8090", servers[2], StringComparison.Ordinal)
            .Replace("/etc/nginx/tls/", $"{directory}/", StringComparison.Ordinal)
            .Replace("/var/log/nginx/", $"{directory}/", StringComparison.Ordinal)
            .Replace("/run/nginx.pid", PathOf("nginx.pid"), StringComparison.Ordinal)
            .Replace("worker_processes auto", "worker_processes 1", StringComparison.Ordinal)
            .Replace("worker_rlimit_nofile 65536", "worker_rlimit_nofile 1024", StringComparison.Ordinal)
            .Replace("worker_connections 32768", "worker_connections 100", StringComparison.Ordinal);
        File.WriteAllText(PathOf("nginx.conf"), config);
        File.WriteAllText(PathOf("nanny.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(PathOf("nanny.key"), key.ExportPkcs8PrivateKeyPem());
        return ["/usr/sbin/nginx", "-c", PathOf("nginx.conf"), "-e", "stderr", "-g", "daemon off; master_process off;"];
    }

    /// <summary>Listens at a port of its own, of this machine alone; by IPv6 where the machine has that.</summary>
    private string OnLoopback(string config, string listens, int port) => string.Join('\n', config.Split('\n')
        .Where(line => Socket.OSSupportsIPv6 || !line.Contains($"{listens}[::]:{port}", StringComparison.Ordinal))
        .Select(line => line.Replace($"{listens}[::]:{port}", $"{listens}[::1]:{Port}", StringComparison.Ordinal))
        .Select(line => line.Replace($"{listens}:{port}", $"{listens}127.0.0.1:{Port}", StringComparison.Ordinal))
        .Select(line => line.Replace($"{listens}{port}", $"{listens}127.0.0.1:{Port}", StringComparison.Ordinal)));
}
