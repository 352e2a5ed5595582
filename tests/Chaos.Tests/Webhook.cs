using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;

namespace NannyOrleans.Chaos.Tests;

/// <summary>A message that a <see cref="Webhook"/> got, and whether it gave a receipt.</summary>
internal sealed record Received(JsonNode Message, bool HasReceipt)
{
    public string Id => $"{Message["id"]}";

    public IEnumerable<JsonNode> Alerts => Message["alerts"]!.AsArray().OfType<JsonNode>();
}

/// <summary>A notification target on loopback. It answers the first and each fifth request with 503, so messages come again.</summary>
internal sealed class Webhook : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly ConcurrentQueue<Received> received = [];

    /// <param name="port">A free one.</param>
    public Webhook(int port)
    {
        Url = $"http://127.0.0.1:{port}/";
        listener.Prefixes.Add(Url);
        listener.Start();
        _ = Listen();
    }

    public string Url { get; }

    /// <summary>True to accept every request.</summary>
    public bool IsReliable { get; init; }

    public Received[] Received => [.. received];

    /// <summary>The alerts of the messages that it has taken.</summary>
    public JsonNode[] Delivered => [.. received.Where(message => message.HasReceipt).SelectMany(message => message.Alerts)];

    /// <summary>How many requests had the id of an earlier one.</summary>
    public int Repeats => received.CountBy(message => message.Id).Sum(counted => counted.Value - 1);

    public void Dispose() => listener.Close();

    // Closing the listener ends this with an exception that nobody waits for.
    private async Task Listen()
    {
        while (true)
        {
            var call = await listener.GetContextAsync();
            try
            {
                var message = await JsonNode.ParseAsync(call.Request.InputStream);
                var hasReceipt = IsReliable || received.Count % 5 is not 0;
                received.Enqueue(new(message!, hasReceipt));
                call.Response.StatusCode = hasReceipt ? 200 : 503;
                call.Response.Close();
            }
            catch (Exception cut) when (cut is IOException or HttpListenerException or System.Text.Json.JsonException)
            {
                call.Response.Abort(); // the sender was killed
            }
        }
    }
}
