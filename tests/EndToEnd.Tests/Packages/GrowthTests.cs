using System.Net;
using System.Text.Json.Nodes;
using NannyOrleans.Scripts.Tests;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.EndToEnd.Tests.Packages;

/// <summary>One server from its package is lost, restored and grown into three, with the commands of the manual.</summary>
/// <remarks>
/// Packages, systemd, PostgreSQL with its replicas, and HAProxy are real. Each server is a machine of its own on a loopback address, so
/// ports and addresses are set beside the manual's commands, and a pipe stands in for ssh. Proxmox VE and Ceph are the lab's.
/// </remarks>
[Long]
[Collection(nameof(PackageTests))]
public sealed class GrowthTests(Releases releases) : IClassFixture<Releases>, IAsyncDisposable
{
    private const string Plan = """
        host 1 pve1 10.99.0.11
        host 2 pve2 10.99.0.12
        host 3 pve3 10.99.0.13
        guest 100 lxc pve1 on web
        guest 101 lxc pve2 on shop
        ha 100
        ceph HEALTH_OK

        """;

    private static readonly string[] Hosts = ["pve1", "pve2", "pve3"];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(6);

    private readonly DataDirectory files = new();
    private readonly (int Http, int Https, int Silo, int Balancer) ports = (Port.Free(), Port.Free(), Port.Free(), Port.Free());
    private readonly int[] replicaPorts = [Port.Free(), Port.Free()];
    private readonly Dictionary<int, SystemdMachine> servers = [];
    private readonly Stack<IAsyncDisposable> started = [];
    private readonly HttpClient admin = new() { Timeout = TimeSpan.FromSeconds(20) };
    private LabCluster lab = null!;
    private int asked = 1;

    [Fact]
    public async Task A_server_is_lost_restored_and_grown_into_three_which_outlive_a_kill_and_two_failovers()
    {
        Releases.Need();
        await File.WriteAllTextAsync(files.PathOf("plan"), Plan);
        lab = Keep(new LabCluster(files.PathOf("lab")));
        await lab.Verb("up", "--ha-round-seconds", "0.2", "--plan", files.PathOf("plan"));
        await InstallAndUse();
        var agents = await ListAgents();

        await LoseAndRestore();
        var primary = Keep(await PrivatePostgres.Start());
        var replica = Keep(await primary.StartReplica(replicaPorts[0]));
        await MoveToPostgres(primary);
        await AddTwoServers();
        await MoveHostsBehindHaproxy();

        await FinishDespiteKillAndFailover(primary, replica);
        await PauseAfterLosingHalfAMinute(replica);

        Assert.Equal(agents, await ListAgents());
        Assert.Equal(3, (await Get("/api/audit?action=register-agent")).AsArray().Count);
        Assert.Contains("The audit log is whole", await servers[2].Succeed("nanny-api audit verify"), StringComparison.Ordinal);
        Assert.Contains("quorum held", await lab.Verb("referee"), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var one in servers.Values.Concat(started))
        {
            await one.DisposeAsync();
        }

        admin.Dispose();
        files.Dispose();
    }

    private static string AddressOf(int server) => $"127.0.0.{server + 1}";

    private static string FromManual(string page, string command)
    {
        Assert.Contains(command, File.ReadAllText($"{BuiltProgram.Repository}/docs/{page}"), StringComparison.Ordinal);
        return command;
    }

    private async Task InstallAndUse()
    {
        var server = await Install(1);
        await SignIn();
        var authority = await server.Succeed("nanny-api authority");
        await Connect("pve1");
        await Connect("pve2");
        await Shows("/api/agents/lxc-101", "running");
        await Send(HttpMethod.Put, "/api/protections/default", new { look_again_seconds = 1 });
        var hold = new { agent_id = "lxc-101", package_names = new JsonArray("lab-db"), reason = "breaks the shop" };
        await Send(HttpMethod.Post, "/api/packages/exceptions", hold);
        var patch = await Send(HttpMethod.Post, "/api/patches", new { agent_id = "lxc-101", mode = "apply" });
        await Until($"/api/patches/{patch["operation_id"]}", task => $"{task["status"]}" is "succeeded");
        await server.Succeed("nanny-api backup nightly");
        await Command.Succeed("cp", "-r", $"{server.Root}/var/backups/nannyorleans/nightly", files.PathOf("backup"));
        await Connect("pve3"); // after the backup

        async Task Connect(string host)
        {
            Directory.CreateDirectory($"{lab.RootOf(host)}/etc/nannyagent");
            await File.WriteAllTextAsync($"{lab.RootOf(host)}/etc/nannyagent/authority.pem", authority);
            await lab.Register(host, $"https://{AddressOf(1)}:{ports.Https}", Approve);
            lab.StartAgent(host);
            await Shows($"/api/agents/{host}", "online");
        }
    }

