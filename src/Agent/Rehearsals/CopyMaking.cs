using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>Makes the copy of one rehearsal: a snapshot of the running original, a clone of that, and the clone's isolation.</summary>
internal sealed class CopyMaking(PveGuest original, PatchGuest job, JobSteps steps, StorageRoom room, JobProgress progress)
{
    private const int MostNumbers = 3;
    private const string HaStep = "ha-pause";

    // Arguments: the container's file, and the snapshot's name. The new file replaces the old one at once, as in Proxmox VE.
    private const string DropOnBoot = """
        new=$1.tmp.$$
        sed "/^\[$2\]\$/,/^\[/{/^onboot:/d;}" "$1" >"$new" && mv "$new" "$1" && exit
        rm -f "$new"
        exit 1
        """;

    // A snapshot that is about to finish is better left alone.
    private static readonly TimeSpan SnapshotAfterCancel = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SmallestClone = TimeSpan.FromMinutes(30);

    // A clone is not begun with less time until a backup job. Most take a few minutes.
    private static readonly TimeSpan LeastTimeForClone = TimeSpan.FromMinutes(10);

    private readonly PveNode node = original.Node;
    private readonly OwnersBackups owners = new(original);

    /// <summary>Whether HA was asked to ignore the original.</summary>
    public bool HasPausedHa => steps.HasBegun(HaStep);

    /// <summary>The copy with the number that was chosen last; null while none was.</summary>
    public async Task<GuestCopy?> Chosen()
    {
        for (var attempt = MostNumbers; attempt > 0; attempt--)
        {
            if (steps.Has($"number-{attempt}"))
            {
                return await Choose(attempt);
            }
        }

        return null;
    }

    /// <summary>Gives a copy that is harmless and was never started.</summary>
    public async Task<GuestCopy> Run()
    {
        await steps.Once("snapshot-made", Snapshot);
        await steps.Once("clone-made", Clone);
        try
        {
            await ResumeHa();
        }
        catch (StepException)
        {
            // The cleanup tries again, and says so then.
        }

        var copy = (await Chosen())!;
        await steps.Once("isolated", async () =>
        {
            await copy.Isolate();
            return string.Empty;
        });
        return copy;
    }

    /// <summary>Gives the original back to HA, if it was taken from there.</summary>
    public async Task ResumeHa()
    {
        // The command of an earlier agent may not have set the state yet.
        await steps.Command(HaStep, _ => Task.FromResult<string[]?>(null));
        await new HaPause(original, job.Id).End();
    }

    private async Task<GuestCopy> Choose(int attempt)
    {
        var number = await steps.Once($"number-{attempt}", async () =>
        {
            var free = await new GuestNumbers(node).Highest((await original.Read()).Storages);
            return free.ToString();
        });
        return new(node, new(original.Vmid, Vmid.Parse(number, null), job.Id));
    }

