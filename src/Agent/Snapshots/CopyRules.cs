using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Snapshots;

/// <summary>Decides whether a container can be copied for a rehearsal, and how. It does no I/O.</summary>
internal static class CopyRules
{
    private const string WithoutRehearsal = "Or update without a rehearsal.";

    // For the host and the other guests.
    private const long SpareMemory = 256L << 20;

    // Raw lines that only limit or set up the container itself. Any other may reach the host, also one that LXC adds later.
    private static readonly string[] HarmlessRawKeys =
    [
        "lxc.idmap", "lxc.apparmor.", "lxc.seccomp.profile", "lxc.cap.", "lxc.prlimit.", "lxc.environment", "lxc.init.", "lxc.signal.",
        "lxc.mount.auto", "lxc.tty.max", "lxc.pty.max", "lxc.proc.", "lxc.sysctl.net.", "lxc.no_new_privs",
        "lxc.cgroup2.cpu", "lxc.cgroup2.memory.", "lxc.cgroup2.pids.", "lxc.cgroup2.io.", "lxc.cgroup2.devices.deny",
        "lxc.cgroup.cpu", "lxc.cgroup.memory.", "lxc.cgroup.pids.", "lxc.cgroup.devices.deny",
    ];

    /// <summary>Says why no copy of a container can be made; null when nothing that is known is against it.</summary>
    /// <param name="text">The container's file.</param>
    /// <param name="storages">The storages of its node; null when they are not known.</param>
    /// <param name="figures">How full they are; null when that is not known.</param>
    /// <param name="availableMemory">The bytes of memory that the host has available; null when that is not known.</param>
    /// <returns>A warning with the code <see cref="Obstacle.NoCopy"/>.</returns>
    public static Obstacle? WhyNot(
        string text, IReadOnlyList<StorageCfg>? storages, IReadOnlyList<StorageSeen>? figures = null, long? availableMemory = null)
    {
        var conf = GuestConf.Parse(GuestType.Lxc, text);
        return OfVolumes(conf, storages) ?? OfRawLines(text) ?? OfRoom(conf, storages, figures ?? []) ?? OfMemory(conf, availableMemory);
    }

    /// <summary>
    /// True when the copy can share its blocks with the original. Only LVM-thin lets the snapshot go while such a copy exists.
    /// </summary>
    public static bool IsLinked(GuestConf conf, IReadOnlyList<StorageCfg>? storages) =>
        conf.Disks.All(disk => GuestSnapshots.TypeOf(disk, storages) is "lvmthin");

    /// <summary>
    /// Refuses a full clone of a container that HA manages, unless HA may be paused for it. The original has the lock <c>disk</c> all that
    /// time, and HA does not remove that lock when it recovers a guest of a failed host.
    /// </summary>
    /// <param name="haAsked">The state that HA is asked to have it in; null when it is none of its resources.</param>
    /// <param name="isLinked">See <see cref="IsLinked"/>.</param>
    /// <param name="mayPause">See <see cref="PatchGuest.PauseHa"/>.</param>
    public static Obstacle? OfHa(string? haAsked, bool isLinked, bool mayPause)
    {
        if (isLinked || haAsked is null or "ignored")
        {
            return null;
        }

        if (haAsked is not "started")
        {
            return No($"HA is asked to have the container {haAsked}", $"Start it through HA. {WithoutRehearsal}");
        }

        if (mayPause)
        {
            return null;
        }

        return No(
            "HA manages the container, and could not start it on another host if this one fails during the copying",
            "If you accept that, let the rehearsal pause HA for that time. The dashboard asks for it. "
            + $"In nannyctl add --pause-ha, and in the API pause_ha. {WithoutRehearsal}");
    }

    /// <summary>
    /// Refuses a container in an SDN zone with DHCP and DNS. There a clone gets an address of its own, and Proxmox VE registers that
    /// under the host name, which is the original's.
    /// </summary>
    /// <param name="conf">The container.</param>
    /// <param name="vnets"><c>sdn/vnets.cfg</c>.</param>
    /// <param name="zones"><c>sdn/zones.cfg</c>.</param>
    public static Obstacle? OfSdn(GuestConf conf, string vnets, string zones)
    {
        var registering = ConfigSection.Parse(zones)
            .Where(zone => zone["dhcp"] is not null && (zone["dns"] ?? zone["reversedns"]) is not null)
            .Select(zone => zone.Id)
            .ToHashSet();
        foreach (var vnet in ConfigSection.Parse(vnets))
        {
            if (vnet["zone"] is { } zone && registering.Contains(zone) && conf.Networks.Any(network => network.Bridge == vnet.Id))
            {
                return No(
                    $"SDN zone {PlainText.Of(zone, 40)} would register the copy's address in DNS under the original's name",
                    $"Move the container to a VNet whose zone has no DNS server. {WithoutRehearsal}");
            }
        }

        return null;
    }

