using System.Diagnostics;
using System.Net;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Logins;

namespace NannyOrleans.Ctl;

/// <summary>The server's REST API. What it refuses, and that it does not answer, is a <see cref="CtlFailure"/> in its own words.</summary>
internal sealed class NannyServer : IDisposable
{
    private readonly HttpClient http;

    /// <param name="url">Where it is.</param>
    /// <param name="token">An access token; null to ask with what there is of a sign-in.</param>
    public NannyServer(Uri url, string? token)
    {
        Url = url;
        var sockets = ServerTrust.Handler(url);
        sockets.ConnectCallback = Connect;
        http = new(new BearerToken(url, token, Credentials.OfThisPerson, sockets))
        {
            BaseAddress = new(url.AbsoluteUri.TrimEnd('/') + '/'),
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    /// <summary>Where it is.</summary>
    public Uri Url { get; }

    /// <summary>Whether the last answer had a notice, such as that nothing was changed. It is on standard error.</summary>
    public bool HasSaidNotice { get; private set; }

    /// <summary>How long an answer may take that is not a stream.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The same after the last bytes of a file. A proxy may have taken all of it, and the server only begins to read.</summary>
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromHours(1);

    /// <summary>How long the server may be away, being restarted for instance, before somebody who watches is told so.</summary>
    public static readonly TimeSpan MostAway = TimeSpan.FromMinutes(5);

    /// <summary>The most rows that a list gives at once.</summary>
    private const int PerPage = 1000;

    public Task<Answer<T>> Get<T>(string path, CancellationToken cancellation)
        where T : class => Ask(HttpMethod.Get, path, null, Answer.Parse<T>, cancellation);

    /// <summary>A list, or its first page.</summary>
    public Task<Answer<T>[]> List<T>(string path, CancellationToken cancellation)
        where T : class => Ask(HttpMethod.Get, path, null, Answer.ParseList<T>, cancellation);

    /// <summary>A path with those parameters that have a value.</summary>
    public static string Address(string path, params (string Name, string? Value)[] parameters)
    {
        var given = parameters.Where(parameter => parameter.Value is not null)
            .Select(parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}").ToArray();
        return given is [] ? path : $"{path}?{string.Join('&', given)}";
    }

    /// <summary>Copies a document as it is, however long that takes.</summary>
    public async Task Download(string path, Stream destination, CancellationToken cancellation)
    {
        try
        {
            using var response = await http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, cancellation);
            await MustBeGood(response, cancellation);
            await response.Content.CopyToAsync(destination, cancellation);
        }
        catch (HttpRequestException failure)
        {
            throw ServerTrust.Failure(http.BaseAddress!, failure);
        }
    }

    /// <summary>All pages of a list.</summary>
    /// <param name="path">The list, with its query if it has one.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<Answer<T>[]> ListAll<T>(string path, CancellationToken cancellation)
        where T : class
    {
        var all = new List<Answer<T>>();
        for (var page = 1; ; page++)
        {
            var rows = await List<T>(
                $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}page={page}&per_page={PerPage}", cancellation);
            all.AddRange(rows);
            if (rows.Length < PerPage)
            {
                return [.. all];
            }
        }
    }

    public Task<Answer<T>> Post<T>(string path, JsonObject? body, CancellationToken cancellation)
        where T : class => Ask(HttpMethod.Post, path, ContentOf(body), Answer.Parse<T>, cancellation);

    /// <summary>Posts a request whose answer is a list.</summary>
    public Task<Answer<T>[]> PostForList<T>(string path, JsonObject body, CancellationToken cancellation)
        where T : class => Ask(HttpMethod.Post, path, ContentOf(body), Answer.ParseList<T>, cancellation);

    public Task<Answer<T>> Put<T>(string path, JsonObject body, CancellationToken cancellation)
        where T : class => Ask(HttpMethod.Put, path, ContentOf(body), Answer.Parse<T>, cancellation);

    public Task<Answer<T>> Patch<T>(string path, JsonObject body, CancellationToken cancellation)
        where T : class => Ask(HttpMethod.Patch, path, ContentOf(body), Answer.Parse<T>, cancellation);

    /// <summary>A request whose answer has nothing to read.</summary>
    public Task Do(HttpMethod method, string path, HttpContent? body, CancellationToken cancellation) =>
        Ask(method, path, body, _ => true, cancellation);

    /// <summary>Posts a file of any size. The time for an answer counts from the last bytes that the server has taken.</summary>
    public Task<Answer<T>> Upload<T>(string path, Upload file, CancellationToken cancellation)
        where T : class => Ask(HttpMethod.Post, path, file, Answer.Parse<T>, cancellation);

    /// <summary>
    /// Follows a stream to its end. The server may be restarted, moved or killed meanwhile: it is taken up again after the last event
    /// seen.
    /// </summary>
    /// <param name="path">The stream.</param>
    /// <param name="take">Takes an event; true when there is nothing more to wait for.</param>
    /// <param name="trouble">Is told why the server can't be heard.</param>
    /// <param name="cancellation">A person who has seen enough.</param>
    public async Task FollowToEnd(string path, Func<SseItem<string>, bool> take, Action<string> trouble, CancellationToken cancellation)
    {
        var after = string.Empty;
        for (Stopwatch? away = null; ;)
        {
            try
            {
                await foreach (var item in Follow(path, after, cancellation))
                {
                    away = null;
                    after = item.EventId ?? after;
                    if (take(item))
                    {
                        return;
                    }
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException)
            {
                trouble(failure.Message);
            }

            away ??= Stopwatch.StartNew();
            if (away.Elapsed > MostAway)
            {
                throw new CtlFailure($"The server has not answered for {MostAway.TotalMinutes:F0} minutes. The task may still be running.");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, cancellation);
        }
    }

    /// <summary>What the server says on a stream, until it or the connection ends. Comments that keep it open are left out.</summary>
    /// <param name="path">The stream.</param>
    /// <param name="after">The id of the last event seen; empty for all.</param>
    /// <param name="cancellation">Ends it.</param>
    private async IAsyncEnumerable<SseItem<string>> Follow(
        string path, string after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        if (after.Length > 0)
        {
            request.Headers.Add("Last-Event-ID", after);
        }

        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if ((int)response.StatusCode >= 500)
        {
            throw new HttpRequestException($"it answered {(int)response.StatusCode}"); // a proxy before a server that is being restarted, for instance
        }

        await MustBeGood(response, cancellation);
        await foreach (var item in SseParser.Create(await response.Content.ReadAsStreamAsync(cancellation)).EnumerateAsync(cancellation))
        {
            yield return item;
        }
    }

    public void Dispose() => http.Dispose();

    // A server that lost its power sends no end of the stream: the kernel asks after half a minute of silence.
    private static async ValueTask<Stream> Connect(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 30);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
            await socket.ConnectAsync(context.DnsEndPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static JsonContent? ContentOf(JsonObject? body) => body is null ? null : JsonContent.Create(body);

    private async Task<T> Ask<T>(HttpMethod method, string path, HttpContent? body, Func<string, T> read, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var timeout = body is Upload ? UploadTimeout : AnswerTimeout;
        patience.CancelAfter(timeout);
        try
        {
            using var request = new HttpRequestMessage(method, path) { Content = body };
            using var response = await Send(request, patience);
            await MustBeGood(response, patience.Token);
            HasSaidNotice = response.Headers.TryGetValues("X-Notice", out var notices);
            foreach (var notice in notices ?? [])
            {
                Console.Error.WriteLine(Safe.Line(Uri.UnescapeDataString(notice)));
            }

            return read(await response.Content.ReadAsStringAsync(patience.Token));
        }
        catch (HttpRequestException failure)
        {
            throw ServerTrust.Failure(http.BaseAddress!, failure);
        }
        catch (OperationCanceledException failure) when (!cancellation.IsCancellationRequested)
        {
            throw new CtlFailure(
                $"{http.BaseAddress} has not answered within {timeout.TotalSeconds:F0} s. The request may have been carried out.",
                failure)
            { IsAway = true };
        }
        catch (JsonException failure)
        {
            throw new CtlFailure($"{http.BaseAddress} does not answer like a NannyOrleans server: {failure.Message}", failure);
        }
    }

    private async Task<HttpResponseMessage> Send(HttpRequestMessage request, CancellationTokenSource patience)
    {
        if (request.Content is not Upload file)
        {
            return await http.SendAsync(request, patience.Token);
        }

        // A refusal of the token or the size then comes before the file is sent.
        request.Headers.ExpectContinue = true;
        file.OnProgress = () => patience.CancelAfter(UploadTimeout);
        try
        {
            var response = await http.SendAsync(request, patience.Token);
            if (response.StatusCode is HttpStatusCode.RequestEntityTooLarge)
            {
                response.Dispose();
                throw new CtlFailure(
                    "The file is too large for the server, or for a proxy in front of it (413). "
                    + "For nginx, raise client_max_body_size for this route (manual: Vulnerabilities).");
            }

            return response;
        }
        finally
        {
            file.ClearProgress();
        }
    }

    private static async Task MustBeGood(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (response.StatusCode is HttpStatusCode.Unauthorized)
        {
            throw new CtlFailure(
                "You are not signed in: the access token is missing or has expired. Run nannyctl login, or set NANNY_TOKEN.");
        }

        if (!response.IsSuccessStatusCode)
        {
            var problem = Problem.Of(await response.Content.ReadAsStringAsync(cancellation));
            var words = problem?.Words();
            throw new CtlFailure(string.IsNullOrEmpty(words) ? $"The server answered {(int)response.StatusCode}." : words)
            {
                IsAway = (int)response.StatusCode >= 500,
                IsNotFound = response.StatusCode is HttpStatusCode.NotFound,
                Code = problem?.Code,
                Fields = problem?.Errors,
                ExitCode = problem?.Errors is null ? ExitCodes.Failed : ExitCodes.Usage,
            };
        }
    }

    /// <summary>Problem details (RFC 9457).</summary>
    private sealed record Problem(
        string? Title, string? Detail, Dictionary<string, string[]>? Errors, IReadOnlyList<Candidate>? Candidates, string? Code)
    {
        public static Problem? Of(string body)
        {
            try
            {
                return ApiJson.Read<Problem>(Answer.Parse<Problem>(body).Document);
            }
            catch (JsonException)
            {
                return null;
            }
        }

        /// <summary>The detail, and each field with what is wrong with it; for an id that means several things also those.</summary>
        public string Words()
        {
            var words = new StringBuilder(Errors is not null ? string.Empty : Detail ?? Title);
            foreach (var (field, wrong) in Errors ?? [])
            {
                words.Append(words.Length > 0 ? "\n" : string.Empty).Append(field).Append(": ").AppendJoin(' ', wrong);
            }

            foreach (var candidate in Candidates ?? [])
            {
                words.Append("\n  ").Append(candidate.Id).Append("  ").Append(candidate.Name)
                    .Append(candidate.Cluster is null ? string.Empty : $", cluster {candidate.Cluster}");
            }

            return words.ToString();
        }
    }

    /// <summary>One of several things that an id may mean.</summary>
    private sealed record Candidate(string Id, string? Name, string? Cluster);
}
