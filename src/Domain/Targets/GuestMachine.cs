using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Targets;

/// <summary>The decisions about one guest.</summary>
public static class GuestMachine
{
    /// <summary>Says which family's script patches the guest and which node runs it, or why it can't be patched from outside.</summary>
    /// <param name="node">The node it is on.</param>
    /// <param name="guest">The guest as it is known.</param>
    public static Outcome<PatchRoute> Route(NodeName node, GuestView guest) => guest switch
    {
        { DeletedAt: not null } => Deleted(guest)!,
        { Template: true } => Template(guest)!,
        { ReplacedBy: not null } => Replaced(guest)!,
        { IsImage: true } => ImageContainers.Refused(guest.Vmid, guest.Id),
        { Seen.HasNoShell: true } => ImageContainers.WithoutShell(guest.Vmid),
        _ when GuestAgents.Refused(guest, changes: false) is { } refusal => refusal,
        { PlatformFamily: PlatformFamily.Unknown, Seen.Os: not { Id.Length: > 0 } } => new Refusal(
            "unknown-family", $"The distribution of {Called(guest)} is not known{(guest.Problem is { } why ? $" ({why})" : string.Empty)}. {PatchRoutes.FamilyCure(guest.Id)}"),
        _ => new PatchRoute(node, guest.Vmid, guest.Name, guest.PlatformFamily)
        {
            Type = guest.Type,
            OsId = GuestAgents.SystemOf(guest.Seen, guest.Patches)?.Id,
            OsVersion = GuestAgents.SystemOf(guest.Seen, guest.Patches)?.VersionId,
            Target = guest.Id,
            WholeUpdate = guest.PlatformFamily is PlatformFamily.Unknown && guest.Seen.Os is { } os ? WholeSystems.UpdateOf(os) : null,
        },
    };

    /// <summary>Why nothing can be done with a guest that was deleted; null when it was not.</summary>
    public static Refusal? Deleted(GuestView guest) => guest.DeletedAt is { } at ? new("deleted", $"Guest {guest.Vmid} was deleted; that was noticed at {at:u}.") : null;

    /// <summary>Why nothing is done with the second guest of a restore; null when it is none.</summary>
    public static Refusal? Replaced(GuestView guest)
    {
        if (guest.ReplacedBy is not { } other)
        {
            return null;
        }

        if (SpareTags.Original(guest.Seen.Tags) is not null)
        {
            return new("replaced", $"{Called(guest)} is being restored from a backup of guest {other}. Wait until the restore has ended.");
        }

        return new(
            "replaced",
            $"{Called(guest)} is a spare guest that is left over from a restore. Guest {other} has its name and addresses. "
            + "Use that one, and delete this one.");
    }

    /// <summary>Why nothing is run in a template; null when it is none.</summary>
    public static Refusal? Template(GuestView guest) => guest.Template ? new("template", $"{Called(guest)} is a template; templates are never updated or started.") : null;

    private static string Called(GuestView guest) => $"{(guest.Type is GuestType.Lxc ? "CT" : "VM")} {guest.Vmid}";
}
