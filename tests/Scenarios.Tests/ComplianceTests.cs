using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Tests.Postgres;

[assembly: AssemblyFixture(typeof(SharedPostgres))]

namespace NannyOrleans.Scenarios.Tests;

public sealed class ComplianceTests(SharedPostgres postgres)
{
    // Each day at noon: maybe a new version, a check, and for one guest an update that may fail.
    [Theory]
    [InlineData(false, 10)]
    [InlineData(true, 6, Traits = [TestSize.Trait, TestSize.Long])] // ComplianceSumsTests has PostgreSQL, too
    [InlineData(false, 91, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Each_day_has_the_figures_of_a_plain_recount(bool onPostgres, int days)
    {
        await using var fleet = await InProcessFleet.Start(onPostgres ? await postgres.NewDatabase() : "");
        fleet.Watches = true;
        await fleet.AddCluster(2, [.. Recount.Names.Select(name => Guest(name, Recount.GroupOf(name)))]);
        await fleet.Add(new Group("edge") { Tags = ["edge"] });
        await fleet.Grains.Alerting().PutLimits("group:edge", new() { SecurityDays = 2 });
        var recount = new Recount(fleet);
        for (var day = 0; day < days; day++)
        {
            await fleet.SetClockTo(recount.First.AddDays(day));
            var updated = recount.BeginDay(day);
            await fleet.Batch(PatchMode.DryRun);
            await fleet.Batch(PatchMode.Apply, guest => guest.Name == updated);
            await fleet.SearchForAlerts(); // it records the day's machines
        }

        await fleet.Restart(offUntil: recount.First.AddDays(days));
        await recount.AssertDays(days, async noon =>
        {
            var endOfDay = noon.AddDays(0.5).AddMilliseconds(-1);
            var report = await fleet.Grains.GetGrain<IComplianceGrain>(0).Report(new(recount.First.AddDays(-0.5), endOfDay, null, null, 1000));
            return report.Value!;
        });

        // The Overview's history has each past day, with the verdicts of that day's report.
        var compliance = fleet.Grains.GetGrain<IComplianceGrain>(0);
        var firstDay = DateOnly.FromDateTime(recount.First.UtcDateTime);
        var history = await compliance.Verdicts(firstDay, firstDay.AddDays(days), clusters: null);
        Assert.Equal(Enumerable.Range(0, days).Select(firstDay.AddDays), history.Select(day => day.Day));
        var second = await compliance.Report(new(recount.First, recount.First.AddDays(1), null, null, 1000));
        Assert.Equal(VerdictCounts.Of(second.Value!.Machines.Select(judged => judged.Machine.Verdict)), history[1].Verdicts);
        Assert.Empty(await compliance.Verdicts(firstDay, firstDay.AddDays(days), ["c0000000000000000"]));
    }
}
