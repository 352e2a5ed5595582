using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Snapshots;

/// <summary>Makes the snapshot or backup before one update, and removes the snapshots that are not needed after it.</summary>
internal sealed class GuestSaving(PveGuest guest, JobId update, ProtectionOrder order, JobSteps steps, StorageRoom room)
{
    // A snapshot that is about to finish is better left alone.
    private static readonly TimeSpan SnapshotAfterCancel = TimeSpan.FromSeconds(10);

    // A run that was paused for longer gets a new backup.
    private static readonly TimeSpan LongestRun = TimeSpan.FromDays(1);

    private readonly PveNode node = guest.Node;
    private readonly Protection policy = order.Policy;
    private readonly OwnersBackups owners = new(guest);
    private readonly BackupRetention retention = new(guest.Node);
    private string name = RestorePoint.NameFor(update);

    /// <summary>
    /// True to keep the snapshot until the next weekly run by default, because owners find an application's faults days later.
    /// </summary>
    public bool KeepsForWeek { get; set; }

    /// <summary>Runs right before the snapshot command, when the guest has its turn and nothing else is in the way.</summary>
    public Func<Task> BeforeSnapshot { get; set; } = () => Task.CompletedTask;

    /// <summary>Runs if there is no snapshot, before a backup is tried.</summary>
    public Func<Task> AfterFailedSnapshot { get; set; } = () => Task.CompletedTask;

    /// <summary>The saving before one project of this update.</summary>
    /// <param name="ofProject">Its protection.</param>
    /// <param name="journal">The journal of its turn.</param>
    /// <param name="namesake">The job after which its snapshot is named.</param>
    public GuestSaving Of(Protection ofProject, JobSteps journal, JobId namesake) =>
        new(guest, update, order with { Policy = ofProject }, journal, room)
        {
            name = RestorePoint.NameFor(namesake),
            KeepsForWeek = KeepsForWeek,
        };

    /// <summary>Lets the owner's backup job save the guest first, so that it can't save an update that then turns out bad.</summary>
    public Task WaitForBackupJob(DateTimeOffset? startBy, JobProgress progress) => owners.WaitForJob(startBy, progress);

    /// <summary>Waits again if we have made a backup, because a job that came due meanwhile starts the moment that ours ends.</summary>
    public async Task WaitForQueuedBackupJob(DateTimeOffset? startBy, JobProgress progress)
    {
        if (steps.HasBegun("backup"))
        {
            owners.OwnBackupEnded = steps.EndedAt("backup");
            await owners.WaitForJob(startBy, progress);
        }
    }

    public async Task<Evidence> Save(JobProgress progress)
    {
        var made = new Evidence();
        if (policy.Method is ProtectionMethod.Snapshot or ProtectionMethod.SnapshotOrBackup)
        {
            made = await steps.Once("snapshot", () => InTurn("snapshot", room.Snapshots, Snapshot, progress));
        }

        if (made.Snapshot is null)
        {
            await AfterFailedSnapshot();
        }

        // What has made the snapshot hang would do that to a backup too.
        var wantsBackup = policy.Method is ProtectionMethod.Backup or ProtectionMethod.SnapshotOrBackup;
        if (made.Snapshot is null && wantsBackup && !steps.WasEnded("snapshot"))
        {
            var backup = await steps.Once("backup", () => InTurn("backup", room.Backups, Backup, progress));
            string? unprotected = null;
            if (backup.Unprotected is { } reason)
            {
                unprotected = $"{made.Unprotected}; {reason}".TrimStart(';', ' ');
            }

            var noRollback = backup.Backup is null ? null : "a backup is only restored by hand";
            made = backup with { Unprotected = unprotected, NoRollback = noRollback };
        }

        return made with { RemovedBackups = await TakeRemovedBackups() ?? made.RemovedBackups };
    }

    /// <summary>
    /// After an update that changed nothing, removes its own snapshot and those past their end; after a good one,
    /// the earlier ones, but not the first of its run or batch.
    /// </summary>
    public async Task Prune(bool changed)
    {
        var snapshots = (await guest.Read()).Ours();
        var own = Array.Find(snapshots, snapshot => snapshot.Name == name);
        var firstOfBatch = BatchKeeping.FirstOf(order, snapshots);
        await guest.Remove(snapshot => IsUnwanted(snapshot, own, changed, firstOfBatch));
    }

    private bool IsUnwanted(RestorePoint snapshot, RestorePoint? own, bool changed, string? firstOfBatch)
    {
        if (snapshot.Name != name)
        {
            var now = node.Clock.GetUtcNow();
            var isStillWanted = order.IsNightly || snapshot.Name == firstOfBatch || UpgradeKeeping.Keeps(snapshot, now)
                || ApplicationKeeping.Keeps(snapshot, own, policy);
            return (changed && !isStillWanted) || snapshot.Until < now;
        }

        return !changed || policy.KeepDays is 0;
    }

