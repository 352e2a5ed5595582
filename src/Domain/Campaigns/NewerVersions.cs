using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Decides whether an approval that covers the downtime, rather than exact versions, also covers what is pending on a node by now.
/// </summary>
public static class NewerVersions
{
    private const int MostNamed = 5;

    /// <summary>Says what the update would do now that its plan didn't show; null when it may be installed.</summary>
    /// <param name="order">The approved rolling update.</param>
    /// <param name="node">The node.</param>
    /// <param name="approved">What the approved check listed.</param>
    /// <param name="pending">What a new check lists.</param>
    /// <param name="seen">The node's last report.</param>
    public static string? FindExcess(CampaignOrder order, NodeName node, PatchFindings approved, PatchFindings pending, NodePicture? seen)
    {
        // A newer kernel leaves another old one unused.
        var removed = pending.Removed.Except(approved.Removed).Where(name => !(order.RemoveOldKernels && IsOldKernel(name))).ToArray();
        if (removed is not [])
        {
            return Describe($"remove {Wording.FirstOf(removed, MostNamed)}");
        }

        var (before, after) = (ListNames(approved), ListNames(pending));
        if (KernelSeries.FindNew(seen, after) is { } series && series != KernelSeries.FindNew(seen, before))
        {
            return Describe($"bring the new kernel series {series}");
        }

        var showedReboot = order.Reboot is not RebootPolicy.IfNeeded || before.Any(NeedsReboot)
            || (order.Scheduled is not null && !ForbidsReboot(order, node));
        return !showedReboot && after.FirstOrDefault(NeedsReboot) is { } package ? Describe($"need a reboot for {package}") : null;

        bool NeedsReboot(string name) => RebootForecast.ReasonOf(name, seen) is not null;

        string Describe(string effect) => $"The update of {node} would now {effect}, which the approved plan didn't show.";
    }

    /// <summary>True when a node's approved plan expected no reboot. It is still updated, but not rebooted.</summary>
    internal static bool ForbidsReboot(CampaignOrder order, NodeName node) => order.WithoutReboot?.Contains(node) is true;

    private static string[] ListNames(PatchFindings found) => [.. found.Packages.Select(package => package.Name)];

    private static bool IsOldKernel(string package) =>
        KernelHolds.ReadSeriesOfPackage(package.Replace("-headers-", "-kernel-", StringComparison.Ordinal)) is not null;
}
