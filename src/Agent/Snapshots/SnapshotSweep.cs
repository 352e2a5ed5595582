using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Snapshots;

/// <summary>
/// Removes our snapshots and backups when they expire or their storage runs short, and ends resolved alerts, with or without a server.
/// </summary>
internal sealed partial class SnapshotSweep(PveNode node, JobRuntime jobs, ILogger logger)
{
    // Long enough for its alert to be sent.
    private static readonly TimeSpan FrozenNoteAtLeast = TimeSpan.FromMinutes(15);

    // Where the storage can't be asked whether a person has cleaned up.
    private static readonly TimeSpan LeftNoteLasts = TimeSpan.FromDays(14);

    // By then the guest usually has several newer backups.
    private static readonly TimeSpan BadBackupNoteLasts = TimeSpan.FromDays(7);

    private readonly BackupSweep backups = new(node);
    private readonly BackupJobMembership membership = new(node);

    public async Task Run(TimeSpan interval)
    {
        while (!node.Stopping.IsCancellationRequested)
        {
            await Try(Sweep);
            await Task.Delay(interval, node.Clock, node.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>One round. From files alone: no command runs while nothing is due.</summary>
    public async Task Sweep()
    {
        foreach (var stored in node.Notes.All())
        {
            await Try(() => Review(stored));
        }

        var files = await node.Read(() => PveFiles.Read(node.Host, node.Name));
        var figures = Storages.Read(files, node.Name, new(node.Host), []) ?? [];
        var full = figures.Where(StorageRoom.IsShort).Select(storage => storage.Name);
        var storages = StorageCfg.Parse(files.Storage ?? string.Empty, node.Name);
        foreach (var listed in GuestList.Of(files, node.Name, GuestList.Places(files, []), []) ?? [])
        {
            var guest = new PveGuest(node, listed.Vmid);
            var file = new GuestSnapshots(listed.Type, listed.Text ?? string.Empty);
            if (file.Ours() is not [] || file.HalfDone is not null)
            {
                await Try(() => SweepGuest(guest, file, storages, isShort: file.Storages.Intersect(full).Any()));
            }

            if (SpareTags.Kept(file.Conf.Tags) is { } restored)
            {
                await jobs.WhenIdle(guest.Vmid, () => Try(() => CheckBackupJobs(guest, restored)));
            }
        }

        foreach (var storage in storages.Where(storage => storage.TakesBackups))
        {
            await Try(() => backups.Import(storage.Name));
        }

        foreach (var backup in await backups.ListDue(storages, full))
        {
            await jobs.WhenIdle(backup.Vmid, () => Try(() => RemoveBackup(backup)));
        }
    }

    private async Task RemoveBackup(TrackedBackup backup)
    {
        await backups.Remove(backup);
        if (node.Backups.Find(backup.Vmid, backup.Point.Name) is { IsRemoved: true })
        {
            LogBackupRemoved(backup.Vmid, backup.Point.Name);
        }
    }

    // Also finds the restores of earlier agents, and those during which the jobs could not be read.
    private async Task CheckBackupJobs(PveGuest spare, Vmid restored)
    {
        var placement = await new PveGuest(node, restored).Placement();
        var isReplaced = placement.On is not null && SpareTags.Kept(placement.Conf?.Tags) is null;
        if (isReplaced && (await spare.Process()).Status is not GuestStatus.Running)
        {
            await membership.RaiseAlerts(spare.Vmid, restored);
        }
        else if (isReplaced && placement.Conf is not null && await new PveGuest(node, restored).IsStopped())
        {
            membership.EndAlerts(restored); // the owner has gone back to the old guest
        }
    }

    private async Task SweepGuest(PveGuest guest, GuestSnapshots file, IReadOnlyList<StorageCfg> storages, bool isShort)
    {
        var now = node.Clock.GetUtcNow();
        bool IsUnwanted(RestorePoint point) => point.Until < now || node.Notes.Has(guest.Vmid, ProtectionNotes.ToRemove, point.Name);
        var due = Array.FindAll(file.Ours(), point => (IsUnwanted(point) || isShort) && guest.MayRemove(file, point));

        // The sweep knows no windows and freezes. A removal that stops a VM is left to its next update, which does; only a storage that
        // fills up is worse.
        var pauses = new SnapshotCost(file.Type, file.Conf, storages).PausingDisks is not [];
        if (due is not [] && pauses && !isShort && !await guest.IsStopped())
        {
            due = [];
        }

        if (file.HalfDone is not null || (due is not [] && file.Conf is { Lock: null, Template: false }))
        {
            await jobs.WhenIdle(guest.Vmid, () => Try(() => Remove(guest, due)));
        }
    }

    private async Task Review(StoredNote stored)
    {
        var note = stored.Note;
        var guest = new PveGuest(node, note.Vmid);
        var age = node.Clock.GetUtcNow() - stored.At;
        bool isOver;
        if (note.Kind is ProtectionNote.Left)
        {
            isOver = await IsGoneFromZfs(stored.ZfsSnapshots) ?? (age > LeftNoteLasts || await backups.IsGone(note));
        }
        else if (note.Kind is ProtectionNote.BadUpdateSaved)
        {
            isOver = age > BadBackupNoteLasts || await backups.IsGone(note);
        }
        else if (note.Kind is ProtectionNote.MissingFromJob)
        {
            isOver = await membership.IsResolved(note);
        }
        else if ((await guest.Placement()).Conf is not { } conf)
        {
            // The guest has left, or its file can't be read just now.
            isOver = age > TimeSpan.FromDays(1);
        }
        else if (note.Kind is ProtectionNotes.ToRemove)
        {
            isOver = (await guest.Read()).Ours().All(point => point.Name != note.About);
        }
        else if (note.Kind is ProtectionNote.Frozen)
        {
            isOver = age > FrozenNoteAtLeast && await new GuestThaw(guest).IsThawed();
        }
        else
        {
            if (conf.Lock is null)
            {
                await jobs.WhenIdle(note.Vmid, () => Try(() => KeepIfWanted(guest, note.About)));
            }

            return;
        }

        if (isOver)
        {
            node.Notes.Remove(note.Vmid, note.Kind, note.About);
        }
    }

    private async Task KeepIfWanted(PveGuest guest, string snapshot)
    {
        if (node.Notes.Has(guest.Vmid, ProtectionNotes.ToKeep, snapshot))
        {
            await guest.Keep(snapshot);
        }
    }

    // Null when ZFS does not tell.
    private async Task<bool?> IsGoneFromZfs(string[] snapshots)
    {
        if (snapshots is [])
        {
            return null;
        }

        var end = await node.Try(["zfs", "list", "-H", "-t", "snapshot", "-o", "name", .. snapshots], CommandLimits.Question);
        if (!string.IsNullOrWhiteSpace(end.Output))
        {
            return false;
        }

        return end.Error.Contains("does not exist", StringComparison.Ordinal) ? true : null;
    }

    // The lock of a removal that a power cut ended keeps the guest from starting with its host.
    private async Task Remove(PveGuest guest, RestorePoint[] due)
    {
        var running = Path.Combine(node.Host.State, $"ran-before-removal-{guest.Vmid}");
        if (await guest.Mend() && File.Exists(running))
        {
            await guest.Start();
        }

        File.Delete(running);
        if (!await guest.IsStopped())
        {
            DurableFile.Write(running, []);
        }

        await guest.Remove(due.Contains);
        File.Delete(running);
        LogRemoved(guest.Vmid);
    }

    private async Task Try(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException) when (node.Stopping.IsCancellationRequested)
        {
            // The next agent goes on.
        }
        catch (Exception e) when (e is StepException or IOException or UnauthorizedAccessException)
        {
            LogNotRemoved(e.Message);
        }
    }

    [LoggerMessage(2041, LogLevel.Information, "Guest {Vmid}: its due snapshots are removed", EventName = "SnapshotsRemoved")]
    private partial void LogRemoved(Vmid vmid);

    [LoggerMessage(2045, LogLevel.Information, "Guest {Vmid}: removed backup {Volume}", EventName = "BackupRemoved")]
    private partial void LogBackupRemoved(Vmid vmid, string volume);

    [LoggerMessage(2042, LogLevel.Warning, "The cleanup of restore points failed, retrying: {Reason}", EventName = "SnapshotsNotRemoved")]
    private partial void LogNotRemoved(string reason);
}