    private async Task<Evidence> InTurn(string step, SemaphoreSlim turn, Func<JobProgress, Task<Evidence>> work, JobProgress progress)
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping, progress.Cancelled);
        try
        {
            // A command that an earlier agent began has to be looked after at once, cancelled or not.
            var hasTurn = await turn.WaitAsync(TimeSpan.Zero, node.Stopping);
            if (!hasTurn && !steps.HasBegun(step))
            {
                progress.WaitsFor($"the {step} of another guest on this host");
                await turn.WaitAsync(wanted.Token);
                hasTurn = true;
            }

            try
            {
                progress.WaitsFor($"its {step}");
                return await work(progress);
            }
            finally
            {
                if (hasTurn)
                {
                    turn.Release();
                }
            }
        }
        catch (Exception e) when (e is StepException or OperationCanceledException && !node.Stopping.IsCancellationRequested)
        {
            return new() { Unprotected = e.Message };
        }
    }

    private async Task<Evidence> Snapshot(JobProgress progress)
    {
        var before = await guest.Read();
        var withMemory = before.Type is GuestType.Qemu && policy.Memory is true;
        var cost = new SnapshotCost(before.Type, before.Conf, await node.Storages()) { WithMemory = withMemory };
        using var ending = new CancellationTokenSource(Timeout.InfiniteTimeSpan, node.Clock);
        await using var onCancel = progress.Cancelled.Register(() => ending.CancelAfter(SnapshotAfterCancel));
        var problem = await steps.Command("snapshot", _ => SnapshotCommand(cost, progress), cost.MakingLimit, ending.Token);
        if (problem is not null && (steps.WasEnded("snapshot") || (await guest.Read()).HalfDone == name))
        {
            await new GuestThaw(guest).Run(name, problem);
        }

        try
        {
            await guest.Mend();
        }
        catch (StepException failure) when (problem is not null)
        {
            throw new StepException($"{problem}; {failure.Message}");
        }

        var file = await guest.Read();
        var made = Array.Find(file.Ours(), point => point.Name == name);
        if (made is null)
        {
            throw new StepException(problem ?? "the new snapshot is missing");
        }

        if (cost.IsUncertain)
        {
            await RemoveIfTooLarge(file, cost);
        }

        if (!order.KeepsEarlier)
        {
            retention.StartExpiry(guest.Vmid, except: []);
        }

        room.SetAside(update, file.Storages);
        return new() { Snapshot = made, NoRollback = WhyNoRollback(file) };
    }

    private async Task RemoveIfTooLarge(GuestSnapshots file, SnapshotCost cost)
    {
        foreach (var storage in file.Storages)
        {
            var (free, total) = await StorageRoom.Of(node, storage);
            if (free < cost.NeededAfterwards(storage, total))
            {
                await guest.Remove(snapshot => snapshot.Name == name);
                var left = StorageRoom.Size(free);
                throw new StepException($"the snapshot left only {left} free on storage {storage}, and was removed again");
            }
        }
    }

    private string? WhyNoRollback(GuestSnapshots file)
    {
        if (policy.Rollback is RollbackRule.Never)
        {
            return order.HoldsServer ? "NannyOrleans or its database runs in it" : "automatic rollback is turned off in its protection";
        }

        if (policy.Rollback is not RollbackRule.WithData && file.DataVolumes is [var first, ..])
        {
            return $"the data on {first} would be rolled back too";
        }

        return null;
    }

    private async Task<string[]?> SnapshotCommand(SnapshotCost cost, JobProgress progress)
    {
        await guest.Mend();
        var file = await guest.Read();
        if (file.Ours().Any(point => point.Name == name))
        {
            return null;
        }

        if (GuestSnapshots.Danger(file.Conf) is { } danger)
        {
            throw new StepException(danger);
        }

        await ThrowIfSnapshotsAreUnsupported(file);
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping, progress.Cancelled);
        var sizes = await ZfsSize.Ask(new(node.Host), cost.ZfsVolumes, wanted.Token);
        await room.UntilEnough(node, file.Storages, cost with { ZfsSizes = sizes }, progress.WaitsFor, wanted.Token);
        await new GuestThaw(guest).UntilOthersHaveThawed(progress.WaitsFor, wanted.Token);
        await owners.LetJobBegin(progress.WaitsFor, wanted.Token);
        ThrowIfNotWanted(progress);
        await BeforeSnapshot();

        // Also with keep_days 0 a person has a day to roll a failed update back.
        var keepDays = Math.Max(1, policy.KeepDays ?? (KeepsForWeek ? ApplicationKeeping.Days : 3));
        var description = GuestSnapshots.Description(node.Clock.GetUtcNow().AddDays(keepDays), order.Owner);
        if (cost.WithMemory)
        {
            return await guest.Command("snapshot", name, "--description", description, "--vmstate", "1");
        }

        return await guest.Command("snapshot", name, "--description", description);
    }

    private async Task ThrowIfSnapshotsAreUnsupported(GuestSnapshots file)
    {
        var storages = await node.Storages();
        if (file.IsKnownToSupportSnapshots(storages))
        {
            return;
        }

        var kind = file.Type is GuestType.Qemu ? "qemu" : "lxc";
        var feature = await node.Ask($"{kind}/{guest.Vmid}/feature", "--feature", "snapshot");
        if (!LenientJson.IsSet(feature, "hasFeature"))
        {
            throw new StepException(GuestSnapshots.Obstacle(file.Conf, storages) ?? "one of its storages can't take snapshots");
        }
    }

    // After the wait for other guests the window may have closed.
    private void ThrowIfNotWanted(JobProgress progress)
    {
        progress.Cancelled.ThrowIfCancellationRequested();
        if (!steps.IsResumed)
        {
            steps.ThrowIfTooLate();
        }
    }

    // vzdump exits with 0 for a guest that has left the node: only the storage's list says that there is a backup.
    private async Task<Evidence> Backup(JobProgress progress)
    {
        var backups = new GuestBackups(guest, policy.Storage);
        var notes = BackupRetention.NotesFor(update) + (UpgradeKeeping.IsMarked(order.Owner) ? UpgradeKeeping.Mark : string.Empty);
        var now = node.Clock.GetUtcNow();
        var file = await guest.Read();
        var isHealthy = !order.KeepsEarlier && !file.IsRollingBack;
        var served = await ListServedStorages(backups);
        var diskBytes = file.BackedUp.Sum(disk => disk.SizeBytes ?? 0);
        var (limit, whyShort) = await owners.LimitOfBackup(CommandLimits.WithCopying(CommandLimits.Backup, diskBytes));
        if (await steps.Command("backup", Command, limit, progress.Cancelled) is { } problem)
        {
            // vzdump cleans up when it is asked to end. Its lock stays when it had to be killed.
            if (steps.WasEnded("backup") && (await guest.Read()).Conf.Lock is "backup" or "snapshot")
            {
                await new GuestThaw(guest).Run(name, problem, wasBackup: true);
                await guest.Unlock("backup", "snapshot");
            }

            throw new StepException(steps.WasEnded("backup") && whyShort is not null ? $"{problem}: {whyShort}" : problem);
        }

        var archives = await backups.WithDamaged();
        var made = await FindUsable(archives, served, now);
        if (made is null)
        {
            throw new StepException("the new backup is missing on its storage");
        }

        retention.Track(guest.Vmid, archives, isHealthy, made);
        if (isHealthy)
        {
            retention.StartExpiry(guest.Vmid, except: archives);
            await retention.RemoveSurplus(guest.Vmid, archives, policy.BackupsToKeep());
        }

        return new() { Backup = await new RestoreSpace(guest).Describe(made) };

        async Task<string[]?> Command(bool wasCutOff)
        {
            if (wasCutOff)
            {
                await guest.Unlock("backup", "snapshot", "snapshot-delete");
            }

            ThrowIfNotWanted(progress);
            var known = await backups.List();
            if (await FindUsable(known, served, now) is not null)
            {
                return null;
            }

            if (limit <= TimeSpan.Zero)
            {
                throw new StepException($"no backup is made now: {whyShort}");
            }

            retention.Track(guest.Vmid, known, isHealthy);
            return await new BackupCommand(guest, policy, owners, known) { Served = served }.WithNotes(notes);
        }
    }

    private async Task<List<string>> ListServedStorages(GuestBackups backups)
    {
        var servers = new StorageServers(node.Host);
        var served = new List<string>();
        foreach (var storage in await backups.Storages())
        {
            if (await servers.IsServedBy(storage, guest, order.Address))
            {
                served.Add(storage.Name);
            }
        }

        return served;
    }

    // The backup of this update or of its run, else a recent one that has passed verification.
    private async Task<Archive?> FindUsable(List<Archive> archives, List<string> served, DateTimeOffset now)
    {
        var usable = archives.FindAll(archive => !archive.IsDamaged && !served.Contains(archive.Storage));
        if (usable.Find(archive => IsBefore(archive, update) || IsOfRun(archive)) is { } ours)
        {
            return ours;
        }

        var oldest = now.AddHours(-(policy.BackupHours ?? 24));
        var verified = usable.Find(archive => archive.Verification is "ok" && archive.Point.At <= now && archive.Point.At > oldest);
        try
        {
            return verified is not null && await new GuestBackups(guest).IsOfThisGuest(verified) ? verified : null;
        }
        catch (StepException)
        {
            return null;
        }

        bool IsOfRun(Archive archive) =>
            now - archive.Point.At < LongestRun && (order.SameBatch ?? []).Any(earlier => IsBefore(archive, earlier));

        // An agent of an earlier release may have begun it, with other notes.
        static bool IsBefore(Archive archive, JobId id) => archive.Notes?.Contains($"before update {id}", StringComparison.Ordinal) is true;
    }

    // Includes those that the sweep has removed since the last update, so that the server stops offering them.
    private async Task<string[]?> TakeRemovedBackups()
    {
        const string Step = "removed-backups";
        var removed = node.Backups.ListRemoved(guest.Vmid);
        if (removed is [] && !steps.Has(Step))
        {
            return null;
        }

        var reported = (await steps.Once(Step, string.Join('\n', removed.Take(Evidence.MaxRemovedBackups)))).Split('\n');
        foreach (var volume in reported)
        {
            node.Backups.Forget(guest.Vmid, volume);
        }

        return reported;
    }
}
