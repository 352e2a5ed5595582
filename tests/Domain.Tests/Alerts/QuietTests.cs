using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Alerts;

/// <summary>Each story is sent to a target with the default rule, and to one whose rule an earlier release has stored.</summary>
public sealed class QuietTests
{
    private static readonly PatchState Checked = new(Id(1), Noon, 0, false, null);
    private static readonly string Web = With(Checked).Nodes[0].Guests![0].Id;

    private readonly NotificationRule[] rules = [new AlertSettings().Rules["problems"], new() { Severity = AlertLevel.Warning }];
    private readonly Delivery[] deliveries = [new(), new()];
    private IReadOnlyList<Alert> known = [];
    private IReadOnlyDictionary<string, DateTimeOffset> waiting = AlertTimers.None.Since;
    private Mute[] mutes = [];
    private DateTimeOffset now = Noon;
    private int ids;

    private (string Quiet, string Stored) Sent => (Describe(deliveries[0]), Describe(deliveries[1]));

    [Theory]
    [InlineData(JobCode.Reverted, false, "", "Error Resolved")]
    [InlineData(JobCode.RolledBack, false, "", "Error Resolved")]
    [InlineData(JobCode.ProjectRolledBack, false, "", "Error Resolved")]
    [InlineData("repository-unreachable", false, "", "Error Resolved")]
    [InlineData("no-space", false, "Error", "Error Resolved")]
    [InlineData("no-space", true, "", "Error Resolved")]
    [InlineData(JobCode.RollbackFailed, true, "Error Resolved", "Error Resolved")] // it may have left a healthy guest stopped
    [InlineData(JobCode.ServiceFailed, true, "Error Resolved", "Error Resolved")] // an outage lasts longer than the user watches
    [InlineData(JobCode.ProbeFailed, true, "Error Resolved", "Error Resolved")]
    public void Outages_and_decisions_are_sent_and_only_outages_are_resolved(string code, bool isWatched, string quiet, string stored)
    {
        Last(hours: 1, Fail(code, isWatched));
        Last(hours: 1);

        Assert.Equal((quiet, stored), Sent);
    }

    [Theory]
    [InlineData(OperationOrigin.Person, 0, 10, true)]
    [InlineData(OperationOrigin.Person, 0, 20, false)]
    [InlineData(OperationOrigin.Person, -600, 1, false)] // it was planned, or its turn came late
    [InlineData(OperationOrigin.Schedule, 0, 1, false)]
    public void A_user_watches_a_task_for_a_quarter_of_an_hour(OperationOrigin origin, int requested, int ended, bool isWatched)
    {
        var task = Operation(PatchMode.Apply) with
        {
            Origin = origin,
            Status = OperationStatus.Failed,
            Failure = new("no-space", "Full."),
            CreatedAt = Noon,
            RequestedAt = requested is 0 ? null : Noon.AddMinutes(requested),
            ReportedAt = Noon.AddMinutes(ended),
        };

        Assert.Equal(isWatched, FailedTask.Of(task, Noon.AddHours(1))!.WasWatched);
    }

    [Theory]
    [InlineData("repository-unreachable", false, 2, "")] // the weekly run of the same night
    [InlineData("repository-unreachable", false, 24, "Error")]
    [InlineData("no-space", true, 2, "Error")]
    public void A_failure_that_a_later_run_repeats_is_sent_once(string code, bool wasWatched, int hoursLater, string quiet)
    {
        Last(hoursLater, Fail(code, wasWatched), isFoundOnce: true);
        Last(hours: 1, Fail(code), isFoundOnce: true);
        Last(hours: 1, Fail(code), isFoundOnce: true);

        Assert.Equal((quiet, "Error"), Sent);
    }

