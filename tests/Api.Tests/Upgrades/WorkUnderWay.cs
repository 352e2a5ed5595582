using System.Collections.Concurrent;
using System.Text.Json;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Upgrades;

/// <summary>
/// Keeps updates under way on a played fleet, and judges by the jobs that its agents get. Each guest is asked for one thing, once. Its
/// name is <c>WAVE.KIND</c>, and the installations of a wave stand still until it is let go.
/// </summary>
internal sealed class WorkUnderWay
{
    private const string ComposeScript = "compose-update.sh";
    private const string Batches = "batches";

    private static readonly string[] NarrowKinds = ["services", "named", "images"];

    private readonly SimulatedFleet fleet;
    private readonly ConcurrentQueue<(string Guest, PatchJob Job)> asked = [];
    private readonly ConcurrentDictionary<string, TaskCompletionSource<bool>> waves = [];
    private readonly Dictionary<string, SimulatedHost> absent = [];
    private readonly TaskCompletionSource<bool>[] turns = [.. Enumerable.Range(0, 3).Select(_ => NewHold())];
    private readonly List<string> guests = [];
    private readonly List<(string Wave, string Path)> requests = [];
    private Dictionary<string, string> newerScripts = [];
    private int jobsOfOlderApi;

    public WorkUnderWay(SimulatedFleet fleet)
    {
        this.fleet = fleet;
        fleet.Capabilities = [Capability.Protection, Capability.ServiceRestarts, Capability.Applications];
        fleet.Publish("openssl");
        fleet.Publish("nginx");
        fleet.AtWork = work => HoldOf(work.Name);
        fleet.OtherSources = Play;
    }

    /// <summary>Brings a single update, a batch on a group and a scheduled run into the middle of installing.</summary>
    public async Task Begin(string wave)
    {
        var cluster = await AddWave(wave, "single", "db1", "db2", "db3", "night1", "night2");
        await fleet.Add("groups", $$"""{"name":"{{wave}}","tags":["{{wave}}-db"],"max_unavailable":1}""");

        // For this cluster alone: a run waits for the silent hosts of its clusters.
        await fleet.Add("schedules", $$"""
            {"name":"{{wave}}","action":"patch-guests","when":"0 0 29 2 *","tags":["{{wave}}-night"],"clusters":["{{cluster}}"]}
            """);
        await Ask(wave, "patches", $$"""{"agent_id":"{{wave}}.single","mode":"apply"}""");
        await Ask(wave, "patches", $$"""{"agent_ids":["{{wave}}.db1","{{wave}}.db2","{{wave}}.db3"],"mode":"apply"}""");
        var run = await fleet.Add($"schedules/{wave}/runs", string.Empty);
        requests.Add((wave, $"/api/schedules/{wave}/runs/{run.Text("id")}"));
        await UntilAsked(wave, 4);
    }

    /// <summary>Takes a step, and then lets the installations of a wave end.</summary>
    public async Task During(string wave, Func<Task> step)
    {
        await step();

        // Two members of the group still wait for the first.
        Assert.Equal([$"{wave}.db1", $"{wave}.night1", $"{wave}.night2", $"{wave}.single"], ChangesOf(wave).Order());
        waves[wave].SetResult(true);
    }

    /// <summary>Has a restart of services, an update of one package and one of images wait: for their group, and for their agent.</summary>
    public async Task StoreWaiting(string wave)
    {
        var away = $"{wave}-away";
        await AddWave(wave, ["first", .. NarrowKinds]);
        await fleet.Add("groups", $$"""{"name":"{{wave}}","tags":["{{wave}}"],"max_unavailable":1}""");
        await Ask(wave, "patches", $$"""{"agent_id":"{{wave}}.first","mode":"apply"}""");
        await UntilAsked(wave, 1);
        await AskNarrowWork(wave);

        await AddWave(away, ["other", .. NarrowKinds]);
        absent[wave] = fleet.Hosts[^1];
        await absent[wave].Leave();
        await AskNarrowWork(away);
    }

    /// <summary>Queues one more update for the absent agent, so that its node stores the waiting jobs again.</summary>
    public Task StoreAgain(string wave) => Ask($"{wave}-away", "patches", $$"""{"agent_id":"{{wave}}-away.other","mode":"apply"}""");

    /// <summary>Starts a batch of each narrow kind, on a group of three whose members go one by one.</summary>
    public async Task StartNarrowBatches()
    {
        await AddWave(Batches, [.. NarrowKinds.SelectMany(kind => new[] { $"{kind}1", $"{kind}2", $"{kind}3" })]);
        foreach (var kind in NarrowKinds)
        {
            await fleet.Add("groups", $$"""{"name":"{{kind}}","tags":["{{Batches}}-{{kind}}"],"max_unavailable":1}""");
            var (route, body) = Request(kind, $"\"filter\":\"tags=='{Batches}-{kind}'\"");
            await Ask(Batches, route, body);
        }

        await UntilAsked(Batches, NarrowKinds.Length);
    }

