using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Treats a new kernel series as the risk that it is: most host updates that broke something brought one. The first node to boot it is
/// watched like a canary.
/// </summary>
internal static class KernelSeries
{
    /// <summary>The series that a node would boot after getting these packages, if it is newer than the running one; else null.</summary>
    public static Version? FindNew(NodePicture? seen, IEnumerable<string> packages)
    {
        var newest = packages.Select(KernelHolds.ReadSeriesOfPackage).Append(KernelHolds.ReadSeries(seen?.KernelNewest)).Max();
        return KernelHolds.ReadSeries(seen?.KernelRunning) is { } running && newest > running ? newest : null;
    }

    /// <summary>True when no node of the cluster runs a series yet.</summary>
    public static bool IsUntried(Version series, ClusterPicture picture) =>
        picture.Nodes.All(node => KernelHolds.ReadSeries(node.KernelRunning) != series);

    /// <summary>True when a node is about to be the first with a new series, and other nodes are waiting for their turn.</summary>
    public static bool GoesFirst(CampaignState campaign, NodePicture seen, ClusterPicture picture) =>
        campaign.Order!.RemoveKernel is null && campaign.Nodes.Any(node => node.Step is NodeStep.Pending)
        && FindNew(seen, []) is { } series && IsUntried(series, picture);

    /// <summary>Leaves out the packages that only come with a new series, if the order skips that.</summary>
    public static string[] WithoutSkipped(CampaignOrder order, NodePicture? seen, string[] packages) =>
        order.Exclusions.Contains(KernelHolds.NewSeries)
            ? Array.FindAll(packages, package => !(KernelHolds.ReadSeriesOfPackage(package) > KernelHolds.ReadSeries(seen?.KernelNewest)))
            : packages;

    /// <summary>What a plan says about a new series; null when it brings none.</summary>
    public static string? Describe(CampaignPlan plan, ClusterPicture picture)
    {
        var getting = plan.Nodes.Where(node => node.Forecast?.NewKernelSeries is not null).ToArray();
        if (getting is not [var first, ..])
        {
            return null;
        }

        var series = first.Forecast!.NewKernelSeries!;
        var text = $"This update brings the new kernel series {series}.";
        if (first != plan.Nodes[^1] && plan.Order.TakesDown() && IsUntried(Version.Parse(series), picture))
        {
            var minutes = Wording.Count((int)Math.Ceiling(plan.Order.SoakSeconds / 60.0), "minute");
            text += $" {first.Node} boots it first, and is watched for {minutes} before the next node begins.";
        }

        // A hold only keeps a series from being installed.
        var seen = picture.Find(first.Node);
        var advice = seen is { Boot: not null } && KernelHolds.ReadSeries(seen.KernelNewest)?.ToString() == series
            ? $"remove it with {NextBoot.DescribeRemoval(first.Node, seen.KernelNewest)}"
            : $"hold or skip {KernelHolds.NewSeries}";
        return $"{text} To stay on the present series and still get its fixes, {advice}.";
    }
}
