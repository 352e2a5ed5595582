namespace NannyOrleans.Bench.Unattended.Nights;

/// <summary>A container of the estate. <c>set-up.sh</c> configures its services.</summary>
/// <param name="Name">Its hostname.</param>
/// <param name="Vmid">Its ID, and the last part of its address.</param>
/// <param name="Packages">What it has beyond Debian's template.</param>
internal sealed record Guest(string Name, int Vmid, string Packages)
{
    public static readonly Guest Server = new("nannyorleans", 100, "");
    public static readonly Guest Dns = new("dns-01", 101, "unbound");
    public static readonly Guest Proxy = new("proxy-01", 102, "haproxy,nginx");
    public static readonly Guest App = new("app-01", 103, "apache2,gunicorn,memcached,php-fpm,php-mysql,python3-psycopg2");
    public static readonly Guest Database = new("db-01", 104, "mariadb-server,postgresql,redis-server");
    public static readonly Guest Mail = new("mail-01", 105, "dovecot-imapd,postfix");
    public static readonly Guest Files = new("files-01", 106, "lighttpd,rsync,samba,vsftpd");
    public static readonly Guest Gateway = new("gateway-01", 107, "nftables,openssh-server,tinyproxy");
    public static readonly Guest Home =
        new("home-01", 108, "busybox-static,curl,docker-cli,docker-compose,docker-registry,docker.io,mosquitto");

    public static readonly IReadOnlyList<Guest> All = [Server, Dns, Proxy, App, Database, Mail, Files, Gateway, Home];

    public override string ToString() => Name;
}
