using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Updates;

public sealed class UpdateLedgerTests
{
    private const string Nginx = """[{"name":"nginx","from":"1","to":"2","security":false,"origin":null}]""";

    private static readonly MachineUpdates Nothing = new GuestState().Updates;

    [Theory]
    [InlineData(Nginx, 1)]
    [InlineData("[]", 0)]
    public void A_check_that_worked_says_how_many_updates_are_pending(string packages, int pending) =>
        Assert.Equal(pending, PackagesAfter(Check(1, minute: 0, packages)).Pending);

    [Theory]
    [InlineData(JobOutcome.Failed, "")]
    [InlineData(JobOutcome.Failed, """{"mode":"apply","error":{"code":"repository-unreachable","message":"No answer."}}""")]
    [InlineData(JobOutcome.Interrupted, """{"mode":"apply","error":{"code":"repository-unreachable","message":"No answer."}}""")]
    [InlineData(JobOutcome.Succeeded, """{"mode":"apply","error":{"code":"repository-unreachable","message":"No answer."}}""")]
    public void A_check_that_failed_is_not_zero_updates(JobOutcome outcome, string output)
    {
        var known = PackagesAfter(Ended(1, PatchMode.DryRun, minute: 0, outcome, output));

        Assert.Null(known.Pending);
        Assert.Null(known.RebootRequired);
        Assert.NotNull(known.Failure);
    }

    [Fact]
    public void Cancelling_a_running_check_keeps_the_earlier_result()
    {
        var known = UpdateLedger.Take(Nothing, Check(1, minute: 0, Nginx));

        Assert.Same(known, UpdateLedger.Take(known, Ended(2, PatchMode.DryRun, minute: 4, JobOutcome.Cancelled, "")));
    }

    [Fact]
    public void What_ended_earlier_and_is_reported_late_changes_nothing()
    {
        var known = UpdateLedger.Take(Nothing, Check(1, minute: 10, Nginx));

        Assert.Same(known, UpdateLedger.Take(known, Check(2, minute: 5, "[]")));
    }

    [Fact]
    public void What_was_ordered_earlier_and_ended_later_counts() =>
        Assert.Equal(0, PackagesAfter(Check(2, minute: 5, Nginx), Check(1, minute: 10, "[]")).Pending);

    [Fact]
    public void A_failed_installation_keeps_the_known_updates_and_stays_in_sight_after_a_scheduled_check()
    {
        var failed = Ended(2, PatchMode.Apply, minute: 5, JobOutcome.Failed, "");
        var scheduled = Check(3, minute: 10, Nginx) with { Origin = OperationOrigin.Schedule };

        Assert.Equal(1, PackagesAfter(Check(1, minute: 0, Nginx), failed).Pending);
        Assert.Equal(Id(2), PackagesAfter(Check(1, minute: 0, Nginx), failed, scheduled).FailedInstall?.Operation);
        Assert.Null(PackagesAfter(failed, scheduled with { Origin = OperationOrigin.Person }).FailedInstall);
    }

    [Fact]
    public void A_check_of_one_source_says_nothing_of_another()
    {
        var known = UpdateLedger.Take(Nothing, Check(1, minute: 0, Nginx));
        known = UpdateLedger.Take(known, Check(2, minute: 5, "[]") with { Source = "images" });

        Assert.Equal(1, known.Of(SourceName.Packages)?.Pending);
        Assert.Equal(0, known.Of("images")?.Pending);
    }

    [Fact]
    public void After_a_restart_nobody_knows_whether_another_is_needed()
    {
        var needed = Nothing.With(new(Id(1), Noon, 3, true, null));
        var restart = Ended(2, PatchMode.Apply, minute: 5, JobOutcome.Succeeded, "") with
        {
            Kind = OperationKind.Reboot,
            Mode = null,
            Status = OperationStatus.Succeeded,
        };

        var restarted = UpdateLedger.Take(needed, restart);
        var summary = restarted.Of(SourceName.Packages)!;
        Assert.Equal((3, null, Id(2)), (summary.Pending, summary.RebootRequired, summary.RestartedBy));
        Assert.Same(restarted, UpdateLedger.Take(restarted, restart));
        Assert.Same(restarted, UpdateLedger.Copy(restarted, needed.Of(SourceName.Packages)!));
        Assert.Equal(summary, UpdateLedger.Copy(needed, summary).Of(SourceName.Packages));

        var refused = restart with { StartedAt = null };
        Assert.Same(needed, UpdateLedger.Take(needed, refused));
        var failed = restart with { Status = OperationStatus.Failed };
        Assert.Null(UpdateLedger.Take(needed, failed).Of(SourceName.Packages)!.RebootRequired);
        var notNeeded = Nothing.With(new(Id(1), Noon, 3, false, null));
        Assert.Same(notNeeded, UpdateLedger.Take(notNeeded, restart));
    }

    [Theory]
    [InlineData(true, false, null)]
    [InlineData(true, true, true)]
    [InlineData(false, false, false)]
    public void After_an_installation_that_failed_midway_a_restart_may_be_needed(bool hasStarted, bool before, bool? after)
    {
        var known = Nothing.With(new(Id(1), Noon, 3, before, null));
        var failed = Ended(2, PatchMode.Apply, minute: 5, JobOutcome.Failed, "") with { StartedAt = hasStarted ? Noon : null };

        var summary = UpdateLedger.Take(known, failed).Of(SourceName.Packages)!;
        Assert.Equal((3, after), (summary.Pending, summary.RebootRequired));
    }

