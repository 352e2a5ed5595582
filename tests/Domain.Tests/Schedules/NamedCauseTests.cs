using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>What a schedule says about its freezes, its approval and its machines, and to whom.</summary>
public sealed class NamedCauseTests
{
    private static readonly ClusterId Other = ClusterId.Parse("cfedcba9876543210");
    private static readonly RunTarget Web = new("web", "web", Some.Key);
    private static readonly RunTarget Db = new("db", "db", new(Other, Some.Pve1)) { Groups = ["db"] };

    // Midnight in Berlin, at the end of 2 January.
    private static readonly Freeze Holidays =
        new("Holidays", [new(Some.Noon, new(2027, 1, 2, 23, 0, 0, TimeSpan.Zero))]) { TimeZone = "Europe/Berlin" };

    [Fact]
    public void A_freeze_is_named_with_its_last_day_and_the_first_run_after_it()
    {
        var preview = PreviewOf(Scheduled.Daily, Holidays);

        var (run, freeze) = preview.FirstUnfrozen(Some.Noon);

        Assert.Equal("Frozen until 2 Jan (Holidays).", freeze?.Text);
        Assert.Equal(new DateTimeOffset(2027, 1, 3, 12, 0, 0, TimeSpan.Zero), run?.Start);
        Assert.Equal([(24, 0), (3, 2), (4, 2), (5, 2)], preview.NextRuns(3).Select(next => (next.Start.Day, next.Targets)));
    }

    [Fact]
    public void A_freeze_of_some_machines_is_named_and_the_run_stays()
    {
        var (run, before) = PreviewOf(Scheduled.Daily, Holidays with { Groups = ["db"] }).FirstUnfrozen(Some.Noon);

        Assert.Null(before);
        Assert.Equal((1, "Holidays", false), (run!.Targets, run.Freeze!.Name, run.Freeze.SkipsAll));
    }

    [Fact]
    public void After_a_calendar_that_is_not_known_no_run_is_promised()
    {
        var (run, freeze) = PreviewOf(Scheduled.Daily, Holidays with { KnownUntil = Some.Noon }).FirstUnfrozen(Some.Noon);

        Assert.Null(run);
        Assert.StartsWith("The calendar of freeze Holidays is not known", freeze?.Text);
    }

    [Fact]
    public void A_check_is_frozen_only_by_a_freeze_that_names_it()
    {
        var check = Scheduled.Daily with { Action = ScheduleAction.Check };

        Assert.Null(PreviewOf(check, Holidays).FirstUnfrozen(Some.Noon).Before);
        Assert.NotNull(PreviewOf(check, Holidays with { Schedules = [check.Name] }).FirstUnfrozen(Some.Noon).Before);
    }

    [Theory]
    [InlineData("frozen")]
    [InlineData("paused")]
    public void A_window_that_is_held_back_is_missed_when_it_is_the_only_one(string code)
    {
        var run = RunSummary.Of(Scheduled.Run(Web) with { Reason = new(code, "Not now."), EndedAt = Some.Noon });
        var once = Scheduled.Daily with { When = OneTime.When(Some.Noon) };

        Assert.Equal("schedule-ran", ServerAlerts.Of(Scheduled.Daily, run, Some.Noon)?.Kind);
        Assert.Equal("schedule-missed", ServerAlerts.Of(once, run, Some.Noon)?.Kind);
    }

    [Theory]
    [InlineData("changed", 1, QuietReason.Watched)]
    [InlineData("changed", 30, null)]
    [InlineData("not-approved", 1, null)]
    public void A_plan_that_a_changed_schedule_soon_replaces_interrupts_nobody(string code, int daysToNextRun, QuietReason? quiet)
    {
        var run = RunSummary.Of(Scheduled.Run(Web) with { Reason = new(code, "Not now."), EndedAt = Some.Noon });
        var schedule = Scheduled.Daily with { When = OneTime.When(run.Start.AddDays(daysToNextRun)) };

        var alert = ServerAlerts.Of(schedule, run, Some.Noon)!;

        Assert.Equal(("schedule-missed", quiet), (alert.Kind, alert.Quiet));
    }

    [Fact]
    public void A_check_that_starts_stopped_containers_is_frozen()
    {
        var check = Scheduled.Daily with { Action = ScheduleAction.Check, Patch = Scheduled.Daily.Patch with { StartStopped = true } };

        Assert.True(Holidays.IsFor(check));
    }

    [Fact]
    public void The_window_of_a_later_rolling_update_has_room_for_watching_its_canary()
    {
        var order = new CampaignOrder(PatchMode.Apply, "admin") { SoakSeconds = 86400 };

        Assert.Equal(Some.Noon.AddHours(4), OneTime.WindowFor(order, Some.Noon, 3).End);
        Assert.Equal(Some.Noon.AddHours(28), OneTime.WindowFor(order with { Canary = Some.Pve1 }, Some.Noon, 3).End);
    }

    [Fact]
    public void The_alert_of_an_approval_names_the_machines_the_time_and_the_deadline()
    {
        var stopped = new RunTarget("off", "off", Some.Key).Skip(new("not-running", "off is not running."));
        var run = Scheduled.Run(Web, stopped, Db) with { Status = RunStatus.AwaitingApproval };

        var alert = ServerAlerts.Of(Scheduled.Daily with { TimeZone = "Europe/Berlin" }, RunSummary.Of(run), Some.Noon);

        Assert.Equal(
            "Schedule test waits for approval to update web, db. Its window opens on Monday 23 Nov 13:00 (Europe/Berlin). "
                + "Without approval by Monday 23 Nov 17:00 the run is skipped",
            alert?.Text);
    }

    [Fact]
    public void A_run_is_shown_without_the_machines_and_reasons_of_other_clusters()
    {
        var sight = new ClusterScope(new HashSet<ClusterId> { Some.Cluster });
        var ring = new Refusal(Ring.Stopped, "In the test schedule secret, 7 failed.");

        var seen = ScopedSchedules.Of(Scheduled.Run(Web.Skip(ring), Db.Skip(ring)) with { Reason = ring }, sight)!;

        Assert.DoesNotMatch("secret|7", $"{seen.Reason} {Assert.Single(seen.Targets).Reason}");
        Assert.Null(ScopedSchedules.Of(Scheduled.Run(Db), sight));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("os~'debian'||name=='a)'")]
    public void Chosen_machines_are_a_filter_and_are_given_back_until_that_is_rewritten(string? typed)
    {
        var choice = new MachineChoice(["web"], ["it's"], ["wiki"]);

        var filter = MachineChoice.Join(choice, MachineChoice.And, typed)!;
        var rewritten = filter.Replace("wiki", "heir", StringComparison.Ordinal);

        Assert.Contains(@"tags=='web'||pool=='it\'s'||name=='wiki'", filter);
        Assert.Equal((choice, typed), MachineChoice.Split(choice, MachineChoice.And, filter));
        Assert.Equal((null, rewritten), MachineChoice.Split(choice, MachineChoice.And, rewritten));
    }

    private static Preview PreviewOf(Schedule schedule, Freeze freeze)
    {
        var context = new ScheduleContext(new() { Freezes = [freeze] }, schedule, new([new(Role.Operator)]), Some.Noon);
        return new(context, [Web, Db], new([]), perHost: 2);
    }
}
