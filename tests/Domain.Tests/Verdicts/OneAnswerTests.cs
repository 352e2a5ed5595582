using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Verdicts;

/// <summary>From what an agent and a check say to the row, the sums, compliance, alerts and the digest.</summary>
public sealed class OneAnswerTests
{
    private static readonly OldCode NoOldCode = new([], []);
    private static readonly GuestSeen Web = Container() with { OldCode = NoOldCode, StartedAt = Noon.AddDays(-30) };
    private static readonly GuestSeen WithOldCode = Web with { OldCode = new(["web"], []) { StartedAt = Noon.AddDays(-20) } };
    private static readonly PatchState Checked = new(Id(1), Noon, Pending: 0, RebootRequired: false, Failure: null);

    private static readonly HostSeen Host = new()
    {
        Os = Web.Os,
        PendingUpdates = 0,
        PackageListsAt = Noon,
        RebootRequired = false,
        RunningTasks = [],
        OldCode = NoOldCode,
    };

    [Fact]
    public void A_fleet_without_findings_is_fine_everywhere()
    {
        var view = With(Web, Checked);
        Assert.All(AgentRow.Of(view), row => Assert.Equal(("fine", "up-to-date"), (row.Verdict, row.UpdateStatus)));
        Assert.Equal(new VerdictCounts(2, 0, 0, 0), FleetSummary.Of([view.Overview]).Verdicts);
        Assert.Equal(["compliant", "compliant"], Report(view).Machines.Select(judged => judged.Status));
        Assert.Empty(AlertsOf(view));
    }

    [Fact]
    public void Wherever_a_machine_is_fine_or_compliant_it_is_said_that_advisories_are_off()
    {
        const string OnMachine = "Vulnerabilities are not checked: advisories are off.";
        const string InFleet = "Vulnerabilities are not checked on 2 machines: advisories are off.";
        var view = With(Web, Checked with { SourcesSeen = [] });

        Assert.All(AgentRow.Of(view), row => Assert.True(row is { Verdict: "fine", NotLookedAt: [OnMachine] }));
        Assert.Equal([InFleet], FleetSummary.Of([view.Overview]).NotLookedAt);
        Assert.All(Report(view).Machines, judged => Assert.Equal(("compliant", OnMachine), (judged.Status, judged.Remark)));
        Assert.Equal([InFleet], Report(view).NotLookedAt);
        Assert.Contains(InFleet, Digest.Of("1", MachinesOf(view), [], [], [], [], Noon).Lines);
    }

    [Fact]
    public void All_that_is_left_out_on_purpose_is_said_and_nothing_else()
    {
        var view = With(Web, Checked);
        var guest = view.Nodes[0].Guests![0];
        var fine = new Facet(FacetState.Fine, FacetCode.AllFixed, "fine");
        var whole = new MachineStatus(guest.MachineStatus!.Facets with { Vulnerabilities = fine, Applications = fine });
        (MachineStatus Status, string? Words)[] cases =
        [
            (whole, null),
            (new(whole.Facets with { Applications = ApplicationVerdict.NotLookedFor }), "Images and applications are not checked"),
            (whole with { ApplicationsRemark = "Pinned." }, "Some images or applications are not compared"),
            (whole with { Holes = new(0, 0, 0, 0, NotCovered: 4, []) }, "Some packages are not checked for vulnerabilities"),
        ];

        foreach (var (status, words) in cases)
        {
            var changed = view with { Nodes = [view.Nodes[0] with { Guests = [guest with { MachineStatus = status }] }] };
            var said = RowOf(changed).NotLookedAt!.SingleOrDefault();
            Assert.Equal(words, said?.Split(':')[0]);
            Assert.Equal(said, Report(changed).Machines.Single(judged => judged.Machine.Id == guest.Id).Remark);
        }
    }

    [Fact]
    public void What_an_older_silo_does_not_say_is_not_taken_for_nothing()
    {
        var overview = With(Web, Checked).Overview;
        var older = overview with { Tally = overview.Tally! with { Omissions = null } };

        Assert.Contains("older release", Assert.Single(FleetSummary.Of([older, overview]).NotLookedAt));
        Assert.Contains("older release", Assert.Single(FleetSummary.Of([overview, older]).NotLookedAt));
        Assert.Equal(2, (RowOf(With(Web, Checked)) with { NotLookedAt = null }).NotLookedAt!.Count);
    }

