using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Checks or repairs the machines whose last update is not yet known to be good, at the times in their ledgers.</summary>
internal sealed partial class FollowUpScheduler(
    ClusterTopology topology, IGrainBase activation, PatchSettings settings, IGrainFactory grains, TimeProvider clock, ILogger logger)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RetryAfterRefusal = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, (DateTimeOffset ScheduledAt, DateTimeOffset RetryAt)> requests = [];
    private IGrainTimer? timer;

    /// <summary>Starts the health checks that are due, and sets a timer for the next. Call it whenever a ledger may have changed.</summary>
    public void StartDueChecks()
    {
        var now = clock.GetUtcNow();
        var watched = ListWatchedMachines();
        foreach (var id in requests.Keys.Except(watched.Select(target => target.Id)).ToArray())
        {
            requests.Remove(id);
        }

        DateTimeOffset? next = null;
        foreach (var target in watched)
        {
            if (FollowUpProbes.DueAt(target) is not { } scheduledAt)
            {
                continue;
            }

            var dueAt = scheduledAt;
            if (requests.TryGetValue(target.Id, out var request) && request.ScheduledAt == scheduledAt)
            {
                dueAt = request.RetryAt;
            }

            if (dueAt <= now)
            {
                dueAt = now + RetryAfter;
                requests[target.Id] = (scheduledAt, dueAt);
                _ = StartCheck(target.Id); // Not awaited, because a busy node must not block its cluster.
            }

            next = next < dueAt ? next : dueAt;
        }

        timer?.Dispose();
        timer = null;
        if (next is { } wakeAt)
        {
            timer = activation.RegisterGrainTimer(Wake, wakeAt - now, Timeout.InfiniteTimeSpan);
        }

        Task Wake()
        {
            StartDueChecks();
            return Task.CompletedTask;
        }
    }

    private List<Target> ListWatchedMachines()
    {
        var watched = new List<Target>();
        if (!topology.Index.HasWatch())
        {
            return watched;
        }

        foreach (var node in topology.ShowNodes())
        {
            var host = new Target(topology.Id, topology.Name, node, Guest: null);
            if (node.Agent is not null && node.Updates.Watch is not null)
            {
                watched.Add(host);
            }

            var guests = (node.Guests ?? []).Where(guest => guest.Updates.Watch is not null);
            watched.AddRange(guests.Select(guest => host with { Guest = guest }));
        }

        return watched;
    }

    private async Task StartCheck(string id)
    {
        try
        {
            if (await grains.Find(id, ClusterScope.All) is not [var target])
            {
                return;
            }

            // The health check is queued first, so that it doesn't wait behind the snapshot's job.
            var now = clock.GetUtcNow();
            var isRepairing = await grains.TryStartRepair(settings, target, now);
            var notChecked = isRepairing ? null : (await grains.LookAgain(target, person: null, now)).Refusal;
            await grains.KeepSnapshot(target, now);
            if (notChecked is { Code: not WorkConflicts.Busy } refusal && requests.TryGetValue(id, out var request))
            {
                requests[id] = (request.ScheduledAt, now + RetryAfterRefusal);
                LogNotStarted(logger, id, refusal.Message);
            }
        }
        catch (Exception failure)
        {
            LogNotStarted(logger, id, failure.Message);
        }
    }

    [LoggerMessage(2802, LogLevel.Warning, "{Machine} could not be probed after its update, retrying: {Reason}", EventName = "NotLookedAt")]
    private static partial void LogNotStarted(ILogger logger, string machine, string reason);
}
