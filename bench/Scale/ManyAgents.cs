using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using NannyOrleans.Bench.Fleet;

namespace NannyOrleans.Bench.Scale;

/// <summary>
/// Agents by the thousand on one Api process, each with a sample every 30 s, a ping between two, and what has changed every 300 s. They
/// are a process of their own, which <see cref="AgentProcess"/> starts: 20,000 connections are more than one process may have open.
/// </summary>
internal sealed class ManyAgents(Uri server, Tokens tokens)
{
    /// <summary>The argument that makes this program such a process.</summary>
    public const string Argument = "--play-agents";

    private const int Sources = 8; // 127.0.0.2 and on: one address has 28,000 ports

    private readonly HttpMessageInvoker[] from = [.. Enumerable.Range(2, Sources).Select(From)];
    private readonly ConcurrentQueue<LightAgent> connected = [];
    private readonly PlayedPackages packages = new();
    private readonly WorkCounter work = new();
    private volatile bool sendsSamples = true;

    /// <summary>Does the orders that come on standard input, and answers each with a line of counts.</summary>
    public static async Task Play()
    {
        var start = JsonSerializer.Deserialize<AgentStart>((await Console.In.ReadLineAsync())!)!;
        var agents = new ManyAgents(start.Server, await Tokens.Like(start.Keys, start.ModelToken));
        _ = Task.Run(agents.Send);
        while (await Console.In.ReadLineAsync() is { } line)
        {
            await agents.Do(JsonSerializer.Deserialize<AgentOrders>(line)!);
            Console.WriteLine(JsonSerializer.Serialize(agents.Count()));
        }
    }

    private async Task Do(AgentOrders orders)
    {
        await Connect(orders.Connect);
        sendsSamples &= !orders.EndSamples;
        if (orders.Degrade is { } pool)
        {
            var agent = connected.First(agent => agent.Played.Host == pool.Host && !agent.Played.IsVm);
            agent.Played.DegradedPools = [.. agent.Played.DegradedPools, pool.Name];
            _ = agent.Report(agent.Played.Whole());
        }
    }

    private AgentCounts Count() => work.Counts with
    {
        Lost = connected.Count(agent => agent.Lost is not null),
        Samples = connected.Where(agent => Layout.IsCounted(agent.Played.Host) && !agent.Played.IsVm).Sum(agent => agent.Sent),
    };

    private async Task Connect(IReadOnlyList<int> clusters)
    {
        var systems = clusters.SelectMany(Layout.HostsOf)
            .SelectMany(host => new PlayedSystem[] { new(host, isVm: false, packages), new(host, isVm: true, packages) });
        await Parallel.ForEachAsync(systems, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (system, _) =>
        {
            var agent = new LightAgent(system, work);
            await agent.Connect(server, tokens.For(system.Agent, system.Key.ToString()), from[system.Host % Sources]);
            connected.Enqueue(agent);
        });
    }

    // Half an interval is a turn: in one half each agent sends a sample, in the other a ping, spread over it.
    private async Task Send()
    {
        const int Slots = 150;
        const int SamplesPerInventory = GeneratedAgent.InventorySeconds / GeneratedAgent.MetricsSeconds;
        var slot = TimeSpan.FromSeconds(GeneratedAgent.MetricsSeconds) / 2 / Slots;
        var began = Stopwatch.StartNew();
        for (var turn = 0L; ; turn++)
        {
            var number = 0;
            foreach (var agent in connected)
            {
                if (number++ % Slots != turn % Slots || agent.Lost is not null)
                {
                    continue;
                }

                var half = (turn / Slots) + (number / Slots);
                if (half % 2 is 1 || !sendsSamples)
                {
                    await agent.SendPing();
                    continue;
                }

                await agent.SendSample();
                if (half / 2 % SamplesPerInventory == number % SamplesPerInventory)
                {
                    _ = agent.Report(agent.Played.Change(changed: number % 7 is 0)); // who loses its connection counts as lost
                }
            }

            if ((slot * (turn + 1)) - began.Elapsed is { Ticks: > 0 } early)
            {
                await Task.Delay(early);
            }
        }
    }

    private static HttpMessageInvoker From(int last) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (context, cancellation) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            socket.Bind(new IPEndPoint(IPAddress.Parse(Layout.Text($"127.0.0.{last}")), 0));
            await socket.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    });
}
