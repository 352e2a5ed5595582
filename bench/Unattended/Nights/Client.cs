namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>One use of a service, which <c>clients.py</c> repeats all night.</summary>
/// <param name="Name">Its name in the timeline.</param>
/// <param name="Guest">The guest that it connects to.</param>
/// <param name="Providers">The clients of other services that this one needs, apart from DNS.</param>
internal sealed record Client(string Name, Guest Guest, params string[] Providers)
{
    public static readonly IReadOnlyList<Client> All =
    [
        new("dns", Guest.Dns),
        new("dns-upstream", Guest.Dns),
        new("home.lan", Guest.Proxy),
        new("notes.lan", Guest.Proxy, "notes"),
        new("wiki.lan", Guest.Proxy, "wiki"),
        new("photos.lan", Guest.Proxy, "photos"),
        new("shop.lan", Guest.Proxy, "shop"),
        new("notes", Guest.App, "postgresql"),
        new("wiki", Guest.App, "mariadb"),
        new("php", Guest.App),
        new("memcached", Guest.App),
        new("postgresql", Guest.Database),
        new("mariadb", Guest.Database),
        new("redis", Guest.Database),
        new("smtp", Guest.Mail),
        new("imap", Guest.Mail),
        new("smb", Guest.Files),
        new("ftp", Guest.Files),
        new("rsync", Guest.Files),
        new("photos", Guest.Files),
        new("nat", Guest.Gateway),
        new("ssh", Guest.Gateway),
        new("web-proxy", Guest.Gateway, "dns-upstream"),
        new("mqtt", Guest.Home),
        new("shop", Guest.Home),
    ];

    /// <summary>Recognizes psycopg2's error once the notes application has lost its only connection, which it never renews.</summary>
    public static bool IsStuckApplication(string problem) => problem.Contains("connection already closed", StringComparison.Ordinal);

    public bool DependsOn(Client other) => other != this && (other.Name is "dns" || Providers.Contains(other.Name));
}
