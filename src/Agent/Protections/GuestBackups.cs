using System.Text.Json;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Protections;

/// <summary>A backup as its storage lists it.</summary>
internal sealed record Archive(RestorePoint Point, long? Bytes, string? Verification, string? Notes)
{
    /// <summary>Whether a person has protected it from removal.</summary>
    public bool Protected { get; init; }

    public string Storage => Point.Name.Split(':')[0];
}

/// <summary>A guest's backups on the storages of its node.</summary>
internal sealed class GuestBackups(PveGuest guest, string? only = null)
{
    private const int MostOfOurs = 3;
    private const string Mark = "NannyOrleans: before update ";

    private readonly PveNode node = guest.Node;

    public static string NotesFor(JobId update) => $"{Mark}{update}";

    /// <summary>Why we make no backup of a guest. vzdump freezes a container in each mode that leaves it running.</summary>
    public static string? Obstacle(GuestConf conf) =>
        conf.UsesFuse ? "it may use FUSE, and a backup can freeze such a container permanently" : null;

    /// <summary>Removes our backups beyond the newest few. One that is protected, or whose notes a person changed, stays.</summary>
    /// <param name="archives">The guest's backups, newest first.</param>
    /// <param name="inUse">The one that protects this update.</param>
    public async Task Prune(List<Archive> archives, Archive inUse)
    {
        if ((await guest.Read()).IsRollingBack)
        {
            return;
        }

        var storages = await node.Storages();
        var ours = archives.Where(archive => IsOurs(archive.Notes) && !archive.Protected);
        var now = node.Clock.GetUtcNow();
        foreach (var old in ours.Skip(MostOfOurs).Where(archive => archive != inUse && !UpgradeKeeping.Keeps(archive, now)))
        {
            var volume = old.Point.Name;
            var end = await node.Try(["pvesm", "free", volume], CommandLimits.Other);
            if (end.Problem is null)
            {
                node.Notes.Remove(guest.Vmid, ProtectionNote.Left, old.Storage);
            }
            else if (!storages.Any(storage => storage.Name == old.Storage && storage.Type is "pbs"))
            {
                // Not for a Backup Server: its manual advises tokens that can't remove, and prune jobs of its own.
                node.Notes.Write(new(guest.Vmid, ProtectionNote.Left, old.Storage, $"an old backup could not be removed: {end.Problem}"));
            }
        }
    }

    /// <summary>Lists them, newest first, without those that failed their verification. A storage that does not answer has none.</summary>
    public async Task<List<Archive>> List()
    {
        var all = new List<Archive>();
        var type = (await guest.Read()).Type;
        await EachStorage(async storage => all.AddRange(await On(storage.Name, type)));
        all.Sort((left, right) => right.Point.At.CompareTo(left.Point.At));
        return all;
    }

    /// <summary>The vzdump command for the storage with the most room. It prunes nothing, since the other backups are a person's.</summary>
    /// <param name="notes">The new backup's notes.</param>
    /// <param name="earlier">The guest's backups, newest first.</param>
    public async Task<string[]> Command(string notes, List<Archive> earlier)
    {
        var file = await guest.Read();
        if (Obstacle(file.Conf) is { } obstacle)
        {
            throw new StepException(obstacle);
        }

        var storages = await node.Storages();
        var disks = file.Conf.Disks.Except(file.NotBackedUp).ToArray();
        var diskBytes = disks.Sum(disk => disk.SizeBytes ?? 0);
        var twiceTheLast = 2 * earlier.FirstOrDefault()?.Bytes;
        var size = Math.Min(diskBytes, twiceTheLast ?? long.MaxValue);
        var best = await StorageWithRoom(size, earlier);

        // vzdump can't mount the snapshot of a btrfs subvolume, and tries nothing else.
        var isSubvolume = disks.Any(disk =>
            GuestSnapshots.TypeOf(disk, storages) is "btrfs" && disk.Volume.EndsWith(".subvol", StringComparison.Ordinal));
        var mode = isSubvolume ? "suspend" : "snapshot";
        return
        [
            "vzdump", $"{guest.Vmid}", "--storage", best, "--mode", mode, "--compress", "zstd",
            "--remove", "0", "--prune-backups", "keep-all=1", "--notes-template", notes,
        ];
    }

