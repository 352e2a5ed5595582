using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Http;

/// <summary>The texts of a certificate file and its key file.</summary>
internal sealed record PemCertificate(string CertificateFile, string Certificate, string KeyFile, string Key)
{
    /// <exception cref="CannotStartException">A file can't be read, or everybody may read the key.</exception>
    public static PemCertificate Read(string certificateFile, string keyFile)
    {
        var pem = new PemCertificate(certificateFile, ReadText(certificateFile), keyFile, ReadText(keyFile));
        if (File.GetUnixFileMode(keyFile).HasFlag(UnixFileMode.OtherRead))
        {
            throw new CannotStartException($"everybody on this machine may read {keyFile}. {DescribeAccess(keyFile)}");
        }

        return pem;
    }

    /// <summary>Loads the certificate that belongs to the key, wherever it is in the chain.</summary>
    /// <exception cref="CannotStartException">There is none. The message names the cause.</exception>
    public SslStreamCertificateContext Load()
    {
        if (FindMistake() is { } mistake)
        {
            throw new CannotStartException(mistake);
        }

        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(Certificate);
            var own = chain.Select(WithKey).FirstOrDefault(certificate => certificate is not null)
                ?? throw new CannotStartException($"the key in {KeyFile} does not belong to any certificate in {CertificateFile}.");
            return SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        catch (CryptographicException damaged)
        {
            throw new CannotStartException($"{CertificateFile} is damaged: {damaged.Message}", damaged);
        }
    }

    /// <summary>Leaves the key out.</summary>
    public override string ToString() => CertificateFile;

    private static string ReadText(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (UnauthorizedAccessException denied)
        {
            var cause = $"the server's user may not read {file} or one of its directories.";
            throw new CannotStartException($"{cause} {DescribeAccess(file)}", denied);
        }
        catch (IOException unreadable)
        {
            throw new CannotStartException($"{file} can't be read: {unreadable.Message}", unreadable);
        }
    }

    private static string DescribeAccess(string file) => $"Run: chgrp nannyorleans {file} && chmod 640 {file}";

    private static bool Has(string text, string label) => text.Contains($"{label}-----", StringComparison.Ordinal);

    private string? FindMistake()
    {
        if (!Has(Certificate, "CERTIFICATE"))
        {
            return Has(Certificate, "PRIVATE KEY")
                ? $"{CertificateFile} holds a key instead of a certificate. Are the two settings swapped?"
                : $"{CertificateFile} is not in PEM format. Convert a DER file with: openssl x509 -inform der";
        }

        if (Key.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            return $"the key in {KeyFile} has a password. Remove it with: openssl pkey -in {KeyFile}";
        }

        return Has(Key, "PRIVATE KEY") ? null : $"{KeyFile} holds no private key in PEM format.";
    }

    private X509Certificate2? WithKey(X509Certificate2 certificate)
    {
        try
        {
            return X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), Key);
        }
        catch (Exception other) when (other is CryptographicException or ArgumentException)
        {
            return null;
        }
    }
}
