using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace NannyOrleans.Protocol;

/// <summary>A server's own certificate authority, as the server, its agents and <c>nannyctl</c> know it.</summary>
public static class ServerAuthority
{
    /// <summary>Where a server gives it to everybody, in PEM.</summary>
    public const string Path = "/authority.pem";

    /// <summary>The purpose "TLS server" in a certificate's extended key usage.</summary>
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";

    /// <summary>The SHA-256 of its DER, in lower-case hex.</summary>
    public static string Fingerprint(X509Certificate2 authority) => Convert.ToHexStringLower(SHA256.HashData(authority.RawDataMemory.Span));

    /// <summary>Why a server's certificate is refused; null when the system trusts it, or the pinned authority has made it.</summary>
    /// <param name="shown">What the server has shown.</param>
    /// <param name="errors">What the system has found wrong with it.</param>
    /// <param name="pinned">The authority that is trusted for this server; null for none.</param>
    public static CertificateFault? Judge(X509Certificate2? shown, SslPolicyErrors errors, X509Certificate2? pinned)
    {
        if (shown is null)
        {
            return CertificateFault.UnknownAuthority;
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            if (pinned is null || !IsFrom(shown, pinned))
            {
                return CertificateFault.UnknownAuthority;
            }

            var now = TimeProvider.System.GetUtcNow();
            if (now < shown.NotBefore || now > shown.NotAfter)
            {
                return CertificateFault.WrongTime;
            }
        }

        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? CertificateFault.OtherName : null;
    }

    /// <summary>Whether an authority has signed a server's certificate, whatever the time is.</summary>
    public static bool IsFrom(X509Certificate2 certificate, X509Certificate2 authority)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(authority);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerUsage));
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate);
    }
}

/// <summary>What is wrong with a server's certificate.</summary>
public enum CertificateFault
{
    /// <summary>Neither the system nor the pinned authority vouches for it.</summary>
    UnknownAuthority,

    /// <summary>It is from the pinned authority, but not valid at this machine's time.</summary>
    WrongTime,

    /// <summary>It is trusted, but not for the name or address that was called.</summary>
    OtherName,
}
