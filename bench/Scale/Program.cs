using System.Globalization;
using NannyOrleans.Bench;
using NannyOrleans.Bench.Dispatch;
using NannyOrleans.Bench.Scale;
using NannyOrleans.Tests.Postgres;
using NannyOrleans.Tests.Support;

// Measures what a fleet with every feature on costs the server: docs/development/sizing.md is based on it. PostgreSQL, three silos and
// two Api processes; agents by the thousand over real connections with real tokens. All of it, those agents included, on the same cores:
// what is said of a process is its own, but there is nothing to spare beside it.
// Arguments: the parts (writes, dispatch, vulnerabilities, history, fleet; without any, all) and --quick. For fleet, --hosts=N sets another
// large size than 10,000, and --last measures that size alone.
const int WriteRounds = 5;
const string HostsOption = "--hosts=";
if (args is [ManyAgents.Argument])
{
    await ManyAgents.Play();
    return;
}

if (PrivatePostgres.WhyNot is { } why)
{
    throw new InvalidOperationException(why);
}

var quick = args.Contains("--quick");
var round = TimeSpan.FromSeconds(quick ? 1 : 3);
var growth = new Growth(FirstHosts: 100, Small: 1000, Large: 10_000, TimeSpan.FromSeconds(100), GeneratedFeeds.RealDebianBytes);
if (quick)
{
    growth = new(FirstHosts: 20, Small: 40, Large: 240, TimeSpan.FromSeconds(20), GeneratedFeeds.SmallDebianBytes);
}

if (args.LastOrDefault(argument => argument.StartsWith(HostsOption, StringComparison.Ordinal)) is { } hosts)
{
    growth = growth with { Large = int.Parse(hosts[HostsOption.Length..], CultureInfo.InvariantCulture) };
    ArgumentOutOfRangeException.ThrowIfLessThan(growth.Large, growth.Small + Layout.HostsPerCluster, HostsOption);
}

await using var postgres = await PrivatePostgres.Start();

string[] parts = [.. args.Where(part => !part.StartsWith('-'))];
if (Is("writes"))
{
    await Writes();
}

if (Is("dispatch"))
{
    await using var installation = await Installation.Start(postgres, updateChecks: "off");
    await Dispatch(installation);
}

if (Is("vulnerabilities"))
{
    var size = quick ? 60 : 3000;
    await using var installation = await Installation.Start(postgres, updateChecks: "daily");
    using var fleet = await WholeFleet.Start(installation, size, growth.FeedBytes);
    await fleet.Enrol(Layout.HostsPerCluster);
    await fleet.GrowTo(size);
    await Task.Delay(growth.Window / 4); // the same rest after growing as in the fleet part
    await new VulnerabilityPageFigures(fleet, samples: quick ? 50 : 300).Measure();
}

if (Is("history"))
{
    var size = quick ? 60 : 1000;
    await using var installation = await Installation.Start(postgres, updateChecks: "daily");
    using var fleet = await WholeFleet.Start(installation, size, GeneratedFeeds.SmallDebianBytes);
    await fleet.Enrol(Layout.HostsPerCluster);
    await fleet.GrowTo(size);
    await new HistoryPageFigures(fleet, weeks: quick ? 4 : 52, samples: quick ? 20 : 100).Measure();
}

if (Is("fleet"))
{
    await using var installation = await Installation.Start(postgres, updateChecks: "daily");
    try
    {
        await (growth with { IsLastAlone = args.Contains("--last") }).Measure(installation);
        await Sizes(installation);
    }
    catch (Exception)
    {
        Figures.Print(); // those that were measured have taken many minutes
        throw;
    }
}

Figures.Print();

bool Is(string part) => parts.Length is 0 || parts.Contains(part);

