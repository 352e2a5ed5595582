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

    /// <summary>The removal of old kernels.</summary>
    public const string OldKernels = "remove_old_kernels";

    /// <summary>Nightly security updates of guests.</summary>
    public const string Nightly = "nightly";

    /// <summary>The reboot of the server's own guest.</summary>
    public const string ServerReboot = "reboot_server";

    /// <summary>The offers that a request without names answers. Never add one, because scripts send that request unattended.</summary>
    public static IReadOnlyList<string> Unnamed { get; } =
        [Vms, .. UpdateSourceList.OfferedUnnamed, ServerReboot, Revert, OldKernels, Nightly];

    /// <summary>The offers to update something that the checks have found.</summary>
    public static IEnumerable<string> OfFindings => FoundSources.Kinds.Select(kind => kind.Name).Prepend(Vms);

    /// <summary>All offers.</summary>
    public static IEnumerable<string> All => [.. OfFindings, ServerReboot, Revert, OldKernels, Nightly];

    /// <summary>
    /// Works out what a yes without names means. It accepts the open offers and confirms the declined ones, so that sending it twice
    /// changes nothing more. Only when no offer is open does it take back a no, and only one that was itself given without names.
    /// </summary>
    public static Dictionary<string, bool> ReadUnnamedYes(IEnumerable<Offer> offers, ScheduleBook book)
    {
        var covered = offers.Where(offer => Unnamed.Contains(offer.Name)).ToArray();
        if (covered.Any(offer => !offer.IsDeclined))
        {
            return covered.ToDictionary(offer => offer.Name, offer => !offer.IsDeclined);
        }

        return covered.ToDictionary(offer => offer.Name, offer => book.DeclinedByName?.Contains(offer.Name) is not true);
    }
}
