using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Releases.SomeUpgrade;

namespace NannyOrleans.Domain.Tests.Releases;

/// <summary>What the end of a release's plan, of a rehearsal and of an upgrade says, and what follows from it.</summary>
public sealed class ReleaseEndTests
{
    private const string Warning = """{"code":"php","message":"m","cure":"c","blocks":false},""";

    private static readonly MachineUpdates UpToDate = new(
        new(Some.Id(0), Some.Noon, 0, false, null) { SourcesSeen = ["compose"], Installed = new([new("list", Some.Noon)], Some.Noon) },
        null);

    private static readonly JobReport Unreachable =
        new(Some.Id(1), JobOutcome.Failed, "no answer") { Code = "repository-unreachable", StartedAt = Some.Noon };

    [Theory]
    [InlineData("""{"code":"room","message":"m","cure":"c","blocks":true}""")]
    [InlineData("""{"code":"room"}""")] // it does not say
    [InlineData("null")]
    public void An_obstacle_that_may_block_is_never_lost_and_its_plan_is_no_plan(string obstacle)
    {
        var warnings = string.Concat(Enumerable.Repeat(Warning, 60));
        var plan = End(Entry(PatchMode.DryRun), Report(PatchMode.DryRun, $"\"obstacles\":[{warnings}{obstacle}],"));
        Assert.Equal((OperationStatus.Succeeded, Obstacle.MaxCount), (plan.Status, plan.AllObstacles.Count));
        Assert.Equal(JobCode.UpgradeBlocked, NoPlan(plan));
    }

    [Fact]
    public void The_hosts_obstacles_join_the_servers_and_a_warning_blocks_nothing()
    {
        var entry = Entry(PatchMode.DryRun);
        entry = entry with { Operation = entry.Operation with { Obstacles = [new("of-server", "m", "c", Blocks: false)] } };
        var plan = End(entry, Report(PatchMode.DryRun) with { Obstacles = [new("no-copy", "m", "c", Blocks: false)] });
        Assert.Equal(["of-server", "no-copy"], plan.AllObstacles.Select(obstacle => obstacle.Code));
        Assert.Null(NoPlan(plan));
        Assert.Equal(JobCode.UpgradeBlocked, NoPlan(End(entry, Report(PatchMode.DryRun) with { Obstacles = [new("n", "m", "c", true)] })));
    }

    [Fact]
    public void What_a_guest_says_is_bounded_and_cleaned_also_beside_an_error()
    {
        var said = $$"""
            {"mode":"apply","error":{"code":"upgrade-blocked","message":"m"},"release":{"from":"\u001b[2J","free_bytes":-1,
             "packages":[null,{"name":"mc"},{"name":"{{new string('a', 999)}}","to":"2"}],"held":[null,"a\nb"]} }
            """;
        var release = PatchFindings.Read(said, SourceName.Release)!.Release!;
        Assert.Equal(("?[2J", "", null, "a b"), (release.From, release.To, release.FreeBytes, Assert.Single(release.Held)));
        Assert.Equal(256, Assert.Single(release.Packages).Name.Length);
        Assert.Null(PatchFindings.Read(said, SourceName.Packages)!.Release);

        // Without its details a plan would seem to have no obstacles.
        Assert.Null(PatchFindings.Read(Some.Findings(packages: Step), SourceName.Release));
        Assert.Null(PatchFindings.Read(Some.Findings("apply", """[{"name":"mc","to":"2"}]"""), SourceName.Release));
    }

    [Fact]
    public void Steps_are_stored_when_they_are_news_and_make_sense()
    {
        var running = Say(Entry(PatchMode.Apply).Operation, new(["Download", "Install"], 1, 500, "\u001b"));
        Assert.Equal((1, 100, "?"), (running.Steps!.Current, running.Steps.Percent, running.Steps.Detail));
        Assert.Same(running, Say(running, new(["Download", "Install"], 1, 500, "\u001b")));
        Assert.Same(running, Say(running, new(["Download"], 1)));
        Assert.Same(running.Steps, OperationMachine.Report(running, Unreachable, Some.Noon).Steps);

        static OperationRecord Say(OperationRecord known, StepProgress steps) =>
            OperationMachine.Report(known, new(known.Id, JobOutcome.Running, null) { Steps = steps }, Some.Noon);
    }

