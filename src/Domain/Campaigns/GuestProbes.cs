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
    public bool IsWorse => Task?.Failure?.Code is JobCode.WorseAfterRestart;
}

/// <summary>
/// Decides when a campaign probes the guests of a node: before the first thing that may stop one, and once all are home. The probes are no
/// step's work, since HA and the node's restart stop guests too. They go on beside the steps, also after a halt and after the end.
/// </summary>
public static class GuestProbes
{
    /// <summary>How long the probes before are waited for. They must not begin later.</summary>
    public static readonly TimeSpan BeforeTimeout = TimeSpan.FromMinutes(3);

    // A service that is still starting has ten minutes. Probes that end later mark their guest all the same.
    private static readonly TimeSpan AfterTimeout = TimeSpan.FromMinutes(12);
    private static readonly TimeSpan FreshFor = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan SilentFor = TimeSpan.FromSeconds(30);

    /// <summary>The tasks that should be under way; null for none.</summary>
    public static RestartProbes? Due(CampaignState campaign)
    {
        var isDue = campaign.Probing?.Stage is ProbingStage.After || (campaign.Probing?.Stage is ProbingStage.Before && !campaign.IsOver);
        return isDue ? new(campaign.Probing!.Round!.Value, campaign.Probing.Node!.Value, campaign.Order!.RequestedBy) : null;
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
        campaign = campaign with { Probing = probing with { Stage = ProbingStage.Idle, Guests = [] } };
        var well = probes.Where(probe => probe.Task?.Status is OperationStatus.Succeeded).Select(probe => probe.Guest).ToArray();
        if (well is not [])
        {
            campaign = campaign.Tell(probing.Node, $"The probes of {Named(well)} pass as before.", now);
        }

        var worse = probes.Where(probe => probe.IsWorse).ToArray();
        return worse is [] ? campaign : WithWorse(campaign, worse, now);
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

    /// <summary>Has the guests that were stopped probed again, since the campaign does nothing more to them.</summary>
    internal static CampaignState AtTheirEnd(CampaignState campaign, NodeProgress? node, DateTimeOffset now)
    {
        if (campaign.Probing is not { Stage: ProbingStage.Away } probing || node?.Guests is not { } moves || probing.Node != node.Node)
        {
            return campaign;
        }

        var stopped = moves.Where(move => move is not { Type: GuestType.Qemu, Way: GuestWay.Migrate or GuestWay.Ha })
            .Select(move => probing.Guests.FirstOrDefault(guest => guest.Vmid == move.Vmid)
                ?? new(move.Vmid, move.Name, "It did not run when the others were probed."))
            .ToArray();
        var probed = Array.FindAll(stopped, guest => guest.Unprobed is null);
        var stage = probed is [] ? ProbingStage.Idle : ProbingStage.After;
        return TellUnprobed(campaign, stopped, now) with { Probing = probing with { Stage = stage, Since = now, Guests = probed } };
    }

    /// <summary>Says what a node waits for, once that takes longer than usual.</summary>
    internal static CampaignState Await(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        if (now - campaign.Probing!.Since < SilentFor)
        {
            return campaign;
        }

        var gate = new GateResult("probes", GateVerdict.Wait, $"Waiting for the probes of the guests of {campaign.Probing.Node}.");
        return CampaignSteps.Waiting(campaign, node, [gate], now);
    }

    /// <summary>Halts once for a group that has had enough failures. A person who resumes has seen them.</summary>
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
        if (probe.IsWorse || probe.Task?.Status is OperationStatus.Succeeded)
        {
            return null;
        }

        if (probe.Task?.Failure is { } failure)
        {
            return $"The probes could not run: {failure.Message.TrimEnd('.')}.";
        }

        return probe.Refusal?.Message ?? "The probes have not ended in time.";
    }

    private static CampaignState TellUnprobed(CampaignState campaign, IEnumerable<ProbedGuest> guests, DateTimeOffset now)
    {
        foreach (var same in guests.Where(guest => guest.Unprobed is not null).GroupBy(guest => guest.Unprobed))
        {
            campaign = campaign.Tell(campaign.Probing!.Node, $"It is not known whether all works in {Named(same)}. {same.Key}", now);
        }

        return campaign;
    }

    private static CampaignState WithWorse(CampaignState campaign, GuestProbe[] worse, DateTimeOffset now)
    {
        var probing = campaign.Probing!;
        var node = campaign.Nodes.First(one => one.Node == probing.Node);
        foreach (var probe in worse)
        {
            campaign = campaign.Tell(node.Node, $"{Named([probe.Guest])}: {probe.Task!.Failure!.Message}", now);
        }

        var text = $"Worse after the restart: {Named(worse.Select(probe => probe.Guest))}.";
        campaign = campaign.With(node with { Note = node.Note is null ? text : $"{node.Note} {text}" });

        var groups = worse.SelectMany(probe => probe.Groups).ToArray();
        string[] failed = [.. probing.FailedGroups, .. groups.Select(group => group.Name)];
        var stopped = Array.Find(groups, group => failed.Count(name => name == group.Name) >= group.StopAfterFailures);
        string? haltsFor = null;
        if (stopped is not null && node.Step is NodeStep.Settle && campaign.Nodes.Any(one => one.Step is NodeStep.Pending))
        {
            haltsFor = $"{text} Group {stopped.Name} has reached its stop_after_failures. Fix its members, and then resume.";
        }

        return campaign with { Probing = probing with { FailedGroups = failed, HaltsFor = haltsFor } };
    }

    private static string Named(IEnumerable<ProbedGuest> guests) => guests.Select(guest => $"{guest.Vmid} {guest.Name}").ToArray().Listed();
}
