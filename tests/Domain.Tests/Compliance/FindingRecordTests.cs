using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Compliance;

/// <summary>From the holes of a machine to its records, its alerts, its status and the digest.</summary>
public sealed class FindingRecordTests
{
    private const string Old = "The data is old.";

    private static readonly ClusterId Cluster = ClusterId.Parse("c0123456789abcdef");
    private static readonly Facet Fine = new(FacetState.Fine, "fine", "fine");
    private static readonly Finding Plain = new("CVE-2026-1000", "openssl", ["libssl3"], "3.0.1-1", "3.0.9-1", FindingState.Fixable);
    private static readonly Finding Exploited = Plain with { ExploitedSince = new(2020, 1, 1) };
    private static readonly RosterMachine Web = new("web-id", "web", [], 7, 45, null) { ExploitedDays = 3, Facets = new(Fine, Fine, Fine) };
    private static readonly RosterMachine Urgent = With(new(FacetState.Urgent, FacetCode.Exploited, "1 known to be exploited"));

    private FindingRecord[] records = [];

    [Fact]
    public void Only_holes_with_a_fix_and_exploited_ones_have_a_record_and_a_repeat_changes_nothing()
    {
        var noFix = Plain with { Cve = "CVE-2026-2000", Fixed = null, State = FindingState.NoFix };
        Finding[] holes = [Plain, noFix, Accepted(noFix with { Cve = "CVE-2026-2001" }, 9), Exploited with { Cve = "CVE-2026-3000" }];
        Assert.Equal(["CVE-2026-1000", "CVE-2026-3000"], See(0, holes).Select(record => record.Cve));
        Assert.Empty(See(1, holes));
    }

    [Fact]
    public void Unknown_closes_nothing_and_does_not_forget_that_a_hole_is_exploited()
    {
        See(0, [Exploited]);
        Assert.Empty(See(1, [], Old));
        Assert.Empty(See(2, [Plain], Old));
        Assert.True(See(4, []) is [{ EndedBy: FindingRecord.Closed }]);
        Assert.True(Report(5).Vulnerabilities!.Closed is [{ Days: 4, DaysCounted: 4, Overdue: true }]);
        Assert.Equal("compliant", Report(5).Machines[0].Status);
    }

    [Theory]
    [InlineData("3.0.1-1", FindingRecord.Closed, 10)]
    [InlineData("3.0.2-1", FindingRecord.Closed, 0)]
    [InlineData("3.0.1-1", FindingRecord.MachineRemoved, 0)]
    public void A_rollback_reopens_and_another_version_or_machine_begins_again(string installed, string endedBy, double days)
    {
        See(0, [Plain]);
        records = [See(1, [])[0] with { EndedBy = endedBy }];
        See(10, [Plain with { Installed = installed }]);
        Assert.Equal(days, Assert.Single(Report(10).Vulnerabilities!.Open).Days);
    }

    [Fact]
    public void The_days_count_while_it_is_exploited_with_a_fix_and_not_accepted_and_each_day_keeps_its_state()
    {
        See(0, [Exploited with { Fixed = null, State = FindingState.NoFix }]);
        See(10, [Exploited]);
        See(11, [Exploited], held: ["libssl*"]);
        See(12, [Accepted(Exploited, untilDay: 30)]);
        See(20, [Exploited with { State = FindingState.OldCode }]);

        Assert.True(On(9) is { State: FindingState.NoFix, Days: 9, DaysCounted: null, Acceptance: null });
        Assert.True(On(11.5) is { State: FindingState.Held, DaysCounted: 1.5 });
        Assert.True(On(19) is { IsAccepted: true, DaysCounted: 2, Acceptance: { By: "anna", Reason: "Not reachable" } });
        Assert.True(On(21) is { IsAccepted: false, DaysCounted: 3, Overdue: false });
        Assert.Equal(Day(20), On(21).Acceptance!.Until);
        Assert.Equal("compliant", Report(21, Urgent).Machines[0].Status);
        var late = Report(21.5, Urgent).Machines[0];
        Assert.Equal(
            ("overdue", "1 exploited vulnerability open for up to 3.5 days, 3 allowed: CVE-2026-1000 in openssl. "
                + "The fix is installed, but outdated libraries are in use."),
            (late.Status, late.Reason));
        Assert.Equal(1, TrendDay.Of(new Dictionary<string, RosterMachine> { [Web.Id] = Web }, [], Day(21.5), records).Overdue);

        ReportedVulnerability On(double day) => Assert.Single(Report(day).Vulnerabilities!.Open);
    }

    [Fact]
    public void An_overdue_hole_is_not_overdue_while_it_is_accepted_and_counts_on_from_the_end_without_a_look()
    {
        See(0, [Exploited]);
        See(5, [Accepted(Exploited, untilDay: 8)]);
        Assert.Equal(("compliant", "overdue"), (Report(7).Machines[0].Status, Report(9).Machines[0].Status));
        Assert.Equal(6, Report(9).Vulnerabilities!.Open[0].DaysCounted);
    }