    /// <summary>The first raw line of a container's file that may reach the host, by its key; null when there is none.</summary>
    public static string? RawLineToHost(string text)
    {
        foreach (var line in text.Split("\n[")[0].Split('\n', StringSplitOptions.TrimEntries))
        {
            if (!line.StartsWith("lxc.", StringComparison.Ordinal))
            {
                continue;
            }

            var parts = line.Split([':', '='], 2, StringSplitOptions.TrimEntries);
            var isHarmless = Array.Exists(HarmlessRawKeys, key => parts[0].StartsWith(key, StringComparison.Ordinal));
            if (!isHarmless && !IsOfTunnel(parts[0], parts[^1]))
            {
                return PlainText.Of(parts[0], 60);
            }
        }

        return null;
    }

    private static Obstacle? OfVolumes(GuestConf conf, IReadOnlyList<StorageCfg>? storages)
    {
        if (conf.Disks.FirstOrDefault(disk => disk.Volume.StartsWith('/')) is { } ofHost)
        {
            var what = ofHost.Volume.StartsWith("/dev/", StringComparison.Ordinal) ? "a device of the host" : "a bind mount";
            return No($"{ofHost.Key} is {what}, which Proxmox VE does not copy", $"Move its data to a volume. {WithoutRehearsal}");
        }

        if (GuestSnapshots.Danger(conf) is { } danger)
        {
            var cure = conf.UsesFuse ? "Turn FUSE off if the container does not need it." : "Finish the rollback first.";
            return No(danger, $"{cure} {WithoutRehearsal}");
        }

        if (GuestSnapshots.Obstacle(conf, storages) is { } noSnapshot)
        {
            return No(noSnapshot, $"Move the volume to a storage with snapshots, such as ZFS, LVM-thin or Ceph. {WithoutRehearsal}");
        }

        return null;
    }

    private static Obstacle? OfRawLines(string text)
    {
        if (RawLineToHost(text) is not { } key)
        {
            return null;
        }

        return No(
            $"the copy would keep the line {key}, and could reach the original's data, devices or network through it",
            $"Remove the line from the container's configuration. A device can be passed as dev0 instead. {WithoutRehearsal}");
    }

    // A tunnel is made in the container's own network namespace, which leads nowhere.
    private static bool IsOfTunnel(string key, string value)
    {
        var words = value.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (key is "lxc.mount.entry")
        {
            return words is ["/dev/net/tun" or "/dev/net", ..];
        }

        return key is "lxc.cgroup2.devices.allow" or "lxc.cgroup.devices.allow" && words is ["c", "10:200", _];
    }

    private static Obstacle? OfRoom(GuestConf conf, IReadOnlyList<StorageCfg>? storages, IReadOnlyList<StorageSeen> figures)
    {
        var cost = new SnapshotCost(GuestType.Lxc, conf, storages);
        foreach (var storage in figures)
        {
            var disks = conf.Disks.Where(disk => GuestSnapshots.StorageOf(disk) == storage.Name).ToArray();
            if (disks is [] || storage is not { TotalBytes: > 0 and var total, UsedBytes: { } used })
            {
                continue;
            }

            var needed = cost.Needed(storage.Name, total);
            if (!IsLinked(conf, storages))
            {
                if (Array.Find(disks, disk => disk.SizeBytes is null) is { } boundless)
                {
                    return No($"{boundless.Key} has no size, so its copy could fill storage {storage.Name}", "Give the volume a size.");
                }

                needed += disks.Sum(disk => disk.SizeBytes!.Value);
            }

            if (total - used < needed)
            {
                return No(
                    $"storage {storage.Name} has {StorageRoom.Size(total - used)} free, and a copy needs {StorageRoom.Size(needed)}",
                    $"Free some room there. {WithoutRehearsal}");
            }
        }

        return null;
    }

    // A host that runs out of memory ends a process of any guest.
    private static Obstacle? OfMemory(GuestConf conf, long? available)
    {
        if (available is not { } free || conf.MemoryBytes is not { } limit || free >= limit + SpareMemory)
        {
            return null;
        }

        return No(
            $"the host has {StorageRoom.Size(free)} of memory available, and a copy needs {StorageRoom.Size(limit + SpareMemory)}",
            $"Free some memory, or lower the container's limit. {WithoutRehearsal}");
    }

    private static Obstacle No(string reason, string cure) =>
        new(Obstacle.NoCopy, $"No copy can be made for a rehearsal: {reason}.", cure, Blocks: false);
}
