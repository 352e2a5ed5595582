using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Grains.Tests.Clusters;

public sealed class ShownNodesTests
{
    private static readonly DateTimeOffset Start = new(2026, 11, 23, 12, 59, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Later = Start.AddSeconds(30);

    private readonly ClusterId cluster = Some.Cluster();
    private readonly ShownNodes shown = new() { Holes = new(new(), new([])) }; // advisories are off
    private readonly ClusterIndex first;

    public ShownNodesTests()
    {
        var enrolled = new ClusterIndex { Stored = new() }.Enrol(Some.Pve1, Some.Enrolment(Some.Agent, Some.Pve1));
        first = WithReport(enrolled, Start).RecordMetrics(Some.Pve1, Sample(10), Start);
    }

    [Fact]
    public void A_sample_has_no_machine_judged_again() =>
        Assert.Equal([false, false, false], JudgedAgain(first.RecordMetrics(Some.Pve1, Sample(80), Later), Later));

    [Fact]
    public void A_sample_that_says_that_a_guest_has_stopped_has_only_that_one_judged_again()
    {
        var next = first.RecordMetrics(Some.Pve1, Sample(80, GuestStatus.Stopped), Later);

        Assert.Equal([false, false, true], JudgedAgain(next, Later));
        Assert.Equal(FacetCode.NotRunning, Statuses(next, Later)[2].Facets.Restart.Code);
    }

    [Fact]
    public void A_report_has_all_judged_again() => Assert.Equal([true, true, true], JudgedAgain(WithReport(first, Later), Later));

    [Fact]
    public void The_next_hour_has_all_judged_again() => Assert.Equal([true, true, true], JudgedAgain(first, Start.AddMinutes(1)));

    [Fact]
    public void Views_rows_and_sums_have_the_newest_sample()
    {
        Assert.Equal(10, shown.Whole(cluster, first, [], Start).View.Nodes[0].Metrics!.CpuPercent);
        Assert.Equal(3, shown.Of(cluster, first, [], Start).Rows.Count());
        var next = first.RecordMetrics(Some.Pve1, Sample(80), Later);

        var view = shown.Whole(cluster, next, [], Later).View;
        var rows = shown.Of(cluster, next, [], Later).Rows.ToArray();

        Assert.True(view.Nodes[0] is { Metrics.CpuPercent: 80, Guests: [{ Metrics.CpuCores: 0.8 }, _] });
        Assert.Equal(Later, view.Nodes[0].LastSeen);
        Assert.Equal(1.6, view.Overview.GuestResources.CpuCoresUsed);
        Assert.Equal(80, rows[0].CpuPercent);
        Assert.Equal(Json(AgentRow.Of(TopologyView.Of(cluster, next, [], Later))), Json(rows));

        static string Json(IEnumerable<object> all) => System.Text.Json.JsonSerializer.Serialize(all);
    }

    private static ClusterIndex WithReport(ClusterIndex index, DateTimeOffset at)
    {
        var report = Some.Inventory(Some.Pve1, Some.Container(100), Some.Container(101, "db"));
        return index.RecordInventory(
            Some.Pve1, new() { Report = report, ReceivedAt = at, GuestsAt = at, GuestsQuorate = true }, remembered: false, at);
    }

    private static NodeMetrics Sample(double cpuPercent, GuestStatus ofDb = GuestStatus.Running) => Some.Metrics(30, cpuPercent) with
    {
        Guests =
        [
            new(new(100), GuestType.Lxc, GuestStatus.Running) { CpuCores = cpuPercent / 100 },
            new(new(101), GuestType.Lxc, ofDb) { CpuCores = cpuPercent / 100 },
        ],
    };

    // The host, then its guests.
    private MachineStatus[] Statuses(ClusterIndex index, DateTimeOffset now)
    {
        var node = shown.Whole(cluster, index, [], now).View.Nodes[0];
        return [node.MachineStatus!, .. node.Guests!.Select(guest => guest.MachineStatus!)];
    }

    private bool[] JudgedAgain(ClusterIndex next, DateTimeOffset now)
    {
        var before = Statuses(first, Start);
        return [.. before.Zip(Statuses(next, now), (earlier, later) => !ReferenceEquals(earlier, later))];
    }
}
