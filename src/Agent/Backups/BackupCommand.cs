using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Backups;

/// <summary>Makes the vzdump command before an update. It writes where the owner's job for the guest does, and with its options.</summary>
/// <param name="guest">The guest.</param>
/// <param name="policy">Its protection.</param>
/// <param name="owners">The owner's jobs.</param>
/// <param name="earlier">The guest's backups, newest first.</param>
internal sealed class BackupCommand(PveGuest guest, Protection policy, OwnersBackups owners, List<Archive> earlier)
{
    private readonly PveNode node = guest.Node;
    private readonly VzdumpSettings settings = new(guest.Node.Host);

    /// <summary>The storages that the guest itself serves.</summary>
    public IReadOnlyList<string> Served { get; init; } = [];

    /// <summary>Gives the command, or throws with the reason why no backup can be made.</summary>
    public async Task<string[]> WithNotes(string notes)
    {
        var file = await guest.Read();
        if (GuestBackups.Obstacle(file.Conf) is { } obstacle)
        {
            throw new StepException(obstacle);
        }

        var storages = await node.Storages();
        var saved = file.BackedUp;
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
            await new BackupTempRoom(guest).Check(saved, storage, settings.Option(job, "tmpdir"), size);
        }

        // With an address and "failure", Proxmox VE sends no message about a backup that has worked.
        return
        [
            "vzdump", $"{guest.Vmid}", "--storage", storage.Name, "--mode", isSubvolume ? "suspend" : "snapshot", "--compress", "zstd",
            "--protected", "1", "--remove", "0", "--prune-backups", "keep-all=1", "--notes-template", notes,
            "--mailto", "root", "--mailnotification", "failure", .. job?.Options() ?? [],
        ];
    }

    private async Task<(StorageCfg Storage, BackupJob? Job)> Place(long size)
    {
        var jobs = await owners.All();
        var reasons = new List<string>();
        foreach (var storage in await ListCandidates(new(node.Host, jobs)))
        {
            var jobsThere = Array.FindAll(jobs, job => settings.StorageOf(job) == storage.Name);
            try
            {
                CheckProtectedLimit(storage);
                await EnsureRoom(storage, size, hasJobs: jobsThere is not []);
                return (storage, Array.Find(jobsThere, job => job.Includes(guest.Vmid)));
            }
            catch (StepException failure)
            {
                reasons.Add(failure.Message);
            }
        }

        var why = reasons is [] ? "the backup job's storage is disabled or not on this node" : string.Join(", ", reasons.Take(3));
        var advice = policy.Storage is null ? ". To use another one, set storage in its protection" : string.Empty;
        throw new StepException($"no storage can take the backup: {why}{advice}");
    }

    // In the order in which they are tried.
    private async Task<StorageCfg[]> ListCandidates(BackupTargets targets)
    {
        var storages = await new GuestBackups(guest, policy.Storage).Storages();
        if (policy.Storage is { } named)
        {
            if (Served.Contains(named))
            {
                throw new StepException($"the guest itself serves storage {named}, so a backup there could not be restored while the "
                    + "guest is down. Set another storage in its protection");
            }

            return storages is [] ? throw new StepException($"no storage named {named} of this host takes backups") : storages;
        }

        // Of several jobs, the one that has run last is usually the frequent one, to a storage nearby.
        var ofJobs = targets.ListJobStorages(guest.Vmid).Except(Served).ToHashSet();
        if (ofJobs.Count > 0)
        {
            return [.. storages.Where(storage => ofJobs.Contains(storage.Name)).OrderByDescending(LastOfOwner)];
        }

        var previous = node.Backups.List(guest.Vmid).LastOrDefault()?.Storage;
        var candidates = targets.ListWithoutJob(guest.Vmid, storages.ExceptBy(Served, storage => storage.Name), previous);
        if (candidates is [])
        {
            throw new StepException("no backup job saves the guest to a storage outside it, and the node has no local backup storage, or "
                + "only ones whose job excludes the guest. Add it to a backup job, or set storage in its protection");
        }

        return candidates;
    }

    private DateTimeOffset LastOfOwner(StorageCfg storage) =>
        earlier.Find(archive => archive.Storage == storage.Name && !BackupRetention.IsOurs(archive))?.Point.At ?? default;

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

    private async Task EnsureRoom(StorageCfg storage, long size, bool hasJobs)
    {
        var figures = await StorageRoom.IfTold(node, storage.Name);
        if (figures is null && storage.Type is "pbs")
        {
            return; // its own administrator watches its room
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
        if (free < needed && !await new BackupRetention(node).MakeRoom(storage, needed - free))
        {
            throw new StepException($"{storage.Name} has {StorageRoom.Size(free)} free and needs {StorageRoom.Size(needed)}");
        }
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
