using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Silo.Notifications;

/// <summary>Says why a connection has failed, and what to do. It names host and port, and never the rest of an address.</summary>
public static class ConnectionProblem
{
    private const int LongestCause = 200;
    private const string AddToSystem =
        "On the NannyOrleans server, copy its CA as a .crt file to /usr/local/share/ca-certificates and run update-ca-certificates.";

    /// <summary>Cause and cure of a failure. A cancellation counts as a timeout.</summary>
    /// <remarks>A certificate's fingerprint is known only if the connection was checked by a <see cref="TargetTrust"/>.</remarks>
    public static string Describe(Exception failure, string host, int port)
    {
        var server = ServerOf(host, port);
        if (Find<RefusedCertificateException>(failure) is { } certificate)
        {
            return $"{OfCertificate(certificate, host, server)} Its SHA-256 fingerprint is {certificate.Fingerprint}";
        }

        if (IsTlsToPlainPort(failure))
        {
            return $"{server} does not answer with TLS. Use its port for HTTPS, or begin the address with http:// if it has none.";
        }

        if (Find<OperationCanceledException>(failure) is not null || Find<TimeoutException>(failure) is not null)
        {
            return NoAnswer(server);
        }

        // The innermost one names what is wrong with a certificate.
        if (Causes(failure).OfType<AuthenticationException>().LastOrDefault() is { } handshake)
        {
            return OfHandshake(handshake, host, server);
        }

        var kind = Find<HttpRequestException>(failure)?.HttpRequestError;
        if (kind is HttpRequestError.SecureConnectionError)
        {
            return $"{server} has closed the connection before TLS was set up. "
                + "Check that this is its port for HTTPS, or begin the address with http:// if it has none.";
        }

        if (kind is HttpRequestError.ProxyTunnelError)
        {
            return $"The proxy does not connect to {server}. Allow it there, or add {host} to NO_PROXY on the NannyOrleans server.";
        }

        var socketError = Find<SocketException>(failure)?.SocketErrorCode;
        var isCut = kind is HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse
            || Find<HttpIOException>(failure) is not null
            || socketError is SocketError.ConnectionReset or SocketError.Shutdown;
        if (isCut)
        {
            return $"{server} has closed the connection without a whole answer. "
                + "If this port expects TLS, begin the address with https://. Otherwise look into that server's log.";
        }

        return OfSocket(socketError, host, server) ?? $"The connection to {server} has failed: {CauseOf(failure)}";
    }

    /// <summary>Cause and cure if an answer of 400 says that its port expects TLS, as nginx, Apache and Go do; else null.</summary>
    public static string? DescribeAnswer(string body, string host, int port)
    {
        string[] signs = ["HTTP request was sent to HTTPS port", "HTTP request to an HTTPS server", "plain HTTP to an SSL-enabled server"];
        if (signs.Any(sign => body.Contains(sign, StringComparison.OrdinalIgnoreCase)))
        {
            return $"{ServerOf(host, port)} expects TLS. Begin the address with https://.";
        }

        return null;
    }

    /// <summary>The fingerprint of the certificate that was refused; null for any other failure.</summary>
    public static string? FingerprintOf(Exception failure) => Find<RefusedCertificateException>(failure)?.Fingerprint;

    /// <summary>The framework and OpenSSL have no code for this, only their words.</summary>
    internal static bool IsTlsToPlainPort(Exception failure)
    {
        string[] signs = ["corrupted frame", "wrong version number", "packet length too long", "unexpected packet format"];
        return Causes(failure).Any(cause => signs.Any(sign => cause.Message.Contains(sign, StringComparison.OrdinalIgnoreCase)));
    }

    private static string OfCertificate(RefusedCertificateException seen, string host, string server)
    {
        var trustIt = seen.HasFields ? "If it is the right one, set the target's fingerprint or ca_certificate." : AddToSystem;
        var validity = string.Create(CultureInfo.InvariantCulture, $"{seen.ValidFrom:yyyy-MM-dd} to {seen.ValidUntil:yyyy-MM-dd}");
        var orPinIt = seen.HasFields ? " Or set the target's fingerprint." : string.Empty;
        return seen.Fault switch
        {
            CertificateFault.OtherFingerprint => $"The certificate of {server} is not the one with the target's fingerprint. "
                + "If it was renewed, compare the new fingerprint on that server, and set it.",
            CertificateFault.OtherAuthority => $"The certificate of {server} is not a server certificate from the target's ca_certificate. "
                + "Give the CA that has signed it, with its intermediate certificates.",
            CertificateFault.OtherName => $"The certificate of {server} is made for {seen.Names}, not for {host}. "
                + $"Use a name that it is made for.{orPinIt}",
            CertificateFault.OutOfDate => $"The certificate of {server}, or its CA, has expired or is not valid yet. "
                + $"The certificate is for {validity}. Renew it, or correct the clock of the NannyOrleans server.",
            _ => $"The certificate of {server} is not trusted: it is self-signed, or its CA is not known. {trustIt}",
        };
    }

    private static string OfHandshake(AuthenticationException failure, string host, string server)
    {
        bool Says(string sign) => failure.Message.Contains(sign, StringComparison.Ordinal);

        if (Says("NotTimeValid"))
        {
            return $"The certificate of {server} has expired or is not valid yet. "
                + "Renew it, or correct the clock of the NannyOrleans server.";
        }

        if (Says("UntrustedRoot") || Says("PartialChain") || Says("RemoteCertificateChainErrors"))
        {
            return $"The certificate of {server} is not trusted: it is self-signed, or its CA is not known. {AddToSystem}";
        }

        if (Says("RemoteCertificateNameMismatch"))
        {
            return $"The certificate of {server} is not made for {host}. Use a name that it is made for.";
        }

        return $"TLS with {server} has failed. It must offer TLS 1.2 or later, and ask for no client certificate. {CauseOf(failure)}";
    }

    private static string? OfSocket(SocketError? error, string host, string server) => error switch
    {
        SocketError.HostNotFound or SocketError.NoData =>
            $"The name {host} was not found. Check its spelling, and the DNS settings of the NannyOrleans server.",
        SocketError.TryAgain or SocketError.NoRecovery =>
            $"The name {host} was not found, because DNS does not answer. Check the DNS settings of the NannyOrleans server.",
        SocketError.ConnectionRefused => $"{server} refused the connection. Check the port, and that the service runs there.",
        SocketError.HostUnreachable or SocketError.NetworkUnreachable or SocketError.HostDown or SocketError.AccessDenied =>
            $"{server} can't be reached from the NannyOrleans server. Check the address, the route and the firewall.",
        SocketError.TimedOut => NoAnswer(server),
        _ => null,
    };

    private static string NoAnswer(string server) =>
        $"{server} did not answer in time. Check the address and the port, and that no firewall drops the connection.";

    private static string ServerOf(string host, int port)
    {
        var needsBrackets = host.Contains(':', StringComparison.Ordinal) && !host.StartsWith('[');
        return needsBrackets ? $"[{host}]:{port}" : $"{host}:{port}";
    }

    private static string CauseOf(Exception failure) => Message.Line(failure.GetBaseException().Message, LongestCause);

    private static T? Find<T>(Exception failure)
        where T : Exception => Causes(failure).OfType<T>().FirstOrDefault();

    private static IEnumerable<Exception> Causes(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            yield return cause;
        }
    }
}
