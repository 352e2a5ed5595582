using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Scale;

/// <summary>An installation with every feature on, and the played fleet that grows on it.</summary>
internal sealed class WholeFleet(Installation installation, AgentProcess[] agents, ClusterCopies copies, Webhook webhook) : IDisposable
{
    /// <summary>The limit of each group of databases.</summary>
    public const int MaxUnavailable = 4;

    private const int ClustersPerSchedule = 50;

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(30);

    private readonly List<string> schedules = [];
    private int clusters;

    public Installation Installation => installation;

    public Webhook Webhook => webhook;

    public int Hosts => clusters * Layout.HostsPerCluster;

    public int Machines => Hosts * Layout.MachinesPerHost;

    /// <summary>One for each 1,000 hosts. Each updates the databases of one cluster.</summary>
    public IReadOnlyList<string> Schedules => schedules;

    private IGrainFactory Grains => installation.Grains;

    private HttpClient Http => installation.People.Http;

    /// <summary>Switches advisories, alerts and groups on. There are no hosts yet.</summary>
    public static async Task<WholeFleet> Start(Installation installation, int mostHosts, long feedBytes)
    {
        var model = await installation.Agents.Register("c00000000ffffffff", "pve-0", "the model of tokens");
        AgentProcess[] agents = [.. installation.Apis.Select(api => new AgentProcess(new(api.Url, installation.Keys, model)))];
        var fleet = new WholeFleet(installation, agents, await ClusterCopies.Open(installation), new());
        await fleet.Import(file => GeneratedFeeds.Debian(file, feedBytes, PlayedPackages.CommonHole));
        await fleet.Import(file => GeneratedFeeds.Exploited(file, DateTimeOffset.UtcNow, others: 1500));
        await fleet.Send(HttpMethod.Put, "/api/notifications/targets/hook", new { kind = "webhook", url = fleet.Webhook.Url });

        // With a wait, alerts of one kind that keep coming are held for one message.
        await fleet.Send(HttpMethod.Put, "/api/notifications/rules/all", new { wait_seconds = 0 });
        await fleet.Send(HttpMethod.Put, "/api/groups/web", new { filter = "tags=='web'" });
        foreach (var cluster in Enumerable.Range(0, mostHosts / Layout.HostsPerCluster).Where(HasSchedule))
        {
            var filter = $"proxmox_cluster=='{Layout.ClusterName(cluster)}'&&tags=='db'";
            await fleet.Send(HttpMethod.Put, $"/api/groups/{GroupOf(cluster)}", new { filter, max_unavailable = MaxUnavailable });
        }

        return fleet;
    }

    /// <summary>Adds the first hosts as an approved registration does, and waits for the automatic check of all their machines.</summary>
    public async Task Enrol(int hosts)
    {
        var added = Next(hosts);
        foreach (var host in added.SelectMany(Layout.HostsOf))
        {
            await Task.WhenAll(
                Enrol(Layout.Host(host), Layout.HostAgent(host), Layout.ClusterName(host / Layout.HostsPerCluster)),
                Enrol(Layout.Vm(host), Layout.VmAgent(host), Layout.Vm(host).Node.Value));
        }

        var watch = Stopwatch.StartNew();
        await Connect(added);
        await Until("the first check of all machines", Checks, Machines);
        var seconds = watch.Elapsed.TotalSeconds;
        Figures.Say($"Burst: {Hosts} new hosts had {Machines} first checks in {seconds:F0} s, {Machines / seconds:F0} a second");
        await Until("the history of vulnerabilities", () => Count("SELECT count(*) FROM hole_marks"), Machines);
    }

