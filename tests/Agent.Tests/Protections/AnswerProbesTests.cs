using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Requests to servers that each test runs on the loopback interface. Looks are as the script prints them.</summary>
public sealed class AnswerProbesTests
{
    private static readonly AnswerProbes Probes = Asking(new());

    [Theory]
    [InlineData("nginx", 80, true)]
    [InlineData("nginx", 12345, true)]
    [InlineData("gitea", 3000, true)]
    [InlineData("unknown", 12345, false)]
    [InlineData("", 80, false)] // only systemd has it
    [InlineData("python3", 9100, false)]
    [InlineData("sshd", 443, false)]
    [InlineData("mariadbd", 8306, false)]
    [InlineData("redis-server", 8000, false)]
    [InlineData("haproxy", 5432, false)]
    [InlineData("nginx", 25, false)]
    [InlineData("php-fpm8.2", 9000, false)]
    [InlineData("java", 8005, false)]
    [InlineData("docker-init", 80, true)]
    [InlineData("docker-entrypoi", 8080, true)]
    [InlineData("dockerd", 8080, false)]
    [InlineData("docker-proxy", 8080, false)] // nobody knows what is behind it
    public void Only_a_port_with_a_sign_of_a_web_server_and_none_of_another_is_asked(string program, int port, bool isAsked) =>
        Assert.Equal(isAsked, AskedPorts.LooksLikeSite(new("tcp", IPAddress.Any, port, program)));

    [Theory]
    [InlineData("00000000", "127.0.0.1")]
    [InlineData("070200C0", "192.0.2.7")]
    [InlineData("00000000000000000000000001000000", "::1")]
    [InlineData("0000000000000000FFFF00000200007F", "127.0.0.2")]
    public void A_socket_is_asked_where_it_is_bound(string bound, string address) =>
        Assert.Equal(address, $"{Listener.OfSocket(["tcp", bound, "0050", "nginx"])!.AddressesInside()[0]}");

    [Theory]
    [InlineData(false, "HTTP/1.1 502 Bad Gateway\r\n\r\n", "status 502")]
    [InlineData(true, "HTTP/1.1 500 Error\r\n\r\n", "status 500")]
    [InlineData(true, "HTTP/1.1 404 Not Found\r\n\r\n", null)]
    [InlineData(false, "HTTP/1.0 302 Found\r\nLocation: /other\r\n\r\n", null)]
    [InlineData(false, "", "no answer")]
    [InlineData(false, "something else entirely", "no answer")]
    public async Task A_site_is_asked_again_as_it_has_answered(bool usesTls, string answer, string? problem)
    {
        using var site = new Site(usesTls);
        var before = await Probes.First(site.Look());
        Assert.Equal(new ProbeResult($"site on port {site.Port}") { Run = usesTls ? "https" : "http" }, Assert.Single(before));

        site.Answer = _ => answer;
        Assert.Equal(problem, Assert.Single(await Probes.Again(site.Look(), before)).Problem);
        Assert.All(site.Requests, request => Assert.StartsWith("GET / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: NannyOrleans", request));
    }

    [Fact]
    public async Task A_site_that_hangs_has_no_answer()
    {
        using var site = new Site();
        var before = await Probes.First(site.Look());
        site.Answer = _ => null;
        var impatient = new AnswerProbes(new(), null, null, default) { LaterTime = TimeSpan.FromMilliseconds(100) };
        Assert.Equal("no answer", Assert.Single(await impatient.Again(site.Look(), before)).Problem);
    }

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\n\r\n", "status 502", 2)]
    [InlineData("220 mail.example ESMTP\r\n", null, 1)]
    public async Task What_flaps_or_speaks_another_protocol_is_not_asked_again(string first, string? problem, int requests)
    {
        using var site = new Site { Answer = number => number is 1 ? first : "HTTP/1.1 502 Bad Gateway\r\n\r\n" };
        var before = await Probes.First(site.Look());
        Assert.Equal(problem, before.SingleOrDefault()?.Problem);
        Assert.Empty(await Probes.Again(site.Look(), before));
        Assert.Equal(requests, site.Requests.Count);
    }

    [Theory]
    [InlineData("sites")]
    [InlineData("site on port PORT")]
    [InlineData("tcp port PORT")]
    public async Task An_ignored_site_gets_no_request(string name)
    {
        using var site = new Site();
        var probes = Asking(new() { Ignore = [name.Replace("PORT", $"{site.Port}", StringComparison.Ordinal)] });
        Assert.Empty(await probes.First(site.Look()));
        Assert.Null(Assert.Single(await probes.Again(site.Look(), [new($"site on port {site.Port}")])).Problem);
        Assert.Empty(site.Requests);
    }

    [Fact]
    public async Task A_published_port_is_judged_by_the_port_behind_it_and_followed_when_the_engine_picks_another()
    {
        using var site = new Site();
        using var moved = new Site { Answer = _ => "HTTP/1.1 504 Timeout\r\n\r\n" };
        Assert.Empty(await Probes.First(Published(site.Port, inner: 5432)));
        var before = await Probes.First(Published(site.Port, inner: 80));
        Assert.Equal([new($"site on port {site.Port}", "status 504")], await Probes.Again(Published(moved.Port, inner: 80), before));

        static GuestLook Published(int port, int inner) =>
            Parse($"@container\tweb\trunning\t\t0\t0\t1\t7\t60\talways\t\n@published\tweb\ttcp\t0.0.0.0\t{port}\t{inner}\ttini\t1\n");
    }

