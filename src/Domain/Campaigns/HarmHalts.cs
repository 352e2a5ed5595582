using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Campaigns.CampaignSteps;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Something that worked before a node's update and doesn't now, on the node itself or in one of its guests.</summary>
/// <param name="Node">The node.</param>
/// <param name="Text">What has failed.</param>
/// <param name="Updated">The nodes that already had the update.</param>
/// <param name="Agent">The node's agent, by which its update can be reverted.</param>
public sealed record UpdateHarm(NodeName Node, string Text, IReadOnlyList<NodeName> Updated, AgentId? Agent);

/// <summary>
/// Keeps an update that has done harm from the other nodes. The campaign halts, and no schedule goes on until a user has resumed it or has
/// started another one.
/// </summary>
public static class HarmHalts
{
    /// <summary>The refusal of a schedule's campaign.</summary>
    public const string Unresolved = "unresolved-harm";

    private static readonly string[] DiskDirectories = ["/dev/mapper/", "/dev/disk/", "/dev/zvol/"];

    private static readonly string[] ProxmoxServices =
        ["corosync", "pve-cluster", "pvedaemon", "pveproxy", "pvestatd", "pvescheduler", "pve-firewall", "pve-ha-crm", "pve-ha-lrm"];

    /// <summary>True when failed checks are explained by a service that waits for its passphrase, as it would after any reboot.</summary>
    public static bool NeedsPassphrase(IReadOnlyList<ProbeResult>? failed)
    {
        var checks = failed.ToChecks();
        return checks.Any(result => result.Failure?.Type is FailureType.NeedsPassword)
            && checks.All(result => CanDependOnPassphrase(result.Id));
    }

    /// <summary>Refuses a schedule's campaign that would bring a harmful update to a further node; null when it may start.</summary>
    internal static Refusal? RefuseAfter(UpdateHarm? harm, CampaignPlan plan)
    {
        if (harm is null || !IsGuarded(plan.Order) || plan.Nodes.All(node => harm.Updated.Contains(node.Node)))
        {
            return null;
        }

        const string Fix = "Schedules don't update the other nodes until you have started a rolling update yourself.";
        return new(Unresolved, $"The last rolling update did harm on {harm.Node}. {harm.Text} {Fix}");
    }

    /// <summary>The same while a node fails its health checks, whichever task has updated it.</summary>
    internal static Refusal? RefuseWhileBroken(CampaignOrder order, ClusterPicture picture)
    {
        if (!IsGuarded(order) || picture.Nodes.FirstOrDefault(node => node.Watch is { IsUnhealthy: true }) is not { } broken)
        {
            return null;
        }

        const string Fix = "Schedules update no node until that is fixed, or you accept its state on its page.";
        return new(Unresolved, $"{broken.Node} has failed its health checks since its last update. {Fix}");
    }

    /// <summary>The harm that a new campaign inherits. A user who starts an installation has decided to go on.</summary>
    internal static UpdateHarm? Inherit(UpdateHarm? harm, CampaignOrder order) =>
        order is { Mode: PatchMode.Apply, Scheduled: null, ByHand: false } ? null : harm;

    /// <summary>Forgets harm that can't spread, because every node has the update.</summary>
    internal static CampaignState ForgetIfEverywhere(CampaignState campaign, ClusterPicture picture) =>
        campaign.Harm is { } harm && picture.Nodes.All(node => harm.Updated.Contains(node.Node)) ? campaign with { Harm = null } : campaign;

    /// <summary>True when harm on a node halts the campaign. <c>skip-node</c> asks to go on, but not after the canary.</summary>
    internal static bool Halts(CampaignState campaign, NodeProgress node) =>
        campaign.Order!.OnFailure is FailurePolicy.Stop || CampaignMachine.IsCanary(campaign, node);

    /// <summary>Records harm on a node.</summary>
    internal static CampaignState Record(CampaignState campaign, NodeProgress node, string text)
    {
        // A node that waits for its reboot doesn't run the update yet.
        var updated = campaign.Nodes.Where(
            one => (one.PatchedAt is not null && !one.WaitsForOthers) || one.Step is NodeStep.Done || one.Node == node.Node);
        return campaign with { Harm = new(node.Node, text, [.. updated.Select(one => one.Node)], node.Agent) };
    }

    /// <summary>Records a halt as harm if the node has not come back from its reboot, or not with its new kernel.</summary>
    internal static CampaignState RecordFailedBoot(CampaignState campaign, NodeProgress node, string reason)
    {
        if (campaign is not { Harm: null, Probing: not null, Order.ByHand: false })
        {
            return campaign;
        }

        var isAway = node.Step is NodeStep.Reboot && !HasStayedUp(node);
        var isNotRestored = node is { Rebooted: true, Step: NodeStep.Back or NodeStep.Ready };
        return isAway || isNotRestored ? Record(campaign, node, reason) : campaign;
    }

    /// <summary>Has the campaign halt when an updated node's turn is over, if another node would follow.</summary>
    internal static CampaignState BeforeNextNode(CampaignState campaign, NodeProgress node, string text)
    {
        var spreads = node is { Rebooted: true, Failed: false, Halts: false } && campaign.Nodes.Any(one => one.Step is NodeStep.Pending);
        return spreads && Halts(campaign, node) && campaign.Probing is { } probing
            ? Record(campaign, node, text) with { Probing = probing with { HaltsFor = probing.HaltsFor ?? $"{text} {Advise(node)}" } }
            : campaign;
    }

