using System.Diagnostics;
using System.Text.Json.Nodes;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Tests.Postgres;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>A fleet that nobody touches. Twelve days here; <c>./nanny bench schedules</c> runs the year and the 10,000.</summary>
[Long]
public sealed class YearTests(SharedPostgres postgres)
{
    private static readonly bool IsWhole = Environment.GetEnvironmentVariable("NANNY_SCHEDULE_FIGURES") is not null;

    [Fact]
    public Task Each_security_update_is_installed_within_its_days_in_one_process() => IsWhole
        ? Live(365, 200, 12, null)
        : Live(12, 27, 1, null);

    [Fact]
    public async Task And_with_two_servers_on_PostgreSQL() => await Live(12, 27, 1, await postgres.NewDatabase());

    [Fact]
    public async Task Debians_fixes_reach_a_standalone_node_within_a_day_and_a_cluster_within_two()
    {
        await using var fleet = await SimulatedFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.DebianSecurity];
        var alone = await fleet.AddCluster(1);
        await fleet.AddCluster(3);
        await fleet.Add("presets/recommended", """{"time_zone":"UTC"}""");

        // The pause after each node would pass in real time.
        var spec = JsonNode.Parse((await fleet.Admin.Get($"/api/schedules/{NightlyNodeRuns.Name}")).Is(200).Body)!["spec"]!;
        spec["options"]!["limits"]!["settle_seconds"] = 0;
        await fleet.Put($"schedules/{NightlyNodeRuns.Name}", spec);
        var (began, dice, days) = (fleet.Now, new Random(23), IsWhole ? 20 : 5);
        for (var day = 0d; day < days - 3; day += dice.NextDouble() * 2)
        {
            fleet.Publish($"lib{fleet.Published.Count}", began.AddDays(day));
        }

        while (await fleet.NextWindow(NightlyNodeRuns.Name) is var window && window < began.AddDays(days))
        {
            await fleet.SetClockTo(window);
            await fleet.Run(NightlyNodeRuns.Name, window);
        }