    [Fact]
    public void A_hole_that_flaps_keeps_few_phases_and_all_its_days()
    {
        for (var day = 0; day < 100; day++)
        {
            See(day, [Exploited with { State = day % 2 is 0 ? FindingState.Fixable : FindingState.Held }]);
        }

        Assert.Equal(FindingRecords.MostPhases, Assert.Single(records).Phases.Count);
        Assert.True(Report(100).Vulnerabilities!.Open is [{ Days: 100, DaysCounted: 100 }]);
    }

    [Fact]
    public void A_clock_that_is_set_back_ends_no_record_before_its_beginning()
    {
        See(5, [Plain]);
        Assert.Equal(Day(5), See(1, [])[0].Until);
    }

    [Fact]
    public void Only_machines_with_another_mark_are_asked_for_in_bounded_portions_and_exploited_ones_first()
    {
        var counts = new FindingCounts(Fixable: 50, 0, NoFix: 900, 0, 0, []) { Mark = "a" };
        var many = Enumerable.Range(0, 100).Select(number => Watched($"{number}", counts)).ToArray();
        WatchedFindings[] others =
        [
            Watched("unread", new(0, 0, 0, 0, 0, []) { WhyUnknown = Old }), Watched("off", null), Watched("same", counts),
            Watched("held", counts) with { Held = ["*"] }, Watched("kernel", counts with { Fixable = 3000, Exploited = [Exploited] }),
        ];
        var written = new Dictionary<string, string> { ["unread"] = "a", ["off"] = "a", ["same"] = "a", ["held"] = "a" };

        var portions = FindingRecords.Portions([.. many, .. others], written).ToArray();

        Assert.Equal([1, 40, 40, 21], portions.Select(portion => portion.Count));
        Assert.Equal(("kernel", "held"), (portions[0][0].Machine.Id, portions[^1][^1].Machine.Id));
    }

    [Fact]
    public void Old_data_and_a_system_without_a_feed_are_not_checked_and_off_is_a_remark()
    {
        var oldData = With(new(FacetState.Unknown, FacetCode.NoData, "too old", Old));
        var arch = With(new(FacetState.Unknown, FacetCode.NotCovered, "not covered", "Arch has no feed."));
        Assert.True(Report(0, oldData).Machines is [{ Status: "unknown", Reason: Old }]);
        Assert.True(Report(0, arch).Machines is [{ Status: "unknown", Reason: "Arch has no feed." }]);
        var off = Report(0, Web with { ExploitedDays = null });
        Assert.True(off is { Vulnerabilities: null, Machines: [{ Status: "compliant" }] });
        Assert.StartsWith("Vulnerabilities are not checked: advisories are off.", off.Machines[0].Remark);
        Assert.Contains("not recorded yet", Report(0, Urgent).Machines[0].Reason);

        See(0, [Exploited]);
        Assert.True(Report(1, Urgent with { VulnerabilitiesUnknown = Old }).Machines is [{ Status: "unknown", Reason: Old }]);

        var roster = new Roster(Cluster, [Web with { ExploitedDays = null }], [], [], []);
        Assert.Same(roster, roster.WithExploitedDays(_ => 3));

        var machines = new[] { Urgent, oldData with { Name = "db" }, arch with { Name = "arch" } }.ToDictionary(machine => machine.Name);
        Assert.Contains(
            "known to be exploited are open on web.\nVulnerabilities are not checked on db.\nNo advisories cover the system on arch.",
            Digest.Of("1", machines, [], [], [], [], Some.Noon).Text());
    }

    [Fact]
    public void Software_without_updates_is_in_the_report_and_the_digest()
    {
        var host = Web with { Unmaintained = "It runs the kernel 6.8.12-13-pve, which gets no more updates." };

        var digest = Digest.Of("1", new[] { host }.ToDictionary(machine => machine.Name), [], [], [], [], Some.Noon);

        var reported = Assert.Single(Report(0, host).Machines);
        Assert.NotEqual("compliant", reported.Status);
        Assert.Contains(host.Unmaintained, reported.Reason);
        Assert.Contains("Software that gets no more updates runs on web.", digest.Text());
    }

    [Fact]
    public void Twenty_numbers_on_many_machines_are_one_finding_that_names_the_version_that_closes_all()
    {
        Finding[] kernel =
        [
            .. Enumerable.Range(1, 20).Select(number =>
                Exploited with { Cve = $"CVE-2026-{1000 + number}", Source = "linux", Fixed = $"6.1.{number}-1", InKernel = true }),
        ];
        var machines = Enumerable.Range(0, 30).Select(number => Watched($"{number}", CountsOf(kernel)));

        var found = Assert.Single(ExploitedAlerts.Find(machines, [], [], Some.Noon));

        Assert.Equal(
            "CVE-2026-1020, CVE-2026-1019, CVE-2026-1018 and 17 more in linux are known to be exploited. "
            + "Install version 6.1.20-1, then reboot the system",
            found.Text);
        Assert.Equal((30, 600), (found.Machines.Count, found.Count));
    }

