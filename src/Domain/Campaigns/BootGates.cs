using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>The conditions under which a host is expected to come back from its restart. A host without such parts has none.</summary>
internal static class BootGates
{
    /// <summary>The condition that all ZFS pools are online.</summary>
    public const string Pools = "pools";

    /// <summary>The condition that the boot partitions have room.</summary>
    public const string Partitions = AcceptedWarnings.BootPartitions;

    /// <summary>The condition that the kernel of the next boot can work.</summary>
    public const string Kernel = AcceptedWarnings.Kernel;

    // With less, the last copy may have been cut off. After an update a partition of 512 MiB may well have less than a kernel needs.
    private const long FullBelowBytes = 8L << 20;

    /// <summary>Before an installation, which may bring a kernel.</summary>
    public static IEnumerable<GateResult> BeforeInstallation(CampaignOrder order, NodePicture? seen) =>
        OfPartitions(order, seen, BootPartitions.KernelBytes);

    /// <summary>Before a restart.</summary>
    public static IEnumerable<GateResult> BeforeReboot(CampaignOrder order, NodePicture? seen, ClusterPicture picture) =>
        [.. OfPools(order, seen), .. OfPartitions(order, seen, FullBelowBytes), .. OfKernel(order, seen, picture)];

    /// <summary>True when a storage is on a pool that is not online. It does not name its pool, so all such must be accepted.</summary>
    public static bool IsDamaged(CampaignOrder order, NodePicture node, StorageSeen storage)
    {
        var isAccepted = Damaged(node).Any() && Damaged(node).All(pool => order.Allows(AcceptedWarnings.Pool(pool.Key)));
        return storage.Health is not (null or "ONLINE") && !isAccepted;
    }

    /// <summary>What a plan says about things that stop no reboot: pinned kernels, and pools that are accepted or unchecked.</summary>
    public static IEnumerable<string> Notes(CampaignOrder order, ClusterPicture picture)
    {
        foreach (var node in picture.Nodes)
        {
            foreach (var pool in Damaged(node).Where(pool => order.Allows(AcceptedWarnings.Pool(pool.Key))))
            {
                yield return $"{Describe(node, pool)} You have accepted that.";
            }

            if (node.Boot?.FindKernelAbovePin() is { } newer && order.RemoveKernel is null)
            {
                yield return $"Kernel {node.Boot.OwnersPin} is pinned on {node.Node}, so {newer} and later kernel fixes are not booted.";
            }
            else if (node.FailedKernel is { } failed && order.RemoveKernel is null)
            {
                yield return $"Kernel {failed} has failed on {node.Node}, so a pin keeps it from booting. "
                    + $"To remove it and the pin: {NextBoot.DescribeRemoval(node.Node, failed)}";
            }

            var hasZfs = node.Storages?.Any(storage => storage is { Type: "zfspool", Health: not null }) is true;
            if (hasZfs && node.ZfsPools is null && order.TakesDown())
            {
                yield return $"The agent of {node.Node} is too old to check ZFS pools and boot partitions before a reboot. "
                    + "Upgrade it, or see zpool status there.";
            }
        }
    }

    // A user who drains a node or reverts its kernel may be doing so to repair just this.
    private static GateResult[] OfKernel(CampaignOrder order, NodePicture? seen, ClusterPicture picture)
    {
        if (order.RemoveKernel is not null)
        {
            return KernelReverts.BeforeReboot(order, seen);
        }

        if (seen is null || order.ByHand || order.Allows(Kernel))
        {
            return [];
        }

        var accept = order.HowToAccept([Kernel]);
        if (FindBootProblem(order, seen, picture) is { } wrong)
        {
            return [new(Kernel, GateVerdict.Never, $"{seen.Node} is not rebooted. {wrong.Text} {wrong.Fix}. {accept}".TrimEnd())];
        }

        return FindKernelProblem(seen, picture) is { } problem
            ? [Wait(Kernel, $"{seen.Node} may not work after a reboot. {problem.TrimEnd('.')}. {accept}")]
            : [];
    }