async Task Writes()
{
    var directory = Directory.CreateTempSubdirectory("nanny-bench-").FullName;
    var database = await postgres.NewDatabase();
    StateWrites[] contenders =
    [
        await StateWrites.RawPostgres(database),
        await StateWrites.Storage(new() { DataDirectory = Path.Combine(directory, "postgres"), Postgres = database, Port = 0 }),
        await StateWrites.BarestPostgres(database),
        StateWrites.RawSqlite(Path.Combine(directory, "raw.db")),
        await StateWrites.Storage(new() { DataDirectory = Path.Combine(directory, "sqlite"), Port = 0 }),
    ];
    foreach (var contender in contenders)
    {
        await contender.Round(round, keep: false); // compiled, connected, rows there
    }

    for (var turn = 0; turn < WriteRounds; turn++)
    {
        foreach (var contender in contenders)
        {
            await contender.Round(round / 2);
        }
    }

    foreach (var contender in contenders)
    {
        await contender.DisposeAsync();
    }

    Directory.Delete(directory, recursive: true);
    var (raw, ours, barest, rawSqlite, sqlite) = (contenders[0], contenders[1], contenders[2], contenders[3], contenders[4]);
    Figures.Say($"{StateWrites.Writers} grains write {StateWrites.Bytes} bytes each, medians of {WriteRounds} rounds, in turns:");
    Figures.Say($"PostgreSQL {Figures.Median(ours.PerSecond):F0} writes a second, p99 {ours.Times.At(99):F0} ms; raw driver {Figures.Median(raw.PerSecond):F0}, with connections and commands held {Figures.Median(barest.PerSecond):F0}");
    Figures.Say($"SQLite, synchronous=FULL, {Figures.Median(sqlite.PerSecond):F0} writes a second, p99 {sqlite.Times.At(99):F0} ms; raw driver {Figures.Median(rawSqlite.PerSecond):F0}");
    Figures.AtLeast("scale-writes-postgres-over-raw", Over(ours, raw), "x", 0.7);
    Figures.AtLeast("scale-writes-sqlite-over-raw", Over(sqlite, rawSqlite), "x", 0.25);
    Figures.AtMost("scale-writes-sqlite-p99", sqlite.Times.At(99), "ms", 150);

    static double Over(StateWrites one, StateWrites other) => Figures.Median(one.PerSecond.Zip(other.PerSecond, (own, its) => own / its));
}

async Task Dispatch(Installation installation)
{
    var one = await Dispatched("one process on SQLite", async () =>
    {
        var server = await BenchServer.Start();
        return (await Load.Of(server), server);
    });
    var many = await Dispatched("PostgreSQL, 3 silos, asked at one Api and the agents at the other", async () => (await Load.Of(installation.People, installation.Agents), null));
    Figures.AtMost("scale-dispatch-sqlite-p50", one.P50, "ms", 10);
    Figures.AtMost("scale-dispatch-postgres-p50", many.P50, "ms", 25);
    Figures.AtLeast("scale-dispatch-postgres-over-sqlite", many.PerSecond / one.PerSecond, "x", 0.25);
}

async Task<(double P50, double PerSecond)> Dispatched(string where, Func<Task<(Load, IDisposable?)>> start)
{
    var (load, server) = await start();
    try
    {
        await load.AtOnce(64, round);
        await load.OneByOne(100);
        var times = await load.OneByOne(200);
        var perSecond = await load.AtOnce(64, 2 * round);
        Figures.Say($"Dispatch, {where}: p50 {times.At(50):F1} ms, p99 {times.At(99):F1} ms from the request to the agent; {perSecond:F0} operations a second at 64 at once");
        return (times.At(50), perSecond);
    }
    finally
    {
        await load.DisposeAsync();
        server?.Dispose();
    }
}

async Task Sizes(Installation installation)
{
    foreach (var line in (await installation.Sql("""
        SELECT c.relname || ': ' || s.n_live_tup || ' rows, ' || pg_total_relation_size(c.oid) || ' bytes, ' || pg_total_relation_size(c.oid) / greatest(s.n_live_tup, 1) || ' for each'
        FROM pg_class c JOIN pg_stat_user_tables s ON s.relid = c.oid WHERE s.n_live_tup > 100 ORDER BY pg_total_relation_size(c.oid) DESC
        """)).Split('\n'))
    {
        Figures.Say($"table {line}");
    }
}
