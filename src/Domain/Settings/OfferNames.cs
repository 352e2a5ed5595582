using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Settings;

/// <summary>The offers' names in requests and in <see cref="ScheduleBook.Answers"/>. A source is offered under its own name.</summary>
public static class OfferNames
{
    /// <summary>Updates of VMs through the QEMU guest agent.</summary>
    public const string Vms = "vm";

    /// <summary>Reverts of bad updates.</summary>
    public const string Revert = "revert";

    /// <summary>The apt pins that keep bad versions from unattended-upgrades.</summary>
    public const string BlockBadVersions = "block_bad_versions";

    /// <summary>The holds on packages that guests exclude from unattended-upgrades.</summary>
    public const string HoldBlacklisted = "hold_blacklisted";

    /// <summary>The isolation of guests while their applications are updated.</summary>
    public const string Isolate = "isolate";

    /// <summary>The removal of old kernels.</summary>
    public const string OldKernels = "remove_old_kernels";

    /// <summary>The removal of a new kernel that turns out to be bad.</summary>
    public const string BadKernels = "remove_bad_kernels";

    /// <summary>Debian's security fixes on nodes, every night.</summary>
    public const string NodeSecurity = "node_security";

    /// <summary>Nightly security updates of guests.</summary>
    public const string Nightly = "nightly";

    /// <summary>Weekly reboots of the guests that need one.</summary>
    public const string GuestReboots = "reboot_guests";

    /// <summary>Notifications only when something is down or needs a decision.</summary>
    public const string Quiet = "quiet";

    /// <summary>The reboot of the server's own guest.</summary>
    public const string ServerReboot = "reboot_server";

    /// <summary>
    /// Not an offer. It is stored as a no once the owner has answered offers separately, and from then on a declined offer can only be
    /// accepted by name. It is kept among the answers because older silos preserve those.
    /// </summary>
    public const string AllAtOnce = "all_at_once";

    /// <summary>The offers that a request without names answers. Never add one, because scripts send that request unattended.</summary>
    public static IReadOnlyList<string> Unnamed { get; } =
        [Vms, .. UpdateSourceList.OfferedUnnamed, ServerReboot, Revert, OldKernels, Nightly];

    /// <summary>The offers to update something that the checks have found.</summary>
    public static IEnumerable<string> OfFindings => FoundSources.Kinds.Select(kind => kind.Name).Prepend(Vms);

    /// <summary>All offers.</summary>
    public static IEnumerable<string> All =>
    [
        .. OfFindings, ServerReboot, Revert, BlockBadVersions, HoldBlacklisted, Isolate, OldKernels, BadKernels, Nightly, NodeSecurity,
        GuestReboots, Quiet,
    ];

    /// <summary>
    /// Works out what a yes without names means. It accepts the open offers and leaves the declined ones off. The exception is an owner
    /// who has declined everything in one answer and now reverses it.
    /// </summary>
    public static Dictionary<string, bool> ReadUnnamedYes(IEnumerable<Offer> offers, ScheduleBook book)
    {
        var covered = offers.Where(offer => Unnamed.Contains(offer.Name)).ToArray();
        var isReversal = covered.All(offer => offer.IsDeclined) && !IsDeclined(AllAtOnce, book);
        return covered.ToDictionary(offer => offer.Name, offer => isReversal || !offer.IsDeclined);
    }

    /// <summary>True when the owner's last answer to an offer was no.</summary>
    public static bool IsDeclined(string name, ScheduleBook book) => book.Answers?.GetValueOrDefault(name, true) is false;
}