    /// <summary>Adds hosts that have had their first check, and waits until the server has taken them in.</summary>
    public async Task GrowTo(int hosts)
    {
        var added = Next(hosts);
        var watch = Stopwatch.StartNew();
        await copies.Store(added);
        var stored = watch.Elapsed.TotalSeconds;

        watch.Restart();
        await Connect(added);
        var connections = 2 * added.Length * Layout.HostsPerCluster;
        var connected = watch.Elapsed.TotalSeconds;

        // Last: a search that found a cluster without guests would end the history of their vulnerabilities.
        watch.Restart();
        var ids = added
            .SelectMany(cluster => Layout.HostsOf(cluster).Select(host => Layout.Vm(host).Cluster).Prepend(Layout.Cluster(cluster)));
        await copies.AddToFleet(ids);
        await Until("the rosters of all clusters", MachinesInRosters, Machines);
        Figures.Say($"{Hosts} hosts: {connections} more agents reported in {connected:F0} s, {connections / connected:F0} a second");
        Figures.Say($"  copied in {stored:F0} s; listed and searched for alerts in {watch.Elapsed.TotalSeconds:F0} s");
        foreach (var cluster in Enumerable.Range(0, clusters).Where(HasSchedule).Skip(schedules.Count).ToArray())
        {
            await AddSchedule(cluster);
        }
    }

    /// <summary>Makes machines due for their automatic check at the rate of one check a day each, until it is cancelled.</summary>
    public async Task CheckDaily(CancellationToken stop)
    {
        var random = new Random(Hosts);
        using var timer = new PeriodicTimer(TimeSpan.FromDays(1) / Machines);
        while (!stop.IsCancellationRequested)
        {
            var host = random.Next(Hosts);
            var guest = random.Next(Layout.MachinesPerHost);
            var cluster = Layout.Host(host).Cluster;
            var vmid = 100 + (host % Layout.HostsPerCluster * Layout.GuestsPerHost) + guest;
            var (home, machine) = guest switch
            {
                Layout.GuestsPerHost => (cluster, Layout.HostAgent(host).Value),
                Layout.VmGuest => (Layout.Vm(host).Cluster, Layout.VmAgent(host).Value),
                _ => (cluster, Layout.Text($"{cluster}-lxc-{vmid}")),
            };
            Grains.GetGrain<IClusterGrain>(home.Value).CheckSoon(machine, SourceName.Packages).Ignore();
            await timer.WaitForNextTickAsync(stop).AsTask().ContinueWith(_ => { }, TaskScheduler.Default);
        }
    }

    /// <summary>Runs all schedules now, and counts the machines on which they have succeeded.</summary>
    public async Task<int> RunSchedules()
    {
        var succeeded = await Task.WhenAll(schedules.Select(async name =>
        {
            await Send(HttpMethod.Post, $"/api/schedules/{name}/runs", new { });
            var watch = Stopwatch.StartNew();
            while (true)
            {
                await Task.Delay(TimeSpan.FromSeconds(5));
                var run = (await installation.People.Get($"/api/schedules/{name}/runs"))[0];
                if (run.TryGetProperty("ended_at", out var end) && end.ValueKind is JsonValueKind.String)
                {
                    return run.GetProperty("succeeded").GetInt32();
                }

                if (watch.Elapsed > LongestWait)
                {
                    throw new TimeoutException($"The run of {name} does not end: {run}");
                }
            }
        }));
        return succeeded.Sum();
    }

    /// <summary>Starts the update of a host's database container, without waiting for it.</summary>
    public Task StartUpdate(int host)
    {
        var vmid = 100 + (host % Layout.HostsPerCluster * Layout.GuestsPerHost) + Layout.DatabaseGuest;
        var id = Layout.Text($"{Layout.Host(host).Cluster}-lxc-{vmid}");
        return Send(HttpMethod.Post, "/api/patches", new { agent_id = id, mode = "apply" });
    }

    /// <summary>Has a host report that one of its pools is degraded.</summary>
    public Task Degrade(DegradedPool pool) => AgentsOf(pool.Host / Layout.HostsPerCluster).Do(new() { Degrade = pool });

    /// <summary>Gives the same orders to all agents, and adds up their counts.</summary>
    public async Task<AgentCounts> Tell(AgentOrders orders)
    {
        var all = await Task.WhenAll(agents.Select(process => process.Do(orders)));
        return new(all.Sum(counts => counts.Messages), all.Sum(counts => counts.Repeats), all.Max(counts => counts.MostAtOnce))
        {
            Lost = all.Sum(counts => counts.Lost),
            Samples = all.Sum(counts => counts.Samples),
        };
    }

