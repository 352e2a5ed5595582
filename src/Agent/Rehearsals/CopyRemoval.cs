using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>
/// Removes what a rehearsal has made: the copy, the original's lock and its snapshot, in this order. It asks only the guests' files, and
/// may be repeated. The snapshot goes last, since it is what shows that the lock is ours.
/// </summary>
internal sealed class CopyRemoval(GuestCopy copy)
{
    private static readonly TimeSpan TaskWait = TimeSpan.FromMinutes(3);

    private readonly PveNode node = copy.Node;
    private readonly CopyMark mark = copy.Mark;

    // Exists from the removal of our lock until the start that the lock has prevented.
    private string OwedStart => Path.Combine(node.Host.State, $"start-after-rehearsal-{mark.Original}");

    /// <summary>Destroys the copy. Does nothing to a container without its mark.</summary>
    /// <param name="isRetry">True when the journal says that we have begun to destroy it before.</param>
    public async Task Destroy(bool isRetry = false)
    {
        if (File.Exists(copy.Proof))
        {
            await DestroyIfOurs(isRetry);
            File.Delete(copy.Proof);
        }
        else if (await copy.Read() is not null)
        {
            throw new StepException($"container {mark.Copy} has the description of a copy, but this agent has not made it, so it stays");
        }
    }

    /// <summary>Removes the original's lock, and starts it if that lock has kept it from starting with its host.</summary>
    public async Task Unlock()
    {
        if (await copy.MarkOfSnapshot() is null)
        {
            return;
        }

        // A person who moves a volume has the lock disk, too.
        await UntilEnded(mark.Original, task => task.WorksOnGuests);
        if (await copy.MarkOfSnapshot() is not null && await OurLock() is { } held)
        {
            if ((await copy.Original.Read()).Conf.OnBoot && await copy.Original.IsStopped())
            {
                DurableFile.Write(OwedStart, []);
            }

            await copy.Original.Unlock(held);
        }

        if (File.Exists(OwedStart))
        {
            try
            {
                await copy.Original.Start();
            }
            finally
            {
                if (!node.Stopping.IsCancellationRequested)
                {
                    File.Delete(OwedStart);
                }
            }
        }
    }

    /// <summary>Removes the original's snapshot, whole or half done.</summary>
    public async Task RemoveSnapshot()
    {
        if (await copy.MarkOfSnapshot() is null)
        {
            return;
        }

        // Only the snapshot says on which storages a half-copied volume may be.
        if (await copy.Read() is { } text && GuestConf.Parse(GuestType.Lxc, text).Lock is "create")
        {
            throw new StepException($"the snapshot of guest {mark.Original} is kept until its half-made copy {mark.Copy} is removed");
        }

        var removal = new SnapshotRemoval(copy.Original, mark.Snapshot);
        if (await Unfinished() is [])
        {
            try
            {
                await removal.Run();
                return;
            }
            catch (StepException failure) when (!JobCode.IsLockRefusal(failure.Message))
            {
                // It may be half removed now.
            }
        }

        var unfinished = await Unfinished();
        if (unfinished.Exists(name => name != mark.Snapshot))
        {
            throw new StepException($"guest {mark.Original} has another snapshot that is half made or half removed");
        }

        await removal.Finish();
    }

    private async Task DestroyIfOurs(bool isRetry)
    {
        // The task of a clone goes by the number of its original. A removal outlives the agent that has begun it.
        await UntilEnded(mark.Original, task => task.Type is "vzclone");
        await UntilEnded(mark.Copy, task => task.Type is "vzdestroy");
        if (!await IsOurs(isRetry))
        {
            return;
        }

        if ((await copy.Guest.Read()).Conf.Lock is "create")
        {
            await FreeHalfCopiedVolumes();
        }

        await copy.Guest.Unlock("create", "destroyed", "backup", "snapshot", "snapshot-delete");
        if (await copy.Read() is { } text)
        {
            await PrepareDestruction(text);
        }
        else if (await copy.FileOf(mark.Copy) is not { } rest || !string.IsNullOrWhiteSpace(rest))
        {
            return; // a task that was at it has destroyed it, or has made a person's guest of it
        }

        // Not with --purge, which edits people's backup jobs. The firewall's file and the permissions go without it.
        await copy.Guest.Run("destroy");
    }

