using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Agents;

/// <summary>
/// The agents connected to this process: each is a grain observer that its node's grain knows, kept alive by renewing. The runtime holds
/// observers weakly, so they are held here.
/// </summary>
internal sealed partial class AgentConnections(
    IGrainFactory grains, IHubContext<AgentHub> hub, SiloDepartures departures, DataWatch data, Instruments instruments, Passes passes,
    ILogger<AgentConnections> logger) : RecurringService("agent-sessions", passes)
{
    /// <summary>A third of a session's life: two renewals may get lost.</summary>
    private static readonly TimeSpan RenewEvery = NodeMachine.SessionLife / 3;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    // In a large fleet the mark changes all the time, so each agent gets it less often.
    private const double MarksPerSecond = 200;

    private readonly ConcurrentDictionary<string, Connection> open = [];
    private Task departure = departures.Next;

    /// <summary>Opens a session for a connection that is still open; says why not when the node's grain refuses.</summary>
    public async Task<Refusal?> Attach(HubCallerContext context, AgentId agent, NodeKey node)
    {
        // While this process was frozen or waited its agent may have gone, and stand at another by now: this would cut it off there.
        if (context.ConnectionAborted.IsCancellationRequested)
        {
            return null;
        }

        // Before the node knows of this session, because it sends its jobs at once.
        var mark = context.GetHttpContext()?.Request.Headers[DataMark.Header] is [{ } presented] ? presented : null;
        var status = await data.CheckAgent(mark);
        var session = new Session(hub, context) { KeepsMarks = mark is not null, Generation = status?.Generation ?? 0 };
        await session.SendMark(status?.Mark);

        var isPlain = context.GetHttpContext()?.Features.Get<ByPlainPort>() is not null;
        var reference = grains.CreateObjectReference<IAgentSession>(session);
        try
        {
            FeatureLevel.Announce();
            var outcome = await grains.GetGrain<INodeGrain>(node.ToString()).Attach(agent, reference);
            if (!outcome.IsRefused)
            {
                var now = Clock.GetTimestamp();
                open[context.ConnectionId] = new(node, outcome.Value, session, reference, isPlain) { RenewedAt = now, AskedAt = now };
            }

            return outcome.Refusal;
        }
        finally
        {
            if (!open.ContainsKey(context.ConnectionId))
            {
                grains.DeleteObjectReference<IAgentSession>(reference);
            }
        }
    }

    /// <summary>Ends a connection's session.</summary>
    public async Task Detach(string connectionId)
    {
        if (open.TryRemove(connectionId, out var connection))
        {
            grains.DeleteObjectReference<IAgentSession>(connection.Reference);
            await grains.GetGrain<INodeGrain>(connection.Node.ToString()).Detach(connection.Ticket);
        }
    }

    /// <summary>For each node that is connected to this process, whether its agent has come by the plain port from outside.</summary>
    public Dictionary<NodeKey, bool> UseOfPlainPort() => open.Values
        .GroupBy(connection => connection.Node)
        .ToDictionary(node => node.Key, node => node.Any(connection => connection.IsPlain));

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        instruments.Meter.CreateObservableUpDownCounter("nanny.agents.connected", () => open.Count, "{agent}", "Agents connected to this process.");
        return base.StartAsync(cancellationToken);
    }

    protected override TimeSpan Period => LookEvery;

    protected override Task Pass(CancellationToken stopping)
    {
        // Where a silo is gone, its grains begin anew on others. A node's knows no session, so jobs would wait for the next turn; a
        // cluster's has heard of no node, and would show all of them as offline until each sends its next sample.
        var departed = departure.IsCompleted;
        if (departed)
        {
            departure = departures.Next;
        }

        var markEvery = TimeSpan.FromSeconds(open.Count / MarksPerSecond);
        foreach (var (_, connection) in open)
        {
            ShareMark(connection, markEvery);
            connection.HasDeparture |= departed;
            if (connection.Renewal.IsCompleted && (connection.HasDeparture || Clock.GetElapsedTime(connection.AskedAt) >= RenewEvery))
            {
                connection.AskedAt = Clock.GetTimestamp();
                connection.Renewal = Renew(connection, connection.HasDeparture, stopping);
                connection.HasDeparture = false;
            }
        }

        return Task.CompletedTask;
    }

    private void ShareMark(Connection connection, TimeSpan every)
    {
        if (data.Last is not { } status)
        {
            return;
        }

        if (status.Generation > connection.Session.Generation)
        {
            // On a new connection the agent reports everything again, including what the server has lost.
            connection.Session.Close("The server's data has gone back in time.").Ignore();
        }
        else if (connection.Marking.IsCompleted && Clock.GetElapsedTime(connection.MarkedAt) >= every)
        {
            connection.MarkedAt = Clock.GetTimestamp();
            connection.Marking = connection.Session.SendMark(status.Generation == connection.Session.Generation ? status.Mark : null);
        }
    }

    private async Task Renew(Connection connection, bool departed, CancellationToken stoppingToken)
    {
        try
        {
            FeatureLevel.Announce();
            if (!await grains.GetGrain<INodeGrain>(connection.Node.ToString()).Renew(connection.Ticket, connection.Reference))
            {
                await connection.Session.Close("The agent has a newer connection.");
            }
            else if (departed)
            {
                await grains.GetGrain<IClusterGrain>(connection.Node.Cluster.Value).RecordContact(connection.Node.Node);
            }

            connection.RenewedAt = Clock.GetTimestamp();
        }
        catch (Exception unreachable) when (!stoppingToken.IsCancellationRequested)
        {
            // The top of a loop: the next turn tries again, but not for ever.
            Log.NotRenewed(logger, connection.Node.ToString(), unreachable.Message);
            if (NodeMachine.IsCutOff(Clock.GetElapsedTime(connection.RenewedAt)))
            {
                await connection.Session.Close("The agent's session can't be renewed here.");
            }
        }
    }

    private sealed record Connection(NodeKey Node, SessionTicket Ticket, Session Session, IAgentSession Reference, bool IsPlain)
    {
        public long RenewedAt { get; set; }

        /// <summary>When the last renewal was begun.</summary>
        public long AskedAt { get; set; }

        /// <summary>A silo has gone since.</summary>
        public bool HasDeparture { get; set; }

        /// <summary>It, until it is answered: one at a time.</summary>
        public Task Renewal { get; set; } = Task.CompletedTask;

        public long MarkedAt { get; set; }

        public Task Marking { get; set; } = Task.CompletedTask;
    }

    private sealed class Session(IHubContext<AgentHub> hub, HubCallerContext context) : IAgentSession
    {
        private DataMark? sent;

        public bool KeepsMarks { get; init; }

        /// <summary>The generation of the server's data when the agent connected.</summary>
        public long Generation { get; init; }

        public Task SendMark(DataMark? mark)
        {
            if (!KeepsMarks || mark is null || mark == sent)
            {
                return Task.CompletedTask;
            }

            sent = mark;
            return hub.Clients.Client(context.ConnectionId).SendAsync(Protocol.AgentHub.KeepMark, mark);
        }

        // As the base type, or the serializer leaves out which kind of job it is.
        public Task Run(Job job) => hub.Clients.Client(context.ConnectionId).SendAsync(Protocol.AgentHub.RunJob, job);

        public Task Cancel(CancelJob ask) => hub.Clients.Client(context.ConnectionId).SendAsync(Protocol.AgentHub.CancelJob, ask);

        public Task Discover(Discover ask) => hub.Clients.Client(context.ConnectionId).SendAsync(Protocol.AgentHub.Discover, ask);

        public Task Close(string reason)
        {
            context.Abort();
            return Task.CompletedTask;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(5101, LogLevel.Warning, "Node {Node}: session not renewed: {Reason}")]
        public static partial void NotRenewed(ILogger logger, string node, string reason);
    }
}
