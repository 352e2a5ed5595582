using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Api.Hosting;
using NannyOrleans.Api.Http;
using NannyOrleans.Protocol;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Tests.Https;

/// <summary>The server's own authority, its certificates, and the line that pins them.</summary>
public sealed class OwnCertificateTests : IDisposable
{
    private static readonly ServerPorts BothPorts = new(["http://[::]:8090", "https://[::]:8443"]);

    private readonly DataDirectory data = new();
    private readonly FakeTimeProvider clock = new(TimeProvider.System.GetUtcNow());
    private readonly List<string> names = ["nanny", "nanny.lan", "192.0.2.7"];

    public void Dispose() => data.Dispose();

    [Fact]
    public void It_has_what_browsers_demand_and_only_its_owner_reads_the_keys()
    {
        var own = Start();
        var certificate = Shown(own);

        Assert.InRange((certificate.NotAfter - certificate.NotBefore).TotalDays, 300, 398);
        Assert.All(names, name => Assert.True(certificate.MatchesHostname(name, allowCommonName: false)));
        Assert.Equal(ServerAuthority.ServerUsage, Part<X509EnhancedKeyUsageExtension>(certificate).EnhancedKeyUsages[0].Value);
        Assert.False(Part<X509BasicConstraintsExtension>(certificate).CertificateAuthority);
        Assert.Equal(
            Part<X509SubjectKeyIdentifierExtension>(own.Authority.Certificate).SubjectKeyIdentifierBytes.ToArray(),
            Part<X509AuthorityKeyIdentifierExtension>(certificate).KeyIdentifier!.Value.ToArray());
        Assert.DoesNotContain("PRIVATE", own.Authority.Pem, StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(data.PathOf("authority")));
    }

    [Fact]
    public void For_ten_years_it_is_never_near_its_end_and_keeps_its_authority_and_its_key()
    {
        var own = Start();
        var key = Shown(own).GetPublicKey();
        var seen = new HashSet<string>();
        for (var day = 0; day < 3650; day += 10)
        {
            clock.Advance(TimeSpan.FromDays(10));
            var certificate = Shown(own);
            Assert.InRange(clock.GetUtcNow(), certificate.NotBefore, certificate.NotAfter.AddDays(-30));
            if (seen.Add(certificate.Thumbprint))
            {
                Assert.True(ServerAuthority.IsFrom(certificate, own.Authority.Certificate));
                Assert.Equal(key, certificate.GetPublicKey());
            }
        }

        Assert.InRange(seen.Count, 10, 11);
    }

    [Fact]
    public void A_restart_keeps_it_and_a_new_address_or_a_removed_name_replaces_it()
    {
        var first = Shown(Start()).Thumbprint;
        var own = Start();
        Assert.Equal(first, Shown(own).Thumbprint);

        names.Remove("192.0.2.7");
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(first, Shown(own).Thumbprint);

        names.Add("2001:db8::7");
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.True(Shown(own).MatchesHostname("2001:db8::7"));

        names.Remove("nanny.lan");
        Assert.False(Shown(Start()).MatchesHostname("nanny.lan"));
    }

