using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Keeps the identities of a cluster's guests up to date, including deleted ones, which a backup can bring back.</summary>
public static class GuestIdentities
{
    private const int MaxDeleted = 5000;
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(10);

    /// <summary>Judges the guests after a report. The list is the stored one if nothing has changed.</summary>
    /// <param name="before">The index before the report.</param>
    /// <param name="after">The index with the report.</param>
    /// <param name="now">The server's clock.</param>
    public static (IReadOnlyList<GuestIdentity>? Identities, IdentityChanges Changes) Update(
        ClusterIndex before, ClusterIndex after, DateTimeOffset now)
    {
        var identities = (after.Stored.Identities ?? []).ToDictionary(identity => identity.Vmid);
        var previous = before.Guests.Values.SelectMany(guests => guests).ToDictionary(guest => guest.Seen.Vmid);
        var replacements = new List<GuestReplacement>();
        var newcomers = new List<GuestIdentity>();
        var hasChanged = false;
        foreach (var guest in ListCertainGuests(after))
        {
            var vmid = guest.Seen.Vmid;
            var earlier = previous.GetValueOrDefault(vmid);
            var stored = identities.GetValueOrDefault(vmid);
            var known = stored ?? Read(earlier);
            var next = guest.Fate is GuestFate.Deleted ? MarkDeleted(known, guest) : GuestIdentity.Read(guest.Seen);
            if (next is null)
            {
                continue;
            }

            if (guest.Fate is GuestFate.Present)
            {
                var match = known?.Compare(guest.Seen, earlier?.Seen, ReadTasks(known, guest, earlier, before, after));
                if (match is IdentityMatch.Unknown or IdentityMatch.Different)
                {
                    replacements.Add(new(known!, match is IdentityMatch.Different, after.Note(vmid).Annotation));
                }

                if (match is null or IdentityMatch.Different)
                {
                    next = next with { Since = known is null ? null : now };
                    newcomers.Add(next);
                }
                else
                {
                    next = known!.ChangeTo(next);
                }
            }

            hasChanged |= next != stored;
            identities[vmid] = next;
        }

        if (!hasChanged)
        {
            return (after.Stored.Identities, IdentityChanges.None);
        }

        var oldest = identities.Values.Where(identity => identity.DeletedAt is not null).OrderByDescending(identity => identity.DeletedAt);
        GuestIdentity[] kept = [.. identities.Values.Except(oldest.Skip(MaxDeleted)).OrderBy(identity => identity.Vmid)];
        return (kept, new(replacements, [.. FindCopies(newcomers, identities.Values.Except(newcomers))], newcomers));
    }

    private static IEnumerable<GuestCopy> FindCopies(List<GuestIdentity> newcomers, IEnumerable<GuestIdentity> others)
    {
        var byName = others.ToLookup(other => other.Name);
        foreach (var newcomer in newcomers)
        {
            var originals = byName[newcomer.Name].Where(other => other.IsOriginalOf(newcomer));
            if (originals.MaxBy(original => original.DeletedAt ?? DateTimeOffset.MaxValue) is { } newest)
            {
                yield return new(newcomer.Vmid, newest);
            }
        }
    }

    // A node without quorum lists what is long over, and a VMID that two nodes list may mean either guest.
    private static IEnumerable<PlacedGuest> ListCertainGuests(ClusterIndex index)
    {
        HashSet<Vmid> ambiguous =
            [.. (index.Stored.Disputed ?? []).Select(number => number.Vmid), .. index.Overlaps.Select(overlap => overlap.Vmid)];
        return index.Guests.Values.SelectMany(guests => guests).Where(guest => !ambiguous.Contains(guest.Seen.Vmid)).Where(guest =>
            guest.Fate is GuestFate.Deleted || (guest.Fate is GuestFate.Present && index.Known[guest.Node].Inventory!.GuestsQuorate));
    }

    // A node lists only its last tasks, so their absence says nothing after a long silence.
    private static TaskEvidence ReadTasks(
        GuestIdentity known, PlacedGuest guest, PlacedGuest? earlier, ClusterIndex before, ClusterIndex after)
    {
        var host = after.Known[guest.Node].Inventory!.Report?.Host;
        var wasThere = known.DeletedAt is null && earlier?.Node == guest.Node && GuestIdentity.Read(earlier.Seen) is not null;
        var newest = FindNewestTask(host);
        var newestBefore = wasThere ? FindNewestTask(before.Known.GetValueOrDefault(guest.Node)?.Inventory?.Report?.Host) : null;
        if (newest is not null && newest != newestBefore)
        {
            return newest.Type is "vzcreate" or "qmcreate" ? TaskEvidence.Created : TaskEvidence.None;
        }

        return wasThere && host is not null && guest.At - earlier!.At <= MaxSilence ? TaskEvidence.Untouched : TaskEvidence.None;

        GuestTask? FindNewestTask(HostSeen? seen) => seen?.GuestTasks?.FirstOrDefault(task => task.Vmid == known.Vmid);
    }

    // For a guest from before identities were stored.
    private static GuestIdentity? Read(PlacedGuest? guest)
    {
        if (guest is null)
        {
            return null;
        }

        return guest.Fate is GuestFate.Deleted ? MarkDeleted(null, guest) : GuestIdentity.Read(guest.Seen);
    }

    private static GuestIdentity? MarkDeleted(GuestIdentity? known, PlacedGuest guest)
    {
        known ??= GuestIdentity.Read(guest.Seen with { Lock = null });
        return known is { DeletedAt: null } ? known with { DeletedAt = guest.At } : known;
    }
}