    /// <summary>The automatic checks that have succeeded.</summary>
    public Task<int> Checks() => Count("""SELECT count(*) FROM operations WHERE "Kind" = 'Check' AND "Status" = 'Succeeded'""");

    /// <summary>The machines in the newest rosters of compliance, without the host that has only lent its token.</summary>
    public Task<int> MachinesInRosters() => Count("""
        SELECT coalesce(sum("Machines"), 0) FROM (SELECT DISTINCT ON ("Cluster") * FROM rosters ORDER BY "Cluster", "Day" DESC) AS newest
        WHERE "Cluster" <> 'c00000000ffffffff'
        """);

    /// <summary>The samples that the nodes' grains have of the hosts that <see cref="Layout.IsCounted"/>.</summary>
    public async Task<int> SamplesArrived()
    {
        var arrived = 0;
        foreach (var host in Enumerable.Range(0, Hosts).Where(Layout.IsCounted))
        {
            var node = Grains.GetGrain<INodeGrain>(Layout.Host(host).ToString());
            arrived += (await node.Samples(DateTimeOffset.MinValue, DateTimeOffset.MaxValue)).Count;
        }

        return arrived;
    }

    public void Dispose()
    {
        Array.ForEach(agents, process => process.Dispose());
        copies.Dispose();
        webhook.Dispose();
    }

    // Not cluster 0, which the others are copies of.
    private static bool HasSchedule(int cluster) => cluster % ClustersPerSchedule is 1;

    private static string GroupOf(int cluster) => Layout.Text($"db-{cluster}");

    private static async Task Until(string what, Func<Task<int>> count, int wanted)
    {
        var watch = Stopwatch.StartNew();
        for (var found = await count(); found < wanted; found = await count())
        {
            if (watch.Elapsed > LongestWait)
            {
                throw new TimeoutException(Layout.Text($"Waited {LongestWait} for {what}: {found} of {wanted}."));
            }

            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private int[] Next(int hosts)
    {
        var before = clusters;
        clusters = hosts / Layout.HostsPerCluster;
        return [.. Enumerable.Range(before, clusters - before)];
    }

    private AgentProcess AgentsOf(int cluster) => agents[cluster % agents.Length];

    private Task<AgentCounts[]> Connect(int[] added) =>
        Task.WhenAll(added.GroupBy(AgentsOf).Select(ofProcess => ofProcess.Key.Do(new() { Connect = [.. ofProcess] })));

    private async Task Enrol(NodeKey node, AgentId agent, string clusterName)
    {
        var enrolment = new Enrolment(agent, node.Node.Value, clusterName);
        await Grains.GetGrain<IFleetGrain>(0).Add(node.Cluster);
        await Grains.GetGrain<IClusterGrain>(node.Cluster.Value).Enrol(node.Node, enrolment);
        await Grains.GetGrain<INodeGrain>(node.ToString()).Enrol(enrolment);
    }

    private async Task AddSchedule(int cluster)
    {
        var name = GroupOf(cluster);
        string[] groups = [name];
        string[] home = [Layout.Cluster(cluster).Value];
        await Send(HttpMethod.Post, "/api/schedules", new { name, action = "patch-guests", groups, clusters = home, when = "0 2 1 1 *" });
        schedules.Add(name);
    }

    private Task Import(Action<Stream> write) =>
        Send(HttpMethod.Post, "/api/advisories/import", new ByteArrayContent(GeneratedFeeds.Bytes(write)));

    private async Task Send(HttpMethod method, string path, object body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body as HttpContent ?? JsonContent.Create(body) };
        using var answer = await Http.SendAsync(request);
        if (!answer.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"{method} {path} was refused: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    private async Task<int> Count(string query) => int.Parse(await installation.Sql(query), CultureInfo.InvariantCulture);
}