    [Theory]
    [InlineData(0.1, "")]
    [InlineData(1, "Error Resolved")] // a repair that never ends must not hide the outage
    public void An_outage_waits_briefly_for_its_automatic_repair(double hours, string quiet)
    {
        var down = Checked with { Aftercare = new(Id(1), Noon, Noon, ["port"]) { Problem = "Port 80 is closed." } };
        var view = With(down);

        Last(hours, new FleetAlerts(view, RosterOf(view), new()) { ComingRepairs = [Id(1)] }.OfUnhealthy().Single());
        Last(hours: 1);

        Assert.Equal((quiet, "Error Resolved"), Sent);
    }

    [Fact]
    public void A_mute_delays_a_failure_that_has_stopped_being_quiet()
    {
        var failure = Fail("no-space");
        Last(hours: 1, failure with { Quiet = QuietReason.Watched });
        mutes = [new() { Until = now.AddHours(1), Reason = "later" }];

        Last(hours: 0.9, failure);
        Assert.Equal(("", "Error"), Sent);
        Last(hours: 1, failure);
        Assert.Equal(("Error", "Error"), Sent);
    }

    [Fact]
    public void A_problem_that_ends_before_it_is_sent_is_not_sent_later()
    {
        Last(hours: 0.05, Fail("no-space"));
        Last(hours: 2);

        Assert.Equal(("", "Resolved"), Sent);
    }

    [Theory]
    [InlineData("shop", "")]
    [InlineData("*", "Error")] // no newer version ends this hold
    public void A_rollback_is_information_unless_it_stops_all_updates(string held, string quiet)
    {
        var hold = new ExceptionRecord
        {
            Id = ExceptionId.Parse(Id(1).Value),
            Target = new(Cluster, Container().Vmid, null),
            AgentId = Web,
            PackageNames = [held],
            CreatedBy = "admin",
            CreatedAt = Noon,
        };

        Last(hours: 1, UndoneAlerts.WithHolds(Fail(JobCode.RolledBack), [hold], Noon));

        Assert.Equal((quiet, "Error"), Sent);
        Assert.Equal(quiet is "", known.Single().IsInformation);
    }

    [Fact]
    public void A_held_security_fix_becomes_overdue_for_the_rule_that_has_not_sent_its_repair()
    {
        var undone = new RecordedOutcome(Id(1), UpdateOutcome.RolledBack)
        {
            Failure = new(JobCode.Reverted, "Why."),
            Missing = [new("shop", "2")],
        };
        var view = With(Checked with { Outcomes = [undone] });
        var alerts = new FleetAlerts(view, RosterOf(view) with { Holds = [new(Web, ["shop"], "admin", null, null)] }, new());
        var at = undone.Update.Time;
        Domain.Updates.PendingUpdate fix = new(Web, "web", view.Id, "shop", "1", "2", true, null, null, at.AddDays(-1), at);

        Assert.Empty(alerts.OfHeldFixes([fix], at.AddDays(5)));
        Assert.Empty(alerts.OfHeldFixes([fix with { Security = false }], at.AddDays(50)));
        Last(hours: 1, alerts.OfHeldFixes([fix], at.AddDays(7)).Single());

        Assert.Equal(("Warning", ""), Sent);
        Assert.Equal($"/agents/{Web}", deliveries[0].Outbox[0].Page);
    }

    [Theory]
    [InlineData("systemd-logind dbus", "")]
    [InlineData("systemd-logind nginx", "Warning")]
    [InlineData("docker", "Warning")]
    public void Outdated_libraries_of_local_services_are_left_to_the_digest(string services, string quiet)
    {
        var view = With(Checked, Container() with { OldCode = new(services.Split(' '), []) });

        Last(hours: 1, new FleetAlerts(view, RosterOf(view).After(null, Noon), new()).OfVerdicts(Noon.AddHours(7)).Single());

        Assert.Equal((quiet, "Warning"), Sent);
        Assert.Equal($"/agents/{Web}", deliveries[1].Outbox[0].Page);
    }

