using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Metrics;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Backups;

/// <summary>
/// Keeps a backup from filling the host. Where a running container has no snapshots, vzdump first copies all its files to a temporary
/// directory, which is often on the root file system (<c>exec_backup_task</c> of PVE::VZDump).
/// </summary>
internal sealed class BackupTempRoom(PveGuest guest)
{
    private const string UsualDirectory = "/var/tmp";

    private readonly PveNode node = guest.Node;

    /// <summary>Throws when the copy does not fit.</summary>
    /// <param name="disks">The volumes that are backed up.</param>
    /// <param name="storage">Where the backup goes.</param>
    /// <param name="tmpdir">The directory that the owner has chosen; null for none.</param>
    /// <param name="archiveBytes">The room that the backup itself may take.</param>
    public async Task Check(GuestDisk[] disks, StorageCfg storage, string? tmpdir, long archiveBytes)
    {
        var process = await guest.Process();
        if (process.Status is GuestStatus.Stopped)
        {
            return;
        }

        var ofStorage = storage.Path is null ? null : await FileSystemOf(storage.Path);
        var isOnStorage = ofStorage?.Type is "ext3" or "ext4" or "nfs" or "nfs4" or "reiserfs" or "xfs";
        var directory = tmpdir ?? (isOnStorage ? storage.Path! : UsualDirectory);
        var temporary = await FileSystemOf(directory)
            ?? throw new StepException($"the backup needs a copy of the container in {directory}, whose free space is not known");
        var needed = await UsedBytes(disks, process) + Math.Max(StorageRoom.Growth, StorageRoom.ShortBelow(temporary.Total));
        if (temporary.Space == ofStorage?.Space)
        {
            needed += archiveBytes;
            if (temporary.Free < needed && await new BackupRetention(node).MakeRoom(storage, needed - temporary.Free))
            {
                return;
            }
        }

        if (temporary.Free < needed)
        {
            throw new StepException(
                $"the backup needs a copy of the container in {directory}, which has {StorageRoom.Size(temporary.Free)} free and needs "
                + $"{StorageRoom.Size(needed)}. Set tmpdir in /etc/vzdump.conf to a directory with more room");
        }
    }

    // A volume without a file system of its own shows that of its storage, so its size is the upper end.
    private async Task<long> UsedBytes(GuestDisk[] disks, GuestProcess process)
    {
        string[] paths = process.First is { } init ? [.. disks.Select(disk => $"/proc/{init.Pid}/root{disk.Path}")] : [];
        var usages = await new DiskSpace(TimeSpan.FromSeconds(10)).Measure(paths, [], node.Stopping);
        long sum = 0;
        foreach (var (index, disk) in disks.Index())
        {
            long?[] bounds = [usages.ElementAtOrDefault(index)?.UsedBytes, disk.SizeBytes > 0 ? disk.SizeBytes : null];
            sum += bounds.Min() ?? throw new StepException($"the size of {disk.Key} is not known, and the backup needs room for a copy");
        }

        return sum;
    }

    private async Task<FileSystem?> FileSystemOf(string directory)
    {
        var end = await node.Try(["df", "-B1", "--output=fstype,size,avail,source", node.Host.At(directory)], CommandLimits.Question);
        var fields = end.Output.TrimEnd().Split('\n')[^1].Split(' ', 4, StringSplitOptions.RemoveEmptyEntries);
        if (end.Problem is not null || fields is not [var type, var size, var available, var source]
            || !long.TryParse(size, CultureInfo.InvariantCulture, out var total)
            || !long.TryParse(available, CultureInfo.InvariantCulture, out var free))
        {
            return null;
        }

        // All datasets of a pool share its room.
        return new(type, total, free, type is "zfs" ? source.Split('/')[0] : source);
    }

    private sealed record FileSystem(string Type, long Total, long Free, string Space);
}
