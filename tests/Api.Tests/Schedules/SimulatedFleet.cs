using System.Globalization;
using System.Text;
using System.Text.Json;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Tests.Postgres;

[assembly: AssemblyFixture(typeof(SharedPostgres))]

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>A real server of a test's own, whose clock can be set forward, with hosts that play their packages.</summary>
internal sealed class SimulatedFleet : PlayedFleet, IAsyncDisposable
{
    private readonly DataDirectory data = new();
    private readonly List<(string, string)> settings = [];
    private string program = BuiltProgram.Of("Api");
    private SetClock? clock;
    private ServerProcess server = null!;
    private ServerProcess? second;
    private long secondsAhead;

    public Caller Admin { get; private set; } = null!;

    public Uri Url => server.Url;

    /// <summary>The setting with which the server looks for alerts.</summary>
    public static (string, string) Looking => ("NANNY_Silo__AlertSeconds", "1");

    public string Data => data.PathOf("data");

    public List<SimulatedHost> Hosts { get; } = [];

    public override DateTimeOffset Now => DateTimeOffset.UtcNow.AddSeconds(secondsAhead);

    /// <summary>Starts the server; with PostgreSQL two of them, both with a silo.</summary>
    public static async Task<SimulatedFleet> Start(bool setsClock = true, string? postgres = null, params (string, string)[] more)
    {
        var fleet = new SimulatedFleet();
        fleet.settings.AddRange(more);
        if (setsClock)
        {
            // Read once a second: at each look at the clock it would cost more than all the server's work.
            fleet.clock = await SetClock.Begin(fleet.data.PathOf("clock"));
            fleet.settings.AddRange(fleet.clock.Environment.Where(one => one.Name is not "FAKETIME_NO_CACHE"));
            fleet.settings.AddRange(("FAKETIME_CACHE_DURATION", "0"), ("NO_FAKE_STAT", "1"));
        }

        fleet.settings.AddRange(postgres is null ? [] : [("NANNY_Silo__Postgres", postgres)]);
        fleet.server = await fleet.StartServer();
        fleet.second = postgres is null ? null : await fleet.StartServer();
        await fleet.Connect();
        return fleet;
    }

    /// <summary>Starts another program as the server, such as that of an earlier release.</summary>
    public static async Task<SimulatedFleet> StartProgram(string program, params (string, string)[] more)
    {
        var fleet = new SimulatedFleet { program = program };
        fleet.settings.AddRange(more);
        fleet.server = await fleet.StartServer();
        await fleet.Connect();
        return fleet;
    }

    /// <summary>Stops the server as a service manager does, and starts a program in its place.</summary>
    public async Task Replace(string next)
    {
        Assert.Equal(0, await server.Program.Terminate());
        await server.DisposeAsync();
        program = next;
        server = await StartServer();
        await Connect();
    }

    /// <summary>Adds a cluster, with its guests dealt out to its hosts.</summary>
    public async Task<ClusterId> AddCluster(int hosts, params GuestSeen[] guests)
    {
        var cluster = Some.Cluster();
        foreach (var number in Enumerable.Range(0, hosts))
        {
            var peer = await HostPeer.Register(Admin, cluster, $"pve{number + 1}");
            var played = new PlayedHost(this, new(cluster, peer.Node), hosts, [.. guests.Where((_, at) => at % hosts == number)]);
            var host = new SimulatedHost(() => Url, peer, played);
            lock (Hosts)
            {
                Hosts.Add(host);
            }

            await host.Connect();
        }

        return cluster;
    }

    public async Task<Answer> Add(string kind, string json)
    {
        var answer = await Admin.PostLikeCurl($"/api/{kind}", json);
        Assert.True(answer.Status < 300, $"{answer}");
        return answer;
    }

    public async Task Put(string path, object body) =>
        (await Admin.Send("PUT", $"/api/{path}", JsonSerializer.SerializeToUtf8Bytes(body))).Is(200);

    public async Task Batch(string mode, string filter = "proxmox_type=='lxc'")
    {
        var batch = (await Admin.PostJson("/api/patches", new { filter, mode })).Is(202).Header("Location")!;
        await Until(() => Admin.Get(batch), answer => answer.Json.GetProperty("done").GetBoolean(), "a batch to end");
    }

    public Task<string> Ctl(params string[] arguments) => Ctl(Admin, arguments);

    public async Task<string> Ctl(Caller caller, string[] arguments)
    {
        await using var program = new RunningProgram(
            [BuiltProgram.Of("Ctl"), .. arguments],
            new Dictionary<string, string> { ["NANNY_URL"] = $"{Url}", ["NANNY_TOKEN"] = caller.Token! });
        await program.Exit();
        return program.Log;
    }

    public async Task<DateTimeOffset> NextWindow(string schedule) => (await View(schedule)).Next!.Start;

    public async Task<ScheduleView> View(string schedule) => Read<ScheduleView>((await Admin.Get($"/api/schedules/{schedule}")).Is(200));

    public async Task<RunView> RunNow(string schedule, RunStatus? until = null) =>
        await Run(schedule, Read<RunSummary>(await Add($"schedules/{schedule}/runs", string.Empty)).Start, until);

    /// <summary>Waits until the run of a window has a status, or else has ended.</summary>
    public async Task<RunView> Run(string schedule, DateTimeOffset window, RunStatus? until = null)
    {
        var path = $"/api/schedules/{schedule}/runs";
        var runs =
            await Until(() => Admin.Get(path), answer => answer.Status is 200 && Wanted(answer) is not null, $"{schedule} at {window:u}");
        return Read<RunView>((await Admin.Get($"{path}/{Wanted(runs)!.Id}")).Is(200));

        RunSummary? Wanted(Answer answer) =>
            Read<RunSummary[]>(answer)
                .FirstOrDefault(run => run.Start == window && (until is null ? run.EndedAt is not null : run.Status == until));
    }

    public Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor) =>
        server.Program.WithLog(Waiting.Until(ask, isThere, waitedFor));

    public async Task SetClockTo(DateTimeOffset time)
    {
        await Set(time);
        foreach (var one in new[] { server, second }.OfType<ServerProcess>())
        {
            await Until(
                () => new Caller(one.Url).Get("/healthz"),
                answer =>
                    DateTimeOffset.Parse(answer.Header("Date")!, CultureInfo.InvariantCulture) >= time.AddSeconds(-1), "the new time");
        }

        await Connect();
    }

    public async Task KillAndRestart()
    {
        await server.Kill();
        await server.DisposeAsync();
        server = await StartServer();
        await Connect();
    }

    public static T Read<T>(Answer answer) => new ApiAnswer(answer.Status, Encoding.UTF8.GetBytes(answer.Body)).Read<T>();

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Hosts.Select(host => host.DisposeAsync().AsTask()));
        await server.DisposeAsync();
        await (second?.DisposeAsync() ?? ValueTask.CompletedTask);
        data.Dispose();
    }

    private Task<ServerProcess> StartServer() =>
        ServerProcess.StartCommand([program], Data, SharedServer.Password, ServerProcess.AnyPort, [.. settings]);

    private Task Set(DateTimeOffset time) =>
        clock!.Set($"+{secondsAhead = Math.Max(secondsAhead, (long)(time - DateTimeOffset.UtcNow).TotalSeconds + 1)}");

    private async Task Connect()
    {
        var token =
            await Until(() => new Caller(Url).AskForToken("admin", SharedServer.Password), answer => answer.Status is 200, "a sign-in");
        Admin = new(Url, token.Text("access_token"));
        await Task.WhenAll(Hosts.Select(host => host.Connect()));
    }
}
