using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Looks whether the fleet can do without a host, guest or machine, for whoever restarts one without a campaign.</summary>
public static class NodeReboots
{
    /// <summary>How long hosts are waited for to say how they are: well within the time a call may take.</summary>
    public static readonly TimeSpan FreshReportTimeout = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(100);

    /// <summary>The conditions of a restart, by what agents say when they are asked now; empty where it has none.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="restart">The restart.</param>
    /// <param name="clock">The server's clock.</param>
    /// <param name="clusterScope">What the one who reads the reasons may see; null when they are stored.</param>
    public static async Task<IReadOnlyList<GateResult>> LookBeforeReboot(
        this IGrainFactory grains, OperationRecord restart, TimeProvider clock, ClusterScope? clusterScope = null)
    {
        var duties = new RebootDependencies(grains, clock) { AwaitsReports = true, ClusterScope = clusterScope };
        var looks = await Task.WhenAll(LookAtOwnCluster(grains, restart, clock), duties.Before(restart));
        return [.. looks.SelectMany(gates => gates)];
    }

    /// <summary>Queues a restart whose conditions were looked at, or refuses it. When this throws, it may be queued or not.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="entry">The restart.</param>
    /// <param name="gates">As <see cref="LookBeforeReboot"/> has found them.</param>
    /// <param name="queue">Queues it at its node, or in the line of its groups.</param>
    /// <param name="clock">The server's clock.</param>
    /// <returns>The operation or why there is none, with the conditions that were looked at last.</returns>
    public static async Task<(Outcome<OperationRecord> Started, IReadOnlyList<GateResult> Gates)> QueueReboot(
        this IGrainFactory grains, OutboxEntry entry, IReadOnlyList<GateResult> gates,
        Func<OutboxEntry, Task<Outcome<OperationRecord>>> queue, TimeProvider clock)
    {
        var restart = entry.Operation;
        if (gates is [])
        {
            return (await queue(entry), []);
        }

        if (RebootGates.Refusal(restart, gates) is { } refusal)
        {
            return (refusal, gates);
        }

        var queued = await queue(RebootGates.Held(entry, clock.GetUtcNow()));
        if (queued.IsRefused)
        {
            return (queued, []);
        }

        // Of several that are asked for at the same moment, each was alone when it was looked at. Now all of them are there to be seen.
        var last = new List<GateResult>();
        if (IsOfHost(restart))
        {
            last.Add(await grains.LookForOtherReboots(new(restart.Cluster, restart.Node), restart.Id, clock));
        }

        last.AddRange(await new RebootDependencies(grains, clock).Before(restart));
        var decided = await grains.DecideRestart(restart, last) ?? queued.Value;
        if (decided.Failure is { Code: RebootGates.NotReady } late)
        {
            return (late, last);
        }

        return (decided, last);
    }

    /// <summary>The condition that no other host of the cluster is being restarted.</summary>
    public static async Task<GateResult> LookForOtherReboots(this IGrainFactory grains, NodeKey host, JobId restart, TimeProvider clock)
    {
        var campaign = await grains.GetGrain<IClusterPatchOrchestrator>(host.Cluster.Value).Get();
        return await grains.LookForOtherReboots(host, restart, campaign, clock);
    }

    /// <summary>The same for a caller that has the cluster's rolling update.</summary>
    internal static async Task<GateResult> LookForOtherReboots(
        this IGrainFactory grains, NodeKey host, JobId restart, CampaignState campaign, TimeProvider clock)
    {
        if (RebootGates.DaemonRestarts(campaign, restart) is { } daemons)
        {
            return daemons;
        }

        var unended = new OperationQuery(OperationKind.Reboot, 0, Most) { Cluster = host.Cluster.Value, Statuses = [OperationStatus.Pending, OperationStatus.Running] };
        for (var began = clock.GetUtcNow(); ; await Task.Delay(Between, clock))
        {
            var other = RebootGates.Other(host.Node, restart, (await grains.GetGrain<IOperationsGrain>(0).List(unended)).Operations);
            if (other is null || !RebootGates.GivesWay(other, restart) || clock.GetUtcNow() - began > FreshReportTimeout)
            {
                return RebootGates.Others(other);
            }

            // It may have looked before this one was there to be seen, and be let go on the strength of that. While it is held nobody knows.
            if (await Node(grains, host with { Node = other.Node }).Unended(other.Id) is { IsHeld: false })
            {
                return RebootGates.Others(other);
            }
        }
    }

    /// <summary>Has a restart begin whose turn it is, or ends it, by how the conditions stand.</summary>
    /// <returns>The operation as it is now.</returns>
    public static Task<OperationRecord?> DecideRestart(
        this IGrainFactory grains, OperationRecord restart, IReadOnlyList<GateResult> gates) =>
        grains.NodeOf(restart).DecideRestart(restart.Id, RebootGates.Refusal(restart, gates));

    /// <summary>Has some nodes report, and gives their cluster once they have or <see cref="FreshReportTimeout"/> is over.</summary>
    internal static async Task<ClusterPicture> AwaitReports(
        this IGrainFactory grains, ClusterId cluster, ClusterPicture picture, IEnumerable<NodePicture> nodes, NodeName? takenDown,
        TimeProvider clock)
    {
        var began = clock.GetUtcNow();
        var asked = await Task.WhenAll(nodes.Select(async node => (node.Node, node.At, Refusal: await Ask(node))));
        var before = asked.Where(one => one.Refusal is null).ToDictionary(one => one.Node, one => one.At);
        while (before.Any(one => picture.Find(one.Key)?.At == one.Value) && clock.GetUtcNow() - began < FreshReportTimeout)
        {
            await Task.Delay(Between, clock);
            picture = (await grains.GetGrain<IClusterGrain>(cluster.Value).Picture(pace: null)).Picture;
        }

        return picture;

        // Only where there is Ceph does the host itself have more to say, which takes it longer.
        Task<Refusal?> Ask(NodePicture node) => Node(grains, new(cluster, node.Node))
            .Discover(new(null) { HostOnly = true, ForTakeDown = node.Node == takenDown && node.Sees?.Ceph is not null });
    }

    private static async Task<IReadOnlyList<GateResult>> LookAtOwnCluster(IGrainFactory grains, OperationRecord restart, TimeProvider clock)
    {
        if (!IsOfHost(restart))
        {
            return [];
        }

        var groups = new CampaignGroups(restart.Cluster, grains);
        var picture = await groups.WithHolds((await grains.GetGrain<IClusterGrain>(restart.Cluster.Value).Picture(pace: null)).Picture);
        var isSingle = !RebootGates.Apply(picture);
        if (isSingle && RebootGates.OfSingleHost(picture) is [])
        {
            return [];
        }

        picture = await groups.WithHolds(await grains.AwaitReports(restart.Cluster, picture, picture.Nodes, restart.Node, clock));
        if (isSingle)
        {
            return RebootGates.OfSingleHost(picture); // a person may have repaired it since that report
        }

        var others = await grains.LookForOtherReboots(new(restart.Cluster, restart.Node), restart.Id, clock);
        return RebootGates.Of(restart.Node, picture, others, clock.GetUtcNow());
    }

    private static bool IsOfHost(OperationRecord restart) => restart is { Vmid: null, Cluster.IsMachine: false };

    private static INodeGrain Node(IGrainFactory grains, NodeKey host) => grains.GetGrain<INodeGrain>(host.ToString());

    private const int Most = 1000;
}
