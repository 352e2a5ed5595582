using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Agent.Commands;
using NannyOrleans.Agent.Connection;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol;

namespace NannyOrleans.Agent.Tests.Connection;

/// <summary>A server with an authority of its own, over real TLS.</summary>
public sealed class ServerTrustTests : IDisposable
{
    private static readonly DateTimeOffset Now = TimeProvider.System.GetUtcNow();

    private readonly LabHost host = new();
    private readonly X509Certificate2 authority = Authority();

    public void Dispose()
    {
        authority.Dispose();
        host.Dispose();
    }

    [Fact]
    public async Task The_agent_says_why_it_stays_away_and_connects_once_the_authority_is_pinned()
    {
        await using var server = await ControlPlane.Start(certificate: Issued("127.0.0.1", days: 30));
        RunningAgent.Register(host, server);
        await using var agent = RunningAgent.On(host);
        await Eventually.Until(() => agent.Error.Contains("which this host does not trust", StringComparison.Ordinal), "the reason");
        Assert.Equal(0, server.Connected);

        host.Write("etc/nannyagent/authority.pem", authority.ExportCertificatePem());

        await server.NextInventory();
    }

    [Theory]
    [InlineData("same", "127.0.0.1", 30, "and the server answers")]
    [InlineData("same", "192.0.2.7", 30, "is not for 127.0.0.1. Add that name to NANNY_Tls__Names")]
    [InlineData("same", "127.0.0.1", -1, "Check the clocks")]
    [InlineData("other", "127.0.0.1", 30, "restore its backup, or run the install line")] // it has the same name
    [InlineData("damaged", "127.0.0.1", 30, "authority.pem can't be read")]
    public async Task The_doctor_names_what_is_wrong_and_its_cure(string pinned, string address, int days, string said)
    {
        await using var server = await ControlPlane.Start(certificate: Issued(address, days));
        RunningAgent.Register(host, server);
        using var other = Authority();
        var pem = (pinned is "same" ? authority : other).ExportCertificatePem();
        host.Write("etc/nannyagent/authority.pem", pinned is "damaged" ? pem[..100] : pem);
        using var output = new StringWriter(CultureInfo.InvariantCulture);

        await AgentCommands.Run(["--root", host.Directory, "doctor"], host.SearchPath, output, output, default).Within("the doctor");

        Assert.Contains(said, output.ToString(), StringComparison.Ordinal);
        Assert.Equal(pinned is "other", output.ToString().Contains(ServerAuthority.Fingerprint(other), StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_pinned_authority_identifies_the_server_at_a_new_address()
    {
        await using var before = await ControlPlane.Start(certificate: Issued("127.0.0.1", days: 30));
        await using var moved = await ControlPlane.Start(certificate: Issued("127.0.0.1", days: 30));
        RunningAgent.Register(host, before);
        await Command("set", "api_url", moved.Url.AbsoluteUri);
        Assert.Contains("This host is registered with", await Command("run"), StringComparison.Ordinal);

        host.Write("etc/nannyagent/authority.pem", authority.ExportCertificatePem());
        await using var agent = RunningAgent.On(host);

        await moved.NextInventory();
    }

    [Fact]
    public void At_a_new_address_a_certificate_that_only_the_system_trusts_is_refused()
    {
        using var other = Authority();
        using var shown = Issued("127.0.0.1", days: 30);
        host.Write("etc/nannyagent/authority.pem", other.ExportCertificatePem());

        Assert.True(new ServerTrust(host.Host).Check(this, shown, null, SslPolicyErrors.None));
        Assert.Throws<UntrustedServerException>(
            () => new ServerTrust(host.Host) { IsPinnedOnly = true }.Check(this, shown, null, SslPolicyErrors.None));
    }

    [Fact]
    public async Task The_doctor_reports_the_running_agent_and_names_a_proxy_that_blocks_WebSockets()
    {
        await using var server = await ControlPlane.Start();
        server.OutOfOrder = path => path.StartsWith(AgentHub.Path, StringComparison.Ordinal) ? (400, null) : null;
        RunningAgent.Register(host, server);
        await using var agent = RunningAgent.On(host);
        Assert.Matches("problem +connection: .*must pass WebSockets", await Command("doctor"));

        await Command("set", "watch_only", "true");
        Assert.Contains("is not in effect", await Command("doctor"), StringComparison.Ordinal);
        Assert.Contains("watch only: not yet", await Command("status"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_and_doctor_name_a_closed_plain_port()
    {
        await using var server = await ControlPlane.Start();
        server.OutOfOrder = _ => (403, null);
        RunningAgent.Register(host, server);
        await using var agent = RunningAgent.On(host);
        await Eventually.Until(() => agent.Error.Contains(ServerHttp.PlainPortRefuses, StringComparison.Ordinal), "the reason");
        using var output = new StringWriter(CultureInfo.InvariantCulture);

        await AgentCommands.Run(["--root", host.Directory, "doctor"], host.SearchPath, output, output, default).Within("the doctor");

        Assert.Contains(ServerHttp.PlainPortRefuses, output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://nanny:8090", "https://nanny:8443", true)]
    [InlineData("http://nanny:8090", "https://other:8443", false)]
    [InlineData("http://nanny:8090", "http://nanny:8091", false)]
    [InlineData("https://nanny:8443", "http://nanny:8090", false)]
    [InlineData("https://nanny:8443", "https://nanny:9443", false)]
    public void A_registration_follows_its_server_to_https_and_nowhere_else(string before, string after, bool follows)
    {
        var credentials = new Credentials(new(before), default!, "access", null, "refresh", default!, default!);

        Assert.Equal(follows, credentials.AreFor([new(after)]));
    }

    private static X509Certificate2 Authority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(Now.AddYears(-1), Now.AddYears(1));
    }

    private async Task<string> Command(params string[] words)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        await AgentCommands.Run(["--root", host.Directory, .. words], host.SearchPath, output, output, default).Within(words[0]);
        return output.ToString();
    }

    private X509Certificate2 Issued(string address, int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=server", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        using var signed = request.Create(authority, Now.AddDays(-2), Now.AddDays(days), [1]);
        return signed.CopyWithPrivateKey(key);
    }
}
