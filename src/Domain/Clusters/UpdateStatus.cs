using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Whether a host, guest or machine is up to date.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<UpdateStatus>))]
public enum UpdateStatus
{
    /// <summary>Nobody has looked, or not lately, or whoever looked could not tell.</summary>
    [JsonStringEnumMemberName("unknown")]
    Unknown,

    /// <summary>Nothing is pending.</summary>
    [JsonStringEnumMemberName("up-to-date")]
    UpToDate,

    /// <summary>At least one update is.</summary>
    [JsonStringEnumMemberName("pending")]
    Pending,
}

/// <summary>Says whether something is up to date.</summary>
public static class UpdateStatuses
{
    /// <summary>For how long what a daily look has seen stands: the next one may fail.</summary>
    public static readonly TimeSpan UsuallyStandsFor = TimeSpan.FromDays(2);

    /// <summary>What follows from a number of updates that somebody has seen at a time.</summary>
    /// <param name="pending">The number; null when nobody could tell.</param>
    /// <param name="at">When it was seen; null when never.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="standsFor">For how long it stands.</param>
    public static UpdateStatus Of(int? pending, DateTimeOffset? at, DateTimeOffset now, TimeSpan standsFor) =>
        pending is null || at is null || now - at > standsFor ? UpdateStatus.Unknown
        : pending is 0 ? UpdateStatus.UpToDate
        : UpdateStatus.Pending;

    /// <summary>Whether a node itself is; null without an agent, and if it is ignored.</summary>
    public static UpdateStatus? Of(NodeView node, DateTimeOffset now, TimeSpan standsFor) => node switch
    {
        { Agent: null } or { Policy: UpdatePolicy.Ignored } => null,
        { Status: NodeStatus.Offline } => UpdateStatus.Unknown,
        { Patches.Failure: not null } when PendingOn(node) is 0 => UpdateStatus.Unknown, // counted from lists that could not be renewed
        { Host: { PendingUpdates: 0, PackageListsAt: null } } when PendingOn(node) is 0 => UpdateStatus.Unknown, // counted from no lists
        _ => Of(PendingOn(node), CountedAt(node), now, standsFor),
    };

    /// <summary>
    /// Whether a guest is; null for one that can't be updated from here: a VM without an agent or with one of its own, a template, a
    /// container made from an image, a deleted or ignored one.
    /// </summary>
    public static UpdateStatus? Of(GuestView guest, DateTimeOffset now, TimeSpan standsFor) =>
        guest is { DeletedAt: null, Template: false, ReplacedBy: null, IsImage: false, Policy: not UpdatePolicy.Ignored }
        && GuestAgents.IsCovered(guest)
            ? Of(guest.ClaimedBy is null ? guest.Patches?.Pending : null, guest.Patches?.At, now, standsFor)
            : null;

    /// <summary>Updates pending on a node itself; null when not known.</summary>
    public static int? PendingOn(NodeView node) => PendingOn(node.Host, node.Patches);

    /// <summary>
    /// The newer of two counts: the one that a Proxmox VE host keeps, and that of its last check. Any other machine is as its last check or
    /// update found it. Null when not known.
    /// </summary>
    public static int? PendingOn(HostSeen? host, PatchState? found)
    {
        if (host is null)
        {
            return null;
        }

        if (host is { PendingUpdates: null, PendingUpdatesProblem: null or HostSeen.KeepsNoCount })
        {
            return found?.Pending;
        }

        if (found?.Pending is not { } pending)
        {
            return host is { PendingUpdates: 0, PackageListsAt: null } ? null : host.PendingUpdates;
        }

        // After an update the host is asked at once. All three times are by its own clock.
        if (found.Applied || host.PackageListsAt >= found.At || host.PackagesChangedAt >= found.At)
        {
            return host.PendingUpdates;
        }

        return pending is 0 && host.PackageListsAt is null ? null : pending;
    }

    /// <summary>When the lists behind a node's count were last known to be current; null when never.</summary>
    public static DateTimeOffset? CountedAt(NodeView node)
    {
        // A check that finds nothing new changes no list.
        if (node.Patches is { Pending: not null } found && found.At > node.Host?.PackageListsAt)
        {
            return found.At;
        }

        return node.Host?.PackageListsAt ?? node.Patches?.At;
    }

    /// <summary>How many of those are for security.</summary>
    public static int? SecurityOn(NodeView node) => PendingOn(node) switch
    {
        0 => 0,
        { } pending when node.Patches?.Security <= pending => node.Patches.Security,
        _ => null,
    };
}
