using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net.WebSockets;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>How callers and hosts reach a server and wait for it: by default with sockets and in real time.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "The API's tests derive from it, but the dashboard's don't.")]
internal class ServerLine(HttpMessageHandler handler)
{
    public static readonly ServerLine Sockets = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });

    public HttpClient Http { get; } = new(handler) { Timeout = Waiting.Limit };

    /// <summary>The server's time.</summary>
    public virtual DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    /// <summary>The lines of servers in this process, by host name.</summary>
    protected static ConcurrentDictionary<string, ServerLine> Registered { get; } = [];

    public static ServerLine To(Uri url) => Registered.GetValueOrDefault(url.Host, Sockets);

    public virtual async ValueTask<WebSocket> OpenWebSocket(Uri url, string token, CancellationToken cancellation)
    {
        var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {token}");
        await socket.ConnectAsync(url, cancellation);
        return socket;
    }

    public virtual Task Await(Task work, string waitedFor) => work.Within(waitedFor);

    public async Task<T> Await<T>(Task<T> work, string waitedFor)
    {
        await Await((Task)work, waitedFor);
        return await work;
    }

    public virtual Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor) => Waiting.Until(ask, isThere, waitedFor);

    /// <summary>Completes when the server's clock has moved.</summary>
    public virtual Task NextMoment() => Task.CompletedTask;
}
