using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

/// <summary>The answers of clusters become one, and pending updates get their numbers.</summary>
public sealed class MergingTests
{
    private const string Cve = "CVE-2026-1000";

    private static readonly DateOnly Listed = new(2026, 11, 20);
    private static readonly CveText[] Known = [new(Cve, "A flaw.", ["openssl"])];
    private static readonly AdvisoryBook Book = new() { Feeds = [FeedOf(FeedName.Debian, 2), FeedOf(FeedName.Exploited, 1)] };
    private static readonly AcceptedRisk Risk = new("id", Cve, null, "Not reachable", Noon.AddDays(1), "boss", Noon);

    [Fact]
    public void Holes_are_grouped_by_their_update_across_clusters_and_exploited_ones_come_first()
    {
        var exploited = Open("CVE-2026-0001", "sudo") with { ExploitedSince = Listed };
        var accepted = Open("CVE-2026-0002", "vim") with { Accepted = Risk };
        ClusterHoles one = new([Group([Open(Cve, fix: "3.0.9-1")], 100, 101), Group([exploited], 100), Group([accepted], 100)], [], 2)
        {
            Unfixed = [new("Debian 12", "tar", ["CVE-2020-0001"], 2)],
        };
        ClusterHoles other = new([Group([Open(Cve, fix: "3.0.9-1"), Open("CVE-2026-1001", fix: "3.0.10-1")], 102)], [], 1)
        {
            Unfixed = [new("Debian 12", "tar", ["CVE-2020-0001", "CVE-2020-0002"], 1)],
        };

        var fleet = FindingMerging.Of(Book, [one, other], HeldFixes.None, Noon);

        Assert.Equal(
            [("sudo", "3.0.2-1", 1, 1), ("openssl", "3.0.10-1", 2, 3)],
            fleet.Fixes.Select(fix => (fix.Source, fix.Fixed!, fix.Holes.Count, fix.Machines.Count)));
        Assert.Equal(
            new FindingTotals(Exploited: 1, Fixable: 3, OldCode: 0, NoFix: 2, Accepted: 1, Machines: 3, PartlyCovered: 0), fleet.Totals);
        Assert.Equal((2, 3), (Assert.Single(fleet.Unfixed).Cves.Count, fleet.Unfixed[0].Machines));
        Assert.Equal(Noon.AddDays(-2), fleet.DataAt);
    }

    [Fact]
    public void A_large_answer_says_what_it_leaves_out()
    {
        int[] many = [.. Enumerable.Range(100, 10_000)];
        MachineName[] all = [.. many.Select(Guest)];
        var wide = Enumerable.Range(0, 6).Select(at => Group([Open(Cve, $"wide{at}")]) with { Machines = all });
        var narrow = Enumerable.Range(0, FindingMerging.MostFixes).Select(at => Group([Open(Cve, $"narrow{at}")], 100));
        UnknownMachine[] unknown = [.. all.Take(FindingMerging.MostUnknown + 3).Select(machine => new UnknownMachine(machine, "Why."))];

        var fleet = FindingMerging.Of(Book, [new([.. wide, .. narrow], unknown, all.Length)], HeldFixes.None, Noon);

        Assert.Equal((6, 3), (fleet.MoreFixes, fleet.MoreUnknown));
        Assert.Equal([(10_000, 0), (10, 9990), (1, 0)], fleet.Fixes.Skip(4).Take(3).Select(fix => (fix.Machines.Count, fix.MoreMachines)));
    }

    [Theory]
    [InlineData(0, "sudo openssl", 2)]
    [InlineData(2, "vim tar", 0)]
    [InlineData(4, "", 0)]
    public void Every_page_has_the_totals_and_unknown_machines_of_the_whole_list(int skip, string sources, int more)
    {
        var (page, total) = GetPage(new(skip, Take: 2, MaxMachines: 1), ClusterScope.All);

        Assert.Equal((sources, more, 4), (string.Join(' ', page.Fixes.Select(fix => fix.Source)), page.MoreFixes, total));
        Assert.Equal(new FindingTotals(1, 2, 1, 0, 0, 5, 0), page.Totals);
        Assert.Equal(new AffectedMachines(Exploited: 1, Fixable: 4, OldCode: 1), page.Affected);
        Assert.Single(page.Unknown);
    }

