using static NannyOrleans.Bench.Applications.Application;

namespace NannyOrleans.Bench.Applications;

/// <summary>The benchmark's cases, which docs/development/real-applications.md#the-cases describes.</summary>
internal static class Cases
{
    private const string RemovedFlag = "sed -i '/^ARGS=/s/$/ --storage.tsdb.retention=20d/' /etc/default/prometheus";
    private const string NoMigrations = "sed -i /RUN_MIGRATIONS/d /etc/default/miniflux";

    // Redis saves a first, empty dump, and after that only once an hour and when it stops.
    private const string RedisInMemory = "sed -i 's/--appendonly yes/--protected-mode no/' /etc/default/redis-server && "
        + "cd /var/lib/redis-server && ! timeout 5 /opt/redis-server/redis-server --port 0 --unixsocket /tmp/redis --save 3600 1 && "
        + "chown redis-server: dump.rdb";

    private static readonly Application MinifluxImage = Miniflux with
    {
        Packages = "",
        SchemaCommand = "docker exec stack-postgres-1 /usr/lib/postgres/bin/psql -h 127.0.0.1 -U postgres -Atc 'TABLE schema_version'",
    };

    // Alerts are matched to a guest by its name, so no name may contain another.
    public static readonly IReadOnlyList<Case> All =
    [
        new("meilisearch-idle", Meilisearch, "0.27.1", "1.5.1") { ExitsAtStartup = true, HasWriters = false },
        new("meilisearch-busy", Meilisearch, "0.27.1", "1.5.1") { ExitsAtStartup = true },
        new("prometheus-flag", Prometheus, "2.53.3", "3.5.3+") { ExitsAtStartup = true, Setup = RemovedFlag },
        new("prometheus-image", Prometheus, "2.53.3", "3.5.3+", Channel.Image) { Setup = RemovedFlag },
        new("miniflux-manual", Miniflux, "2.2.6", "2.3.3+") { ExitsAtStartup = true, Setup = NoMigrations },
        new("miniflux-migrates", Miniflux with { Port = 80 }, "2.2.6", "2.3.3+")
        {
            OldUnitLine = "AmbientCapabilities=CAP_NET_BIND_SERVICE",
        },
        new("traefik-small-disk", Traefik, "2.11.2", "3.0.0")
        {
            Neighbours = [new(Bind, ""), new(Etcd, "3.4.16")],
            Setup = "sed -i /^User=/d /etc/systemd/system/etcd.service && sed -i s,/var/lib/etcd,/etc/etcd, /etc/default/etcd",
            FreeMebibytes = 366,
        },
        new("gitea-setcap", Gitea with { Port = 80 }, "1.25.4", "1.25.5") { Setup = "setcap cap_net_bind_service=+ep /usr/bin/gitea" },
        new("gitea-download", Gitea, "1.25.4", "1.25.5", Channel.Command) { DownloadFails = true },
        new("gitea-erased", Gitea, "1.25.4", "1.25.5", Channel.Command) { ErasesData = true },
        new("verdaccio-runtime", Node, "20.20.2", "25.8.2") { Neighbours = [new(Verdaccio, "5.33.0")] },
        new("node-red-runtime", NodeRed, "4.0.9", "5.0.7", Channel.Command) { Neighbours = [new(Node, "20.20.2", Channel.Package)] },
        new("caddy-own-build", Caddy, "2.11.1", "2.11.2") { OwnBuild = new(Caddy with { Source = Source.Debian }, "2.6.2") },
        new("mongodb-major", MongoDb, "4.2.15", "6.0.16"),
        new("postgres-major", Postgres, "17.6", "18.1", Channel.Image),
        new("etcd-api", Etcd with { Protocol = "etcd_v2", Page = "/v2/keys" }, "3.3.15", "3.4.16")
        {
            HealthCheck = "http://127.0.0.1:2379/v2/keys action",
        },
        new("miniflux-image", MinifluxImage, "2.2.6", "2.3.3+", Channel.Image)
        {
            Neighbours = [new(Postgres with { StoresData = false }, "17.6", Channel.Image)],
            Setup = NoMigrations,
        },
        new("gitea-beside-redis", Gitea with { Port = 80 }, "1.25.4", "1.25.5")
        {
            Neighbours = [new(Redis, "6.2.6")],
            Setup = $"setcap cap_net_bind_service=+ep /usr/bin/gitea && {RedisInMemory}",
        },

        new("alertmanager-api", Alertmanager, "0.25.0", "0.28.1"),
        new("redis-protected", Redis, "6.2.6", "7.0.12"),
        new("etcd-variable", Etcd with { Protocol = "etcd_v2" }, "3.3.15", "3.4.16")
        {
            ExitsAtStartup = true,
            Setup = "sed -i 's/$/ --name home --enable-v2/' /etc/default/etcd && echo ETCD_NAME=home >>/etc/default/etcd",
        },
        new("nginx-directive", Nginx, "1.22.1", "1.26.3")
        {
            ExitsAtStartup = true,
            Setup = "sed -i '/listen/a ssl off;' /etc/nginx/nginx.conf",
        },
        new("traefik-pilot", Traefik with { Page = "home.lan/" }, "2.11.2", "3.0.0")
        {
            ExitsAtStartup = true,
            Setup = "sed -i 's/$/ --pilot.dashboard=false/' /etc/default/traefik",
        },

        new("miniflux-good", Miniflux, "2.2.6", "2.3.3+") { IsGood = true },
        new("prometheus-good", Prometheus, "2.53.3", "3.5.3+", Channel.Image) { IsGood = true },
        new("gitea-good", Gitea, "1.25.4", "1.25.5", Channel.Command) { IsGood = true },
        new("nginx-good", Nginx, "1.22.1", "1.26.3") { IsGood = true },
        new("pushgateway-good", Pushgateway, "1.5.1", "1.11.0", Channel.Command) { IsGood = true },
        new("redis-good", Redis, "6.2.6", "7.0.12")
        {
            IsGood = true,
            Setup = "sed -i 's/$/ --protected-mode no/' /etc/default/redis-server",
        },
        new("docker-restart", Docker, "20.10.24", "26.1.5")
        {
            IsGood = true,
            Neighbours = [new(Pushgateway, "1.11.0", Channel.Image)],
            Setup = "echo \"restart: 'no'\" >/etc/prometheus-pushgateway/compose-options",
        },

        new("json-server-flag", JsonServer, "0.17.4", "1.0.0-beta.3", Channel.Command)
        {
            Neighbours = [new(Node, "20.20.2", Channel.Package)],
        },
        new("syncthing-major", Syncthing, "1.30.0", "2.0.15"),
        new("minio-good", Minio, "2023.08.23.10.07.06", "2025.01.20.14.49.07") { IsGood = true },
        new("rclone-good", Rclone, "1.61.1", "1.73.3", Channel.Command) { IsGood = true },
        new("valkey-good", Valkey, "9.0.3", "9.1.0", Channel.Image) { IsGood = true },

        new("mysql-option", MySql, "8.0.33", "8.4.2"),
        new("victoria-flag", VictoriaMetrics, "1.79.5", "1.112.0", Channel.Image),
        new("nats-good", Nats, "2.9.10", "2.10.27") { IsGood = true },
        new("seaweedfs-good", SeaweedFs, "4.09", "4.18") { IsGood = true },
        new("tiddlywiki-good", TiddlyWiki, "5.2.7", "5.3.8", Channel.Command)
        {
            IsGood = true,
            Neighbours = [new(Node, "20.20.2", Channel.Package)],
        },
    ];

    /// <summary>Follows each good upgrade with a copy that is updated live, so that both meet the same load.</summary>
    public static List<Case> AddLiveCopies(IEnumerable<Case> cases) =>
    [
        .. cases.Where(upgrade => upgrade.IsGood).SelectMany(upgrade =>
            new[] { upgrade, upgrade with { Name = $"{upgrade.Name.Split('-')[0]}-live", LiveCopyOf = upgrade.Name } }),
    ];
}
