using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Bench.Scale;

/// <summary>
/// An agent that is little more than its connection, so that thousands of them cost the machine little beside the server: SignalR's JSON
/// messages, as its client sends them, over a WebSocket.
/// </summary>
internal sealed class LightAgent(PlayedSystem system, WorkCounter work) : IDisposable
{
    private const char End = '\u001e';
    private const int Invocation = 1;
    private const int Completion = 3;
    private const int UsualBytes = 256;
    private const int ReportTries = 5;
    private static readonly TimeSpan InstallationTakes = TimeSpan.FromSeconds(2);
    private static readonly byte[] Handshake = Encoding.UTF8.GetBytes($$"""{"protocol":"json","version":1}{{End}}""");
    private static readonly byte[] Ping = Encoding.UTF8.GetBytes($$"""{"type":6}{{End}}""");
    private static readonly JsonSerializerOptions Json = Options();

    private readonly ConcurrentDictionary<string, TaskCompletionSource<JsonElement>> answers = new(concurrencyLevel: 1, capacity: 3);
    private readonly HashSet<JobId> journal = [];
    private ClientWebSocket? socket;
    private byte[]? sample;
    private int invocations;

    public PlayedSystem Played => system;

    /// <summary>Samples that were handed to the connection.</summary>
    public int Sent { get; private set; }

    /// <summary>Why the connection is gone; null while it is there.</summary>
    public string? Lost { get; private set; }

    /// <summary>Connects and reports all there is.</summary>
    public async Task Connect(Uri server, string token, HttpMessageInvoker through)
    {
        socket = new ClientWebSocket { Options = { KeepAliveInterval = TimeSpan.Zero } };
        socket.Options.SetRequestHeader("Authorization", $"Bearer {token}");
        await socket.ConnectAsync(new UriBuilder(server) { Scheme = "ws", Path = AgentHub.Path }.Uri, through, CancellationToken.None);
        await Send(Handshake);
        _ = Read();
        await Report(system.Whole());
        await Invoke(AgentHub.ReportRollbacks, new RollbackReport([], []));
        sample = Call(AgentHub.ReportMetrics, null, system.Sample());
    }

    /// <summary>Reports an inventory, and waits for the answer.</summary>
    public async Task Report(Inventory inventory)
    {
        var answer = await Invoke(AgentHub.ReportInventory, inventory);
        if (answer.Deserialize<InventoryAnswer>(Json)!.NeedsWhole)
        {
            await Invoke(AgentHub.ReportInventory, system.Whole());
        }
    }

    /// <summary>Sends a sample; as with the real agent nobody waits for an answer.</summary>
    public async Task SendSample()
    {
        await Send(sample!);
        Sent += Lost is null ? 1 : 0;
    }

    public Task SendPing() => Send(Ping);

    public void Dispose() => socket?.Dispose();

    // As the real agent does, it says again what the server has not stored.
    private async Task<JsonElement> Invoke(string method, object argument)
    {
        for (var tries = 1; ; tries++)
        {
            var id = Layout.Text($"{Interlocked.Increment(ref invocations)}");
            var answer = new TaskCompletionSource<JsonElement>(TaskCreationOptions.RunContinuationsAsynchronously);
            answers[id] = answer;
            await Send(Call(method, id, argument));
            try
            {
                return await answer.Task.WaitAsync(TimeSpan.FromSeconds(60));
            }
            catch (Exception failure) when (tries < ReportTries && Lost is null)
            {
                work.NoteRepeat($"{method}: {failure.Message}");
            }
        }
    }

    private async Task Send(byte[] message)
    {
        try
        {
            await socket!.SendAsync(message, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
            work.NoteMessage();
        }
        catch (Exception cut) when (cut is WebSocketException or ObjectDisposedException or InvalidOperationException)
        {
            Lost ??= cut.Message;
        }
    }

    private async Task Read()
    {
        var buffer = new byte[UsualBytes];
        var length = 0;
        try
        {
            while (true)
            {
                if (length == buffer.Length)
                {
                    Array.Resize(ref buffer, 4 * length);
                }

                var part = await socket!.ReceiveAsync(buffer.AsMemory(length), CancellationToken.None);
                if (part.MessageType is WebSocketMessageType.Close)
                {
                    throw new WebSocketException("The server has closed the connection.");
                }

                length += part.Count;
                while (Array.IndexOf(buffer, (byte)End, 0, length) is >= 0 and var end)
                {
                    Take(JsonElement.Parse(buffer.AsSpan(0, end)));
                    length -= end + 1;
                    Array.Copy(buffer, end + 1, buffer, 0, length);
                }
            }
        }
        catch (Exception cut)
        {
            Lost ??= cut.Message;
            foreach (var answer in answers.Values)
            {
                answer.TrySetException(new InvalidOperationException($"{system.Key} lost its connection: {cut.Message}"));
            }
        }
    }

    private void Take(JsonElement message)
    {
        var type = message.TryGetProperty("type", out var number) ? number.GetInt32() : 0;
        if (type is Completion && answers.TryRemove(message.GetProperty("invocationId").GetString()!, out var answer))
        {
            if (message.TryGetProperty("error", out var error))
            {
                answer.TrySetException(new InvalidOperationException($"{system.Key}: {error}"));
                return;
            }

            message.TryGetProperty("result", out var result);
            answer.TrySetResult(result);
        }

        if (type is not Invocation)
        {
            return;
        }

        var method = message.GetProperty("target").GetString();
        if (method is AgentHub.Discover)
        {
            _ = Report(system.Whole());
        }
        else if (method is AgentHub.RunJob && message.GetProperty("arguments")[0].Deserialize<Job>(Json) is PatchJob job)
        {
            if (journal.Add(job.Id))
            {
                _ = Do(job);
            }
        }
    }

    private async Task Do(PatchJob job)
    {
        var began = DateTimeOffset.UtcNow;
        await Invoke(AgentHub.ReportJob, new JobReport(job.Id, JobOutcome.Accepted, null));
        await Invoke(AgentHub.ReportJob, new JobReport(job.Id, JobOutcome.Running, null) { StartedAt = began });
        if (job.Mode is PatchMode.Apply)
        {
            await work.Install(system.Host / Layout.HostsPerCluster, InstallationTakes);
        }

        var end = new JobReport(job.Id, JobOutcome.Succeeded, null)
        {
            ExitCode = 0,
            StandardOutput = system.Do(job),
            StartedAt = began,
            CompletedAt = DateTimeOffset.UtcNow,
        };
        await Invoke(AgentHub.ReportJob, end);
    }

    private static byte[] Call(string method, string? invocation, object argument)
    {
        var header = invocation is null ? "" : $"\"invocationId\":\"{invocation}\",";
        var text = JsonSerializer.Serialize(argument, argument.GetType(), Json);
        return Encoding.UTF8.GetBytes($$"""{"type":1,{{header}}"target":"{{method}}","arguments":[{{text}}]}{{End}}""");
    }

    private static JsonSerializerOptions Options()
    {
        var options = new JsonSerializerOptions();
        ProtocolJson.Configure(options);
        return options;
    }
}