    [Fact]
    public void Filters_apply_before_updates_and_machines_are_left_out()
    {
        var first = new FixQuery(Skip: 0, Take: 1, MaxMachines: 1);

        var found = Assert.Single(Find(first with { Search = "CT102" }));

        Assert.Equal(("openssl", "ct100", 3, 1), (found.Source, Assert.Single(found.Machines).Name, found.MoreMachines, found.MoreHosts));
        Assert.Equal("tar", Assert.Single(Find(first with { State = FindingState.OldCode })).Source);
        Assert.Equal("sudo", Assert.Single(Find(first with { Take = 4, OnlyExploited = true })).Source);
        Assert.Equal("vim", Assert.Single(Find(first with { Package = "vim" })).Source);
        Assert.Empty(Find(first with { Package = "vi" }));

        static IReadOnlyList<FixView> Find(FixQuery query) => GetPage(query, ClusterScope.All).Page.Fixes;
    }

    [Fact]
    public void The_fixes_of_a_guest_are_counted_over_all_pages_for_a_user_who_may_update_it()
    {
        var first = new FixQuery(Skip: 0, Take: 1, MaxMachines: 1);

        Assert.Equal([new MachineFixes(Guest(101), 3, InKernel: false)], GetPage(first, ClusterScope.All).Page.GuestsWithMostFixes);
        Assert.Empty(GetPage(first, new(new HashSet<ClusterId>())).Page.GuestsWithMostFixes!);
    }

    [Fact]
    public void A_cached_sum_is_reused_only_while_its_machines_and_their_findings_are_the_same()
    {
        var cache = new FindingSumCache();
        var machines = Enumerable.Range(100, FindingSumCache.ChunkSize + 1).Select(vmid => (Guest(vmid), FindingMatcher.NotRead)).ToArray();
        var before = cache.Sum(machines);
        var stopped = MachineFindings.Unknown(new(DoubtKind.NotChecked, "Stopped."));

        machines[^1] = (machines[^1].Item1, stopped);
        var after = cache.Sum(machines);
        Assert.Same(before[0], after[0]);
        Assert.Equal("Stopped.", Assert.Single(after[1].Unknown).Reason);

        machines[^1] = (machines[^1].Item1 with { Name = "renamed" }, stopped);
        Assert.Equal("renamed", Assert.Single(cache.Sum(machines)[1].Unknown).Machine.Name);
        Assert.Equal(2, Assert.Single(cache.Sum(machines.Take(2))).Machines);
    }

    [Fact]
    public void A_hold_of_a_machine_a_group_or_a_rollback_makes_a_fix_held_there_alone()
    {
        ExceptionRecord[] own =
        [
            Hold(100, "libssl*"), Hold(101, "libssl3") with { Versions = new Dictionary<string, string> { ["libssl3"] = "3.0.2-1" } },
            Hold(102, "libssl3") with { ExpiresAt = Noon }, Hold(103, "vim"), Hold(103, "compose:*"),
            Hold(1, "openssl") with { Target = new(Cluster, null, Pve1), AgentId = OtherAgent.Value },
        ];
        var holds = new HeldFixes(own, new[] { "openssl" }.ToLookup(_ => Guest(104).AgentId), Noon);
        MachineName[] machines = [.. Enumerable.Range(100, 6).Select(Guest), new(Agent.Value, "pve1.example", Cluster, IsHost: true)];
        string[] expected = ["Fixable ct102 ct103 ct105", "Held ct100 ct101 ct104 pve1.example"];

        var fleet = FindingMerging.Of(Book, [new([Group([Open(Cve)]) with { Machines = machines }], [], 7)], holds, Noon);
        var report = CveMerging.Of(Cve, Book, Known, [new([new(FindingState.Fixable, [Open(Cve)], null, machines)], 0)], holds, Noon);
        var list = holds.Apply(new MachineHoleList(Guest(100), new(1, 0, 0, 0, 0, [Open(Cve)]), [Open(Cve), Open(Cve, "vim")]));

        Assert.Equal(expected, fleet.Fixes.Select(fix => Words(fix.State, fix.Machines)).Order());
        Assert.Equal(expected, report.Answers.Select(answer => Words(answer.State, answer.Machines)));
        Assert.Equal([("vim", FindingState.Fixable), ("openssl", FindingState.Held)], list.Holes.Select(hole => (hole.Source, hole.State)));
        Assert.Equal(FindingState.Held, list.Counts.Exploited[0].State);

        static string Words(FindingState state, IEnumerable<MachineName> some) =>
            $"{state} {string.Join(' ', some.Select(one => one.Name))}";
    }

