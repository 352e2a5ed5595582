using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>The real server as a process, and an administrator who talks to it.</summary>
internal sealed class Server : IAsyncDisposable
{
    /// <summary>The password of <c>admin</c>.</summary>
    public const string Password = "a password of the tests";

    private readonly string data;
    private ServerProcess process;

    private Server(string data, ServerProcess process)
    {
        (this.data, this.process) = (data, process);
        Client = new HttpClient { BaseAddress = process.Url };
    }

    public HttpClient Client { get; }

    private (string, string)[] Settings { get; init; } = [];

    public bool IsRunning { get; private set; } = true;

    public string Url => Client.BaseAddress!.ToString().TrimEnd('/');

    /// <summary>All it has said so far.</summary>
    public IReadOnlyList<string> Said => process.Program.Lines;

    /// <summary>
    /// Starts a server with the recommended setup. Its schedules are left out, because the real clock would open their windows in the
    /// middle of a test.
    /// </summary>
    public static async Task<Server> Start(string data, params (string, string)[] settings)
    {
        var server = await StartWithoutSetup(data, settings);
        var (status, body) = await server.Send(HttpMethod.Post, "/api/presets/recommended", new JsonObject { ["schedules"] = false });
        Assert.True(status is 200, $"{status}: {body}");
        return server;
    }

    public static Task<Server> StartWithoutSetup(string data, params (string, string)[] settings) =>
        StartProgram(BuiltProgram.Of("Api"), data, settings);

    /// <summary>Starts another build's server. A restart is always of this build's.</summary>
    public static async Task<Server> StartProgram(string program, string data, params (string, string)[] settings)
    {
        var process = await ServerProcess.StartCommand([program], data, Password, ServerProcess.AnyPort, settings);
        var server = new Server(data, process) { Settings = settings };
        await server.SignIn();
        return server;
    }

    /// <summary>Kills it at once and starts it again over the same data, at the same address.</summary>
    public async Task Restart(Func<Task>? whileDown = null)
    {
        await process.DisposeAsync();
        if (whileDown is not null)
        {
            await whileDown();
        }

        process = await ServerProcess.Start(data, Password, Url, more: Settings);
    }

    /// <summary>Kills it, or starts it again, unless it already is that way.</summary>
    public async Task SetRunning(bool isRunning)
    {
        if (IsRunning && !isRunning)
        {
            await process.DisposeAsync();
        }
        else if (!IsRunning && isRunning)
        {
            process = await ServerProcess.Start(data, Password, Url, more: Settings);
        }

        IsRunning = isRunning;
    }

    public async Task<JsonNode> Get(string path) => (await Client.GetFromJsonAsync<JsonNode>(path))!;

    /// <summary>A page of the dashboard as the administrator gets it, before any script runs.</summary>
    public async Task<string> Page(string path)
    {
        using var browser = new HttpClient { BaseAddress = Client.BaseAddress };
        browser.DefaultRequestHeaders.Add("Origin", Url);
        (await browser.PostAsJsonAsync("/api/session", new { user_name = "admin", password = Password })).EnsureSuccessStatusCode();
        return WebUtility.HtmlDecode(await browser.GetStringAsync(path));
    }

    /// <summary>Any other request, and what is answered; null when it is nothing.</summary>
    public async Task<(int Status, JsonNode? Body)> Send(HttpMethod method, string path, JsonNode? body = null)
    {
        using var ask = new HttpRequestMessage(method, path);
        ask.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using var answer = await Client.SendAsync(ask);
        var text = await answer.Content.ReadAsStringAsync();
        return ((int)answer.StatusCode, text.Length is 0 ? null : JsonNode.Parse(text));
    }

    /// <summary>Changes some fields of the default protection, and keeps the rest of the recommended one.</summary>
    public async Task ChangeProtection(string json)
    {
        var protection = (await Get("/api/protections/default"))["spec"]!;
        foreach (var (field, value) in JsonNode.Parse(json)!.AsObject())
        {
            protection[field] = value?.DeepClone();
        }

        var (status, body) = await Send(HttpMethod.Put, "/api/protections/default", protection);
        Assert.True(status < 300, $"{status}: {body}");
    }

    public Task<(int Status, JsonNode Body)> Patch(string agent, string mode, params string[] exclusions) => Patch(
        new() { ["agent_id"] = agent, ["mode"] = mode, ["exclusions"] = new JsonArray([.. exclusions.Select(name => JsonValue.Create(name))]) });

