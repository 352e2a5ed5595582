using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Metrics;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Grains.Nodes;

[GrainType("node")]
internal sealed partial class NodeGrain(
    [PersistentState("node")] IPersistentState<NodeState> stored,
    [PersistentState("inventory")] IPersistentState<NodeInventory> reported,
    IMetricsHistory history,
    IAuditLog audit,
    IPackageLists lists,
    PatchSettings settings,
    IOptions<NodeOptions> options,
    Instruments instruments,
    TimeProvider clock,
    ILogger<NodeGrain> logger) : Grain, INodeGrain
{
    private Session? session;

    private NodeKey Key => field ??= NodeKey.Parse(this.GetPrimaryKeyString());

    private NodeSamples Recent => field ??= new(Key, history);

    public async Task Enrol(Enrolment enrolment)
    {
        var before = stored.State.Agent;
        if (before != enrolment.Agent)
        {
            // Before it is so: who may speak for a host is never changed without a word.
            await audit.Add(new(
                clock.GetUtcNow(), $"agent {enrolment.Agent}", before is null ? "register-agent" : "replace-agent", this.GetPrimaryKeyString(), "done",
                $"host {enrolment.Hostname}{(before is { } replaced ? $", instead of agent {replaced}" : string.Empty)}")
            {
                Cluster = Key.Cluster,
            });
        }

        await stored.Replace(NodeMachine.Enrol(stored.State, enrolment), this);
        if (before != enrolment.Agent)
        {
            Log.Enrolled(logger, this.GetPrimaryKeyString(), enrolment.Agent);
            await Cut("Another agent was registered for this host.");
        }

        await CloseOrphans();
    }

    public async Task Revoke()
    {
        await stored.Replace(NodeMachine.Revoke(stored.State), this);
        Log.Revoked(logger, this.GetPrimaryKeyString());
        await Cut("The agent was revoked.");
        await CloseOrphans();
    }

    public async Task<Outcome<SessionTicket>> Attach(AgentId agent, IAgentSession observer)
    {
        var outcome = NodeMachine.Attach(stored.State, agent);
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        // The older connection goes only once the newer one counts: should that not be stored, it is the one that the agent has.
        await stored.Replace(outcome.Value, this);
        await Cut("The agent has a newer connection.");
        session = new(observer, clock.GetUtcNow());
        awaitsRollbacks = !hasHeardRollbacks;
        Log.Attached(logger, this.GetPrimaryKeyString(), stored.State.Epoch);
        await CloseOrphans();
        await SendDue();
        await TellCancelled();
        return new SessionTicket(stored.State.Epoch);
    }

    public async Task<bool> Renew(SessionTicket ticket, IAgentSession observer)
    {
        if (ticket.Epoch > stored.State.Epoch)
        {
            // Another activation gave it out: this one's silo was cut off or frozen, and what it has in memory is what is old.
            session = null;
            await stored.ReadStateAsync();
        }

        if (ticket.Epoch != stored.State.Epoch)
        {
            return false;
        }

        // After a restart of the silo the session is not known here, but the epoch says that it is the newest.
        session ??= new(observer, clock.GetUtcNow());
        session.RenewedAt = clock.GetUtcNow();

        // A push that got lost on the way is made again: what was sent and never answered counts as not sent.
        session.Sent.IntersectWith(stored.State.Outbox.Where(entry => entry.LastOutcome is not null).Select(entry => entry.Job.Id));
        await SendDue();
        await TellCancelled();
        return true;
    }

    public Task Detach(SessionTicket ticket)
    {
        if (ticket.Epoch == stored.State.Epoch && session is not null)
        {
            session = null;
            Log.Detached(logger, this.GetPrimaryKeyString(), ticket.Epoch);
        }

        return Task.CompletedTask;
    }

    public async Task<Refusal?> RecordMetrics(AgentId agent, NodeMetrics metrics)
    {
        if (NodeMachine.Speaks(stored.State, agent) is { } refusal)
        {
            return refusal;
        }

        Recent.Add(metrics, clock.GetUtcNow());
        await Cluster.RecordMetrics(Key.Node, metrics);
        return null;
    }

    public Task<IReadOnlyList<NodeSample>> Samples(DateTimeOffset from, DateTimeOffset to) => Task.FromResult(Recent.Between(from, to));

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        Recent.Flush(); // what it has of the present five minutes; after a crash they are lost, as the samples are
        return Task.CompletedTask;
    }

    public Task<bool> IsAgent(AgentId agent) => Task.FromResult(stored.State.Agent == agent);

    private Session? Online => session is { } open && clock.GetUtcNow() - open.RenewedAt < NodeMachine.SessionLife ? open : null;

    private async Task Cut(string reason)
    {
        if (session is { } open)
        {
            session = null;
            await open.Observer.Close(reason);
        }
    }

    private IClusterGrain Cluster => field ??= GrainFactory.GetGrain<IClusterGrain>(Key.Cluster.Value);

    private IOperationGrain Operation(JobId id) => GrainFactory.GetGrain<IOperationGrain>(id.Value);

    private IGuestGrain Guest(Vmid vmid) => GrainFactory.GetGrain<IGuestGrain>(new GuestKey(Key.Cluster, vmid).ToString());

    /// <summary>A live session. Lost with the activation; the hub's next renewal brings it back.</summary>
    private sealed class Session(IAgentSession observer, DateTimeOffset now)
    {
        public IAgentSession Observer => observer;

        public DateTimeOffset RenewedAt { get; set; } = now;

        /// <summary>The feature level of the API process that the agent is connected to.</summary>
        public int ApiLevel { get; } = FeatureLevel.OfCaller;

        public HashSet<JobId> Sent { get; } = [];
    }
}
