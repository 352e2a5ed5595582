using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Tests.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Alerts;

/// <summary>A message is for what needs a person.</summary>
public sealed class ScheduledCureTests
{
    private static readonly PatchState Checked = new(Id(1), Noon, 0, false, null);
    private static readonly ClusterView Home = With(Checked);
    private static readonly string Web = Home.Nodes[0].Guests![0].Id;

    // Their first window after noon opens six days later.
    private static readonly Schedule Weekly = Scheduled.Daily with { When = $"{Noon.AddDays(6).DayOfWeek} 12:00" };
    private static readonly Schedule Restarts = Weekly with
    {
        Action = ScheduleAction.Reboot,
        Patch = new(PatchMode.DryRun, [], "admin") { ChecksRestart = true },
    };

    [Theory]
    [InlineData(30, 29.9, null, false)]
    [InlineData(30, 30.2, null, true)] // its window has not installed it
    [InlineData(30, 8, 5, true)] // a person has set the days
    [InlineData(30, 8, 7, false)] // the usual days were stored with another limit
    [InlineData(60, 8, null, true)]
    public void An_update_is_overdue_only_after_its_first_window(int windowInDays, double days, int? limit, bool isAlert)
    {
        var window = Noon.AddDays(windowInDays);
        var schedule = Weekly with { When = $"0 12 {window.Day} {window.Month} *" };
        var settings = new AlertSettings { Limits = new Dictionary<string, AlertLimits> { ["default"] = new() { SecurityDays = limit } } };

        var alerts = Find(new() { Schedules = [schedule] }, days, settings: settings);

        Assert.Equal(isAlert, alerts.Any(alert => alert.Kind is "overdue"));
    }

