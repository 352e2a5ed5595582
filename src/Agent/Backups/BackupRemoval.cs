using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Backups;

internal enum BackupRemovalResult
{
    Removed,

    /// <summary>The storage doesn't have it.</summary>
    AlreadyGone,

    /// <summary>The owner has made or edited it, or it is of an earlier guest with the same ID.</summary>
    NotOurs,

    /// <summary>The Backup Server's token may not delete, so the backup was only unprotected.</summary>
    LeftToPruneJob,
}

/// <summary>Removes a backup after proving that it is ours. May be repeated.</summary>
internal sealed class BackupRemoval(PveGuest guest, string volume)
{
    private readonly PveNode node = guest.Node;
    private readonly GuestBackups backups = new(guest);
    private readonly string storage = volume.Split(':')[0];

    private string ApiPath => $"/nodes/{node.Name}/storage/{storage}/content/{volume}";

    /// <exception cref="StepException">The backup stays. That raises an alert, unless its storage just doesn't answer.</exception>
    public async Task<BackupRemovalResult> Run()
    {
        var archive = await backups.Find(volume);
        BackupRemovalResult result;
        try
        {
            result = archive is null ? BackupRemovalResult.AlreadyGone : await Remove(archive);
        }
        catch (StepException failure)
        {
            var text = $"the old backup {volume} could not be removed: {failure.Message}";
            node.Notes.Write(new(guest.Vmid, ProtectionNote.Left, volume, text));
            throw new StepException(text);
        }

        if (result is BackupRemovalResult.NotOurs or BackupRemovalResult.LeftToPruneJob)
        {
            node.Backups.Forget(guest.Vmid, volume);
        }
        else if (node.Backups.Find(guest.Vmid, volume) is { } entry)
        {
            node.Backups.Change(entry, stored => stored with { IsRemoved = true });
        }

        node.Notes.Remove(guest.Vmid, ProtectionNote.Left, volume);
        node.Notes.Remove(guest.Vmid, ProtectionNote.Left, storage); // earlier agents wrote one note for the storage
        return result;
    }

    private async Task<BackupRemovalResult> Remove(Archive archive)
    {
        var wasInterrupted = node.Backups.Find(guest.Vmid, volume) is { IsBeingRemoved: true };
        if (!await IsOurs(archive with { Protected = archive.Protected || wasInterrupted }))
        {
            return BackupRemovalResult.NotOurs;
        }

        var entry = BackupRetention.CreateEntry(guest.Vmid, archive);
        node.Backups.Change(entry, stored => stored with { IsBeingRemoved = true });
        await SetProtected("0");
        var end = await node.Try(["pvesm", "free", volume], CommandLimits.Other);

        // pvesm exits with 0 for a backup that is still protected, so only the storage's list tells.
        if (await backups.Find(volume) is not { } left)
        {
            return BackupRemovalResult.Removed;
        }

        if (!left.Protected && await IsRefusedByBackupServer(end))
        {
            return BackupRemovalResult.LeftToPruneJob;
        }

        if (left.Protected || (await SetProtected("1")).Problem is null)
        {
            node.Backups.Change(entry, stored => stored with { IsBeingRemoved = false });
        }

        throw new StepException(end.Problem is { } problem ? PlainText.Of(problem, 400) : QuotedOutput.Of(end.Error));
    }

    private async Task<bool> IsOurs(Archive listed)
    {
        if (!BackupRetention.IsOurs(listed))
        {
            return false;
        }

        // A list has only the first line of the notes.
        var notes = LenientJson.Text(await node.Ask(ApiPath), "notes") ?? throw new StepException("its notes can't be read");
        return BackupRetention.IsOurs(listed with { Notes = notes }) && await backups.IsOfThisGuest(listed);
    }

    private async Task<bool> IsRefusedByBackupServer(ProgramEnd end)
    {
        string[] refusals = ["permission check failed", "missing permissions", "Datastore.Prune"];
        var output = $"{end.Output}\n{end.Error}";
        return refusals.Any(words => output.Contains(words, StringComparison.OrdinalIgnoreCase))
            && (await node.Storages()).Any(candidate => candidate.Name == storage && candidate.Type is "pbs");
    }

    private Task<ProgramEnd> SetProtected(string value) =>
        node.Try(["pvesh", "set", ApiPath, "--protected", value], CommandLimits.Question);
}
