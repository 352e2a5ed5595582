using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text.Json;
using NannyOrleans.Bench.Unattended.World;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>The server and its three agents as processes, on the jumping clock.</summary>
internal sealed class Installation(Homelab homelab, Programs programs, JumpingClock clock) : IAsyncDisposable
{
    private const string Password = "a password for one year";

    private readonly HttpClient http = new(new SocketsHttpHandler { AllowAutoRedirect = false })
    {
        BaseAddress = new Uri($"http://127.0.0.1:{Port.Free()}"),
    };

    private readonly List<Process> agents = [];
    private readonly HashSet<string> reportedJobs = [];
    private Process? server;
    private string token = "";
    private DateTimeOffset renewAt;

    /// <summary>How many jobs the agents have done.</summary>
    public int JobsDone => reportedJobs.Count;

    private string Url => http.BaseAddress!.ToString().TrimEnd('/');

    /// <summary>Starts the server, signs in, and connects the hosts.</summary>
    public async Task Start(string outside)
    {
        server = Launch("server", [
            $"NANNY_urls={Url}", "NANNY_Silo__Port=0", $"NANNY_Silo__DataDirectory={homelab.Folder}/data",
            $"NANNY_ADMIN_PASSWORD={Password}", "DOTNET_TieredPGO=0", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0",
            $"NANNY_Advisories__DebianUrl={outside}/debian", $"NANNY_Advisories__ExploitedUrl={outside}/exploited",
            "NANNY_Advisories__UbuntuUrl=", "NANNY_Advisories__AlpineUrl=", "NANNY_Advisories__AllowSmallFiles=true",
            "NANNY_Silo__AlertSeconds=1", "NANNY_Limits__RequestsPerSecond=10000", programs.Server]);
        await Until("the server's start", IsReady);

        await SignInWithPassword();
        foreach (var host in Machine.Hosts)
        {
            await Register(host.Name);
        }

        await RenewToken();
        StartAgents();
    }

    /// <summary>Gets a token, unless the last one is good for months yet.</summary>
    public async Task RenewToken()
    {
        if (clock.Now < renewAt)
        {
            return;
        }

        await SignInWithPassword();
        string[] scopes = ["view", "operate", "approve", "administer"];
        var wanted = new { name = $"owner-{clock.Now:yyyyMMdd}", scopes, expires_at = clock.Now.AddDays(360) };
        token = Text(await Post("/api/tokens", wanted), "token");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        renewAt = clock.Now.AddDays(180);
    }

    public async Task<JsonElement> Get(string path) => await Read(await http.GetAsync(path));

    public async Task<JsonElement> Post(string path, object body) => await Read(await http.PostAsJsonAsync(path, body));

    public async Task<JsonElement> Put(string path, object body) => await Read(await http.PutAsJsonAsync(path, body));

    /// <summary>Posts without a body. False when that is refused.</summary>
    public async Task<bool> TryPost(string path)
    {
        using var answer = await http.PostAsync(path, content: null);
        return answer.IsSuccessStatusCode;
    }

    /// <summary>The words that run a line of shell with nannyctl, signed in.</summary>
    public string[] Shell(string line) =>
    [
        "env", $"PATH={Path.GetDirectoryName(programs.Ctl)}:/usr/bin", $"HOME={homelab.Folder}", $"NANNY_URL={Url}", $"NANNY_TOKEN={token}",
        .. clock.Variables, "/bin/sh", "-c", line,
    ];

    public void StartAgents() => agents.AddRange(Machine.Hosts.Select(host => Launch(host.Name, Agent(host.Name, "run"))));

    public async Task StopAgents()
    {
        await Task.WhenAll(agents.Select(Stop));
        agents.Clear();
    }

    /// <summary>True while an agent has a job whose end the server does not know yet.</summary>
    public bool HasJobs()
    {
        var journals = Machine.Hosts.Select(host => $"{homelab.Root(host.Name)}/var/lib/nannyagent/jobs").Where(Directory.Exists);
        var open = journals.SelectMany(Directory.GetDirectories)
            .Where(job => !Path.HasExtension(job) && !reportedJobs.Contains(job)).ToList();
        reportedJobs.UnionWith(open.Where(job => File.Exists($"{job}/reported")));
        return !open.All(reportedJobs.Contains);
    }

