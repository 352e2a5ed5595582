using System.Net.Security;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Http;

/// <summary>
/// The administrator's certificate, for where no proxy in front ends TLS: PEM files as certbot and all others write them. They are read
/// again when they have changed, so that a renewal needs no restart; while they can't be used, the previous certificate stays.
/// </summary>
internal sealed partial class TlsFiles
{
    /// <setting name="NANNY_Tls__CertificateFile" default="none">
    /// Your own certificate with its chain, in a PEM file. <c>NANNY_urls</c> needs an <c>https://</c> address, such as
    /// <c>https://*:8443</c>. A renewed certificate is used within seconds. Clients need TLS 1.2 or later.
    /// </setting>
    public const string CertificateSetting = "Tls:CertificateFile";

    /// <setting name="NANNY_Tls__KeyFile" default="none">
    /// The key of that certificate, in a PEM file without a password. The server's user must be able to read both files,
    /// and a key that everybody can read is refused.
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
    private PemCertificate? read;
    private long lookedAt;
    private SslStreamCertificateContext? current;
    private string? loggedProblem;

    private TlsFiles(string certificateFile, string keyFile, TimeProvider clock)
    {
        (this.certificateFile, this.keyFile, this.clock) = (certificateFile, keyFile, clock);
        Reload();
    }

    /// <summary>Why the files could not be used when they were last read; null when they could.</summary>
    public string? Problem { get; private set; }

    /// <summary>The files that the settings name, usable or not; null where they name none.</summary>
    /// <exception cref="CannotStartException">Only one of them is named.</exception>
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

    /// <summary>For a server that has no other certificate to fall back to.</summary>
    /// <exception cref="CannotStartException">The files can't be used.</exception>
    public void RequireUsable()
    {
        if (Problem is not null)
        {
            throw new CannotStartException($"{CertificateVariable} and {KeyVariable} can't be used: {Problem}");
        }
    }

    /// <summary>The certificate to show now; null if the files have not been usable since the start.</summary>
    internal SslStreamCertificateContext? Current(ILogger<TlsFiles> logger)
    {
        lock (looking)
        {
            var before = current;
            if (clock.GetElapsedTime(lookedAt) >= LookEvery)
            {
                Reload();
            }

            if (current != before)
            {
                Log.Changed(logger, certificateFile, current!.TargetCertificate.NotAfter.ToUniversalTime());
            }

            if (Problem is not null && Problem != loggedProblem)
            {
                Log.Unusable(logger, current is null ? "the server's own is used" : "the one before stays", Problem);
            }

            loggedProblem = Problem;
            return current;
        }
    }

    private void Reload()
    {
        lookedAt = clock.GetTimestamp();
        try
        {
            var seen = PemCertificate.Read(certificateFile, keyFile);
            if (seen != read)
            {
                current = seen.Load();
                read = seen;
            }

            Problem = null;
        }
        catch (CannotStartException unusable) // half of a renewal, for instance: the other half will come
        {
            Problem = unusable.Message;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(5251, LogLevel.Information, "The certificate {File} has changed; it is good until {Until:u}")]
        public static partial void Changed(ILogger logger, string file, DateTime until);

        [LoggerMessage(5252, LogLevel.Error, "The certificate can't be used, so {Fallback}: {Reason}")]
        public static partial void Unusable(ILogger logger, string fallback, string reason);
    }
}