    private async Task LoseAndRestore()
    {
        await Kill(1);
        var server = await Install(1);
        await Command.Succeed("cp", "-r", files.PathOf("backup"), $"{server.Root}/root/backup");
        await server.Succeed(FromManual("server.md", "nanny-api restore /root/backup --replace"));
        await Shows("/api/pause", "restored from its backup");
        await AllHostsAreOnline();
        await Send(HttpMethod.Delete, "/api/pause");
    }

    private async Task MoveToPostgres(PrivatePostgres primary)
    {
        var hosts = string.Join(',', replicaPorts.Prepend(primary.Port).Select(port => $"127.0.0.1:{port}"));
        var connection = (await primary.NewDatabase()).Replace("Host=127.0.0.1", $"Host={hosts}", StringComparison.Ordinal);
        var move = $"{FromManual("large-fleets.md", "nanny-api move-to-postgres")} --address {AddressOf(1)}";
        Assert.Matches("password authentication failed", await servers[1].Try($"echo '{connection}wrong' | {move}"));
        await Shows("/api/server", "sqlite");

        string[] lists = ["/api/packages/exceptions", "/api/people", "/api/protections", "/api/patches?mode=apply"];
        var before = await Task.WhenAll(lists.Select(Get));
        Note(await servers[1].Succeed($"echo '{connection}' | {move}"));
        await Shows("/api/server", "postgresql");
        Assert.Equal(before.Select(list => $"{list}"), (await Task.WhenAll(lists.Select(Get))).Select(list => $"{list}"));
    }

    private async Task AddTwoServers()
    {
        var halves = FromManual("large-fleets.md", "nanny-api join-data | nanny-api join").Split('|');
        foreach (var number in (int[])[2, 3])
        {
            var server = await Install(number);
            await servers[1].Succeed($"{halves[0]} >/root/pipe");
            File.Copy($"{servers[1].Root}/root/pipe", $"{server.Root}/root/pipe");
            Note(await server.Succeed($"{halves[1]} --address {AddressOf(number)} </root/pipe"));
        }

        await Until("/api/server", server => server["members"]?.AsArray().Count(one => $"{one!["status"]}" is "online") is 3);
        Assert.Equal(3, (await Get("/api/server"))["members"]!.AsArray().Count);
    }

    private async Task MoveHostsBehindHaproxy()
    {
        await Command.Succeed("sh", "-c", $"""
            cd {files.Path} && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=balancer \
                -addext subjectAltName=IP:127.0.0.1 -keyout balancer.key -out balancer.crt && cat balancer.crt balancer.key >tls.pem
            sed -e '/bind .::.:/d; s/bind :8443/bind 127.0.0.1:{ports.Balancer}/; s/maxconn 50000/maxconn 100/' \
                -e 's/server1:8090/{AddressOf(1)}:{ports.Http}/; s/server2:8090/{AddressOf(2)}:{ports.Http}/' \
                -e 's/server3:8090/{AddressOf(3)}:{ports.Http}/' {servers[2].Root}/usr/share/nannyorleans/haproxy.cfg >haproxy.cfg
            """);
        var settings = new Dictionary<string, string> { ["NANNY_TLS"] = files.PathOf("tls.pem") };
        var haproxy = Keep(new RunningProgram(["/usr/sbin/haproxy", "-db", "-f", files.PathOf("haproxy.cfg")], settings));
        string[] isReady = ["-fsS", "--cacert", files.PathOf("balancer.crt"), $"https://127.0.0.1:{ports.Balancer}/readyz"];
        await haproxy.WithLog(Waiting.Until(() => Command.Run("curl", isReady), curl => curl.ExitCode is 0, "HAProxy"));

        // What the install command does with --move.
        lab.AgentVariables = [("SSL_CERT_FILE", files.PathOf("balancer.crt"))];
        foreach (var host in Hosts)
        {
            await lab.AgentCommand(host, "set", "api_url", $"https://127.0.0.1:{ports.Balancer}");
            Assert.Matches("Already registered", await lab.AgentCommand(host, "register", "--if-needed", "--move"));
            await lab.KillAgent(host);
            await lab.StartAgent(host).Line($"Connected to https://127.0.0.1:{ports.Balancer}");
        }

        asked = 2;
        await AllHostsAreOnline();
    }

