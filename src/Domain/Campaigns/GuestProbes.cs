using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>How far the probes of one guest are. With neither a task nor a refusal, the guest can't be read at the moment.</summary>
/// <param name="Guest">The guest.</param>
/// <param name="Task">Its task; null when none is queued.</param>
/// <param name="Refusal">Why it can have none; null when it can.</param>
public sealed record GuestProbe(ProbedGuest Guest, OperationRecord? Task, Refusal? Refusal)
{
    /// <summary>The groups of a guest that is worse.</summary>
    public IReadOnlyList<Group> Groups { get; init; } = [];

    /// <summary>True when the guest is worse than before.</summary>
    public bool IsUnhealthy => Task?.Failure?.Code is JobCode.UnhealthyAfterReboot;
}

/// <summary>
/// Decides when a campaign checks the guests of a node: before its installation or drain, and when all are home. The checks are no step's
/// work, since HA and the node's reboot stop guests too. They go on beside the steps, also after a halt and after the end.
/// </summary>
public static class GuestProbes
{
    /// <summary>How long the probes before are waited for. They must not begin later.</summary>
    public static readonly TimeSpan BeforeTimeout = TimeSpan.FromMinutes(3);

    // A service that is still starting has ten minutes. Probes that end later mark their guest all the same.
    private static readonly TimeSpan AfterTimeout = TimeSpan.FromMinutes(12);
    private static readonly TimeSpan FreshFor = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan ShortestWatch = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SilentFor = TimeSpan.FromSeconds(30);

    /// <summary>The tasks that should be under way; null for none.</summary>
    public static RebootProbes? Due(CampaignState campaign)
    {
        var isDue = campaign.Probing?.Stage is ProbingStage.After || (campaign.Probing?.Stage is ProbingStage.Before && !campaign.IsOver);
        return isDue && campaign.Probing is { Round: { } round, Node: { } node } probing
            ? new(round, node, campaign.Order!.RequestedBy) { IsRepeat = probing.IsRepeat }
            : null;
    }

    /// <summary>Takes how far the probes that are due are. Gives the same state while one is awaited.</summary>
    public static CampaignState Take(CampaignState campaign, IReadOnlyList<GuestProbe> probes, DateTimeOffset now)
    {
        var probing = campaign.Probing!;
        var timeout = probing.Stage is ProbingStage.Before ? BeforeTimeout : AfterTimeout;
        if (probes.Any(probe => !HasEnded(probe) && now < (probe.Task?.CreatedAt ?? probing.Since) + timeout))
        {
            return campaign;
        }

        if (probing.Stage is ProbingStage.Before)
        {
            ProbedGuest[] guests = [.. probes.Select(probe => probe.Guest with { Unprobed = WhyNot(probe) })];
            return campaign with { Probing = probing with { Stage = ProbingStage.Away, Guests = guests } };
        }

        campaign = TellUnprobed(campaign, probes.Select(probe => probe.Guest with { Unprobed = WhyNot(probe) }), now);
        var well = probes.Where(probe => probe.Task?.Status is OperationStatus.Succeeded).Select(probe => probe.Guest).ToArray();
        var isWatched = !probing.IsRepeat && campaign.Current is { Step: NodeStep.Settle } node && CampaignMachine.IsCanary(campaign, node)
            && node.Deadline - now > ShortestWatch;
        campaign = campaign with { Probing = probing with { Stage = ProbingStage.Idle, Guests = isWatched ? well : [], IsRepeat = false } };
        if (well is not [])
        {
            campaign = campaign.Tell(probing.Node, $"The health checks of {Named(well)} pass as before.", now);
        }

        foreach (var probe in probes.Where(probe => probe.Task?.Warning is not null && !probing.IsRepeat))
        {
            campaign = campaign.Tell(probing.Node, $"{Named([probe.Guest])}: {probe.Task!.Warning!.TrimEnd('.')}.", now);
        }

        var worse = probes.Where(probe => probe.IsUnhealthy).ToArray();
        campaign = worse is [] ? campaign : WithUnhealthy(campaign, worse, now);
        return HaltForUnknown(campaign, probes);
    }

    /// <summary>True while a node must not be emptied, and the next one must not begin.</summary>
    internal static bool AreAwaited(CampaignState campaign) => Due(campaign) is not null;

    /// <summary>True when a node that is about to be emptied has guests that were not probed just now.</summary>
    internal static bool AreWanted(CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now)
    {
        if (campaign.Probing is not { } probing || node.Guests is not null)
        {
            return false;
        }

        var areFresh = probing.Stage is ProbingStage.Away && probing.Node == node.Node && now - probing.Since < FreshFor;
        return !areFresh && Running(node, picture) is not [];
    }

