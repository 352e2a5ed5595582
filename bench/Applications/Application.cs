namespace NannyOrleans.Bench.Applications;

/// <summary>A real program. <c>Scripts/Applications/NAME.sh</c> configures it, and <c>stores.py</c> writes to it.</summary>
/// <param name="Name">The name of its package, program, unit and user.</param>
/// <param name="Source">Where its releases are downloaded.</param>
/// <param name="Port">The port on which it listens.</param>
/// <param name="Page">A path that answers 200 while it works, optionally after a hostname; empty to read its data instead.</param>
internal sealed record Application(string Name, Source Source, int Port, string Page)
{
    public static readonly Application Bind = new("named", Source.Guest, 53, "") { Packages = "bind9" };
    public static readonly Application Caddy = new("caddy", Source.CondaForge, 8080, "/") { StoresData = false };
    public static readonly Application Etcd = new("etcd", Source.CondaForge, 2379, "/health");
    public static readonly Application Gitea = new("gitea", Source.CondaForge, 3000, "/") { Packages = "git" };
    public static readonly Application MongoDb = new("mongod", Source.CondaForge, 27017, "") { SourcePackage = "mongodb" };
    public static readonly Application Nginx = new("nginx", Source.Debian, 8080, "/");
    public static readonly Application NodeRed = new("node-red", Source.Npm, 1880, "/") { Protocol = "node_red" };
    public static readonly Application Postgres = new("postgres", Source.CondaForge, 5432, "") { SourcePackage = "postgresql" };
    public static readonly Application Redis = new("redis-server", Source.CondaForge, 6379, "") { Protocol = "redis" };
    public static readonly Application Verdaccio = new("verdaccio", Source.Npm, 4873, "/-/ping");
    public static readonly Application Prometheus = new("prometheus", Source.Debian, 9090, "/-/ready");
    public static readonly Application Traefik = new("traefik", Source.CondaForge, 8080, "wiki.lan/") { StoresData = false };

    public static readonly Application JsonServer = new("json-server", Source.Npm, 3000, "/words") { Protocol = "json_server" };
    public static readonly Application Minio = new("minio", Source.CondaForge, 9000, "") { SourcePackage = "minio-server" };
    public static readonly Application Rclone = new("rclone", Source.CondaForge, 8080, "/") { Protocol = "nginx" };
    public static readonly Application Syncthing = new("syncthing", Source.CondaForge, 8384, "/rest/noauth/health");
    public static readonly Application Valkey = new("valkey-server", Source.CondaForge, 6379, "") { Protocol = "redis" };

    public static readonly Application MySql = new("mysqld", Source.CondaForge, 3306, "") { SourcePackage = "mysql-server" };
    public static readonly Application Nats = new("nats-server", Source.Debian, 4222, "") { Protocol = "nats" };
    public static readonly Application SeaweedFs = new("weed", Source.CondaForge, 8888, "/") { SourcePackage = "seaweedfs" };
    public static readonly Application TiddlyWiki = new("tiddlywiki", Source.Npm, 8080, "/status");
    public static readonly Application VictoriaMetrics = new("victoria-metrics", Source.Debian, 8428, "/health") { Protocol = "victoria" };

    public static readonly Application Meilisearch = new("meilisearch", Source.CondaForge, 7700, "/health")
    {
        SchemaCommand = "cat /var/lib/meilisearch/data.ms/VERSION",
    };

    public static readonly Application Miniflux = new("miniflux", Source.Debian, 8080, "/")
    {
        Packages = "postgresql",
        SchemaCommand = "runuser -u miniflux -- psql -Atc 'SELECT version FROM schema_version'",
    };

    public static readonly Application Alertmanager = new("prometheus-alertmanager", Source.Debian, 9093, "/api/v1/status")
    {
        Protocol = "alertmanager",
    };

    public static readonly Application Pushgateway = new("prometheus-pushgateway", Source.Debian, 9091, "/-/ready")
    {
        Protocol = "pushgateway",
    };

    // Docker and Node.js are judged by the page of an application that runs on them.
    public static readonly Application Docker = new("dockerd", Source.Debian, Pushgateway.Port, Pushgateway.Page)
    {
        SourcePackage = "docker.io",
        Packages = "libdevmapper1.02.1",
        IsRuntime = true,
        StoresData = false,
    };

    public static readonly Application Node = new("node", Source.CondaForge, Verdaccio.Port, Verdaccio.Page)
    {
        SourcePackage = "nodejs",
        IsRuntime = true,
        StoresData = false,
    };

    /// <summary>The name under which its source has it.</summary>
    public string SourcePackage { get; init; } = Name;

    /// <summary>The suffix of its functions in <c>stores.py</c>.</summary>
    public string Protocol { get; init; } = Name;

    /// <summary>True if other applications run on it. It is installed first, and its package has no unit.</summary>
    public bool IsRuntime { get; init; }

    /// <summary>The Debian packages that its guest needs, separated by commas.</summary>
    public string Packages { get; init; } = "";

    /// <summary>A shell command that prints the version of its data, even while it is down. Without it, no migration is seen.</summary>
    public string SchemaCommand { get; init; } = "";

    public bool StoresData { get; init; } = true;
}

internal enum Source
{
    Debian,
    CondaForge,
    Npm,

    /// <summary>It is one of the guest's own packages, so it can only be a neighbour.</summary>
    Guest,
}
