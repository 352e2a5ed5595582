namespace NannyOrleans.Api.Http;

/// <summary>Server-sent events (WHATWG HTML, section 9.2), each flushed at once.</summary>
internal sealed class EventStream : IDisposable
{
    private readonly HttpContext http;
    private readonly CancellationTokenSource ending;

    /// <summary>Begins the answer.</summary>
    public EventStream(HttpContext http)
    {
        this.http = http;
        var stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        ending = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        http.Response.ContentType = "text/event-stream";
        http.Response.Headers.CacheControl = "no-store";
        http.Response.Headers["X-Accel-Buffering"] = "no"; // a proxy that collects answers would show nothing until the end
    }

    /// <summary>Cancelled when the client has gone, or the server begins to stop. An open stream would hold up the shutdown.</summary>
    public CancellationToken Ending => ending.Token;

    /// <summary>Sends an event.</summary>
    /// <param name="id">Where a client that comes back goes on from.</param>
    /// <param name="name">Its name.</param>
    /// <param name="json">Its data, on one line.</param>
    public Task Send(string id, string name, string json) => Write($"id: {id}\nevent: {name}\ndata: {json}\n\n");

    /// <summary>
    /// Sends the last event. Its id is the place as before with a zero in front, the same number to whoever reads it: an <c>EventSource</c>
    /// connects again after the end as well, and shows so that it knows of it.
    /// </summary>
    public Task End(string id, string json) => Send($"0{id}", "end", json);

    /// <summary>Whether a client comes back after the <see cref="End"/>. The answer 204 (No Content) keeps it away.</summary>
    public static bool HasEndedFor(HttpContext http) => http.Request.Headers["Last-Event-ID"].ToString() is ['0', >= '0' and <= '9', ..];

    /// <summary>Says something that is no event, or a proxy takes the connection for dead.</summary>
    public Task Say(string comment) => Write($": {comment}\n\n");

    /// <inheritdoc/>
    public void Dispose() => ending.Dispose();

    private async Task Write(string text)
    {
        await http.Response.WriteAsync(text, Ending);
        await http.Response.Body.FlushAsync(Ending);
    }
}
