using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Checks guests' health before and after their host's reboot. A campaign does this itself, as its guests leave first.</summary>
internal sealed class HostRebootChecks(NodeStore store, InventoryStore inventory, IGrainFactory grains, TimeProvider clock)
{
    private IReadOnlyList<GuestSeen> Guests => inventory.Latest.Report?.Guests ?? [];

    /// <summary>Adds the health checks around a new reboot, so that both are stored in one write.</summary>
    /// <param name="node">The state that has the job and is not stored yet.</param>
    /// <param name="added">The job. Anything but a reboot leaves the state as it is.</param>
    public async Task<NodeState> AddChecks(NodeState node, OutboxEntry added)
    {
        // A forced reboot is meant to happen now, so it waits for no guest.
        var isNewReboot = store.FindJob(added.Job.Id) is null && added is { Job: RebootHost { Forced: false }, Operation.Campaign: null };
        if (!isNewReboot || !Capability.Has(inventory.Latest.Report, Capability.RebootProbes) || !await grains.AreAllSilosUpgraded())
        {
            return node;
        }

        var probes = CreateProbes(added.Operation);
        var now = clock.GetUtcNow();
        var before = new List<OutboxEntry>();
        var after = new List<OutboxEntry>();
        foreach (var guest in Guests.Where(guest => guest.Status is GuestStatus.Running))
        {
            var found = await grains.Find(GuestIds.Of(store.Key.Cluster, guest.Type, guest.Vmid), ClusterScope.All);
            if (found is not [{ Guest: not null } target] || target.Node.Name != store.Key.Node)
            {
                continue;
            }

            var order = await grains.OrderFor(probes, target);
            if (probes.Before(guest.Vmid, target, order, now).Value is { } first)
            {
                before.Add(first);
                after.Add(probes.After(guest.Vmid, target, order, now).Value!);
            }
        }

        if (RebootProbes.StayStopped(Guests) is { } warning)
        {
            node = NodeMachine.Replace(node, added with { Operation = added.Operation with { Warning = warning } });
        }

        return probes.Around(node, before, after);
    }

    /// <summary>Copies the warning about guests that stay stopped into the result, because only the queued job knows which ran.</summary>
    public static JobReport AddStoppedGuestsWarning(OutboxEntry entry, JobReport report)
    {
        if (entry is not { Job: RebootHost, Operation.Warning: { } stopped } || report.Outcome is not JobOutcome.Succeeded)
        {
            return report;
        }

        return report with { Warning = report.Warning is null ? stopped : $"{report.Warning.TrimEnd('.')}. {stopped}" };
    }

    /// <summary>Drops the health checks of a reboot that has ended without starting.</summary>
    public async Task DropChecksIfNotStarted(OutboxEntry entry, JobReport end)
    {
        if (entry.Job is RebootHost && end is { StartedAt: null, Outcome: JobOutcome.Failed or JobOutcome.Cancelled })
        {
            await store.Save(CreateProbes(entry.Operation).Drop(store.State));
        }
    }

    private static RebootProbes CreateProbes(OperationRecord reboot) => new(reboot.Id, reboot.Node, reboot.RequestedBy);
}
