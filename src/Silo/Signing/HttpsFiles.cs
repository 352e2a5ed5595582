namespace NannyOrleans.Silo.Signing;

/// <summary>The files in the data directory that a server with HTTPS may have.</summary>
public static class HttpsFiles
{
    /// <summary>The own authority with its key, and the key of the certificates that it makes. Hosts have pinned it.</summary>
    public const string Authority = "https-authority.pem";

    /// <summary>The last certificate of the own authority. It is made again when it is lost.</summary>
    public const string Certificate = "https-certificate.crt";

    /// <summary>It exists while the plain port is closed.</summary>
    public const string PlainPortClosed = "plain-port-closed";
}
