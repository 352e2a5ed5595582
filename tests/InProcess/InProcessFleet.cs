using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Silo;
using NannyOrleans.Silo.Storage;
using Orleans.Serialization.TypeSystem;
using Orleans.Storage;

namespace NannyOrleans.Tests.InProcess;

/// <summary>
/// The product's silo in this process, with played hosts and a clock that only moves when the silo has settled. Every action settles
/// before it returns. The fleet ticks schedules, alerts and deliveries as an API process does.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "The API's tests derive from it.")]
internal class InProcessFleet : PlayedFleet, IAsyncDisposable
{
    /// <summary>A Tuesday.</summary>
    public static readonly DateTimeOffset Noon = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);

    /// <summary>How far the clock moves between two ticks.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    public static readonly Rights Administrator = new([new(Role.Administrator)]);

    /// <summary>Settings with which switching downloads on reaches no publisher.</summary>
    protected static readonly string[] NoFeeds =
        ["Advisories:DebianUrl=", "Advisories:UbuntuUrl=", "Advisories:AlpineUrl=", "Advisories:ExploitedUrl="];

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(20);

    // Orleans' own housekeeping must not see the jumps of the fleet's clock.
    private static readonly string[] OnTheRealClock =
    [
        TimeProviderNames.Messaging, TimeProviderNames.SystemTimers, TimeProviderNames.Membership,
        TimeProviderNames.ActivationManagement, TimeProviderNames.GrainDirectory,
    ];

    // All silos use those of the first: new ones would go through all types again. They hold no state of a grain.
    private static IGrainStorageSerializer? serializer;
    private static TypeConverter? typeNames;

    private readonly DataDirectory data = new();
    private readonly SteppedClock clock;
    private readonly List<InProcessAgent> agents = [];
    private readonly ConcurrentQueue<Exception> failures = [];
    private readonly CallInterruption interruption = new();
    private OpenCalls calls = new();
    private string postgres = "";
    private string? guestJobsAtOnce;
    private string updateChecks = "off";
    private IHost silo = null!;
    private Task ticking = Task.CompletedTask;
    private DateTimeOffset renewedAt;

    protected InProcessFleet(DateTimeOffset start)
    {
        clock = new(start);
        renewedAt = start;
    }

    public override DateTimeOffset Now => clock.GetUtcNow();

    public IGrainFactory Grains { get; private set; } = null!;

    public Inbox Inbox { get; } = new();

    public FailingCalls Failing { get; } = new();

    public ClusterCalls Reads { get; } = new();

    public string DataPath => data.Path;

    public IServiceProvider Services => silo.Services;

    /// <summary>The agents of all hosts and machines, in the order in which they were added.</summary>
    public IReadOnlyList<InProcessAgent> Agents => agents;

    /// <summary>Whether the hosts' agents connect and report.</summary>
    public bool HostsReport { get; set; } = true;

    /// <summary>Whether alerts are looked for and sent.</summary>
    public bool Watches { get; set; }

    /// <summary>Starts it on SQLite, or on this PostgreSQL database.</summary>
    public static async Task<InProcessFleet> Start(string postgres = "", string updateChecks = "off", string? guestJobsAtOnce = null)
    {
        var fleet = new InProcessFleet(Noon) { postgres = postgres, updateChecks = updateChecks, guestJobsAtOnce = guestJobsAtOnce };
        await fleet.StartSilo();
        return fleet;
    }

    /// <summary>Adds a cluster, with its guests dealt out to its hosts.</summary>
    public async Task<ClusterId> AddCluster(int hosts, params GuestSeen[] guests)
    {
        var cluster = ClusterId.Parse($"c{RandomNumberGenerator.GetHexString(16, lowercase: true)}");
        for (var index = 0; index < hosts; index++)
        {
            var key = new NodeKey(cluster, NodeName.Parse($"pve{index + 1}"));
            await Add(new(this, key, new(this, key, hosts, [.. guests.Where((_, at) => at % hosts == index)])));
        }

        return cluster;
    }

    /// <summary>Adds the agent inside a VM.</summary>
    public async Task<ClusterId> AddAgentInside(GuestSeen vm)
    {
        var machine = ClusterId.Parse($"m{RandomNumberGenerator.GetHexString(16, lowercase: true)}");
        var key = new NodeKey(machine, NodeName.Parse(vm.Name));
        await Add(new(this, key, new(this, key, 1, []) { SmbiosUuid = vm.SmbiosUuid }));
        return machine;
    }

    public JobId NewId() => JobId.Parse(Ulid.NewUlid(Now).ToString());

    /// <summary>Waits until all work has ended, or waits for the clock or the test. The clock stands meanwhile.</summary>
    public Task Settle() => WithinLimit(IdlePool.Next());

    /// <summary>Lets time pass, second by second, until the answer is the awaited one.</summary>
    public async Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor)
    {
        var deadline = Now + LongestWait;
        await Settle();
        while (true)
        {
            var answer = await ask().Within(waitedFor);
            await Settle();
            if (isThere(answer))
            {
                return answer;
            }

            if (Now >= deadline)
            {
                var shown = answer is IEnumerable<object> items ? $"[{string.Join(", ", items)}]" : $"{answer}";
                FailIfLate(deadline, $"{waitedFor}. The last answer was:\n{shown}");
            }

            await TakeStep();
        }
    }

    /// <summary>Waits for work that may need time. The clock only moves while both the server and the test are blocked.</summary>
    public async Task Await(Task work, string waitedFor)
    {
        var deadline = Now + LongestWait;
        await Settle();
        while (!work.IsCompleted)
        {
            await WithinLimit(IdlePool.NextStandstill());
            if (!work.IsCompleted)
            {
                FailIfLate(deadline, waitedFor);
                await TakeStep();
            }
        }

        await work;
    }

    /// <summary>The same for work that takes the clock as a parameter.</summary>
    public async Task<T> Await<T>(Func<TimeProvider, Task<T>> work)
    {
        var result = work(clock);
        await Await(result, "the answer");
        return await result;
    }

    /// <summary>Lets time pass, second by second.</summary>
    public async Task Pass(TimeSpan time)
    {
        var end = Now + time;
        await Settle();
        while (Now < end)
        {
            await TakeStep();
        }
    }

    /// <summary>Jumps to a later time, at which all hosts report.</summary>
    public async Task SetClockTo(DateTimeOffset time)
    {
        await Settle();
        clock.AdjustTime(time);
        await ConnectHosts();
    }

    /// <summary>Jumps to a later time when a grain method is next called, so that its caller has read the clock before the jump.</summary>
    public Task SetClockAtCall(string method, DateTimeOffset time)
    {
        interruption.Plan(method, () => clock.AdjustTime(time));
        return Until(() => Task.FromResult(Now), now => now >= time, $"a call of {method}");
    }

    /// <summary>Starts another silo over the same files: what was only in memory is gone.</summary>
    public async Task Restart(DateTimeOffset? offUntil = null, Action<string>? whileOff = null)
    {
        await StopSilo();
        clock.AdjustTime(offUntil ?? Now);
        if (whileOff is not null)
        {
            // A connection that is kept for the next silo would go on with the files of this one.
            foreach (var file in Directory.GetFiles(data.Path, "*.db"))
            {
                using var connection = new SqliteConnection(SqliteFiles.Existing(file));
                SqliteConnection.ClearPool(connection);
            }

            whileOff(data.Path);
        }

        await StartSilo();
        await ConnectHosts();
    }

    public async Task ConnectHosts()
    {
        await Settle();
        await Task.WhenAll(agents.Where(agent => HostsReport && !agent.IsSilent).Select(agent => agent.Connect()));
        await Settle();
    }

    /// <summary>Completes when the clock next moves.</summary>
    public Task NextStep() => Task.Delay(TimeSpan.FromMilliseconds(1), clock);

    /// <summary>Runs work beside the test. A call that a restart cuts off fails, and is made again later.</summary>
    public async Task Start(Func<Task> work)
    {
        if (await Record.ExceptionAsync(work) is { } failure)
        {
            failures.Enqueue(failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        using (data)
        {
            await StopSilo();
        }
    }

    protected async Task StartSilo()
    {
        // A call that began while the last silo stopped may never end. It must not count as work of this one.
        calls = new();
        ticking = Task.CompletedTask;

        silo = BuildHost(new() { DataDirectory = data.Path, Postgres = postgres, Port = 0, UpdateChecks = updateChecks }, ReplaceServices);
        await silo.StartAsync().Within("the silo's start");
        Grains = silo.Services.GetRequiredService<IGrainFactory>();
        await Settle();
    }

    protected virtual IHost BuildHost(SiloOptions options, Action<IHostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = NoFeeds });
        builder.Configuration["Silo:GuestJobsAtOnce"] = guestJobsAtOnce;
        builder.AddSilo(options, withGateway: false);
        configure(builder);
        return builder.Build();
    }

    protected virtual async Task TickAsApi()
    {
        var schedules = (await Grains.Book().Get()).Schedules;
        await Task.WhenAll(schedules.Select(schedule => Grains.RunsOf(schedule).Tick(Administrator)));
        if (Watches)
        {
            var targets = (await Grains.Alerting().Get()).Targets.Values;
            await Task.WhenAll(targets.Select(target => Grains.GetGrain<IDeliveryGrain>(target.Id).Tick()));
            var facts = new ServerFacts("server", BackedUpAt: Noon, new Dictionary<string, DateTimeOffset>());
            await Grains.GetGrain<IWatchGrain>(0).Tick(facts, Step);
        }
    }

    private async Task Add(InProcessAgent agent)
    {
        agents.Add(agent);
        await agent.Enrol();
        await agent.Connect();
        await Settle();
    }

    private async Task WithinLimit(Task idle)
    {
        try
        {
            await idle.WaitAsync(Waiting.Limit);
        }
        catch (TimeoutException)
        {
            Assert.Fail(
                $"The server did not settle within {Waiting.Limit.TotalSeconds} s: {IdlePool.Describe()}. {calls}\n"
                + $"The latest calls were {calls.ListLatest()}.");
        }
    }

    private void FailIfLate(DateTimeOffset deadline, string waitedFor)
    {
        if (Now >= deadline)
        {
            throw new TimeoutException(
                $"Waited {LongestWait} of the fleet's time, until {Now:u}, for {waitedFor}\n{calls}\n{failures.LastOrDefault()}");
        }
    }

    private async Task TakeStep()
    {
        clock.Advance(Step);
        await Settle();
        if (ticking.IsCompleted)
        {
            ticking = Start(Tick);
            await Settle();
        }
    }

    private async Task Tick()
    {
        if (HostsReport && Now - renewedAt >= RenewEvery)
        {
            renewedAt = Now;
            await Task.WhenAll(agents.Where(agent => !agent.IsSilent).Select(agent => agent.Renew()));
        }

        await TickAsApi();
    }

    private void ReplaceServices(IHostApplicationBuilder builder)
    {
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<TimeProvider>(clock);
        foreach (var area in OnTheRealClock)
        {
            builder.Services.AddKeyedSingleton(area, TimeProvider.System);
        }

        builder.Services.AddSingleton(services =>
            serializer ??= ActivatorUtilities.CreateInstance<SystemTextJsonGrainStorageSerializer>(services));
        builder.Services.AddSingleton(services => typeNames ??= ActivatorUtilities.CreateInstance<TypeConverter>(services));
        builder.Services.AddSingleton<IMessageSender>(Inbox);
        builder.Services.AddSingleton<IIncomingGrainCallFilter>(calls);
        builder.Services.AddSingleton<IIncomingGrainCallFilter>(Failing);
        builder.Services.AddSingleton<IIncomingGrainCallFilter>(Reads);
        builder.Services.AddSingleton<IIncomingGrainCallFilter>(interruption);
        builder.Services.AddSingleton<IOutgoingGrainCallFilter>(calls);
        builder.Services.AddSingleton<IOutgoingGrainCallFilter>(Failing);
    }

    private async Task StopSilo()
    {
        try
        {
            // A silo that is stopped in the middle of calls can take all the 30 seconds that it has for stopping.
            var deadline = Now + LongestWait;
            await Settle();
            while (!calls.IsEmpty)
            {
                FailIfLate(deadline, "the silo's calls to end");
                clock.Advance(Step);
                await Settle();
            }
        }
        finally
        {
            // Also after a failure, or no later test could settle.
            await silo.StopAsync().Within("the silo's end");
            silo.Dispose();
        }

        Assert.True(calls.SelfCall is null, $"{calls.SelfCall} was called by its own grain, which hangs if that grain is deactivating.");
    }
}
