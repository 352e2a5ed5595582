using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Grains.Nodes;

/// <summary>The connection to a node's agent. It is lost with the activation, and the hub's next renewal restores it.</summary>
internal sealed class AgentConnection(NodeStore store, TimeProvider clock, ILogger logger)
{
    /// <summary>The last session that was opened and not closed, even if it has not been renewed in time.</summary>
    public Session? Current { get; private set; }

    /// <summary>The session over which the agent can be reached now; null if the agent is offline.</summary>
    public Session? Online => Current is { } open && clock.GetUtcNow() - open.RenewedAt < NodeMachine.SessionLife ? open : null;

    public void Open(IAgentSession observer) => Current = new(observer, clock.GetUtcNow());

    public void Renew(IAgentSession observer)
    {
        // After a silo's restart the session is unknown here, but the caller has checked that its epoch is the newest.
        Current ??= new(observer, clock.GetUtcNow());
        Current.RenewedAt = clock.GetUtcNow();

        // A job that was sent and never acknowledged may have been lost on the way, so it is sent again.
        Current.Sent.IntersectWith(store.State.Outbox.Where(entry => entry.LastOutcome is not null).Select(entry => entry.Job.Id));
    }

    /// <summary>Forgets the session without notifying the agent.</summary>
    public void Drop() => Current = null;

    public async Task Close(string reason)
    {
        if (Current is { } open)
        {
            Current = null;
            await open.Observer.Close(reason);
        }
    }

    public async Task<Refusal?> RequestInventory(Discover request)
    {
        if (Online is not { } open)
        {
            return new("agent-offline", "The agent is not connected. It sends a full report when it is back.");
        }

        await open.Observer.Discover(request with { AskedAt = clock.GetUtcNow() });
        return null;
    }

    public async Task SendCancellations()
    {
        if (Online is not { } open)
        {
            return;
        }

        foreach (var entry in NodeMachine.ToCancel(store.State).ToArray())
        {
            NodeLog.Cancelling(logger, store.Key, entry.Job.Id);
            await open.Observer.Cancel(new(entry.Job.Id));
        }
    }

    internal sealed class Session(IAgentSession observer, DateTimeOffset now)
    {
        public IAgentSession Observer => observer;

        public DateTimeOffset RenewedAt { get; set; } = now;

        /// <summary>The feature level of the API process that the agent is connected to.</summary>
        public int ApiLevel { get; } = FeatureLevel.OfCaller;

        public HashSet<JobId> Sent { get; } = [];
    }
}