    private async Task FinishDespiteKillAndFailover(PrivatePostgres primary, PrivatePostgres replica)
    {
        await primary.Psql("postgres", "ALTER SYSTEM SET synchronous_standby_names = '*'");
        await primary.Psql("postgres", "SELECT pg_reload_conf()");
        var campaign = await StartRollingUpdate(Hosts);
        await Rebooted("pve1", times: 1);
        await Kill(1);
        await Rebooted("pve2", times: 1);
        await primary.Kill();
        await replica.Psql("postgres", "SELECT pg_promote()");

        var ended = await Until(campaign, state => $"{state["status"]}" is not "running");
        Assert.True($"{ended["status"]}" is "completed", $"{ended}");
        Assert.Equal("1 1 1", string.Join(' ', await CountReboots()));
        foreach (var host in Hosts)
        {
            Assert.Equal("1\n", await lab.InHost(host, "grep -c ' status installed proxmox-kernel-6.17.4-2-pve-signed' /var/log/dpkg.log"));
        }

        Assert.Null((await Get("/api/pause"))["paused_by"]);
        await Shows("/api/server", "missing");
        await NothingIsLeftBehind();
    }

    private async Task PauseAfterLosingHalfAMinute(PrivatePostgres primary)
    {
        var replica = Keep(await primary.StartReplica(replicaPorts[1]));
        await lab.Verb("reboot-as", "pve1", "never");
        var campaign = await StartRollingUpdate(["pve1", "pve2"]);
        await Waiting.Until(() => replica.Psql("db1", "SELECT count(*) FROM campaigns"), count => count is "2", "the replica to have it");
        await replica.Stop();
        await Task.WhenAll(Rebooted("pve1", times: 2), Task.Delay(TimeSpan.FromSeconds(30)));
        await primary.Kill();
        await replica.Start();
        await replica.Psql("postgres", "SELECT pg_promote()");
        await lab.Verb("host", "pve1", "on");

        await Shows("/api/pause", "gone back in time");
        await Shows("/api/alerts", "server-restored");
        Note($"{await Until(campaign, state => $"{state["status"]}" is "aborted")}");
        await NothingIsLeftBehind();
        await Send(HttpMethod.Delete, "/api/pause");
        var patch = await Send(HttpMethod.Post, "/api/patches", new { agent_id = "lxc-100", mode = "apply" });
        await Until($"/api/patches/{patch["operation_id"]}", task => $"{task["status"]}" is "succeeded");
        Assert.Equal("2 1 1", string.Join(' ', await CountReboots()));
    }

    private async Task NothingIsLeftBehind()
    {
        const string Look = "ha-manager status; ceph osd dump --format json; pct list";
        await Waiting.Until(
            () => lab.Shell("pve1", Look),
            seen => !seen.Contains("maintenance", StringComparison.Ordinal) && !seen.Contains("noout", StringComparison.Ordinal)
                && seen.Contains("100        running", StringComparison.Ordinal),
            "maintenance mode and noout to end, and the guest to return",
            Patience);
    }

    private async Task<string> StartRollingUpdate(string[] nodes)
    {
        var path = $"/api/clusters/{(await Get("/api/clusters"))[0]!["id"]}/campaigns";
        var order = new { mode = "apply", reboot = "always", nodes, limits = new { settle_seconds = 1 } };
        return $"{path}/{(await Send(HttpMethod.Post, path, order))["id"]}";
    }

