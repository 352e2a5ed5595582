using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Protections;

/// <summary>Makes the snapshot or backup before one update, and removes the snapshots that are not needed after it.</summary>
internal sealed class GuestSaving(PveGuest guest, JobId update, ProtectionOrder order, JobSteps steps, StorageRoom room)
{
    private readonly PveNode node = guest.Node;
    private readonly Protection policy = order.Policy;
    private readonly string name = RestorePoint.NameFor(update);

    public async Task<Evidence> Save(JobProgress progress)
    {
        var made = new Evidence();
        if (policy.Method is ProtectionMethod.Snapshot or ProtectionMethod.SnapshotOrBackup)
        {
            made = await steps.Once("snapshot", () => InTurn(room.Snapshots, Snapshot, progress));
        }

        if (made.Snapshot is null && policy.Method is ProtectionMethod.Backup or ProtectionMethod.SnapshotOrBackup)
        {
            var backup = await steps.Once("backup", () =>
            {
                progress.WaitsFor("its backup");
                return InTurn(room.Backups, Backup, progress);
            });
            made = backup with
            {
                Unprotected = backup.Unprotected is { } reason ? $"{made.Unprotected}; {reason}".TrimStart(';', ' ') : null,
                NoRollback = backup.Backup is null ? null : "only a person restores a backup",
            };
        }

        return made;
    }

    /// <summary>After an update that changed nothing, removes its own snapshot; after a good one, the earlier ones.</summary>
    public Task Prune(bool changed) => guest.Remove(one => one.Name == name ? !changed || policy.KeepDays is 0 : changed);

    private async Task<Evidence> InTurn(SemaphoreSlim turn, Func<CancellationToken, Task<Evidence>> work, JobProgress progress)
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping, progress.Cancelled);
        try
        {
            // A command that an earlier agent began has to be looked after, cancelled or not.
            await turn.WaitAsync(steps.IsResumed ? node.Stopping : wanted.Token);
            try
            {
                return await work(progress.Cancelled);
            }
            finally
            {
                turn.Release();
            }
        }
        catch (Exception e) when (e is StepException or OperationCanceledException && !node.Stopping.IsCancellationRequested)
        {
            return new() { Unprotected = e.Message };
        }
    }

    private async Task<Evidence> Snapshot(CancellationToken cancelled)
    {
        var problem = await steps.Command("snapshot", _ => SnapshotCommand(cancelled), CancellationToken.None);
        await guest.Mend();
        var file = await guest.Read();
        var made = Array.Find(file.Ours(), one => one.Name == name) ?? throw new StepException(problem ?? "the new snapshot is missing");
        room.SetAside(update, file.Storages);
        return new()
        {
            Snapshot = made,
            NoRollback = policy.Rollback switch
            {
                RollbackRule.Never => "its protection says never",
                not RollbackRule.WithData when file.DataVolumes is [var first, ..] => $"the data on {first} would go back too",
                _ => null,
            },
        };
    }

    private async Task<string[]?> SnapshotCommand(CancellationToken cancelled)
    {
        await guest.Mend();
        var file = await guest.Read();
        if (file.Ours().Any(one => one.Name == name))
        {
            return null;
        }

        var isVm = file.Type is GuestType.Qemu;
        if (!LenientJson.IsSet(await node.Ask($"{(isVm ? "qemu" : "lxc")}/{guest.Vmid}/feature", "--feature", "snapshot"), "hasFeature"))
        {
            throw new StepException(GuestSnapshots.Obstacle(file.Conf, await node.Storages()) ?? "one of its storages has no snapshots");
        }

        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping, cancelled);
        var withMemory = isVm && policy.Memory is true;
        await room.UntilEnough(node, file.Storages, withMemory ? 2 * file.Conf.MemoryBytes ?? 0 : 0, wanted.Token);

        // Also with keep_days 0 a person has a day to roll a failed update back.
        var description = GuestSnapshots.Description(node.Clock.GetUtcNow().AddDays(Math.Max(1, policy.KeepDays ?? 3)), order.Owner);
        string[] memory = withMemory ? ["--vmstate", "1"] : [];
        return await guest.Command("snapshot", [name, "--description", description, .. memory]);
    }

    // vzdump exits with 0 for a guest that has left the node: only the storage's list says that there is a backup.
    private async Task<Evidence> Backup(CancellationToken cancelled)
    {
        var (backups, notes, now) =
            (new GuestBackups(guest, policy.Storage), $"NannyOrleans: before update {update}", node.Clock.GetUtcNow());
        var problem = await steps.Command(
            "backup",
            async wasCutOff =>
            {
                await (wasCutOff ? guest.Unlock("backup", "snapshot", "snapshot-delete") : Task.CompletedTask);
                cancelled.ThrowIfCancellationRequested();
                var known = await backups.List();
                return known.Exists(Serves) ? null : await backups.Command(notes, known.FirstOrDefault());
            },
            cancelled);
        var made = problem is null ? (await backups.List()).Find(Serves) : null;
        return new() { Backup = made?.Point ?? throw new StepException(problem ?? "the new backup is missing on its storage") };

        bool Serves(Archive one) => one.Notes == notes
            || (one.Verification is "ok" && one.Point.At <= now && one.Point.At > now.AddHours(-(policy.BackupHours ?? 24)));
    }
}