    [Theory]
    [InlineData(0, 22, 21, QuietReason.Frozen)]
    [InlineData(0, 22, 26, QuietReason.Frozen)] // the freeze has ended, and the next window is tomorrow
    [InlineData(0, 22, 28, null)] // that window has not installed it
    [InlineData(7, 22, 21, null)] // it had its turn before the freeze
    [InlineData(0, 60, 59, QuietReason.Frozen)]
    public void What_becomes_overdue_because_of_a_freeze_is_quiet_until_its_next_window(int from, int until, int days, QuietReason? quiet)
    {
        var book = new ScheduleBook { Schedules = [Weekly], Freezes = [new("holiday", [new(Noon.AddDays(from), Noon.AddDays(until))])] };
        var open = Find(book, days - 1);

        Assert.Equal(quiet, Assert.Single(Find(book, days, open: open), alert => alert.Kind is "overdue").Quiet);
        var ofOthers = book with { Freezes = [book.Freezes[0] with { Groups = ["others"] }] };
        Assert.Null(Assert.Single(Find(ofOthers, days), alert => alert.Kind is "overdue").Quiet);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_held_security_fix_is_not_promised_for_tonight(int held, bool isPromised)
    {
        var row = AgentRow.Of(With(Checked with { Pending = 2, Security = 1, Held = held, HeldSecurity = held })).Last();
        var nightly = Scheduled.Daily with { Id = Id(7), Name = "security", Patch = Scheduled.Daily.Patch with { SecurityOnly = true } };
        var book = new ScheduleBook { Schedules = [Weekly, nightly, Restarts with { Id = Id(8) }] };

        var work = new ScheduleOutlook(book, new([]), [], Noon).Find(row)!;

        Assert.Equal((Noon.AddDays(6), isPromised), (work.At, work.SecurityAt is not null));
    }

    [Fact]
    public void A_schedule_that_will_not_do_it_excuses_nothing()
    {
        Assert.Empty(Find(new() { Schedules = [Restarts] }, days: 1));
        ScheduleBook[] others =
        [
            new() { Schedules = [Restarts], PausedBy = "admin" },
            new() { Schedules = [Restarts with { Enabled = false }] },
            new() { Schedules = [Restarts with { Filter = "name=='other'" }] },
            new() { Schedules = [Restarts with { Patch = Restarts.Patch with { ChecksRestart = false } }, Weekly] },
        ];

        Assert.All(others, book => Assert.Equal(VerdictAlerts.RestartNeeded, Assert.Single(Find(book, days: 1)).Kind));
    }

    [Theory]
    [InlineData(JobCode.RebootPostponed, 20, false)]
    [InlineData(JobCode.RebootPostponed, 21, true)] // three windows have passed
    [InlineData(JobCode.UnsupportedJob, 6.5, true)]
    public void Old_code_waits_for_a_job_but_not_for_ever(string code, double days, bool isAlert)
    {
        var alerts = Find(new() { Schedules = [Restarts] }, days, new(code, "Why."));

        Assert.Equal(isAlert, alerts.Any(alert => alert.Kind is VerdictAlerts.RestartNeeded));
    }

    [Fact]
    public void What_needs_a_person_is_one_alert_that_stays_as_it_is()
    {
        var book = new ScheduleBook { Schedules = [Restarts] };

        var alert = Assert.Single(Find(book, days: 6.5, new(JobCode.RebootNeedsPerson, "apache2 needs a passphrase.")));
        var later = Find(book, days: 40, new(JobCode.RebootPostponed, "It is locked."), open: [alert]);

        Assert.Equal("lab: outdated libraries are still in use on web-01, and no schedule can restart it. apache2 needs a passphrase", alert.Text);
        Assert.Equal(alert, Assert.Single(later, found => found.Kind is VerdictAlerts.RestartNeeded));
    }

    [Fact]
    public void A_new_schedule_does_not_end_an_open_alert()
    {
        var open = Find(new(), days: 1);

        Assert.Equivalent(open, Find(new() { Schedules = [Restarts] }, days: 2, open: open), strict: true);
        Assert.Single(open);
    }

    [Fact]
    public void An_open_alert_does_not_last_for_another_machine_that_waits_for_its_schedule()
    {
        var monthly = Weekly with { When = $"0 12 {Noon.AddDays(20).Day} * *" };
        var book = new ScheduleBook { Schedules = [Restarts, monthly] };
        var open = Find(new(), days: 8);

        Assert.Equal(2, Find(book, days: 9, open: open).Length);
        Assert.Empty(Find(book, days: 9, open: [.. open.Select(alert => alert with { Subjects = ["another"] })]));
    }

    [Theory]
    [InlineData("repository-unreachable", 9, false)]
    [InlineData("repository-unreachable", 14, true)] // the next window has not installed it either
    [InlineData(JobCode.RolledBack, 14, false)]
    public void The_alert_of_a_failure_stands_for_what_the_next_window_installs(string code, double days, bool isOverdue)
    {
        var failed = new FailedTask("1", Home.Id, Web, "packages", code, "Why.", Noon.AddDays(6).AddMinutes(1));
        var failure = new FleetAlerts(Home, RosterOf(Home), new()).OfFailure(failed);

        Assert.Equal(isOverdue, Find(new() { Schedules = [Weekly] }, days, open: [failure]).Any(alert => alert.Kind is "overdue"));
    }

    [Theory]
    [InlineData("overdue", 0, false)] // the check after a repair has not ended
    [InlineData("overdue", 15, true)]
    [InlineData(VerdictAlerts.RestartNeeded, 0, false)] // the report after a repair has not come
    [InlineData(VerdictAlerts.RestartNeeded, 15, true)]
    public void What_is_late_for_a_moment_sends_no_message(string kind, int minutes, bool isSent)
    {
        var late = Find(new(), days: 8).Single(alert => alert.Kind == kind);
        var foundAt = Noon.AddDays(8);
        var waiting = new Dictionary<string, DateTimeOffset> { [late.Key] = foundAt };

        var changes = AlertMachine.Step([], waiting, new([late], _ => false), [], foundAt.AddMinutes(minutes), () => "1");

        Assert.Equal(isSent, changes.News.Count > 0);
    }

    [Fact]
    public void A_machine_that_is_worse_gets_no_further_alert_and_keeps_those_that_it_has()
    {
        var failed = new PatchState(Id(1), Noon, null, null, new("broken-packages", "Why."));
        var worse = failed with { Aftercare = new(Id(1), Noon, Noon, ["packages"]) { Problem = "lighttpd is half-configured" } };

        var before = Alerts(failed, open: []);

        Assert.Equal([VerdictAlerts.RestartNeeded, "unchecked"], before.Select(alert => alert.Kind).Order());
        Assert.Empty(Alerts(worse, open: []));
        Assert.Equal(before.Select(alert => alert.Key), Alerts(worse, open: before).Select(alert => alert.Key));

        static Alert[] Alerts(PatchState state, Alert[] open)
        {
            var view = With(state);
            var now = Noon.AddDays(1);
            var cures = new ScheduledCures(new(), [], new Dictionary<JobId, ScheduleRun>(), now);
            return [.. new FleetAlerts(view, RosterOf(view).After(null, Noon), new()).OfUpdatesAndVerdicts([], cures, open, now)];
        }
    }

    [Fact]
    public void The_hours_without_a_check_count_across_a_start_of_the_server()
    {
        var view = With(new(Id(1), Noon, null, null, new("repository-unreachable", "Why.")));
        var stored = RosterOf(view).After(null, Noon);

        Assert.Equal([int.MaxValue, 60], [MinutesAfter(35), MinutesAfter(36)]);
        Assert.All(RosterOf(Home).After(stored, Noon).Machines, machine => Assert.Null(machine.UncheckedSince));

        int MinutesAfter(int hours)
        {
            var now = Noon.AddHours(hours);
            return new FleetAlerts(view, RosterOf(view).After(stored, now), new()).OfUpdates([], now).Single().AfterMinutes;
        }
    }

    [Fact]
    public void An_exploited_hole_is_news_for_a_new_machine_and_not_for_one_that_was_out_of_sight()
    {
        var alerts = new FleetAlerts(Home, RosterOf(Home), new());

        Assert.Equal([1, 0, 0, 1], Searches.News(On("a", "b"), On("a"), On("a", "b"), On("a", "c")));

        Alert On(params string[] ids)
        {
            RosterMachine[] machines = [.. ids.Select(id => new RosterMachine(id, id, [], 7, 45, null))];
            return alerts.OfExploited([new("openssl", "Install it", ["CVE-1"], machines, ids.Length)], []).Single();
        }
    }

    [Theory]
    [InlineData("repository-unreachable", 36, AlertLevel.Info)]
    [InlineData("no-space", 6, AlertLevel.Warning)]
    [InlineData("no-repositories", 6, AlertLevel.Warning)]
    public void A_cause_that_passes_gets_its_next_try_first(string code, int hoursUnchecked, AlertLevel ofDownload)
    {
        var failure = new Refusal(code, "Why.");
        var view = With(new(Id(1), Noon, null, null, failure));
        var download = new DownloadProgress(Id(2), Noon, Noon.AddHours(4)) { Failed = 1, Failures = [new(Web, "web-01", Id(3), failure)] };

        var alerts = new FleetAlerts(view, RosterOf(view).After(null, Noon), new());

        Assert.False(IsUncheckedAfter(alerts, hoursUnchecked - 0.1));
        Assert.True(IsUncheckedAfter(alerts, hoursUnchecked));
        Assert.Equal(ofDownload, DownloadAlerts.Of(Weekly, download, Noon)!.Severity);
    }

    [Fact]
    public void A_host_that_lacks_its_check_for_a_moment_does_not_shorten_the_hours_of_a_mirror_that_is_down()
    {
        var view = With(new(Id(1), Noon, null, null, new("repository-unreachable", "Why.")));
        var stored = RosterOf(view).After(null, Noon);
        var withSilentHost = stored with { Machines = [stored.Machines[0] with { Unchecked = "it is silent" }, stored.Machines[1]] };

        var alerts = new FleetAlerts(view, withSilentHost.After(stored, Noon.AddHours(12)), new());

        Assert.False(IsUncheckedAfter(alerts, hours: 12));
        Assert.True(IsUncheckedAfter(alerts, hours: 18));
    }

    [Theory]
    [InlineData(-1, null, false)]
    [InlineData(0, null, true)] // its window has opened in this moment
    [InlineData(60, RunStatus.Running, true)]
    [InlineData(60, RunStatus.AwaitingApproval, false)]
    [InlineData(30.5, RunStatus.Completed, true)] // its old code may not be reported yet
    [InlineData(32, RunStatus.Completed, false)]
    public void Restarts_wait_for_the_installations_of_their_night(double minutes, RunStatus? status, bool waits)
    {
        var start = Noon.AddDays(6);
        RunSummary[] runs = status is null ? [] : [new(Id(1), status.Value, start, start.AddHours(4)) { EndedAt = start.AddMinutes(30) }];

        Assert.Equal(waits, OldCodeReboots.IsInstalling(Weekly, runs, start.AddMinutes(minutes)));
    }

    // A security update and old code are there since noon. The last run of restarts has skipped the guest.
    private static Alert[] Find(
        ScheduleBook book, double days, Refusal? skipped = null, AlertSettings? settings = null, Alert[]? open = null)
    {
        var now = Noon.AddDays(days);
        var lastRuns = new Dictionary<JobId, ScheduleRun>();
        if (skipped is not null)
        {
            var target = new RunTarget(Web, "web-01", new NodeKey(Home.Id, Pve1)).Skip(skipped);
            lastRuns[Restarts.Id] = Scheduled.Run(target) with { EndedAt = now };
        }

        var cures = new ScheduledCures(book, FleetMember.Of(new([Home], []), new([])), lastRuns, now);
        var alerts = new FleetAlerts(Home, RosterOf(Home).After(null, Noon), settings ?? new());
        return [.. alerts.OfUpdatesAndVerdicts([new(Web, Security: true, Noon, 1)], cures, open ?? [], now)];
    }

    // The alert's timer runs since noon.
    private static bool IsUncheckedAfter(FleetAlerts alerts, double hours) =>
        alerts.OfUpdates([], Noon.AddHours(hours)).Single().AfterMinutes <= hours * 60;

    private static ClusterView With(PatchState found)
    {
        var guest = Container() with { OldCode = new(["dbus"], []) };
        var report = Inventory(guest) with { PveVersion = "pve-manager/9.2.11/0", Cluster = new("lab", true, [new(Pve1, true, 1)]) };
        report = report with { Host = new() { PendingUpdates = 0, PackageListsAt = Noon, RepositoryProblems = [] } };
        return View(Lab((Pve1, Taken(Pve1, report) with { Patches = Checked })).RecordPatch(guest.Vmid, found));
    }

    private static Roster RosterOf(ClusterView view) => Roster.Of(view, _ => [], new([]), [], _ => (7, 45), Noon);
}