    [Theory]
    [InlineData(FindingState.Fixable, "*", "Release the hold and install version 3.0.9-1")]
    [InlineData(FindingState.OldCode, "*", "The fix is installed. Restart the services")]
    [InlineData(FindingState.LeftOver, "*", "It is from an earlier release and gets no updates. Remove or replace it")]
    [InlineData(FindingState.NoFix, "mc", null)]
    public void A_finding_says_what_closes_it(FindingState state, string held, string? cure)
    {
        var watched = Watched(Web.Id, CountsOf([Exploited with { State = state }])) with { Held = [held] };
        Assert.Equal(cure, ExploitedAlerts.Find([watched], [], [], Some.Noon).SingleOrDefault()?.Text.Split("exploited. ")[1]);
    }

    [Fact]
    public void A_finding_says_what_to_do_on_each_machine_where_they_differ()
    {
        WatchedFindings[] machines =
        [
            Named("db", FindingState.OldCode), Named("shop", FindingState.Fixable) with { Held = ["*"] },
            Named("web", FindingState.Fixable), Named("wiki", FindingState.Fixable),
        ];
        Assert.Equal(
            "Install version 3.0.9-1 on web, wiki. Release the hold and install version 3.0.9-1 on shop. "
            + "The fix is installed. Restart the services on db. It is open",
            Assert.Single(ExploitedAlerts.Find(machines, [], [], Some.Noon)).Text.Split("exploited. ")[1]);

        static WatchedFindings Named(string name, FindingState state) =>
            new(Web with { Id = name, Name = name }, CountsOf([Exploited with { State = state }]), PlatformFamily.Debian, []);
    }

    [Fact]
    public void A_finding_lasts_while_its_machine_is_unknown_unless_the_risk_is_accepted_and_no_other_machine_keeps_it()
    {
        See(0, [Exploited]);
        var risk = Accepted(Exploited, untilDay: 2).Accepted!;
        Assert.Single(ExploitedAlerts.Find([Watched(Web.Id, null)], records, [], Day(1)));
        Assert.Single(ExploitedAlerts.Find([Watched(Web.Id, CountsOf([], Old))], records, [risk with { AgentId = "db" }], Day(1)));
        Assert.Empty(ExploitedAlerts.Find([Watched(Web.Id, null)], records, [risk], Day(1)));
        Assert.Single(ExploitedAlerts.Find([Watched(Web.Id, null)], records, [risk], Day(3)));
        Assert.Empty(ExploitedAlerts.Find([Watched(Web.Id, CountsOf([])), Watched("stopped", null)], records, [], Day(1)));
    }

    [Theory]
    [InlineData("CVE-1", 0)]
    [InlineData("CVE-2", 1)]
    public void Another_number_is_news_also_in_the_place_of_one_and_the_same_is_not_stored_again(string cve, int changes)
    {
        var known = new Alert(AlertKind.Exploited, AlertLevel.Error, "key", "text", "/")
        {
            Count = 1,
            Cves = ["CVE-1"],
            Announced = AlertLevel.Error,
        };
        var look = new AlertFindings([known with { Cves = [cve] }], _ => false);
        var next = AlertMachine.Step([known], new Dictionary<string, DateTimeOffset>(), look, [], Some.Noon, () => "1");
        Assert.Equal((changes, changes), (next.News.Count, next.Changed.Count));
    }

    private static DateTimeOffset Day(double day) => Some.Noon.AddDays(day);

    private static RosterMachine With(Facet facet) => Web with { Facets = Web.Facets! with { Vulnerabilities = facet } };

    private static Finding Accepted(Finding hole, int untilDay) =>
        hole with { Accepted = new("1", hole.Cve, null, "Not reachable", Day(untilDay), "anna", Some.Noon) };

    private static FindingCounts CountsOf(Finding[] holes, string? whyUnknown = null) =>
        new(holes.Length, 0, 0, 0, 0, [.. holes.Where(hole => hole is { ExploitedSince: not null, Accepted: null })])
        {
            WhyUnknown = whyUnknown,
        };

    private static WatchedFindings Watched(string id, FindingCounts? counts) =>
        new(Web with { Id = id }, counts, PlatformFamily.Debian, []);

    private IReadOnlyList<FindingRecord> See(double day, Finding[] holes, string? whyUnknown = null, string[]? held = null)
    {
        var counts = CountsOf(holes, whyUnknown);
        var list = new MachineHoleList(new(Web.Id, Web.Name, Cluster, IsHost: false), counts, holes);
        var changes = FindingRecords.Changes(Watched(Web.Id, counts) with { Held = held ?? [] }, list, records, Day(day));
        records = [.. changes.UnionBy(records, record => (record.Cve, record.Since))];
        return changes;
    }

    private ComplianceReport Report(double day, RosterMachine? machine = null)
    {
        var open = records.Count(record => !(record.Until <= Day(day)));
        var roster = new Roster(Cluster, [machine ?? Web], [], [], []);
        var page = new FindingRecordPage(records, open, records.Length - open);
        return ComplianceReport.Of(new(Day(-1), Day(day), null, null, 100), [roster], [], [], null, page);
    }
}
