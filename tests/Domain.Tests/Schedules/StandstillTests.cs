using System.Globalization;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>Nothing stops all updates without a warning, and what people plainly wanted makes none.</summary>
public sealed class StandstillTests
{
    private static readonly Rights Administrator = new([new(Role.Administrator)]);
    private static readonly RunTarget Web = new("web", "web", Some.Key) { Groups = ["web"], Takes = new(60, 120) };
    private static readonly Schedule Daily = Scheduled.Daily;
    private static readonly Refusal Frozen = new("frozen", "Frozen.");
    private static readonly Freeze Office = new("office", []) { Url = new("https://calendar.example/key"), ReadAt = Some.Noon };

    [Theory]
    [InlineData(6, null)]
    [InlineData(7, "Schedule test has been switched off since Mon 23 Nov 2026, 12:00 (UTC). Switch it on, or delete it")]
    public void A_schedule_that_was_switched_off_before_anybody_noted_it_counts_from_its_last_save(int days, string? text) =>
        Assert.Equal(text, AlertOf(Daily with { Enabled = false }, new(), Day(days))?.Text);

    [Fact]
    public void Saving_a_schedule_that_is_switched_off_does_not_restart_its_week()
    {
        var off = Daily with { Enabled = false };
        var state = Standstill.Note(new(), new(new(), off, Administrator, Some.Noon));

        Assert.Same(state, Standstill.Note(state, new(new(), off, Administrator, Day(1))));
        Assert.NotNull(AlertOf(off with { ChangedAt = Day(6) }, state, Day(7)));
        Assert.Null(AlertOf(Daily with { ChangedAt = Day(7) }, state, Day(7)));
    }

    [Fact]
    public void A_suspension_is_reported_after_a_week_with_its_cure_and_ends_with_the_rights()
    {
        var state = Standstill.Note(new(), new(new(), Daily, Owner: null, Day(1)));

        Assert.Null(Standstill.ToReport(new(), Daily, state, Day(7)));
        Assert.EndsWith("Save the schedule to run it as yourself.", Standstill.ToReport(new(), Daily, state, Day(8))!.Reason.Message);
        Assert.Null(AlertOf(Daily, state, Day(8)));
    }

    [Theory]
    [InlineData(1, 7, true)]
    [InlineData(1, 8, true)]
    [InlineData(0, 8, false)]
    public void A_pause_without_a_time_counts_from_the_runs_that_it_has_skipped_or_its_first_sight(int runs, int day, bool isAlert)
    {
        var book = new ScheduleBook { PausedBy = "ann" };
        var past = Enumerable.Repeat(Ended(0) with { Reason = new("paused", "Paused.") }, runs);
        var state = Standstill.Note(new() { Past = [.. past] }, new(book, Daily, Administrator, Day(day)));
        var standstill = Standstill.ToReport(book, Daily, state, Day(day))!;

        Assert.Null(ServerAlerts.Of(Daily, standstill));
        Assert.Equal(isAlert, ServerAlerts.OfPause(book, [standstill], Day(day)) is not null);
        Assert.NotNull(ServerAlerts.OfPause(book, [standstill], Day(day + 7)));
    }

    [Fact]
    public void A_pause_counts_from_its_own_start()
    {
        var paused = new ScheduleBook().Pause("ann", Some.Noon).Pause("bob", Day(3));
        var earlierRun = new Standstill(new("paused", "Paused."), Day(-30));

        Assert.Null(ServerAlerts.OfPause(paused, [earlierRun], Day(6)));
        Assert.Equal(AlertLevel.Warning, ServerAlerts.OfPause(paused, [], Day(7))?.Severity);
        Assert.Null(ServerAlerts.OfPause(paused.Pause(null, Day(7)), [earlierRun], Day(7)));
        Assert.Null(ServerAlerts.OfPause(paused.Pause(null, Day(7)).Pause("ann", Day(8)), [], Day(9)));
    }

    [Theory]
    [InlineData("daily 12:00", 14, false)]
    [InlineData("first Saturday 03:00", 92, false)]
    [InlineData("daily 12:00", 180, true)]
    [InlineData("first Saturday 03:00", 300_000, true)]
    public void A_freeze_is_a_warning_only_when_it_lasts_for_months(string when, int days, bool isAlert)
    {
        var freeze = new Freeze("long", [new(Some.Noon, Day(days))]);

        Assert.Equal(isAlert, AlertOf(Daily with { When = when }, new(), Some.Noon, freeze) is not null);
    }

    [Theory]
    [InlineData("daily 12:00", true)]
    [InlineData("daily 22:00", false)]
    public void Office_hours_that_cover_every_window_are_a_warning(string when, bool isAlert)
    {
        var periods = Enumerable.Range(0, 400).Select(day => new Period(Day(day).AddHours(-4), Day(day).AddHours(6)));
        var hours = new Freeze("hours", [.. periods]);

        Assert.Equal(isAlert, AlertOf(Daily with { When = when }, new(), Some.Noon, hours)?.Text.Contains("(hours)") is true);
    }

