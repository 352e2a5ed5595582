using System.Diagnostics;
using System.Text.Json;
using NannyOrleans.Bench.Fleet;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Advisories;

/// <summary>What one new issue of Debian's file has cost.</summary>
/// <param name="ImportSeconds">From the request to its answer.</param>
/// <param name="MatchSeconds">From then until a search finds the new hole on every guest.</param>
/// <param name="SearchMilliseconds">The 95th percentile of searches for that hole and for others.</param>
/// <param name="PeakMiB">The most memory of the server since its start. Under a limit, the cache of files is left out.</param>
internal sealed record Cost(double ImportSeconds, double MatchSeconds, double SearchMilliseconds, double PeakMiB);

/// <summary>A server with played hosts, whose running guests have all been checked.</summary>
internal sealed class MeasuredFleet(BenchServer server, MemoryLimit? limit, int guests)
{
    private const int HostsPerCluster = 4;
    private const int Searches = 40;

    /// <summary>Measures a fleet with the usual file, and then with the large one.</summary>
    public static async Task<(Cost Usual, Cost? Large)> Measure(
        int hosts, int guestsPerHost, FeedFiles usual, FeedFiles? large, int? limitMiB = null)
    {
        var program = $"{BenchServer.Repository}/artifacts/api/nanny-api";
        using var limit = limitMiB is null ? null : new MemoryLimit(limitMiB.Value);
        using var server = await BenchServer.Start(limit?.Command(program) ?? [program]);
        var perCluster = Math.Min(hosts, HostsPerCluster);
        var agents = Enumerable.Range(0, hosts).Select(number => new GeneratedAgent(number, perCluster, guestsPerHost)).ToArray();
        var checks = 0;
        try
        {
            foreach (var agent in agents)
            {
                var token = await server.Register(agent.Cluster.Value, agent.Node.Value, agent.ClusterName);
                await agent.Connect(
                    server.Url, token, job => _ = agent.ReportJob(PlayedLists.Report(job, Interlocked.Increment(ref checks))));
                await agent.ReportWhole();
                await agent.ReportMetrics();
            }

            var fleet = new MeasuredFleet(server, limit, await server.CheckContainers());
            var exploited = GeneratedFeeds.Bytes(file => GeneratedFeeds.Exploited(file, DateTimeOffset.UtcNow, others: 1500));
            await fleet.Import(new MemoryStream(exploited));
            return (await fleet.Measure(usual), large is null ? null : await fleet.Measure(large));
        }
        finally
        {
            await Task.WhenAll(agents.Select(agent => agent.DisposeAsync().AsTask()));
        }
    }

    private async Task<Cost> Measure(FeedFiles files)
    {
        await Import(File.OpenRead(files.First));
        await Affected(files.NewHole);

        var watch = Stopwatch.StartNew();
        await Import(File.OpenRead(files.Second));
        var importSeconds = watch.Elapsed.TotalSeconds;
        watch.Restart();
        while (await Affected(files.NewHole) < guests)
        {
            await Task.Delay(watch.Elapsed.TotalMinutes < 5 ? 100 : throw new TimeoutException("Not all guests got the new hole."));
        }

        var matchSeconds = watch.Elapsed.TotalSeconds;
        var times = new Times();
        var others = GeneratedFeeds.DebianHoles(files.Bytes).Where(hole => hole.Source is not "linux").Take(Searches).ToArray();
        for (var search = 0; search < Searches; search++)
        {
            watch.Restart();
            await server.Http.GetByteArrayAsync($"/api/vulnerabilities/{(search % 2 is 0 ? files.NewHole : others[search].Cve)}");
            times.Add(watch.Elapsed);
        }

        watch.Restart();
        await server.Http.GetByteArrayAsync("/api/vulnerabilities");
        var cost = new Cost(importSeconds, matchSeconds, times.At(95), limit?.PeakMiB ?? ProcessCost.Of(server.Pid).PeakMiB);
        Figures.Say($"{guests} guests, {files.Bytes / 1_000_000} MB: imported in {importSeconds:F1} s, matched in {matchSeconds:F1} s");
        Figures.Say($"  search p50 {times.At(50):F0} ms, p95 {times.At(95):F0} ms; all holes {watch.ElapsedMilliseconds} ms");
        Figures.Say($"  at most {cost.PeakMiB:F0} MiB");
        return cost;
    }

    private async Task Import(Stream file)
    {
        using var content = new StreamContent(file);
        using var answer = await server.Http.PostAsync("/api/advisories/import", content);
        if (!answer.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"The import was refused: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    private async Task<int> Affected(string cve)
    {
        var answers = (await server.Get($"/api/vulnerabilities/{cve}")).GetProperty("answers").EnumerateArray();
        return answers.Where(answer => answer.GetProperty("state").GetString() is "fixable").Sum(MachinesOf);
    }

    private static int MachinesOf(JsonElement answer) => answer.GetProperty("machines").GetArrayLength();
}
