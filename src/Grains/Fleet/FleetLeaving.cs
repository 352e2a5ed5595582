using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Grains.Upgrades;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Fleet;

/// <summary>
/// Takes hosts, guests and clusters out of the fleet. Each step is idempotent and the entry in the lists goes last, so after a crash the
/// thing is still shown and the same call finishes the work. Operations and the audit log stay.
/// </summary>
public static class FleetLeaving
{
    /// <summary>Forgets a node, or without one the whole cluster.</summary>
    /// <returns>Why not; null when done.</returns>
    public static async Task<Refusal?> Forget(this IGrainFactory grains, ClusterId id, NodeName? only)
    {
        var cluster = grains.GetGrain<IClusterGrain>(id.Value);
        var all = (await cluster.View([])).Nodes;
        if (await grains.HeldByCampaign(id, only) is { } refusal)
        {
            return refusal;
        }

        await grains.Release(held => IsLast(all, only) && held.Cluster == id);
        foreach (var node in all.Where(node => only is null || node.Name == only))
        {
            await grains.GetGrain<IAgentUpgradesGrain>(id.Value).Forget(node.Name);
            await grains.Node(id, node.Name).Forget();
            string[] machines = [.. (node.Guests ?? []).Select(guest => guest.Id).Append(node.Agent?.Value).OfType<string>()];
            await grains.GetGrain<IUpdatesGrain>(0).Forget(machines);
            await grains.Release(held => held == new ExceptionTarget(id, null, node.Name)); // its guests may turn up on another node
            await cluster.ForgetNode(node.Name);
        }

        if ((await cluster.View([])).Nodes is [])
        {
            await grains.GetGrain<IFleetGrain>(0).Remove(id);
        }

        return null;
    }

    /// <summary>Forgets a deleted guest, so that the next one with its number starts without its holds.</summary>
    /// <returns>Why not; null when done.</returns>
    public static async Task<Refusal?> Forget(this IGrainFactory grains, ClusterId id, GuestView guest)
    {
        if (guest.DeletedAt is null)
        {
            return new("still-there", $"{guest.Name} is not known to be deleted. Delete it in Proxmox VE first, or forget its host.");
        }

        var cluster = grains.GetGrain<IClusterGrain>(id.Value);
        await Task.WhenAll((await cluster.View([])).Nodes.Select(node => grains.Node(id, node.Name).ForgetGuest(guest.Vmid)));
        await grains.Release(held => held == new ExceptionTarget(id, guest.Vmid, null));
        await cluster.ForgetGuest(guest.Vmid);
        return null;
    }

    /// <summary>Gives a host and its guests what people had set for a predecessor and its guests, then forgets the predecessor.</summary>
    /// <returns>Why not; null when done.</returns>
    public static async Task<Refusal?> Replace(this IGrainFactory grains, Target predecessor, Target successor)
    {
        var refusal = Succession.Refused(predecessor, successor)
            ?? await grains.HeldByCampaign(predecessor.Cluster, predecessor.Node.Name);
        if (refusal is not null)
        {
            return refusal;
        }

        var cluster = grains.GetGrain<IClusterGrain>(successor.Cluster.Value);
        var holds = grains.GetGrain<IPackageExceptionsGrain>(0);
        var (before, held) = (await grains.GetGrain<IClusterGrain>(predecessor.Cluster.Value).View([]), await holds.All());
        foreach (var heir in Succession.Heirs(predecessor, before, successor, await cluster.View([])))
        {
            var refused = heir.To.Vmid is { } vmid
                ? await cluster.AnnotateGuest(vmid, heir.Annotation)
                : await cluster.AnnotateNode(successor.Node.Name, heir.Annotation);
            foreach (var hold in heir.Holds(held))
            {
                refused ??= (await holds.Add(hold with { Id = ExceptionId.Parse(Ulid.NewUlid().ToString()) })).Refusal;
            }

            if (refused is not null)
            {
                return refused;
            }
        }

        await grains.Book().Inherit(predecessor.Cluster, successor.Cluster);
        return await grains.Forget(predecessor.Cluster, predecessor.Node.Name);
    }

    // Silence alone proves nothing: hosts reboot. Once a person has aborted, only hosts that report can still put anything back.
    private static async Task<Refusal?> HeldByCampaign(this IGrainFactory grains, ClusterId id, NodeName? only)
    {
        var all = (await grains.GetGrain<IClusterGrain>(id.Value).View([])).Nodes;
        return await grains.GetGrain<IClusterPatchOrchestrator>(id.Value).Get() switch
        {
            { Id: null } or { IsOver: true } => null,
            { Status: CampaignStatus.Aborting } when IsLast(all, only) && !all.Any(Succession.IsReporting) => null,
            _ => new("campaign-running", "A rolling update of this cluster has not ended. End it first."),
        };
    }

    private static bool IsLast(IEnumerable<NodeView> all, NodeName? only) =>
        only is null || all.All(node => node.Name == only || node.Hostname is null);

    private static async Task Release(this IGrainFactory grains, Func<ExceptionTarget, bool> isGone)
    {
        var holds = grains.GetGrain<IPackageExceptionsGrain>(0);
        foreach (var hold in (await holds.All()).Where(hold => isGone(hold.Target)))
        {
            await holds.Remove(hold.Id);
        }
    }

    private static INodeGrain Node(this IGrainFactory grains, ClusterId cluster, NodeName node) =>
        grains.GetGrain<INodeGrain>(new NodeKey(cluster, node).ToString());
}
