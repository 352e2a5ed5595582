using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Web;

namespace NannyOrleans.Tests.Registry;

/// <summary>A registry on loopback with tokens and Docker Hub's way to count: each GET of a manifest, and 429 beyond the limit.</summary>
internal sealed class CountingRegistry : IDisposable
{
    public const int Limit = 100;
    public const string Token = "token-of-the-test";

    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<string, string> manifests = [];
    private readonly CancellationTokenSource end = new();
    private readonly X509Certificate2? certificate;
    private int pulls;

    public CountingRegistry(bool withTls = false)
    {
        certificate = withTls ? NewCertificate() : null;
        listener.Start();
        _ = Task.Run(Listen);
    }

    public string Host => $"127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}";

    public string Address => $"{(certificate is null ? "http" : "https")}://{Host}";

    public string Authority => certificate!.ExportCertificatePem();

    public ConcurrentQueue<RegistryRequest> Requests { get; } = [];

    /// <summary>The counted requests so far.</summary>
    public int Pulls { get => pulls; set => pulls = value; }

    /// <summary>The tags that each image has, in the order in which they are listed.</summary>
    public IReadOnlyList<string> Tags { get; set; } = ["1"];

    /// <summary>The most tags in one page, however many the client asks for. Quay's limit is 100.</summary>
    public int MaxPageSize { get; set; } = int.MaxValue;

    /// <summary>Answers in the place of the registry; null leaves a request to it.</summary>
    public Func<RegistryRequest, RegistryAnswer?> Instead { get; set; } = _ => null;