    [Fact]
    public void A_machine_with_any_facet_that_is_not_checked_is_never_compliant()
    {
        var roster = RosterOf(With(Web, Checked));
        var fine = roster.Machines[0].Facets!;
        var codes = typeof(FacetCode).GetFields().Select(code => (string)code.GetRawConstantValue()!);
        var facets = typeof(Facets).GetProperties().Where(property => property.PropertyType == typeof(Facet)).ToArray();
        Assert.Equal(fine.All.Count, facets.Length);

        foreach (var (facet, code) in facets.SelectMany(_ => codes, (facet, code) => (facet, code)))
        {
            var unknown = fine with { };
            facet.SetValue(unknown, new Facet(FacetState.Unknown, code, "not checked"));
            Assert.True(Judged(unknown) is { Status: not "compliant", Reason: not null }, $"{facet.Name}: {code}");
        }

        var none = new Facet(FacetState.NotApplicable, FacetCode.NotCovered, "not checked");
        Assert.Equal("unknown", Judged(new(none, none, none)).Status);
        Assert.Equal("compliant", Judged(fine).Status);

        MachineCompliance Judged(Facets given) =>
            Report(roster with { Machines = [roster.Machines[0] with { Facets = given }] }).Machines[0];
    }

    [Fact]
    public void The_summary_counts_as_not_checked_each_row_with_that_verdict()
    {
        ClusterView[] views = [With(Web, Checked), With(Web, null), With(Machine(100), null), With(Web with { Entrypoint = "/app" }, null)];
        var summary = FleetSummary.Of([.. views.Select(view => view.Overview)]);

        Assert.Equal(3, views.SelectMany(AgentRow.Of).Count(row => row.Verdict is "unknown"));
        Assert.True(summary is { NotChecked: 3, Verdicts.Unknown: 1 });
        Assert.Null((summary with { Tally = null }).NotChecked);
    }

    [Fact]
    public void The_tally_counts_each_row_that_has_a_verdict()
    {
        GuestSeen[] guests =
        [
            Web, Web with { Template = true }, Web with { Type = GuestType.Qemu }, Web with { Entrypoint = "/bin/app" },
            Web with { NoSnapshot = "rootfs is on a storage of type dir" },
        ];
        var views = guests.Select(guest => With(guest, Checked)).ToArray();
        var tally = FleetSummary.Of([.. views.Select(view => view.Overview)]).Tally!;
        Assert.Equal(views.SelectMany(AgentRow.Of).Count(row => row.Verdict is not null), tally.All);
        Assert.True(tally is { Hosts: 5, Containers: 3, Vms: 1, Others: 0, NotCovered: 2, WithoutSnapshot: 1 }, $"{tally}");
        Assert.Equal(new VerdictCounts(7, 0, 0, 0), tally.Packages);
        Assert.Equal(new VerdictCounts(0, 0, 0, 2), tally.Applications); // no check has looked for them
        Assert.Null(FleetSummary.Of([views[0].Overview, views[1].Overview with { Tally = null }]).Tally);
    }

    [Fact]
    public void A_release_that_has_ended_is_not_up_to_date_and_not_compliant_unless_its_support_is_paid()
    {
        var focal = Web with { Os = new("ubuntu", ["debian"], "20.04", "Ubuntu 20.04.6 LTS") };
        var view = With(focal, Checked);
        Assert.True(RowOf(view) is { Verdict: "urgent", UpdateStatus: "unknown", Release: "Ubuntu 20.04", SupportedUntil.Year: 2025 });
        Assert.True(RowOf(view) is { PendingUpdates: null, SecurityUpdates: null });
        Assert.True(view.Overview.Patches is { UpToDate: 1, Unknown: 1 });
        Assert.True(Report(view).Machines[0] is { Status: "overdue", Machine: { Name: "web-01", Unchecked: null } });
        Assert.Equal(1, TrendDay.Of(MachinesOf(view), [], Noon).Overdue);
        Assert.Equal("lab: Ubuntu 20.04 ended on 2025-05-31, on web-01", Assert.Single(AlertsOf(view)).Text);
        var digest = Digest.Of("1", MachinesOf(view), [], [], [], [], Noon);
        Assert.Equal(AlertLevel.Warning, digest.Severity);
        Assert.Contains("Releases get no more fixes: Ubuntu 20.04 ended on 2025-05-31, on web-01.", digest.Lines);

        var paid = view.Nodes[0].Guests![0] with { PaidSupportUntil = new(2030, 4, 30) };
        Assert.True(ViewVerdicts.Judge(paid, Noon, TimeSpan.FromDays(2)) is { UpdateStatus: UpdateStatus.UpToDate, MachineStatus.Facets.Verdict: FacetState.Fine });
    }

    [Theory]
    [InlineData("pve-manager/8.4.14/0", FacetState.Urgent)]
    [InlineData(null, FacetState.Unknown)]
    public void A_host_is_judged_by_the_release_of_Proxmox_and_not_by_its_Debian(string? version, FacetState state) =>
        Assert.Equal(state, AgentRow.Of(With(Web, Checked, pveVersion: version)).First().Facets!.Release.State);

