using System.Text.Json;

namespace NannyOrleans.Bench.Unattended.World;

/// <summary>What the owner has made and must find again: backups, a snapshot, and the rows of a job.</summary>
internal sealed class Belongings(Homelab homelab)
{
    private const int BackupsKept = 4;
    private const string Snapshot = "before-my-change";

    private readonly List<string> backups = [];

    public Task TakeSnapshot() => Command.Run(homelab.OnHost(Machine.Vault.Home, "pct", "snapshot", $"{Machine.Vault.Vmid}", Snapshot));

    /// <summary>Does what the owner's backup job does: a backup, and then its retention, which sees all unprotected backups.</summary>
    public async Task RunBackupJob()
    {
        var before = await ListBackups();
        await OnFilesHost("vzdump", $"{Machine.Files.Vmid}", "--storage", "backup-nas");
        var after = await ListBackups();
        backups.AddRange(after.Except(before).Select(backup => backup.Volume));
        backups.RemoveRange(0, Math.Max(0, backups.Count - BackupsKept));
        foreach (var old in after.Where(backup => !backup.IsProtected).OrderBy(backup => backup.Volume).SkipLast(BackupsKept))
        {
            await OnFilesHost("pvesm", "free", old.Volume);
        }
    }

    public Task BeginJob() => homelab.Run(Machine.Batch, "job", "begin");

    /// <summary>Lets the job end. Says what is wrong with its rows; null when it has written each once.</summary>
    public async Task<string?> EndJob() => (await homelab.Run(Machine.Batch, "job", "end")).Trim() is { Length: > 0 } wrong ? wrong : null;

    /// <summary>Names what is gone since the last look.</summary>
    public async Task<List<string>> FindLosses()
    {
        List<string> lost = [];
        var present = (await ListBackups()).Select(backup => backup.Volume).ToList();
        lost.AddRange(backups.Except(present).Select(volume => $"the backup {volume}"));
        backups.RemoveAll(volume => !present.Contains(volume));

        var vault = homelab.OnHost(homelab.HostOf(Machine.Vault), "pct", "listsnapshot", $"{Machine.Vault.Vmid}");
        if (!(await Command.Run(vault)).Contains(Snapshot, StringComparison.Ordinal))
        {
            lost.Add($"the snapshot {Snapshot}");
            await TakeSnapshot();
        }

        return lost;
    }

    private async Task<List<(string Volume, bool IsProtected)>> ListBackups()
    {
        var content = $"/nodes/{Machine.Files.Home}/storage/backup-nas/content";
        var listed = JsonElement.Parse(await OnFilesHost("pvesh", "get", content, "--output-format", "json"));
        var ofGuest = listed.EnumerateArray().Where(row => row.GetProperty("vmid").GetInt32() == Machine.Files.Vmid);
        return [.. ofGuest.Select(row => (row.GetProperty("volid").GetString()!, row.TryGetProperty("protected", out _)))];
    }

    private Task<string> OnFilesHost(params string[] words) => Command.Run(homelab.OnHost(Machine.Files.Home, words));
}
