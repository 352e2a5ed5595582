using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Backups;

/// <summary>Finds the mounts of a container that an upgrade can write to, and that its snapshot or backup does not have.</summary>
internal static class OmittedMounts
{
    /// <summary>The way back does not restore a mount.</summary>
    public const string MountNotSaved = "mount-not-saved";

    /// <summary>The same, for a mount whose files the upgrade replaces or converts.</summary>
    public const string DataNotSaved = "data-not-saved";

    private const string Entry = "lxc.mount.entry";

    // A mount at or above one of these has files of the system.
    private static readonly string[] OfSystem = ["/etc/apt/", "/usr/bin/", "/usr/lib/", "/usr/sbin/", "/usr/share/", "/var/lib/dpkg/"];

    // In /var/lib. A mount inside one of these counts too.
    private static readonly string[] OfDatabases =
    [
        "mysql", "mariadb", "postgresql", "mongodb", "redis", "valkey", "influxdb", "couchdb", "cassandra", "clickhouse", "elasticsearch",
        "opensearch", "neo4j", "firebird", "etcd", "rabbitmq", "ldap", "samba",
    ];

    /// <summary>Lists one obstacle for those that block, and one for the others.</summary>
    /// <param name="text">The container's configuration.</param>
    /// <param name="isBackup">True when a backup is made, and no snapshot.</param>
    public static IEnumerable<Obstacle> Of(string text, bool isBackup)
    {
        var way = isBackup ? "backup" : "snapshot";
        var mounts = Mounts(text, isBackup).ToLookup(mount => IsChangedByUpgrade(mount.Path), mount => $"{mount.Path} ({mount.Cause})");
        if (mounts.Contains(true))
        {
            yield return new(
                DataNotSaved,
                $"The upgrade would change the only copy of system files or of a database. The {way} leaves out {Named(mounts[true])}.",
                "Set backup=1 for a volume. Move the files of a bind mount to a volume of the container.",
                Blocks: true);
        }

        if (mounts.Contains(false))
        {
            yield return new(
                MountNotSaved,
                $"The {way} leaves out {Named(mounts[false])}. What the new release changes there cannot be rolled back.",
                "If a database or an application keeps its data there, back them up yourself before the upgrade.",
                Blocks: false);
        }
    }

    private static string Named(IEnumerable<string> mounts) => PlainText.Of(string.Join(", ", mounts), 700);

    private static IEnumerable<(string Path, string Cause)> Mounts(string text, bool isBackup)
    {
        var lines = text.Split('\n').Select(line => line.Trim()).TakeWhile(line => !line.StartsWith('[')).ToArray();

        // Proxmox VE makes a snapshot of all mount points or of none.
        var disks = isBackup ? GuestConf.Parse(GuestType.Lxc, text).Disks : [];
        foreach (var disk in disks)
        {
            var key = $"{disk.Key}:";
            var value = Array.FindLast(lines, line => line.StartsWith(key, StringComparison.Ordinal))?[key.Length..] ?? string.Empty;
            var path = Normal(disk.Key is "rootfs" ? "/" : SubKeys.Get(value, "mp").ToString());
            if (IsOn(value, "ro"))
            {
                continue;
            }

            if (GuestSnapshots.StorageOf(disk) is null)
            {
                yield return (path, $"{disk.Key} is of the host");
            }
            else if (disk.Key is not "rootfs" && !IsOn(value, "backup"))
            {
                yield return (path, $"{disk.Key} does not have backup=1");
            }
        }

        foreach (var line in lines.Where(line => line.StartsWith(Entry, StringComparison.Ordinal)))
        {
            var fields = line[Entry.Length..].TrimStart(' ', '\t', ':', '=').Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            if (fields is [_, var target, not "tmpfs", var options, ..] && !options.Split(',').Contains("ro") && !IsOfKernel(target))
            {
                yield return (Normal(target), Entry);
            }
        }
    }

    private static bool IsOn(string value, string option) =>
        SubKeys.Get(value, option).ToString().ToLowerInvariant() is "1" or "on" or "yes" or "true";

    private static string Normal(string path) => '/' + string.Join('/', path.Split('/').Where(part => part is not ("" or ".")));

    private static bool IsOfKernel(string path) => Normal(path).Split('/')[1] is "dev" or "proc" or "sys" or "run";

    private static bool IsChangedByUpgrade(string path)
    {
        var mount = $"{path.TrimEnd('/')}/";
        var databases = OfDatabases.Select(name => $"/var/lib/{name}/").ToArray();
        return OfSystem.Concat(databases).Any(directory => directory.StartsWith(mount, StringComparison.Ordinal))
            || databases.Any(directory => mount.StartsWith(directory, StringComparison.Ordinal));
    }
}
