using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>A note on this host's disk.</summary>
/// <param name="Note">What it says.</param>
/// <param name="At">When it was written.</param>
/// <param name="ZfsSnapshots">The names by which ZFS can be asked whether it is over; empty when ZFS can't tell.</param>
internal sealed record StoredNote(ProtectionNote Note, DateTimeOffset At, string[] ZfsSnapshots);

/// <summary>What protection must remember beyond a job and a restart, a file for each note.</summary>
internal sealed class ProtectionNotes(Host host, TimeProvider clock)
{
    /// <summary>The kind of a note that says that a snapshot or backup is to be kept, until Proxmox VE has taken that. No alert.</summary>
    public const string ToKeep = "to-keep";

    /// <summary>The kind of a note that says that the sweep is to remove a snapshot before its date. No alert.</summary>
    public const string ToRemove = "to-remove";

    private readonly string folder = Path.Combine(host.State, "protection-notes");

    /// <summary>A text that changes when a note is added or removed.</summary>
    public string Outline => string.Concat(Files());

    public void Write(ProtectionNote note, params string[] zfsSnapshots)
    {
        var seconds = clock.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        var text = PlainText.Of(note.Text, 1000);
        string[] lines = [$"{note.Vmid}", note.Kind, PlainText.Of(note.About, 500), text, seconds, .. zfsSnapshots];
        DurableFile.MakeDirectory(folder);
        DurableFile.Write(FileOf(note.Vmid, note.Kind, note.About), Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        DurableFile.SyncDirectory(host.State);
    }

    public bool Has(Vmid vmid, string kind, string about) => File.Exists(FileOf(vmid, kind, about));

    public void Remove(Vmid vmid, string kind, string about)
    {
        if (Has(vmid, kind, about))
        {
            File.Delete(FileOf(vmid, kind, about));
            DurableFile.SyncDirectory(folder);
        }
    }

    public StoredNote[] All() => [.. Files().Select(Read).OfType<StoredNote>()];

    /// <summary>The notes for the server, the newest first; null when there are none.</summary>
    public ProtectionNote[]? Alerts()
    {
        var alerts = All().Where(stored => stored.Note.Kind is not (ToKeep or ToRemove))
            .OrderByDescending(stored => stored.At).ToArray();
        if (alerts is [])
        {
            return null;
        }

        return [.. alerts.Take(ProtectionNote.Most).Select(stored => stored.Note)];
    }

    private static StoredNote? Read(string path)
    {
        string[] lines;
        try
        {
            lines = File.ReadAllText(path).Split('\n');
        }
        catch (FileNotFoundException)
        {
            return null;
        }

        if (lines is not [var number, var kind, var about, var text, var time, .. var zfsSnapshots])
        {
            return null;
        }

        if (!Vmid.TryParse(number, null, out var vmid) || !uint.TryParse(time, CultureInfo.InvariantCulture, out var seconds))
        {
            return null;
        }

        return new(new(vmid, kind, about, text), DateTimeOffset.FromUnixTimeSeconds(seconds), zfsSnapshots);
    }

    private string[] Files()
    {
        if (!Directory.Exists(folder))
        {
            return [];
        }

        return [.. Directory.GetFiles(folder, "*.note").Order(StringComparer.Ordinal)];
    }

    private string FileOf(Vmid vmid, string kind, string about)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(PlainText.Of(about, 500)));
        return Path.Combine(folder, $"{vmid}-{kind}-{Convert.ToHexStringLower(hash, 0, 8)}.note");
    }
}