    /// <summary>
    /// Has the guests checked just before their node's installation, which can break them without any reboot. Null when the step may go on.
    /// </summary>
    internal static CampaignState? BeforeInstallation(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var isNext = node.Step is NodeStep.Preflight
            ? campaign.Order!.Guests is GuestsFirst.None
            : node.Work.All(work => work.End is { Succeeded: true });

        // Debian's fixes change nothing that a running guest uses.
        var mayHarmGuests = campaign.Order is { Mode: PatchMode.Apply, DebianSecurity: false };
        if (!isNext || !mayHarmGuests || !OwnReboots.AreUsed(campaign, picture.Find(node.Node)))
        {
            return null;
        }

        if (AreAwaited(campaign))
        {
            return Await(campaign, node, now);
        }

        // After a halt, the checks from before the first try still say what is normal.
        var isFirstTry = node is { PatchedAt: null, HasFailedChecks: false };
        return isFirstTry && AreWanted(campaign, node, picture, now) && Gates.BeforePatch(campaign, node.Node, picture, now).Hold()
            ? Begin(campaign, node, picture, next(), now)
            : null;
    }

    /// <summary>
    /// Begins a round before a drain. If the last one is from before the node's installation, it is concluded first, because otherwise
    /// what the installation has broken would count as normal.
    /// </summary>
    internal static CampaignState Renew(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, JobId round, DateTimeOffset now) =>
        campaign.Probing is { Stage: ProbingStage.Away } last && last.Node == node.Node && last.Since < node.PatchedAt
            ? AtTheirEnd(campaign, node, now)
            : Begin(campaign, node, picture, round, now);

    /// <summary>Begins a round with all guests that run. Which ones are stopped is not known yet: a migration may fail.</summary>
    internal static CampaignState Begin(CampaignState campaign, NodeProgress node, ClusterPicture picture, JobId round, DateTimeOffset now)
    {
        var probing = campaign.Probing! with
        {
            Stage = ProbingStage.Before,
            Round = round,
            Node = node.Node,
            Since = now,
            Guests = Running(node, picture),
        };
        return campaign with { Probing = probing };
    }

    /// <summary>Has the guests checked again, since the campaign does nothing more to them or to their node.</summary>
    internal static CampaignState AtTheirEnd(CampaignState campaign, NodeProgress? node, DateTimeOffset now)
    {
        if (campaign.Probing is not { Stage: ProbingStage.Away } probing || node is null or { Guests: null, PatchedAt: null }
            || probing.Node != node.Node)
        {
            return campaign;
        }

        var late = (node.Guests ?? []).Select(move => new ProbedGuest(move.Vmid, move.Name, "It did not run when the others were checked."));
        ProbedGuest[] guests = [.. probing.Guests.UnionBy(late, guest => guest.Vmid)];
        var probed = Array.FindAll(guests, guest => guest.Unprobed is null);
        var stage = probed is [] ? ProbingStage.Idle : ProbingStage.After;
        return TellUnprobed(campaign, guests, now) with { Probing = probing with { Stage = stage, Since = now, Guests = probed } };
    }

    /// <summary>Checks the guests of an updated node whose reboot is postponed. Null when the campaign may go on.</summary>
    internal static CampaignState? CheckWithoutReboot(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        if (node.PatchedAt is null)
        {
            return null;
        }

        if (campaign.Probing?.HaltsFor is not null)
        {
            return Halt(campaign, node, now);
        }

        var checking = AtTheirEnd(campaign, node, now);
        return AreAwaited(checking) ? checking : null;
    }

    /// <summary>Has the guests of a canary checked once more at the end of its watch; null when that is not due.</summary>
    internal static CampaignState? RepeatAfterWatch(CampaignState campaign, DateTimeOffset now) =>
        campaign.Probing is { Stage: ProbingStage.Idle, Guests: [_, ..] } probing
            ? campaign with { Probing = probing with { Stage = ProbingStage.After, Since = now, IsRepeat = true } }
            : null;

    /// <summary>Says what a node waits for, once that takes longer than usual.</summary>
    internal static CampaignState Await(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        if (now - campaign.Probing!.Since < SilentFor)
        {
            return campaign;
        }

        var gate = new GateResult("probes", GateVerdict.Wait, $"Waiting for the health checks of the guests of {campaign.Probing.Node}.");
        return CampaignSteps.Waiting(campaign, node, [gate], now);
    }