    [Fact]
    public void Where_a_repository_marks_nothing_the_number_of_security_updates_is_not_zero()
    {
        var check = Check(1, minute: 0, Nginx.Replace("\"origin", "\"security_unknown\":true,\"origin", StringComparison.Ordinal));
        Assert.True(PackagesAfter(check) is { Pending: 1, Security: null });
        Assert.True(UpdateLedger.TakeList(new([], []), check, Noon) is { Pending: [{ SecurityUnknown: true }], Exposures: [{ SecurityUnknown: true }] });
    }

    [Fact]
    public void A_fix_that_a_preference_hides_is_a_pending_security_update()
    {
        const string Held = """
            "held":[{"name":"libtls","reason":"preference","security":true,"from":"1","to":"2"}]
            """;
        var check = Ended(1, PatchMode.DryRun, 0, JobOutcome.Succeeded, Findings().Replace("\"held\":[]", Held, StringComparison.Ordinal));
        Assert.True(PackagesAfter(check) is { Pending: 1, Security: 1 });
        Assert.True(UpdateLedger.TakeList(new([], []), check, Noon).Exposures is [{ Security: true, Available: "2" }]);
    }

    [Fact]
    public void A_gap_outlasts_a_run_that_failed_and_ends_with_one_that_finds_none()
    {
        var output = Findings()[..^1] + ""","gaps":[{"code":"no-security-archive","message":"Add it."}],"services_to_restart":["web"]}""";
        var found = Ended(1, PatchMode.DryRun, minute: 0, JobOutcome.Succeeded, output);
        var failed = Ended(2, PatchMode.Apply, minute: 5, JobOutcome.Failed, "");

        Assert.True(PackagesAfter(found) is { Gaps: [{ Code: "no-security-archive" }], OldServices: ["web"] });
        Assert.True(PackagesAfter(found, failed) is { Gaps: [_], OldServices: null });
        Assert.Null(PackagesAfter(found, failed, Check(3, minute: 10, "[]")).Gaps);
    }

    [Fact]
    public void A_fix_that_is_kept_back_or_lies_above_an_ordinary_update_is_one_security_update()
    {
        const string Lists = """
            "packages":[{"name":"nginx","from":"1","to":"2"}],"kept_back":["mc","zfs"],"kept_back_security":["zfs"],"removed":[],"failed":[],
            "held":[{"name":"nginx","reason":"preference","security":true,"from":"1","to":"3"}]
            """;
        var check = Ended(1, PatchMode.DryRun, 0, JobOutcome.Succeeded, $$"""{"mode":"dry-run",{{Lists}}}""");
        Assert.True(PackagesAfter(check) is { Pending: 3, Security: 2 });
        Assert.Equal([true, false, true], UpdateLedger.TakeList(new([], []), check, Noon).Pending.Select(update => update.Security));
        Assert.Empty(UpdateLedger.Installed(Ended(2, PatchMode.Apply, 5, JobOutcome.Succeeded, $$"""{"mode":"apply",{{Lists}}}""")));
    }

    [Theory]
    [InlineData("[\"zfs\"]", RowChange.Installs)]
    [InlineData("[]", RowChange.None)]
    public void What_apt_has_installed_beside_an_update_that_would_remove_is_closed(string keptBack, RowChange change)
    {
        var output = $$$"""{"mode":"apply","packages":{{{Nginx}}},"kept_back":{{{keptBack}}},"error":{"code":"would-remove","message":"No."}}""";
        var ended = Ended(1, PatchMode.Apply, 0, JobOutcome.Failed, output);
        Assert.Equal((OperationStatus.Failed, change), (ended.Status, UpdateLedger.ChangeOf(ended)));
        Assert.NotEqual(0, PackagesAfter(ended).Pending);
    }

    [Fact]
    public void A_service_that_did_not_start_stays_in_sight_until_a_person_looks()
    {
        var output = Findings("apply")[..^1] + ""","services_failed":["web"],"error":{"code":"service-failed","message":"web is down."}}""";
        var failed = Ended(1, PatchMode.Apply, minute: 0, JobOutcome.Failed, output);
        var daily = Check(2, minute: 5, "[]") with { Origin = OperationOrigin.Automatic };
        var nextNight = Ended(3, PatchMode.Apply, minute: 10, JobOutcome.Succeeded, Findings("apply")) with { Origin = OperationOrigin.Schedule };
        var byPerson = Check(4, minute: 15, "[]") with { Origin = OperationOrigin.Person };

        var unseen = PackagesAfter(failed, daily, nextNight);
        Assert.Equal("web is down.", unseen.Trouble?.Failure.Message);
        Assert.False(UpdateLedger.HasEnded(unseen, "service-failed", Noon));
        Assert.True(UpdateLedger.HasEnded(PackagesAfter(failed, daily, nextNight, byPerson), "service-failed", Noon));
    }

    private static PatchState PackagesAfter(params OperationRecord[] ended) =>
        ended.Aggregate(Nothing, UpdateLedger.Take).Of(SourceName.Packages)!;

    private static OperationRecord Check(int number, int minute, string packages) =>
        Ended(number, PatchMode.DryRun, minute, JobOutcome.Succeeded, Findings(packages: packages));

    // All are ordered at noon, and end at their minute.
    private static OperationRecord Ended(int number, PatchMode mode, int minute, JobOutcome outcome, string output)
    {
        var at = Noon.AddMinutes(minute);
        var result = new JobReport(Id(number), outcome, null) { StandardOutput = output, StartedAt = Noon, CompletedAt = at };
        return OperationMachine.Report(Entry(number, mode).Operation, result, at);
    }
}
