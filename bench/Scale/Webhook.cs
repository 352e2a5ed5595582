using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Scale;

/// <summary>The target of all alerts, on loopback. It notes when it first hears of each degraded pool.</summary>
internal sealed partial class Webhook : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly ConcurrentDictionary<string, long> heardAt = [];

    public Webhook()
    {
        listener.Prefixes.Add(Url);
        listener.Start();
        _ = Listen();
    }

    public string Url { get; } = Layout.Text($"http://127.0.0.1:{Port.Free()}/");

    /// <summary>The name of a pool that this recognises.</summary>
    public static string PoolName(int number) => Layout.Text($"pool{number:D5}");

    /// <summary>The timestamp of the first message that named a pool; null while none has.</summary>
    public long? HeardOf(string pool) => heardAt.TryGetValue(pool, out var at) ? at : null;

    public void Dispose() => listener.Close();

    private async Task Listen()
    {
        while (listener.IsListening)
        {
            var request = await listener.GetContextAsync();
            using var body = new StreamReader(request.Request.InputStream);
            foreach (var pool in Pools().Matches(await body.ReadToEndAsync()).Select(match => match.Value))
            {
                heardAt.TryAdd(pool, Stopwatch.GetTimestamp());
            }

            request.Response.StatusCode = (int)HttpStatusCode.NoContent;
            request.Response.Close();
        }
    }

    [GeneratedRegex("pool[0-9]{5}")]
    private static partial Regex Pools();
}
