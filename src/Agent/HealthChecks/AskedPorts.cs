namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Decides which ports may get a request. A printer prints it, a serial bridge passes it to its device, and a database or sshd counts even
/// the connection against its sender. So a port needs a sign of a web server, and none of anything else.
/// </summary>
internal static class AskedPorts
{
    // Each is the beginning of a process's name. The kernel keeps 15 characters of that.
    private static readonly string[] WebPrograms =
    [
        "nginx", "openresty", "angie", "apache", "httpd", "/usr/sbin/apach", "/usr/sbin/httpd", "caddy", "frankenphp", "lighttpd",
        "litespeed", "traefik", "haproxy", "envoy", "varnishd", "cache-main", "gunicorn", "uvicorn", "daphne", "hypercorn", "granian",
        "puma", "unicorn", "node", "next-server", "PM2", "bun", "deno", "python", "ruby", "php", "java", "dotnet",
    ];

    // The engines' own processes are here since what is behind their ports is known only from a container's list.
    private static readonly string[] OtherPrograms =
    [
        "ssh", "dropbear", "mysql", "mariadb", "proxysql", "postgres", "postmaster", "pgbouncer", "redis", "valkey", "keydb", "memcached",
        "mongo", "master", "smtpd", "exim", "sendmail", "dovecot", "slapd", "smbd", "rpc", "mosquitto", "php-fpm", "php-cgi", "vsftpd",
        "proftpd", "pure-ftpd", "inetd", "xinetd", "systemd", "p910nd", "ser2net", "socat", "stunnel", "openvpn", "Xvnc", "Xtigervnc",
        "xrdp", "dockerd", "docker-proxy", "conmon", "rootless", "pasta", "slirp4netns", "aardvark-dns",
    ];

    /// <summary>True when nothing speaks against a request to it.</summary>
    public static bool MayBeSite(Listener listener) =>
        listener.Protocol is "tcp" && !IsOtherPort(listener.InnerPort) && !IsOneOf(OtherPrograms, listener);

    /// <summary>True when something speaks for a web server. A socket that only systemd has would start its service.</summary>
    public static bool LooksLikeSite(Listener listener) =>
        MayBeSite(listener) && listener.Program is not "" && (IsWebPort(listener.InnerPort) || IsOneOf(WebPrograms, listener));

    /// <summary>True for a name server. The stub of systemd-resolved is none: the probe <c>DNS</c> covers it.</summary>
    public static bool IsNameServer(Listener listener) =>
        listener is { Protocol: "udp", Port: 53, Program: not "" } && !IsOneOf(OtherPrograms, listener);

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
