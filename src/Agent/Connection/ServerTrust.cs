using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol;

namespace NannyOrleans.Agent.Connection;

/// <summary>Whose certificates count for the server: those of the system's authorities, and of the one that is pinned.</summary>
internal sealed class ServerTrust(Host host)
{
    /// <summary>Where the install line puts the server's own authority. It is read for each connection.</summary>
    public const string AuthorityFile = "/etc/nannyagent/authority.pem";

    private const string InstallAgain = "run the install line from the server's dashboard on this host again.";

    /// <summary>True at an address where this host did not register, and where only the pinned authority counts.</summary>
    public bool IsPinnedOnly { get; init; }

    /// <summary>True when the pinned authority can prove that servers at new addresses are this host's own.</summary>
    public static bool CanIdentify(Host host, IReadOnlyList<Uri> servers) =>
        File.Exists(host.At(AuthorityFile)) && servers.All(server => server.Scheme is "https");

    /// <summary>Why a connection has failed, if it was for the server's certificate; null for any other failure.</summary>
    public static string? Refusal(Exception? failure)
    {
        while (failure is not (null or UntrustedServerException))
        {
            failure = failure.InnerException;
        }

        return failure?.Message;
    }

    /// <summary>A <see cref="RemoteCertificateValidationCallback"/>. It throws, because a no would lose the reason.</summary>
    /// <exception cref="UntrustedServerException">The certificate does not count.</exception>
    public bool Check(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        errors |= IsPinnedOnly ? SslPolicyErrors.RemoteCertificateChainErrors : SslPolicyErrors.None;
        return errors is SslPolicyErrors.None || CheckAgainstPinned(sender, certificate as X509Certificate2, chain, errors);
    }

    private bool CheckAgainstPinned(object sender, X509Certificate2? shown, X509Chain? chain, SslPolicyErrors errors)
    {
        using var pinned = Pinned();
        if (ServerAuthority.Judge(shown, errors, pinned) is not { } fault)
        {
            return true;
        }

        var name = (sender as SslStream)?.TargetHostName;
        throw new UntrustedServerException(fault switch
        {
            CertificateFault.OtherName => $"The server's certificate is not for {name}. "
                + "Add that name to NANNY_Tls__Names on the server, and restart the server.",
            CertificateFault.WrongTime =>
                "The server's certificate is not valid at this host's time. Check the clocks of this host and of the server.",
            _ => Unknown(shown, pinned, chain),
        });
    }

    private static string Unknown(X509Certificate2? shown, X509Certificate2? pinned, X509Chain? chain)
    {
        var issuer = PlainText.Of(shown?.Issuer ?? "nobody", 120);
        if (chain?.ChainStatus is [{ Status: X509ChainStatusFlags.NotTimeValid }])
        {
            return $"The server's certificate from '{issuer}' has expired, or is not valid yet. Renew it, or correct this host's clock.";
        }

        if (pinned is null)
        {
            return $"The server's certificate is from '{issuer}', which this host does not trust. To trust it, {InstallAgain} "
                + "For a certificate of your own, add its CA to this host.";
        }

        return $"The server's certificate is from '{issuer}', and not from the CA that this host has pinned "
            + $"({ServerAuthority.Fingerprint(pinned)}). If the server was reinstalled, restore its backup, or {InstallAgain} "
            + "Otherwise another machine may answer in its place.";
    }

    private X509Certificate2? Pinned()
    {
        var path = host.At(AuthorityFile);
        try
        {
            return X509Certificate2.CreateFromPem(File.ReadAllText(path));
        }
        catch (Exception absent) when (absent is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception damaged) when (damaged is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UntrustedServerException($"{path} can't be read as a certificate. To replace it, {InstallAgain}");
        }
    }
}

/// <summary>The server's certificate does not count. The message says why, and what helps.</summary>
internal sealed class UntrustedServerException(string message) : AuthenticationException(message);
