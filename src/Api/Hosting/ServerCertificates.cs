using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using NannyOrleans.Api.Http;

namespace NannyOrleans.Api.Hosting;

/// <summary>
/// Which certificate a client gets: the server's own, or that of the administrator's files. Hosts that have pinned the own authority
/// must not be cut off by such files, so a name of the own certificate goes over to them only if they serve it as well.
/// </summary>
internal sealed partial class ServerCertificates(ILoggerFactory loggers, OwnCertificate? own = null, TlsFiles? files = null)
{
    private readonly ILogger<TlsFiles> logger = loggers.CreateLogger<TlsFiles>();
    private SslStreamCertificateContext? warnedOf;

    /// <summary>The own certificate; null when the server has no authority.</summary>
    public OwnCertificate? Own => own;

    /// <summary>Has an HTTPS address use them, with TLS 1.2 at the least.</summary>
    public void Configure(HttpsConnectionAdapterOptions https)
    {
        https.SslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
        https.HandshakeTimeout = TimeSpan.FromSeconds(10);
        https.ServerCertificateSelector = (_, _) => null; // Kestrel wants one. It is replaced below, because it can't give a chain.
        https.OnAuthenticate = Show;
        if (own is not null && files is not null)
        {
#pragma warning disable CS0618 // Its successor is set per endpoint, before we know whether that is HTTPS, and would time out plain HTTP too.
            https.TlsClientHelloBytesCallback =
                (connection, hello) => connection.Items[typeof(ClientHello)] = ClientHello.ServerName(hello.ToArray());
#pragma warning restore CS0618
        }
    }

    /// <summary>Whether a client that calls a name or an address gets the own certificate.</summary>
    /// <param name="name">As <see cref="OwnNames"/> spells it.</param>
    public bool ShowsOwn(string name)
    {
        if (own is null || files?.Current(logger) is not { } theirs)
        {
            return own is not null;
        }

        if (!own.Current().Names.Contains(name))
        {
            return false;
        }

        if (!theirs.TargetCertificate.MatchesHostname(name))
        {
            return true;
        }

        if (IsTrustedHere(theirs))
        {
            return false;
        }

        if (Interlocked.Exchange(ref warnedOf, theirs) != theirs)
        {
            Log.NotTrusted(logger, name);
        }

        return true;
    }

    // What this machine trusts is the best guess at what the hosts trust.
    private static bool IsTrustedHere(SslStreamCertificateContext context)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.ExtraStore.AddRange(context.IntermediateCertificates.ToArray());
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        return chain.Build(context.TargetCertificate);
    }

    private void Show(ConnectionContext connection, SslServerAuthenticationOptions ssl)
    {
        ssl.ServerCertificateSelectionCallback = null;
        if (ShowsOwn(CalledName(connection)))
        {
            ssl.ServerCertificateContext = own!.Current().Context;
            connection.Features.Set(new WithOwnCertificate());
        }
        else
        {
            ssl.ServerCertificateContext = files!.Current(logger);
        }
    }

    // A client that calls an IP address sends no name.
    private static string CalledName(ConnectionContext connection)
    {
        if (connection.Items.TryGetValue(typeof(ClientHello), out var sent) && sent is string name)
        {
            return name;
        }

        return connection.LocalEndPoint is IPEndPoint local ? OwnNames.Of(local.Address) : string.Empty;
    }

    private static partial class Log
    {
        [LoggerMessage(
            5256,
            LogLevel.Warning,
            "{Name} keeps the server's own certificate, because hosts may depend on it and this machine does not trust yours. "
            + "To use yours, add its CA to the hosts that use this name, and then to this machine.")]
        public static partial void NotTrusted(ILogger logger, string name);
    }
}
