using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

internal enum BadKernel
{
    Absent,
    Installed,
    Running,
}

/// <summary>A node's kernels during a kernel revert. Any boot without a pin starts the bad kernel, until that is removed.</summary>
internal static class BadKernels
{
    public const string Bad = "7.0.14-1-pve";
    private const string Good = "6.17.4-1-pve";

    public static BadKernel AtStart(Model model, int node)
    {
        if (model.Order.RemoveKernel is null)
        {
            return BadKernel.Absent;
        }

        return (model.RunningBadKernel & (1 << node)) is 0 ? BadKernel.Installed : BadKernel.Running;
    }

    public static BadKernel AfterBoot(WorldNode node)
    {
        if (node.Kernel is BadKernel.Absent)
        {
            return BadKernel.Absent;
        }

        return node.IsPinnedOnce ? BadKernel.Installed : BadKernel.Running;
    }

    public static NodePicture AddTo(NodePicture report, Model model, WorldNode node)
    {
        if (model.Order.RemoveKernel is null)
        {
            return report;
        }

        string[] kernels = node.Kernel is BadKernel.Absent ? [Good] : [Good, Bad];
        return report with
        {
            KernelRunning = node.Kernel is BadKernel.Running ? Bad : Good,
            KernelNewest = kernels[^1],
            RebootRequired = node.Kernel is BadKernel.Installed,
            Boot = new([.. kernels.Select(kernel => new InstalledKernel(kernel, IsComplete: true, IsOurs: true))]) { Kernel = kernels[^1] },
        };
    }
}
