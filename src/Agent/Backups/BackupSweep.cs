using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Backups;

/// <summary>The part of the <c>SnapshotSweep</c> that finds backups to remove, and alerts about backups to end.</summary>
internal sealed class BackupSweep(PveNode node)
{
    // A storage that is switched off, or refuses a removal, is not asked in every round.
    private static readonly TimeSpan RetryAfter = TimeSpan.FromHours(1);

    private readonly Dictionary<string, DateTimeOffset> askedAt = [];

    /// <summary>Adds the backups that earlier agents have made on a storage to the ledger, once.</summary>
    public async Task Import(string storage)
    {
        // A new host has no backups of ours, and its first discovery should not wait for these commands.
        if (node.Backups.HasImported(storage) || new JobJournal(node.Host, node.Clock).All().Count == 0 || !TakeTurn(storage))
        {
            return;
        }

        foreach (var (vmid, archive) in (await GuestBackups.ListAll(node, storage)).Where(found => BackupRetention.IsOurs(found.Archive)))
        {
            node.Backups.Change(BackupRetention.CreateEntry(vmid, archive), stored => stored);
        }

        node.Backups.MarkImported(storage);
    }

    /// <summary>Lists the backups that have expired or were half removed, and the oldest spare one on each full storage.</summary>
    public async Task<List<TrackedBackup>> ListDue(IReadOnlyList<StorageCfg> storages, IEnumerable<string> full)
    {
        var now = node.Clock.GetUtcNow();
        var due = new List<TrackedBackup>();
        foreach (var ofGuest in node.Backups.List().GroupBy(backup => backup.Vmid))
        {
            // The backups of a deleted guest may be all that is left of it.
            if ((await new PveGuest(node, ofGuest.Key).Placement()).On is not { } current)
            {
                continue;
            }

            foreach (var backup in ofGuest)
            {
                if (storages.FirstOrDefault(storage => storage.Name == backup.Storage) is not { TakesBackups: true } storage)
                {
                    continue;
                }

                var isAway = current != node.Name && new StorageServers(node.Host).IsLocal(storage);
                DateTimeOffset? awaySince = isAway ? backup.AwaySince ?? now : null;
                if (awaySince != backup.AwaySince)
                {
                    node.Backups.Change(backup, stored => stored with { AwaySince = awaySince });
                }
                else if ((backup.IsBeingRemoved || BackupRetention.HasExpired(backup, now)) && TakeTurn(backup.Point.Name))
                {
                    due.Add(backup);
                }
            }
        }

        foreach (var storage in storages.Where(storage => full.Contains(storage.Name)))
        {
            if ((await new BackupRetention(node).ListSpare(storage)).Find(backup => TakeTurn(backup.Point.Name)) is { } oldest)
            {
                due.Add(oldest);
            }
        }

        return due;
    }

    /// <summary>Removes a backup, unless an update has changed its entry since it was found to be due.</summary>
    public async Task Remove(TrackedBackup backup)
    {
        if (node.Backups.Find(backup.Vmid, backup.Point.Name) != backup)
        {
            return;
        }

        if (backup.IsBeingRemoved || BackupRetention.HasExpired(backup, node.Clock.GetUtcNow()))
        {
            await new BackupRemoval(new(node, backup.Vmid), backup.Point.Name).Run();
        }
        else
        {
            await new BackupRetention(node).RemoveForSpace(backup);
        }
    }

    /// <summary>True when a note is about a backup that its storage no longer has.</summary>
    public async Task<bool> IsGone(ProtectionNote note)
    {
        if (!note.About.Contains(':', StringComparison.Ordinal) || !TakeTurn($"{note.Kind} {note.About}"))
        {
            return false;
        }

        return await new GuestBackups(new(node, note.Vmid)).Find(note.About) is null;
    }

    private bool TakeTurn(string subject)
    {
        var now = node.Clock.GetUtcNow();
        if (askedAt.TryGetValue(subject, out var last) && (now - last).Duration() < RetryAfter)
        {
            return false;
        }

        askedAt[subject] = now;
        return true;
    }
}
