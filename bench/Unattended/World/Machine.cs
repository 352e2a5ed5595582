namespace NannyOrleans.Bench.Unattended.World;

/// <summary>A host or guest of the homelab.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Vmid">Its number; 0 for a host.</param>
/// <param name="Home">The host on which it is made.</param>
/// <param name="Packages">Debian's packages for its job.</param>
internal sealed record Machine(string Name, int Vmid, string Home, string Packages = "")
{
    public static readonly Machine Web = new("web-01", 101, "pve1", "nginx,php-fpm,php-pgsql,postgresql");
    public static readonly Machine NameServer = new("dns-01", 102, "pve2", "dns-root-data,unbound");
    public static readonly Machine Gateway = new("gateway-01", 103, "pve3", "nftables");

    /// <summary>Apache with a key that has a passphrase.</summary>
    public static readonly Machine Vault = new("vault-01", 104, "pve1", "apache2,openssl");

    /// <summary>Has a job that runs through some nights.</summary>
    public static readonly Machine Batch = new("batch-01", 105, "pve2");

    /// <summary>A Compose project with a proxy and a migration job.</summary>
    public static readonly Machine Shop = new("shop-01", 106, "pve3", "busybox-static,docker-cli,docker-compose,docker-registry,docker.io");

    /// <summary>Has a bind mount, so no snapshot is possible, and the owner's backup job.</summary>
    public static readonly Machine Files = new("files-01", 107, "pve1", "lighttpd");

    /// <summary>Begins the year with Debian 12.</summary>
    public static readonly Machine Wiki = new("wiki-01", 108, "pve3", "curl,nginx,php-fpm");

    public static readonly Machine Vm = new("ssh-01", 201, "pve2", "openssh-server");

    public static readonly IReadOnlyList<Machine> Guests = [Web, NameServer, Gateway, Vault, Batch, Shop, Files, Wiki, Vm];
    public static readonly IReadOnlyList<Machine> Hosts = [new("pve1", 0, "pve1"), new("pve2", 0, "pve2"), new("pve3", 0, "pve3")];
    public static readonly IReadOnlyList<Machine> All = [.. Guests, .. Hosts];

    public bool IsHost => Vmid is 0;

    public string Address => $"10.99.0.{Vmid}";

    /// <summary>Its line in the lab's plan.</summary>
    public string PlanLine()
    {
        const string Everywhere = "cron,curl,needrestart,tzdata,unattended-upgrades";
        if (IsHost)
        {
            return $"host {Name[^1]} {Name} 10.99.0.1{Name[^1]}";
        }

        if (this == Wiki)
        {
            return $"guest {Vmid} lxc {Home} on {Name} debian12 packages={Packages}";
        }

        return $"guest {Vmid} {(this == Vm ? "qemu" : "lxc")} {Home} on {Name} packages={$"{Everywhere}+{Packages}".TrimEnd('+')}";
    }

    public override string ToString() => Name;
}