    private async Task<string> Snapshot()
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping, progress.Cancelled);
        using var ending = new CancellationTokenSource(Timeout.InfiniteTimeSpan, node.Clock);
        await using var onCancel = progress.Cancelled.Register(() => ending.CancelAfter(SnapshotAfterCancel));
        if (!steps.HasBegun("snapshot"))
        {
            await UntilUnlocked(wanted.Token);
        }

        var copy = await Choose(1);
        string? problem;

        // A command that an earlier agent began has to be looked after, cancelled or not.
        await room.Snapshots.WaitAsync(steps.HasBegun("snapshot") ? node.Stopping : wanted.Token);
        try
        {
            problem = await steps.Command("snapshot", _ => SnapshotCommand(copy), CommandLimits.ContainerSnapshot, ending.Token);
        }
        finally
        {
            room.Snapshots.Release();
        }

        if (problem is null)
        {
            return string.Empty;
        }

        if (steps.WasEnded("snapshot") || await copy.MarkOfSnapshot() is not null)
        {
            await new GuestThaw(original).Run(copy.Mark.Snapshot, problem);
        }

        throw new StepException(problem);
    }

    private async Task UntilUnlocked(CancellationToken wanted)
    {
        var waiting = original with { Node = node with { Stopping = wanted } };
        var until = node.Clock.GetUtcNow().AddSeconds(job.WaitSeconds);
        if (await owners.Obstacle(LeastTimeForClone) is not null)
        {
            progress.WaitsFor("the backup job of its container");
            await waiting.Node.Until(async () => await owners.Obstacle(LeastTimeForClone) is null, until - node.Clock.GetUtcNow());
            await ThrowIfBackupIsNear(LeastTimeForClone);
            progress.Running();
        }

        if (await new GuestLock(waiting).Wait(until) is { } held)
        {
            throw new StepException($"the container is locked ({held})");
        }
    }

    private async Task ThrowIfBackupIsNear(TimeSpan lockTime)
    {
        if (await owners.Obstacle(lockTime) is { } reason)
        {
            throw new StepException($"{reason}. The copying would make the container's backup fail. Try again after that backup. "
                + "If the job runs every few minutes, disable it for the rehearsal");
        }
    }

    private async Task<string[]?> SnapshotCommand(GuestCopy copy)
    {
        var file = await original.Read();
        if (file.Lists(copy.Mark.Snapshot))
        {
            throw new StepException("the snapshot was interrupted");
        }

        var storages = await node.Storages();
        var figures = new List<StorageSeen>();
        foreach (var storage in file.Storages)
        {
            var (free, total) = await StorageRoom.Of(node, storage);
            figures.Add(new(storage, string.Empty, [], Shared: false, "available", total - free, total, null));
        }

        var text = await copy.FileOf(original.Vmid) ?? string.Empty;
        var obstacle = CopyRules.WhyNot(text, storages, figures, AvailableMemory()) ?? await CopyHazards.Find(original, job.PauseHa);
        if (obstacle is not null)
        {
            throw new NoCopyException(obstacle);
        }

        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping, progress.Cancelled);
        await room.UntilEnough(node, file.Storages, new(file.Type, file.Conf, storages), progress.WaitsFor, wanted.Token);
        progress.Cancelled.ThrowIfCancellationRequested();
        room.SetAside(job.Id, file.Storages);
        return await original.Command("snapshot", copy.Mark.Snapshot, "--description", copy.Mark.Description);
    }

    private long AvailableMemory() =>
        Metrics.HostMemory.Available(node.Host) ?? throw new StepException("the host does not say how much memory is available");

    // A number that was free is not reserved.
    private async Task<string> Clone()
    {
        var bytes = (await original.Read()).Conf.Disks.Sum(disk => disk.SizeBytes ?? 0);
        for (var attempt = 1; ; attempt++)
        {
            var copy = await Choose(attempt);
            var step = attempt is 1 ? "clone" : $"clone-{attempt}";
            var limit = CommandLimits.WithCopying(SmallestClone, bytes);

            // The original is locked for all of the clone, so that ends before its next backup. A begun one has its limit in the journal.
            var backup = steps.HasBegun(step) ? null : await owners.NextRun();
            var untilBackup = backup?.At - OwnersBackups.Margin - node.Clock.GetUtcNow();
            var endsForBackup = untilBackup < limit;
            limit = endsForBackup ? untilBackup!.Value : limit;
            var problem = await steps.Command(step, wasCutOff => CloneCommand(copy, wasCutOff), limit, progress.Cancelled);
            if (problem is null)
            {
                return string.Empty;
            }

            if (endsForBackup && steps.WasEnded(step))
            {
                throw new StepException($"{problem}: {backup!.Text}. Try again after that backup");
            }

            if (attempt is MostNumbers || !problem.Contains($" {copy.Mark.Copy} already exists", StringComparison.Ordinal))
            {
                throw new StepException(problem);
            }

            File.Delete(copy.Proof);
        }
    }

    private async Task<string[]?> CloneCommand(GuestCopy copy, bool wasCutOff)
    {
        if (wasCutOff)
        {
            throw new StepException("the copying was interrupted");
        }

        progress.Cancelled.ThrowIfCancellationRequested();
        var mark = copy.Mark;
        var ofSnapshot = await copy.MarkOfSnapshot() ?? throw new StepException("the new snapshot is missing");
        if (ofSnapshot != mark)
        {
            var path = $"/nodes/{node.Name}/lxc/{mark.Original}/snapshot/{mark.Snapshot}/config";
            await node.Run("pvesh", "set", path, "--description", mark.Description);
        }

        await KeepFromStartingWithHost(copy);
        await ThrowIfBackupIsNear(OwnersBackups.Margin);
        var isLinked = CopyRules.IsLinked((await original.Read()).Conf, await node.Storages());
        if (!isLinked)
        {
            await KeepFromHa();
            progress.Cancelled.ThrowIfCancellationRequested();
        }

        DurableFile.Write(copy.Proof, []);
        string[] options = ["--snapname", mark.Snapshot, "--full", isLinked ? "0" : "1", "--description", mark.Description];
        return await original.Command("clone", [$"{mark.Copy}", .. options]);
    }

    // As late as possible: HA removes the lock of a snapshot by itself. Its manager reads the state before each act.
    private async Task KeepFromHa()
    {
        if (job.PauseHa && await steps.Command(HaStep, _ => new HaPause(original, job.Id).Prepare()) is { } problem)
        {
            throw new StepException($"HA cannot be paused: {problem}");
        }

        if ((await original.Placement()).HaAsked is not (null or "ignored"))
        {
            throw new StepException("the container's state in HA was changed during the rehearsal. Try again");
        }
    }

    // A clone has the settings of its snapshot, and pct clone takes no others. With onboot, a power cut before the isolation would start
    // a twin of the original on its network. No command changes a snapshot's settings, so the line goes under Proxmox VE's own lock.
    private async Task KeepFromStartingWithHost(GuestCopy copy)
    {
        if (!await SnapshotHasOnBoot(copy))
        {
            return;
        }

        var turn = node.Host.At($"/run/lock/lxc/pve-config-{original.Vmid}.lock");
        var file = node.Host.At($"/etc/pve/nodes/{node.Name}/lxc/{original.Vmid}.conf");
        await node.Run("flock", "-w", "30", turn, "sh", "-c", DropOnBoot, "drop-onboot", file, copy.Mark.Snapshot);
        if (await SnapshotHasOnBoot(copy))
        {
            throw new StepException("the copy would start with its host");
        }
    }

    private async Task<bool> SnapshotHasOnBoot(GuestCopy copy)
    {
        var sections = CopyMark.Sections(await copy.FileOf(original.Vmid) ?? string.Empty);
        var lines = Array.Find(sections, section => section.FirstOrDefault() == $"{copy.Mark.Snapshot}]") ?? [];
        return GuestConf.Parse(GuestType.Lxc, string.Join('\n', lines)).OnBoot;
    }
}

/// <summary>No copy can be made, for a reason that has a cure.</summary>
internal sealed class NoCopyException(Obstacle obstacle) : Exception(obstacle.Message)
{
    public Obstacle Obstacle => obstacle;
}