        Assert.DoesNotContain(fleet.Done, work => work.Job is RebootHost);
        var nodes = fleet.Done.GroupBy(work => work.Name).ToArray();
        Assert.Equal(4, nodes.Length);
        var waits =
            from node in nodes
            from fix in fleet.Published
            let installed = node.First(work => work.Installed.ContainsKey(fix.Package)).Ended
            group (installed - fix.At).TotalDays by node.Key.StartsWith(alone.Value, StringComparison.Ordinal) ? "standalone" : "cluster";
        foreach (var kind in waits)
        {
            var most = kind.Key is "standalone" ? 1 : 2;
            Assert.InRange(kind.Max(), 0, most + 0.1); // the run itself
            Say($"{kind.Key}: {kind.Count()} of Debian's fixes on nodes in {days} days, after {kind.Average():0.0} days on average");
            Figure($"node-fix-{kind.Key}-longest", kind.Max(), "days", most);
        }
    }

    [Fact]
    public async Task Guests_that_are_due_at_once_start_in_order_while_the_API_answers()
    {
        var clusters = IsWhole ? 100 : 2;
        await using var fleet = await SimulatedFleet.Start(setsClock: false);
        for (var cluster = 0; cluster < clusters; cluster++)
        {
            await fleet.AddCluster(
                3, [.. Enumerable.Range(0, 100).Select(at => SimulatedFleet.Guest($"g{cluster}-{at}", at < 90 ? "web" : "dns"))]);
        }

        fleet.Publish("openssl");
        await fleet.Add("groups", """{"name":"dns","tags":["dns"]}""");
        await fleet.Add("groups", """{"name":"web","tags":["web"],"after":["dns"]}""");
        await fleet.Add("schedules", """{"name":"all","action":"patch-guests","when":"0 0 29 2 *"}""");
        string[] reads = ["/api/summary", "/api/agents?per_page=50", "/api/patches?per_page=50", "/api/schedules", "/api/agents/g1-7"];
        var (times, window) = (new List<double>(), (await fleet.RunNow("all", RunStatus.Running)).Run.Start);
        for (var seen = 0; seen < clusters * 100; seen = fleet.Done.Count)
        {
            await fleet.Until(TimedRead, done => done > seen, "the next guest");
            await Task.Delay(20, TestContext.Current.CancellationToken); // the pace of the readers, not a wait for anything
        }

        Assert.Equal(clusters * 100, (await fleet.Run("all", window)).Run.Succeeded);
        Assert.Equal(clusters * 100, fleet.Done.Count);
        Work.AssertGroups([.. fleet.Done]);
        times.Sort();
        Say($"{fleet.Done.Count} guests on {fleet.Hosts.Count} hosts in {(fleet.Now - window).TotalSeconds:0} s; {times.Count} reads, "
            + $"p50 {times[times.Count / 2]:0} ms, slowest {times[^1]:0} ms");
        Figure("due-at-once-api-p99", times[times.Count * 99 / 100], "ms", 200);

        async Task<int> TimedRead()
        {
            var began = Stopwatch.GetTimestamp();
            (await fleet.Admin.Get(reads[times.Count % reads.Length])).Is(200);
            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            return fleet.Done.Count;
        }
    }

    private static async Task Live(int days, int guests, int kills, string? database)
    {
        await using var fleet = await SimulatedFleet.Start(postgres: database);

        // The last Monday of a February, so that a first Saturday is near.
        var march = new DateTimeOffset(fleet.Now.Year + 1, 3, 1, 12, 0, 0, TimeSpan.Zero);
        await fleet.SetClockTo(march.AddDays(DayOfWeek.Saturday - march.DayOfWeek - 5));
        var (began, dice) = (fleet.Now, new Random(23));
        var frozen = new Period(began.AddDays(280), began.AddDays(287));
        await SetUp(fleet, guests, frozen);
        for (var day = 0d; day < days - 11; day += dice.NextDouble() * 4)
        {
            fleet.Publish(fleet.Published.Count % 12 is 0 ? "kernel" : $"lib{dice.Next(10)}", began.AddDays(day));
        }

        var (runs, killed) = (0, 0);
        while (SimulatedFleet.Read<ComingRun[]>((await fleet.Admin.Get("/api/calendar")).Is(200))[0] is var next
            && next.Start < began.AddDays(days))
        {
            var before = fleet.Done.Count;
            await fleet.SetClockTo(next.Start);
            if (killed < kills && next.Start >= began.AddDays(5 + (killed * 29)) && next.Targets > 0)
            {
                var enough = before + dice.Next(1, next.Targets);
                await fleet.Until(() => fleet.View(next.Schedule), one =>
                    fleet.Done.Count >= enough || one.Last?.Start == next.Start, "some work");
                await fleet.KillAndRestart();
                killed++;
            }

            var run = await fleet.Run(next.Schedule, next.Start);
            Work[] work = [.. fleet.Done.Skip(before)];
            var isFrozen = frozen.Overlaps(new(next.Start, next.End));
            Assert.All(run.Targets, one => Assert.Equal(isFrozen ? "frozen" : null, one.Reason?.Code));
            Assert.All(work, one =>
                Assert.True(!isFrozen && one.Began >= next.Start && one.Ended < next.End, $"{one} is outside of {next}"));
            Assert.Distinct(work.Select(one => (one.Name, one.Job.GetType())));
            Work.AssertGroups(work);
            runs++;
        }

        Assert.Equal(kills, killed);
        Say($"{days} days, {guests} guests, {runs} runs, {killed} kills, {fleet.Published.Count} security updates, "
            + $"{fleet.Done.Count(one => one.Job is PatchJob)} patches, "
            + $"{fleet.Done.Count(one => one.Job is RebootHost)} restarts of hosts");
        Assert.Equal(9, fleet.Done.Where(one => one.Job is RebootHost).DistinctBy(one => one.Name).Count());
        AssertDays(fleet, guests, frozen, began.AddDays(days));
    }

    private static async Task SetUp(SimulatedFleet fleet, int guests, Period frozen)
    {
        var all = Enumerable.Range(0, guests).Select(at => SimulatedFleet.Guest($"g{at}", at switch
        {
            < 3 => "db",
            < 5 => "dns",
            _ => at % 10 is 9 ? "test" : "web",
        }));
        foreach (var some in all.Chunk((guests + 2) / 3))
        {
            await fleet.AddCluster(3, some);
        }

        fleet.AtWork = async _ =>
        {
            await Task.Delay(50); // long enough for two at once to overlap
            return true;
        };
        await fleet.Add("groups", """{"name":"db","tags":["db"],"max_unavailable":1}""");
        await fleet.Add("groups", """{"name":"dns","tags":["dns"]}""");
        await fleet.Add("groups", """{"name":"web","tags":["web"],"after":["dns"]}""");
        await fleet.Add("freezes", $$"""{"name":"holidays","from":"{{frozen.Start:O}}","until":"{{frozen.End:O}}"}""");
        await fleet.Add("schedules", """
            {"name":"test","action":"patch-guests","filter":"tags=='test'","when":"Wednesday 02:00","time_zone":"Europe/Berlin"}
            """);
        await fleet.Add("schedules", """
            {"name":"production","action":"patch-guests","filter":"tags!='test'","when":"Sunday 02:00","time_zone":"Europe/Berlin",
             "follows":{"schedule":"test","days":3}}
            """);
        await fleet.Add("schedules", """
            {"name":"hosts","action":"campaign","when":"first Saturday 03:00","time_zone":"Europe/Berlin",
             "options":{"drain":"leave","limits":{"settle_seconds":0}}}
            """);
    }

    // A week to the test ring and four days more to production; five weeks to a first Saturday. A freeze adds one turn.
    private static void AssertDays(SimulatedFleet fleet, int guests, Period frozen, DateTimeOffset end)
    {
        var machines = fleet.Done.GroupBy(one => one.Name).ToArray();
        Assert.Equal(guests + 9, machines.Length);
        var tested = fleet.Done.Where(one => one.Tags is ["test"]).SelectMany(one => one.Installed.Select(version => (version, one.Ended)))
            .ToLookup(one => one.version, one => one.Ended);
        Assert.All(
            fleet.Done.Where(one => one.Tags is [not "test"]),
            one => Assert.All(one.Installed, version => Assert.True(tested[version].Max().AddDays(3) <= one.Began)));
        var waits =
            from machine in machines
            from update in fleet.Published
            let ring = RingOf(machine.First().Tags)
            let installed = machine.FirstOrDefault(one => one.Installed.GetValueOrDefault(update.Package) >= update.Version)?.Ended ?? end
            let isDelayed = frozen.Overlaps(new(update.At, installed))
            group (installed - update.At).TotalDays by isDelayed
                ? (Name: $"{ring.Name}-frozen", Days: ring.Days + ring.Turn)
                : (ring.Name, ring.Days);
        foreach (var ring in waits)
        {
            Assert.InRange(ring.Max(), 0, ring.Key.Days + 0.1); // a clock change, and the run itself
            Say($"{ring.Key.Name}: {ring.Count()} updates of machines, after {ring.Average():0.0} days on average");
            Figure($"year-{ring.Key.Name}-longest", ring.Max(), "days", ring.Key.Days + 0.1);
        }
    }

    private static (string Name, int Days, int Turn) RingOf(IReadOnlyList<string> tags) =>
        tags switch { [] => ("hosts", 35, 35), ["test"] => ("test", 7, 7), _ => ("production", 11, 7) };

    private static void Figure(string name, double value, string unit, double most) =>
        Say($"figure {name} {value:0.0} {unit} target <= {most} {(value <= most ? "met" : "missed")}");

    private static void Say(string line)
    {
        if (Environment.GetEnvironmentVariable("NANNY_SCHEDULE_FIGURES") is { } file)
        {
            File.AppendAllLines(file, [line]);
        }
    }
}
