using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Protections;

/// <summary>Makes the vzdump command before an update. It writes where the owner's job for the guest does, and with its options.</summary>
/// <param name="guest">The guest.</param>
/// <param name="policy">Its protection.</param>
/// <param name="owners">The owner's jobs.</param>
/// <param name="earlier">The guest's backups, newest first.</param>
internal sealed class BackupCommand(PveGuest guest, Protection policy, OwnersBackups owners, List<Archive> earlier)
{
    private readonly PveNode node = guest.Node;

    /// <summary>Gives the command, or throws with the reason why no backup can be made.</summary>
    public async Task<string[]> WithNotes(string notes)
    {
        var file = await guest.Read();
        if (GuestBackups.Obstacle(file.Conf) is { } obstacle)
        {
            throw new StepException(obstacle);
        }

        var storages = await node.Storages();
        var disks = file.Conf.Disks.Except(file.NotBackedUp).Where(disk => file.Type is GuestType.Qemu || !disk.Volume.StartsWith('/'));
        var saved = disks.ToArray();
        var diskBytes = saved.Sum(disk => disk.SizeBytes ?? 0);
        var twiceTheLast = 2 * earlier.FirstOrDefault()?.Bytes;
        var size = Math.Min(diskBytes, twiceTheLast ?? long.MaxValue);
        var (storage, job) = await Place(size);

        // vzdump can't mount the snapshot of a btrfs subvolume, and tries nothing else.
        var isSubvolume = saved.Any(disk =>
            GuestSnapshots.TypeOf(disk, storages) is "btrfs" && disk.Volume.EndsWith(".subvol", StringComparison.Ordinal));
        var hasSnapshots = saved.All(disk => GuestSnapshots.TypeOf(disk, storages) is "zfspool" or "lvmthin" or "rbd" or "btrfs");
        if (file.Type is GuestType.Lxc && (isSubvolume || !hasSnapshots))
        {
            await new BackupTempRoom(guest).Check(saved, storage, owners.Option(job, "tmpdir"), size);
        }

        // With an address and "failure", Proxmox VE sends no message about a backup that has worked.
        return
        [
            "vzdump", $"{guest.Vmid}", "--storage", storage.Name, "--mode", isSubvolume ? "suspend" : "snapshot", "--compress", "zstd",
            "--protected", "1", "--remove", "0", "--prune-backups", "keep-all=1", "--notes-template", notes,
            "--mailto", "root", "--mailnotification", "failure", .. job?.Options() ?? [],
        ];
    }

    // Where the owner's storage fails, no other one is taken: it may be off site, or lack the encryption.
    private async Task<(StorageCfg Storage, BackupJob? Job)> Place(long size)
    {
        var jobs = await owners.All();
        var ofGuest = jobs.Where(job => job.Includes(guest.Vmid)).ToLookup(owners.StorageOf);
        var candidates = await new GuestBackups(guest, policy.Storage).Storages();
        var followsJob = policy.Storage is null && ofGuest.Any(sameStorage => sameStorage.Key is not null);
        if (followsJob)
        {
            candidates = [.. candidates.Where(storage => ofGuest.Contains(storage.Name))];
        }

        var reasons = new List<string>();
        var usable = new List<(StorageCfg Storage, long Free)>();
        foreach (var storage in candidates)
        {
            try
            {
                CheckProtectedLimit(storage);
                usable.Add((storage, await FreeBytes(storage, size, hasJobs: jobs.Any(job => owners.StorageOf(job) == storage.Name))));
            }
            catch (StepException failure)
            {
                reasons.Add(failure.Message);
            }
        }

        if (usable is [])
        {
            throw new StepException(NoPlace(reasons, followsJob));
        }

        // Of several jobs, the one that has run last is usually the frequent one, to a storage nearby.
        var best = followsJob ? usable.MaxBy(place => LastOfOwner(place.Storage)) : usable.MaxBy(place => place.Free);
        return (best.Storage, ofGuest[best.Storage.Name].FirstOrDefault());
    }

    private DateTimeOffset LastOfOwner(StorageCfg storage) =>
        earlier.Find(archive => archive.Storage == storage.Name && !BackupRetention.IsOurs(archive))?.Point.At ?? default;

    private string NoPlace(List<string> reasons, bool followsJob)
    {
        if (followsJob)
        {
            var why = reasons is [] ? "it is disabled, or this host does not have it" : string.Join(", ", reasons.Take(3));
            return $"the storage of its backup job can't take the backup: {why}. To use another one, set storage in its protection";
        }

        if (reasons is [])
        {
            var named = policy.Storage is null ? string.Empty : $" named {policy.Storage}";
            return $"no storage{named} of this host takes backups";
        }

        return $"no storage can take the backup: {string.Join(", ", reasons.Take(3))}";
    }

    // Ours that stay, the new one, and one for the owner.
    private void CheckProtectedLimit(StorageCfg storage)
    {
        var others = earlier.Count(archive => archive.Storage == storage.Name && archive.Protected && !BackupRetention.IsOurs(archive));
        var needed = others + policy.BackupsToKeep() + 2;
        if (storage.MaxProtectedBackups < needed)
        {
            throw new StepException($"{storage.Name} allows {storage.MaxProtectedBackups} protected backups of a guest, and {needed} are "
                + "needed: raise its max-protected-backups, or lower keep_backups");
        }
    }

    private async Task<long> FreeBytes(StorageCfg storage, long size, bool hasJobs)
    {
        var figures = await StorageRoom.IfTold(node, storage.Name);
        if (figures is null && storage.Type is "pbs")
        {
            return long.MaxValue; // its own administrator watches its room
        }

        var (free, total) = figures ?? throw new StepException($"storage {storage.Name} does not report its free space");
        var reserve = Math.Max(StorageRoom.Reserve, StorageRoom.ShortBelow(total));
        if (hasJobs && storage.Type is not "pbs")
        {
            // A job writes its new backup before it removes the old one.
            var all = Items(await node.Ask($"storage/{storage.Name}/content", "--content", "backup"));
            reserve += all.Select(row => Number(row, "size")).Max() ?? 0;
        }

        var needed = GrowthOf(storage, size) + reserve;
        if (free < needed)
        {
            throw new StepException($"{storage.Name} has {StorageRoom.Size(free)} free and needs {StorageRoom.Size(needed)}");
        }

        return free;
    }

    // A Backup Server compresses, and stores no chunk twice.
    private long GrowthOf(StorageCfg storage, long size)
    {
        if (storage.Type is not "pbs")
        {
            return size;
        }

        var hasEarlier = earlier.Exists(archive => archive.Storage == storage.Name);
        return hasEarlier ? size / 10 : size / 2;
    }
}
