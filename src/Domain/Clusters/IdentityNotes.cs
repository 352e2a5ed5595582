using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Has the annotations and ledgers that a cluster stores follow the identities of its guests.</summary>
public static class IdentityNotes
{
    /// <summary>Records that a replaced guest had settings: in the notes if we can't tell, else for the day it is restored.</summary>
    public static ClusterIndex RecordLostSettings(ClusterIndex index, GuestReplacement replacement)
    {
        if (!replacement.IsCertain)
        {
            return index.Inherit(replacement.Previous.Vmid, null, new() { Notes = GuestReplacement.Doubt }, isMachine: false);
        }

        var displaced = new DisplacedGuest(replacement.Previous, replacement.Annotation?.Policy ?? UpdatePolicy.ReportOnly);
        var all = (index.Stored.Displaced ?? []).Union([displaced]).TakeLast(DisplacedGuest.MaxCount);
        return index with { Stored = index.Stored with { Displaced = [.. all] } };
    }

    /// <summary>Applies the changes, and returns those that other grains must follow.</summary>
    internal static (ClusterIndex Index, IdentityChanges Changes) Follow(ClusterIndex index, IdentityChanges changes)
    {
        // Our own restore has given the copy its settings before its host reports it.
        var restored = index.Stored.Guests.Where(note => note.AwaitsSuccessor).Select(note => note.ReplacedBy).ToHashSet();
        var noted = index.Stored.Guests.Select(note => note.Vmid).ToHashSet();
        var next = index;
        foreach (var replacement in changes.Replacements.Where(replacement => noted.Contains(replacement.Previous.Vmid)))
        {
            var kept = replacement.IsCertain ? null : replacement.Annotation?.KeepRestrictions();
            next = next.With(new GuestNote(replacement.Previous.Vmid, kept, null));
        }

        GuestCopy[] copies = [.. changes.Copies.Where(copy => !restored.Contains(copy.Vmid))];
        foreach (var (vmid, original, getsAll) in copies)
        {
            var annotation = index.Note(original.Vmid).Annotation;
            if ((getsAll ? annotation : annotation?.KeepRestrictions()) is { } inherited)
            {
                next = next.Inherit(vmid, null, inherited, isMachine: false);
            }
        }

        next = changes.Arrivals.ExceptBy(changes.Copies.Select(copy => copy.Vmid), guest => guest.Vmid).Aggregate(next, WelcomeBack);
        GuestReplacement[] replacements = [.. changes.Replacements.Where(replacement => !restored.Contains(replacement.Previous.Vmid))];
        return (next, changes with { Replacements = replacements, Copies = copies });
    }

    private static ClusterIndex WelcomeBack(ClusterIndex index, GuestIdentity guest)
    {
        if (index.Stored.Displaced?.LastOrDefault(displaced => displaced.Identity.IsOriginalOf(guest)) is not { } back)
        {
            return index;
        }

        index = index with { Stored = index.Stored with { Displaced = [.. index.Stored.Displaced.Except([back])] } };
        return index.Inherit(guest.Vmid, null, new() { Policy = back.Policy, Notes = DisplacedGuest.Note }, isMachine: false);
    }
}
