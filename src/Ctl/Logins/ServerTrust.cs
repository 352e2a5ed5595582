using System.CommandLine;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Protocol;

namespace NannyOrleans.Ctl.Logins;

/// <summary>Whose certificates count for a server: those of the system's authorities, and of the one accepted at the sign-in.</summary>
internal static class ServerTrust
{
    private const int LongestAuthority = 64 * 1024;

    /// <summary>The option of <c>login</c> that answers its question.</summary>
    public static Option<string?> Option { get; } = new("--authority")
    {
        Description = "Trust the server's own CA without a question, if it has this fingerprint.",
        HelpName = "FINGERPRINT",
    };

    /// <summary>What connects to a server. A certificate that does not count fails a request with its reason.</summary>
    public static SocketsHttpHandler Handler(Uri server) => new()
    {
        SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, errors) => Check(server, certificate, errors) },
    };

    /// <summary>What to tell a person of a request that got no answer.</summary>
    public static CtlFailure Failure(Uri server, Exception failure) => failure.GetBaseException() is UntrustedServerException untrusted
        ? new(untrusted.Message, failure)
        : new($"{server} does not answer: {failure.Message}", failure) { IsAway = true };

    /// <summary>Has a person accept the server's own authority where that is needed, and remembers it. No secret is sent.</summary>
    public static async Task Settle(Uri server, string? given, CancellationToken cancellation)
    {
        var expected = Expected(server, given);
        if (server.Scheme != Uri.UriSchemeHttps)
        {
            return;
        }

        var (shown, errors, pem) = await Look(server, cancellation);
        using var known = Remembered(server);
        var fault = ServerAuthority.Judge(shown, errors, known);
        if (expected is null && fault is not CertificateFault.UnknownAuthority)
        {
            return; // any other fault is told by the first request
        }

        using var offered = Certificate(pem);
        if (offered is null || (errors is not SslPolicyErrors.None && !ServerAuthority.IsFrom(shown, offered)))
        {
            throw new CtlFailure(
                $"The certificate of {server} is from '{shown.Issuer}', and not from the server's own CA. "
                + "It must be valid, and this machine must trust its CA. Sign in without --authority.");
        }

        var fingerprint = ServerAuthority.Fingerprint(offered);
        if (expected is null)
        {
            Ask(server, fingerprint, known);
        }
        else if (expected != fingerprint)
        {
            throw new CtlFailure($"The CA of {server} has the fingerprint {fingerprint}, not {expected}. Nothing was saved.");
        }

        await Credentials.OfThisPerson.Trust(server, offered.ExportCertificatePem(), cancellation);
    }

    // Also as browsers and openssl show it: in capitals, with colons or spaces.
    private static string? Expected(Uri server, string? given)
    {
        if (given is null)
        {
            return null;
        }

        var digits = string.Concat(given.Where(letter => letter is not (':' or ' '))).ToLowerInvariant();
        if (digits.Length is not 64 || !digits.All(char.IsAsciiHexDigit))
        {
            throw CtlFailure.Usage(
                "--authority must have 64 hex digits. On the server, this prints them: nanny-api authority --fingerprint");
        }

        return server.Scheme == Uri.UriSchemeHttps
            ? digits
            : throw CtlFailure.Usage("--authority needs a --url that begins with https://.");
    }

    private static void Ask(Uri server, string fingerprint, X509Certificate2? known)
    {
        var change = known is null ? null : $"WARNING: It had another one before: {ServerAuthority.Fingerprint(known)}\n";
        var facts = $"{server} has a self-signed CA, with this fingerprint:\n{fingerprint}\n{change}"
            + "Compare it with what this prints on the server: nanny-api authority --fingerprint";
        if (!Consent.CanAsk)
        {
            throw CtlFailure.Usage($"{facts}\nThere is no terminal to ask on. If it is the same, add --authority FINGERPRINT.");
        }

        Console.Error.WriteLine(facts);
        if (!Consent.Ask("Trust it for this server?"))
        {
            throw new CtlFailure("You are not signed in.");
        }
    }

    private static async Task<(X509Certificate2 Shown, SslPolicyErrors Errors, string Pem)> Look(Uri server, CancellationToken cancellation)
    {
        X509Certificate2? shown = null;
        var found = SslPolicyErrors.None;
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
        {
            // The caller judges it. This connection only fetches what is public.
            shown = certificate is null ? null : X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
            found = errors;
            return shown is not null;
        };
        using var http = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(30), MaxResponseContentBufferSize = LongestAuthority };
        try
        {
            var address = new Uri(server.AbsoluteUri.TrimEnd('/') + ServerAuthority.Path);
            using var answer = await http.GetAsync(address, cancellation);
            return (shown!, found, await answer.Content.ReadAsStringAsync(cancellation));
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException
            && !cancellation.IsCancellationRequested)
        {
            return shown is null ? throw Failure(server, failure) : (shown, found, string.Empty);
        }
    }

    private static bool Check(Uri server, X509Certificate? certificate, SslPolicyErrors errors)
    {
        if (errors is SslPolicyErrors.None)
        {
            return true;
        }

        using var known = Remembered(server);
        if (ServerAuthority.Judge(certificate as X509Certificate2, errors, known) is not { } fault)
        {
            return true;
        }

        var login = $"nannyctl login --url {server}";
        throw new UntrustedServerException(fault switch
        {
            CertificateFault.OtherName =>
                $"The server's certificate is not for {server.Host}. Use another name, or add it to NANNY_Tls__Names on the server.",
            CertificateFault.WrongTime => $"The certificate of {server} is not valid now. Check the clocks here and on the server.",
            _ when known is null => $"This machine does not trust the certificate of {server}. To check its CA, run: {login}",
            _ => $"The certificate of {server} is not from the CA that you have accepted. Another machine may answer in its place. "
                + $"If the server was reinstalled, run: {login}",
        });
    }

    private static X509Certificate2? Remembered(Uri server) => Certificate(Credentials.OfThisPerson.AuthorityOf(server));

    private static X509Certificate2? Certificate(string? pem)
    {
        try
        {
            return pem is null ? null : X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException)
        {
            return null; // then nothing is trusted by it
        }
    }

    private sealed class UntrustedServerException(string message) : AuthenticationException(message);
}