    [Fact]
    public void Not_affected_needs_current_data_a_known_number_and_an_answer_for_each_machine()
    {
        CveAnswers clean = new([], 3);
        CveText[] onlyListed = [new(Cve, "Of another system.", []) { ExploitedSince = Listed }];

        Assert.Equal(CveVerdict.NotAffected, Verdict(Book, Known, clean));
        Assert.Equal(CveVerdict.Unknown, Verdict(new(), Known, clean));
        Assert.Equal(CveVerdict.Unknown, Verdict(new() { Download = true }, Known, clean));
        Assert.Equal(CveVerdict.Unknown, Verdict(Book with { Feeds = [FeedOf(FeedName.Debian, 8)] }, Known, clean));
        Assert.Equal(CveVerdict.Unknown, Verdict(Book, [], clean));
        Assert.Equal(CveVerdict.Unknown, Verdict(Book, onlyListed, clean));
        Assert.Equal(CveVerdict.Unknown, Verdict(Book, Known));
        Assert.Equal(CveVerdict.Unknown, Verdict(Book, Known, clean, new([new(FindingState.NotCovered, [], "Arch.", [Guest(100)])], 0)));
        Assert.Null(CveMerging.Query(Cve, onlyListed).Sources);
        Assert.Equal(["openssl", "edk2"], CveMerging.Query(Cve, [.. Known, .. onlyListed, new(Cve, null, ["openssl", "edk2"])]).Sources);
    }

    [Fact]
    public void A_machine_is_affected_also_by_an_accepted_hole_and_with_old_data()
    {
        CveAnswers accepted =
            new([new(FindingState.NoFix, [Open(Cve) with { State = FindingState.NoFix, Accepted = Risk }], null, [Guest(100)])], 0);

        var report = CveMerging.Of(Cve, Book with { Feeds = [FeedOf(FeedName.Debian, 8)] }, [], [accepted], HeldFixes.None, Noon);

        Assert.Equal((CveVerdict.Affected, true, Risk), (report.Verdict, report.IsKnown, report.Answers[0].Holes[0].Accepted));
        Assert.Contains("'debian' are from 2026-11-15", report.WhyUnknown);
    }

    [Fact]
    public void A_metric_is_zero_only_when_that_is_known()
    {
        ClusterHoles open = new([Group([Open(Cve)], 100)], [], 1);
        ClusterHoles blind = new([], [new(Guest(100), "Why.")], 1);

        Assert.Equal([0, 1, 0, 0], FindingMerging.Known(Book, [open], Noon).Values);
        Assert.Equal(["fixable"], FindingMerging.Known(Book, [open], Noon.AddDays(7)).Keys);
        Assert.DoesNotContain("exploited", FindingMerging.Known(Book with { Feeds = [Book.Feeds[0]] }, [open], Noon).Keys);
        Assert.Empty(FindingMerging.Known(Book, [blind], Noon));
    }

    [Theory]
    [InlineData("3.0.1-1", "3.0.2-1", "3.0.1-1", "3.0.2-1", true)]
    [InlineData("3.0.1-1", "3.0.3-1", "3.0.1-1", "3.0.2-1", false)]
    [InlineData("5.2-2", "5.2-2+deb12u1", "5.2-2+b7", "5.2-2+deb12u1+b1", true)]
    [InlineData("5.2-2", "5.2-2+deb12u1", "5.2-2+b7", "5.2-2+b8", false)]
    [InlineData("2.38-5", "2.38-5+deb12u2", "1:2.38-5", "1:2.38-5+deb12u1", false)] // an epoch of its own
    [InlineData("2.38-5", "2.38-5+deb12u2", "1:2.38-5", "1:2.38-5+deb12u2", true)]
    [InlineData("1:9.2-2", "1:9.2-3", "9.2-2", "9.2-3", true)]
    [InlineData("2.03.16-2", "2.03.16-2+deb12u1", "2:1.02.185-2", "2:1.02.185-2+deb12u1", true)] // a version of its own
    [InlineData("2.03.16-2", "2.03.17-1", "2:1.02.185-2", "2:1.02.185-3", false)]
    [InlineData("2.03.16-2", "2.03.17-1", "2:1.02.185-2", "2:1.02.186-1", false)] // not known
    public void An_update_closes_a_hole_when_its_source_version_reaches_the_fix(
        string source, string fix, string installed, string available, bool closes) =>
        Assert.Equal(
            closes, UpdateFindings.Closes(Open(Cve, fix: fix) with { Installed = source }, PlatformFamily.Debian, installed, available));

