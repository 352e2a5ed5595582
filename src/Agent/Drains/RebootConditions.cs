using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Drains;

/// <summary>Checks on the node itself that the conditions still hold under which the server approved its reboot.</summary>
internal sealed class RebootConditions(PveNode node, RebootPlan plan)
{
    /// <summary>Says why the cluster can't do without a node; null when it can.</summary>
    public static string? FindQuorumObstacle(ClusterSeen? cluster, NodeName own, int votesNeeded)
    {
        if (cluster is not { Quorate: true })
        {
            return cluster is null ? "the cluster's members can't be read" : "this node has no quorum";
        }

        var others = cluster.Members.Where(member => member.Node != own).ToArray();
        if (Array.Find(others, member => !member.Online) is { } offline)
        {
            return $"{offline.Node} has gone offline";
        }

        var votes = others.Sum(member => member.Votes ?? 0) + (cluster.QDevice is { Voting: true, Votes: { } ofDevice } ? ofDevice : 0);
        return others is [] || votes >= votesNeeded ? null : $"only {votes} of the {votesNeeded} votes needed would stay online";
    }

    /// <summary>Says why the node must not reboot now; null when it may.</summary>
    public async Task<string?> FindObstacle()
    {
        var members = await node.Text("/etc/pve/.members");
        var corosync = await node.Read(() => HaFiles.Text(node.Host, "/etc/pve/corosync.conf"));
        var files = new PveFiles(members, null, null, []) { Corosync = corosync };
        var ha = new HaFiles(null, null, unread: true, default, []);
        var cluster = await new ClusterFacts(node.Host, new(node.Host)).Read(files, ha, null, [], node.Stopping);
        return FindQuorumObstacle(cluster, node.Name, plan.VotesNeeded) ?? await FindUndoneDrain();
    }

    /// <summary>Says why Ceph can't do without this node now; null when it can.</summary>
    public async Task<string?> FindCephObstacle()
    {
        var problem = plan.AsksCeph ? (await new CephStop(new(new(node.Host)), node.Name).Look(node.Stopping)).Problem : null;
        return problem is null ? null : $"Ceph cannot do without this node now: {problem}";
    }

    // The agent undoes a drain by its deadline, which a server that was away for that long doesn't know.
    private async Task<string?> FindUndoneDrain()
    {
        var maintenance = new MaintenanceCommand(node.Host, node.Reads, node.Clock, new(default, 60, node.Name, On: true));
        if (plan.NeedsMaintenance && await maintenance.Look(node.Stopping) is { AsAsked: not true } ofHa)
        {
            return ofHa.Problem?.Text ?? "the node is no longer in maintenance mode";
        }

        var setting = new SetCephFlag(default, 60, SetCephFlag.Allowed, On: true) { Osds = plan.Osds };
        IHostCommand flag = plan.Osds is null ? new CephFlagCommand(node.Host, setting) : new OsdFlagCommand(node.Host, setting);
        if (plan.NeedsNoOut && await flag.Look(node.Stopping) is { AsAsked: not true } ofCeph)
        {
            return ofCeph.Problem?.Text ?? "Ceph's noout flag is no longer set";
        }

        return null;
    }
}