    [Fact]
    public void A_long_freeze_stays_a_warning_until_its_last_window()
    {
        var freeze = new Freeze("long", [new(Some.Noon, Day(180))]);
        var last = Ended(170, Web.Skip(Frozen)) with { Reason = Frozen };
        var state = new ScheduleState { Past = [last], Standstill = new(Frozen, Some.Noon) };

        Assert.NotNull(AlertOf(Daily, state, Day(170), freeze));
        Assert.Null(AlertOf(Daily, state, Day(180), freeze));
    }

    [Fact]
    public void An_endless_freeze_of_a_group_is_a_warning_only_for_a_schedule_that_has_no_other_machines()
    {
        var freeze = new Freeze("web", [new(Some.Noon, Day(9000))]) { Groups = ["web"] };
        var other = new RunTarget("db", "db", Some.Key) { Status = TargetStatus.Succeeded };

        Assert.Null(AlertOf(Daily, new() { Past = [Ended(0, Web.Skip(Frozen), other)] }, Day(1), freeze));
        Assert.NotNull(AlertOf(Daily, new() { Past = [Ended(0, Web.Skip(Frozen)) with { Reason = Frozen }] }, Day(1), freeze));
        Assert.NotNull(AlertOf(Daily with { Groups = ["web"] }, new(), Day(1), freeze));
        Assert.Null(AlertOf(Daily with { Action = ScheduleAction.Check, Groups = ["web"] }, new(), Day(1), freeze));
    }

