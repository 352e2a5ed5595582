using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Grains.Clusters;

// Has machines probed again whose last update is not known to be good yet. Their ledgers say when.
internal sealed partial class ClusterGrain
{
    private static readonly TimeSpan LookRetry = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, (DateTimeOffset LookAt, DateTimeOffset AgainAt)> askedLooks = [];
    private IGrainTimer? looking;

    // Called whenever a ledger may have changed. Nobody waits for a node: one that has its hands full must not hold up its cluster.
    private void AskForDueLooks()
    {
        var now = clock.GetUtcNow();
        DateTimeOffset? next = null;
        var cared = Watched();
        foreach (var gone in askedLooks.Keys.Except(cared.Select(target => target.Id)).ToArray())
        {
            askedLooks.Remove(gone);
        }

        foreach (var target in cared)
        {
            if (FollowUpProbes.DueAt(target) is not { } lookAt)
            {
                continue;
            }

            var dueAt = lookAt;
            if (askedLooks.TryGetValue(target.Id, out var asked) && asked.LookAt == lookAt)
            {
                dueAt = asked.AgainAt;
            }

            if (dueAt <= now)
            {
                dueAt = now + LookRetry;
                askedLooks[target.Id] = (lookAt, dueAt);
                _ = AskForLook(target.Id);
            }

            next = next < dueAt ? next : dueAt;
        }

        looking?.Dispose();
        looking = null;
        if (next is { } wake)
        {
            looking = this.RegisterGrainTimer(Wake, wake - now, Timeout.InfiniteTimeSpan);
        }

        Task Wake()
        {
            AskForDueLooks();
            return Task.CompletedTask;
        }
    }

    private List<Target> Watched()
    {
        var cared = new List<Target>();
        if (!index.HasWatch())
        {
            return cared;
        }

        foreach (var node in Shown().Views)
        {
            var itself = new Target(Id, index.Stored.Name ?? Id.Value, node, Guest: null);
            if (node.Agent is not null && node.Updates.Watch is not null)
            {
                cared.Add(itself);
            }

            var guests = (node.Guests ?? []).Where(guest => guest.Updates.Watch is not null);
            cared.AddRange(guests.Select(guest => itself with { Guest = guest }));
        }

        return cared;
    }

    private async Task AskForLook(string id)
    {
        try
        {
            if (await GrainFactory.Find(id, Sight.All) is not [var target])
            {
                return;
            }

            // The look first: it waits behind nothing.
            var now = clock.GetUtcNow();
            var look = await GrainFactory.LookAgain(target, person: null, now);
            await GrainFactory.KeepSnapshot(target, now);
            if (look.Refusal is { Code: not WorkConflicts.Busy } refusal && askedLooks.TryGetValue(id, out var asked))
            {
                askedLooks[id] = (asked.LookAt, now + AfterRefusal);
                LogNotLookedAt(logger, id, refusal.Message);
            }
        }
        catch (Exception failure)
        {
            LogNotLookedAt(logger, id, failure.Message);
        }
    }

    [LoggerMessage(2802, LogLevel.Warning, "{Machine} could not be probed after its update, retrying: {Reason}", EventName = "NotLookedAt")]
    private static partial void LogNotLookedAt(ILogger logger, string machine, string reason);
}