    [Fact]
    public void A_host_without_a_repository_of_Proxmox_is_unknown_with_that_reason()
    {
        var view = With(Web, Checked, Host with { RepositoryGaps = [new("no-proxmox-repository", "No repository is enabled.")] });
        var row = AgentRow.Of(view).First();
        Assert.True(row is { Verdict: "unknown", UpdateStatus: "unknown", Facets.Packages.Reason: "No repository is enabled." });
        Assert.True(Report(view).Machines[0] is { Status: "unknown", Machine.Name: "pve1" });
        Assert.Equal(VerdictAlerts.NoFixes, Assert.Single(AlertsOf(view)).Kind);
    }

    [Theory]
    [InlineData(0, "unknown")]
    [InlineData(2, "pending")]
    public void A_guest_without_a_security_archive_is_never_compliant(int pending, string status)
    {
        var view = With(Web, Checked with { Pending = pending, Gaps = [new("no-security-archive", "Add it.")] });
        Assert.Equal((status, "Add it."), (RowOf(view).UpdateStatus, RowOf(view).Facets!.Packages.Reason));
        Assert.Equal("unknown", Report(view).Machines[0].Status);
    }

    [Theory]
    [InlineData(3, "compliant")]
    [InlineData(8, "overdue")]
    public void A_fix_that_a_service_has_not_loaded_is_installed_and_not_in_effect(int daysOpen, string status)
    {
        var view = With(WithOldCode, Checked);
        Assert.True(RowOf(view) is { Verdict: "needs-work", UpdateStatus: "up-to-date", ServicesToRestart: ["web"] });

        // The process is older than both fixes, and ran no old code after the first.
        var installed = Noon.AddDays(-2);
        var fix = new Exposure(RowOf(view).Id, "libtls", Security: true, Noon.AddDays(-daysOpen)) { Available = "2", Until = installed };
        var loaded = fix with { Package = "curl", Since = Noon.AddDays(-15), Until = Noon.AddDays(-14) };
        var report = Report(RosterOf(view).After(null, installed.AddMinutes(5)), fix, loaded);
        Assert.True(report is { Open: [{ Package: "libtls", NotInEffect: true }], Closed: [{ Package: "curl" }] });
        Assert.Equal(status, report.Machines[0].Status);
        Assert.Empty(Report(RosterOf(With(Web, Checked)).After(null, installed), fix).Open);
    }

    [Theory]
    [InlineData(5, "compliant", 0)]
    [InlineData(6, "compliant", 1)]
    [InlineData(169, "unknown", 1)]
    public void Old_code_is_an_alert_after_six_hours_and_unknown_after_the_days_of_a_fix(int hours, string status, int alerts)
    {
        var view = With(WithOldCode, Checked);
        var first = RosterOf(view).After(null, Noon.AddHours(-hours));
        var unseen = RosterOf(With(Web with { Status = GuestStatus.Unknown }, Checked)).After(first, Noon.AddMinutes(-1));
        var again = RosterOf(view).After(unseen, Noon);

        Assert.All([unseen, again], roster => Assert.Equal(alerts, new FleetAlerts(view, roster, new()).OfVerdicts(Noon).Count()));
        Assert.Equal(status, Report(again).Machines.Single(judged => judged.Machine.Name is "web-01").Status);
        Assert.All(RosterOf(With(Web, Checked)).After(again, Noon).Machines, machine => Assert.Null(machine.NotRestartedSince));
    }

    [Theory]
    [InlineData(-1, FacetState.NeedsWork)]
    [InlineData(1, FacetState.Unknown)]
    public void With_an_older_agent_the_services_of_the_last_check_count_until_the_guest_starts_again(int startedHours, FacetState state)
    {
        var guest = Web with { OldCode = null, StartedAt = Noon.AddHours(startedHours) };
        var view = With(guest, Checked with { OldServices = ["web"] });
        Assert.Equal(state, RowOf(view).Facets!.Restart.State);

        var due = UpdateChecks.Due(view.Nodes[0], new(TimeSpan.FromDays(1)), new Dictionary<Vmid, DateTimeOffset>(), Id(1).Time, default);
        Assert.Equal(state is FacetState.Unknown, due is [_]);
    }

    [Fact]
    public void A_check_tells_the_release_that_the_host_cannot_see()
    {
        var debian = Checked with { System = new("debian", "11") };
        Assert.Equal("Debian 11", RowOf(With(Web with { Os = null }, debian)).Release);
        Assert.Equal("Debian 12", RowOf(With(Web, debian)).Release);

        var backupServer = RowOf(With(Web, Checked with { System = new("debian", "12", BackupServer: "3.4.1-1") }));
        Assert.True(backupServer is { Release: "Proxmox Backup Server 3", Verdict: "urgent" });

        var withOlderAgent = With(Web, Checked).Nodes[0] with { Patches = Checked with { System = new(BackupServer: "3.4.1-1") } };
        Assert.Equal("Proxmox Backup Server 3", ViewVerdicts.Judge(withOlderAgent, isMachine: true, Noon, TimeSpan.FromDays(2))
            .MachineStatus!.Release);
    }

