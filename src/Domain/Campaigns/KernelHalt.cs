namespace NannyOrleans.Domain.Campaigns;

/// <summary>When a campaign may go on that has halted because a node came back with the wrong kernel.</summary>
public static class KernelHalt
{
    /// <summary>The refusal while the kernel that came up in place of the new one is pinned for the next boot.</summary>
    public const string Pinned = "kernel-pinned";

    /// <summary>The refusal while the node runs the wrong kernel, or nobody knows which one it runs.</summary>
    public const string NotMended = "wrong-kernel";

    /// <summary>The node for whose kernel the campaign has halted; null when it has not halted for that.</summary>
    public static NodeProgress? NodeOf(CampaignState campaign)
    {
        if (campaign is not { Status: CampaignStatus.Halted, Current: { } node })
        {
            return null;
        }

        // Nothing else sends a node that has restarted back to its conditions.
        var isPutBack = node is { Step: NodeStep.Ready, Rebooted: true };
        return isPutBack || node.Work.Any(work => work.End is { WrongKernel: true }) ? node : null;
    }

    /// <summary>
    /// Why the campaign can't be resumed; null when it can. A person who has removed the new kernel, or pinned the old one for good, has
    /// accepted the one that runs.
    /// </summary>
    /// <param name="node">As <see cref="NodeOf"/> says.</param>
    /// <param name="seen">The node's last report.</param>
    /// <param name="now">The server's clock.</param>
    public static Refusal? Refusal(NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        if (seen is not { KernelRunning: { } running, KernelNewest: { } next } || !seen.IsFresh(now))
        {
            return new(NotMended, $"It is not known which kernel {node.Node} runs now. See that its agent reports, then resume.");
        }

        var wanted = node.Kernel ?? node.MissedKernel;
        if (running == wanted)
        {
            return null;
        }

        var removal = $"To remove that kernel instead: {NextBoot.DescribeRemoval(node.Node, wanted)}";

        // An older agent does not say that it has pinned a kernel: the next boot would then bring an older one than was due.
        var isNextOlder = string.CompareOrdinal(CampaignSteps.Sortable(next), CampaignSteps.Sortable(wanted)) < 0;
        if (running == next && (seen.KernelPinnedOnce ?? isNextOlder))
        {
            return new(
                Pinned,
                $"{node.Node} runs kernel {running}, which is pinned for its next boot because {wanted ?? "the new one"} did not come up. "
                + "Remove the pin there: proxmox-boot-tool kernel unpin --next-boot, then proxmox-boot-tool refresh. "
                + $"Then repair the new kernel, reboot the node and resume. {removal}");
        }

        if (running != next)
        {
            return new(
                NotMended,
                $"{node.Node} still runs kernel {running} and not {next}. "
                + $"Reboot the node into that kernel and resume. {removal}");
        }

        return null;
    }
}
