using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

// Restarts that wait for a Backup Server's tasks, or for a cluster that needs its QDevice.
internal sealed partial class BatchGrain
{
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(5);

    private readonly Dictionary<JobId, (string Reason, DateTimeOffset At)> unready = [];
    private readonly HashSet<JobId> rebootsOfServer = [];

    private bool WasLookedAtLately(JobId restart) =>
        unready.TryGetValue(restart, out var last) && (clock.GetUtcNow() - last.At).Duration() < LookAgainAfter;

    // Not known: it waits, and is tried again until it is too late to begin.
    private async Task<(bool Known, Refusal? Refusal)> TryReboot(OutboxEntry entry)
    {
        if (stored.State.Alone is { Forced: true })
        {
            return (true, (await GrainFactory.Queue(RebootGates.Forced(entry, clock.GetUtcNow()))).Refusal);
        }

        // The first look waits for no report, so that a machine that stays busy for hours does not hold up the others.
        var gates = await new RebootDependencies(GrainFactory, clock).Before(entry.Operation);
        if (gates is not [] && (gates.Hold() || !stored.State.TakesTurns))
        {
            gates = await new RebootDependencies(GrainFactory, clock) { AwaitsReports = true }.Before(entry.Operation);
        }

        if (!gates.Hold() && stored.State.TakesTurns)
        {
            unready[entry.Job.Id] = (RebootGates.WaitsFor(gates), clock.GetUtcNow());
            return (false, null);
        }

        unready.Remove(entry.Job.Id);
        var (started, _) = await GrainFactory.QueueReboot(entry, gates, GrainFactory.Queue, clock);

        // One that was ended by the last look has its operation, which says so.
        var isOpened = started.IsRefused && await GrainFactory.GetGrain<IOperationGrain>(entry.Job.Id.Value).Get() is { Failure: not null };
        return (true, isOpened ? null : started.Refusal);
    }

    private Dictionary<JobId, string> WithUnready(Dictionary<JobId, string> ofGroups)
    {
        var all = new Dictionary<JobId, string>(ofGroups);
        foreach (var (restart, last) in unready)
        {
            all.TryAdd(restart, last.Reason);
        }

        return all;
    }
}