    [Theory]
    [InlineData(PlatformFamily.Debian, "5.15.0-101.111", "5.15.0.100.97", false)]
    [InlineData(PlatformFamily.Debian, "5.15.0-101.111", "5.15.0.101.98", true)]
    [InlineData(PlatformFamily.Debian, "6.8.12-22", "6.8.12-9", false)]
    [InlineData(PlatformFamily.Debian, "6.1.140-1", "6.1.147-1", true)]
    [InlineData(PlatformFamily.Rhel, "1:5.14.0-28.el9", "5.14.0-28.el9", true)]
    [InlineData(PlatformFamily.Rhel, "5.14.0-28.el9", "1:5.14.0-27.el9", false)]
    public void So_does_that_of_a_kernel(PlatformFamily family, string fix, string available, bool closes) =>
        Assert.Equal(closes, UpdateFindings.Closes(Open(Cve, fix: fix) with { InKernel = true }, family, null, available));

    [Fact]
    public void A_package_gets_no_number_from_another_release_whose_fix_has_a_lower_version()
    {
        var old = Open("CVE-2026-0500", fix: "1.1.2-1") with { Installed = "1.1.1-1", Severity = "low" };
        var worst = Open("CVE-2026-1001") with { Severity = "critical" };
        FindingGroup[] groups =
            [Group([Open(Cve) with { ExploitedSince = Listed }, worst], 100), Group([old], 101) with { Release = "Debian 11" }];
        PendingPackage[] page =
            [new("libssl3", "3.0.2-1", true, 1, Noon), new("libssl3", "1.1.2-1", true, 1, Noon), new("mc", "4", false, 1, Noon)];
        PendingUpdate[] updates = [Update(100, "3.0.1-1", "3.0.2-1"), Update(101, "1.1.1-1", "1.1.2-1")];

        Assert.Equal(updates.Select(update => update.AgentId), UpdateFindings.Samples(page, groups, only: null));
        var joined = UpdateFindings.Join(page, updates, groups, knowsExploited: false);

        Assert.Equal([Cve, "CVE-2026-1001"], joined[0].Cves);
        Assert.Equal(["CVE-2026-0500"], joined[1].Cves);
        Assert.Equal([("critical", true), ("low", null), (null, null)], joined.Select(package => (package.Severity, package.Exploited)));
        Assert.Null(joined[2].Cves);

        static PendingUpdate Update(int vmid, string installed, string available) =>
            new(Guest(vmid).AgentId, "ct", Cluster, "libssl3", installed, available, true, null, null, Noon, Noon);
    }

    private static (FleetFindings Page, int Total) GetPage(FixQuery query, ClusterScope updatable)
    {
        FindingGroup[] groups =
        [
            Group([Open(Cve, "tar") with { State = FindingState.OldCode }], 101),
            Group([Open(Cve, "vim")], 101),
            Group([Open(Cve)], 102, 101, 100),
            Group([Open(Cve)]) with { Machines = [new(Agent.Value, "pve1", Cluster, IsHost: true)] },
            Group([Open("CVE-2026-0001", "sudo") with { ExploitedSince = Listed }], 101),
        ];
        return FindingMerging.GetPage(Book, [new(groups, [new(Guest(103), "Why.")], 5)], HeldFixes.None, query, updatable, Noon);
    }

    private static string Verdict(AdvisoryBook book, CveText[] texts, params CveAnswers[] clusters) =>
        CveMerging.Of(Cve, book, texts, clusters, HeldFixes.None, Noon).Verdict;

    private static Feed FeedOf(string name, int days) => new(name, name, Noon.AddDays(-days), [], 1);

    private static MachineName Guest(int vmid) => new($"{Cluster}-lxc-{vmid}", $"ct{vmid}", Cluster, IsHost: false);

    private static Finding Open(string cve, string source = "openssl", string fix = "3.0.2-1") =>
        new(cve, source, source is "openssl" ? ["libssl3", "openssl"] : [source], "3.0.1-1", fix, FindingState.Fixable) { Severity = "high" };

    private static FindingGroup Group(Finding[] holes, params int[] guests) =>
        new("Debian 12", PlatformFamily.Debian, holes, [.. guests.Select(Guest)]);

    private static ExceptionRecord Hold(int vmid, string name) => new()
    {
        Id = ExceptionId.Parse(Id(vmid).Value),
        Target = new(Cluster, new Vmid(Math.Max(100, vmid)), null),
        AgentId = Guest(vmid).AgentId,
        PackageNames = [name],
        CreatedBy = "boss",
        CreatedAt = Noon,
    };
}
