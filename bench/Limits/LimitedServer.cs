using System.Diagnostics;
using System.Text;
using System.Text.Json;
using NannyOrleans.Bench.Fleet;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Bench.Limits;

/// <summary>An answer that was read to its end.</summary>
/// <param name="IsComplete">True when it has status 200 and ends as its format does.</param>
/// <param name="Megabytes">Its size.</param>
/// <param name="Seconds">From the request to its last byte.</param>
internal sealed record Download(bool IsComplete, double Megabytes, double Seconds);

/// <summary>A server under a memory limit, with played hosts of 100 running containers each.</summary>
internal sealed class LimitedServer(MemoryLimit limit, BenchServer server, GeneratedAgent[] agents) : IAsyncDisposable
{
    public const int LimitMiB = 512;

    private const int GuestsPerHost = 111;
    private const int HostsPerCluster = 4;

    public BenchServer Server => server;

    public double PeakMiB => limit.PeakMiB;

    public static async Task<LimitedServer> Start(int hosts)
    {
        var limit = new MemoryLimit(LimitMiB);
        var server = await BenchServer.Start(limit.Command($"{BenchServer.Repository}/artifacts/api/nanny-api"));
        var perCluster = Math.Min(hosts, HostsPerCluster);
        var agents = Enumerable.Range(0, hosts).Select(number => new GeneratedAgent(number, perCluster, GuestsPerHost)).ToArray();
        foreach (var agent in agents)
        {
            var token = await server.Register(agent.Cluster.Value, agent.Node.Value, agent.ClusterName);
            await agent.Connect(server.Url, token, job => _ = agent.ReportUpdates((PatchJob)job));
            await agent.ReportWhole();
            await agent.ReportMetrics();
        }

        return new(limit, server, agents);
    }

    public async Task<JsonElement> Post(string path, object body)
    {
        using var content = new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
        using var answer = await server.Http.PostAsync(path, content);
        var text = await answer.Content.ReadAsStringAsync();
        return answer.IsSuccessStatusCode ? JsonElement.Parse(text) : throw new InvalidOperationException($"{path} was refused: {text}");
    }

    /// <summary>Reads an answer, and keeps only its end.</summary>
    public async Task<Download> Read(string path, string ending)
    {
        var watch = Stopwatch.StartNew();
        using var answer = await server.Http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        await using var body = await answer.Content.ReadAsStreamAsync();
        var buffer = new byte[1 << 18];
        var end = string.Empty;
        var bytes = 0L;
        for (var read = await body.ReadAsync(buffer); read > 0; read = await body.ReadAsync(buffer))
        {
            bytes += read;
            var last = Math.Min(read, ending.Length);
            end += Encoding.Latin1.GetString(buffer, read - last, last);
            end = end[Math.Max(0, end.Length - ending.Length)..];
        }

        return new(answer.IsSuccessStatusCode && end == ending, bytes / 1e6, watch.Elapsed.TotalSeconds);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(agents.Select(agent => agent.DisposeAsync().AsTask()));
        server.Dispose();
        limit.Dispose();
    }
}
