using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Silo.Backups;
using NannyOrleans.Silo.Storage;
using NannyOrleans.Tests.Postgres;
using Npgsql;

namespace NannyOrleans.Silo.Tests.Postgres;

/// <summary>How the driver and PostgreSQL's own programs secure what goes to the database: alike.</summary>
[NotQuick]
public sealed class SecureConnectionTests : IDisposable
{
    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Theory]
    [InlineData("VerifyFull")]
    [InlineData("VerifyCA", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_backup_checks_the_certificate_as_the_server_does(string mode)
    {
        Assert.SkipWhen(PrivatePostgres.WhyNot is not null, PrivatePostgres.WhyNot ?? "");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await using var server = await PrivatePostgres.Start(maxConnections: 20);
        var files = await server.Psql("postgres", "SELECT current_setting('data_directory')");
        await Write("server.crt", certificate.ExportCertificatePem());
        await Write("server.key", key.ExportPkcs8PrivateKeyPem());
        await server.Psql("postgres", "ALTER SYSTEM SET ssl = on");
        await server.Psql("postgres", "SELECT pg_reload_conf()");

        var options = new SiloOptions { DataDirectory = data.Path, Postgres = $"{server.ConnectionString("postgres")};SSL Mode={mode}" };
        var refused = await Assert.ThrowsAsync<CannotStartException>(() => PostgresDump.Write(options, data.PathOf("dump")));

        Assert.Contains("certificate", refused.Message, StringComparison.Ordinal);
        var trusting = new SiloOptions { DataDirectory = data.Path, Postgres = $"{options.Postgres};Root Certificate={files}/server.crt" };
        await PostgresDump.Write(trusting, data.PathOf("trusted"));
        Assert.NotEqual(0, new FileInfo(data.PathOf("trusted")).Length);

        // By the server itself, whose they have to be.
        async Task Write(string name, string text)
        {
            await server.Psql("postgres", $"COPY (SELECT unnest(string_to_array('{text}', E'\n'))) TO '{files}/{name}'");
            File.SetUnixFileMode(Path.Combine(files, name), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    [Theory]
    [InlineData("Host=db", GssEncryptionMode.Disable)]
    [InlineData("Host=db;GSS Encryption Mode=Require", GssEncryptionMode.Require)]
    public void Kerberos_is_not_asked_unless_a_person_wants_that(string said, GssEncryptionMode expected)
    {
        using var database = PostgresDatabase.Open(new() { Postgres = said });
        Assert.Equal(expected, new NpgsqlConnectionStringBuilder(database.ConnectionString).GssEncryptionMode);
    }
}
