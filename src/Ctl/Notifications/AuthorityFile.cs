using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Notifications;

/// <summary>The option <c>--ca-file</c>: a certificate authority as PEM, or as DER, which Windows exports.</summary>
internal static class AuthorityFile
{
    private const int MostBytes = 128 << 10;

    public static Option<string?> Option { get; } = new("--ca-file")
    {
        Description = "Trust only certificates from the CA in this file (PEM or DER).",
        HelpName = "FILE",
    };

    /// <summary>The file as PEM; null when the option is not given.</summary>
    public static string? Read(ParseResult parsed) => parsed.GetValue(Option) is { } path ? PemOf(BytesOf(path)) : null;

    /// <summary>Only a file of certificates leaves this machine: any other may be a key.</summary>
    public static string PemOf(byte[] bytes)
    {
        var text = SavedText.Decode(bytes);
        if (text.Contains("PRIVATE KEY", StringComparison.OrdinalIgnoreCase))
        {
            throw Wrong("this file has a private key, so it was not sent. Give a file with the certificate alone.");
        }

        if (text.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal))
        {
            return text;
        }

        try
        {
            using var certificate = X509CertificateLoader.LoadCertificate(bytes);
            return certificate.ExportCertificatePem();
        }
        catch (CryptographicException)
        {
            throw Wrong("this file has no certificate. Give the CA's .crt, .cer or .pem file.");
        }
    }

    private static byte[] BytesOf(string path)
    {
        try
        {
            using var stream = File.OpenRead(path);
            var bytes = new byte[MostBytes];
            var length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length < MostBytes ? bytes[..length] : throw Wrong("this file is too large. Give only the CA of this target.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Wrong("this file does not exist, or you may not read it.");
        }
    }

    private static CtlFailure Wrong(string cure) => CtlFailure.Usage($"{Option.Name}: {cure}");
}