    private async Task UntilEnded(Vmid guest, Func<RunningTask, bool> counts)
    {
        if (!await node.Until(() => Task.FromResult(!TasksOf(guest).Any(counts)), TaskWait))
        {
            throw new StepException($"a task of Proxmox VE still works on guest {guest}");
        }
    }

    private IEnumerable<RunningTask> TasksOf(Vmid guest) => RunningTasks.On(node.Host).Where(task => task.Id == $"{guest}");

    // A file without a description has no volumes either. It is ours only while something else of ours names its number.
    private async Task<bool> IsOurs(bool isRetry)
    {
        if (await copy.FileOf(mark.Copy) is not { } text)
        {
            return false;
        }

        if (CopyMark.OfCopy(mark.Copy, text) == mark)
        {
            return true;
        }

        var isEmpty = string.IsNullOrWhiteSpace(text);
        if (isRetry && (isEmpty || CopyMark.IsOnlyLock(text, "destroyed")))
        {
            return true;
        }

        return (isEmpty || CopyMark.IsOnlyLock(text, "create")) && await copy.MarkOfSnapshot() == mark && await OurLock() is "disk";
    }

    // A clone names a volume in its file only when that is complete.
    private async Task FreeHalfCopiedVolumes()
    {
        if (await copy.Read() is not { } text || await copy.MarkOfSnapshot() != mark)
        {
            return;
        }

        var disks = (await copy.Original.Read()).DisksOf(mark.Snapshot);
        string[] storages = [.. disks.Select(GuestSnapshots.StorageOf).OfType<string>().Distinct()];
        var complete = GuestConf.Parse(GuestType.Lxc, text).Disks;
        foreach (var volume in await new GuestNumbers(node).Volumes(storages))
        {
            if (volume.Owner == mark.Copy && !complete.Any(disk => disk.Volume == volume.Id))
            {
                await node.Run("pvesm", "free", volume.Id);
            }
        }
    }

    // The original's hookscript would run at the stop of a copy that somebody has started before its isolation.
    private static string[] OptionsForDestruction(string text)
    {
        var present = CopyMark.Sections(text)[0];
        if (present.Any(line => line.StartsWith("hookscript:", StringComparison.Ordinal)))
        {
            return ["--protection", "0", "--delete", "hookscript"];
        }

        var isProtected = present.Any(line => line.StartsWith("protection:", StringComparison.Ordinal) && line is not "protection: 0");
        return isProtected ? ["--protection", "0"] : [];
    }

    // For a half-made copy without its rootfs, pct set writes the change and then fails.
    private async Task Set(string[] options)
    {
        try
        {
            await copy.Guest.Run("set", options);
        }
        catch (StepException)
        {
            if (await copy.Read() is not { } text || OptionsForDestruction(text) is not [])
            {
                throw;
            }
        }
    }

    private async Task PrepareDestruction(string text)
    {
        if (OptionsForDestruction(text) is [_, ..] options)
        {
            await Set(options);
        }

        try
        {
            if (!await copy.Guest.IsStopped())
            {
                await copy.Guest.Run("stop");
            }
        }
        catch (StepException)
        {
            // The command of an earlier agent may have stopped it first.
            if (!await copy.Guest.IsStopped())
            {
                throw;
            }
        }
    }

    // The lock of a snapshot is another's while another snapshot is half done.
    private async Task<string?> OurLock()
    {
        var held = (await copy.Original.Read()).Conf.Lock;
        var unfinished = await Unfinished();
        if (unfinished.Exists(name => name != mark.Snapshot))
        {
            return null;
        }

        return held is "disk" or "snapshot-delete" || (held is "snapshot" && unfinished is not []) ? held : null;
    }

    private async Task<List<string>> Unfinished()
    {
        var sections = CopyMark.Sections(await copy.FileOf(mark.Original) ?? string.Empty).Skip(1);
        var unfinished = sections.Where(lines => lines.Any(line => line.StartsWith("snapstate:", StringComparison.Ordinal)));
        return [.. unfinished.Select(lines => lines[0].TrimEnd(']'))];
    }
}
