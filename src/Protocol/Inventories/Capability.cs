namespace NannyOrleans.Protocol.Inventories;

/// <summary>What an agent can do beyond the jobs of the first release, by the names in <see cref="Inventory.Capabilities"/>.</summary>
public static class Capability
{
    /// <summary>Snapshots, backups, probes and rollbacks.</summary>
    public const string Protection = "protection";

    /// <summary>A mail to the host's root.</summary>
    public const string Mail = "mail";

    /// <summary>Saying what taking its host down would mean.</summary>
    public const string TakeDown = "take-down";

    /// <summary>Looking at a guest again after its update, and keeping its snapshot while it is worse.</summary>
    public const string Aftercare = "aftercare";

    /// <summary>Probing a guest before and after the restart of its host.</summary>
    public const string RebootProbes = "restart-probes";

    /// <summary>Probing sites, name servers and forwarding.</summary>
    public const string AnswerProbes = "answer-probes";

    /// <summary>Checking named sites, DNS lookups, greetings, addresses, routes and firewall rules, and checking after a run.</summary>
    public const string ClientChecks = "client-checks";

    /// <summary>Remembering its rollbacks, and reporting them after every connect.</summary>
    public const string Rollbacks = "rollbacks";

    /// <summary>Having the services restarted that run old code.</summary>
    public const string ServiceRestarts = "service-restarts";

    /// <summary>Looking into a machine before its restart, for what would not come back.</summary>
    public const string RebootChecks = "restart-checks";

    /// <summary>Running the commands of probes. Not in <see cref="All"/>: the agent's configuration has to allow it.</summary>
    public const string ProbeCommands = "probe-commands";

    /// <summary>Scripts in stages, applications, and commands around an update.</summary>
    public const string Applications = "applications";

    /// <summary>Running unsigned commands in guests. Not in <see cref="All"/>: the agent's configuration has to allow it.</summary>
    public const string UpdateCommands = "update-commands";

    /// <summary>Refusing all that changes a machine. Not in <see cref="All"/>: the agent's configuration has to ask for it.</summary>
    public const string WatchOnly = "watch-only";

    /// <summary>Release upgrades of containers.</summary>
    public const string ReleaseUpgrades = "release-upgrades";

    /// <summary>Trying an update on a copy of its container.</summary>
    public const string Rehearsals = "rehearsals";

    /// <summary>Proxmox's own check before a host's upgrade to the next release.</summary>
    public const string UpgradeCheck = "upgrade-check";

    /// <summary>Downloading updates before their installation.</summary>
    public const string Downloads = "downloads";

    /// <summary>Keeping as many backups as the protection says, apart from the owner's retention.</summary>
    public const string BackupRetention = "backup-retention";

    /// <summary>Removing a snapshot or backup by its name.</summary>
    public const string PointRemoval = "restore-point-removal";

    /// <summary>Naming and restarting its host's daemons of Ceph, and setting <c>noout</c> on single OSDs.</summary>
    public const string CephDaemons = "ceph-daemons";

    /// <summary>Reverting packages and images in place, and refusing a rollback that would discard data.</summary>
    public const string Reverts = "reverts";

    /// <summary>Running a node's reboot from its own journal, undoing a drain by a deadline, and checking the node's health.</summary>
    public const string NodeUpdates = "node-updates";

    /// <summary>Keeping earlier restore points and reusing a recent backup in a nightly run.</summary>
    public const string NightlyUpdates = "nightly-updates";

    /// <summary>The health checks of databases, failed reloads, second addresses and pending changes.</summary>
    public const string ServiceChecks = "service-checks";

    /// <summary>Cutting a guest off from its clients while an application gets a new version.</summary>
    public const string Isolation = "isolation";

    /// <summary>Removing a bad kernel, and rebooting into the previous one.</summary>
    public const string KernelRemoval = "kernel-removal";

    /// <summary>Installing only Debian's security fixes on a node.</summary>
    public const string DebianSecurity = "debian-security";

    /// <summary>The most names in one list.</summary>
    public const int MaxCount = 200;

    /// <summary>All that an agent of this release can do.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        Protection, Mail, TakeDown, Aftercare, Rollbacks, ServiceRestarts, Applications, ReleaseUpgrades, Rehearsals, UpgradeCheck,
        Downloads, BackupRetention, PointRemoval, RebootChecks, RebootProbes, AnswerProbes, CephDaemons, ClientChecks, Reverts,
        NodeUpdates, NightlyUpdates, ServiceChecks, Isolation, KernelRemoval, DebianSecurity,
    ];

    /// <summary>True when the agent of an inventory can do something. Older agents say that in two flags.</summary>
    public static bool Has(Inventory? inventory, string capability)
    {
        if (inventory?.Capabilities is { } listed)
        {
            return listed.Contains(capability);
        }

        return capability switch
        {
            Protection or Mail => inventory is { Protects: true },
            TakeDown => inventory is { AnswersTakeDown: true },
            _ => false,
        };
    }
}