    [Fact]
    public void A_guest_that_was_restarted_by_hand_needs_no_restart()
    {
        var asked = Checked with { RebootRequired = true };
        Assert.Equal(FacetCode.RestartNeeded, RowOf(With(Web, asked)).Facets!.Restart.Code);
        Assert.True(RowOf(With(Web with { StartedAt = Noon.AddMinutes(1) }, asked)) is { Verdict: "fine", RebootRequired: null });
    }

    [Fact]
    public void A_guest_that_nobody_looks_into_is_unknown_and_no_alert()
    {
        foreach (var guest in new[] { Machine(100), Web with { Entrypoint = "/app" } })
        {
            var view = With(guest, null);
            Assert.True(RowOf(view) is { Verdict: "unknown", UpdateStatus: null, Facets.Packages.Code: FacetCode.NotCovered });
            Assert.Empty(AlertsOf(view));
        }

        Assert.Null(RowOf(With(Web with { Template = true }, null)).Verdict);
    }

    [Theory]
    [InlineData("verdict=='needs-work'")]
    [InlineData("restart_state=='needs-work'&&packages_state=='fine'&&release_state=='fine'")]
    [InlineData("services_to_restart=='web'")]
    [InlineData("release=='Debian 12'&&supported_until<'2029-01-01'")]
    public void The_filter_knows_the_verdict(string text)
    {
        var rows = AgentRow.Of(With(Web with { OldCode = new(["web"], []) }, Checked));
        Assert.IsType<GuestRow>(Assert.Single(rows, AgentFilter.Parse(text).Test!.Invoke));
    }

    [Fact]
    public void An_undone_update_is_not_also_overdue_unless_it_was_so_before()
    {
        var undone = new RecordedOutcome(Id(1), UpdateOutcome.RolledBack)
        {
            Failure = new("rolled-back", "Undone."),
            Missing = [new("shop", "2"), new("old", "2"), new("released", "2")],
        };
        var view = With(Web, Checked with { Outcomes = [undone] });
        var id = RowOf(view).Id;
        var alerts = new FleetAlerts(view, RosterOf(view) with { Holds = [new(id, ["shop", "old"], "admin", null, null)] }, new());
        var at = undone.Update.Time;

        Assert.Equal([id], alerts.OverdueAndUndone([new(id, true, at, 1)], at.AddDays(8)));
        var left = alerts.BesideUndone(id, [Pending("shop", 1), Pending("other", 2), Pending("old", 9), Pending("released", 3)]);
        Assert.Equal([at.AddDays(-2), at.AddDays(-9), at.AddDays(-3)], left.Select(updates => updates.Since));

        Domain.Updates.PendingUpdate Pending(string name, int days) =>
            new(id, "web", view.Id, name, "1", "2", true, null, null, at.AddDays(-days), at);
    }

    private static ClusterView With(GuestSeen guest, PatchState? found, HostSeen? host = null, string? pveVersion = "pve-manager/9.2.11/0")
    {
        var report = Inventory(guest) with { Host = host ?? Host, PveVersion = pveVersion };
        report = report with { Cluster = new("lab", true, [new(Pve1, true, 1)]) };
        var index = Lab((Pve1, Taken(Pve1, report) with { Patches = Checked }));
        return View(found is null ? index : index.RecordPatch(guest.Vmid, found));
    }

    private static GuestRow RowOf(ClusterView view) => AgentRow.Of(view).OfType<GuestRow>().Single();

    private static Roster RosterOf(ClusterView view) => Roster.Of(view, _ => [], new([]), [], _ => (7, 45), Noon);

    private static Dictionary<string, RosterMachine> MachinesOf(ClusterView view) => RosterOf(view).Machines.ToDictionary(machine => machine.Id);

    private static ComplianceReport Report(ClusterView view) => Report(RosterOf(view));

    private static ComplianceReport Report(Roster roster, params Exposure[] exposures) =>
        ComplianceReport.Of(new(Noon.AddDays(-29), Noon, null, null, 100), [roster], exposures, [], null);

    private static Alert[] AlertsOf(ClusterView view)
    {
        var alerts = new FleetAlerts(view, RosterOf(view), new());
        return [.. alerts.OfVerdicts(Noon), .. alerts.OfUpdates([], Noon)];
    }
}