    public async Task<(int Status, JsonNode Body)> Patch(JsonObject body)
    {
        var (status, answer) = await Send(HttpMethod.Post, "/api/patches", body);
        return (status, answer!);
    }

    /// <summary>Says something of a host or guest.</summary>
    public async Task PatchAgent(string agent, string changes)
    {
        var answer = await Client.PatchAsync($"/api/agents/{agent}", new StringContent(changes, Encoding.UTF8, "application/json"));
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Starts a patch and gives its id.</summary>
    public Task<string> StartPatch(string agent, string mode, params string[] exclusions) => Started(Patch(agent, mode, exclusions));

    /// <summary>The same with a body of one's own.</summary>
    public Task<string> StartPatch(JsonObject body) => Started(Patch(body));

    /// <summary>Starts an installation without health checks or repairs, for a test of how the package manager itself ends.</summary>
    public Task<string> StartUnprotected(string agent, string? exclusion = null, int? timeoutSeconds = null) => StartPatch(new()
    {
        ["agent_id"] = agent,
        ["mode"] = "apply",
        ["exclusions"] = exclusion is null ? [] : new JsonArray(exclusion),
        ["timeout_seconds"] = timeoutSeconds,
        ["protection"] = CreateNoProtection(),
    });

    public static JsonObject CreateNoProtection() => new() { ["method"] = "none", ["revert"] = false };

    /// <summary>The operation once it is in one of these states.</summary>
    public Task<JsonNode> Operation(string id, params string[] states) => Until(
        () => Get($"/api/patches/{id}"), operation => states.Contains((string?)operation["status"]), $"operation {id} to be {string.Join(" or ", states)}");

    /// <summary>Wants an operation ended.</summary>
    public async Task Cancel(string id)
    {
        var (status, body) = await Send(HttpMethod.Post, $"/api/patches/{id}/cancel");
        Assert.True(status is 202, $"{status}: {body}");
    }

    /// <summary>A patch from its start to its end.</summary>
    public async Task<JsonNode> PatchToEnd(string agent, string mode, params string[] exclusions) =>
        await Operation(await StartPatch(agent, mode, exclusions), "succeeded", "failed", "interrupted");

    /// <summary>Approves a device code as an administrator with a token.</summary>
    public async Task Approve(string code)
    {
        var answer = await Client.PostAsync("/device", new FormUrlEncodedContent([new("user_code", code), new("decision", "approve")]));
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Waits until this many hosts have listed their guests and this many containers run whose systems are known.</summary>
    public Task Knows(int hosts, int containers) => Until(
        () => Get("/api/agents"),
        rows => rows.AsArray().Count(row => (string?)row!["proxmox_role"] is "host" && IsReady(row)) == hosts
            && rows.AsArray().Count(row => (string?)row!["status"] is "running" && row["os"] is not null && row["problem"] is null) == containers,
        "all hosts, their guests and their running containers' systems");

    /// <summary>Waits until a machine's agent has reported what a test needs, and returns its row.</summary>
    public Task<JsonNode> Ready(string machine) => Until(() => Get($"/api/agents/{machine}"), IsReady, $"{machine} to be ready");

    /// <summary>Asks until the answer is the awaited one.</summary>
    public Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor, TimeSpan? limit = null) =>
        process.Program.WithLog(Waiting.Until(ask, isThere, waitedFor, limit));

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return IsRunning ? process.DisposeAsync() : ValueTask.CompletedTask;
    }

    // A host is online as soon as its agent connects. Its guests are unknown until the first inventory, even the stopped ones.
    private static bool IsReady(JsonNode row)
    {
        var firstReported = (string?)row["proxmox_role"] is "host" ? row["guest_count"] : row["os"];
        return (string?)row["status"] is "online" or "running" && firstReported is not null;
    }

    private static async Task<string> Started(Task<(int Status, JsonNode Body)> patch)
    {
        var (status, body) = await patch;
        Assert.True(status is 202, $"{status}: {body}");
        return (string)body["operation_id"]!;
    }

    /// <summary>Gets a new token, as is needed after the server's clock was set forward.</summary>
    public async Task SignIn()
    {
        var answer = await Client.PostAsync("/connect/token", new FormUrlEncodedContent(
            [new("grant_type", "password"), new("client_id", "nanny-cli"), new("scope", "api"), new("username", "admin"), new("password", Password)]));
        var token = (await answer.Content.ReadFromJsonAsync<JsonNode>())!["access_token"];
        Client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", (string)token!);
    }
}
