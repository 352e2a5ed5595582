using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>The conditions under which a host of a cluster is restarted without a campaign: a campaign's own, as far as they are about the cluster.</summary>
public static class RebootGates
{
    /// <summary>The refusal of a restart that the cluster could not bear now.</summary>
    public const string NotReady = WorkConflicts.ClusterNotReady;

    /// <summary>How long after a look at the conditions a restart may begin.</summary>
    public static readonly TimeSpan Life = CampaignJobs.RebootWithin;

    /// <summary>The order by which a single restart is judged.</summary>
    internal static readonly CampaignOrder Order = new(PatchMode.Apply, string.Empty) { Reboot = RebootPolicy.Always };

    private static readonly string[] OfCluster =
        ["report", "quorum", "votes", "nodes", "ha", CephGates.Gate, "tasks", BootGates.Pools, BootGates.Partitions, BootGates.Kernel];

    /// <summary>Whether there is anybody whom the restart of one of its hosts could harm.</summary>
    public static bool Apply(ClusterPicture picture) => picture.Nodes.Count > 1;

    /// <summary>Whether all nodes have said lately how they are, as a campaign wants it.</summary>
    public static ClusterPicture Fresh(ClusterPicture picture) =>
        new([.. picture.Nodes.Select(node => node with { Interval = node.Interval < CampaignReports.Pace ? node.Interval : CampaignReports.Pace })])
        {
            Disputed = picture.Disputed,
        };

    /// <summary>How the conditions stand.</summary>
    /// <param name="node">The host.</param>
    /// <param name="picture">The cluster.</param>
    /// <param name="others">As <see cref="Others"/> says.</param>
    /// <param name="now">The server's clock.</param>
    public static IReadOnlyList<GateResult> Of(NodeName node, ClusterPicture picture, GateResult others, DateTimeOffset now)
    {
        var campaign = new CampaignState { Order = Order };
        var ofCluster = Gates.BeforeTakeDown(campaign, node, Fresh(picture), now).Where(gate => OfCluster.Contains(gate.Name));
        return [.. ofCluster, .. ReleaseMoves.BeforeReboot(node, picture), others];
    }

    /// <summary>The conditions that a host without a cluster does not meet by its last report: it may not come back.</summary>
    public static IReadOnlyList<GateResult> OfSingleHost(ClusterPicture picture) =>
    [
        .. picture.Nodes.SelectMany(host => BootGates.BeforeReboot(Order, host, picture))
            .Where(gate => gate.Verdict is not GateVerdict.Pass),
    ];

    /// <summary>Another host's restart that stands in the way of this one, a campaign's among them; null when there is none.</summary>
    /// <param name="node">The host.</param>
    /// <param name="restart">Its restart.</param>
    /// <param name="restarts">Restarts of the cluster that have not ended.</param>
    public static OperationRecord? Other(NodeName node, JobId restart, IEnumerable<OperationRecord> restarts) =>
        restarts.Where(one => one is { Vmid: null } && one.Node != node).OrderBy(one => GivesWay(one, restart)).FirstOrDefault();

    /// <summary>Whether another restart gives way to this one unless it has been let go: of two that are asked for at once the first has its way.</summary>
    public static bool GivesWay(OperationRecord other, JobId restart) =>
        other.Status is OperationStatus.Pending && string.CompareOrdinal(other.Id.Value, restart.Value) > 0;

    /// <summary>The condition that no other host of the cluster is being restarted.</summary>
    /// <param name="other">As <see cref="Other"/> says.</param>
    public static GateResult Others(OperationRecord? other) => other is null
        ? new("restarts", GateVerdict.Pass, "No other node is being rebooted.")
        : new("restarts", GateVerdict.Wait, $"{other.Node} is being rebooted (operation {other.Id}).");

    /// <summary>The same condition while a campaign restarts daemons of Ceph, which is healthy between two; else null.</summary>
    /// <param name="campaign">The cluster's last campaign.</param>
    /// <param name="restart">The restart that is to begin. The campaign's own is not in its way.</param>
    public static GateResult? DaemonRestarts(CampaignState campaign, JobId restart) =>
        campaign is { IsOver: false, Current: { RestartedDaemons: not null, Guests: not null, Step: < NodeStep.CephFlagsOff } node }
        && node.Work.All(work => work.Job != restart)
            ? new("restarts", GateVerdict.Wait, $"Rolling update {campaign.Id} restarts the daemons of Ceph on {node.Node}.")
            : null;

    /// <summary>Why it is not restarted now, with what can be done about it; null when the conditions hold.</summary>
    public static Refusal? Refusal(NodeName node, IReadOnlyList<GateResult> gates) => Refusal(node.Value, gates);

    /// <summary>The same for a host, guest or machine.</summary>
    public static Refusal? Refusal(OperationRecord restart, IReadOnlyList<GateResult> gates) =>
        Refusal(restart.Vmid is null ? restart.Node.Value : restart.Name, gates);

    /// <summary>What a restart in a batch waits for, to follow the words "waiting for".</summary>
    public static string WaitsFor(IReadOnlyList<GateResult> gates) => $"the conditions of its reboot: {gates.Reasons().TrimEnd('.')}";

    /// <summary>A restart as it is queued when it has conditions: it is not sent before they were looked at in its turn.</summary>
    public static OutboxEntry Held(OutboxEntry restart, DateTimeOffset now)
    {
        // Its agent must not wait for a lock until the look is old.
        var job = restart.Job is RebootGuest ofGuest
            ? ofGuest with { WaitSeconds = Math.Min(ofGuest.WaitSeconds, (int)Life.TotalSeconds) }
            : restart.Job;
        return restart with { IsHeld = true, Job = job with { StartBy = now + Life } };
    }

    /// <summary>A restart on which somebody insists. That means now, and not whenever an agent that is away comes back.</summary>
    public static OutboxEntry Forced(OutboxEntry restart, DateTimeOffset now)
    {
        var job = restart.Job switch
        {
            RebootHost ofHost => ofHost with { Forced = true },
            RebootGuest ofGuest => ofGuest with { Forced = true },
            var other => other,
        };
        return restart with
        {
            Job = job with { StartBy = now + TimeSpan.FromSeconds(job.TimeoutSeconds) },
            Operation = restart.Operation with { Forced = true },
        };
    }

    private static Refusal? Refusal(string name, IReadOnlyList<GateResult> gates) => gates.Hold() ? null
        : new(NotReady, $"{name} is not rebooted: {gates.Reasons()} "
            + "Try again when that is so no more; whoever may force it says \"force\": true.");
}
