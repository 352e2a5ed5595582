using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Silo.Notifications;
using static NannyOrleans.Silo.Tests.Notifications.Certificates;

namespace NannyOrleans.Silo.Tests.Notifications;

/// <summary>Real connections to servers on loopback: which certificates are trusted, and what a failure is called.</summary>
public sealed class ConnectionTests
{
    private const string Reached = "reached";
    private static readonly Message Hello = new("1", default, "Hello", ["text"], "/", []);

    [Theory]
    [InlineData("self-signed", "nothing", "is not trusted: it is self-signed, or its CA is not known. If it is the right one, set")]
    [InlineData("self-signed", "no fields", "update-ca-certificates")]
    [InlineData("self-signed", "its fingerprint", Reached)]
    [InlineData("self-signed", "itself", Reached)]
    [InlineData("self-signed", "another fingerprint", "is not the one with the target's fingerprint")]
    [InlineData("self-signed", "root", "is not a server certificate from the target's ca_certificate")]
    [InlineData("from root", "nothing", "is not trusted")]
    [InlineData("from root", "root", Reached)]
    [InlineData("from root", "itself", Reached)]
    [InlineData("from root", "stranger", "is not a server certificate from")]
    [InlineData("from root", "intermediate", "is not a server certificate from")]
    [InlineData("with its chain", "root", Reached)]
    [InlineData("with its chain", "stranger", "is not a server certificate from")]
    [InlineData("without its chain", "root", "with its intermediate certificates")]
    [InlineData("without its chain", "both", Reached)]
    [InlineData("without its chain", "intermediate", Reached)]
    [InlineData("from a namesake of root", "root", "is not a server certificate from")]
    [InlineData("from a namesake of intermediate", "intermediate", "is not a server certificate from")]
    [InlineData("from a server", "root", "is not a server certificate from")]
    [InlineData("for clients", "root", "is not a server certificate from")]
    [InlineData("other name", "root", "is made for mail.example.org, not for localhost")]
    [InlineData("other name", "itself", "is made for mail.example.org, not for localhost")]
    [InlineData("other name", "its fingerprint", Reached)]
    [InlineData("expired", "root", "has expired")]
    [InlineData("expired", "its fingerprint", Reached)]
    public async Task A_certificate_is_trusted_only_as_the_target_says(string shown, string trusted, string expected)
    {
        var chain = ChainOf(shown);
        var trust = trusted switch
        {
            "no fields" => TargetTrust.OfSystem,
            "its fingerprint" => TargetTrust.Of(new() { Fingerprint = chain[0].Fingerprint() }),
            "another fingerprint" => TargetTrust.Of(new() { Fingerprint = Root.Fingerprint() }),
            "itself" => Under(chain[0]),
            "root" => Under(Root),
            "intermediate" => Under(Intermediate),
            "both" => Under(Intermediate, Root),
            "stranger" => Under(Stranger),
            _ => TargetTrust.Of(new()),
        };
        await using var server = new LoopbackServer(async stream => await AnswerHttp(await Secure(stream, chain)));

        var said = await Get("https", server.Port, trust);

        Assert.Contains(expected, said);
        Assert.True(expected is Reached || said.EndsWith(chain[0].Fingerprint(), StringComparison.Ordinal), said);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_message_goes_by_HTTPS_only_under_the_trust_of_its_own_target(bool byAuthority)
    {
        var certificate = Server(Root);
        await using var server = new LoopbackServer(async stream => await AnswerHttp(await Secure(stream, [certificate])));
        using var sender = new MessageSender(new(new byte[32]), TimeProvider.System);
        var usual = new NotificationTarget
        {
            Kind = "webhook",
            Url = $"https://localhost:{server.Port}/hook",
            Dashboard = "https://nanny.example.org",
        };
        var own = usual with { Fingerprint = certificate.Fingerprint() };
        var other = usual with { Fingerprint = Stranger.Fingerprint() };
        if (byAuthority)
        {
            own = usual with { CaCertificate = Root.ExportCertificatePem() };
            other = usual with { CaCertificate = Stranger.ExportCertificatePem() };
        }

        Assert.Equal(new SendResult(true, $"200 OK {Reached}"), await Send(own));
        foreach (var target in new[] { usual, other })
        {
            var result = await Send(target);
            Assert.Equal(SendFailure.Misconfigured, result.Failure);
            Assert.Equal(certificate.Fingerprint(), result.Fingerprint);
        }

        Task<SendResult> Send(NotificationTarget fields) =>
            sender.Send(sender.Seal(fields, new("1", new(), null, string.Empty, 0)).Value!, Hello, TimeZoneInfo.Utc);
    }

    [Fact]
    public async Task The_wrong_protocol_for_a_port_is_named()
    {
        await using var plain = new LoopbackServer(AnswerHttp);
        await using var secure = new LoopbackServer(stream => Secure(stream, [Server(null)]));

        Assert.Contains("begin the address with http://", await Get("https", plain.Port, TargetTrust.OfSystem));
        Assert.Contains("begin the address with https://", await Get("http", secure.Port, TargetTrust.OfSystem));
        Assert.Contains("refused the connection. Check the port", await Get("http", Port.Free(), TargetTrust.OfSystem));
        Assert.Contains("h:1 expects TLS", ConnectionProblem.DescribeAnswer("Client sent an HTTP request to an HTTPS server.", "h", 1));
        Assert.Null(ConnectionProblem.DescribeAnswer("Bad request", "h", 1));
    }

    [Theory]
    [InlineData(SocketError.HostNotFound, "The name ntfy.lan was not found. Check its spelling")]
    [InlineData(SocketError.TryAgain, "DNS does not answer")]
    [InlineData(SocketError.HostUnreachable, "ntfy.lan:443 can't be reached")]
    [InlineData(SocketError.TimedOut, "ntfy.lan:443 did not answer in time")]
    public void A_failure_of_the_network_is_named(SocketError error, string expected)
    {
        var failure = new HttpRequestException("It has failed.", new SocketException((int)error));

        Assert.Contains(expected, ConnectionProblem.Describe(failure, "ntfy.lan", 443));
    }

    [Theory]
    [InlineData("starttls", "220 mail\r\n|250 mail\r\n", "does not offer STARTTLS")]
    [InlineData("tls", "220 mail.example.org ESMTP\r\n|", "does not begin with TLS. Set security to starttls")]
    [InlineData("starttls", "HTTP/1.1 400 Bad Request\r\n\r\n", "does not greet as a mail server")]
    [InlineData("none", "554 no service\r\n", "refuses the connection: 554 no service")]
    public async Task A_mail_server_that_does_not_fit_is_named(string security, string answers, string expected)
    {
        await using var server = new LoopbackServer(stream => Talk(stream, answers.Split('|'), []));

        var result = await Mails.BySmtp(Mail(server.Port) with { Security = security }, Hello, TestContext.Current.CancellationToken);

        Assert.False(result.Delivered);
        Assert.Contains(expected, result.Answer);
    }

    [Fact]
    public async Task A_mail_server_that_waits_for_TLS_is_named()
    {
        using var limit = new CancellationTokenSource();
        await using var server = new LoopbackServer(async stream =>
        {
            await Talk(stream, ["220 mail\r\n", string.Empty], []);
            await limit.CancelAsync();
        });

        var result = await Mails.BySmtp(Mail(server.Port), Hello, limit.Token);

        Assert.Contains("If this port expects TLS, set security to tls", result.Answer);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Mail_goes_by_STARTTLS_only_to_a_trusted_server_and_greets_with_its_name(bool isTrusted)
    {
        var certificate = Server(null, "mail");
        var heard = new List<string>();
        await using var server = new LoopbackServer(async stream =>
        {
            await Talk(stream, ["220 mail\r\n", "250-mail\r\n250 STARTTLS\r\n", "220 go on\r\n"], heard);
            string[] answers = [string.Empty, "250 mail\r\n", "250 ok\r\n", "250 ok\r\n", "354 go on\r\n", "250 queued\r\n", "221 bye\r\n"];
            await Talk(await Secure(stream, [certificate]), answers, heard);
        });
        var target = Mail(server.Port) with { Helo = "nanny.example.org", Fingerprint = (isTrusted ? certificate : Root).Fingerprint() };

        var result = await Mails.BySmtp(target, Hello, TestContext.Current.CancellationToken);

        Assert.Equal((isTrusted, isTrusted ? null : certificate.Fingerprint()), (result.Delivered, result.Fingerprint));
        Assert.Equal("EHLO nanny.example.org", heard[0]);
    }

    [Theory]
    [InlineData("nanny.example.org", "192.0.2.7", "nanny.example.org")]
    [InlineData("nanny.lan.", "192.0.2.7", "nanny.lan")]
    [InlineData("nanny", "192.0.2.7", "[192.0.2.7]")]
    [InlineData("nanny", "::ffff:192.0.2.7", "[192.0.2.7]")]
    [InlineData("nanny", "fe80::7%2", "[IPv6:fe80::7]")]
    [InlineData("localhost.localdomain", "192.0.2.7", "[192.0.2.7]")]
    [InlineData("my_nanny.lan", "192.0.2.7", "[192.0.2.7]")]
    [InlineData("10.0.0.1", "192.0.2.7", "[192.0.2.7]")]
    public void Mail_greets_with_a_full_name_or_else_an_address(string machine, string address, string greeting) =>
        Assert.Equal(greeting, MailGreeting.Of(machine, IPAddress.Parse(address)));

    private static NotificationTarget Mail(int port) => new() { Kind = "mail", To = "ops@example.org", Server = $"127.0.0.1:{port}" };

    private static TargetTrust Under(params X509Certificate2[] authorities) =>
        TargetTrust.Of(new() { CaCertificate = string.Join('\n', authorities.Select(authority => authority.ExportCertificatePem())) });

    private static X509Certificate2[] ChainOf(string shown)
    {
        if (shown is "from a server")
        {
            var other = Server(Root, "other");
            return [Server(other), other];
        }

        return shown switch
        {
            "self-signed" => [Server(null)],
            "from root" => [Server(Root)],
            "with its chain" => [Server(Intermediate), Intermediate],
            "without its chain" => [Server(Intermediate)],
            "from a namesake of root" => [Server(Authority("root", null))],
            "from a namesake of intermediate" => [Server(Authority("intermediate", Stranger))],
            "for clients" => [Server(Root, isForClients: true)],
            "other name" => [Server(Root, "mail.example.org")],
            "expired" => [Server(Root, daysLeft: -1)],
            _ => throw new ArgumentException(shown),
        };
    }

    private static async Task<string> Get(string scheme, int port, TargetTrust trust)
    {
        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = trust.SslOptions(), UseProxy = false });
        try
        {
            return await client.GetStringAsync(new Uri($"{scheme}://localhost:{port}/"), TestContext.Current.CancellationToken);
        }
        catch (HttpRequestException failure)
        {
            return ConnectionProblem.Describe(failure, "localhost", port);
        }
    }

