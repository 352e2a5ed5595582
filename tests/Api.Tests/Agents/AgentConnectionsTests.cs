using System.Diagnostics.Metrics;
using System.Reflection;
using System.Security.Claims;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Api.Agents;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo;

namespace NannyOrleans.Api.Tests.Agents;

/// <summary>What an Api does for the agents that are connected to it when a silo or an agent goes away.</summary>
public sealed class AgentConnectionsTests
{
    private static readonly AgentId Agent = AgentId.Parse("01M83HW1FS84TGPXTCYJ45S8G9");

    [Theory]
    [InlineData(false)] // stopped: its grains are handed over, without what they had in memory
    [InlineData(true)]
    public async Task Where_a_silo_is_gone_each_session_is_renewed_at_once_and_its_cluster_hears_that_the_agent_is_there(bool isDeath)
    {
        var grains = (Grains)DispatchProxy.Create<IGrainFactory, Grains>();
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        using var departures = new SiloDepartures();
        using var connections = Connections(grains, departures, services);
        await connections.StartAsync(CancellationToken.None);
        foreach (var node in new[] { "pve1", "pve2" })
        {
            Assert.Null(await connections.Attach(new Connected(node), Agent, NodeKey.Parse($"c0123456789abcdef/{node}")));
        }

        departures.Tell(isDeath);
        departures.Tell(isDeath); // the second time, on which nothing is lost while the first is acted on

        // Without a departure a cluster is told nothing, so this is no turn of the clock.
        var told = new HashSet<string>();
        while (told.Count < 2)
        {
            var call = await grains.Calls.Reader.ReadAsync().AsTask().Within("clusters to be told");
            if (call.StartsWith("RecordContact", StringComparison.Ordinal))
            {
                told.Add(call);
            }
        }

        Assert.Equal(["RecordContact pve1", "RecordContact pve2"], told.Order(StringComparer.Ordinal));
        await connections.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task An_agent_that_has_left_before_its_turn_gets_no_session_and_is_no_error()
    {
        var grains = (Grains)DispatchProxy.Create<IGrainFactory, Grains>();
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        using var departures = new SiloDepartures();
        using var connections = Connections(grains, departures, services);
        var left = new Connected("pve1") { IsClosed = true };

        Assert.Null(await connections.Attach(left, Agent, NodeKey.Parse("c0123456789abcdef/pve1")));
        await connections.Detach(left.ConnectionId);

        Assert.Equal(0, grains.Calls.Reader.Count);
    }

    private static AgentConnections Connections(Grains grains, SiloDepartures departures, IServiceProvider services) => new(
        (IGrainFactory)(object)grains, null!, departures, new DataWatch(DispatchProxy.Create<IGrainFactory, Grains>()),
        new Instruments(services.GetRequiredService<IMeterFactory>()),
        new Passes(TimeProvider.System, NullLogger<Passes>.Instance), NullLogger<AgentConnections>.Instance);

    /// <summary>Grains that say what they are asked, and agree.</summary>
    public class Grains : DispatchProxy
    {
        public Channel<string> Calls { get; private set; } = Channel.CreateUnbounded<string>();

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Calls.Writer.TryWrite($"{targetMethod!.Name} {args!.FirstOrDefault()}");
            return targetMethod.Name switch
            {
                nameof(IGrainFactory.GetGrain) => Grain(targetMethod.ReturnType),
                nameof(IGrainFactory.CreateObjectReference) => args![0],
                nameof(INodeGrain.Attach) => Task.FromResult<Outcome<SessionTicket>>(new SessionTicket(1)),
                nameof(INodeGrain.Renew) => Task.FromResult(true),
                "HasReached" => Task.FromResult(false),
                "RecordContact" => Task.CompletedTask,
                _ => null,
            };
        }

        private object Grain(Type type)
        {
            var grain = Create(type, typeof(Grains));
            ((Grains)grain).Calls = Calls;
            return grain;
        }
    }

    private sealed class Connected(string id) : HubCallerContext
    {
        public bool IsClosed { get; init; }

        public override string ConnectionId => id;

        public override string? UserIdentifier => null;

        public override ClaimsPrincipal? User => null;

        public override IDictionary<object, object?> Items { get; } = new Dictionary<object, object?>();

        public override IFeatureCollection Features { get; } = new FeatureCollection();

        public override CancellationToken ConnectionAborted => new(IsClosed);

        public override void Abort()
        {
        }
    }
}
