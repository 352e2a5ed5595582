using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Backups;

/// <summary>
/// Decides when our backups are removed. They are protected in Proxmox VE until then, so the owner's retention neither counts them nor
/// keeps them in place of the owner's.
/// </summary>
internal sealed class BackupRetention(PveNode node)
{
    /// <summary>How long a backup stays once no newer ones follow it, so that <c>keep_backups</c> would never remove it.</summary>
    public static readonly TimeSpan ExpiresAfter = TimeSpan.FromDays(30);

    // ZFS and btrfs free a deleted file's space in the background.
    private static readonly TimeSpan FreeingTimeout = TimeSpan.FromMinutes(1);

    // Not the notes of earlier releases, which have promised to keep their backups.
    private const string Mark = "NannyOrleans removes this backup later, unless you edit these notes. Made before update ";

    public static string NotesFor(JobId update) => $"{Mark}{update}";

    /// <summary>
    /// True for a backup that we may remove. One without protection may have taken the place of one of the owner's in the retention, and
    /// its removal would leave a gap.
    /// </summary>
    public static bool IsOurs(Archive archive)
    {
        if (!archive.Protected || archive.Notes is not { } notes || !notes.StartsWith(Mark, StringComparison.Ordinal))
        {
            return false;
        }

        var update = notes[Mark.Length..].Replace(UpgradeKeeping.Mark, string.Empty, StringComparison.Ordinal).TrimEnd();
        return JobId.TryParse(update, null, out _);
    }

    public static TrackedBackup CreateEntry(Vmid vmid, Archive archive) =>
        new(vmid, archive.Point, archive.Bytes) { IsOfUpgrade = UpgradeKeeping.IsMarked(archive.Notes?.TrimEnd()) };

    /// <summary>True for a backup that may be removed before it expires.</summary>
    public static bool IsSpare(TrackedBackup backup, DateTimeOffset now) =>
        backup.IsSuperseded && !backup.Point.Kept && !UpgradeKeeping.Keeps(backup, now);

    public static bool HasExpired(TrackedBackup backup, DateTimeOffset now) =>
        !backup.Point.Kept && (backup.Point.Until < now || backup.AwaySince + ExpiresAfter < now);

    /// <summary>Enters a guest's backups in the ledger. Those of a guest that is not known to be healthy are all kept.</summary>
    /// <param name="vmid">The guest.</param>
    /// <param name="archives">Its backups, newest first.</param>
    /// <param name="isHealthy">False while an earlier update is not known to be good.</param>
    /// <param name="inUse">The backup that protects the current update, once there is one.</param>
    public void Track(Vmid vmid, List<Archive> archives, bool isHealthy, Archive? inUse = null)
    {
        var ours = archives.FindAll(IsOurs);
        var lastGood = ours.Find(archive => !archive.IsDamaged);
        foreach (var archive in ours)
        {
            node.Backups.Change(CreateEntry(vmid, archive), stored => stored with
            {
                Point = archive.Point with { Kept = !isHealthy },
                IsSuperseded = (isHealthy || stored.IsSuperseded) && archive != lastGood && archive != inUse,
            });
        }
    }

    /// <summary>Lets the backups of a guest expire that gets its restore points elsewhere now.</summary>
    public void StartExpiry(Vmid vmid, List<Archive> except)
    {
        var until = node.Clock.GetUtcNow() + ExpiresAfter;
        foreach (var backup in node.Backups.List(vmid).ExceptBy(except.Select(archive => archive.Point.Name), backup => backup.Point.Name))
        {
            var expiring = backup.Point with { Until = backup.Point.Until ?? until, Kept = false };
            node.Backups.Change(backup, stored => stored with { Point = expiring });
        }
    }

    /// <summary>Removes ours beyond the newest few, and those that have failed verification.</summary>
    /// <param name="vmid">The guest.</param>
    /// <param name="archives">Its backups, newest first.</param>
    /// <param name="keep">How many stay.</param>
    public async Task RemoveSurplus(Vmid vmid, List<Archive> archives, int keep)
    {
        var ours = archives.FindAll(IsOurs);
        var surplus = ours.Except(ours.Where(archive => !archive.IsDamaged).Take(keep)).Reverse();
        foreach (var archive in surplus.Take(Evidence.MaxRemovedBackups))
        {
            await RemoveIfSpare(vmid, archive.Point.Name);
        }
    }

    /// <summary>Removes a spare backup to free its space, unless the owner has deleted the newer ones in the meantime.</summary>
    public async Task<bool> RemoveForSpace(TrackedBackup backup)
    {
        var archives = await new GuestBackups(new(node, backup.Vmid), backup.Storage).List();
        return archives.Exists(archive => archive.Point.At > backup.Point.At) && await RemoveIfSpare(backup.Vmid, backup.Point.Name);
    }

    /// <summary>Lists the backups of all guests that may make room on a storage, oldest first.</summary>
    public async Task<List<TrackedBackup>> ListSpare(StorageCfg storage)
    {
        var spare = new List<TrackedBackup>();

        // A Backup Server frees nothing until its garbage collection runs, a day later at the earliest.
        if (storage.Type is "pbs")
        {
            return spare;
        }

        var now = node.Clock.GetUtcNow();
        foreach (var ofGuest in node.Backups.List().Where(backup => backup.Storage == storage.Name).GroupBy(backup => backup.Vmid))
        {
            if ((await new PveGuest(node, ofGuest.Key).Placement()).On is not null)
            {
                spare.AddRange(ofGuest.Where(backup => IsSpare(backup, now)));
            }
        }

        return [.. spare.OrderBy(backup => backup.Point.At)];
    }

    /// <summary>Frees space on a storage, and says whether that has worked. Removes nothing unless it can be enough.</summary>
    public async Task<bool> MakeRoom(StorageCfg storage, long bytes)
    {
        var spare = await ListSpare(storage);
        var available = spare.Sum(backup => backup.Bytes ?? 0);
        if (available < bytes)
        {
            return false;
        }

        var wanted = (await StorageRoom.Of(node, storage.Name)).Free + bytes;
        var missing = bytes;
        foreach (var backup in spare)
        {
            if (missing <= 0 || available < missing)
            {
                break;
            }

            available -= backup.Bytes ?? 0;
            if (await RemoveForSpace(backup))
            {
                missing -= backup.Bytes ?? 0;
            }
        }

        return missing <= 0 && await node.Until(async () => (await StorageRoom.Of(node, storage.Name)).Free >= wanted, FreeingTimeout);
    }

    private async Task<bool> RemoveIfSpare(Vmid vmid, string volume)
    {
        if (node.Backups.Find(vmid, volume) is not { } backup || !IsSpare(backup, node.Clock.GetUtcNow()))
        {
            return false;
        }

        try
        {
            return await new BackupRemoval(new(node, vmid), volume).Run() is BackupRemovalResult.Removed;
        }
        catch (StepException)
        {
            return false; // the removal has raised its own alert, and must not fail the update
        }
    }
}
