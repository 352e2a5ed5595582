using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Http;

/// <summary>
/// The administrator's certificate, for where no proxy in front ends TLS: PEM files as certbot and all others write them. They are read
/// again when they have changed, so that a renewal needs no restart; one that can't be used is said once, and the one before stays.
/// </summary>
internal sealed partial class TlsFiles
{
    /// <setting name="NANNY_Tls__CertificateFile" default="none">
    /// Your own certificate with its chain, in a PEM file. <c>NANNY_urls</c> needs an <c>https://</c> address, such as
    /// <c>https://*:8443</c>. A renewed certificate is used within seconds. Clients need TLS 1.2 or later.
    /// </setting>
    public const string CertificateSetting = "Tls:CertificateFile";

    /// <setting name="NANNY_Tls__KeyFile" default="none">
    /// The key of that certificate, in a PEM file without a password. A key that other users can read is refused.
    /// </setting>
    public const string KeySetting = "Tls:KeyFile";

    /// <summary>By content: of a link to a link to a file, as Kubernetes has them, no time says that it is another one.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    private static readonly string CertificateVariable = SettingText.Variable(CertificateSetting);
    private static readonly string KeyVariable = SettingText.Variable(KeySetting);

    private readonly string certificateFile;
    private readonly string keyFile;
    private readonly TimeProvider clock;
    private readonly Lock looking = new();
    private string read;
    private long lookedAt;
    private SslStreamCertificateContext current;

    private TlsFiles(string certificateFile, string keyFile, TimeProvider clock)
    {
        (this.certificateFile, this.keyFile, this.clock) = (certificateFile, keyFile, clock);
        read = Read();
        current = Load(read);
        lookedAt = clock.GetTimestamp();
    }

    /// <summary>The files that the settings name; null where they name none.</summary>
    /// <exception cref="CannotStartException">One is missing, or they are no certificate with its key, or everybody may read the key.</exception>
    public static TlsFiles? Read(IConfiguration configuration, TimeProvider clock)
    {
        var certificate = Section.Text(configuration, CertificateSetting, SettingForm.Name);
        var key = Section.Text(configuration, KeySetting, SettingForm.Name);
        return (certificate, key) switch
        {
            (null or "", null or "") => null,
            (null or "", _) => throw new CannotStartException($"{CertificateVariable} is missing. Set it, or remove {KeyVariable}."),
            (_, null or "") => throw new CannotStartException($"{KeyVariable} is missing. Set it, or remove {CertificateVariable}."),
            _ => new(certificate, key, clock),
        };
    }

    /// <summary>Whether one of the addresses is for HTTPS.</summary>
    public static bool HasHttps(string addresses) =>
        addresses.Split(';').Any(address => address.Trim().StartsWith("https://", StringComparison.OrdinalIgnoreCase));

    /// <summary>Checks that an address uses the certificate.</summary>
    /// <exception cref="CannotStartException">None does.</exception>
    public static void Check(TlsFiles? files, string addresses)
    {
        if (files is not null && !HasHttps(addresses))
        {
            throw new CannotStartException(
                $"{CertificateVariable} is there, but none of the addresses ({addresses}) begins with https://. Add one to NANNY_urls.");
        }
    }

    /// <summary>The one to show now.</summary>
    internal SslStreamCertificateContext Current(ILogger<TlsFiles> logger)
    {
        lock (looking)
        {
            if (clock.GetElapsedTime(lookedAt) < LookEvery)
            {
                return current;
            }

            lookedAt = clock.GetTimestamp();
            var seen = read;
            try
            {
                seen = Read();
                if (seen != read)
                {
                    current = Load(seen);
                    Log.Changed(logger, certificateFile, current.TargetCertificate.NotAfter.ToUniversalTime());
                }
            }
            catch (CannotStartException unusable) // half of a renewal, for instance: the other half will come
            {
                Log.Unusable(logger, unusable.Message);
            }

            read = seen;
            return current;
        }
    }

    private string Read()
    {
        try
        {
            if (File.GetUnixFileMode(keyFile).HasFlag(UnixFileMode.OtherRead))
            {
                throw new CannotStartException(
                    $"{KeyVariable}: everybody on this machine may read {keyFile}. Remove that permission (chmod o-r).");
            }

            return $"{File.ReadAllText(certificateFile)}\n\0{File.ReadAllText(keyFile)}";
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new CannotStartException($"{CertificateVariable} or {KeyVariable} can't be read: {unreadable.Message}", unreadable);
        }
    }

    private SslStreamCertificateContext Load(string both)
    {
        var (certificate, key) = (both[..both.IndexOf('\0', StringComparison.Ordinal)], both[(both.IndexOf('\0', StringComparison.Ordinal) + 1)..]);
        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(certificate);
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(certificate, key), chain, offline: true);
        }
        catch (Exception wrong) when (wrong is CryptographicException or ArgumentException)
        {
            throw new CannotStartException(
                $"{CertificateVariable} ({certificateFile}) and {KeyVariable} ({keyFile}) are no certificate with its private key, "
                + $"in PEM: {wrong.Message}",
                wrong);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(5251, LogLevel.Information, "The certificate {File} has changed; it is good until {Until:u}")]
        public static partial void Changed(ILogger logger, string file, DateTime until);

        [LoggerMessage(5252, LogLevel.Error, "The certificate has changed and can't be used, so the one before stays: {Reason}")]
        public static partial void Unusable(ILogger logger, string reason);
    }
}