    /// <summary>Waits until the members of those batches have begun whose turn it is, and lets them end.</summary>
    public async Task EndTurn()
    {
        var turn = Array.FindIndex(turns, hold => !hold.Task.IsCompleted);
        await UntilAsked(Batches, (turn + 1) * NarrowKinds.Length);
        turns[turn].SetResult(true);
    }

    /// <summary>Replaces the API process with one of this release. A real agent can run only the scripts that its process has.</summary>
    public async Task UpgradeApi()
    {
        var before = await Scripts();
        var throughOlder = asked.ToArray();
        await fleet.Replace(BuiltProgram.Of("Api"));
        newerScripts = await Scripts();
        jobsOfOlderApi = throughOlder.Length;

        Assert.NotEqual(before["apt-update.sh"], newerScripts["apt-update.sh"]);
        AssertCouldBeFetched(throughOlder, before);
    }

    /// <summary>Adds guests for narrow work that is asked for later.</summary>
    public async Task PrepareNarrowWork(string wave)
    {
        await AddWave(wave, NarrowKinds);
        waves[wave].SetResult(true);
    }

    public async Task AskNarrowWork(string wave)
    {
        foreach (var (route, body) in NarrowRequests(wave))
        {
            await Ask(wave, route, body);
        }
    }

    public static async Task AssertNarrowWorkIsRefused(string wave, Caller admin)
    {
        foreach (var (route, body) in NarrowRequests(wave))
        {
            (await admin.PostLikeCurl($"/api/{route}", body)).IsProblem(503, "older-release");
        }
    }

    /// <summary>Lets the work of <see cref="StoreWaiting"/> go on, and waits for its end.</summary>
    public async Task Finish(string wave)
    {
        var away = $"{wave}-away";
        Assert.Single(ChangesOf(wave));
        Assert.Empty(ChangesOf(away));
        waves[wave].SetResult(true);
        waves[away].SetResult(true);
        await absent[wave].Return();
        await UntilEnded(requests.Where(request => request.Wave == wave || request.Wave == away));
    }

    public async Task AssertEachWasDoneOnceAndAsAsked()
    {
        await UntilEnded(requests);
        AssertCouldBeFetched(asked.Skip(jobsOfOlderApi), newerScripts);
        Assert.Equal(guests.Order(), Changes().Select(change => change.Guest).Order());
        foreach (var (guest, job) in Changes())
        {
            var done = fleet.Done.SingleOrDefault(work => work.Job.Id == job.Id);
            var kind = KindOf(guest);
            Assert.Equal((guest, kind is "images"), (guest, job.Script.Name is ComposeScript));
            Assert.Equal((guest, kind is "services"), (guest, job.RestartServices is { Alone: true }));
            if (kind is "services")
            {
                // The script ends before it installs. An old silo adds no "*" to an order that a new one has stored.
                Assert.Empty(job.Exclusions.Except(["*"]));
                Assert.Empty(done!.Installed);
                Assert.Empty(fleet.OldCode.Running[guest]);
                continue;
            }

            var limit = kind switch { "named" => "only::nginx", "images" => "only::compose:shop/web", _ => string.Empty };
            Assert.Equal((guest, limit), (guest, string.Join(' ', job.Exclusions)));
            if (kind is not ("images" or "named"))
            {
                Assert.Equal(["nginx", "openssl"], done!.Installed.Keys.Order());
            }
        }

        var members = fleet.Done.Where(work => work.Name.Contains(".db", StringComparison.Ordinal) && work.Installed.Count > 0);
        foreach (var group in members.OrderBy(work => work.Began).GroupBy(work => WaveOf(work.Name)))
        {
            Assert.All(group.Zip(group.Skip(1)), pair => Assert.True(pair.First.Ended <= pair.Second.Began, $"{pair} overlap"));
        }
    }

    private static void AssertCouldBeFetched(IEnumerable<(string Guest, PatchJob Job)> jobs, Dictionary<string, string> served) =>
        Assert.Empty(jobs.Where(one => one.Job.Script.Sha256 != served[one.Job.Script.Name]).Select(one => one.Guest));

    private static string WaveOf(string guest) => guest.Split('.')[0];

    private static string KindOf(string guest) => guest.Split('.')[1].TrimEnd('1', '2', '3');

    private static TaskCompletionSource<bool> NewHold() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static IEnumerable<(string Route, string Body)> NarrowRequests(string wave) =>
        NarrowKinds.Select(kind => Request(kind, $"\"agent_id\":\"{wave}.{kind}\""));

