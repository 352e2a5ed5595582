using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Tests.Postgres;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Alerts;

public sealed class ComplianceTests(SharedPostgres postgres)
{
    // Each day at noon: maybe a new version, a check, and for some guests an update that may fail. The recount knows only what the
    // repository published and what the hosts installed.
    [Theory]
    [InlineData(false, 91)]
    [InlineData(true, 6)]
    public async Task Each_day_of_a_quarter_has_the_figures_of_a_plain_recount(bool onPostgres, int days)
    {
        await using var fleet = await Start(true, onPostgres ? await postgres.NewDatabase() : null, Looking);
        string[] names = [.. Enumerable.Range(0, 12).Select(number => $"ct{number}")];
        await fleet.AddCluster(2, [.. names.Select((name, at) => Guest(name, $"day{at}", at < 4 ? "edge" : "inner"))]);
        await fleet.Add("groups", """{"name":"edge","tags":["edge"]}""");
        await fleet.Put("alerts/limits/group:edge", new { security_days = 2 });
        var (first, chance) = (new DateTimeOffset(fleet.Now.UtcDateTime.Date, TimeSpan.Zero).AddDays(1.5), new Random(25));
        for (var day = 0; day < days; day++)
        {
            await fleet.SetClockTo(first.AddDays(day));
            Array.ForEach([.. Enumerable.Range(0, chance.Next(3))], _ => fleet.Publish($"lib{chance.Next(8)}"));
            var succeeds = chance.Next(5) > 0;
            fleet.AtWork = _ => Task.FromResult(succeeds);
            await fleet.Batch("dry-run");
            await fleet.Batch("apply", $"tags=='day{day % 12}'");
        }

        await fleet.KillAndRestart(offUntil: first.AddDays(days));
        var overdue = 0;
        foreach (var (day, noon) in Enumerable.Range(1, days - 1).Select(day => (day, first.AddDays(day))))
        {
            var done = fleet.Done.Where(work => work.Ended < noon.AddDays(0.5)).ToArray();
            var open = (from name in names
                        from version in fleet.Published
                        where version.At < noon.AddDays(0.5)
                        where !done.Any(work => work.Name == name && work.Installed.GetValueOrDefault(version.Package) >= version.Version)
                        group version.At by (name, version.Package) into lacking
                        let age = (noon.Date - lacking.Min().Date).Days + 0.5
                        select (lacking.Key.name, lacking.Key.Package, age, Late: age > (names.IndexOf(lacking.Key.name) < 4 ? 2 : 7)))
                            .Order().ToArray();
            var report =
                Read<ComplianceReport>((await fleet.Admin.Get($"/api/compliance?day={noon:yyyy-MM-dd}&from={first:yyyy-MM-dd}")).Is(200));
            Assert.Equal(open, report.Open.Select(one => (one.Name!, one.Package, one.Days, one.Overdue)).Order());
            Assert.Equal(
                (open.Where(one => one.Late).DistinctBy(one => one.name)
                    .Count(), done.Sum(work => work.Installed.Count), day + 1, done.Length),
                (report.Totals.Overdue, report.Totals.Closed, report.Totals.Installs, report.Installs.Count(one => one.Failure is null)));
            overdue += report.Totals.Overdue;
        }

        Assert.InRange(overdue, 1, 12 * (days - 2));
    }

    [Fact]
    public async Task A_report_names_approver_hold_and_what_was_not_checked_and_keeps_text_as_text()
    {
        await using var fleet = await Start(true, null, Looking);
        await fleet.AddCluster(1, Guest("=1+<b>"), Guest("off") with { Status = GuestStatus.Stopped });
        fleet.Publish("openssl");
        await fleet.Add("packages/exceptions", """{"agent_id":"off","package_names":["mc"],"reason":"@old;=2"}""");
        await fleet.Add("schedules", """{"name":"s","action":"patch-guests","when":"0 0 29 2 *","approval_hours":1}""");
        var run = (await fleet.RunNow("s", RunStatus.AwaitingApproval)).Run;
        await fleet.Add($"schedules/s/runs/{run.Id}/approve", "");
        await fleet.Run("s", run.Start);
        await fleet.Until(() => fleet.Admin.Get("/api/compliance/trend"), trend =>
            trend.Body.Contains("\"open\":0,\"security\":0,\"overdue\":0,\"unchecked\":2"), "a look");
        var day = fleet.Now;
        await fleet.KillAndRestart(offUntil: day.AddDays(364));

        var path = $"/api/compliance?day={day:yyyy-MM-dd}";
        var report = Read<ComplianceReport>((await fleet.Admin.Get(path)).Is(200));
        Assert.Equal(new(Compliant: 1, Overdue: 0, Unknown: 2, Open: 0, Security: 0, Closed: 1, Installs: 1), report.Totals);
        Assert.True(report.Installs is [{ RequestedBy: "admin", ApprovedBy: "admin", Packages: ["openssl (0 → 1)"] }]);
        Assert.Contains(report.Seal!.Split(':')[1], (await fleet.Admin.Get("/api/audit")).Body);
        var csv = (await fleet.Admin.Get($"{path}&format=csv")).Body;
        Assert.Matches("(?s)off,unknown,unknown,.*it does not run.*\"'=1\\+<b>\",compliant.*Held packages.*admin,\"'@old;'=2\"", csv);
        Assert.DoesNotMatch(",\"?[=+@-]", csv);
        Assert.Contains("&lt;b&gt;</td>", (await fleet.Admin.Get($"{path}&format=html")).Body);
        Assert.Equal(3, Read<ComplianceReport>(await fleet.Admin.Get($"/api/compliance?day={day.AddDays(9):yyyy-MM-dd}")).Totals.Unknown);
        (await fleet.Admin.Get("/api/compliance?day=2020-01-01")).IsProblem(409, "not-recorded");

        Assert.Single(fleet.Hosts).RollBack();
        await fleet.Batch("dry-run", "proxmox_type=='lxc'&&name!='off'");
        Assert.Equal(364, Assert.Single(Read<ComplianceReport>(await fleet.Admin.Get("/api/compliance")).Open).Days);
    }
}
