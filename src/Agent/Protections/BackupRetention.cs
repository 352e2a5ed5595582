using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Protections;

/// <summary>
/// Says which of our backups are removed, and removes them. Ours are protected in Proxmox VE from their making to their removal, so the
/// owner's retention neither counts them nor keeps them in place of the owner's.
/// </summary>
internal static class BackupRetention
{
    // Not the notes of earlier releases, which have promised to keep their backups.
    private const string Mark = "NannyOrleans removes this backup later, unless you edit these notes. Made before update ";

    public static string NotesFor(JobId update) => $"{Mark}{update}";

    /// <summary>
    /// True for a backup that we may remove. One without protection may have taken the place of one of the owner's in the retention, and
    /// its removal would leave a gap.
    /// </summary>
    public static bool IsOurs(Archive archive)
    {
        if (!archive.Protected || archive.Notes is not { } notes || !notes.StartsWith(Mark, StringComparison.Ordinal))
        {
            return false;
        }

        var update = notes[Mark.Length..].Replace(UpgradeKeeping.Mark, string.Empty, StringComparison.Ordinal).TrimEnd();
        return JobId.TryParse(update, null, out _);
    }

    /// <summary>Lists ours beyond the newest few, and those that have failed their verification.</summary>
    /// <param name="archives">The guest's backups, newest first.</param>
    /// <param name="inUse">The one that protects this update.</param>
    /// <param name="keep">How many stay.</param>
    /// <param name="now">The host's clock.</param>
    public static string[] Unwanted(IReadOnlyList<Archive> archives, Archive inUse, int keep, DateTimeOffset now)
    {
        var ours = archives.Where(IsOurs).ToLookup(archive => archive.IsDamaged);
        var old = ours[false].Skip(keep).Where(archive => archive != inUse && !UpgradeKeeping.Keeps(archive, now));
        return [.. old.Concat(ours[true]).Take(Evidence.MaxRemovedBackups).Select(archive => archive.Point.Name)];
    }

    /// <summary>Removes backups, and lists those that are gone. May be repeated. One that stays is protected again, and reported.</summary>
    public static async Task<List<string>> Remove(PveGuest guest, string[] volumes)
    {
        var node = guest.Node;
        var removed = new List<string>();
        foreach (var volume in volumes)
        {
            var storage = volume.Split(':')[0];
            await Protect(node, volume, "0");
            var end = await node.Try(["pvesm", "free", volume], CommandLimits.Other);

            // pvesm exits with 0 for a backup that is still protected, so only the storage's list tells.
            if (await new GuestBackups(guest).IsGone(volume))
            {
                removed.Add(volume);
                node.Notes.Remove(guest.Vmid, ProtectionNote.Left, storage);
                continue;
            }

            await Protect(node, volume, "1");
            var reason = PlainText.Of(end.Problem ?? end.Error, 400);
            var text = $"the old backup {volume} could not be removed, and stays protected: {reason}. "
                + "A Backup Server's token needs Datastore.Prune for that";
            node.Notes.Write(new(guest.Vmid, ProtectionNote.Left, storage, text));

            // A token that may remove none would be tried on more and more of them at each update.
            break;
        }

        return removed;
    }

    // Its failure shows in what follows.
    private static Task<ProgramEnd> Protect(PveNode node, string volume, string value)
    {
        var path = $"/nodes/{node.Name}/storage/{volume.Split(':')[0]}/content/{volume}";
        return node.Try(["pvesh", "set", path, "--protected", value], CommandLimits.Question);
    }
}
