using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Metrics;
using static NannyOrleans.Tests.Simulation.PlayedFeeds;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A fleet of many clusters is read in parts, and gives the answers of a small one.</summary>
public sealed class LargeFleetTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;
    private ClusterId first;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        var vm = PlayedFleet.Guest("vm", "db") with { Type = GuestType.Qemu, SmbiosUuid = Guid.NewGuid().ToString() };
        first = await fleet.AddCluster(1, vm, PlayedFleet.Guest("c"));
        await fleet.AddAgentInside(vm);
        await fleet.AddCluster(2, PlayedFleet.Guest("a", "db") with { Status = GuestStatus.Stopped }, PlayedFleet.Guest("d"));
        await fleet.AddCluster(1, PlayedFleet.Guest("b", "web") with { Status = GuestStatus.Stopped });
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task Parts_give_the_lists_and_sums_that_asking_each_cluster_gives()
    {
        var ids = await fleet.Grains.SeenClusters(ClusterScope.All);
        var whole = Assert.Single(await fleet.Grains.Links().Parts(new(ids)));
        Assert.NotNull(whole.Silo);

        // The machine is apart from the cluster around it, and the parts are not in the order of the fleet.
        var parts = new FleetParts(fleet.Grains, ids, [whole with { Clusters = [ids[1], ids[2]] }, new(null, [ids[0], ids[3]], [])]);
        AgentQuery[] queries =
        [
            new(null, null, null, false), new(null, null, 5, false), new(null, "-name", 3, false),
            new("proxmox_role=='vm'", null, 10, false), new("tags=='db'", "name", 1, false) { WithIds = true },
        ];
        foreach (var query in queries)
        {
            var expected = await fleet.Grains.List(query, ids);
            var found = await parts.List(query);
            Assert.NotEmpty(expected.Rows);
            Assert.Equal(Json(expected.Rows.ToArray<object>()), Json(found.Rows.ToArray<object>()));
            Assert.Equal(expected.Total, found.Total);
            Assert.Equal(expected.Ids.Order(), found.Ids.Order());
        }

        Assert.Equal(Json(await fleet.Grains.ReadSummary(ClusterScope.All)), Json(await parts.Summary()));

        var unknown = (await fleet.Grains.SumHoles(ids)).SelectMany(cluster => cluster.Unknown).ToHashSet();
        Assert.NotEmpty(unknown);
        Assert.Equal(unknown, (await parts.HoleTotals()).SelectMany(part => part.Unknown).ToHashSet());
    }

    [Fact]
    public async Task The_whole_fleet_is_answered_as_by_each_cluster_and_only_those_of_the_page_are_asked()
    {
        var empty = await AddEmptyClusters(FleetParts.MostAskedSingly);
        var ids = await fleet.Grains.SeenClusters(ClusterScope.All);
        await AssertSameAsAskingEach();
        fleet.Reads.Calls.Clear();

        var page = await fleet.Grains.List(new("name=='b'", "name", 10, false), ClusterScope.All);
        await fleet.Grains.ReadSummary(ClusterScope.All);
        await fleet.Grains.ReadClusters(ClusterScope.All);
        await fleet.Grains.SumHoles(ClusterScope.All);
        await fleet.Grains.HasUnreadNode(ClusterScope.All);

        Assert.Single(page.Rows);
        Assert.Contains(("Find", ids[3].Value), fleet.Reads.Calls);
        Assert.DoesNotContain(fleet.Reads.Calls, call => call.Item2 == empty.Value);
    }

    [Fact]
    public async Task A_change_is_in_the_next_answer_about_the_whole_fleet()
    {
        await AddEmptyClusters(FleetParts.MostAskedSingly);
        var cluster = fleet.Grains.GetGrain<IClusterGrain>(first.Value);
        var guest = await fleet.Machine("c");
        var node = guest.Node.Name;
        var running = new GuestMetrics(guest.Guest!.Vmid, GuestType.Lxc, GuestStatus.Running);
        (string Filter, Func<Task> Change)[] changes =
        [
            ("notes=='new'", () => cluster.AnnotateGuest(running.Vmid, new(null, null, new("new"), null))),
            ("name=='c'&&status=='stopped'", () => Sample(1, running with { Status = GuestStatus.Stopped })),
            ("cpu_percent==2", () => Sample(2, running with { Status = GuestStatus.Stopped })),
            ("name=='late'", () => fleet.AddCluster(1, PlayedFleet.Guest("late"))),
            ("proxmox_role=='standalone'", LoseUuidOfVm),
        ];

        foreach (var (filter, change) in changes)
        {
            Assert.Equal((filter, 0), (filter, await Count(filter)));
            await change();
            Assert.Equal((filter, 1), (filter, await Count(filter)));
            await AssertSameAsAskingEach();
        }

        async Task<int> Count(string filter) => (await fleet.Grains.List(new(filter, null, 0, false), ClusterScope.All)).Total;

        async Task LoseUuidOfVm()
        {
            var host = fleet.Agents[0];
            host.Host.Says = report => report with { Guests = [.. report.Guests!.Select(one => one with { SmbiosUuid = null })] };
            await host.Connect();
            await fleet.Settle();
            Assert.Empty((await cluster.Links()).VmUuids);
        }

        async Task Sample(double cpu, GuestMetrics state)
        {
            await cluster.RecordMetrics(node, new(fleet.Now, 30) { CpuPercent = cpu, Guests = [state] });
            await fleet.Settle();
            Assert.Equal(cpu, (await cluster.Find(node.Value, []))[0].Node.Metrics?.CpuPercent);
        }
    }

    [Fact]
    public async Task The_vulnerabilities_of_the_whole_fleet_follow_each_check_and_each_feed()
    {
        await AddEmptyClusters(FleetParts.MostAskedSingly);
        await fleet.Grains.PutExploited(fleet.Now, "CVE-2099-1");
        await fleet.Grains.PutFeed(FeedName.Debian, fleet.Now, FeedEntry("bash", "CVE-2099-1", "2"), FeedEntry("bash", "CVE-2099-2", null));
        await Check(("c", "1"), ("d", "1"));
        await Expect(lackFix: 2, withoutFix: 2);

        await Check(("d", "2"));
        await Expect(lackFix: 1, withoutFix: 2);

        await fleet.Grains.PutFeed(FeedName.Debian, fleet.Now, FeedEntry("bash", "CVE-2099-1", "3"), FeedEntry("bash", "CVE-2099-2", "1"));
        await Expect(lackFix: 2, withoutFix: 0);

        async Task Check(params (string Machine, string Version)[] installed)
        {
            foreach (var (machine, version) in installed)
            {
                var bash = new InstalledPackage("bash", version, "bash", version, PackageOrigin.Distribution);
                var text = PackageListText.Write(new("", new(PlatformFamily.Debian, "debian", "12", "bookworm", false), [bash], []));
                fleet.OldCode.Findings[machine] = Json(new { installed = new { id = PackageListText.IdOf(text), text } });
            }

            await fleet.Batch(PatchMode.DryRun);
        }

        async Task Expect(int lackFix, int withoutFix)
        {
            var found = await fleet.Until(
                async () => await Merge(await fleet.Grains.SumHoles(ClusterScope.All)),
                all => all.Fixes.Where(fix => fix.State is FindingState.Fixable).Sum(fix => fix.Machines.Count) == lackFix,
                $"{lackFix} machines that lack the fix");
            Assert.Equal(withoutFix, found.Unfixed.Sum(source => source.Machines));
            Assert.Equal(Json(await Merge(await fleet.Grains.SumHoles(await fleet.Grains.SeenClusters(ClusterScope.All)))), Json(found));

            // A user who sees many clusters, but not all, is also answered by the silos.
            ClusterId[] seen = [.. (await fleet.Grains.SeenClusters(ClusterScope.All)).Where(id => id != first)];
            var limited = await fleet.Grains.SumHoles(new ClusterScope(seen.ToHashSet()));
            Assert.InRange(limited.Length, 1, 2);
            Assert.Equal(Json(await Merge(await fleet.Grains.SumHoles(seen))), Json(await Merge(limited)));
        }

        async Task<FleetFindings> Merge(ClusterHoles[] parts) =>
            FindingMerging.Of(await fleet.Grains.GetGrain<IAdvisoriesGrain>(0).Book(), parts, HeldFixes.None, fleet.Now);
    }

    [Theory]
    [InlineData("tags=='db'")]
    [InlineData("proxmox_role=='vm'")]
    [InlineData("name=='b'")]
    public async Task The_clusters_that_a_preview_reads_have_all_machines_of_its_filter(string filter)
    {
        var empty = await AddEmptyClusters(FleetParts.MostAskedSingly);
        var isSelected = AgentFilter.ParseStored(filter).Test!;

        var part = await fleet.Grains.ClustersThatMayHave([filter]);

        Assert.NotNull(part);
        Assert.NotEmpty(part);
        Assert.DoesNotContain(empty, part);
        var inWholeFleet = await Selected([]);
        Assert.NotEmpty(inWholeFleet);
        Assert.Equal(inWholeFleet, await Selected(part));

        async Task<HashSet<string>> Selected(ClusterId[] clusters)
        {
            var members = await fleet.Grains.ReadMembers(new([]), clusters);
            return [.. members.Where(member => member.Rows.Any(isSelected)).Select(member => member.Target.Id)];
        }
    }

    [Fact]
    public async Task Hosts_that_fall_silent_are_not_shown_as_they_were()
    {
        await AddEmptyClusters(FleetParts.MostAskedSingly);
        var offline = new AgentQuery("status=='offline'", null, 0, false);
        Assert.Equal(0, (await fleet.Grains.List(offline, ClusterScope.All)).Total);

        ((FakeTimeProvider)fleet.Services.GetRequiredService<TimeProvider>()).Advance(TimeSpan.FromDays(3));

        Assert.Equal(fleet.Agents.Count, (await fleet.Grains.List(offline, ClusterScope.All)).Total);
    }

    [Fact]
    public async Task The_places_of_all_groups_are_read_together()
    {
        var other = await AddEmptyClusters(FleetParts.MostAskedSingly);
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        await fleet.Add(new Group("web") { Tags = ["web"], MaxUnavailable = 1 });
        var members = fleet.Grains.GetGrain<IDownMembersGrain>(0);
        await fleet.Grains.ReadSummary(ClusterScope.All); // the first reading of the links changes their revision

        var ofDb = await members.Of(["db"]);
        fleet.Reads.Calls.Clear();
        var ofWeb = await members.Of(["web"]);

        Assert.Equal("db", Assert.Single(Assert.Single(ofDb!).Groups));
        Assert.Equal("web", Assert.Single(Assert.Single(ofWeb!).Groups));
        Assert.DoesNotContain(("List", other.Value), fleet.Reads.Calls);
    }

    [Fact]
    public async Task An_alert_begins_and_stays_open_without_a_search_of_all_clusters()
    {
        await AddEmptyClusters(SearchRound.MostSearchedWhole);
        await fleet.SearchForAlerts();

        await fleet.Pass(InProcessFleet.Step);
        var agent = fleet.Agents[0];
        var began = fleet.Now;
        fleet.Reads.Calls.Clear();

        agent.Host.Says = report => report with { Storages = [new("tank", "zfspool", [], false, "available", 1, 100, "DEGRADED")] };
        await agent.Connect();
        await fleet.Pass(3 * InProcessFleet.Step);
        var alert = Assert.Single(await fleet.OpenAlerts("storage-health"));
        await fleet.Pass(3 * InProcessFleet.Step);
        var later = Assert.Single(await fleet.OpenAlerts("storage-health"));

        Assert.Equal(first, alert.Cluster);
        Assert.Equal((alert.Id, 0), (later.Id, later.Returns));
        Assert.InRange(fleet.Now - began, TimeSpan.Zero, 6 * InProcessFleet.Step);
        Assert.InRange(fleet.Reads.Calls.Distinct().Count(call => call.Method is "View"), 1, SearchRound.MostSearchedWhole);
    }

    [Fact]
    public async Task The_links_of_a_large_fleet_are_read_again_a_portion_at_a_time()
    {
        await AddEmptyClusters(500);
        await fleet.Restart();
        var all = await fleet.Grains.SeenClusters(ClusterScope.All);
        await ReadAfterOneQuestion();
        fleet.Reads.Calls.Clear();

        ((FakeTimeProvider)fleet.Services.GetRequiredService<TimeProvider>()).Advance(TimeSpan.FromMinutes(11));

        Assert.InRange(await ReadAfterOneQuestion(), 1, all.Length - 1);
        await fleet.Until(ReadAfterOneQuestion, read => read == all.Length, "all links to be read again");

        async Task<int> ReadAfterOneQuestion()
        {
            Assert.Empty((await fleet.Grains.Links().Duties()).Unread);
            return fleet.Reads.Calls.Distinct().Count(call => call.Method is "Links");
        }
    }

    private async Task AssertSameAsAskingEach()
    {
        var ids = await fleet.Grains.SeenClusters(ClusterScope.All);
        Assert.NotNull(await FleetParts.OfAll(fleet.Grains, ClusterScope.All));
        foreach (var query in (AgentQuery[])[new(null, null, 100, false), new("tags=='db'", "-name", 100, false)])
        {
            var found = await fleet.Grains.List(query, ClusterScope.All);
            var expected = await fleet.Grains.List(query with { Take = null }, ids);
            Assert.Equal(Json(expected.Rows.ToArray<object>()), Json(found.Rows.ToArray<object>()));
        }

        var summary = await fleet.Grains.ReadSummary(ClusterScope.All);
        var clusters = await fleet.Grains.ReadClusters(ClusterScope.All);
        var holes = await fleet.Grains.SumHoles(ClusterScope.All);
        var overviews = await fleet.Grains.ReadOverviews(ids);
        Assert.Equal(Json(FleetSummary.Of(overviews)), Json(summary));
        Assert.Equal(overviews.Where(one => !one.Id.IsMachine).Select(one => one.Brief).ToHashSet(), clusters.ToHashSet());
        Assert.Equal(
            (await fleet.Grains.SumHoles(ids)).SelectMany(one => one.Unknown).ToHashSet(),
            holes.SelectMany(one => one.Unknown).ToHashSet());
    }

    private static string Json(object value) => JsonSerializer.Serialize(value);

    private async Task<ClusterId> AddEmptyClusters(int count)
    {
        ClusterId[] ids = [.. Enumerable.Range(1, count).Select(number => ClusterId.Parse($"c{number:x16}"))];
        foreach (var id in ids)
        {
            await fleet.Grains.GetGrain<IFleetGrain>(0).Add(id);
        }

        return ids[0];
    }
}
