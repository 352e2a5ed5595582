using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;
using static NannyOrleans.Domain.Campaigns.CampaignSteps;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// Takes a node back from a bad kernel. If that kernel is running, the node is first drained and rebooted into the previous one. The
/// kernel is removed once the guests are back, because apt may need their DNS server or proxy.
/// </summary>
public static class KernelReverts
{
    /// <summary>Stands for the newest kernel of the named nodes in a request.</summary>
    public const string Newest = "newest";

    private const string NotRevertible = JobCode.NotRevertible;

    /// <summary>True for a kernel's release, such as <c>7.0.14-1-pve</c>.</summary>
    public static bool IsRelease(string text) => KernelHolds.FindMetapackage(text) is not null && PackagePattern.IsName(text);

    /// <summary>
    /// Lists the kernels that an order removes from a node, oldest first. An incomplete or failed one just below the bad one goes too,
    /// because it would become the default.
    /// </summary>
    public static string[] ListRemoved(CampaignOrder order, NodePicture? seen)
    {
        var installed = (seen?.Boot?.Kernels ?? []).Select(kernel => kernel.Release).ToArray();
        var bad = Array.FindAll(installed, release => order.RemoveKernel is { } named && DebianVersion.Order.Compare(release, named) >= 0);
        if (bad is [] || FindPrevious(order, seen) is not { } previous)
        {
            return bad;
        }

        return Array.FindAll(installed, release => DebianVersion.Order.Compare(release, previous) > 0);
    }

    /// <summary>Says what happens to a node, for its plan.</summary>
    public static string Describe(CampaignOrder order, NodePicture? seen)
    {
        var removed = ListRemoved(order, seen).Listed();
        var way = NeedsReboot(order, seen) ? $"reboots into kernel {FindPrevious(order, seen)}" : $"stays on kernel {seen?.KernelRunning}";
        return $"{seen?.Node} {way}. Kernel {removed} is removed, and held on all nodes until a newer version appears.";
    }

    /// <summary>
    /// Turns a campaign that has halted at a node into the revert of that node's kernel, so that a drained node stays drained. Null when
    /// the campaign or the plan is of another kind.
    /// </summary>
    public static Outcome<CampaignState>? TakeOver(CampaignState campaign, CampaignPlan plan, DateTimeOffset now)
    {
        if (!CanTakeOver(campaign, plan.Order))
        {
            return null;
        }

        if (plan.Refusal is { } refusal)
        {
            return refusal;
        }

        var halted = campaign.Current!;
        var isDrained = halted.Step
            is NodeStep.Back or NodeStep.Reboot or NodeStep.MaintenanceOff or NodeStep.CephFlagsOff or NodeStep.GuestsHome;
        var node = new NodeProgress(halted.Node, NodeStep.Preflight)
        {
            Agent = halted.Agent,
            Maintenance = halted.Maintenance,
            Guests = isDrained ? halted.Guests : null,
            CephDaemons = halted.CephDaemons,
            RunsOwnReboot = halted.RunsOwnReboot,
            HasFailedChecks = isDrained && halted.HasFailedChecks,
        };
        var note = $"The rolling update was ended to revert the kernel of {node.Node}.";
        var rest = campaign.Nodes.Select(one => one.Step is NodeStep.Pending ? one with { Step = NodeStep.Skipped, Note = note } : one);
        var taken = campaign with
        {
            Order = plan.Order,
            Status = CampaignStatus.Running,
            Reason = null,
            Harm = null,
            Probing = campaign.Probing is null ? null : campaign.Probing with { HaltsFor = null },
            Nodes = [.. rest],
        };
        var text = $"{plan.Order.RequestedBy} reverts kernel {plan.Order.RemoveKernel} on {node.Node}.";
        return taken.Go(node, NodeStep.Preflight, text, now);
    }

    /// <summary>True when an order reverts the kernel of just the node at which a campaign has halted.</summary>
    public static bool CanTakeOver(CampaignState campaign, CampaignOrder order) =>
        campaign is { Status: CampaignStatus.Halted, Order.ByHand: false, Current: { } node } && !IsBusy(node)
        && order is { RemoveKernel: not null, Nodes: [var only] } && only == node.Node;

    /// <summary>Replaces <see cref="Newest"/> with a release, and leaves out the nodes that don't have the kernel.</summary>
    internal static CampaignOrder Resolve(CampaignOrder order, ClusterPicture picture)
    {
        var nodes = picture.Nodes.Where(node => order.Nodes?.Contains(node.Node) is not false).ToArray();
        if (order.RemoveKernel is Newest)
        {
            var newest = nodes.SelectMany(node => node.Boot?.Kernels ?? []).Select(kernel => kernel.Release).Max(DebianVersion.Order);
            order = order with { RemoveKernel = newest ?? Newest };
        }

        var affected = nodes.Where(node => ListRemoved(order, node) is not []).Select(node => node.Node).ToArray();
        var reboots = nodes.Any(node => NeedsReboot(order, node));
        return order with
        {
            Nodes = order.Nodes ?? (affected is [] ? null : affected),
            Reboot = reboots ? RebootPolicy.IfNeeded : RebootPolicy.Never,
        };
    }