    private static async Task<Stream> Secure(Stream stream, X509Certificate2[] chain)
    {
        var secure = new SslStream(stream);
        var context = SslStreamCertificateContext.Create(chain[0], [.. chain[1..]], offline: true);
        await secure.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = context });
        return secure;
    }

    private static Task AnswerHttp(Stream stream) =>
        Talk(stream, [string.Empty, $"HTTP/1.1 200 OK\r\nContent-Length: {Reached.Length}\r\n\r\n{Reached}"], []);

    // Says the first answer at once, and each other one after a request.
    private static async Task Talk(Stream stream, string[] answers, List<string> heard)
    {
        var buffer = new byte[16_384];
        for (var turn = 0; turn < answers.Length; turn++)
        {
            if (turn > 0)
            {
                var isMail = answers[turn - 1].StartsWith("354", StringComparison.Ordinal);
                var request = string.Empty;
                do
                {
                    request += Encoding.ASCII.GetString(buffer, 0, await stream.ReadAtLeastAsync(buffer, 1));
                }
                while (isMail && !request.EndsWith("\r\n.\r\n", StringComparison.Ordinal));
                heard.Add(request.Trim());
            }

            await stream.WriteAsync(Encoding.ASCII.GetBytes(answers[turn]));
        }
    }

    private sealed class LoopbackServer : IAsyncDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);
        private readonly CancellationTokenSource end = new();
        private readonly Task serving;

        public LoopbackServer(Func<Stream, Task> serve)
        {
            listener.Start();
            Port = ((IPEndPoint)listener.LocalEndpoint).Port;
            serving = Serve(serve);
        }

        public int Port { get; }

        public async ValueTask DisposeAsync()
        {
            await end.CancelAsync();
            await serving.Within("the end of the server");
            listener.Dispose();
            end.Dispose();
        }

        private async Task Serve(Func<Stream, Task> serve)
        {
            while (!end.IsCancellationRequested)
            {
                try
                {
                    using var client = await listener.AcceptTcpClientAsync(end.Token);
                    await serve(client.GetStream());
                }
                catch (Exception failure) when (failure is IOException or AuthenticationException or OperationCanceledException)
                {
                    // The client has refused this server, and says why; or the test is over.
                }
            }
        }
    }
}
