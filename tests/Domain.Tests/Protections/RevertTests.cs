using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Protections;

/// <summary>What the server makes of a revert, and when it asks for a repair.</summary>
public sealed class RevertTests
{
    private const string Nginx = "unit nginx.service";
    private static readonly ProbeResult[] Down = [new(Nginx, "failed: exit-code")];
    private static readonly RepairReport Cured = new([], [new("libssl", "2", "1", IsHeld: true)]) { IsHealthy = true };
    private static readonly RepairReport InVain = new([], [new("nginx", "2", "1", IsHeld: true), new("libssl", "2", "1", IsHeld: false)]);

    private MachineUpdates ledger = new(null, null);
    private DateTimeOffset now = Noon;
    private int number;

    [Fact]
    public void A_reverted_update_holds_only_its_culprit_and_leaves_the_guest_healthy()
    {
        var repair = Cured with { Reverted = [.. Cured.Reverted, new("curl", "2", "1", IsHeld: false)] };

        var update = Update(new() { Failed = Down, Repair = repair });

        Assert.Equal(JobCode.Reverted, update.Failure!.Code);
        Assert.Contains(
            "Reverting libssl fixed it, and no data was lost. The next update installs these again: curl.", update.Failure.Message);
        Assert.Equal(["nginx"], update.Findings!.Packages.Select(package => package.Name));
        Assert.Equal(new Dictionary<string, string> { ["libssl"] = "2" }, RollbackHolds.Of(update, [update], [], now)!.Versions);
        Assert.Equal(["libssl=2"], FailedTask.Of(update, now)!.Undone);
        Assert.Equal(
            (null, UpdateOutcome.RolledBack, true), (ledger.Watch, UpdateLedger.OutcomeOf(update, ledger), ledger.Patches!.Applied));
    }

    [Fact]
    public void A_repair_that_has_failed_says_what_is_down_what_was_tried_and_what_a_rollback_would_lose()
    {
        var repair = Cured with { Restarted = ["nginx"], IsHealthy = false };

        var update = Update(new() { Failed = Down, Repair = repair, NoRollback = "a rollback would discard the data" });

        Assert.Equal(
            "Health checks failed after the update: nginx.service failed: exit-code. Restarting nginx did not help. "
            + "Reverting libssl did not help. Not rolled back: a rollback would discard the data.",
            update.Failure!.Message);
        Assert.True(ledger.Watch is { IsUnhealthy: true, IsRepairDue: false });
    }

    [Theory]
    [InlineData(false, "curl nginx")]
    [InlineData(true, "curl libssl nginx")]
    public void A_fix_that_was_reverted_in_vain_is_not_held_unless_a_rollback_has_helped(bool isRolledBack, string held)
    {
        var update = Update(new() { Failed = Down, Repair = InVain, RolledBack = isRolledBack });

        Assert.Equal(held.Split(' '), RollbackHolds.Of(update, [update], [], now)!.PackageNames.Order());
    }

    [Fact]
    public void A_users_rollback_announces_the_hold_of_what_was_reverted_in_vain()
    {
        var update = Update(new() { Failed = Down, Repair = InVain });

        var option = new RollbackOption(new(RestorePoint.NameFor(update.Id), now), update, [update]);

        Assert.Equal(["curl", "libssl", "nginx"], option.ListHolds(now).Order());
    }

    [Fact]
    public void A_fix_that_was_reverted_in_vain_and_installed_again_is_not_held()
    {
        var update = Update(new() { Failed = Down, Repair = RepairReport.Nothing with { Reinstalled = ["curl", "libssl"] } });

        Assert.Equal(["nginx"], RollbackHolds.Of(update, [update], [], now)!.PackageNames);
    }

    [Fact]
    public void A_fix_that_a_late_repair_has_reverted_in_vain_leaves_the_hold_on_its_update()
    {
        var update = Update(new() { Failed = [], Watched = [Nginx] });
        Check(update, Down);
        var hold = RollbackHolds.Of(update, [update], [], now)!;

        var rest = RollbackHolds.ReleaseCleared([hold], Repair(update, InVain));

        Assert.Equal(["curl", "nginx"], rest.Single().PackageNames.Order());
    }

    [Fact]
    public void A_late_failure_is_repaired_until_a_health_check_confirms_it_and_at_most_three_times()
    {
        var update = Update(new() { Failed = [], Watched = [Nginx] });
        Check(update, Down);

        foreach (var isRepeat in (bool[])[false, true, true])
        {
            Assert.True(ledger.Watch!.NeedsRepair(now));
            var option = ListSuspects(update).Single();
            Assert.Equal(new(update.Id) { IsAutomatic = true, IsRepeat = isRepeat }, option.OrderRepair(ledger.Watch));
            Repair(update, RepairReport.Nothing with { Restarted = ["nginx"], IsHealthy = true });
            Check(update, [new(Nginx, FollowUpComparison.JustStarted)]);
            Assert.True(ledger.Watch is { IsUnhealthy: true, IsRepairDue: false });
            Check(update, Down);
        }

        Assert.False(ledger.Watch!.NeedsRepair(now));
    }