    /// <summary>Says why a node's kernel can't be reverted; null when it can.</summary>
    internal static Refusal? Refuse(CampaignOrder order, NodeName node, NodePicture? seen)
    {
        if (seen?.Boot is not { } boot)
        {
            return new(NotRevertible, $"The kernels of {node} are not known. Its agent must be reporting, and may need an upgrade.");
        }

        if (boot.Kernels.All(kernel => kernel.Release != order.RemoveKernel))
        {
            var installed = Wording.FirstOf([.. boot.Kernels.Select(kernel => kernel.Release).Reverse()], 5);
            return new(NotRevertible, $"{node} has no kernel {order.RemoveKernel}. It has {installed}.");
        }

        if (ListRemoved(order, seen).Contains(boot.OwnersPin))
        {
            return new(NotRevertible, $"Kernel {boot.OwnersPin} is pinned on {node}. Run there: proxmox-boot-tool kernel unpin");
        }

        return BeforeReboot(order, seen).Select(gate => new Refusal(NotRevertible, gate.Reason)).FirstOrDefault();
    }

    /// <summary>The condition that the previous kernel can bring the node up; empty when it holds, or no reboot is needed.</summary>
    internal static GateResult[] BeforeReboot(CampaignOrder order, NodePicture? seen)
    {
        if (!NeedsReboot(order, seen))
        {
            return [];
        }

        if (FindPrevious(order, seen) is not { } previous)
        {
            return [Forbid($"{seen!.Node} has no working kernel that is older than {order.RemoveKernel}.")];
        }

        return seen!.UnfitKernels?.GetValueOrDefault(previous) is { } reason
            ? [Forbid($"Kernel {previous} may not import the ZFS pools of {seen.Node}, because {reason}.")]
            : [];
    }

    /// <summary>True when a node runs the kernel that is to be removed, or a newer one.</summary>
    internal static bool NeedsReboot(CampaignOrder order, NodePicture? seen) =>
        order.RemoveKernel is { } bad && seen?.KernelRunning is { } running && DebianVersion.Order.Compare(running, bad) >= 0;

    /// <summary>Finds the kernel that a node goes back to; null for an order that reverts nothing.</summary>
    internal static string? FindPrevious(CampaignOrder order, NodePicture? seen)
    {
        if (order.RemoveKernel is not { } bad || seen?.Boot is not { } boot)
        {
            return null;
        }

        return boot.Kernels
            .Where(kernel => kernel.Release == seen.KernelRunning || (kernel.IsComplete && kernel.Release != seen.FailedKernel))
            .Select(kernel => kernel.Release)
            .LastOrDefault(release => DebianVersion.Order.Compare(release, bad) < 0);
    }

    /// <summary>Begins a node's turn once its conditions hold.</summary>
    internal static CampaignState Begin(CampaignState campaign, NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        var order = campaign.Order!;
        node = node with { BadKernel = ListRemoved(order, seen).FirstOrDefault(order.RemoveKernel), PatchedAt = now };
        var step = NeedsReboot(order, seen) ? order.ApproveReboots ? NodeStep.Approval : NodeStep.Ready : NodeStep.Back;
        return campaign.Go(node, step, Describe(order, seen), now);
    }

    /// <summary>Marks our kernel for removal after a failed trial if the order allows that, and otherwise says how to remove it.</summary>
    internal static NodeProgress MarkFailedTrial(CampaignOrder order, NodeProgress node, NodePicture seen)
    {
        var isOurs = seen.Boot?.Kernels.Any(kernel => kernel.Release == node.MissedKernel && kernel.IsOurs) is true;
        if (!node.Halts || node.MissedKernel is not { } kernel || seen.Boot is null || order.RemoveKernel is not null)
        {
            return node;
        }

        if (order.RemoveBadKernels && isOurs && seen.FailedKernel == kernel)
        {
            return node with { BadKernel = kernel };
        }

        var advice = $"To remove that kernel: {NextBoot.DescribeRemoval(node.Node, kernel)}";
        var isAdvised = node.Note?.EndsWith(advice, StringComparison.Ordinal) is true;
        return isAdvised || NeedsReboot(order with { RemoveKernel = kernel }, seen) ? node : node with { Note = $"{node.Note} {advice}" };
    }

    /// <summary>True when a node that is back has a kernel to be removed.</summary>
    internal static bool IsDue(CampaignState campaign, NodeProgress node) =>
        node is { BadKernel: not null, Failed: false } && campaign.Status is not CampaignStatus.Aborting
        && (campaign.Order!.RemoveKernel is null || !node.Halts);

    /// <summary>Takes the step <see cref="NodeStep.RemoveKernel"/>.</summary>
    internal static CampaignState Remove(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (node.Work is [] && NeedsReboot(campaign.Order!, picture.Find(node.Node)))
        {
            var again = NextBoot.DescribeRemoval(node.Node, node.BadKernel);
            return Halt(campaign, node, $"{node.Node} has booted the bad kernel since the plan was made. Revert it again: {again}", now);
        }

        if (node.Work is [])
        {
            return AtGates(campaign, node, Gates.BeforePatch(campaign, node.Node, picture, now), now, () => Ask(
                campaign, node, NodeStep.RemoveKernel, [new(next(), NodeWork.RemoveKernel, node.Node)],
                $"Removing kernel {node.BadKernel}.", now));
        }

        return AfterWork(campaign, node, now, () =>
        {
            var text = $"Kernel {node.BadKernel} was removed and is on hold.";
            var removed = node with { BadKernel = null, Note = node.Halts ? $"{node.Note} {text}" : text };
            return Restored(campaign.With(removed), removed, now);
        });
    }

    private static GateResult Forbid(string reason) => new(BootGates.Kernel, GateVerdict.Never, reason);
}
