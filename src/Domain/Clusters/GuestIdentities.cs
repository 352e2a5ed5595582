using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Keeps the identities of a cluster's guests up to date, including deleted ones, which a backup can bring back.</summary>
public sealed class GuestIdentities
{
    private const int MaxDeleted = 5000;
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(10);

    private readonly ClusterIndex before;
    private readonly ClusterIndex after;
    private readonly Dictionary<Vmid, GuestIdentity> identities;
    private readonly List<GuestReplacement> replacements = [];
    private readonly List<GuestCopy> copies = [];
    private readonly List<GuestIdentity> newcomers = [];

    private GuestIdentities(ClusterIndex before, ClusterIndex after)
    {
        (this.before, this.after) = (before, after);
        identities = (after.Stored.Identities ?? []).ToDictionary(identity => identity.Vmid);
    }

    /// <summary>Judges the guests after a report. The list is the stored one if nothing has changed.</summary>
    /// <param name="before">The index before the report.</param>
    /// <param name="after">The index with the report.</param>
    /// <param name="now">The server's clock.</param>
    public static (IReadOnlyList<GuestIdentity>? Identities, IdentityChanges Changes) Update(
        ClusterIndex before, ClusterIndex after, DateTimeOffset now) => new GuestIdentities(before, after).Update(now);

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

    private static HostSeen? FindHost(ClusterIndex index, PlacedGuest guest) =>
        index.Known.GetValueOrDefault(guest.Node)?.Inventory?.Report?.Host;

    private static GuestTask? FindNewestTask(ClusterIndex index, PlacedGuest guest) =>
        FindHost(index, guest)?.GuestTasks?.FirstOrDefault(task => task.Vmid == guest.Seen.Vmid);

    private (IReadOnlyList<GuestIdentity>? Identities, IdentityChanges Changes) Update(DateTimeOffset now)
    {
        var previous = before.Guests.Values.SelectMany(guests => guests).ToDictionary(guest => guest.Seen.Vmid);
        var hasChanged = false;

        // Deletions come first, because a guest that returns may be one of them.
        foreach (var guest in ListCertainGuests().OrderBy(guest => guest.Fate is GuestFate.Present))
        {
            var earlier = previous.GetValueOrDefault(guest.Seen.Vmid);
            var stored = identities.GetValueOrDefault(guest.Seen.Vmid);
            var known = stored ?? Read(earlier);
            if ((guest.Fate is GuestFate.Deleted ? MarkDeleted(known, guest) : Judge(known, guest, earlier, now)) is { } next)
            {
                hasChanged |= next != stored;
                identities[next.Vmid] = next;
            }
        }

        if (!hasChanged && replacements is [])
        {
            return (after.Stored.Identities, IdentityChanges.None);
        }

        var oldest = identities.Values.Where(identity => identity.DeletedAt is not null).OrderByDescending(identity => identity.DeletedAt);
        GuestIdentity[] kept = [.. identities.Values.Except(oldest.Skip(MaxDeleted)).OrderBy(identity => identity.Vmid)];
        var others = identities.Values.Except(newcomers).ToLookup(other => other.Name);
        foreach (var newcomer in newcomers)
        {
            if (newcomer.FindOriginal(others[newcomer.Name]) is { } original)
            {
                copies.Add(new(newcomer.Vmid, original, GetsAll: original.DeletedAt is not null));
            }
        }

        GuestIdentity[] arrivals = [.. newcomers.Concat(replacements.Select(replacement => identities[replacement.Previous.Vmid]))];
        return (kept, new(replacements, copies, arrivals));
    }

    // Returns the identity that the VMID has now; null while that is unreadable.
    private GuestIdentity? Judge(GuestIdentity? known, PlacedGuest guest, PlacedGuest? earlier, DateTimeOffset now)
    {
        if (GuestIdentity.Read(guest.Seen) is not { } next)
        {
            return null;
        }

        if (known is null)
        {
            // Earlier releases kept the holds and protection of a deleted guest, but nothing that identifies it.
            if (IsJustMade(guest, earlier))
            {
                replacements.Add(new(next, IsCertain: false, after.Note(next.Vmid).Annotation) { IsPresumed = true });
            }

            newcomers.Add(next);
            return next;
        }

        var match = known.Compare(guest.Seen, earlier?.Seen, ReadTasks(known, guest, earlier));
        if (match is IdentityMatch.Same && FindLaterSelf(known) is { } later)
        {
            match = IdentityMatch.Unknown;
            copies.Add(new(next.Vmid, later, GetsAll: false));
        }

        if (match is not IdentityMatch.Same)
        {
            replacements.Add(new(known, match is IdentityMatch.Different, after.Note(next.Vmid).Annotation));
        }

        if (match is IdentityMatch.Different)
        {
            next = next with { Since = now };
            newcomers.Add(next);
            return next;
        }

        return known.ChangeTo(next);
    }

    // A deleted guest that has lived on under another VMID may return from a backup of either.
    private GuestIdentity? FindLaterSelf(GuestIdentity known) =>
        known.DeletedAt is null ? null : known.FindOriginal(identities.Values.Where(other => other.DeletedAt > known.DeletedAt));

    private bool IsJustMade(PlacedGuest guest, PlacedGuest? earlier)
    {
        var hasListedGuests = before.Known.GetValueOrDefault(guest.Node)?.Inventory?.GuestsAt is not null;
        var isNew = earlier is null || earlier.Seen.Lock is "create" or "clone";
        return hasListedGuests && isNew && FindNewestTask(after, guest)?.Type is not ("vzrestore" or "qmrestore");
    }

    // A node without quorum lists what is long over, and a VMID that two nodes list may mean either guest.
    private IEnumerable<PlacedGuest> ListCertainGuests()
    {
        HashSet<Vmid> ambiguous =
            [.. (after.Stored.Disputed ?? []).Select(number => number.Vmid), .. after.Overlaps.Select(overlap => overlap.Vmid)];
        return after.Guests.Values.SelectMany(guests => guests).Where(guest => !ambiguous.Contains(guest.Seen.Vmid)).Where(guest =>
            guest.Fate is GuestFate.Deleted || (guest.Fate is GuestFate.Present && after.Known[guest.Node].Inventory!.GuestsQuorate));
    }

    // A node lists only its last tasks, so their absence says nothing after a long silence.
    private TaskEvidence ReadTasks(GuestIdentity known, PlacedGuest guest, PlacedGuest? earlier)
    {
        var wasThere = known.DeletedAt is null && earlier?.Node == guest.Node && GuestIdentity.Read(earlier.Seen) is not null;
        var newest = FindNewestTask(after, guest);
        if (newest is not null && newest != (wasThere ? FindNewestTask(before, guest) : null))
        {
            // The guest's own creation shows up again when it migrates back, for example.
            var isOwn = newest.At < earlier?.At - NodeKnown.ClockSkew && known.IsReportedIn(earlier?.Seen);
            return newest.Type is "vzcreate" or "qmcreate" && !isOwn ? TaskEvidence.Created : TaskEvidence.None;
        }

        var isWatched = wasThere && FindHost(after, guest) is not null && guest.At - earlier!.At <= MaxSilence;
        return isWatched ? TaskEvidence.Untouched : TaskEvidence.None;
    }
}
