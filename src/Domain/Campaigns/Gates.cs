using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>The conditions before anything is done to a node. What is not known does not hold.</summary>
public static class Gates
{
    /// <summary>Bytes that must be free for <c>/</c>: an upgrade of Proxmox VE downloads and unpacks several hundred MiB.</summary>
    public const long RootBytes = 1L << 30;

    /// <summary>Bytes that must be free for <c>/boot</c>: a kernel and its initramfs.</summary>
    public const long BootBytes = 256L << 20;

    /// <summary>How far a node's clock may be from the server's: by it an agent tells whether it is too late to begin what it was asked for.</summary>
    public static readonly TimeSpan MostSkew = TimeSpan.FromMinutes(1);

    /// <summary>The oldest agent that can do what a campaign asks for.</summary>
    public static readonly Version LeastAgent = new(0, 1);

    /// <summary>The condition that HA manages no service that cannot leave the node, or is to stop those.</summary>
    public const string HaPinned = "ha-pinned";

    /// <summary>The condition that a node's package repositories are set up correctly.</summary>
    public const string RepositoryGate = "repositories";

    /// <summary>Before something is installed on a node.</summary>
    public static IReadOnlyList<GateResult> BeforePatch(CampaignState campaign, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
        BeforePatch(campaign, node, picture, QuorumCount.Of(picture, now), now);

    /// <summary>Before a node is drained or rebooted.</summary>
    public static IReadOnlyList<GateResult> BeforeTakeDown(CampaignState campaign, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
        BeforeTakeDown(campaign, node, picture, QuorumCount.Of(picture, now), now);

    /// <inheritdoc cref="BeforePatch(CampaignState, NodeName, ClusterPicture, DateTimeOffset)"/>
    internal static IReadOnlyList<GateResult> BeforePatch(CampaignState campaign, NodeName node, ClusterPicture picture, Outcome<QuorumCount> count, DateTimeOffset now) =>
        Of(campaign, node, picture, count, now, takesDown: false);

    /// <inheritdoc cref="BeforeTakeDown(CampaignState, NodeName, ClusterPicture, DateTimeOffset)"/>
    internal static IReadOnlyList<GateResult> BeforeTakeDown(CampaignState campaign, NodeName node, ClusterPicture picture, Outcome<QuorumCount> count, DateTimeOffset now) =>
        Of(campaign, node, picture, count, now, takesDown: true);

    /// <summary>Before a user reverts packages on a node of a cluster, because Proxmox's packages restart HA's services.</summary>
    public static IReadOnlyList<GateResult> BeforeRevert(CampaignState campaign, NodeName node, ClusterPicture picture, DateTimeOffset now)
    {
        var count = QuorumCount.Of(picture, now);
        return picture.Nodes.Count > 1 ? [Quorum(picture, count, now), Nodes(picture, count, now), Ha(campaign, node, picture, now)] : [];
    }

    /// <summary>While a node that is back is left alone: the cluster is whole and stays so.</summary>
    public static IReadOnlyList<GateResult> Settled(CampaignState campaign, NodeName node, ClusterPicture picture, DateTimeOffset now)
    {
        var count = QuorumCount.Of(picture, now);
        var wasDown = campaign.Nodes.Any(progress => progress.Node == node && (progress.Guests is not null || progress.Rebooted));
        var ceph = wasDown ? CephGates.Healthy(campaign.Order!, picture, now) : CephGates.BeforeInstallation(campaign.Order!, picture, now);
        return [Quorum(picture, count, now), Nodes(picture, count, now), Ha(campaign, node, picture, now), ceph];
    }

    /// <summary>
    /// Whether a node still has to say what taking it down means to Ceph: what it said before the step began may be from before its guests
    /// left.
    /// </summary>
    internal static bool IsToAnswerAgain(NodeProgress node, NodePicture? seen, DateTimeOffset now) =>
        seen is { Sees.Ceph: not null, AnswersTakeDown: true } && seen.HasAnswered(now) && seen.TakeDownAt <= node.Since;

    /// <summary>Whether all hold.</summary>
    public static bool Hold(this IReadOnlyList<GateResult> gates)
    {
        foreach (var gate in gates)
        {
            if (gate.Verdict is not GateVerdict.Pass)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Those that do not hold, as one sentence each.</summary>
    public static string Reasons(this IReadOnlyList<GateResult> gates) =>
        string.Join(" ", gates.Where(gate => gate.Verdict is not GateVerdict.Pass).Select(gate => gate.Reason).Distinct());

    private static List<GateResult> Of(CampaignState campaign, NodeName node, ClusterPicture picture, Outcome<QuorumCount> count, DateTimeOffset now, bool takesDown)
    {
        var order = campaign.Order!;
        var seen = picture.Find(node);
        if (order.Mode is PatchMode.DryRun)
        {
            return [Report(picture, seen, node, now), Agent(seen, node)];
        }

        // The restart of Ceph's daemons costs no vote and stops no guest.
        var rebootsHost = takesDown && !campaign.Nodes.Any(progress => progress.Node == node && progress.RestartedDaemons is not null);
        List<GateResult> gates =
        [
            Report(picture, seen, node, now),
            Quorum(picture, count, now),
            Nodes(picture, count, now),
            Ha(campaign, node, picture, now),
            takesDown ? CephGates.BeforeReboot(order, seen, picture, now) : CephGates.BeforeInstallation(order, picture, now),
            rebootsHost ? TasksAndDueBackup(campaign, seen, node) : Tasks(seen, node),
            Agent(seen, node),
            Window(campaign, now, takesDown),
            .. order.ByHand ? [] : CephGates.SameRelease(seen),
        ];
        if (rebootsHost)
        {
            gates.Insert(2, Votes(picture, count, node, now));
            gates.AddRange(BootGates.BeforeReboot(order, seen, picture));
            gates.AddRange(Guests(campaign, node, picture, now));
            gates.AddRange(DutyGates.OfContainers(campaign, seen));
            gates.AddRange(picture.Duties?.For(node) ?? []);
            if (order.ByHand)
            {
                gates.Add(HandOverGates.Packages(seen, node));
            }
        }
        else if (!takesDown && order.RemoveKernel is null && campaign.Current?.BadKernel is null)
        {
            gates.AddRange([Space(seen, node), .. BootGates.BeforeInstallation(order, seen), Repositories(order, seen, node)]);
        }

        return gates;
    }

    // Reports that are merely being fetched say nothing of how the cluster is: then that is what is said, by each condition that needs
    // them.
    private static GateResult Report(ClusterPicture picture, NodePicture? seen, NodeName node, DateTimeOffset now) => seen switch
    {
        _ when seen?.IsAwaited(now) is true => Wait("report", picture.Awaited(now)!),
        { At: null } or null => Wait("report", Unheard(seen, node)),
        _ when !seen.IsFresh(now) => Wait("report", $"{node} last reported at {seen.At:u}, longer than two of its intervals ago."),
        _ when seen.ClockAhead.Duration() > MostSkew => Wait("report", $"The clock of {node} is {seen.ClockAhead.Duration()} {(seen.ClockAhead > TimeSpan.Zero ? "ahead of" : "behind")} this server's: deadlines can't be checked."),
        { BootId: null } => Wait("report", $"{node} could not read its boot id."),
        { Guests: null } => Wait("report", $"{node} could not list its guests."),
        _ => Pass("report", $"{node} reported at {seen.At:u}."),
    };

    private static string Unheard(NodePicture? seen, NodeName node) => seen?.Agent is null
        ? $"{node} has no agent, so its state is unknown: install one there."
        : $"{node} has not reported since this server started: is its agent running?";

    private static GateResult Quorum(ClusterPicture picture, Outcome<QuorumCount> count, DateTimeOffset now) => count switch
    {
        { IsRefused: true } => Wait("quorum", count.Refusal.Message),
        { Value: { IsQuorate: false } votes } => Wait("quorum", votes.Seen < votes.Needed ? Online(votes)
            : picture.Awaited(now) ?? $"{votes.Online} of {votes.Expected} votes are known to be online; {votes.Needed} are needed."),
        { Value: var votes } => Pass("quorum", Online(votes!)),
    };

    private static string Online(QuorumCount votes) => $"{votes.Online} of {votes.Expected} votes are online; {votes.Needed} are needed.";

    private static GateResult Votes(ClusterPicture picture, Outcome<QuorumCount> count, NodeName node, DateTimeOffset now) => count switch
    {
        { IsRefused: true } => Wait("votes", count.Refusal.Message),
        { Value: { IsSingle: true } } => Pass("votes", $"{node} is alone: nobody else needs quorum."),
        { Value: var votes } when !votes!.IsUp(node) =>
            Wait("votes", picture.Awaited(now) ?? $"{node} is not known to be part of the quorum."),
        { Value: var votes } when votes!.SurvivesLossOf(node) => Pass("votes", $"{votes.OnlineWithout(node)} votes stay online without {node}; {votes.Needed} are needed."),
        { Value: var votes } when !votes!.CouldSurviveLossOf(node) => new("votes", GateVerdict.Never, TooFew(votes, node)),
        { Value: var votes } => Wait("votes", votes!.SeenWithout(node) < votes.Needed ? TooFew(votes, node)
            : picture.Awaited(now)
                ?? $"Only {votes.OnlineWithout(node)} votes are known to stay online without {node}; {votes.Needed} are needed."),
    };

    private static string TooFew(QuorumCount votes, NodeName node) =>
        $"Only {votes.OnlineWithout(node)} votes would stay online without {node}; {votes.Needed} are needed.";

    internal static GateResult Nodes(ClusterPicture picture, Outcome<QuorumCount> count, DateTimeOffset now)
    {
        if (picture.Disputed is [var number, ..])
        {
            return Wait("nodes", NumberClaims.Refused(number.Vmid, number.Nodes)!.Message);
        }

        if (count.IsRefused)
        {
            return Wait("nodes", count.Refusal.Message);
        }

        foreach (var member in picture.Nodes)
        {
            if (!member.IsFresh(now) && !member.IsHeard)
            {
                return Wait(
                    "nodes",
                    member.At is null
                        ? Unheard(member, member.Node)
                        : $"{member.Node} last reported at {member.At:u}: its state is unknown.");
            }

            if (member.IsFresh(now) && !count.Value.IsUp(member.Node))
            {
                return Wait("nodes", $"{member.Node} is not known to be part of the quorum.");
            }
        }

        return picture.Awaited(now) is { } awaited ? Wait("nodes", awaited) : Pass("nodes", "Every node is up and part of the quorum.");
    }

    internal static GateResult Ha(CampaignState campaign, NodeName node, ClusterPicture picture, DateTimeOffset now)
    {
        var own = campaign.Nodes.FirstOrDefault(one => one.Node == node)?.Maintenance ?? false;
        foreach (var voice in picture.Nodes.Where(one => one.IsFresh(now) && one.Sees is { Clustered: not false }))
        {
            if (voice.Sees!.Ha is not { } ha)
            {
                return Wait("ha", $"{voice.Node} could not read HA's state.");
            }

            if (!ha.Used)
            {
                continue;
            }

            if (ha.Disarmed is { } how)
            {
                return Wait("ha", $"HA is disarmed ({how}) and takes no maintenance mode up. To arm it: ha-manager crm-command arm-ha.");
            }

            // Without a service for a quarter of an hour its manager rests and writes nothing more.
            if (!ha.ManagerActive && !ha.Idle)
            {
                return Wait("ha", $"HA's manager has not written its state lately, as {voice.Node} sees it.");
            }

            if (ha.ServicesInError is [var service, ..])
            {
                return Wait("ha", $"HA has given up {service}: it is in state error.");
            }

            foreach (var (name, state) in ha.Nodes)
            {
                var ours = own && name == node.Value;
                if (state is not ("online" or "gone") && !(ours && state is "maintenance"))
                {
                    return Wait("ha", $"HA has {name} in state {state}.");
                }
            }

            if (ha is not { MaintenanceRequested: not null, Lrms: not null })
            {
                return Wait("ha", $"{voice.Node} does not say how HA's local managers are, or for which nodes maintenance mode is asked.");
            }

            if (ha.MaintenanceRequested.FirstOrDefault(name => !(own && name == node.Value)) is { } requested)
            {
                return Wait("ha", $"Maintenance mode is asked for {requested}, and not by this rolling update.");
            }

            foreach (var (name, lrm) in ha.Lrms)
            {
                if (ha.Nodes.GetValueOrDefault(name) is not "gone" && (!lrm.Alive || lrm.State is "lost_agent_lock"))
                {
                    return Wait("ha", lrm.Alive ? $"HA's local manager of {name} has lost its lock." : $"HA's local manager of {name} has not written its state lately.");
                }
            }
        }

        return !own && HaMoves(picture, now) is [_, ..] moving
            ? Wait("ha", $"HA is migrating {moving.Listed()}.")
            : Pass("ha", "HA is healthy, or not used.");
    }

    // Whoever patches such a guest meets it in the middle of its shutdown, and a node that is taken down may be the one that it comes to.
    private static string[] HaMoves(ClusterPicture picture, DateTimeOffset now) =>
    [
        .. picture.Nodes.Where(node => node.IsFresh(now)).SelectMany(node => node.Guests ?? []).Where(guest => guest.IsMovedByHa)
            .OrderBy(guest => guest.Vmid).Select(guest => $"{guest.Vmid} {guest.Name}"),
    ];

    internal static GateResult Tasks(NodePicture? seen, NodeName node) => seen?.RunningTasks switch
    {
        null => Wait("tasks", $"{node} could not say what backups, migrations and replications run there."),
        [] => Pass("tasks", $"No backup, migration or replication runs on {node}."),
        [var first, ..] => Wait("tasks", $"{node} is busy: {first}."),
    };

    // Proxmox VE does not make up for a job that its host has missed. Once guests have left or are shut down, waiting would be worse.
    private static GateResult TasksAndDueBackup(CampaignState campaign, NodePicture? seen, NodeName node)
    {
        var tasks = Tasks(seen, node);
        if (tasks.Verdict is not GateVerdict.Pass || seen?.DueBackup is not { } due)
        {
            return tasks;
        }

        var isEmptied = campaign.Nodes.Any(progress => progress.Node == node && progress is { Guests: not null, Step: not NodeStep.Ready });
        return isEmptied ? tasks : Wait("tasks", $"A reboot of {node} could cost its guests a backup: {due}.");
    }

    private static GateResult Agent(NodePicture? seen, NodeName node) => Version.TryParse(seen?.AgentVersion?.Split('-', '+')[0], out var version) switch
    {
        false => Wait("agent", $"{node} does not say which version its agent has."),
        true when version < LeastAgent => new("agent", GateVerdict.Wait, $"The agent of {node} is version {version}; at least {LeastAgent} is needed."),
        true => Pass("agent", $"The agent of {node} is version {version}."),
    };

    // Only while it is not decided yet what becomes of them: a guest is not shut down because nobody has measured or asked. What was
    // decided stands, but for HA's that cannot leave: whoever decided may not have known.
    private static IEnumerable<GateResult> Guests(CampaignState campaign, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
        campaign.Nodes.FirstOrDefault(one => one.Node == node) switch
        {
            { Guests: { } moves, Step: NodeStep.LastLook } => GuestMoves.Unforeseen(node, moves, picture),
            { Guests: not null, Step: not NodeStep.Ready } => [],
            { Guests: not null } =>
                GuestMoves.Conditions(campaign.OrderAt(node), node, picture, now).Where(gate => gate.Verdict is GateVerdict.Never),
            { } progress when SnapshotClearing.IsAnswerOld(progress, picture, now) =>
                [Wait("guests", $"Waiting for {node} to say where its guests can go without their snapshots.")],
            _ => WithGroups(GuestMoves.Conditions(campaign.OrderAt(node), node, picture, now), campaign, node, picture, now),
        };

    private static IEnumerable<GateResult> WithGroups(
        IReadOnlyList<GateResult> gates, CampaignState campaign, NodeName node, ClusterPicture picture, DateTimeOffset now) =>
        picture.Groups is { } groups && gates.Hold()
            ? gates.Append(groups.Condition(campaign, node, GuestMoves.Of(campaign.OrderAt(node), node, picture, now)))
            : gates;

    // Nobody is there to resume a schedule's halt. Its jobs carry the window's end themselves, and a node whose guests are leaving is
    // restarted for as long as the window is open.
    private static GateResult Window(CampaignState campaign, DateTimeOffset now, bool takesDown) => campaign switch
    {
        { Order.Scheduled: not null, Current.Work: not [] } => Pass("window", "Each task has its last moment to begin."),
        { Order.Scheduled: not null, Current.Guests: not null } => Window(campaign.Order, now, takesDown: false),
        _ => Window(campaign.Order!, now, takesDown),
    };

    private static GateResult Window(CampaignOrder order, DateTimeOffset now, bool takesDown)
    {
        if (order.WindowEnd is not { } end)
        {
            return Pass("window", "The window has no end.");
        }

        var needed = TimeSpan.FromSeconds(takesDown ? order.Limits.RebootSeconds : 0);
        return now + needed < end
            ? Pass("window", $"The window is open until {end:u}.")
            : new("window", GateVerdict.Never, takesDown
                && now < end ? $"The window ends at {end:u}; a reboot may take {needed}." : $"The window ended at {end:u}.");
    }

    private static GateResult Space(NodePicture? seen, NodeName node) => seen switch
    {
        null or { RootFreeBytes: null } or { BootFreeBytes: null } => Wait("space", $"{node} could not say how much space is free on / and /boot."),
        { RootFreeBytes: < RootBytes } => Wait("space", $"{node} has {seen.RootFreeBytes >> 20} MiB free on /; {RootBytes >> 20} are needed."),
        { BootFreeBytes: < BootBytes } => Wait("space", $"{node} has {seen.BootFreeBytes >> 20} MiB free on /boot; {BootBytes >> 20} are needed."),
        _ => Pass("space", $"{node} has {seen.RootFreeBytes >> 20} MiB free on / and {seen.BootFreeBytes >> 20} on /boot."),
    };

    private static GateResult Repositories(CampaignOrder order, NodePicture? seen, NodeName node) => seen?.RepositoryProblems switch
    {
        null => Wait(RepositoryGate, $"{node} could not say whether its package repositories are in order."),
        [] => Pass(RepositoryGate, $"The package repositories of {node} are in order."),
        [var first, ..] when order.AcceptRepositoryProblems => Pass(RepositoryGate, $"{first} (accepted)"),
        [var first, ..] => Wait(RepositoryGate, $"{node}: {first}"),
    };

    private static GateResult Pass(string name, string reason) => new(name, GateVerdict.Pass, reason);

    private static GateResult Wait(string name, string reason) => new(name, GateVerdict.Wait, reason);
}
