using System.Diagnostics;
using System.Text;
using System.Text.Json;

namespace NannyOrleans.Bench.Scale;

/// <summary>Measures the fleet at its present size: what it costs without a person, and then how long a person and an alert wait.</summary>
internal sealed class SizeFigures(WholeFleet fleet, TimeSpan window)
{
    private const string Summary = "/api/summary";

    // A p99 of fewer than 100 answers is the slowest one. Of 300, three are slower.
    private const int Samples = 300;
    private const int LargeAnswers = 20;

    private static readonly TimeSpan LongestWay = TimeSpan.FromMinutes(2);

    private static readonly string[] Paths =
    [
        Summary,
        $"/api/agents?per_page=100&filter={Uri.EscapeDataString("name~'guest-1'")}",
        "/api/agents?per_page=100&sort=name",
        "/api/clusters?per_page=100",
        "/api/updates?per_page=100",
        "/api/alerts?per_page=100",
        "/api/patches?per_page=100",
    ];

    // Regression ceilings in milliseconds, about 1.5 times the figures recorded in docs/development/sizing.md.
    private static readonly Dictionary<string, double> Ceilings = new()
    {
        ["scale-10000-summary-p99"] = 1300,
        ["scale-10000-slowest-list-p99"] = 3600,
        ["scale-10000-vulnerabilities-median"] = 3600,
        ["scale-10000-vulnerabilities-slowest"] = 7700,
    };

    private readonly int hosts = fleet.Hosts;

    private BenchServer Server => fleet.Installation.People;

    /// <summary>Measures, and notes the figures of this size.</summary>
    public async Task<Steady> Measure()
    {
        using var stop = new CancellationTokenSource();
        var checksBefore = await fleet.Checks();
        var messagesBefore = (await fleet.Tell(new())).Messages;
        var watch = Stopwatch.StartNew();
        var checking = fleet.CheckDaily(stop.Token);
        var running = fleet.RunSchedules();
        var cost = await Steady.Measure(fleet.Installation, hosts, window);
        cost = cost with { Messages = ((await fleet.Tell(new())).Messages - messagesBefore) / watch.Elapsed.TotalSeconds };
        cost.Say("steady");

        var updated = await running;
        await Task.WhenAll(Ask(), RaiseAlerts());
        await AskForLarge(
            "vulnerabilities",
            _ => Server.Http.GetAsync("/api/vulnerabilities"),
            list => list.GetProperty("totals").GetProperty("machines").GetInt32() >= fleet.Machines);

        // A preview also names each host whose guests are not known, such as the one that has only lent its token.
        await AskForLarge(
            "preview",
            number => Preview($"proxmox_cluster=='{Layout.ClusterName(number % (hosts / Layout.HostsPerCluster))}'"),
            preview => preview.GetProperty("matching").GetProperty("total").GetInt32() >= Layout.HostsPerCluster * Layout.GuestsPerHost);
        await stop.CancelAsync();
        await checking;

        // Each installation is followed by a check, too. The check that was asked for last may still run.
        var checks = await fleet.Checks() - checksBefore;
        var daily = (int)(fleet.Machines * watch.Elapsed.TotalDays);
        var databases = fleet.Schedules.Count * Layout.HostsPerCluster;
        Figures.AtLeast(Name("checks-done"), checks, "checks", Math.Max(1, daily));
        Figures.Exactly(Name("updated-by-schedules"), updated, "machines", databases);
        Figures.Exactly(Name("machines-in-compliance"), await fleet.MachinesInRosters(), "machines", fleet.Machines);
        Figures.Exactly(Name("vms-with-agents"), await Total("proxmox_role=='vm'&&proxmox_type==null"), "machines", hosts);

        // One guest of each host never had it.
        Figures.Exactly(Name("holes-matched"), await Affected(), "machines", fleet.Machines - hosts - databases);
        return cost;
    }

    /// <summary>Reads an answer that is too large to ask for again and again, and says what it takes.</summary>
    public Task ReadOnce(string path) => Once(path, () => Server.Http.GetAsync(path));

    /// <summary>The same for the preview of a schedule that has a machine on every host.</summary>
    public Task PreviewAllOnce() => Once($"the preview of {hosts} machines", () => Preview("tags=='db'"));

    private async Task Once(string what, Func<Task<HttpResponseMessage>> ask)
    {
        var watch = Stopwatch.StartNew();
        try
        {
            using var answer = await ask();
            var bytes = (await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync()).Length;
            Figures.Say($"  {what} at {hosts} hosts: {bytes / 1e6:F1} MB in {watch.Elapsed.TotalSeconds:F1} s");
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            Figures.Say($"  {what} at {hosts} hosts FAILED after {watch.Elapsed.TotalSeconds:F0} s: {failure.Message}");
        }
    }

    // The schedule names no cluster, so the server has to find its machines.
    private Task<HttpResponseMessage> Preview(string filter) =>
        Server.Http.PostAsJsonAsync("/api/previews/schedule", new { action = "patch-guests", filter, when = "0 2 * * 0" });

