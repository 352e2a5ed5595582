using NannyOrleans.Domain;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

/// <summary>Makes the targets of one batch wait for their providers. It stores nothing, because all follows from their tasks.</summary>
internal sealed class DependencyTurns(BatchGuests guests, ProviderReader providers, TimeProvider clock)
{
    // Long enough for hosts to reconnect after a restart of the server, and for groups to gather their requests.
    private static readonly TimeSpan StuckFor = TimeSpan.FromSeconds(20);

    // Only the hosts' states matter after the first read, and only while a guest waits.
    private static readonly TimeSpan MaxAgeWhileWaiting = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    private readonly HashSet<string> passedOver = [];
    private DateTimeOffset? stuckSince;
    private bool hasWaits;
    private bool isDecided;

    /// <summary>Has a batch take turns if its guests depend on each other. Any other batch still starts all its targets at once.</summary>
    public async Task<BatchState> TakeTurnsIfNeeded(BatchState batch)
    {
        if (isDecided || batch.TakesTurns || !NeedsOrder(batch))
        {
            return batch;
        }

        var order = new BatchOrder(batch, new Dictionary<string, OperationStatus>(), await guests.Get(batch, MaxAge));
        isDecided = !order.HasDependencies();
        return isDecided ? batch : batch with { TakesTurns = true };
    }

    /// <summary>Reads the order of a batch's guests; null when there is nothing to order.</summary>
    public async Task<BatchOrder?> ReadOrder(BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses)
    {
        if (!NeedsOrder(batch) || IsCheckingBefore(batch))
        {
            return null;
        }

        return new(batch, statuses, await guests.Get(batch, hasWaits ? MaxAgeWhileWaiting : MaxAge));
    }

    /// <summary>Returns the tickets with which a batch asks for room in its groups.</summary>
    public static Ticket[] SortTickets(BatchState batch, BatchOrder? order, Ticket[] tickets)
    {
        if (IsCheckingBefore(batch))
        {
            return [.. tickets.Select(ticket => ticket with { TakesNoRoom = true })];
        }

        return order?.SortProvidersFirst(tickets) ?? tickets;
    }

    /// <summary>Adds the targets that wait for a provider, or for the health checks before the run.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="order">The result of <see cref="ReadOrder"/>.</param>
    /// <param name="waits">The targets that wait for their groups or for an earlier source.</param>
    /// <param name="unready">The reboots that wait for a Backup Server or QDevice.</param>
    public void AddWaits(BatchState batch, BatchOrder? order, Dictionary<JobId, string> waits, IEnumerable<JobId> unready)
    {
        if (IsCheckingBefore(batch))
        {
            var reason = batch.ChecksDependents ? "the health checks of dependent guests" : "the health checks before the run";
            foreach (var target in batch.Targets)
            {
                waits[target.Operation] = reason;
            }
        }
        else if (order is not null)
        {
            foreach (var (operation, reason) in FindWaits(order, [.. waits.Keys, .. unready]))
            {
                waits.TryAdd(operation, reason);
            }
        }
    }

    /// <summary>Says why a target is skipped; null when none of its providers is broken.</summary>
    public async Task<Refusal?> RefuseIfProviderIsBroken(BatchState batch, BatchTarget target)
    {
        // A person who names one guest has decided about it.
        var isScheduled = batch.Order!.Origin is OperationOrigin.Schedule;
        if (!batch.Disturbs || !batch.TakesTurns || (batch.Targets.Count is 1 && !isScheduled))
        {
            return null;
        }

        // The updates before an unattended reboot are another run, and a guest may not boot while its provider is down.
        var failingSince = batch.Order.ChecksRestart ? DateTimeOffset.MinValue : batch.Order.StartAt ?? batch.CreatedAt;
        var facts = await providers.Read(await guests.Get(batch, MaxAge), target.AgentId, clock.GetUtcNow());
        return ProviderStates.RefuseIfBroken(facts, batch.Id!.Value, failingSince);
    }

    private Dictionary<JobId, string> FindWaits(BatchOrder order, HashSet<JobId> otherWaits)
    {
        var now = clock.GetUtcNow();
        var stalled = order.FindStalled(otherWaits);
        passedOver.IntersectWith(stalled);
        var waits = order.FindWaits(passedOver);
        stuckSince = waits.Count > 0 && order.IsStuck(stalled, waits) ? stuckSince ?? now : null;
        if (now - stuckSince >= StuckFor)
        {
            passedOver.UnionWith(stalled);
            waits = order.FindWaits(passedOver);
        }

        hasWaits = waits.Count > 0 || stalled.Count > 0 || order.LacksGuests();
        return waits;
    }

    private static bool NeedsOrder(BatchState batch) => batch.Disturbs && batch.Targets.Count > 1 && BatchMachine.HasWaiting(batch);

    private static bool IsCheckingBefore(BatchState batch) => batch.Checks?.Stage is RunCheckStage.Before or RunCheckStage.Discovery;
}
