using System.Globalization;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// What a guest's file says of its volumes and snapshots. The file is the only ledger of our snapshots, and migrates with the guest.
/// </summary>
internal sealed class GuestSnapshots(GuestType type, string text, GuestConf? parsed = null)
{
    /// <summary>Ends the description of a snapshot that stays after the agent's removal. It is still ours, for the next agent.</summary>
    public const string WithoutAgent = ". But the agent was uninstalled. Until it is installed again, only you can remove this snapshot.";

    private const string Mark = "NannyOrleans removes this snapshot after ";

    // It does not begin as the other does, so that an agent of an earlier release leaves the snapshot alone.
    private const string KeptMark =
        "NannyOrleans keeps this snapshot because the guest is worse since the update. When the guest is well, it is removed after ";

    private const string OwnerMark = " UTC. Made before an update by ";
    private const string TimeForm = "yyyy-MM-dd HH:mm";
    private const int MostPending = 20;

    private readonly string[][] sections = [.. text.Split("\n[").Select(part => part.Split('\n', StringSplitOptions.TrimEntries))];

    public GuestType Type => type;

    public GuestConf Conf => field ??= parsed ?? GuestConf.Parse(type, text);

    /// <summary>The keys that its next start changes or deletes. A snapshot doesn't save them, and a rollback discards them.</summary>
    public string[] PendingKeys
    {
        get
        {
            var pending = sections.Skip(1).Where(lines => lines[0] is "PENDING]" or "pve:pending]").SelectMany(lines => lines.Skip(1));
            var keys = pending.SelectMany(line => Value([line], "delete")?.Split(',', ';', ' ') ?? [line.Split(':')[0]]);
            return [.. keys.Where(key => key is not "").Select(key => PlainText.Of(key.TrimStart('!'), 40)).Distinct().Take(MostPending)];
        }
    }

    /// <summary>What a container's network interfaces are called inside it.</summary>
    public string[] InterfaceNames => [.. Conf.Networks.Select(network => SubKeys.Get(Value(sections[0], network.Key), "name").ToString())];

    /// <summary>The volumes beside the first: a rollback takes them back too.</summary>
    public string[] DataVolumes
    {
        get
        {
            var keys = Conf.Disks.Select(disk => disk.Key);
            if (type is GuestType.Lxc)
            {
                return [.. keys.Where(key => key is not "rootfs")];
            }

            return [.. keys.Where(key => key is not ("efidisk0" or "tpmstate0")).Skip(1)];
        }
    }

    /// <summary>The disks whose content a backup has.</summary>
    public GuestDisk[] BackedUp => [.. Conf.Disks.Where(disk => !IsLeftOutOfBackups(disk))];

    /// <summary>The volumes that vzdump leaves out, and that come back empty.</summary>
    public IEnumerable<GuestDisk> NotBackedUp => Conf.Disks.Where(disk => IsLeftOutOfBackups(disk) && StorageOf(disk) is not null);

    /// <summary>The options of <c>qm set</c> that attach a VM's passed-through disks with backup=0, which qmrestore leaves out.</summary>
    public string[] PassedThroughOptions
    {
        get
        {
            var disks = Conf.Disks.Where(disk => type is GuestType.Qemu && IsLeftOutOfBackups(disk) && StorageOf(disk) is null);
            return [.. disks.SelectMany(disk => new[] { $"--{disk.Key}", Value(sections[0], disk.Key)! })];
        }
    }

    public string[] Storages => [.. Conf.Disks.Select(StorageOf).OfType<string>().Distinct()];

    /// <summary>
    /// Our snapshot that a command has left half made or half removed; null when there is none, or somebody else's is too.
    /// </summary>
    public string? HalfDone
    {
        get
        {
            var unfinished = sections.Skip(1).Where(lines => Value(lines, "snapstate") is not null).ToArray();
            if (unfinished.Length != 1)
            {
                return null;
            }

            return Own(unfinished[0])?.Name;
        }
    }

    /// <summary>Whether a rollback has begun and not finished. A snapshot may then be the only copy of a volume.</summary>
    public bool IsRollingBack => Conf.Tags.Contains(RestorePoint.RollingBackTag);

    /// <summary>The volumes that a snapshot still has. Its removal takes them out one by one.</summary>
    public IReadOnlyList<GuestDisk> DisksOf(string snapshot)
    {
        var lines = sections.Skip(1).FirstOrDefault(section => section[0] == $"{snapshot}]") ?? [];
        var disks = GuestConf.Parse(type, string.Join('\n', lines)).Disks;
        if (Value(lines, "vmstate") is { } memory)
        {
            return [.. disks, new("vmstate", PlainText.Of(memory, 400), null, null)];
        }

        return disks;
    }

    public static string Description(DateTimeOffset until, string owner, bool kept = false)
    {
        var mark = kept ? KeptMark : Mark;
        return mark + until.UtcDateTime.ToString(TimeForm, CultureInfo.InvariantCulture) + OwnerMark + PlainText.Of(owner, 100);
    }

    public static string? StorageOf(GuestDisk disk)
    {
        var parts = disk.Volume.Split(':');
        if (parts.Length < 2 || parts[0].StartsWith('/'))
        {
            return null;
        }

        return parts[0];
    }

