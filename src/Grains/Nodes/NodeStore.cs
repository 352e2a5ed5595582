using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>A node's stored state: its agent, the epoch of its session, and its outbox of jobs.</summary>
internal sealed class NodeStore(NodeKey key, IPersistentState<NodeState> stored, IGrainBase activation)
{
    public NodeKey Key => key;

    public NodeState State => stored.State;

    public OutboxEntry? FindJob(JobId id) => NodeMachine.Find(State, id);

    /// <summary>Stores a new state. Writes nothing if it is the current one.</summary>
    public Task Save(NodeState next) => stored.Replace(next, activation);

    public Task SaveJob(OutboxEntry entry) => Save(NodeMachine.Replace(State, entry));

    /// <summary>Reads the state again, in case another activation changed it while this silo was cut off or frozen.</summary>
    public Task Reload() => stored.ReadStateAsync();
}
