using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Clusters;

/// <summary>
/// Tells a guest from another one with the same VMID. Proxmox VE generates MAC addresses, a VM's UUID and, since 9.2.33, a uid for each
/// new guest or clone, and keeps them in a backup or migration.
/// </summary>
/// <param name="Vmid">Its VMID.</param>
/// <param name="Type">Container or VM.</param>
/// <param name="Name">Its name.</param>
/// <param name="Macs">The MAC addresses of its network cards, separated by spaces.</param>
public sealed record GuestIdentity(Vmid Vmid, GuestType Type, string Name, string Macs)
{
    private const int MaxFormerMacs = 16;

    /// <summary>The addresses that it had earlier, and that its backups still have; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FormerMacs { get; init; }

    /// <summary>A VM's SMBIOS UUID; null for a container.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Uuid { get; init; }

    /// <summary>Its uid; null if it has none yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Uid { get; init; }

    /// <summary>When it took the VMID over from another guest; null if none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Since { get; init; }

    /// <summary>When it was found to be deleted; null while it exists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? DeletedAt { get; init; }

    /// <summary>Reads a guest's identity; null while its configuration is incomplete or unreadable.</summary>
    public static GuestIdentity? Read(GuestSeen guest)
    {
        if (guest.Lock is "create" or "clone" or "destroyed" || guest is { Problem: not null, Networks: null })
        {
            return null;
        }

        var macs = (guest.Networks ?? []).Select(network => network.Mac).OfType<string>();
        return new(guest.Vmid, guest.Type, guest.Name, string.Join(' ', macs)) { Uuid = guest.SmbiosUuid, Uid = guest.Uid };
    }

    /// <summary>Returns the identity that this guest has now, with its past.</summary>
    public GuestIdentity ChangeTo(GuestIdentity next)
    {
        var former = Macs == next.Macs ? FormerMacs : string.Join(' ', ListAllMacs().Except(next.ListAllMacs()).Take(MaxFormerMacs));
        return next with { Since = Since, FormerMacs = former is "" ? null : former };
    }

    /// <summary>True when another guest was restored from a backup of this one, whatever its VMID.</summary>
    public bool IsOriginalOf(GuestIdentity other)
    {
        // A restore only adopts the uid of a guest that no longer exists.
        var hasAdoptedUid = Uid is not null && Uid == other.Uid;
        return hasAdoptedUid || (Type == other.Type && Name == other.Name && (Uuid is null ? SharesMacWith(other) : Uuid == other.Uuid));
    }

    /// <summary>Finds the guest with another VMID whose backup this one came from: one that exists, else the last to be deleted.</summary>
    public GuestIdentity? FindOriginal(IEnumerable<GuestIdentity> others) => others
        .Where(other => other.Vmid != Vmid && other.IsOriginalOf(this)).MaxBy(other => other.DeletedAt ?? DateTimeOffset.MaxValue);

    /// <summary>Compares it with the guest that has its VMID now.</summary>
    /// <param name="guest">That guest. Its identity must be readable.</param>
    /// <param name="before">The previous report about the VMID; null for none.</param>
    /// <param name="tasks">What its node's tasks say.</param>
    public IdentityMatch Compare(GuestSeen guest, GuestSeen? before, TaskEvidence tasks)
    {
        var other = Read(guest)!;
        if (other.Type != Type)
        {
            return IdentityMatch.Different;
        }

        var hasUuids = Uuid is not null && other.Uuid is not null;
        if ((hasUuids && Uuid == other.Uuid) || HasKeptRunning(guest, before))
        {
            return IdentityMatch.Same;
        }

        // A guest keeps its uid even if another guest's backup is restored over it. It gets a new one when it is restored from an older
        // backup, so the uid only decides where it agrees with the name or the addresses.
        var hasUids = Uid is not null && other.Uid is not null;
        if (hasUids && Uid == other.Uid)
        {
            var isRecognised = Name == other.Name || SharesMacWith(other) || tasks is TaskEvidence.Untouched;
            return isRecognised ? IdentityMatch.Same : IdentityMatch.Unknown;
        }

        if (hasUids && (tasks is TaskEvidence.Created || (Macs is not "" && !SharesMacWith(other))))
        {
            return SharesMacWith(other) ? IdentityMatch.Unknown : IdentityMatch.Different;
        }

        // Owners also give a new guest the old one's MAC address, to keep its DHCP reservation. Our restore gives its spare a new UUID.
        var wasDeleted = DeletedAt is not null;
        if (SharesMacWith(other))
        {
            var hasOtherUuid = hasUuids && SpareTags.Kept(guest.Tags) is null;
            var looksNew = tasks is TaskEvidence.Created || (wasDeleted && Name != other.Name);
            return hasOtherUuid || looksNew ? IdentityMatch.Unknown : IdentityMatch.Same;
        }

        var hasOtherIdentifiers = hasUuids || (Macs is not "" && other.Macs is not "");
        var isRenamed = Name != other.Name;
        var isEdited = tasks is TaskEvidence.Untouched && IsReportedIn(before) && !hasUuids;
        if ((isRenamed || tasks is TaskEvidence.Created) && (hasOtherIdentifiers || wasDeleted))
        {
            return isEdited ? IdentityMatch.Unknown : IdentityMatch.Different;
        }

        // Either its name or its addresses are new. It was edited, restored with new addresses, or created again under its old name.
        var isAlike = !isRenamed && !hasOtherIdentifiers && !wasDeleted && tasks is not TaskEvidence.Created;
        return isEdited || isAlike ? IdentityMatch.Same : IdentityMatch.Unknown;
    }

    /// <summary>True when a report shows this very guest. After a restart of the server, the previous one can be about the next.</summary>
    internal bool IsReportedIn([NotNullWhen(true)] GuestSeen? before) =>
        before is not null && Read(before) == this with { Since = null, FormerMacs = null };

    private string[] ListAllMacs() => $"{Macs} {FormerMacs}".Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private bool SharesMacWith(GuestIdentity other) => ListAllMacs().Intersect(other.ListAllMacs()).Any();

    private bool HasKeptRunning(GuestSeen guest, GuestSeen? before)
    {
        if (!IsReportedIn(before))
        {
            return false;
        }

        var hasSameStart = (guest.StartedAt - before.StartedAt)?.Duration() < TimeSpan.FromSeconds(2);
        var snapshots = (guest.Snapshots ?? []).Select(snapshot => snapshot.Name);
        return hasSameStart || snapshots.Intersect((before.Snapshots ?? []).Select(snapshot => snapshot.Name)).Any();
    }
}

/// <summary>Whether a guest is the one that had its VMID before.</summary>
public enum IdentityMatch
{
    /// <summary>It is, and keeps everything.</summary>
    Same,

    /// <summary>It may be, and keeps the settings that restrict what happens to it.</summary>
    Unknown,

    /// <summary>It isn't, and starts with the defaults.</summary>
    Different,
}

/// <summary>What the tasks of Proxmox VE say about a VMID.</summary>
public enum TaskEvidence
{
    /// <summary>Nothing that settles it.</summary>
    None,

    /// <summary>No guest has been deleted, created or restored under it since the previous report.</summary>
    Untouched,

    /// <summary>A guest has been created under it, and not from a backup.</summary>
    Created,
}