    private static (string Route, string Body) Request(string kind, string machines) => kind switch
    {
        "services" => ("service-restarts", $"{{{machines}}}"),
        "named" => ("patches", $$"""{{{machines}},"mode":"apply","packages":["nginx"]}"""),
        _ => ("patches", $$"""{{{machines}},"mode":"apply","source":"compose"}"""),
    };

    private async Task<Dictionary<string, string>> Scripts() =>
        (await fleet.Admin.Get("/api/scripts")).Is(200).Json.EnumerateArray()
        .ToDictionary(script => script.GetProperty("id").GetString()!, script => script.GetProperty("sha256").GetString()!);

    private Task<bool> HoldOf(string guest)
    {
        if (WaveOf(guest) is not Batches)
        {
            return waves[WaveOf(guest)].Task;
        }

        var begun = ChangesOf(Batches).Where(other => KindOf(other) == KindOf(guest)).ToList();
        return turns[begun.IndexOf(guest)].Task;
    }

    private async Task<ClusterId> AddWave(string wave, params string[] kinds)
    {
        waves[wave] = NewHold();
        string[] names = [.. kinds.Select(kind => $"{wave}.{kind}")];
        guests.AddRange(names);
        var withImages = names.Where(name => KindOf(name) is "images").ToArray();
        foreach (var name in withImages)
        {
            fleet.OldCode.Findings[name] = """{"sources_seen":["compose"]}""";
        }

        foreach (var name in names.Where(name => KindOf(name) is "services"))
        {
            fleet.OldCode.Running[name] = ["nginx"];
        }

        var cluster = await fleet.AddCluster(1, [.. names.Select(name => Guest(name, wave, $"{wave}-{KindOf(name)}"))]);
        if (withImages is not [])
        {
            await Ask(wave, "patches", JsonSerializer.Serialize(new { agent_ids = names, mode = "dry-run" }));
            await UntilEnded([requests[^1]]);
            await Ask(wave, "patches", JsonSerializer.Serialize(new { agent_ids = withImages, mode = "dry-run", source = "compose" }));
            await UntilEnded([requests[^1]]);
        }

        return cluster;
    }

    private async Task Ask(string wave, string route, string body) =>
        requests.Add((wave, (await fleet.Add(route, body)).Header("Location")!));

    private (string Guest, PatchJob Job)[] Changes() => [.. asked.Where(one => one.Job.Mode is PatchMode.Apply)];

    private string[] ChangesOf(string wave) => [.. Changes().Select(change => change.Guest).Where(guest => WaveOf(guest) == wave)];

    private Task<string> UntilAsked(string wave, int count) => fleet.Until(
        () => Task.FromResult(string.Join(' ', ChangesOf(wave))), _ => ChangesOf(wave).Length >= count, $"{count} updates of {wave}");

    private async Task UntilEnded(IEnumerable<(string Wave, string Path)> these)
    {
        foreach (var (wave, path) in these)
        {
            var end = await fleet.Until(() => fleet.Admin.Get(path), answer => answer.Status is 200 && HasEnded(answer.Json), wave);
            var tasks = end.Json.TryGetProperty("targets", out var targets) ? targets.EnumerateArray().ToArray() : [end.Json];
            Assert.True(tasks.All(task => task.GetProperty("status").GetString() is "succeeded"), end.Body);
        }
    }

    private static bool HasEnded(JsonElement answer)
    {
        if (answer.TryGetProperty("done", out var done))
        {
            return done.GetBoolean();
        }

        var end = answer.TryGetProperty("run", out var run) ? run.GetProperty("ended_at") : answer.GetProperty("completed_at");
        return end.ValueKind is not JsonValueKind.Null;
    }

    // An agent does a job once, however often it is sent. So a second entry for a guest is a second job.
    private Task<JobReport>? Play(string guest, Job job)
    {
        if (job is not PatchJob patch)
        {
            return null;
        }

        asked.Enqueue((guest, patch));
        return patch.Script.Name is ComposeScript ? PlayImages(guest, patch) : null;
    }

    private async Task<JobReport> PlayImages(string guest, PatchJob patch)
    {
        if (patch.Mode is PatchMode.Apply)
        {
            await HoldOf(guest);
        }

        string[] empty = [];
        object[] packages = [new { name = "compose:shop/web", from = Digest('1'), to = Digest('2'), origin = "nginx:1" }];
        var document = new { mode = patch.Mode, packages, kept_back = empty, held = empty, removed = empty, failed = empty };
        var output = JsonSerializer.Serialize(document);
        return new(patch.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, StandardOutput = output };

        static string Digest(char digit) => $"sha256:{new string(digit, 64)}";
    }
}