    [Fact]
    public void A_late_revert_is_alerted_held_and_no_longer_offered()
    {
        var update = Update(new() { Failed = [], Watched = [Nginx] });
        Check(update, Down);

        var revert = Repair(update, Cured);
        Check(update, []);

        Assert.Equal((null, UpdateOutcome.RolledBack), (ledger.Watch, UpdateLedger.OutcomeOf(update, ledger)));
        Assert.Equal((JobCode.Reverted, "packages"), (ledger.InstallFailure!.Code, FailedTask.Of(revert, now)!.Source));
        Assert.Equal(["libssl"], RollbackHolds.OfRevert(revert, now)!.PackageNames);
        Assert.True(RollbackHolds.OfRevert(revert, now)!.IsOfRevert);
        Assert.Equal(["nginx", "curl"], RevertOption.List([update], ledger, now).Single().Packages.Select(package => package.Name));
    }

    [Fact]
    public void A_postponed_repair_stays_due_for_a_day_and_raises_no_second_alert()
    {
        var postponed = RepairReport.Nothing with { IsPostponed = true };
        var update = Update(new() { Failed = Down, InDoubt = true, NoRollback = "it depends on db", Repair = postponed });

        var repair = Repair(update, postponed);

        Assert.Null(FailedTask.Of(repair, now));
        Assert.Equal((true, false), (ledger.Watch!.NeedsRepair(now), ledger.Watch.NeedsRepair(now.AddDays(1))));
        Assert.True(RevertOption.List([update], ledger, now).Single().OrderRepair(ledger.Watch).IsUncertain);
    }

    [Theory]
    [InlineData(OperationOrigin.Schedule, true)]
    [InlineData(OperationOrigin.Person, false)]
    public void A_failure_after_a_reboot_is_repaired_unless_a_user_has_ordered_it(OperationOrigin origin, bool isDue)
    {
        var update = Update(new() { Failed = [] });

        var reboot = Entry(++number).Operation with { Work = WorkKind.Reboot, Origin = origin };
        End(reboot, new() { StillFailing = Down }, JobCode.UnhealthyAfterReboot);

        Assert.Equal(isDue, ledger.Watch!.NeedsRepair(now));
        Assert.True(ListSuspects(update).Single().OrderRepair(ledger.Watch).IsUncertain);
        Assert.Empty(RevertOption.List([update], ledger, now.AddDays(3)));
    }

    [Fact]
    public void A_request_for_a_package_that_was_not_saved_names_it()
    {
        var options = RevertOption.List([Update(new() { Failed = [] })], ledger, now);

        Assert.Contains("vim", RevertOption.Choose(options, update: null, ["nginx", "vim"]).Refusal!.Message);
        Assert.False(RevertOption.Choose(options, update: null, ["nginx"]).IsRefused);
    }