    [Theory]
    [InlineData(20, false)]
    [InlineData(33, true)]
    public void A_test_schedule_that_never_tests_the_updates_is_a_warning(int days, bool isAlert)
    {
        var untested = Web.Skip(new(RunPlans.NotTestedYet, "Not yet."));
        var state = new ScheduleState { Past = [Ended(days, untested), Ended(0, untested)] };

        Assert.Equal(isAlert, AlertOf(Daily with { Follows = new("first") }, state, Day(days)) is not null);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_run_that_does_not_end_is_a_warning(int day, bool isAlert)
    {
        var state = new ScheduleState { Run = Scheduled.Run(Web) with { Status = RunStatus.Running } };

        Assert.Equal(isAlert, AlertOf(Daily, state, Day(day)) is not null);
    }

    [Fact]
    public void Windows_that_a_wrong_clock_has_used_up_are_a_warning()
    {
        Assert.Contains("clock was set back", AlertOf(Daily, new() { Handled = Day(365) }, Some.Noon)?.Text);
        Assert.Null(AlertOf(Daily, new() { Handled = Some.Noon }, Some.Noon.AddHours(-2)));
    }

    [Fact]
    public void A_schedule_without_a_next_time_is_a_warning_unless_it_was_meant_to_run_once_and_did()
    {
        var once = Daily with { When = OneTime.When(Day(-1)) };

        Assert.Contains("has no next time", AlertOf(once, new(), Day(7))?.Text);
        Assert.Null(AlertOf(once, new() { Handled = Day(-1) }, Day(7)));
    }

    [Theory]
    [InlineData(ScheduleAction.PatchGuests, "schedule-missed")]
    [InlineData(ScheduleAction.Campaign, "schedule-missed")]
    [InlineData(ScheduleAction.Reboot, "schedule-ran")]
    public void A_run_that_selects_no_machine_is_a_warning_unless_none_needs_a_restart(ScheduleAction action, string kind) =>
        Assert.Equal(kind, ServerAlerts.Of(Daily with { Action = action }, RunSummary.Of(Ended(0)), Some.Noon)?.Kind);

    [Theory]
    [InlineData("repository-unreachable", 1, "schedule-ran")]
    [InlineData("repository-unreachable", 2, "schedule-missed")]
    [InlineData("interrupted", 1, "schedule-missed")]
    public void A_run_is_no_warning_when_most_of_its_machines_have_their_own_alerts(string code, int skipped, string kind)
    {
        var failed = Web with { Status = TargetStatus.Failed, Reason = new(code, "Why.") };
        var run = Ended(0, [failed, failed, .. Enumerable.Repeat(Web.Skip(new("too-late", "Late.")), skipped)]);

        Assert.Equal(kind, ServerAlerts.Of(Daily, RunSummary.Of(run), Some.Noon)?.Kind);
    }

    [Fact]
    public void A_run_that_skips_every_machine_names_the_reason_and_one_with_nothing_to_install_is_no_warning()
    {
        var late = Web.Skip(new("too-late", "Less time is left."));
        var skipped = RunSummary.Of(Ended(0, Web.Skip(new("not-running", "web is not running.")), late, late));
        var upToDate = RunSummary.Of(Ended(0, late, Web with { Status = TargetStatus.Succeeded, Packages = 0 }));

        Assert.EndsWith("succeeded on no machine: 3 skipped. Less time is left", ServerAlerts.Of(Daily, skipped, Some.Noon)?.Text);
        Assert.Equal(AlertLevel.Info, ServerAlerts.Of(Daily, upToDate, Some.Noon)?.Severity);
    }

    [Theory]
    [InlineData(null, 23, null)]
    [InlineData(null, 24, "will be frozen from")]
    [InlineData("calendar.example answers 404.", 1, "will be frozen from")]
    [InlineData("calendar.example answers 404.", 8 * 24, "has been frozen since")]
    public void A_calendar_that_is_not_read_says_from_when_all_is_frozen(string? problem, int hours, string? effect)
    {
        var alert = ServerAlerts.Of(Office with { Problem = problem }, Some.Noon.AddHours(hours));

        var expected = "The calendar of freeze office can't be read. It was last read on Mon 23 Nov 2026, 12:00 (UTC). "
            + $"All that it applies to {effect} Thu 26 Nov 2026, 12:00 (UTC)";
        Assert.Equal(effect is null ? null : expected, alert?.Text);
    }

    [Theory]
    [InlineData("Europe/Berlin", null, "schedule-stopped")]
    [InlineData("Nowhere/Gone", "calendar-unknown", null)]
    public void A_series_does_not_run_out_but_may_cover_every_window_or_lose_its_zone(string zone, string? ofFreeze, string? ofSchedule)
    {
        var wholeDay = new EventLength(TimeSpan.FromDays(1), TimeSpan.Zero);
        var series = new FreezeSeries(new(2026, 1, 1), new(RuleUnit.Day, 1), TimeSpan.Zero, wholeDay, new(zone, []));
        var freeze = new Freeze("always", []) { Events = new([], [series]), KnownUntil = Day(2) };

        Assert.Equal(ofFreeze, ServerAlerts.Of(freeze, Day(1))?.Kind);
        Assert.Equal(ofSchedule, AlertOf(Daily, new(), Day(1), freeze)?.Kind);
    }

    [Theory]
    [InlineData("2026-11-18", null)]
    [InlineData("2026-11-20", "ends on Thu 26 Nov 2026, 12:00 (UTC). From then on")]
    [InlineData("2026-11-27", "has been frozen since Thu 26 Nov 2026, 12:00 (UTC)")]
    public void A_file_that_an_earlier_release_has_read_runs_out(string day, string? text)
    {
        var now = DateTimeOffset.Parse($"{day}T12:00Z", CultureInfo.InvariantCulture);

        var alert = ServerAlerts.Of(new Freeze("old", []) { KnownUntil = Day(3) }, now);

        Assert.True(text is null ? alert is null : alert?.Text.Contains(text) is true, alert?.Text);
    }

    [Theory]
    [InlineData(1, AlertLevel.Info)]
    [InlineData(8, AlertLevel.Warning)]
    public void A_frozen_run_is_a_warning_only_when_the_calendar_is_not_known(int day, AlertLevel level)
    {
        var freeze = Office with { Periods = [new(Some.Noon, Day(2))], Problem = "It answers 404." };
        var run = Ended(day, Web);

        var summary = RunSummary.Of(run with { Reason = freeze.In(run.Window, Day(day))!.Reason });

        Assert.Equal(level, ServerAlerts.Of(Daily, summary, Day(day))?.Severity);
    }

    [Theory]
    [InlineData(null, null, true)]
    [InlineData("web", "test", true)]
    [InlineData("db", null, false)]
    [InlineData(null, "other", false)]
    public void Only_the_schedules_that_an_unread_calendar_is_for_get_its_notice(string? group, string? schedule, bool hasNotice)
    {
        var freeze = Office with { Problem = "It answers 404.", Groups = group is null ? [] : [group] };
        var book = new ScheduleBook { Freezes = [freeze with { Schedules = schedule is null ? [] : [schedule] }] };

        var notice = UnknownCalendar.NoticeFor(new(book, Daily, Administrator, Day(1)), [Web]);

        Assert.Equal(hasNotice, notice?.Message.EndsWith("(UTC). It answers 404.", StringComparison.Ordinal) is true);
    }

    private static DateTimeOffset Day(int number) => Some.Noon.AddDays(number);

    private static ScheduleRun Ended(int day, params RunTarget[] targets) =>
        Scheduled.Run(targets) with { Status = RunStatus.Completed, Window = new(Day(day), Day(day).AddHours(4)), EndedAt = Day(day) };

    private static Alert? AlertOf(Schedule schedule, ScheduleState state, DateTimeOffset now, params Freeze[] freezes)
    {
        var book = new ScheduleBook { Schedules = [schedule], Freezes = freezes };
        var noted = Standstill.Note(state, new(book, schedule, Administrator, now));
        return ServerAlerts.Of(schedule, Standstill.ToReport(book, schedule, noted, now));
    }
}