    [Fact]
    public void A_rehearsal_is_good_only_with_a_good_copy_or_nothing_to_try()
    {
        var (entry, report) = (Entry(PatchMode.DryRun, rehearses: true), Report(PatchMode.DryRun));
        Assert.Equal(JobCode.NoCopy, End(entry, report).Failure?.Code);
        Assert.Null(End(entry, report with { StandardOutput = Some.Findings() }).Failure);
        var worse = End(entry, report with { Rehearsal = new(1, [new("unit dovecot.service", "failed")], [], []) });
        Assert.Equal((JobCode.RehearsalFailed, "plan-failed"), (worse.Failure?.Code, NoPlan(worse)));
    }

    [Theory]
    [InlineData(SourceName.Release, false)]
    [InlineData(SourceName.Release, true)]
    [InlineData(SourceName.Packages, true)]
    public void A_plan_or_rehearsal_that_fails_leaves_no_mark_alert_or_diagnosis(string source, bool rehearses)
    {
        var failed = End(Entry(PatchMode.DryRun, rehearses: rehearses, source: source), Unreachable);
        Assert.Same(UpToDate, UpdateLedger.Take(UpToDate, failed));
        Assert.Null(OperationTarget.ChecksAfter(failed));
        Assert.Null(FailedTask.Of(failed, Some.Noon));
    }

    [Fact]
    public void The_next_release_is_no_pending_update()
    {
        var plan = End(Entry(PatchMode.DryRun), Report(PatchMode.DryRun));
        Assert.Same(UpToDate, UpdateLedger.Take(UpToDate, plan));
        Assert.Equal(RowChange.None, UpdateLedger.ChangeOf(plan));
    }

    [Fact]
    public void A_rehearsal_of_packages_that_fails_on_its_copy_has_still_checked_the_original()
    {
        var report = Unreachable with
        {
            Code = JobCode.RehearsalFailed,
            StandardOutput = Some.Findings(packages: """[{"name":"mc","from":"1","to":"2"}]"""),
            Evidence = new() { Failed = [new("unit shop.service", "failed")] },
        };
        var failed = End(Entry(PatchMode.DryRun, rehearses: true, source: SourceName.Packages), report);
        var after = UpdateLedger.Take(UpToDate, failed);
        Assert.Equal((JobCode.RehearsalFailed, null), (failed.Failure?.Code, failed.Evidence));
        Assert.Equal((1, null, RowChange.Lists), (after.Patches!.Pending, after.Trouble, UpdateLedger.ChangeOf(failed)));
    }

    [Fact]
    public void After_an_upgrade_nothing_of_the_old_release_stands_and_a_check_is_due()
    {
        var upgrade = Upgraded(Report(PatchMode.Apply, "\"packages\":[{\"name\":\"mc\",\"to\":\"2\"}],"));
        var after = UpdateLedger.Take(UpToDate, upgrade);
        Assert.Null(after.OtherSources);
        Assert.Equal((null, true, null), (after.Patches!.Pending, after.Patches.Applied, after.Patches.Installed));
        Assert.Equal(["compose"], after.Patches.SourcesSeen);
        Assert.Equal(["mc"], UpdateLedger.Installed(upgrade));
    }

    [Fact]
    public void An_upgrade_that_makes_its_guest_worse_gets_aftercare_under_the_key_of_its_alert()
    {
        var upgrade = Upgraded(Report(PatchMode.Apply) with { Evidence = new() { Failed = [new("unit dovecot.service", "failed")] } });
        var after = UpdateLedger.Take(UpToDate, upgrade).Patches!;
        Assert.Equal((true, null), (after.Watch!.IsUnhealthy, after.UnfinishedRelease));
        Assert.Equal(after.Source, FailedTask.Of(upgrade, Some.Noon)!.Source);
    }