    [Theory] // These are the words of released agents.
    [InlineData(null, NoRollbackReason.None)]
    [InlineData("nothing was installed that a rollback could undo", NoRollbackReason.NothingInstalled)]
    [InlineData("nothing was installed that a rollback could undo; a rollback would discard the data", NoRollbackReason.NothingInstalled)]
    [InlineData("nothing shows that the update is the cause", NoRollbackReason.Unexplained)]
    [InlineData("nothing shows that a rollback would let web start", NoRollbackReason.Other)]
    public void The_reason_against_a_rollback_is_recognized(string? text, NoRollbackReason reason) =>
        Assert.Equal(reason, new Evidence { NoRollback = text }.GetNoRollbackReason());

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 35)]
    public void A_boot_only_clears_an_update_once_its_second_health_check_has_passed(bool staysHealthy, int days)
    {
        var update = Update(new() { Failed = [] });
        update = update with { Findings = update.Findings! with { Saved = new(3, []) { BootDays = 35 } } };

        var reboot = End(Entry(++number).Operation with { Work = WorkKind.Reboot }, new() { StillFailing = [], Watched = [Nginx] });
        Check(reboot, staysHealthy ? [] : Down);
        Check(reboot, []);

        Assert.Equal(TimeSpan.FromDays(days), RevertOption.List([update], ledger, now).Single().Until - update.ReportedAt);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Older_updates_are_not_examined_if_the_failure_has_another_cause(bool isInDoubt)
    {
        var update = Update(new() { Failed = [], Watched = [Nginx] });
        Check(update, Down);

        var repair = Follow(update) with { Work = WorkKind.Revert, HasOlderSuspect = true };
        End(repair, new() { Repair = RepairReport.Nothing, InDoubt = isInDoubt }, JobCode.RevertFailed);

        Assert.Equal(!isInDoubt, ledger.Watch!.NeedsRepair(now));
        Assert.Empty(ListSuspects(update));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_search_stops_at_an_update_that_could_not_be_installed_again(bool isLeftReverted)
    {
        var update = Update(new() { Failed = [] });
        End(Follow(update) with { Work = WorkKind.Reboot }, new() { StillFailing = Down }, JobCode.UnhealthyAfterReboot);

        var repair = Follow(update) with { Work = WorkKind.Revert, HasOlderSuspect = true };
        End(repair, new() { Repair = isLeftReverted ? InVain : RepairReport.Nothing }, JobCode.RevertFailed);

        Assert.Equal(!isLeftReverted, ledger.Watch!.NeedsRepair(now));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)] // it was migrated live
    public void An_update_from_last_week_is_only_suspected_if_the_guest_has_booted_with_its_node(bool hasBooted, int suspects)
    {
        var update = Update(new() { Failed = [] });
        update = update with { Findings = update.Findings! with { Saved = new(3, []) { BootDays = 35 } } };
        now += TimeSpan.FromDays(6);

        End(Follow(update) with { Work = WorkKind.Probe }, new() { Before = [new(Nginx)], StillFailing = Down, HasBooted = hasBooted });

        Assert.Equal(suspects, ListSuspects(update).Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_restart_after_a_run_is_only_made_up_for_if_it_had_to_wait_for_a_provider(bool isPostponed)
    {
        var task = Follow(Entry(++number).Operation) with { Work = WorkKind.Probe, IsScheduledCheck = true };
        var repair = isPostponed ? RepairReport.Nothing with { IsPostponed = true } : null;

        var check = End(task, new() { StillFailing = Down, Repair = repair }, JobCode.UnhealthyAfterRun);

        Assert.Equal((true, isPostponed), (ledger.Watch!.NeedsRepair(now), LateRepairs.MayOnlyRestart(ledger.Watch, check)));
    }

    [Fact]
    public void An_application_that_fails_late_is_restarted_only_once()
    {
        var task = Entry(++number, PatchMode.Apply).Operation with { Source = "application" };
        var update = End(task, new() { Failed = [], Watched = [Nginx] }, output: Findings("apply", "[]"));
        Check(update, Down);
        Assert.True(LateRepairs.MayOnlyRestart(ledger.Watch!, update));
        Assert.False(LateRepairs.MayOnlyRestart(ledger.Watch!, update with { Status = OperationStatus.Failed }));

        var restart = Follow(update) with { Work = WorkKind.Revert, Source = update.Source };
        End(restart, new() { Repair = new(["nginx"], []) { IsHealthy = true } });
        Check(update, Down);

        Assert.False(LateRepairs.MayOnlyRestart(ledger.Watch!, update));
    }

    private RevertOption[] ListSuspects(OperationRecord update) =>
        LateRepairs.ListSuspects(RevertOption.List([update], ledger, now), ledger);

    private OperationRecord Update(Evidence evidence)
    {
        const string Packages = """
            [{"name":"nginx","from":"1","to":"2"},{"name":"libssl","from":"1","to":"2"},{"name":"curl","from":"1","to":"2"}],
            "saved":{"days":3,"missing":[]}
            """;
        return End(Entry(++number, PatchMode.Apply).Operation, evidence, output: Findings("apply", Packages.ReplaceLineEndings("")));
    }

    private void Check(OperationRecord update, ProbeResult[] failing) =>
        End(Follow(update) with { Work = WorkKind.Probe }, new() { StillFailing = failing });

    private OperationRecord Repair(OperationRecord update, RepairReport report)
    {
        var evidence = new Evidence { Repair = report, Failed = report.Reverted is [] ? null : Down };
        var code = evidence.IsReverted() ? JobCode.Reverted : null;
        return End(Follow(update) with { Work = WorkKind.Revert }, evidence, report.IsHealthy ? code : JobCode.RevertFailed);
    }

    private OperationRecord Follow(OperationRecord update) =>
        Entry(++number).Operation with { Follows = update.Id, Origin = OperationOrigin.Automatic, CreatedAt = now.AddMinutes(5) };

    private OperationRecord End(OperationRecord task, Evidence evidence, string? code = null, string output = "")
    {
        now += TimeSpan.FromMinutes(5);
        var report = new JobReport(task.Id, code is null ? JobOutcome.Succeeded : JobOutcome.Failed, code)
        {
            Code = code,
            StandardOutput = output,
            Evidence = evidence,
            StartedAt = now,
        };
        var ended = OperationMachine.Report(task, report, now);
        ledger = UpdateLedger.Take(ledger, ended);
        return ended;
    }
}