    /// <summary>Our whole snapshots. Ours has both our name and our description: a person who edits the description keeps it.</summary>
    public RestorePoint[] Ours(IReadOnlyList<StorageCfg>? storages = null)
    {
        var whole = sections.Skip(1).Where(lines => Value(lines, "snapstate") is null);
        var ours = whole.Select(Own).OfType<RestorePoint>();
        return [.. ours.Select(point => WithNewerSnapshot(point, storages))];
    }

    /// <summary>Why the guest can't be snapshotted, as far as its file says. Proxmox VE decides, and gives no reason.</summary>
    public static string? Obstacle(GuestConf conf, IReadOnlyList<StorageCfg>? storages) =>
        Danger(conf) ?? conf.Disks.Select(disk => ObstacleOf(disk, storages)).OfType<string>().FirstOrDefault();

    /// <summary>True for a container whose storages all support snapshots, so that Proxmox VE doesn't have to be asked.</summary>
    public bool IsKnownToSupportSnapshots(IReadOnlyList<StorageCfg> storages) => type is GuestType.Lxc && Conf.Disks is not []
        && Conf.Disks.All(disk => TypeOf(disk, storages) is "lvmthin" or "zfspool" or "rbd");

    /// <summary>Why we make no snapshot of the guest though Proxmox VE would; null when nothing is against it.</summary>
    public static string? Danger(GuestConf conf)
    {
        if (conf.UsesFuse)
        {
            return "it may use FUSE, and a snapshot can freeze such a container permanently";
        }

        // The tag would be in the snapshot, and come back with it.
        if (conf.Tags.Contains(RestorePoint.RollingBackTag))
        {
            return $"its rollback has not finished (tag {RestorePoint.RollingBackTag})";
        }

        return null;
    }

    /// <summary>Whether the guest's file has a snapshot of this name, ours or a person's.</summary>
    public bool Lists(string snapshot) => sections.Skip(1).Any(section => section[0] == $"{snapshot}]");

    public static string? TypeOf(GuestDisk disk, IReadOnlyList<StorageCfg>? storages) =>
        storages?.FirstOrDefault(storage => storage.Name == StorageOf(disk))?.Type;

    private static string? ObstacleOf(GuestDisk disk, IReadOnlyList<StorageCfg>? storages)
    {
        if (disk.Volume.StartsWith("/dev/", StringComparison.Ordinal))
        {
            return $"{disk.Key} is a device of the host";
        }

        if (disk.Volume.StartsWith('/'))
        {
            return $"{disk.Key} is a bind mount";
        }

        if (disk.Volume.EndsWith(".qcow2", StringComparison.Ordinal))
        {
            return null;
        }

        var kind = TypeOf(disk, storages);
        if (kind is "dir" or "nfs" or "cifs" or "lvm" or "iscsi")
        {
            return $"storage {StorageOf(disk)} ({kind}) can't take snapshots of {disk.Key}";
        }

        return null;
    }

    private bool IsLeftOutOfBackups(GuestDisk disk)
    {
        if (type is GuestType.Lxc && StorageOf(disk) is null)
        {
            return true;
        }

        var backup = SubKeys.Get(Value(sections[0], disk.Key), "backup").ToString();
        if (backup is "")
        {
            return disk.Key.StartsWith("mp", StringComparison.Ordinal);
        }

        return backup is "0" or "no" or "off" or "false";
    }

    private RestorePoint WithNewerSnapshot(RestorePoint point, IReadOnlyList<StorageCfg>? storages)
    {
        var newest = Value(sections[0], "parent");
        if (newest is null || newest == point.Name)
        {
            return point;
        }

        var cure = RestorePoint.UpdateOf(newest) is null ? string.Empty : ". Remove that one first";
        var limit = $"rolls back to the newest snapshot only, which is {PlainText.Of(newest, 60)}{cure}";
        if (IsOnZfs(storages))
        {
            return point with { Obstacle = $"ZFS {limit}" };
        }

        if (Conf.Disks.Any(new SnapshotCost(type, Conf, storages).IsChain))
        {
            return point with { Obstacle = $"a volume chain {limit}" };
        }

        return point;
    }

    private bool IsOnZfs(IReadOnlyList<StorageCfg>? storages) => Conf.Disks.Any(disk => TypeOf(disk, storages) is "zfspool" or "zfs");

    private static RestorePoint? Own(string[] lines)
    {
        var name = lines[0].TrimEnd(']');
        if (RestorePoint.UpdateOf(name) is null)
        {
            return null;
        }

        var comments = lines.Where(line => line.StartsWith('#')).ToArray();
        if (comments.Length != 1)
        {
            return null;
        }

        var description = Uri.UnescapeDataString(comments[0][1..]).Replace(WithoutAgent, string.Empty, StringComparison.Ordinal);
        var isKept = description.StartsWith(KeptMark, StringComparison.Ordinal);
        var parts = description.Split([isKept ? KeptMark : Mark, OwnerMark], 3, StringSplitOptions.None);
        if (parts is not ["", var end, var owner])
        {
            return null;
        }

        if (!DateTimeOffset.TryParseExact(end, TimeForm, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var until))
        {
            return null;
        }

        if (!uint.TryParse(Value(lines, "snaptime"), CultureInfo.InvariantCulture, out var seconds))
        {
            return null;
        }

        return new(name, DateTimeOffset.FromUnixTimeSeconds(seconds)) { Until = until, Owner = PlainText.Of(owner, 100), Kept = isKept };
    }

    private static string? Value(string[] lines, string key) =>
        Array.Find(lines, line => line.StartsWith($"{key}:", StringComparison.Ordinal))?[(key.Length + 1)..].Trim();
}