    [Theory]
    [InlineData("python", PatchMode.DryRun, true)]
    [InlineData("php-in-web-server", PatchMode.DryRun, true)]
    [InlineData("php", PatchMode.DryRun, false)] // each container with PHP has it, also one that is cured
    [InlineData("sysctl", PatchMode.DryRun, false)] // it is cured before
    [InlineData("python", PatchMode.Apply, false)] // it is too late to choose
    public void A_warning_that_is_cured_after_the_upgrade_names_the_choice_to_keep_it(string code, PatchMode mode, bool isNamed)
    {
        var task = End(Entry(mode), Report(mode, $$"""  "obstacles":[{"code":"{{code}}","message":"m","cure":"c","blocks":false}],"""));
        Assert.Equal(isNamed, Assert.Single(task.AllObstacles).Cure.Contains("--keep-if-worse", StringComparison.Ordinal));
    }

    [Fact]
    public void Only_an_upgrade_that_is_rolled_back_is_held_and_it_says_how_to_keep_it()
    {
        var worse = Report(PatchMode.Apply) with { Evidence = new() { Failed = [new("unit dovecot.service", "failed")] } };
        var kept = Upgraded(worse);
        var undone = Upgraded(worse with { Evidence = worse.Evidence with { RolledBack = true } });
        var cleared = Upgraded(worse with { Evidence = undone.Evidence! with { StillFailing = worse.Evidence.Failed } });

        Assert.Null(RollbackHolds.Of(kept, [kept], [], Some.Noon));
        Assert.Equal([ReleaseStep.Item], RollbackHolds.Of(undone, [undone], [], Some.Noon)!.PackageNames);
        Assert.EndsWith("nannyctl release-upgrade start web --again --keep-if-worse", undone.Failure!.Message);
        Assert.Equal(UpgradeRepairs.TryAgain, FailureAdvice.For(undone.Failure).Cure);
        Assert.All([kept, cleared], upgrade => Assert.DoesNotContain("--keep-if-worse", upgrade.Failure!.Message));
    }

    [Fact]
    public void An_upgrade_that_stops_halfway_stays_in_sight_until_a_person_checks_and_unfinished_until_it_is_repaired()
    {
        var failed = Upgraded(Unreachable with { Code = "hook-failed", Evidence = new() { Snapshot = new("nanny-1", Some.Noon) } });
        Assert.Equal("13", RollbackHolds.Of(failed, [failed], [], Some.Noon)!.Versions!["release:debian"]);
        var unfinished = UpdateLedger.Take(UpToDate, failed);
        var refusedCheck = End(Some.Entry(5), Unreachable with { Code = "release-mismatch" });
        Assert.Equal("13", UpdateLedger.Take(unfinished, refusedCheck).Patches!.UnfinishedRelease);
        Assert.Null(UpdateLedger.Take(unfinished, Upgraded(Report(PatchMode.Apply)) with { Id = Some.Id(4) }).Patches!.UnfinishedRelease);

        var known = UpdateLedger.Take(unfinished, Check(2, OperationOrigin.Automatic));
        Assert.Equal((0, "hook-failed"), (known.Patches!.Pending, known.Trouble?.Failure.Code));
        Assert.False(UpdateLedger.HasEnded(known.Patches, failed.Failure!.Code, failed.ReportedAt!.Value));

        known = UpdateLedger.Take(known, Check(3, OperationOrigin.Person));
        Assert.Equal((null, null), (known.Trouble, known.Patches!.UnfinishedRelease));

        static OperationRecord Check(int number, OperationOrigin origin) =>
            End(Some.Entry(number).From(origin), Report(PatchMode.DryRun) with { StandardOutput = Some.Findings() });
    }

    private static OperationRecord Upgraded(JobReport report) =>
        End(Entry(PatchMode.Apply), report) with { Versions = ["release:debian=13"] };

    private static string? NoPlan(OperationRecord plan) => PinnedPlan.Of(plan.Id, plan, plan.Target).Refusal?.Code;
}
