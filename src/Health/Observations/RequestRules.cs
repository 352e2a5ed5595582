using NannyOrleans.Health.Checks;

namespace NannyOrleans.Health.Observations;

/// <summary>
/// Decides which ports may get a request. A printer prints it, a serial bridge passes it to its device, and a database or sshd counts even
/// the connection against its sender. So a port needs a sign of a web server, and none of anything else.
/// </summary>
public static class RequestRules
{
    // These choose a site by its name. Each entry is the beginning of a process name, of which the kernel keeps 15 characters.
    private static readonly string[] VirtualHostServers =
    [
        "nginx", "openresty", "angie", "apache", "httpd", "/usr/sbin/apach", "/usr/sbin/httpd", "caddy", "frankenphp", "lighttpd",
        "litespeed", "traefik", "haproxy", "envoy", "varnishd", "cache-main",
    ];

    // Runtimes such as python and node are missing on purpose, because serial bridges are written in them too.
    private static readonly string[] ApplicationServers =
        ["gunicorn", "uvicorn", "daphne", "hypercorn", "granian", "puma", "unicorn", "next-server"];

    private static readonly string[] FtpServers = ["vsftpd", "proftpd", "pure-ftpd"];
    private static readonly string[] SmtpServers = ["master", "smtpd", "postscreen", "exim", "sendmail"];
    private static readonly string[] MailboxServers = ["dovecot", "imap-login", "pop3-login"];

    // The engines' own processes are listed because only the list of containers shows what is behind their ports.
    private static readonly string[] OtherPrograms =
    [
        "ssh", "dropbear", "mysql", "mariadb", "proxysql", "postgres", "postmaster", "pgbouncer", "redis", "valkey", "keydb", "memcached",
        "mongo", "master", "smtpd", "exim", "sendmail", "dovecot", "slapd", "smbd", "rpc", "mosquitto", "php-fpm", "php-cgi", "vsftpd",
        "proftpd", "pure-ftpd", "inetd", "xinetd", "systemd", "p910nd", "ser2net", "socat", "stunnel", "openvpn", "Xvnc", "Xtigervnc",
        "xrdp", "dockerd", "docker-proxy", "conmon", "rootless", "pasta", "slirp4netns", "aardvark-dns",
    ];

    /// <summary>True when nothing speaks against an HTTP request to the port.</summary>
    public static bool MayBeSite(Listener listener) =>
        listener.Protocol is "tcp" && !IsOtherPort(listener.InnerPort) && !IsOneOf(OtherPrograms, listener) && !MayRelayToDevice(listener);

    /// <summary>True for a program with a serial port or printer open, unless it is a known web server or Home Assistant.</summary>
    public static bool MayRelayToDevice(Listener listener) =>
        listener is { HoldsDevice: true, InnerPort: not 8123 } && !IsOneOf(VirtualHostServers, listener);

    /// <summary>True when an earlier greeting may be repeated. After a boot, only systemd holds a socket-activated server's port.</summary>
    public static bool MayBeGreeted(Listener listener, string protocol) =>
        listener.Program is "" || FindGreetingProtocol(listener) == protocol;

    /// <summary>
    /// True when the port or the program shows a web server. A request to a socket that only systemd holds would start it.
    /// </summary>
    public static bool IsSite(Listener listener)
    {
        if (!MayBeSite(listener) || listener.Program is "")
        {
            return false;
        }

        return IsWebPort(listener.InnerPort) || IsOneOf(VirtualHostServers, listener) || IsOneOf(ApplicationServers, listener);
    }

    /// <summary>
    /// True for a site whose answer may depend on the name that is asked for. A container may hide its server behind an init.
    /// </summary>
    public static bool HasVirtualHosts(Listener listener) =>
        IsOneOf(VirtualHostServers, listener) || listener is { Container: not null, InnerPort: 80 or 443 };

    /// <summary>True for a DNS server. The stub of systemd-resolved is not one, because the name resolution check covers it.</summary>
    public static bool IsDnsServer(Listener listener) =>
        listener is { Protocol: "udp", Port: 53, Program: not "" } && !IsOneOf(OtherPrograms, listener);

    /// <summary>True for the process name of an FTP server.</summary>
    public static bool IsFtpServer(string program) => Array.Exists(FtpServers, name => program.StartsWith(name, StringComparison.Ordinal));

    /// <summary>Names the protocol of a known server on its standard port, whose first step is harmless; otherwise null.</summary>
    public static string? FindGreetingProtocol(Listener listener)
    {
        (string Protocol, string[] Programs) known = listener.InnerPort switch
        {
            21 => ("FTP", FtpServers),
            22 => ("SSH", ["sshd", "dropbear"]),
            25 or 465 or 587 => ("SMTP", SmtpServers),
            110 or 995 => ("POP3", MailboxServers),
            143 or 993 => ("IMAP", MailboxServers),
            445 => ("SMB", ["smbd"]),
            873 => ("rsync", ["rsync"]),
            1883 or 8883 => ("MQTT", ["mosquitto"]),
            3306 => (CheckId.MySql, ["mariadbd", "mysqld"]),
            >= 5432 and <= 5439 => (CheckId.PostgreSql, ["postgres", "postmaster"]),
            6379 => ("Redis", ["redis", "valkey", "keydb"]),
            11211 => ("memcached", ["memcached"]),
            _ => ("", []),
        };
        return listener.Protocol is "tcp" && IsOneOf(known.Programs, listener) ? known.Protocol : null;
    }

    private static bool IsOneOf(string[] programs, Listener listener) =>
        Array.Exists(programs, program => listener.Program.StartsWith(program, StringComparison.Ordinal));

    private static bool IsWebPort(int port) =>
        port is (>= 80 and <= 89) or 443 or (>= 3000 and <= 3010) or 4000 or 4443 or 5000 or 5001 or (>= 8000 and <= 8999)
            or 9000 or 9001 or 9080 or 9090 or 9091 or 9443
            or 1880 or 2283 or 2342 or 2368 or 4533 or 5055 or 5380 or 5678 or 6767 or 7878 or 9200 or 9696 or 11434 or 19999 or 32400;

    // Proxies and runtimes such as Java listen on these, too.
    private static bool IsOtherPort(int port) => port switch
    {
        < 1024 => port is not ((>= 80 and <= 89) or (>= 443 and <= 444)),
        >= 9100 and <= 9109 => true, // raw printing
        1433 or 1521 or (>= 3306 and <= 3309) or (>= 5432 and <= 5439) or 6432 or 6379 or 6380 or 26379 or 11211 or 27017 => true,
        2181 or 2888 or 3888 or 7000 or 7001 or 7199 or 7687 or 9042 or 9300 => true, // databases in Java, and their clusters
        1883 or 8883 or 4369 or 5222 or 5269 or 5671 or 5672 or 9092 or 9093 or 61616 => true, // messages
        2222 or 3389 or (>= 5900 and <= 5999) or 8022 => true, // logins
        1099 or 5005 or 8005 or 8009 or 9229 => true, // control and debugging
        2049 or 3260 or 5060 or 5061 or 6638 or 8333 or 8554 or 10024 or 10025 or 25565 or 25575 => true,
        _ => false,
    };
}
