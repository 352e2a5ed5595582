using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>A guest that is to be patched before its node.</summary>
/// <param name="Vmid">The guest.</param>
/// <param name="Type">CT or VM.</param>
/// <param name="Name">Its name.</param>
/// <param name="Target">What is patched, as an id of the API: the guest, or the agent inside it; null when it can't be.</param>
/// <param name="Reason">Why it can't be, and is left out; null when it can.</param>
public sealed record GuestPatch(Vmid Vmid, GuestType Type, string Name, string? Target, string? Reason)
{
    /// <summary>Why it can't have its protection, with the choices; null when nothing is known against that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProtectionGap? Unprotected { get; init; }

    /// <summary>What went wrong at its last check or update, and may again; null when nothing did.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }
}

/// <summary>Says which guests are patched before their node.</summary>
public static class GuestPatches
{
    /// <summary>What <see cref="LeftOut"/> begins with.</summary>
    public const string Skipped = "Skipped: ";

    /// <summary>
    /// The guests of a node that were asked for: containers from outside, a VM by the agent inside it, or through its QEMU guest agent
    /// where that is allowed for it. What does not run, and a VM with neither, is named with the reason why it is left out.
    /// </summary>
    /// <param name="order">What was asked for.</param>
    /// <param name="node">The node; null when nobody knows it.</param>
    /// <returns>Null when some were asked for and it is not known which guests there are, or whether one of them runs.</returns>
    public static IReadOnlyList<GuestPatch>? Of(CampaignOrder order, NodeView? node) => order.Guests is GuestsFirst.None ? []
        : node?.Guests?.Where(guest => guest is { Template: false, DeletedAt: null, ReplacedBy: null } && IsMeant(order, guest))
            .ToArray() is not { } meant
            || meant.Any(guest => guest.Status is GuestStatus.Unknown) ? null :
    [
        .. meant.Select(guest => guest switch
        {
            { Policy: UpdatePolicy.Ignored } => new(guest.Vmid, guest.Type, guest.Name, null, "It is ignored."),
            { Policy: UpdatePolicy.ReportOnly } when order.Scheduled is not null =>
                new(guest.Vmid, guest.Type, guest.Name, null, "It is set to report only."),
            { IsImage: true } => new(guest.Vmid, guest.Type, guest.Name, null, ImageContainers.LeftAlone),
            { Status: not GuestStatus.Running } =>
                new(guest.Vmid, guest.Type, guest.Name, null, $"It is {guest.Status.ToString().ToLowerInvariant()}."),
            _ when guest.Updates.Watch?.LeftAlone("It") is { } worse => new(guest.Vmid, guest.Type, guest.Name, null, worse.Message),
            { PlatformFamily: PlatformFamily.Unknown, Seen.Os: { } os } when WholeSystems.UpdateOf(os) is { } update =>
                new(guest.Vmid, guest.Type, guest.Name, null, $"It is updated as a whole, by itself ({update})."),
            _ when GuestSkips.IsSkipped(order, guest.Agent?.Value ?? guest.Id) =>
                new(guest.Vmid, guest.Type, guest.Name, null, "A user has skipped it."),
            { Agent: { } agent } => new(guest.Vmid, guest.Type, guest.Name, agent.Value, null),
            _ when GuestAgents.LeftOut(guest, changes: order.Mode is PatchMode.Apply) is { } refusal =>
                new(guest.Vmid, guest.Type, guest.Name, null, refusal.Message),
            _ => new GuestPatch(guest.Vmid, guest.Type, guest.Name, guest.Id, null),
        }),
    ];

    /// <summary>What was left out and why, as one sentence; null when nothing was.</summary>
    /// <param name="guests">Each as <see cref="WhyNot"/> has it.</param>
    public static string? LeftOut(IEnumerable<string> guests) => guests.ToArray() switch
    {
        [] => null,
        var all => $"{Skipped}{string.Join(" ", all.Take(MostNamed))}{(all.Length > MostNamed ? $" And {all.Length - MostNamed} more." : string.Empty)}",
    };

    /// <summary>Why a guest is left out, with its name.</summary>
    public static string WhyNot(GuestPatch guest) =>
        $"{guest.Name} ({(guest.Type is GuestType.Lxc ? "CT" : "VM")} {guest.Vmid}): {guest.Reason}";

    private const int MostNamed = 20;

    /// <summary>True for a guest that the order updates first, if it can.</summary>
    public static bool IsMeant(CampaignOrder order, GuestView guest) =>
        order.Guests is GuestsFirst.All || (order.GuestTag is { } tag && guest.Tags.Contains(tag, StringComparer.Ordinal));
}