    /// <summary>Halts once for failed health checks. A user who resumes has seen them.</summary>
    internal static CampaignState Halt(CampaignState campaign, NodeProgress node, DateTimeOffset now) =>
        CampaignSteps.Halt(campaign with { Probing = campaign.Probing! with { HaltsFor = null } }, node, campaign.Probing!.HaltsFor!, now);

    private static ProbedGuest[] Running(NodeProgress node, ClusterPicture picture) =>
    [
        .. (picture.Find(node.Node)?.Guests ?? []).Where(guest => guest.Status is GuestStatus.Running)
            .Select(guest => new ProbedGuest(guest.Vmid, guest.Name)),
    ];

    private static bool HasEnded(GuestProbe probe) => probe.Refusal is not null || probe.Task?.Status.IsFinal() is true;

    private static string? WhyNot(GuestProbe probe)
    {
        if (probe.IsUnhealthy || probe.Task?.Status is OperationStatus.Succeeded)
        {
            return null;
        }

        if (probe.Task?.Failure is { } failure)
        {
            return $"The health checks could not run: {failure.Message.TrimEnd('.')}.";
        }

        return probe.Refusal?.Message ?? "The health checks have not ended in time.";
    }

    private static CampaignState TellUnprobed(CampaignState campaign, IEnumerable<ProbedGuest> guests, DateTimeOffset now)
    {
        foreach (var same in guests.Where(guest => guest.Unprobed is not null).GroupBy(guest => guest.Unprobed))
        {
            campaign = campaign.Tell(campaign.Probing!.Node, $"It is not known whether all works in {Named(same)}. {same.Key}", now);
        }

        return campaign;
    }

    private static CampaignState WithUnhealthy(CampaignState campaign, GuestProbe[] worse, DateTimeOffset now)
    {
        var probing = campaign.Probing!;
        var node = campaign.Nodes.First(one => one.Node == probing.Node);
        foreach (var probe in worse)
        {
            campaign = campaign.Tell(node.Node, $"{Named([probe.Guest])}: {probe.Task!.Failure!.Message}", now);
        }

        var text = $"Health checks have failed in {Named(worse.Select(probe => probe.Guest))}.";
        campaign = campaign.With(node with { Note = node.Note is null ? text : $"{node.Note} {text}" });

        var groups = worse.SelectMany(probe => probe.Groups).ToArray();
        string[] failed = [.. probing.FailedGroups, .. groups.Select(group => group.Name)];
        var stopped = Array.Find(groups, group => failed.Count(name => name == group.Name) >= group.StopAfterFailures);
        string? reason = null;
        if (HarmHalts.Halts(campaign, node) && worse.Any(probe => !HarmHalts.NeedsPassphrase(probe.Task!.Evidence?.StillFailing)))
        {
            campaign = HarmHalts.Record(campaign, node, text);
            reason = $"{text} {HarmHalts.Advise(node)}";
        }

        if (stopped is not null)
        {
            reason = $"{text} Group {stopped.Name} has reached its stop_after_failures. Fix its members, and then resume.";
        }

        return HaltBeforeNextNode(campaign with { Probing = probing with { FailedGroups = failed } }, node, reason);
    }

    // These guests could be checked before the update. One that its owner has stopped, locked or removed since ends with another code.
    private static CampaignState HaltForUnknown(CampaignState campaign, IEnumerable<GuestProbe> probes)
    {
        var node = campaign.Nodes.First(one => one.Node == campaign.Probing!.Node);
        var unknown = probes.Where(probe => !HasEnded(probe) || probe.Task?.Failure?.Code is JobCode.StateUnknown or JobCode.Timeout)
            .Select(probe => probe.Guest).ToArray();
        if (unknown is [] || campaign.Harm is not null || !HarmHalts.Halts(campaign, node))
        {
            return campaign;
        }

        var text = $"The health checks of {Named(unknown)} gave no result after the update.";
        return HaltBeforeNextNode(HarmHalts.Record(campaign, node, text), node, $"{text} Check the services yourself, then resume.");
    }

    private static CampaignState HaltBeforeNextNode(CampaignState campaign, NodeProgress node, string? reason)
    {
        var canSpread = node.Step is NodeStep.Settle or NodeStep.Ready or NodeStep.Approval
            && campaign.Nodes.Any(one => one.Step is NodeStep.Pending);

        // A halt for the node's own checks may have come first.
        return canSpread && campaign is { Status: not CampaignStatus.Halted, Probing.HaltsFor: null }
            ? campaign with { Probing = campaign.Probing with { HaltsFor = reason } }
            : campaign;
    }

    private static string Named(IEnumerable<ProbedGuest> guests) => guests.Select(guest => $"{guest.Vmid} {guest.Name}").ToArray().Listed();
}