    /// <summary>Waits for something that takes real time.</summary>
    public static async Task Until(string what, Func<Task<bool>> isDone)
    {
        var began = Stopwatch.GetTimestamp();
        while (!await isDone())
        {
            if (Stopwatch.GetElapsedTime(began) > TimeSpan.FromMinutes(20))
            {
                throw new TimeoutException($"Waited 20 minutes for {what}.");
            }

            await Task.Delay(200);
        }
    }

    /// <summary>A member of an answer as text; empty when it is missing or null.</summary>
    public static string Text(JsonElement answer, params string[] path)
    {
        foreach (var name in path)
        {
            if (answer.ValueKind is not JsonValueKind.Object || !answer.TryGetProperty(name, out answer))
            {
                return "";
            }
        }

        return answer.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAgents();
        if (server is not null)
        {
            await Stop(server);
        }

        http.Dispose();
    }

    private async Task SignInWithPassword()
    {
        http.DefaultRequestHeaders.Authorization = null;
        var signedIn = await Form("/connect/token", new()
        {
            ["grant_type"] = "password",
            ["client_id"] = "nanny-cli",
            ["scope"] = "api",
            ["username"] = "admin",
            ["password"] = Password,
        });
        var accessToken = Text(JsonElement.Parse(signedIn), "access_token");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", accessToken);
    }

    private async Task<bool> IsReady()
    {
        if (server!.HasExited)
        {
            throw new InvalidOperationException($"The server has ended: {await File.ReadAllTextAsync($"{homelab.Folder}/server.log")}");
        }

        try
        {
            using var answer = await http.GetAsync("/readyz");
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task Register(string host)
    {
        Directory.CreateDirectory($"{homelab.Root(host)}/etc/nannyagent");
        await File.WriteAllTextAsync($"{homelab.Root(host)}/etc/nannyagent/config.yml", $"api_url: {Url}\nproxmox_mode: true\n");
        string[] words = [.. clock.Variables, .. Agent(host, "register", "--api-url", Url)];
        using var register = Process.Start(new ProcessStartInfo("env", words) { RedirectStandardOutput = true })!;
        while (await register.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["code:", var code])
            {
                await Form("/device", new() { ["user_code"] = code, ["decision"] = "approve" });
            }
        }

        await register.WaitForExitAsync();
        if (register.ExitCode is not 0)
        {
            throw new InvalidOperationException($"{host} could not register.");
        }
    }

    private string[] Agent(string host, params string[] words) =>
        [.. homelab.OnHost(host).Skip(1), programs.Agent, "--root", homelab.Root(host), .. words];

    private Process Launch(string name, string[] variablesAndCommand)
    {
        string[] command = ["setpriv", "--pdeathsig", "KILL", "/usr/bin/env", .. clock.Variables, .. variablesAndCommand];
        var withLog = $"exec \"$@\" >>{homelab.Folder}/{name}.log 2>&1";
        return Launcher.Start(new ProcessStartInfo("/bin/sh", ["-c", withLog, "sh", .. command]) { WorkingDirectory = "/" });
    }

    private static async Task Stop(Process process)
    {
        await Command.Try(["kill", $"{process.Id}"]);
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private async Task<string> Form(string path, Dictionary<string, string> fields)
    {
        using var content = new FormUrlEncodedContent(fields);
        using var answer = await http.PostAsync(path, content);
        return await answer.Content.ReadAsStringAsync();
    }

    private static async Task<JsonElement> Read(HttpResponseMessage answer)
    {
        using (answer)
        {
            var body = await answer.Content.ReadAsStringAsync();
            if (!answer.IsSuccessStatusCode)
            {
                throw new InvalidOperationException($"{answer.RequestMessage!.RequestUri} has answered {(int)answer.StatusCode}: {body}");
            }

            return JsonElement.Parse(body.Length is 0 ? "{}" : body);
        }
    }
}