    [Fact]
    public async Task A_VM_that_its_host_no_longer_reaches_is_worse_for_an_unclear_reason()
    {
        using var site = new Site();
        var look = site.Look();
        var before = await new AnswerProbes(new(), null, [IPAddress.Loopback], default).First(look);
        var after = await new AnswerProbes(new(), null, [], default).Again(look, before);
        Assert.Equal(Weight.Doubt, Assert.Single(new ProbeFindings(before, GuestLook.Of(after), false, default).All()).Weight);
    }

    // A reply is the flags and the code for the name, and whether the question for the status gets any. -1 is silence.
    [Theory]
    [InlineData(0x8400, 0x8400, true, null)]
    [InlineData(0x8400, 0x8002, true, "Evidence: status SERVFAIL")]
    [InlineData(0x8400, 0x8005, true, "Evidence: status REFUSED")]
    [InlineData(0x8400, -1, false, "Evidence: no answer")]
    [InlineData(0x8000, 0x8002, true, "Doubt: status SERVFAIL")] // it relays, and its upstream is away
    [InlineData(0x8000, -1, true, "Doubt: no answer")]
    [InlineData(0x8000, -1, false, "Evidence: no answer")]
    [InlineData(0x8005, 0x8005, true, null)] // it serves only its own zones
    [InlineData(0x8005, -1, false, "Evidence: no answer")]
    public async Task A_name_server_is_blamed_only_for_what_needs_no_other_server(int first, int later, bool tellsStatus, string? finding)
    {
        using var server = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)server.Client.LocalEndPoint!).Port;
        var look = Parse("@port\tudp\t0035\tdnsmasq\t\t7\n@socket\tudp\t0100007F\t0035\tdnsmasq\n");
        var (ofName, ofStatus) = (first, 0x9004);
        _ = Serve();

        var before = await new AnswerProbes(new(), null, null, default) { NamePort = port, FirstTime = Probes.FirstTime }.First(look);
        (ofName, ofStatus) = (later, tellsStatus ? ofStatus : -1);
        var time = later < 0 ? TimeSpan.FromSeconds(3) : Probes.LaterTime;
        var after = await new AnswerProbes(new(), null, null, default) { NamePort = port, LaterTime = time }.Again(look, before);
        Assert.Single(before);
        var findings = new ProbeFindings(before, GuestLook.Of(after), false, default).All();
        Assert.Equal(finding, findings.Select(found => $"{found.Weight}: {found.Probe.Problem}").SingleOrDefault());

        async Task Serve()
        {
            while (true)
            {
                var question = await server.ReceiveAsync();
                var flags = question.Buffer[2] is 0x10 ? ofStatus : ofName;
                if (flags >= 0)
                {
                    (question.Buffer[2], question.Buffer[3]) = ((byte)(flags >> 8), (byte)flags);
                    await server.SendAsync(question.Buffer, question.RemoteEndPoint);
                }
            }
        }
    }

    private static AnswerProbes Asking(Protection policy) =>
        new(policy, null, null, default) { FirstTime = TimeSpan.FromMinutes(1), LaterTime = TimeSpan.FromMinutes(1) };

    private static GuestLook Parse(string lines) => GuestLook.Parse($"guest\n{lines}end\n", []);

    // With TLS it answers 400 to plain HTTP, as nginx does.
    private sealed class Site : IDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);
        private readonly bool usesTls;

        public Site(bool usesTls = false)
        {
            this.usesTls = usesTls;
            listener.Start();
            Port = ((IPEndPoint)listener.LocalEndpoint).Port;
            _ = Serve();
        }

        public int Port { get; }

        public ConcurrentQueue<string> Requests { get; } = [];

        /// <summary>The answer to the request of that number; null for none.</summary>
        public Func<int, string?> Answer { get; set; } = _ => "HTTP/1.1 200 OK\r\n\r\n";

        // The rules see port 80, whichever the kernel has picked.
        public GuestLook Look() => GuestLook.Of(new ProbeResult($"tcp port {Port}")) with
        {
            Listeners = [new("tcp", IPAddress.Loopback, Port, "nginx") { InnerPort = 80 }],
        };

        public void Dispose() => listener.Dispose();

        private async Task Serve()
        {
            while (true)
            {
                using var socket = await listener.AcceptSocketAsync();
                await using var plain = new NetworkStream(socket);
                var first = new byte[1];
                await socket.ReceiveAsync(first, SocketFlags.Peek);
                if (first[0] is (byte)'G')
                {
                    await Reply(plain, usesTls ? _ => "HTTP/1.1 400 Bad Request\r\n\r\n" : Answer);
                    continue;
                }

                using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
                using var certificate = new CertificateRequest("CN=shop.invalid", key, HashAlgorithmName.SHA256)
                    .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
                await using var tls = new SslStream(plain);
                await tls.AuthenticateAsServerAsync(certificate);
                await Reply(tls, Answer);
            }
        }

        private async Task Reply(Stream stream, Func<int, string?> answer)
        {
            var buffer = new byte[4096];
            Requests.Enqueue(Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer)));
            if (answer(Requests.Count) is { } text)
            {
                await stream.WriteAsync(Encoding.ASCII.GetBytes(text));
                return;
            }

            await stream.CopyToAsync(Stream.Null);
        }
    }
}