    public static string DigestOf(string text) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}";

    /// <summary>Moves the tag 1 to an index with these builds for two platforms, and an attestation.</summary>
    public PushedImage Push(string name, string amd64, string arm = "first", string variant = "v7")
    {
        var id = DigestOf($"{name} {amd64}");
        var armId = DigestOf($"{name} arm {arm}");
        var own = Add(name, new { config = new { digest = id } });
        object[] entries =
        [
            new { digest = Add(name, new { config = new { digest = DigestOf(amd64 + arm) } }), platform = Platform("unknown", "unknown") },
            new { digest = own, platform = Platform("linux", "amd64") },
            new { digest = Add(name, new { config = new { digest = armId } }), platform = Platform("linux", "arm", variant) },
        ];
        var index = Add(name, new { manifests = entries, annotations = new { note = "a \"quoted\" {text}, and \\" } });
        manifests[$"{name}/manifests/1"] = manifests[$"{name}/manifests/{index}"];
        return new($"{Host}/{name}", index, own, id, armId);

        static object Platform(string os, string architecture, string variant = "") => new { os, architecture, variant };
    }

    /// <summary>Gives an image one more tag. That does not list it.</summary>
    public PushedImage Tag(PushedImage image, string tag)
    {
        var name = image.Name[(Host.Length + 1)..];
        manifests[$"{name}/manifests/{tag}"] = manifests[$"{name}/manifests/{image.Index}"];
        return image with { Tag = tag };
    }

    public void Dispose()
    {
        end.Cancel();
        end.Dispose();
        listener.Dispose();
        certificate?.Dispose();
    }

    private static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=registry", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private string Add(string name, object manifest)
    {
        var text = JsonSerializer.Serialize(manifest);
        manifests[$"{name}/manifests/{DigestOf(text)}"] = text;
        return DigestOf(text);
    }

    private async Task Listen()
    {
        var ended = end.Token;
        while (!ended.IsCancellationRequested)
        {
            _ = Serve(await listener.AcceptTcpClientAsync(ended), ended);
        }
    }

    private async Task Serve(TcpClient accepted, CancellationToken ended)
    {
        using var client = accepted;
        try
        {
            Stream stream = client.GetStream();
            await using var secured = new SslStream(stream);
            if (certificate is not null)
            {
                await secured.AuthenticateAsServerAsync(certificate);
                stream = secured;
            }
            else if (await StartsWithTls(client, ended))
            {
                return;
            }

            using var reader = new StreamReader(stream, Encoding.Latin1, leaveOpen: true);
            var lines = new List<string>();
            while (await reader.ReadLineAsync(ended) is { Length: > 0 } line)
            {
                lines.Add(line);
            }

            if (lines.FirstOrDefault()?.Split(' ') is not [var method, var path, _])
            {
                return;
            }

            var request = new RegistryRequest(method, path, Header(lines, "Authorization"), Header(lines, "Accept"));
            Requests.Enqueue(request);
            var answer = Instead(request) ?? Answer(request);
            if (answer == RegistryAnswer.Silence)
            {
                await Task.Delay(Timeout.Infinite, ended);
            }

            var headers = string.Concat(answer.Headers.Select(header => $"{header}\r\n"));
            var head = $"HTTP/1.1 {answer.Status} X\r\nConnection: close\r\nContent-Length: {answer.Body.Length}\r\n{headers}\r\n";
            await stream.WriteAsync(Encoding.ASCII.GetBytes(method is "HEAD" ? head : head + answer.Body), ended);
        }
        catch (Exception gone) when (gone is IOException or AuthenticationException or OperationCanceledException or SocketException)
        {
            // The client has given up, as one does that finds no trusted certificate.
        }
    }

    private static async Task<bool> StartsWithTls(TcpClient client, CancellationToken ended)
    {
        var first = new byte[1];
        await client.Client.ReceiveAsync(first, SocketFlags.Peek, ended);
        return first[0] is 0x16;
    }

    private static string? Header(List<string> lines, string name) =>
        lines.Find(line => line.StartsWith($"{name}: ", StringComparison.OrdinalIgnoreCase))?[(name.Length + 2)..];

    private RegistryAnswer Answer(RegistryRequest request)
    {
        if (request.IsForToken)
        {
            return new(200, $$"""{"token": "{{Token}}"}""");
        }

        if (request.Authorization is null)
        {
            return new(401, "", $"WWW-Authenticate: Bearer realm=\"{Address}/token\",service=\"registry\"");
        }

        if (request.IsForTags)
        {
            return PageOfTags(request);
        }

        if (!manifests.TryGetValue(request.Path["/v2/".Length..], out var manifest))
        {
            return new(404);
        }

        var used = request.Method is "GET" ? Interlocked.Increment(ref pulls) : pulls;
        string[] limits = [$"RateLimit-Limit: {Limit};w=21600", $"RateLimit-Remaining: {Math.Max(0, Limit - used)};w=21600"];
        return used > Limit ? new(429, "", limits) : new(200, manifest, [$"Docker-Content-Digest: {DigestOf(manifest)}", .. limits]);
    }

    private RegistryAnswer PageOfTags(RegistryRequest request)
    {
        var parts = request.Path.Split('?');
        var query = HttpUtility.ParseQueryString(parts[1]);
        var rest = query["last"] is { } last ? Tags.SkipWhile(tag => tag != last).Skip(1) : Tags;
        string[] tags = [.. rest.Take(int.Parse(query["n"]!, CultureInfo.InvariantCulture)).Take(MaxPageSize)];
        var isLast = tags is [] || tags[^1] == Tags[^1];
        string[] headers = isLast ? [] : [$"Link: <{parts[0]}?last={tags[^1]}&n={query["n"]}>; rel=\"next\""];
        return new(200, JsonSerializer.Serialize(new { tags }), headers);
    }
}

internal sealed record RegistryRequest(string Method, string Path, string? Authorization, string? Accept)
{
    public bool IsForToken => Path.StartsWith("/token", StringComparison.Ordinal);

    public bool IsForTags => Path.Contains("/tags/list?", StringComparison.Ordinal);
}

internal sealed record RegistryAnswer(int Status, string Body = "", params string[] Headers)
{
    public static readonly RegistryAnswer Silence = new(0);
}

/// <summary>A build, with the digests of its index and of its manifest for amd64, and its ids.</summary>
internal sealed record PushedImage(string Name, string Index, string Manifest, string Id, string ArmId)
{
    public string Tag { get; init; } = "1";

    /// <summary>The arguments of ask_registry on a machine that has pulled it.</summary>
    public string Pulled => $"{Name}:{Tag} {Id} linux/amd64 {Name}@{Index}";
}
