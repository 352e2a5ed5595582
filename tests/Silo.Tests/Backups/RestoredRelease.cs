using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using RunningServer = NannyOrleans.Tests.Support.ServerProcess;

namespace NannyOrleans.Silo.Tests.Backups;

/// <summary>This build's server on the restored backup of a release, and its administrator. None of its hosts reports.</summary>
internal sealed class RestoredRelease : IAsyncDisposable
{
    private readonly DataDirectory data = new();
    private RunningServer? server;

    public HttpClient Client { get; } = new();

    public static string FolderOf(string release) => Path.Combine(AppContext.BaseDirectory, "Golden", "released", release);

    /// <summary>Restores the backup, starts the server, and resumes the schedules.</summary>
    /// <param name="release">The folder in <c>Golden/released</c>.</param>
    /// <param name="password">That of <c>admin</c>.</param>
    /// <param name="time">The server's time, soon after the backup's: later some of it has expired.</param>
    /// <param name="database">An empty database of PostgreSQL; the empty text for SQLite.</param>
    public async Task Start(string release, string password, string time, string database)
    {
        var clock = await SetClock.Begin(data.PathOf("clock"));
        await clock.Set($"@{time}");

        // The time is set once, so the programs need not read its file at each look at the clock.
        var cachedClock = clock.Environment.Where(setting => setting.Name is not "FAKETIME_NO_CACHE");
        (string, string)[] settings = [("NANNY_Silo__DataDirectory", data.PathOf("data")), ("NANNY_Silo__Postgres", database),
            ("NANNY_Silo__AlertSeconds", "3600"), .. cachedClock];
        string[] command = [BuiltProgram.Of("Api"), "restore", Path.Combine(FolderOf(release), "data")];
        await using (var restore = new RunningProgram(command, settings.ToDictionary()))
        {
            Assert.True(await restore.Exit() is 0, restore.Log);
        }

        server = await RunningServer.Start(data.PathOf("data"), adminPassword: null, more: settings);
        Client.BaseAddress = server.Url;
        await SignIn(password);
        Assert.Contains("was restored from its backup", $"{(await Get("pause"))["notice"]}");
        (await Client.DeleteAsync("/api/pause")).EnsureSuccessStatusCode();

        // On a busy machine the first request does not find all hosts read. An unknown name gets 503 until they are.
        await Waiting.Until(
            async () => (await Client.GetAsync("/api/agents/nobody-of-this-name")).StatusCode,
            status => status is HttpStatusCode.NotFound,
            "the reports of all hosts to be read");
    }

    public async Task<JsonNode> Get(string route) => (await Client.GetFromJsonAsync<JsonNode>($"/api/{route}"))!;

    /// <summary>Runs this build's <c>nannyctl</c>; gives its exit code and all that it has printed.</summary>
    public async Task<(int Code, IReadOnlyList<string> Lines)> Ctl(params string[] arguments)
    {
        var environment = new Dictionary<string, string>
        {
            ["NANNY_URL"] = $"{Client.BaseAddress}",
            ["NANNY_TOKEN"] = Client.DefaultRequestHeaders.Authorization!.Parameter!,
            ["XDG_CONFIG_HOME"] = data.PathOf("config"),
        };
        await using var program = new RunningProgram([BuiltProgram.Of("Ctl"), .. arguments], environment);
        return (await program.Exit(), program.Lines);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (server is not null)
        {
            await server.DisposeAsync();
        }

        data.Dispose();
    }

    private async Task SignIn(string password)
    {
        using var form = new FormUrlEncodedContent(
        [
            new("grant_type", "password"), new("client_id", "nanny-cli"), new("scope", "api"), new("username", "admin"),
            new("password", password),
        ]);
        var signedIn = await Client.PostAsync("/connect/token", form);
        Assert.True(signedIn.IsSuccessStatusCode, await signedIn.Content.ReadAsStringAsync());
        var token = (string)(await signedIn.Content.ReadFromJsonAsync<JsonNode>())!["access_token"]!;
        Client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }
}

/// <summary>One server on the released data that uses the most features, started when a test asks. Its tests change no setting.</summary>
public sealed class FullRelease : IAsyncDisposable
{
    public const string Name = "0.1.0-6d53e13e";
    public const string Password = "h53T7e6ZsJEGMcxZktHw";
    public const string Time = "2027-01-02 13:49:00";

    private readonly RestoredRelease restored = new();
    private Task? started;

    internal async Task<RestoredRelease> Server()
    {
        started ??= restored.Start(Name, Password, Time, database: string.Empty);
        await started;
        return restored;
    }

    public ValueTask DisposeAsync() => restored.DisposeAsync();
}
