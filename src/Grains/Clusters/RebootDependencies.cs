using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>One look at the Backup Servers and QDevices that a restart concerns, for <see cref="DutyGates"/>.</summary>
/// <param name="grains">The control plane.</param>
/// <param name="clock">The server's clock.</param>
internal sealed class RebootDependencies(IGrainFactory grains, TimeProvider clock)
{
    private const int Most = 10_000;

    private readonly Dictionary<ClusterId, IReadOnlyList<NodeView>> views = [];
    private FleetDuties fleet = new([], []);
    private ClusterId own;
    private JobId? asker;
    private CampaignState? askingCampaign;

    /// <summary>Whether new reports are waited for. Otherwise they are only asked for, and a later look finds them.</summary>
    public bool AwaitsReports { get; init; }

    /// <summary>
    /// What the one who reads the reasons may see. Null for reasons that are stored: all who see the restarted machine's cluster read
    /// those, so they name nothing of another one.
    /// </summary>
    public ClusterScope? ClusterScope { get; init; }

    /// <summary>The conditions of a restart; empty when it concerns no Backup Server and no QDevice.</summary>
    public Task<IReadOnlyList<GateResult>> Before(OperationRecord restart)
    {
        asker = restart.Id;
        return Look(new(restart.Cluster, restart.Node), restart.Vmid, leaving: []);
    }

    /// <summary>The same before a campaign takes its present node down.</summary>
    public Task<IReadOnlyList<GateResult>> Before(ClusterId cluster, CampaignState campaign, ClusterPicture picture)
    {
        asker = campaign.Id;
        askingCampaign = campaign;
        return Look(new(cluster, campaign.Current!.Node), vmid: null, DutyGates.Leaving(campaign, picture, clock.GetUtcNow()));
    }

    private async Task<IReadOnlyList<GateResult>> Look(NodeKey node, Vmid? vmid, IReadOnlyList<GuestMove> leaving)
    {
        fleet = await grains.Links().Duties();
        own = node.Cluster;
        var gates = new List<GateResult>();
        if (await WhyUnknown(node, vmid, leaving) is { } unknown)
        {
            gates.Add(DutyGates.Unknown($"{unknown} The server's log says why."));
        }

        if (fleet.IsEmpty())
        {
            return gates;
        }

        var duties = (await Interrupted(node, vmid)).Where(duty => !DutyGates.GoesOn(duty, leaving));
        gates.AddRange(await Task.WhenAll(duties.Select(duty =>
        {
            var goesDownWithHost = vmid is null && duty.QDeviceOf == node.Cluster && leaving.All(move => move.Vmid != duty.Guest);
            return duty.BackupServer is { } server ? BackupServer(duty, server) : Vote(duty, goesDownWithHost ? node.Node : null);
        })));
        if (vmid is null && fleet.QDevices.Any(device => device.Cluster == node.Cluster))
        {
            gates.Add(await IsQDeviceUp(node.Cluster));
        }

        return gates;
    }

    // What can't be read holds up only what it may be a part of. The Backup Server in a container is seen by the agent of its host.
    private async Task<string?> WhyUnknown(NodeKey node, Vmid? vmid, IReadOnlyList<GuestMove> leaving)
    {
        if (fleet.Unread.Contains(node.Cluster))
        {
            return "The server can't read this cluster or machine now, so its Backup Servers and QDevices are not known.";
        }

        if (!fleet.Unread.Any(unread => unread.IsMachine))
        {
            return null;
        }

        var vm = fleet.InDoubt(node, vmid, await Nodes(node.Cluster)).FirstOrDefault(vm => leaving.All(move => move.Vmid != vm.Vmid));
        return vm is null ? null : $"The server can't read a machine now, which may be a Backup Server or a QDevice in the VM {vm.Name}.";
    }

    private bool Sees(ClusterId cluster) => ClusterScope?.Sees(cluster) ?? cluster == own;

    private async Task<GateResult> BackupServer(Duty duty, NodeKey server)
    {
        var picture = await Picture(server.Cluster, node => node.Node == server.Node);
        return DutyGates.IsIdle(duty.Name, picture.Find(server.Node), clock.GetUtcNow());
    }

    private async Task<GateResult> Vote(Duty duty, NodeName? together)
    {
        var cluster = duty.QDeviceOf!.Value;
        var picture = await Picture(cluster, _ => true);
        var restart = await FirstReboot(cluster, other => Task.FromResult(other.Vmid is null));
        var campaign = await CampaignOf(cluster);
        var isInTheWay = campaign.Id != asker && DutyGates.IsInTheWay(campaign, askingCampaign is not null);
        var gate = DutyGates.IsVoteSpare(duty.Name, new(picture, restart, isInTheWay ? campaign : null), together, clock.GetUtcNow());
        return Sees(cluster) ? gate : DutyGates.WithoutCluster(gate, duty.Name);
    }