    [Fact]
    public void One_from_the_future_or_of_another_authority_or_in_a_damaged_file_is_replaced()
    {
        var own = Start();
        Shown(own);
        clock.AdjustTime(clock.GetUtcNow().AddYears(-1));
        Assert.True(Shown(own).NotBefore < clock.GetUtcNow());

        File.Delete(data.PathOf("authority"));
        own = Start();
        Assert.True(ServerAuthority.IsFrom(Shown(own), own.Authority.Certificate));

        File.WriteAllText(data.PathOf("certificate"), "-----BEGIN CERT");
        Assert.True(Shown(Start()).MatchesHostname("nanny"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    [InlineData(1000)]
    public void A_damaged_authority_stops_the_server_and_is_not_replaced(int kept)
    {
        Start();
        var rest = File.ReadAllText(data.PathOf("authority"))[..kept];
        File.WriteAllText(data.PathOf("authority"), rest);

        Assert.Contains("Copy it from a backup", Assert.Throws<CannotStartException>(Start).Message, StringComparison.Ordinal);
        Assert.Equal(rest, File.ReadAllText(data.PathOf("authority")));
    }

    [Theory]
    [InlineData("Nanny.Example.COM.", "nanny.example.com")]
    [InlineData("[2001:DB8:0::7]", "2001:db8::7")]
    [InlineData("192.0.2.7", "192.0.2.7")]
    [InlineData("192.0.2", null)]
    [InlineData("192.0.2.300", null)]
    [InlineData("[::1]:8443", null)]
    [InlineData("nanny.lan:8443", null)]
    [InlineData("https://nanny.lan", null)]
    [InlineData("*.lan", null)]
    [InlineData("a..b", null)]
    public void A_name_has_one_spelling(string typed, string? read) => Assert.Equal(read, OwnNames.Read(typed));

    [Fact]
    public void The_full_name_comes_from_the_hosts_file() => Assert.Equal(
        ["nanny", "nanny.lan"],
        OwnNames.NamesOf("nanny", "192.0.2.7\tnanny.lan Nanny # ours\n192.0.2.8 pve1.lan pve1\n# 192.0.2.9 old nanny"));

    [Theory]
    [InlineData("nanny.lan", "nanny.lan")]
    [InlineData("192.0.2.7", null)]
    public async Task The_name_is_read_from_a_real_hello_and_a_part_of_one_is_no_failure(string called, string? read)
    {
        using var wire = new MemoryStream();
        await using var client = new SslStream(wire, leaveInnerStreamOpen: true);
        await Assert.ThrowsAsync<IOException>(() => client.AuthenticateAsClientAsync(called));
        var hello = wire.ToArray();

        Assert.Equal(read, ClientHello.ServerName(hello));
        for (var length = 0; length < hello.Length; length++)
        {
            Assert.StartsWith(ClientHello.ServerName(hello.AsSpan(0, length)) ?? "", called, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("https://nanny.lan:8443", "https://nanny.lan:8443", true, null)]
    [InlineData("http://192.0.2.7:8090", "https://192.0.2.7:8443", true, null)] // also from the plain port
    [InlineData("https://other.lan:8443", "https://other.lan:8443", true, "NANNY_Tls__Names=other.lan")]
    [InlineData("https://198.51.100.1:8443", "https://198.51.100.1:8443", true, "NANNY_Tls__Names=198.51.100.1")]
    [InlineData("https://nanny.lan", "https://nanny.lan", false, null)] // a proxy has its own certificate
    [InlineData("https://nanny.lan:8443/nanny", "https://nanny.lan:8443/nanny", false, null)]
    [InlineData("http://nanny.lan", "http://nanny.lan", false, "is not encrypted")]
    [InlineData("http://localhost:8090", "https://localhost:8443", true, "can't reach")]
    public void The_line_pins_the_authority_where_the_host_will_meet_it(string called, string server, bool pins, string? warning)
    {
        var own = Start();
        var line = InstallLines.For(new(called), BothPorts, new(NullLoggerFactory.Instance, own), "KEY");
        var behindProxy = called.StartsWith("https:", StringComparison.Ordinal) ? $" --server {server}" : null;

        Assert.Equal(
            pins
                ? $"curl -fsSLk --pinnedpubkey {own.Authority.KeyPin} {server}/install.sh | sh -s -- --key KEY"
                    + $" --authority {own.Authority.Fingerprint}"
                : $"curl -fsSL {server}/install.sh | sh -s -- --key KEY{behindProxy}",
            line.Line);
        Assert.Equal(warning is null, line.Warning is null);
        Assert.Contains(warning ?? "", line.Warning ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void Without_an_authority_the_line_is_the_released_one() => Assert.Equal(
        "curl -fsSL http://nanny.lan:8090/install.sh | sh -s -- --key KEY",
        InstallLines.For(new("http://nanny.lan:8090"), BothPorts, new(NullLoggerFactory.Instance), "KEY").Line);

    [Theory]
    [InlineData("192.0.2.7", true)] // as hosts call it
    [InlineData("nanny", true)]
    [InlineData("nanny.lan", true)] // both are for it, but hosts may not trust the other
    [InlineData("nanny.example.com", false)]
    public void A_certificate_from_a_private_authority_takes_no_name_from_the_hosts(string name, bool isOwn)
    {
        var files = TheirFiles.Write(data, "nanny.lan", "nanny.example.com").Select(
            setting => KeyValuePair.Create(setting.Name["NANNY_".Length..].Replace("__", ":"), (string?)setting.Value));
        var theirs = TlsFiles.Read(new ConfigurationBuilder().AddInMemoryCollection(files).Build(), clock);
        var certificates = new ServerCertificates(NullLoggerFactory.Instance, Start(), theirs);

        Assert.Equal(isOwn, certificates.ShowsOwn(name));
        Assert.Equal(isOwn, InstallLines.For(new($"https://{name}:8443"), BothPorts, certificates, "KEY").Authority is not null);
    }

    private static X509Certificate2 Shown(OwnCertificate own) => own.Current().Context.TargetCertificate;

    private static T Part<T>(X509Certificate2 certificate) => Assert.Single(certificate.Extensions.OfType<T>());

    private OwnCertificate Start() => new(
        OwnAuthority.Open(data.PathOf("authority")), data.PathOf("certificate"), () => names, clock, NullLogger<OwnCertificate>.Instance);
}

/// <summary>An administrator's certificate from a private authority.</summary>
internal static class TheirFiles
{
    /// <summary>Writes it with its intermediate authority, and the root as <c>root.pem</c>. Returns the settings that name it.</summary>
    public static (string Name, string Value)[] Write(DataDirectory directory, params string[] names)
    {
        using var root = Make("root", issuer: null, []);
        using var between = Make("between", root, []);
        using var certificate = Make("theirs", between, names);
        using var key = certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(directory.PathOf("root.pem"), root.ExportCertificatePem());
        File.WriteAllText(directory.PathOf("theirs.pem"), $"{certificate.ExportCertificatePem()}\n{between.ExportCertificatePem()}");
        File.WriteAllText(directory.PathOf("theirs.key"), key.ExportPkcs8PrivateKeyPem());
        File.SetUnixFileMode(directory.PathOf("theirs.key"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return [("NANNY_Tls__CertificateFile", directory.PathOf("theirs.pem")), ("NANNY_Tls__KeyFile", directory.PathOf("theirs.key"))];
    }

    private static X509Certificate2 Make(string subject, X509Certificate2? issuer, string[] names)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={subject}", key, HashAlgorithmName.SHA256);
        var others = new SubjectAlternativeNameBuilder();
        Array.ForEach(names, others.AddDnsName);
        request.CertificateExtensions.Add(names is [] ? X509BasicConstraintsExtension.CreateForCertificateAuthority() : others.Build());
        if (issuer is null)
        {
            var now = TimeProvider.System.GetUtcNow();
            return request.CreateSelfSigned(now.AddDays(-1), now.AddYears(5));
        }

        using var signed = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1]);
        return signed.CopyWithPrivateKey(key);
    }
}
