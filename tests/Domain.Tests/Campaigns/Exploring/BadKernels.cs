using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

internal enum BadKernel
{
    Absent,
    Installed,
    Running,

    /// <summary>The node is rebooting into it, and will fall back.</summary>
    OnTrial,

    /// <summary>It is installed, and the node has fallen back from it and pinned the previous one.</summary>
    Failed,
}

/// <summary>A node's kernels. Any boot without a pin starts the bad kernel, until that is removed.</summary>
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

    public static BadKernel AfterUpdate(World world, int node) =>
        world.Model.BringsBadKernel && !world.IsKernelHeld ? BadKernel.Installed : world.Nodes[node].Kernel;

    public static BadKernel AtReboot(World world, int node, bool isPinned) =>
        world.Model.FailsTrial && !isPinned && world.Nodes[node].Kernel is BadKernel.Installed
            ? BadKernel.OnTrial
            : world.Nodes[node].Kernel;

    public static BadKernel AfterBoot(WorldNode node) => node.Kernel switch
    {
        BadKernel.Absent => BadKernel.Absent,
        BadKernel.OnTrial or BadKernel.Failed => BadKernel.Failed,
        _ => node.IsPinnedOnce ? BadKernel.Installed : BadKernel.Running,
    };

    public static WorkEnd EndReboot(WorldNode node) =>
        node.Kernel is BadKernel.Failed ? new(false, "It fell back.") { WrongKernel = true } : new(true, null);

    /// <summary>A user reverts the kernel of the node at which the campaign has halted; null when that is not possible.</summary>
    public static Outcome<CampaignState>? TakeOver(World world)
    {
        if (!world.Model.BringsBadKernel || world.Campaign is not { Order.RemoveKernel: null, Current: { } node })
        {
            return null;
        }

        var order = world.Model.Order with { Nodes = [node.Node], RemoveKernel = Bad, RemoveBadKernels = false };
        return KernelReverts.CanTakeOver(world.Campaign, order)
            ? CampaignMachine.Start(world.Campaign, World.Id(900_002), CampaignPlan.Of(order, world.Picture(), null, world.Now), world.Now)
            : null;
    }

    public static NodePicture AddTo(NodePicture report, Model model, WorldNode node)
    {
        if (model.Order.RemoveKernel is null && !model.BringsBadKernel)
        {
            return report;
        }

        string[] kernels = node.Kernel is BadKernel.Absent ? [Good] : [Good, Bad];
        var next = node.Kernel is BadKernel.Failed ? Good : kernels[^1];
        return report with
        {
            KernelRunning = node.Kernel is BadKernel.Running ? Bad : Good,
            KernelNewest = next,
            FailedKernel = node.Kernel is BadKernel.Failed ? Bad : null,
            RebootRequired = node.Kernel is BadKernel.Installed,
            Boot = new([.. kernels.Select(kernel => new InstalledKernel(kernel, IsComplete: true, IsOurs: true))]) { Kernel = next },
        };
    }
}
