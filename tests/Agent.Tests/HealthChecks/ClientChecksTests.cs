using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.HealthChecks;

/// <summary>Requests to servers that each test runs on the loopback interface.</summary>
public sealed class ClientChecksTests
{
    private const string Ok = "HTTP/1.1 200 OK\r\n\r\n";
    private const string BadGateway = "HTTP/1.1 502 Bad Gateway\r\n\r\n";

    private static readonly TimeSpan Patient = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("nginx", 80, true)]
    [InlineData("nginx", 12345, true)]
    [InlineData("gitea", 3000, true)]
    [InlineData("unknown", 12345, false)]
    [InlineData("", 80, false)] // only systemd has it
    [InlineData("python3", 9100, false)]
    [InlineData("python3", 7777, false)] // a serial bridge
    [InlineData("python3", 8000, true)]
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
        Assert.Equal(isAsked, RequestRules.IsSite(new("tcp", IPAddress.Any, port, program)));

    [Theory]
    [InlineData("00000000", "127.0.0.1")]
    [InlineData("070200C0", "192.0.2.7")]
    [InlineData("00000000000000000000000001000000", "::1")]
    [InlineData("0000000000000000FFFF00000200007F", "127.0.0.2")]
    public void A_socket_is_asked_where_it_is_bound(string bound, string address) =>
        Assert.Equal(address, $"{Listener.ParseSocket(["tcp", bound, "0050", "nginx"])!.ListLocalAddresses()[0]}");

    [Theory]
    [InlineData(false, "HTTP/1.1 502 Bad Gateway\r\n\r\n", "status 502")]
    [InlineData(true, "HTTP/1.1 500 Error\r\n\r\n", "status 500")]
    [InlineData(true, "HTTP/1.1 421 Misdirected Request\r\n\r\n", "status 421")]
    [InlineData(true, "HTTP/1.1 429 Too Many Requests\r\n\r\n", null)]
    [InlineData(false, "HTTP/1.0 302 Found\r\nLocation: https://elsewhere.invalid/\r\n\r\n", null)]
    [InlineData(false, "", "no answer")]
    [InlineData(false, "something else entirely", "no answer")]
    public async Task A_site_is_asked_again_as_it_has_answered(bool usesTls, string answer, string? problem)
    {
        using var site = new Site(usesTls);
        var before = await Ask(site.Look()).Discover();
        Assert.Equal(new HealthResult(CheckId.Site(site.Port)) { Run = usesTls ? "https" : "http", Status = 200 }, Assert.Single(before));

        site.Answer = _ => answer;
        Assert.Equal(problem, Assert.Single(await Ask(site.Look()).Repeat(before)).Failure?.ToString());
        Assert.All(site.Requests, request => Assert.StartsWith("GET / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: NannyOrleans", request));
    }

    [Fact]
    public async Task A_site_that_hangs_has_no_answer()
    {
        using var site = new Site();
        var before = await Ask(site.Look()).Discover();
        site.Answer = _ => null;
        var impatient = new ClientChecks(site.Look(), new(), null, null, default) { LaterTimeout = TimeSpan.FromMilliseconds(100) };
        Assert.Equal("no answer", Assert.Single(await impatient.Repeat(before)).Failure?.ToString());
    }

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\n\r\n", "status 502", 2)]
    [InlineData("220 mail.example ESMTP\r\n", null, 1)]
    public async Task What_flaps_or_speaks_another_protocol_is_not_asked_again(string first, string? problem, int requests)
    {
        using var site = new Site { Answer = number => number is 1 ? first : "HTTP/1.1 502 Bad Gateway\r\n\r\n" };
        var before = await Ask(site.Look()).Discover();
        Assert.Equal(problem, before.SingleOrDefault()?.Failure?.ToString());
        Assert.Empty(await Ask(site.Look()).Repeat(before));
        Assert.Equal(requests, site.Requests.Count);
    }

    [Theory]
    [InlineData("sites")]
    [InlineData("site on port PORT")]
    [InlineData("tcp port PORT")]
    public async Task An_ignored_site_gets_no_request(string name)
    {
        using var site = new Site();
        var checks = Ask(site.Look("wiki.lan"), new() { Ignore = [name.Replace("PORT", $"{site.Port}", StringComparison.Ordinal)] });
        Assert.Empty(await checks.Discover());
        Assert.Null(Assert.Single(await checks.Repeat([new(CheckId.Site(site.Port, "wiki.lan"))])).Failure?.ToString());
        Assert.Empty(site.Requests);
    }

    [Fact]
    public async Task A_published_port_is_judged_by_the_port_behind_it_and_followed_when_the_engine_picks_another()
    {
        using var site = new Site();
        using var moved = new Site { Answer = _ => "HTTP/1.1 504 Timeout\r\n\r\n" };
        Assert.Empty(await Ask(Published(site.Port, inner: 5432)).Discover());
        var before = await Ask(Published(site.Port, inner: 80)).Discover();
        var after = await Ask(Published(moved.Port, inner: 80)).Repeat(before);
        Assert.Equal([new($"site on port {site.Port}", "status 504")], after.ToProbes());

        static MachineObservation Published(int port, int inner) =>
            Parse($"@container\tweb\trunning\t\t0\t0\t1\t7\t60\talways\t\n@published\tweb\ttcp\t0.0.0.0\t{port}\t{inner}\ttini\t1\n");
    }

    [Fact]
    public async Task A_VM_that_its_host_no_longer_reaches_is_worse_for_an_unclear_reason()
    {
        using var site = new Site();
        var look = site.Look();
        var before = await new ClientChecks(look, new(), null, [IPAddress.Loopback], default) { FirstTimeout = Patient }.Discover();
        var after = await new ClientChecks(look, new(), null, [], default).Repeat(before);
        Assert.Equal(Weight.Doubt, Assert.Single(new HealthComparison(before, new(after), false, default).FindRegressions()).Weight);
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

        var before = await new ClientChecks(look, new(), null, null, default) { DnsPort = port, FirstTimeout = Patient }.Discover();
        (ofName, ofStatus) = (later, tellsStatus ? ofStatus : -1);
        var time = later < 0 ? TimeSpan.FromSeconds(3) : Patient;
        var after = await new ClientChecks(look, new(), null, null, default) { DnsPort = port, LaterTimeout = time }.Repeat(before);
        Assert.Single(before);
        var findings = new HealthComparison(before, new(after), false, default).FindRegressions();
        Assert.Equal(finding, findings.Select(found => $"{found.Weight}: {found.Failure}").SingleOrDefault());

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

    [Fact]
    public async Task A_named_site_that_breaks_is_found_beside_a_default_site_that_works()
    {
        using var site = new Site(usesTls: true);
        var before = await Ask(site.Look("wiki.lan", "shop.lan")).Discover();

        site.Answer = number => site.Requests.ElementAt(number - 1).Contains("Host: wiki.lan", StringComparison.Ordinal) ? BadGateway : Ok;
        var after = await Ask(site.Look()).Repeat(before);

        Assert.Equal(3, after.Length);
        Assert.Equal($"the site wiki.lan on port {site.Port} answers 502", CheckText.Summarize([.. after.Where(result => !result.Passed)]));
    }

    [Fact]
    public async Task Sites_that_get_no_request_because_of_the_limit_are_reported()
    {
        using var site = new Site { Answer = _ => BadGateway };
        var checks = Ask(site.Look([.. Enumerable.Range(100, CheckLimits.MostRequests + 1).Select(number => $"s{number}.lan")]));

        await checks.Discover();

        var machine = Assert.Single(checks.Limits.NoteOmitted([new(CheckId.Machine)]));
        Assert.Equal($"Requests to named sites beyond the limit of 256: site s356.lan on port {site.Port}", machine.Omitted);
    }

    [Fact]
    public async Task The_names_in_a_certificate_are_checked_where_no_configuration_was_found()
    {
        using var site = new Site(usesTls: true) { CertificateNames = ["git.lan", "*.lan"] };
        Assert.Equal(["", "git.lan"], (await Ask(site.Look()).Discover()).Select(result => result.Id.Name));
    }

    [Fact]
    public async Task A_redirect_is_followed_within_the_machine_unless_an_older_agent_made_the_first_request()
    {
        using var site = new Site();
        var login = Ok;
        site.Answer = number => site.Requests.ElementAt(number - 1).StartsWith("GET /login ", StringComparison.Ordinal)
            ? login
            : "HTTP/1.1 302 Found\r\nlocation: /login\r\n\r\n";
        var before = await Ask(site.Look()).Discover();

        login = BadGateway;
        Assert.Equal(502, Assert.Single(await Ask(site.Look()).Repeat(before)).Failure?.Code);
        Assert.True(Assert.Single(await Ask(site.Look()).Repeat([before[0] with { Status = null }])).Passed);
        Assert.True(Assert.Single(await Ask(site.Look()).Repeat([before[0] with { Status = 302 }])).Passed);
    }

    [Fact]
    public async Task Neither_a_redirect_nor_a_web_port_brings_a_request_to_a_serial_bridge()
    {
        using var bridge = new Site();
        using var site = new Site { Answer = _ => $"HTTP/1.1 302 Found\r\nLocation: http://localhost:{bridge.Port}/\r\n\r\n" };
        var serial = bridge.Look().Listeners[0] with { Program = "python3", InnerPort = 8888, HoldsDevice = true };
        var both = new MachineObservation([.. site.Look().Results, .. bridge.Look().Results])
        {
            Listeners = [.. site.Look().Listeners, serial],
        };

        Assert.Equal(302, Assert.Single(await Ask(both).Discover()).Status);
        Assert.Empty(bridge.Requests);
    }

    [Theory]
    [InlineData(0x8002, true, "Evidence: the lookup of mirror.example answers SERVFAIL")]
    [InlineData(0x8002, false, "Doubt: the lookup of mirror.example answers SERVFAIL")] // the internet connection may be down
    [InlineData(0x8005, false, "Evidence: the lookup of mirror.example answers REFUSED")]
    [InlineData(0x8000, false, null)]
    public async Task A_DNS_server_must_still_resolve_a_real_name(int later, bool doesForwarderWork, string? finding)
    {
        using var server = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)server.Client.LocalEndPoint!).Port;
        using var forwarder = new UdpClient(new IPEndPoint(IPAddress.Parse("127.0.0.2"), port));
        var look = Parse(
            "@port\tudp\t0035\tunbound\t\t7\n@socket\tudp\t0100007F\t0035\tunbound\n@lookup\tmirror.example\n@forwarder\t127.0.0.2\n");
        var flags = 0x8000;
        _ = Serve(server, () => flags);
        _ = Serve(forwarder, () => doesForwarderWork ? 0x8000 : 0x8002);
        var checks = new ClientChecks(look, new(), null, null, default) { DnsPort = port, FirstTimeout = Patient, LaterTimeout = Patient };

        var before = await checks.Discover();
        flags = later;
        var findings = new HealthComparison(before, new(await checks.Repeat(before)), false, default).FindRegressions();

        Assert.Equal(finding, findings.Select(found => $"{found.Weight}: {CheckText.Describe(found.Result)}").SingleOrDefault());

        // It always knows localhost, as a resolver does that has lost its forwarder.
        static async Task Serve(UdpClient socket, Func<int> ofOtherNames)
        {
            while (true)
            {
                var query = await socket.ReceiveAsync();
                var reply = query.Buffer[12] == "localhost".Length ? 0x8400 : ofOtherNames();
                (query.Buffer[2], query.Buffer[3], query.Buffer[7]) = ((byte)(reply >> 8), (byte)reply, (byte)((byte)reply is 0 ? 1 : 0));
                await socket.SendAsync(query.Buffer, query.RemoteEndPoint);
            }
        }
    }

    [Theory]
    [InlineData("SMTP", "220 mail.lan ESMTP\r\n", "QUIT\r\n", null)]
    [InlineData("IMAP", "* OK Dovecot ready.\r\n", "a LOGOUT\r\n", null)]
    [InlineData("SSH", "SSH-2.0-OpenSSH\r\n", "", null)]
    [InlineData("FTP", "421 Service not available\r\n", "", "no answer")]
    [InlineData("Redis", "-NOAUTH Authentication required.\r\n", "PING\r\n", null)]
    [InlineData("Redis", "", "PING\r\n", "no answer")]
    [InlineData("memcached", "VERSION 1.6.38\r\n", "version\r\n", null)]
    [InlineData("MQTT", " \u0002\0\0", "\u0010 \0\u0004MQTT", null)]
    [InlineData("MQTT", " \u0002\0\u0005", "\u0010 \0\u0004MQTT", "it refuses clients with code 5")]
    [InlineData("PostgreSQL", "R\0\0\0\b\0\0\0\u0003", "\0\0\03\0\u0003\0\0user\0nannyorleans-probe\0", null)]
    [InlineData("PostgreSQL", "E\0\0\0\u0013SFATAL\0C53300\0\0", "", "it refuses clients with code 53300")]
    [InlineData("PostgreSQL", "E\0\0\0\u0013SFATAL\0C57P03\0\0", "", "it is still starting")]
    [InlineData("PostgreSQL", "Ecould not fork", "", "no answer")]
    [InlineData("MySQL", "\b\0\0\0\n11.8.3\0", "", null)]
    [InlineData("MySQL", "\u0017\0\0\0\u00FF\u0010\u0004Too many connections", "", "it refuses clients with code 1040")]
    public async Task A_known_server_must_still_greet_and_gets_no_login(string protocol, string greeting, string heard, string? failure)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var before = new HealthResult(new(CheckType.Greeting, protocol, ((IPEndPoint)listener.LocalEndpoint).Port)) { Run = "ok" };
        var check = Greeting.Repeat(before, new([IPAddress.Loopback], null), Patient, default);
        var buffer = new byte[100];
        using var socket = await listener.AcceptSocketAsync();
        await socket.SendAsync(Encoding.Latin1.GetBytes(greeting));
        var length = await socket.ReceiveAsync(buffer);
        socket.Shutdown(SocketShutdown.Send);

        Assert.Equal(heard, Encoding.ASCII.GetString(buffer, 0, protocol is "MQTT" or "PostgreSQL" ? heard.Length : length));
        Assert.Equal(failure, (await check).Failure?.ToString());
    }

    [Theory]
    [InlineData("master", 25, "SMTP")]
    [InlineData("smbd", 445, "SMB")]
    [InlineData("ser2net", 1883, null)]
    [InlineData("sshd", 2222, null)]
    [InlineData("mariadbd", 3306, "MySQL")]
    [InlineData("mariadbd", 4567, null)]
    [InlineData("haproxy", 3306, null)]
    public void Only_a_known_server_on_its_standard_port_is_greeted(string program, int port, string? protocol) =>
        Assert.Equal(protocol, RequestRules.FindGreetingProtocol(new("tcp", IPAddress.Any, port, program)));

    [Fact]
    public void A_server_that_only_its_socket_unit_stands_for_after_a_boot_is_still_greeted() =>
        Assert.True(RequestRules.MayBeGreeted(new("tcp", IPAddress.Any, 22, ""), "SSH"));

    private static ClientChecks Ask(MachineObservation observed, Protection? policy = null) =>
        new(observed, policy ?? new(), null, null, default) { FirstTimeout = Patient, LaterTimeout = Patient };

    private static MachineObservation Parse(string lines) => ObservationReader.Read(FactSheet.Parse($"guest\n{lines}end\n"), []);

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

        public string[] CertificateNames { get; init; } = [];

        public ConcurrentQueue<string> Requests { get; } = [];

        /// <summary>The answer to the request of that number; null for none.</summary>
        public Func<int, string?> Answer { get; set; } = _ => "HTTP/1.1 200 OK\r\n\r\n";

        // The rules see port 80, whichever the kernel has picked.
        public MachineObservation Look(params string[] names) => new([new(CheckId.TcpPort(Port))])
        {
            Names = new() { Sites = names },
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
                var request = new CertificateRequest("CN=shop.invalid", key, HashAlgorithmName.SHA256);
                var names = new SubjectAlternativeNameBuilder();
                Array.ForEach([.. CertificateNames, "localhost"], names.AddDnsName);
                request.CertificateExtensions.Add(names.Build());
                using var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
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