    private static bool IsOurs(string? notes) =>
        notes is not null && notes.StartsWith(Mark, StringComparison.Ordinal)
            && JobId.TryParse(notes[Mark.Length..].Replace(UpgradeKeeping.Mark, "", StringComparison.Ordinal).TrimEnd(), null, out _);

    // A Backup Server compresses, and stores no chunk twice.
    private static long GrowthOf(StorageCfg storage, long size, List<Archive> earlier)
    {
        if (storage.Type is not "pbs")
        {
            return size;
        }

        var hasEarlier = earlier.Exists(archive => archive.Storage == storage.Name);
        return hasEarlier ? size / 10 : size / 2;
    }

    private async Task<List<Archive>> On(string storage, GuestType type)
    {
        var kind = type is GuestType.Lxc ? "lxc" : "qemu";
        var rows = await node.Ask($"storage/{storage}/content", "--content", "backup", "--vmid", $"{guest.Vmid}");
        return [.. Items(rows).Select(row => UsableArchive(row, kind)).OfType<Archive>()];
    }

    private static Archive? UsableArchive(JsonElement row, string kind)
    {
        string? state = null;
        if (Property(row, "verification") is { } verification)
        {
            state = Text(verification, "state");
        }

        if (Text(row, "volid") is not { Length: <= 400 } volume)
        {
            return null;
        }

        if (Number(row, "ctime") is not { } made || made < 0 || made >= uint.MaxValue)
        {
            return null;
        }

        if (state is "failed" || (Text(row, "subtype") ?? kind) != kind)
        {
            return null;
        }

        var point = new RestorePoint(volume, DateTimeOffset.FromUnixTimeSeconds(made));
        return new(point, Number(row, "size"), state, Text(row, "notes")) { Protected = IsSet(row, "protected") };
    }

    private async Task<string> StorageWithRoom(long size, List<Archive> earlier)
    {
        var freeBytes = new Dictionary<string, long>();
        var reasons = await EachStorage(async storage =>
        {
            var figures = await StorageRoom.IfTold(node, storage.Name);
            if (figures is null && storage.Type is "pbs")
            {
                // Its own administrator watches its room.
                freeBytes[storage.Name] = long.MaxValue;
                return;
            }

            var (free, total) = figures ?? throw new StepException($"storage {storage.Name} does not report its free space");
            var needed = GrowthOf(storage, size, earlier) + Math.Max(StorageRoom.Reserve, StorageRoom.ShortBelow(total));
            if (free < needed)
            {
                throw new StepException($"{storage.Name} has {StorageRoom.Size(free)} free and needs {StorageRoom.Size(needed)}");
            }

            freeBytes[storage.Name] = free;
        });
        if (freeBytes.Count > 0)
        {
            return freeBytes.MaxBy(storage => storage.Value).Key;
        }

        if (reasons is [])
        {
            var named = only is null ? string.Empty : $" named {only}";
            throw new StepException($"no storage{named} of this host takes backups");
        }

        throw new StepException($"no storage can take the backup: {string.Join(", ", reasons.Take(3))}");
    }

    private async Task<List<string>> EachStorage(Func<StorageCfg, Task> work)
    {
        var reasons = new List<string>();
        var storages = await node.Storages();
        var forBackups = storages.Where(storage => storage.Content.Contains("backup") && !storage.Disabled);
        var allowed = forBackups.Where(storage => only is null || storage.Name == only);
        foreach (var storage in allowed)
        {
            try
            {
                await work(storage);
            }
            catch (StepException failure)
            {
                reasons.Add(failure.Message);
            }
        }

        return reasons;
    }
}
