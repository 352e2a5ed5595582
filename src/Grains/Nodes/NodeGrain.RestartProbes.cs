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

// The probes of the guests around a restart of their host. A campaign has its own, since its guests leave before.
internal sealed partial class NodeGrain
{
    // They are stored in one write with the restart. Who insists on a restart means now, and waits for no guest.
    private async Task<NodeState> WithProbesOfGuests(NodeState node, OutboxEntry added)
    {
        var isNew = NodeMachine.Find(stored.State, added.Job.Id) is null;
        if (!isNew || added is not { Job: RebootHost { Forced: false }, Operation.Campaign: null }
            || !Capability.Has(Latest.Report, Capability.RestartProbes) || !await GrainFactory.AreAllSilosUpgraded())
        {
            return node;
        }

        var probes = ProbesAround(added.Operation);
        var now = clock.GetUtcNow();
        var before = new List<OutboxEntry>();
        var after = new List<OutboxEntry>();
        foreach (var guest in (Latest.Report?.Guests ?? []).Where(guest => guest.Status is GuestStatus.Running))
        {
            if (await GrainFactory.Find(GuestIds.Of(Key.Cluster, guest.Type, guest.Vmid), Sight.All) is not [{ Guest: not null } target]
                || target.Node.Name != Key.Node)
            {
                continue;
            }

            var order = await GrainFactory.OrderFor(probes, target);
            if (probes.Before(guest.Vmid, target, order, now).Value is { } first)
            {
                before.Add(first);
                after.Add(probes.After(guest.Vmid, target, order, now).Value!);
            }
        }

        var warned = added.Operation with { Warning = RestartProbes.StayStopped(Latest.Report?.Guests ?? []) };
        if (warned.Warning is not null)
        {
            node = NodeMachine.Replace(node, added with { Operation = warned });
        }

        return probes.Around(node, before, after);
    }

    // Afterwards nobody knows which guests ran.
    private static JobReport WithStoppedGuests(OutboxEntry entry, JobReport report)
    {
        if (entry is not { Job: RebootHost, Operation.Warning: { } stopped } || report.Outcome is not JobOutcome.Succeeded)
        {
            return report;
        }

        return report with { Warning = report.Warning is null ? stopped : $"{report.Warning.TrimEnd('.')}. {stopped}" };
    }

    private async Task DropProbesOfUnbegun(OutboxEntry entry, JobReport end)
    {
        if (entry.Job is RebootHost && end is { StartedAt: null, Outcome: JobOutcome.Failed or JobOutcome.Cancelled })
        {
            await stored.Replace(ProbesAround(entry.Operation).Drop(stored.State), this);
        }
    }

    private async Task<Job> WithProbesBefore(OutboxEntry after)
    {
        var before = await Operation(after.Operation.Follows!.Value).Get();
        return after.Job with { Protection = after.Job.Protection! with { Before = before?.Evidence?.Before } };
    }

    private static RestartProbes ProbesAround(OperationRecord restart) => new(restart.Id, restart.Node, restart.RequestedBy);
}
