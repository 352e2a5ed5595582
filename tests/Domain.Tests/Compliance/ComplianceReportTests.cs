using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Compliance;

public sealed class ComplianceReportTests
{
    private static readonly RosterMachine Web = new("web-id", "web", [], SecurityDays: 7, OtherDays: 45, Unchecked: null);

    [Theory]
    [InlineData(true, 7, "compliant")]
    [InlineData(true, 7.5, "overdue")]
    [InlineData(false, 7.5, "compliant")]
    [InlineData(false, 45.5, "overdue")]
    public void An_update_is_overdue_after_the_days_of_its_kind(bool isSecurity, double days, string status)
    {
        var report = Report(Web, Open(days) with { Security = isSecurity });
        Assert.Equal(status, Assert.Single(report.Machines).Status);
        Assert.Equal(days, Assert.Single(report.Open).Days);
    }

    [Theory]
    [InlineData(7, "compliant")]
    [InlineData(7.5, "unknown")]
    [InlineData(45.5, "overdue")]
    public void An_update_that_may_be_for_security_is_unknown_between_the_two_limits(double days, string status) =>
        Assert.Equal(status, Assert.Single(Report(Web, Open(days) with { Security = false, SecurityUnknown = true }).Machines).Status);

    [Fact]
    public void A_machine_that_was_not_checked_is_unknown_unless_it_is_known_to_be_overdue()
    {
        var silent = Web with { Unchecked = "its agent does not report" };
        Assert.Equal("unknown", Assert.Single(Report(silent).Machines).Status);
        Assert.Equal("overdue", Assert.Single(Report(silent, Open(days: 8)).Machines).Status);
    }

    [Fact]
    public void A_held_update_of_which_only_the_name_is_known_makes_its_machine_unknown() =>
        Assert.Equal("unknown", Assert.Single(Report(Web, Open(days: 1) with { Available = null }).Machines).Status);

    [Fact]
    public void Each_machine_that_is_not_compliant_says_why()
    {
        Assert.Null(ReasonOf(Web, Open(days: 7)));
        Assert.Equal("1 security update pending for up to 8 days, 7 allowed: openssl.", ReasonOf(Web, Open(days: 8)));
        Assert.Equal("Its updates are not known: it does not run.", ReasonOf(Web with { Unchecked = Roster.NotRunning }));
        Assert.Equal(
            "Version and age of these held updates are not known: openssl.", ReasonOf(Web, Open(days: 1) with { Available = null }));
        Assert.Contains("does not mark security updates", ReasonOf(Web, Open(days: 8) with { Security = false, SecurityUnknown = true }));
        Assert.Contains("needed a restart for more than 7 days", ReasonOf(Web with { NotRestartedSince = Some.Noon.AddDays(-8) }));

        static string? ReasonOf(RosterMachine machine, params Exposure[] open) => Assert.Single(Report(machine, open).Machines).Reason;
    }

    [Fact]
    public void What_was_installed_after_the_reports_day_is_open_in_it()
    {
        var before = Open(days: 9) with { Until = Some.Noon.AddDays(-1), Operation = "first" };
        var after = Open(days: 2) with { Package = "nginx", Until = Some.Noon.AddDays(1), Operation = "second" };
        var report = Report(Web, before, after);
        Assert.True(report.Closed is [{ Package: "openssl", Days: 8, Overdue: true, Operation: "first" }]);
        Assert.True(report.Open is [{ Package: "nginx", Days: 2, Overdue: false, Until: null, Operation: null }]);
        Assert.Equal(new(Compliant: 1, Overdue: 0, Unknown: 0, Open: 1, Security: 1, Closed: 1, Installs: 0), report.Totals);
    }

    [Fact]
    public void Updates_of_a_machine_that_has_left_are_not_open() =>
        Assert.Empty(Report(Web, Open(days: 30) with { Machine = "gone" }).Open);

    [Fact]
    public void The_sums_alone_are_those_of_the_whole_report()
    {
        var random = new Random(1);
        var machines = Enumerable.Range(0, 200)
            .Select(number => Web with { Id = $"m{number}", NotRestartedSince = number % 5 is 0 ? Some.Noon.AddDays(-3) : null });
        Roster[] rosters = [new(ClusterId.Parse("c0123456789abcdef"), [.. machines], [], [], [])];
        Exposure[] exposures = [.. Enumerable.Range(0, 800).Select(_ => Any())];
        var query = new ComplianceQuery(Some.Noon.AddDays(-30), Some.Noon, null, null, Take: 0);
        var sums = new ComplianceSums(query, rosters);

        Array.ForEach(exposures, exposure => sums.Add(exposure, count: 2));

        var whole = ComplianceReport.Of(query, rosters, [.. exposures, .. exposures], [], seal: null).Totals;
        Assert.True(whole is { Compliant: > 0, Overdue: > 0, Unknown: > 0, Closed: > 0 });
        Assert.Equal(whole with { Installs = 7 }, sums.ToReport(installs: 7, seal: null, records: null).Totals);

        Exposure Any() => Open(days: random.Next(5, 10)) with
        {
            Machine = $"m{random.Next(210)}",
            Security = random.Next(3) is 0,
            SecurityUnknown = random.Next(5) is 0,
            Available = random.Next(10) is 0 ? null : "2",
            Until = random.Next(2) is 0 ? null : Some.Noon.AddDays(random.Next(-4, 2)),
        };
    }

    private static Exposure Open(double days) => new(Web.Id, "openssl", Security: true, Some.Noon.AddDays(-days)) { Available = "3.5.4" };

    private static ComplianceReport Report(RosterMachine machine, params Exposure[] exposures)
    {
        var roster = new Roster(ClusterId.Parse("c0123456789abcdef"), [machine], [], [], []);
        return ComplianceReport.Of(new(Some.Noon.AddDays(-30), Some.Noon, null, null, Take: 100), [roster], exposures, [], seal: null);
    }
}
