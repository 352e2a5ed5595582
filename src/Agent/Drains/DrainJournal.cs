using System.Text.Json;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Drains;

/// <summary>Keeps the <see cref="DrainRecord"/> on disk. The file only exists while something is left to undo.</summary>
internal sealed class DrainJournal(Host host)
{
    private static readonly Lock Gate = new();

    private string FilePath => Path.Combine(host.State, "drain.json");

    /// <exception cref="IOException">The file can't be read, or is damaged.</exception>
    public DrainRecord Read()
    {
        try
        {
            var record = JsonSerializer.Deserialize(File.ReadAllBytes(FilePath), AgentJson.Default.DrainRecord);
            return record is { Guests: not null, NoOut: not null } ? record : throw new JsonException("a list is missing");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return DrainRecord.Empty;
        }
        catch (JsonException e)
        {
            throw new IOException($"{FilePath} is damaged ({e.Message}). Check the node's guests, HA and Ceph, then delete it.", e);
        }
    }

    public void Change(Func<DrainRecord, DrainRecord> change)
    {
        lock (Gate)
        {
            var before = Read();
            var after = change(before);
            if (!after.IsEmpty() && after != before)
            {
                DurableFile.Write(FilePath, JsonSerializer.SerializeToUtf8Bytes(after, AgentJson.Default.DrainRecord));
            }
            else if (after.IsEmpty() && !before.IsEmpty())
            {
                File.Delete(FilePath);
                DurableFile.SyncDirectory(host.State);
            }
        }
    }
}
