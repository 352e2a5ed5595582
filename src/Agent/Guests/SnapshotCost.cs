using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Agent.Guests.StorageRoom;

namespace NannyOrleans.Agent.Guests;

/// <summary>What a snapshot costs a guest and its storages in room and time, from their configurations and what ZFS says.</summary>
/// <param name="Type">CT or VM.</param>
/// <param name="Conf">The guest's configuration.</param>
/// <param name="Storages">The storages of its node; null when they are not known.</param>
internal sealed record SnapshotCost(GuestType Type, GuestConf Conf, IReadOnlyList<StorageCfg>? Storages)
{
    private const long SmallestReserve = 3 * GiB;

    /// <summary>Whether the snapshot of a VM includes its memory.</summary>
    public bool WithMemory { get; init; }

    /// <summary>What ZFS says of <see cref="ZfsVolumes"/>. A thick volume that is missing here counts with its whole size.</summary>
    public IReadOnlyDictionary<string, ZfsSize>? ZfsSizes { get; init; }

    /// <summary>The datasets of a VM's disks on a ZFS pool of this node.</summary>
    public string[] ZfsVolumes => [.. Conf.Disks.Where(IsZfsVolume).Select(DatasetOf).OfType<string>()];

    /// <summary>The disks whose snapshots are inside their qcow2 file. A running VM stands still while one is made or removed.</summary>
    public GuestDisk[] PausingDisks => [.. Conf.Disks.Where(disk => IsQcow2(disk) && !IsChain(disk))];

    /// <summary>Whether the storages must be asked again afterwards: a ZFS volume keeps the reservation that it was made with.</summary>
    public bool IsUncertain => WithMemory || Conf.Disks.Any(disk => IsZfsVolume(disk) || IsThick(disk));

    public TimeSpan MakingLimit
    {
        get
        {
            if (Type is GuestType.Lxc)
            {
                return CommandLimits.ContainerSnapshot;
            }

            return CommandLimits.WithCopying(CommandLimits.VmSnapshot + (PausingDisks.Length * CommandLimits.OneVolume), MemoryBytes);
        }
    }

    /// <summary>The removal of a member of a volume chain copies its data into the next one.</summary>
    public TimeSpan RemovalLimit =>
        CommandLimits.WithCopying(Math.Max(1, Conf.Disks.Count) * CommandLimits.OneVolume, SizeOf(Conf.Disks.Where(IsChain)));

    /// <summary>A sentence for the page of a VM that stands still for its snapshots; null for other guests.</summary>
    public string? Warning
    {
        get
        {
            if (PausingDisks is not [var disk, ..])
            {
                return null;
            }

            return $"{disk.Key} is a qcow2 file on {GuestSnapshots.StorageOf(disk)}. "
                + "The VM is paused while a snapshot is made or removed, on NFS for minutes or longer. "
                + "So a snapshot stays until the VM's next update, or until the VM is stopped.";
        }
    }

    private long MemoryBytes => WithMemory ? 2 * (Conf.MemoryBytes ?? 0) : 0;

    /// <summary>The bytes that must be free on a storage before the snapshot.</summary>
    public long Needed(string storage, long total)
    {
        var takenAtOnce = DisksOn(storage).Sum(TakenAtOnce) + MemoryBytes;
        var usual = Math.Max(SmallestReserve, total / 10) + Growth;

        // A snapshot can't grow beyond its guest. Even then the storage must not be so short that the sweep removes it.
        var atWorst = ShortBelow(total) + SizeOn(storage);
        return takenAtOnce + Math.Min(usual, atWorst ?? usual);
    }

    /// <summary>The bytes that must still be free on a storage after the snapshot.</summary>
    public long NeededAfterwards(string storage, long total) => ShortBelow(total) + Math.Min(Growth, SizeOn(storage) ?? Growth);

    /// <summary>Names a storage without room by its last figures. The text has no figure that changes at each look.</summary>
    public string? NoRoom(IReadOnlyList<StorageSeen> figures)
    {
        foreach (var storage in figures.Where(storage => DisksOn(storage.Name).Any()))
        {
            if (storage is not { TotalBytes: > 0 and var total, UsedBytes: { } used })
            {
                continue;
            }

            var needed = Needed(storage.Name, total);
            if (total - used < needed)
            {
                return $"storage {storage.Name} has less than the {(needed + GiB - 1) / GiB} GiB free that a snapshot needs";
            }
        }

        return null;
    }

    /// <summary>Whether each snapshot of the disk is a volume of its own. Only the newest can be rolled back to.</summary>
    public bool IsChain(GuestDisk disk) => IsQcow2(disk) && StorageOf(disk) is { VolumeChain: true };

    /// <summary>The disk's name in ZFS; null when it is not on a ZFS pool of this node.</summary>
    public string? DatasetOf(GuestDisk disk) => StorageOf(disk)?.DatasetOf(disk.Volume);

    private static bool IsQcow2(GuestDisk disk) => disk.Volume.EndsWith(".qcow2", StringComparison.Ordinal);

    private static long SizeOf(IEnumerable<GuestDisk> disks) => disks.Sum(disk => disk.SizeBytes ?? 0);

    private long TakenAtOnce(GuestDisk disk)
    {
        if (DatasetOf(disk) is { } dataset && ZfsSizes?.GetValueOrDefault(dataset) is { } size)
        {
            return size.SnapshotBytes;
        }

        return IsThick(disk) ? disk.SizeBytes ?? 0 : 0;
    }

    // Thick LVM makes a new volume of the disk's size. ZFS reserves again all that a volume holds.
    private bool IsThick(GuestDisk disk) => StorageOf(disk) is { Type: "lvm" } || (IsZfsVolume(disk) && !StorageOf(disk)!.Sparse);

    private bool IsZfsVolume(GuestDisk disk) => Type is GuestType.Qemu && StorageOf(disk)?.Type is "zfspool" or "zfs";

    // Null when a volume has no size: it may take all of its storage.
    private long? SizeOn(string storage)
    {
        if (DisksOn(storage).Any(disk => disk.SizeBytes is null or 0))
        {
            return null;
        }

        return SizeOf(DisksOn(storage));
    }

    private IEnumerable<GuestDisk> DisksOn(string storage) => Conf.Disks.Where(disk => GuestSnapshots.StorageOf(disk) == storage);

    private StorageCfg? StorageOf(GuestDisk disk)
    {
        var name = GuestSnapshots.StorageOf(disk);
        return Storages?.FirstOrDefault(storage => storage.Name == name);
    }
}