    // Few things are restarted at a time, so those are asked whether they are the QDevice, and not the whole fleet.
    private async Task<GateResult> IsQDeviceUp(ClusterId cluster)
    {
        if (await FirstReboot(null, other => IsQDevice(new(other.Cluster, other.Node), other.Vmid)) is { } restart)
        {
            return Away(restart.Cluster, restart.Name);
        }

        var unended = await grains.GetGrain<ICampaignsGrain>(0).Select(new(0, Most) { Ended = false });
        foreach (var home in unended.Campaigns.Where(other => other.Campaign.Id != asker).Select(other => other.Cluster))
        {
            if (DutyGates.TakenDown(await CampaignOf(home)) is not { } node)
            {
                continue;
            }

            // A guest that was moved or stopped for it is not on the node now, and comes back by another stop or start.
            Vmid?[] affected = [null, .. (node.Guests ?? []).Select(move => (Vmid?)move.Vmid)];
            foreach (var vmid in affected)
            {
                if (await IsQDevice(new(home, node.Node), vmid))
                {
                    return Away(home, node.Node.Value);
                }
            }
        }

        return DutyGates.IsQDeviceUp(away: null);

        async Task<bool> IsQDevice(NodeKey node, Vmid? vmid) =>
            fleet.Unread.Contains(node.Cluster) || (await Interrupted(node, vmid)).Any(duty => duty.QDeviceOf == cluster);

        GateResult Away(ClusterId home, string name)
        {
            if (fleet.Unread.Contains(home))
            {
                return DutyGates.Unknown("A machine that the server can't read now is being rebooted. It may be this cluster's QDevice.");
            }

            return Sees(home) ? DutyGates.IsQDeviceUp(name) : DutyGates.QDeviceIsAway();
        }
    }

    // One that still waits in the line of its groups is not with its node. It looks at these conditions when its turn comes.
    private async Task<OperationRecord?> FirstReboot(ClusterId? cluster, Func<OperationRecord, Task<bool>> isMeant)
    {
        var query = new OperationQuery(OperationKind.Reboot, 0, Most)
        {
            Cluster = cluster?.Value,
            Statuses = [OperationStatus.Pending, OperationStatus.Running],
        };
        var unended = (await grains.GetGrain<IOperationsGrain>(0).List(query)).Operations;
        foreach (var other in unended.Where(other => other.Id != asker && other.Campaign != asker))
        {
            if (await isMeant(other)
                && (other.Status is OperationStatus.Running || await grains.NodeOf(other).Unended(other.Id) is not null))
            {
                return other;
            }
        }

        return null;
    }

    private async Task<IReadOnlyList<Duty>> Interrupted(NodeKey node, Vmid? vmid) =>
        fleet.Interrupted(node, vmid, await Nodes(node.Cluster));

    private async Task<IReadOnlyList<NodeView>> Nodes(ClusterId cluster)
    {
        if (!views.TryGetValue(cluster, out var nodes))
        {
            nodes = cluster.IsMachine ? [] : (await grains.ReadView(cluster)).Nodes;
            views[cluster] = nodes;
        }

        return nodes;
    }

    private async Task<ClusterPicture> Picture(ClusterId cluster, Func<NodePicture, bool> isWanted)
    {
        var picture = (await grains.GetGrain<IClusterGrain>(cluster.Value).Picture(pace: null)).Picture;
        var now = clock.GetUtcNow();
        if (AwaitsReports)
        {
            var wanted = picture.Nodes.Where(node => isWanted(node) && node.At != now);
            return RebootGates.Fresh(await grains.AwaitReports(cluster, picture, wanted, takenDown: null, clock));
        }

        foreach (var node in picture.Nodes.Where(node => isWanted(node) && (node.At is null || now - node.At >= CampaignReports.Pace)))
        {
            // Not to be had is an answer, too: its word becomes old, and the condition says so.
            _ = await grains.GetGrain<INodeGrain>(new NodeKey(cluster, node.Node).ToString()).Discover(new(null) { HostOnly = true });
        }

        return RebootGates.Fresh(picture);
    }

    private async Task<CampaignState> CampaignOf(ClusterId cluster)
    {
        if (askingCampaign is not null && cluster == own)
        {
            return askingCampaign;
        }

        return await grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value).Get();
    }
}
