using System.Globalization;
using System.Text.RegularExpressions;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Backups;

/// <summary>Estimates the space that restoring a backup beside its guest takes.</summary>
internal sealed partial class RestoreSpace(PveGuest guest)
{
    // Small files, the journal and the inode tables take more space in a file system than in an archive.
    private const int Overhead = 2;
    private const int LongestLog = 1 << 20;

    private readonly PveNode node = guest.Node;

    /// <summary>
    /// Returns the free bytes that a storage needs. A container's volume on thin storage only takes what is written to it. In every other
    /// case, and when the content's size is unknown, the volumes count with their nominal size.
    /// </summary>
    public async Task<long> Estimate(Archive archive, string storage)
    {
        var file = await guest.Read();
        var needed = file.BackedUp.Sum(disk => disk.SizeBytes ?? 0);
        var storages = await node.Storages();
        var target = storages.FirstOrDefault(known => known.Name == storage);
        var isThin = target?.Type is "lvmthin" or "zfspool" or "btrfs" or "rbd" or "dir";
        if (file.Type is GuestType.Lxc && isThin && await ReadContentBytes(archive, storages) is > 0 and var content)
        {
            var hasLimit = file.BackedUp.All(disk => disk.SizeBytes > 0);
            needed = hasLimit ? Math.Min(needed, Overhead * content) : Overhead * content;
        }

        return needed + StorageRoom.Reserve;
    }

    /// <summary>Returns a backup's restore point with that estimate, so that the server can warn before a user confirms.</summary>
    public async Task<RestorePoint> Describe(Archive archive)
    {
        try
        {
            return (await guest.Read()).Storages is [var storage]
                ? archive.Point with { Needs = new(storage, await Estimate(archive, storage)) }
                : archive.Point;
        }
        catch (StepException)
        {
            return archive.Point; // the backup is good anyway, and the restore checks again
        }
    }

    // A Backup Server lists the uncompressed size. For a file, tar's total is in the log that vzdump leaves beside it.
    private async Task<long?> ReadContentBytes(Archive archive, IReadOnlyList<StorageCfg> storages)
    {
        var source = storages.FirstOrDefault(known => known.Name == archive.Storage);
        if (source?.Type is "pbs")
        {
            return archive.Bytes;
        }

        if (source?.Path is null || ArchiveName().Match(archive.Point.Name) is not { Success: true } name)
        {
            return null;
        }

        // A separate program, because a share that doesn't answer would block a read forever.
        var log = node.Host.At($"{source.Path}/dump/{name.Groups[1].Value}.log");
        var end = await node.Try(["tail", "-c", $"{LongestLog}", log], CommandLimits.Question);
        var total = TotalLine().Match(end.Output);
        return end.Problem is null && total.Success ? long.Parse(total.Groups[1].Value, CultureInfo.InvariantCulture) : null;
    }

    [GeneratedRegex(@":backup/(vzdump-lxc-[0-9_-]+)\.tar(\.[a-z]+)?\z")]
    private static partial Regex ArchiveName();

    [GeneratedRegex(@"INFO: Total bytes written: ([0-9]{1,16})\b")]
    private static partial Regex TotalLine();
}
