using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>
/// Marks the copy of a rehearsal, and the snapshot that it is made from, in their descriptions. These are the only ledger: they outlive
/// the journal. A mark counts only word for word and under the numbers that it names, so a clone of a copy is a person's guest.
/// </summary>
/// <param name="Original">The container that is copied.</param>
/// <param name="Copy">The number of the copy.</param>
/// <param name="Job">The rehearsal.</param>
internal sealed record CopyMark(Vmid Original, Vmid Copy, JobId Job)
{
    // Not the name of a restore point: nobody is offered a rollback to it.
    public const string SnapshotPrefix = "nanny-copy-";
    private const string Product = "NannyOrleans";

    /// <summary>The name of the original's snapshot.</summary>
    public string Snapshot => SnapshotPrefix + Job.Value;

    /// <summary>The description of both.</summary>
    public string Description =>
        $"{Product} tries an update of {Original} on its copy {Copy} in task {Job} and then deletes the copy and its snapshot.";

    /// <summary>Reads the mark of a container that is a copy; null for any other container.</summary>
    public static CopyMark? OfCopy(Vmid vmid, string text)
    {
        if (!text.StartsWith($"#{Product} ", StringComparison.Ordinal))
        {
            return null;
        }

        var present = Sections(text)[0];
        var mark = Parse(present);
        return mark?.Copy == vmid && !present.Contains("template: 1") ? mark : null;
    }

    /// <summary>Lists the marks of a container's snapshots, whole or not.</summary>
    public static List<CopyMark> OfSnapshots(Vmid vmid, string text)
    {
        var marks = new List<CopyMark>();
        if (!text.Contains($"[{SnapshotPrefix}", StringComparison.Ordinal))
        {
            return marks;
        }

        foreach (var section in Sections(text).Skip(1))
        {
            if (Parse(section) is { } mark && mark.Original == vmid && section[0] == $"{mark.Snapshot}]")
            {
                marks.Add(mark);
            }
        }

        return marks;
    }

    /// <summary>
    /// True for a file that has nothing but this lock. Proxmox VE holds a number so before a clone gets its description, and after
    /// it has destroyed a container's volumes.
    /// </summary>
    public static bool IsOnlyLock(string text, string held) => text.AsSpan().Trim().SequenceEqual($"lock: {held}");

    /// <summary>The lines of a container's present state, then those of each section. A section begins with <c>NAME]</c>.</summary>
    public static string[][] Sections(string text) =>
        [.. text.Split("\n[").Select(part => part.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))];

    private static CopyMark? Parse(string[] lines)
    {
        if (Array.FindAll(lines, line => line.StartsWith('#')) is not [var comment])
        {
            return null;
        }

        var description = comment[1..];
        if (description.Split(' ') is not [Product, _, _, _, _, var original, _, _, _, var copy, _, _, var job, ..])
        {
            return null;
        }

        if (!Vmid.TryParse(original, null, out var from) || !Vmid.TryParse(copy, null, out var to)
            || !JobId.TryParse(job, null, out var id))
        {
            return null;
        }

        var mark = new CopyMark(from, to, id);
        return from != to && mark.Description == description ? mark : null;
    }
}