    [Fact]
    public void A_second_failure_of_a_machine_that_is_down_is_the_same_outage_except_for_a_rule_that_may_lack_the_first()
    {
        var view = With(Checked with { Aftercare = new(Id(1), Noon, Noon, ["port"]) { Problem = "Port 80 is closed." } });
        var task = new FailedTask(Id(2).Value, Cluster, Web, null, JobCode.RollbackFailed, "No space.", Noon);

        var alert = new FleetAlerts(view, RosterOf(view), new()).OfFailure(task);

        Assert.Equal([false, true], rules.Select(rule => rule.Matches(alert)));
        Assert.True((rules[0] with { Kinds = ["task-failed"] }).Matches(alert));
        Assert.False(alert.IsInformation);
        Assert.True(new FleetAlerts(view, RosterOf(view), new()).OfFailure(task with { WasWatched = true }).IsInformation);
        Alert[] muted = [.. new FleetAlerts(view, RosterOf(view), new()).OfUnhealthy()];
        Assert.Null(new FleetAlerts(view, RosterOf(view), new()) { Muted = muted }.OfFailure(task).Quiet);
    }

    [Theory]
    [InlineData(QuietReason.SameOutage, 0, true)] // the machine is up again
    [InlineData(QuietReason.WillRetry, 7, false)]
    [InlineData(QuietReason.WillRetry, 9, true)] // nothing has tried again
    [InlineData(QuietReason.Repaired, 9, false)]
    public void A_failure_that_outlasts_its_reason_is_no_longer_quiet(QuietReason reason, int days, bool isFound)
    {
        var view = With(Checked);
        var open = Fail("lock-timeout") with { Quiet = reason, BeganAt = Noon, FailedAt = Noon.AddMinutes(1) };

        Assert.Equal(isFound, new FleetAlerts(view, RosterOf(view), new()).NoLongerQuiet([open], Noon.AddDays(days)).Any());
    }

    private static string Describe(Delivery delivery) =>
        string.Join(' ', delivery.Outbox.Select(message => message.Alerts[0].EndedAt is null ? $"{message.Severity}" : "Resolved"));

    private static Alert Fail(string code, bool isWatched = false)
    {
        var view = With(Checked);
        var task = new FailedTask(Id(1).Value, Cluster, Web, SourceName.Packages, code, "Why.", Noon)
        {
            WasWatched = isWatched,
            IsOfSchedule = !isWatched,
        };
        return new FleetAlerts(view, RosterOf(view), new()).OfFailure(task);
    }

    private static ClusterView With(PatchState found, GuestSeen? guest = null)
    {
        var report = Inventory(guest ?? Container()) with { Cluster = new("lab", true, [new(Pve1, true, 1)]) };
        return View(Lab((Pve1, Taken(Pve1, report))).RecordPatch(Container().Vmid, found));
    }

    private static Roster RosterOf(ClusterView view) => Roster.Of(view, _ => [], new([]), [], _ => (7, 45), Noon);

    // Searches once a minute. A failed task is only found by one search, and then kept open.
    private void Last(double hours, Alert? found = null, bool isFoundOnce = false)
    {
        for (var minute = 0; minute < hours * 60; minute++, now = now.AddMinutes(1))
        {
            Alert[] present = found is null || (isFoundOnce && minute > 0) ? [] : [found];
            var step = AlertMachine.Step(known, waiting, new(present, _ => isFoundOnce), mutes, now, NewId);
            known = [.. step.Changed.UnionBy(known, alert => alert.Id).Where(alert => !alert.IsSettled)];
            waiting = step.Waiting;
            Notice[] notices = [.. step.News.Select(alert => new Notice(++ids, now, alert))];
            for (var target = 0; target < rules.Length; target++)
            {
                deliveries[target] = deliveries[target].Read(notices, [rules[target]]).Flush(now, NewId, known);
            }
        }
    }

    private string NewId() => $"{++ids}";
}
