using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>What a report has shown about the guests behind the VMIDs.</summary>
/// <param name="Replacements">The VMIDs that a different guest has, or may have, taken over.</param>
/// <param name="Copies">The guests that were restored under another VMID.</param>
/// <param name="Arrivals">All guests that are, or may be, new under their VMID.</param>
public sealed record IdentityChanges(
    IReadOnlyList<GuestReplacement> Replacements, IReadOnlyList<GuestCopy> Copies, IReadOnlyList<GuestIdentity> Arrivals)
{
    /// <summary>Nothing.</summary>
    public static readonly IdentityChanges None = new([], [], []);
}

/// <summary>A VMID that a different guest has, or may have, taken over.</summary>
/// <param name="Previous">The guest that the stored settings are for.</param>
/// <param name="IsCertain">False if it may still be that guest.</param>
/// <param name="Annotation">That guest's annotation; null for none.</param>
public sealed record GuestReplacement(GuestIdentity Previous, bool IsCertain, Annotation? Annotation)
{
    /// <summary>True when no previous guest is on record, so that <see cref="Previous"/> only stands for its VMID and type.</summary>
    public bool IsPresumed { get; init; }

    /// <summary>What the owner is told when it is not certain.</summary>
    public const string Doubt = "NannyOrleans can't tell whether this is the guest that had its VMID before. It kept the policy, holds and "
        + "other restrictions, and reset permissions, mutes, accepted risks and anything that skips a snapshot or health check. "
        + "Check these settings, and then delete this note.";
}

/// <summary>A guest that was restored from the backup of one with another VMID.</summary>
/// <param name="Vmid">The restored guest.</param>
/// <param name="Original">The guest whose settings it gets.</param>
/// <param name="GetsAll">False if it only gets the restrictions, such as while the original still exists.</param>
public sealed record GuestCopy(Vmid Vmid, GuestIdentity Original, bool GetsAll);

/// <summary>A guest that has lost its VMID, and with it its settings, to a different one.</summary>
/// <param name="Identity">The guest.</param>
/// <param name="Policy">Its policy when a backup brings it back. It is never automatic, because its holds and protection are gone.</param>
public sealed record DisplacedGuest(GuestIdentity Identity, UpdatePolicy Policy)
{
    /// <summary>How many of them a cluster remembers.</summary>
    public const int MaxCount = 1000;

    /// <summary>What the owner is told when it is back.</summary>
    public const string Note = "This guest lost its NannyOrleans settings when another guest took its VMID, so schedules don't update it. "
        + "Set its holds and protection again, and then its update policy.";
}
