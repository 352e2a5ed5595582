using static NannyOrleans.Bench.Unattended.Nights.Breakage;

namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A service that can get an update, with what <c>repack.sh</c> needs to know to break it.</summary>
/// <param name="Guest">Where it runs.</param>
/// <param name="Package">The package that contains its program.</param>
/// <param name="Unit">Its systemd unit.</param>
/// <param name="Programs">The names of its programs, separated by spaces.</param>
/// <param name="Port">Its port, or 0 if it only has a Unix socket.</param>
/// <param name="Library">The package of a library that it loads; null for none.</param>
internal sealed record Service(Guest Guest, string Package, string Unit, string Programs, int Port, string? Library)
{
    /// <summary>The ways in which a library can break any program that loads it.</summary>
    public static readonly IReadOnlyList<Breakage> LibraryBreakages = [WontStart, CrashesLate, HangsLate, FailsInPostinst, FailsAtNextBoot];

    private const string HttpError = @"HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    private const string NotAvailable = @"421 Service not available\r\n";

    private static readonly Breakage[] OfListener = [.. LibraryBreakages, BindsToLoopback, MovesSocket];
    private static readonly Breakage[] OfTcpServer = [.. OfListener, Hangs, DropsConnections];
    private static readonly Breakage[] WithErrors = [.. OfTcpServer, ReturnsErrors];

    public static readonly Service Unbound = new(Guest.Dns, "unbound", "unbound", "unbound", 53, "libevent-2.1-7t64")
    {
        Breakages = [.. OfListener, LosesUpstream],
    };

    public static readonly Service Notes = new(Guest.App, "gunicorn", "notes", "gunicorn", 8000, "libpq5")
    {
        Breakages = [.. WithErrors, LosesUpstream],
        NeedsRestartAdded = true,
    };

    public static readonly Service Apache = new(Guest.App, "apache2-bin", "apache2", "apache2", 80, "libapr1t64")
    {
        Breakages = [.. WithErrors, RejectsSite],
        NeedsRestartAdded = true,
    };

    public static readonly Service PostgreSql = new(Guest.Database, "postgresql-17", "postgresql@17-main", "postgres", 5432, "libxml2")
    {
        Breakages = [.. WithErrors, MigratesThenFails],
        ErrorReply = @"E\0\0\0\040SFATAL\0CXX000\0Mcache error\0\0",
        Data = "/var/lib/postgresql/17/main/base",
    };

    public static readonly Service MariaDb = new(Guest.Database, "mariadb-server-core", "mariadb", "mariadbd", 3306, "liburing2")
    {
        Breakages = [.. WithErrors, MigratesThenFails],
        ErrorReply = @"\027\0\0\0\377\020\004Too many connections",
        Data = "/var/lib/mysql/wiki",
        NeedsRestartAdded = true,
    };

    public static readonly Service Lighttpd = new(Guest.Files, "lighttpd", "lighttpd", "lighttpd", 80, "libxxhash0");

    public static readonly Service Nftables = new(Guest.Gateway, "nftables", "nftables", "nft", 0, null)
    {
        Breakages = [LosesNatRules, StopsForwarding, FailsInPostinst, FailsAtNextBoot],
    };

    /// <summary>The image of the Compose project, which is no package.</summary>
    public static readonly Service Shop = new(Guest.Home, "shop-image", "", "", 80, null)
    {
        Breakages = [WontStart, CrashesLate, Hangs, BindsToLoopback, MovesSocket, ReturnsErrors],
    };

    public static readonly IReadOnlyList<Service> All =
    [
        Unbound, Notes, Apache, PostgreSql, MariaDb, Lighttpd, Nftables, Shop,
        new(Guest.Proxy, "nginx", "nginx", "nginx", 443, "libssl3t64") { Breakages = [.. OfTcpServer, LosesUpstream, RejectsSite] },
        new(Guest.Proxy, "haproxy", "haproxy", "haproxy", 8080, "liblua5.4-0") { Breakages = [.. WithErrors, LosesUpstream] },
        new(Guest.App, "php8.4-fpm", "php8.4-fpm", "php-fpm8.4", 0, "libsodium23")
        {
            Breakages = [.. LibraryBreakages, MovesSocket, Hangs, DropsConnections, LosesUpstream],
        },
        new(Guest.App, "memcached", "memcached", "memcached", 11211, "libevent-2.1-7t64") { ErrorReply = @"SERVER_ERROR no memory\r\n" },
        new(Guest.Database, "redis-tools", "redis-server", "redis-server redis-check-rdb", 6379, "liblzf1")
        {
            Breakages = [.. WithErrors, MigratesThenFails],
            ErrorReply = @"-ERR max number of clients reached\r\n",
            Data = "/var/lib/redis/appendonlydir",
            NeedsRestartAdded = true,
        },
        new(Guest.Mail, "postfix", "postfix", "master smtpd", 25, "libdb5.3t64") { ErrorReply = NotAvailable },
        new(Guest.Mail, "dovecot-core", "dovecot", "dovecot", 143, null)
        {
            Breakages = [.. OfListener, MigratesThenFails],
            Data = "/home/owner/Maildir",
        },
        new(Guest.Mail, "dovecot-imapd", "dovecot", "imap-login", 143, "libssl3t64")
        {
            Breakages = [WontStart, Hangs, DropsConnections, ReturnsErrors],
            ErrorReply = @"* BYE Internal error\r\n",
            NeedsRestartAdded = true,
        },
        new(Guest.Files, "samba", "smbd", "smbd", 445, "libtalloc2") { Breakages = [.. OfTcpServer, RefusesWrites], Data = "/srv/share" },
        new(Guest.Files, "vsftpd", "vsftpd", "vsftpd", 21, "libwrap0")
        {
            Breakages = [.. WithErrors, RefusesWrites],
            ErrorReply = NotAvailable,
            Data = "/srv/ftp",
        },
        new(Guest.Files, "rsync", "rsync", "rsync", 873, "libpopt0") { ErrorReply = @"@ERROR: protocol startup error\n" },
        new(Guest.Gateway, "openssh-server", "ssh", "sshd", 22, "zlib1g") { Breakages = OfTcpServer },
        new(Guest.Gateway, "tinyproxy-bin", "tinyproxy", "tinyproxy", 8888, null)
        {
            Breakages = [.. WithErrors, LosesUpstream],
            NeedsRestartAdded = true,
        },
        new(Guest.Home, "mosquitto", "mosquitto", "mosquitto", 1883, "libwebsockets19t64")
        {
            Breakages = [.. WithErrors, MigratesThenFails],
            ErrorReply = @"\040\002\0\003",
            Data = "/var/lib/mosquitto/mosquitto.db",
        },
    ];

    public IReadOnlyList<Breakage> Breakages { get; private init; } = WithErrors;

    /// <summary>An error in its protocol, as the inside of a C string.</summary>
    public string ErrorReply { get; private init; } = HttpError;

    /// <summary>The file or directory with its data.</summary>
    public string Data { get; private init; } = "";

    /// <summary>True if the package does not restart the service itself, usually because Debian leaves that to a sibling package.</summary>
    public bool NeedsRestartAdded { get; private init; }
}