    /// <summary>Tells a user what to do about a halt.</summary>
    internal static string Advise(NodeProgress node)
    {
        var ofKernel = node is { Rebooted: true, HasNewKernel: true }
            ? $" To go back to the previous kernel instead: {NextBoot.DescribeRemoval(node.Node, node.Kernel)}"
            : null;
        return $"Fix the cause or revert the update of {node.Node}, then resume.{ofKernel}";
    }

    /// <summary>Halts for a node that has failed its health checks after its installation; null when it hasn't.</summary>
    internal static CampaignState? AfterInstallation(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        if (node.Work is not [{ End: { HasFailedChecks: true, Detail: { } text } }] || !Halts(campaign, node))
        {
            return null;
        }

        node = node with { HasFailedChecks = true };

        // Debian's fixes have been reverted already, so another revert would undo an earlier update.
        var advice = campaign.Order!.DebianSecurity ? "Fix the cause, then resume." : Advise(node);
        return Halt(Record(campaign.With(node), node, text), node, $"{text} {advice}", now);
    }

    /// <summary>
    /// Deals with the health checks of a node that has just come back. No guest returns to a node that has failed them. Without guests
    /// elsewhere, the halt waits until the guests have been started and checked.
    /// </summary>
    internal static CampaignState AfterReboot(CampaignState campaign, WorkEnd? reboot, DateTimeOffset now)
    {
        if (reboot is not { HasFailedChecks: true, Detail: { } text })
        {
            return campaign;
        }

        var node = campaign.Current! with { HasFailedChecks = !reboot.NeedsPassphrase, NeedsPassphrase = reboot.NeedsPassphrase };
        node = node with { Note = text };
        campaign = campaign.With(node).Tell(node.Node, text, now);
        if (reboot.NeedsPassphrase)
        {
            return campaign;
        }

        campaign = Record(campaign, node, text);
        var moves = node.Guests ?? [];
        var mayStayDrained = moves.Any(move => move.Way is GuestWay.Migrate or GuestWay.Ha)
            || (node.Maintenance && !moves.Any(move => move.ThroughHa));
        if (campaign.Probing is { } probing && !mayStayDrained)
        {
            return campaign with { Probing = probing with { HaltsFor = $"{text} {Advise(node)}" } };
        }

        var stopped = moves.Where(move => move.ThroughHa).Select(move => $"{move.Vmid} {move.Name}").ToArray();
        var ofHa = stopped is [] ? string.Empty : $" HA keeps {stopped.Listed()} stopped.";
        return Halt(campaign, node, $"{text} It stays drained.{ofHa} {Advise(node)}", now);
    }

    /// <summary>
    /// After a resume, keeps a node drained until its checks pass or a user has accepted its state. Null when its guests may return.
    /// </summary>
    internal static CampaignState? BeforeReturn(CampaignState campaign, NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        // Until then the halt is still to come, and the guests that stayed on the node must be started first.
        var wasResumed = node.HasFailedChecks && (node.Rebooted || node.BadKernel is not null) && campaign.Harm is null;
        return wasResumed && seen?.Watch is { Problem: { } problem } ? AwaitRecovery(campaign, node, problem, node.Deadline, now) : null;
    }

    /// <summary>Waits for a node's second health check before the next node begins, and halts if it fails; else null.</summary>
    internal static CampaignState? AfterSecondCheck(CampaignState campaign, NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        var isLast = campaign.Nodes.All(one => one.Step is not NodeStep.Pending);
        if (isLast || node.NeedsPassphrase || seen?.Watch is not { } watch || watch.Since < campaign.StartedAt)
        {
            return null;
        }

        var limit = CampaignMachine.Limit(campaign.Order!, NodeStep.Preflight);
        var isFromEarlierTry = watch.IsUnhealthy && watch.Since < node.PatchedAt && Halts(campaign, node);
        if (node.HasFailedChecks || isFromEarlierTry)
        {
            return watch.Problem is null ? null : AwaitRecovery(campaign, node, watch.Problem, node.Deadline + limit, now);
        }

        if (!Halts(campaign, node))
        {
            return null;
        }

        if (watch.Problem is null && now < (watch.LookAt > node.Deadline ? watch.LookAt : node.Deadline) + limit)
        {
            return Waiting(campaign, node, [new("probes", GateVerdict.Wait, $"Waiting for the second health check of {node.Node}.")], now);
        }

        const string Unknown = "Its second health check has not run, so it is not known whether its services have stayed up.";
        return HaltFor(campaign, node, watch.Problem ?? Unknown, now);
    }

    private static CampaignState AwaitRecovery(
        CampaignState campaign, NodeProgress node, string problem, DateTimeOffset until, DateTimeOffset now)
    {
        var reason = $"{node.Node} has not passed its health checks again. To go on anyway, accept its state: nannyctl accept {node.Node}";
        return now < until
            ? Waiting(campaign, node, [new("probes", GateVerdict.Wait, reason)], now)
            : HaltFor(campaign, node, problem, now);
    }

    private static CampaignState HaltFor(CampaignState campaign, NodeProgress node, string text, DateTimeOffset now)
    {
        node = node with { HasFailedChecks = true, Note = text };
        return Halt(Record(campaign.With(node), node, text), node, $"{text} {Advise(node)}", now);
    }

    private static bool CanDependOnPassphrase(CheckId check) => check.Type switch
    {
        CheckType.Storage => true,
        CheckType.GuestDevice => DiskDirectories.Any(directory => check.Name.StartsWith(directory, StringComparison.Ordinal)),
        _ => !check.IsOfNode && !ProxmoxServices.Contains(check.Service),
    };

    private static bool IsGuarded(CampaignOrder order) =>
        order is { Mode: PatchMode.Apply, Scheduled: not null, OnFailure: FailurePolicy.Stop };
}
