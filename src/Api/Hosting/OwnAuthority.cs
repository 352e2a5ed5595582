using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Protocol;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Signing;

namespace NannyOrleans.Api.Hosting;

/// <summary>
/// The server's own certificate authority. All its certificates have one key, because curl and wget can pin a key and no authority.
/// </summary>
internal sealed class OwnAuthority
{
    // Fixed days: a clock that is wrong at the first start must not spoil what hosts pin for ever.
    private static readonly DateTimeOffset Begin = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset End = new(2150, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly ECDsa authorityKey = ECDsa.Create();
    private readonly ECDsa serverKey = ECDsa.Create();

    private OwnAuthority(string pem)
    {
        var blocks = pem.Split("\n\n");
        if (blocks is not [var certificate, var ownKey, var keyOfServer])
        {
            throw new CryptographicException("It does not have its three parts.");
        }

        using var withKey = X509Certificate2.CreateFromPem(certificate, ownKey); // throws unless they belong together
        Certificate = X509Certificate2.CreateFromPem(certificate);
        authorityKey.ImportFromPem(ownKey);
        serverKey.ImportFromPem(keyOfServer);
        Fingerprint = ServerAuthority.Fingerprint(Certificate);
        KeyPin = $"sha256//{Convert.ToBase64String(SHA256.HashData(serverKey.ExportSubjectPublicKeyInfo()))}";
        Pem = $"{Certificate.ExportCertificatePem()}\n";
    }

    /// <summary>Its certificate, without the key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>The same in PEM.</summary>
    public string Pem { get; }

    /// <inheritdoc cref="ServerAuthority.Fingerprint"/>
    public string Fingerprint { get; }

    /// <summary>The key of all its certificates, as <c>--pinnedpubkey</c> takes it.</summary>
    public string KeyPin { get; }

    /// <summary>The one in a file. It is made if the file is missing.</summary>
    /// <exception cref="CannotStartException">The file is damaged, or can't be read or written.</exception>
    public static OwnAuthority Open(string path)
    {
        try
        {
            return new(KeyFile.Read(path, Make));
        }
        catch (Exception damaged) when (damaged is CryptographicException or ArgumentException)
        {
            throw new CannotStartException(
                $"{path} is damaged: {damaged.Message} Copy it from a backup. With a new authority, no host would trust this server.",
                damaged);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CannotStartException($"{path} can't be read or made: {failure.Message}", failure);
        }
    }

    /// <summary>Makes a certificate for names and addresses. It has no private key yet.</summary>
    public X509Certificate2 Issue(IEnumerable<string> names, DateTimeOffset from, DateTimeOffset until)
    {
        var others = new SubjectAlternativeNameBuilder();
        foreach (var name in names)
        {
            if (IPAddress.TryParse(name, out var address))
            {
                others.AddIpAddress(address);
            }
            else
            {
                others.AddDnsName(name);
            }
        }

        var request = new CertificateRequest("CN=NannyOrleans server", serverKey, HashAlgorithmName.SHA256);
        var extensions = request.CertificateExtensions;
        extensions.Add(others.Build());
        extensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        extensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        extensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerAuthority.ServerUsage)], critical: false));
        extensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        extensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            Certificate, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        var signer = X509SignatureGenerator.CreateForECDsa(authorityKey);
        return request.Create(Certificate.SubjectName, signer, from, until, RandomNumberGenerator.GetBytes(16));
    }

    /// <summary>One of its certificates with the private key.</summary>
    /// <exception cref="ArgumentException">It is for another key.</exception>
    public X509Certificate2 WithKey(X509Certificate2 issued) => issued.CopyWithPrivateKey(serverKey);

    private static string Make()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var keyOfServer = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        // A browser that knows two installations tells their authorities apart by name.
        var name = $"CN=NannyOrleans authority {RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        var extensions = request.CertificateExtensions;
        extensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        extensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        extensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var certificate = request.CreateSelfSigned(Begin, End);
        return $"{certificate.ExportCertificatePem()}\n\n{key.ExportPkcs8PrivateKeyPem()}\n\n{keyOfServer.ExportPkcs8PrivateKeyPem()}\n";
    }
}