    private async Task<int[]> CountReboots()
    {
        var log = await lab.Verb("referee");
        return Array.ConvertAll(Hosts, host => log.Split($" {host} off (reboot)").Length - 1);
    }

    private async Task Rebooted(string host, int times) =>
        await Waiting.Until(CountReboots, counts => counts[Array.IndexOf(Hosts, host)] >= times, $"the reboot of {host}", Patience);

    private async Task<SystemdMachine> Install(int number)
    {
        var machine = servers[number] = await SystemdMachine.Boot(null, releases.Shared);
        await machine.Write("/etc/nannyorleans/api.env", $"""
            NANNY_urls=http://{AddressOf(number)}:{ports.Http};https://{AddressOf(number)}:{ports.Https}
            NANNY_Tls__Names={AddressOf(number)}
            NANNY_Silo__Port={ports.Silo}
            NANNY_Silo__ProbeSeconds=3
            NANNY_ADMIN_PASSWORD={Server.Password}
            """);
        await machine.Succeed($"""
            rm -f /usr/sbin/policy-rc.d; : >/etc/apt/sources.list
            DEBIAN_FRONTEND=noninteractive apt-get -qq -y install /opt/releases/{Releases.Old}/repo/nannyorleans_*.deb
            """);
        return machine;
    }

    private async Task Kill(int number)
    {
        servers.Remove(number, out var machine);
        await machine!.DisposeAsync();
    }

    private async Task SignIn()
    {
        using var form = new FormUrlEncodedContent(
        [
            new("grant_type", "password"), new("client_id", "nanny-cli"), new("scope", "api"), new("username", "admin"),
            new("password", Server.Password),
        ]);
        using var answer = await admin.PostAsync(At("/connect/token"), form);
        var tokens = await answer.Content.ReadFromJsonAsync<JsonNode>();
        admin.DefaultRequestHeaders.Authorization = new("Bearer", $"{tokens!["access_token"]}");
    }

    private async Task Approve(string code)
    {
        using var form = new FormUrlEncodedContent([new("user_code", code), new("decision", "approve")]);
        (await admin.PostAsync(At("/device"), form)).EnsureSuccessStatusCode();
    }

    private Task<JsonNode> AllHostsAreOnline() =>
        Until("/api/agents", rows => rows.AsArray().Count(row => $"{row!["proxmox_role"]} {row["status"]}" is "host online") is 3);

    private async Task<string[]> ListAgents() => [.. (await Get("/api/agents")).AsArray().Select(row => $"{row!["id"]}").Order()];

    private Uri At(string path) => new($"http://{AddressOf(asked)}:{ports.Http}{path}");

    private Task<JsonNode> Get(string path) => Until(path, _ => true);

    private Task<JsonNode> Shows(string path, string text) => Until(path, answer => $"{answer}".Contains(text, StringComparison.Ordinal));

    private async Task<JsonNode> Until(string path, Func<JsonNode, bool> isThere)
    {
        try
        {
            return (await Waiting.Until(TryGet, answer => answer is not null && isThere(answer), path, Patience))!;
        }
        catch (TimeoutException late)
        {
            var log = await servers[asked].Try("journalctl --unit nanny-api --lines 60 --output cat --no-pager");
            throw new TimeoutException($"{late.Message}\n{log}\n{lab.Said}", late);
        }

        async Task<JsonNode?> TryGet()
        {
            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(500));
                return await admin.GetFromJsonAsync<JsonNode>(At(path));
            }
            catch (Exception away) when (away is HttpRequestException or TaskCanceledException)
            {
                return null;
            }
        }
    }

    private async Task<JsonNode> Send(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, At(path)) { Content = body is null ? null : JsonContent.Create(body) };
        using var answer = await admin.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {text}");
        return answer.StatusCode is HttpStatusCode.NoContent ? new JsonObject() : JsonNode.Parse(text)!;
    }

    private T Keep<T>(T running)
        where T : IAsyncDisposable
    {
        started.Push(running);
        return running;
    }

    private static void Note(string text) => TestContext.Current.TestOutputHelper!.WriteLine(text);
}
