using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Snapshots;

/// <summary>Removes the snapshots or backups that the server names, if they are ours and not needed. May be repeated.</summary>
internal sealed class PointRemoval(PveGuest guest)
{
    /// <summary>Says why no snapshot of a guest is removed for its move; null when all of ours may go.</summary>
    public static string? AgainstMove(GuestSnapshots file, DateTimeOffset now)
    {
        if (file.IsRollingBack)
        {
            return "its rollback has not finished";
        }

        var ours = file.Ours();
        if (ours.Any(snapshot => snapshot.Kept))
        {
            return "it has been unhealthy since an update";
        }

        if (ours.Any(snapshot => UpgradeKeeping.Keeps(snapshot, now)))
        {
            return "one is the restore point for its release upgrade. You can remove that one on the guest's page";
        }

        return null;
    }

    /// <summary>The names of our snapshots in a guest's file, and what is against their removal for its move.</summary>
    public static (string[] Names, string? Obstacle) BeforeMove(GuestSnapshots file, DateTimeOffset now) =>
        ([.. file.Ours().Select(snapshot => snapshot.Name)], AgainstMove(file, now));

    /// <exception cref="StepException">One of them stays.</exception>
    public async Task Run(RemoveRestorePoints job)
    {
        if ((await guest.Read()).IsRollingBack)
        {
            throw new StepException("its rollback has not finished. Finish that first");
        }

        var byKind = job.Names.ToLookup(name => RestorePoint.UpdateOf(name) is not null);
        if (byKind[true].Any())
        {
            await RemoveSnapshots([.. byKind[true]], job.ForMove);
        }

        foreach (var volume in byKind[false])
        {
            await RemoveBackup(volume);
        }
    }

    // All are checked before the first goes: a guest can't move with one that stays.
    private async Task RemoveSnapshots(string[] names, bool isForMove)
    {
        await guest.Mend();
        var file = await guest.Read();
        if (isForMove && AgainstMove(file, guest.Node.Clock.GetUtcNow()) is { } obstacle)
        {
            throw new StepException($"the guest's snapshots stay: {obstacle}");
        }

        foreach (var name in names.Where(file.Lists))
        {
            if (Array.Find(file.Ours(), snapshot => snapshot.Name == name) is not { } ours)
            {
                throw new StepException($"the description of snapshot {name} was edited, so it is yours. Remove it in Proxmox VE");
            }

            if (!guest.MayRemove(file, ours))
            {
                throw new StepException(
                    $"snapshot {name} is the last good state of a guest that is unhealthy. Fix the guest, roll it back, or accept its state");
            }
        }

        await guest.Remove(snapshot => names.Contains(snapshot.Name));
        var afterwards = await guest.Read();
        if (Array.Find(names, afterwards.Lists) is { } left)
        {
            throw new StepException($"snapshot {left} is still there");
        }
    }

    private async Task RemoveBackup(string volume)
    {
        var storage = volume.Split(':')[0];
        if (await new GuestBackups(guest, storage).Storages() is [])
        {
            throw new StepException($"this host has no storage {PlainText.Of(storage, 100)} for backups");
        }

        var result = await new BackupRemoval(guest, volume).Run();
        if (result is BackupRemovalResult.NotOurs)
        {
            throw new StepException(
                $"backup {volume} is yours: NannyOrleans has not made it for this guest, or its notes or its protection were changed. "
                + "Remove it in Proxmox VE");
        }

        if (result is BackupRemovalResult.LeftToPruneJob)
        {
            throw new StepException(
                $"the Backup Server's token may not delete backups. {volume} is no longer protected, so a prune job there can remove it");
        }

        guest.Node.Backups.Forget(guest.Vmid, volume);
    }
}