    private async Task AskForLarge(string name, Func<int, Task<HttpResponseMessage>> ask, Func<JsonElement, bool> isRight)
    {
        var times = new Times();
        var bytes = 0;
        for (var number = 0; number < LargeAnswers; number++)
        {
            await Task.Delay(window / 100); // as people do; what has changed meanwhile is paid for
            var began = Stopwatch.GetTimestamp();
            using var answer = await ask(number);
            times.Add(Stopwatch.GetElapsedTime(began));
            var body = await answer.Content.ReadAsByteArrayAsync();
            bytes = body.Length;
            if (!answer.IsSuccessStatusCode || !isRight(JsonElement.Parse(body)))
            {
                throw new InvalidOperationException($"Wrong {name}: {Encoding.UTF8.GetString(body, 0, Math.Min(bytes, 1000))}");
            }
        }

        Figures.Say($"  {name}, {bytes / 1e6:F1} MB: median {times.At(50):F0} ms, slowest {times.At(100):F0} ms of {times.Count}");
        NoteTime(Name($"{name}-median"), times.At(50), goal: 1000);
        NoteTime(Name($"{name}-slowest"), times.At(100), goal: 1000);
    }

    // One person, who asks for the next answer as soon as one has come.
    private async Task Ask()
    {
        var times = Paths.ToDictionary(path => path, _ => new Times());
        var failed = 0;
        var watch = Stopwatch.StartNew();
        for (var round = 0; round < Samples && watch.Elapsed < 9 * window; round++)
        {
            foreach (var path in Paths)
            {
                var began = Stopwatch.GetTimestamp();
                using var answer = await Server.Http.GetAsync(path);
                failed += answer.IsSuccessStatusCode ? 0 : 1;
                times[path].Add(Stopwatch.GetElapsedTime(began));
            }
        }

        foreach (var (path, taken) in times)
        {
            Figures.Say($"  {Uri.UnescapeDataString(path)}: p50 {taken.At(50):F0} ms, p99 {taken.At(99):F0} ms of {taken.Count}");
        }

        Figures.AtLeast(Name("samples"), times[Summary].Count, "requests", Samples);
        Figures.Exactly(Name("requests-failed"), failed, "requests", 0);
        NoteTime(Name("summary-p99"), times[Summary].At(99), goal: 300);
        NoteTime(Name("slowest-list-p99"), Paths.Except([Summary]).Max(path => times[path].At(99)), goal: 300);
    }

    // From the host's report to the webhook. One that does not arrive counts with the time that was waited for it.
    private async Task RaiseAlerts()
    {
        var raised = new Dictionary<string, long>();
        var count = Math.Min(Samples, hosts);
        for (var number = 0; number < count; number++)
        {
            var pool = new DegradedPool(number * hosts / count, Webhook.PoolName(hosts + number));
            raised[pool.Name] = Stopwatch.GetTimestamp();
            await fleet.Degrade(pool);
            await Task.Delay(window / 2 / count);
        }

        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < LongestWay && raised.Keys.Any(pool => fleet.Webhook.HeardOf(pool) is null))
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        var ways = new Times();
        foreach (var (pool, at) in raised)
        {
            ways.Add(Stopwatch.GetElapsedTime(at, fleet.Webhook.HeardOf(pool) ?? Stopwatch.GetTimestamp()));
        }

        Figures.Say($"  an alert's way to its webhook: p50 {ways.At(50) / 1000:F0} s, p99 {ways.At(99) / 1000:F0} s of {count}");
        Figures.Exactly(Name("alerts-delivered"), raised.Keys.Count(pool => fleet.Webhook.HeardOf(pool) is not null), "alerts", count);
        Figures.AtMost(Name("alert-way-p99"), ways.At(99) / 1000, "s", 30);
    }

    private async Task<double> Total(string filter)
    {
        using var answer = await Server.Http.GetAsync($"/api/agents?per_page=1&filter={Uri.EscapeDataString(filter)}");
        return JsonElement.Parse(answer.EnsureSuccessStatusCode().Headers.GetValues("X-Total-Count").Single()).GetDouble();
    }

    private async Task<int> Affected()
    {
        var watch = Stopwatch.StartNew();
        using var found = await Server.Http.GetAsync($"/api/vulnerabilities/{PlayedPackages.CommonHole.Cve}");
        if (!found.IsSuccessStatusCode)
        {
            Figures.Say($"  the search for a vulnerability FAILED with {(int)found.StatusCode} after {watch.Elapsed.TotalSeconds:F0} s");
            return 0;
        }

        var report = JsonElement.Parse(await found.Content.ReadAsStringAsync());
        Figures.Say($"  the search for a vulnerability that nearly all machines have: {watch.Elapsed.TotalSeconds:F1} s");
        var fixable = report.GetProperty("answers").EnumerateArray().Where(answer => answer.GetProperty("state").GetString() is "fixable");
        return fixable.Sum(answer => answer.GetProperty("machines").GetArrayLength());
    }

    private static void NoteTime(string name, double milliseconds, double goal)
    {
        if (Ceilings.TryGetValue(name, out var ceiling))
        {
            Figures.Ceiling(name, milliseconds, "ms", ceiling);
        }
        else
        {
            Figures.AtMost(name, milliseconds, "ms", goal);
        }
    }

    private string Name(string figure) => Layout.Text($"scale-{hosts}-{figure}");
}