    private static BootProblem? FindBootProblem(CampaignOrder order, NodePicture seen, ClusterPicture picture)
    {
        var skipped = new AppliedHold(string.Empty, [.. order.Exclusions.Where(name => name is KernelHolds.NewSeries)], null);

        // The agent moves our own pin to a newer kernel when it reboots.
        return seen.Boot is { } boot ? Find(boot) ?? Find(boot with { Kernel = seen.KernelNewest }) : null;

        BootProblem? Find(BootSeen next) => new NextBoot(seen.Node, next, seen.KernelRunning)
            .FindProblem([skipped, .. seen.Holds], picture.Nodes.Select(node => (node.Node, node.FailedKernel)));
    }

    private static string? FindKernelProblem(NodePicture seen, ClusterPicture picture)
    {
        if (seen.Boot?.Unknown is { } unknown)
        {
            return $"It is not known which kernel it would boot: {unknown}";
        }

        if (seen.HasUnfinishedPackages is true)
        {
            return seen.Boot?.Kernels is [.., { IsComplete: false } last] && last.Release != seen.KernelRunning
                ? $"Kernel {last.Release} could not be installed. Remove it: {NextBoot.DescribeRemoval(seen.Node, last.Release)}"
                : "It has unfinished packages. Run: dpkg --configure -a";
        }

        // An older agent doesn't read its boot loader.
        var isNew = seen is { Boot: null, KernelNewest: not null } && seen.KernelNewest != seen.KernelRunning;
        if (isNew && picture.Nodes.FirstOrDefault(node => node.FailedKernel == seen.KernelNewest && node.Node != seen.Node) is { } other)
        {
            return $"It would boot kernel {seen.KernelNewest}, which has failed on {other.Node}. Pin its running kernel";
        }

        return seen.KernelProblem;
    }

    private static IEnumerable<GateResult> OfPools(CampaignOrder order, NodePicture? seen)
    {
        if (seen?.ZfsPools is null)
        {
            return [];
        }

        var damaged = Damaged(seen).Where(pool => !order.Allows(AcceptedWarnings.Pool(pool.Key))).ToArray();
        if (damaged is [])
        {
            return [new(Pools, GateVerdict.Pass, $"The ZFS pools of {seen.Node} are online, or accepted.")];
        }

        var causes = string.Join(' ', damaged.Select(pool => Describe(seen, pool)));
        var accept = order.HowToAccept(damaged.Select(pool => AcceptedWarnings.Pool(pool.Key)));
        return [Wait(Pools, $"{causes} The node may not come back from a reboot. See zpool status there. {accept}")];
    }

    private static IEnumerable<GateResult> OfPartitions(CampaignOrder order, NodePicture? seen, long needed)
    {
        if (seen?.BootPartitions is not { } partitions || order.Allows(Partitions))
        {
            return [];
        }

        var accept = order.HowToAccept([Partitions]);
        if (partitions.FreeBytes is not { } free)
        {
            var unknown = $"The room on the boot partitions of {seen.Node} is not known: {partitions.Problem?.TrimEnd('.')}.";
            return [Wait(Partitions, $"{unknown} See proxmox-boot-tool status there. {accept}")];
        }

        var room = $"A boot partition of {seen.Node} has {free >> 20} MiB free";
        if (free >= needed)
        {
            return [new(Partitions, GateVerdict.Pass, $"{room}, and none has less.")];
        }

        var cure = "Remove old kernels with apt, then run proxmox-boot-tool refresh.";
        return [Wait(Partitions, $"{room}; {needed >> 20} are needed. {cure} {accept}")];
    }

    private static IEnumerable<KeyValuePair<string, string>> Damaged(NodePicture node) =>
        node.ZfsPools?.Where(pool => pool.Value is not "ONLINE") ?? [];

    private static string Describe(NodePicture node, KeyValuePair<string, string> pool) => pool.Value is HostSeen.UnknownPoolState
        ? $"The state of the ZFS pool {pool.Key} of {node.Node} is not known."
        : $"The ZFS pool {pool.Key} of {node.Node} is {pool.Value}.";

    private static GateResult Wait(string name, string reason) => new(name, GateVerdict.Wait, reason.TrimEnd());
}
