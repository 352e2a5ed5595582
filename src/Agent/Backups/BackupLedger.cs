using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Backups;

/// <summary>One of our backups. Its restore point is kept and expires like that of a snapshot.</summary>
internal sealed record TrackedBackup(Vmid Vmid, RestorePoint Point, long? Bytes)
{
    /// <summary>True once the guest, while healthy, has got a newer backup, so that this can't be its last good state.</summary>
    public bool IsSuperseded { get; init; }

    /// <summary>True for the backup before a release upgrade.</summary>
    public bool IsOfUpgrade { get; init; }

    /// <summary>Since when its guest has been on a node that can't reach this backup.</summary>
    public DateTimeOffset? AwaySince { get; init; }

    /// <summary>Set before its protection is lifted, because an unprotected backup is otherwise taken for the owner's.</summary>
    public bool IsBeingRemoved { get; init; }

    /// <summary>True from its removal until the guest's next update has reported that.</summary>
    public bool IsRemoved { get; init; }

    internal string Storage => Point.Name.Split(':')[0];
}

/// <summary>
/// This host's list of our backups, with a file for each, so that the sweep never has to wake a storage to find out what is due. Losing it
/// removes nothing, and the sweep fills it again.
/// </summary>
internal sealed class BackupLedger(Host host)
{
    private static readonly Lock Gate = new();

    private readonly string folder = Path.Combine(host.State, "backups");

    /// <summary>Lists the backups that have not been removed, oldest first.</summary>
    public TrackedBackup[] List(Vmid? vmid = null) => [.. Read(vmid).Where(backup => !backup.IsRemoved)];

    public string[] ListRemoved(Vmid vmid) => [.. Read(vmid).Where(backup => backup.IsRemoved).Select(backup => backup.Point.Name)];

    public TrackedBackup? Find(Vmid vmid, string volume) => ReadFile(PathOf(vmid, volume));

    /// <summary>Changes a backup's entry, or adds it.</summary>
    public void Change(TrackedBackup backup, Func<TrackedBackup, TrackedBackup> change)
    {
        lock (Gate)
        {
            var path = PathOf(backup.Vmid, backup.Point.Name);
            var stored = ReadFile(path);
            var changed = change(stored ?? backup);
            if (changed != stored)
            {
                DurableFile.MakeDirectory(folder);
                DurableFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(changed, AgentJson.Default.TrackedBackup));
                DurableFile.SyncDirectory(host.State);
            }
        }
    }

    /// <summary>Keeps all backups of a guest that has failed its health checks, or releases them.</summary>
    public void SetKept(Vmid vmid, bool isKept)
    {
        foreach (var backup in List(vmid))
        {
            Change(backup, stored => stored with { Point = stored.Point with { Kept = isKept } });
        }
    }

    /// <summary>True once the backups that a storage had before this ledger existed have been added.</summary>
    public bool HasImported(string storage) => File.Exists(PathOfImportMark(storage));

    public void MarkImported(string storage)
    {
        DurableFile.MakeDirectory(folder);
        DurableFile.Write(PathOfImportMark(storage), []);
    }

    public void Forget(Vmid vmid, string volume)
    {
        if (Directory.Exists(folder))
        {
            File.Delete(PathOf(vmid, volume));
        }
    }

    private static TrackedBackup? ReadFile(string path)
    {
        try
        {
            var backup = JsonSerializer.Deserialize(File.ReadAllBytes(path), AgentJson.Default.TrackedBackup);
            return RestorePoint.IsSound(backup?.Point) ? backup : null;
        }
        catch (Exception e) when (e is JsonException or FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private IEnumerable<TrackedBackup> Read(Vmid? vmid)
    {
        if (!Directory.Exists(folder))
        {
            return [];
        }

        var files = Directory.GetFiles(folder, vmid is null ? "*.json" : $"{vmid}-*.json");
        return files.Select(ReadFile).OfType<TrackedBackup>().OrderBy(backup => backup.Point.At);
    }

    private string PathOfImportMark(string storage) => Path.Combine(folder, $"{Uri.EscapeDataString(storage)}.imported");

    private string PathOf(Vmid vmid, string volume) =>
        Path.Combine(folder, $"{vmid}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(volume)), 0, 8)}.json");
}
