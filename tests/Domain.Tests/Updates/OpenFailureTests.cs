using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Updates;

/// <summary>When a failure ends, which work is blamed for a breakage, and which restore point is the last good one.</summary>
public sealed class OpenFailureTests
{
    private static readonly ProbeResult[] Well = [new("unit shop.service")];
    private static readonly ProbeResult[] Dead = [new("unit shop.service", "failed")];

    private MachineUpdates ledger = new(null, null);
    private int number;

    [Fact]
    public void An_undone_update_stays_open_until_each_of_its_packages_is_installed()
    {
        var undone = Take(Undone("shop=2", "libc6=2"));
        var night = Take(Install() with { Exclusions = ["shop", "libc6"], Findings = Found(PatchMode.Apply, [], "shop", "libc6") });
        Take(Check() with { Findings = Found(PatchMode.DryRun, [], "shop", "libc6"), Origin = OperationOrigin.Person });
        Assert.Equal(UpdateOutcome.Good, UpdateLedger.OutcomeOf(night, ledger));
        Assert.False(HasEnded(undone));
        Assert.Equal(undone.Id, ledger.Trouble?.Operation);

        Take(Install("shop=3") with { Exclusions = ["libc6"] });
        Assert.False(HasEnded(undone));

        Take(Install("libc6=2"));
        Assert.True(HasEnded(undone));
        Assert.Null(ledger.Trouble);

        // The next ring never gets the version that was replaced instead of installed again.
        var rejected = RingRejection.Of(undone, Assert.Single(RingRejection.In(ledger)), "debian");
        Assert.Equal("shop", Assert.Single(rejected).Version.Name);
    }

    [Fact]
    public void The_failure_of_an_undone_update_names_what_was_installed_again()
    {
        Take(Undone("shop=2", "libc6=2"));
        Assert.Null(UpdateLedger.ReinstalledIn(ledger.Trouble!.Failure));
        Take(Install("libc6=2") with { Exclusions = ["shop"] });
        Assert.Equal("Installed again since then: libc6.", UpdateLedger.ReinstalledIn(ledger.Trouble!.Failure));
    }

    [Fact]
    public void A_service_that_does_not_start_after_a_protected_update_has_only_the_alert_of_its_worse_machine()
    {
        var broken = Take(Broken() with { Failure = new(JobCode.ServiceFailed, "shop does not start.") });
        Assert.True(ledger.Watch?.IsUnhealthy);
        Assert.Null(Domain.Alerts.FailedTask.Of(broken, Noon));
        Assert.NotNull(Domain.Alerts.FailedTask.Of(broken with { Evidence = null }, Noon));
    }

    [Fact]
    public void A_package_that_failed_to_install_before_the_rollback_is_rejected_in_the_version_of_its_hold()
    {
        var undone = Take(Undone() with { Findings = Found(PatchMode.Apply, []) with { Failed = ["shop"] } });
        RingResult[] trials = [new(Noon, [], [new("debian", "shop", "2")]), new(Noon.AddDays(2), [], [new("debian", "shop", "3")])];
        Assert.Empty(Tested());

        Take(Check() with { Exceptions = [HoldOf(undone)], Findings = Found(PatchMode.DryRun, [], "shop") });
        Take(Install("shop=3"));
        Assert.Equal("3", Assert.Single(Tested()).Version);

        IReadOnlyList<PackageVersion> Tested() =>
            new Ring("test", 1).Tested(trials, RingRejection.Of(undone, RingRejection.In(ledger).Single(), "debian"), Noon.AddDays(4));
    }

    [Fact]
    public void A_plan_loses_its_target_when_a_version_is_not_tested_any_more()
    {
        var plan = Check() with { Findings = Found(PatchMode.DryRun, ["shop=2"]) };
        var ready = Schedules.Scheduled.Run(new RunTarget("a", "a", Key) { Plan = plan.Id }) with { Status = RunStatus.Ready };
        Assert.Same(ready, RunPlans.WithoutUntested(ready, [plan], [new("", "shop", "2")]));
        Assert.Equal(TargetStatus.Skipped, RunPlans.WithoutUntested(ready, [plan], []).Targets[0].Status);

        var withdrawn = RunPlans.WithoutUntested(ready with { Status = RunStatus.Running }, [plan], []).Targets[0];
        Assert.Equal((true, RunPlans.NotTestedYet), (withdrawn.IsOpen, withdrawn.Reason?.Code));
    }

    [Fact]
    public void A_night_that_finds_only_held_updates_ends_no_failure()
    {
        var failed = Take(Failed("install-failed"));
        Take(Install() with { Findings = Found(PatchMode.Apply, [], "shop") });
        Assert.False(HasEnded(failed));
    }

    [Fact]
    public void An_update_that_has_failed_counts_as_failed_while_its_services_are_watched()
    {
        var failed = Take(Failed("command-after-failed") with { Evidence = new() { Failed = [], Watched = [Well[0].Name] } });
        Assert.NotNull(ledger.Watch);
        Assert.Equal(UpdateOutcome.Failed, UpdateLedger.OutcomeOf(failed, ledger));
    }

    [Fact]
    public void A_later_failure_that_ends_does_not_end_an_earlier_one()
    {
        var undone = Take(Undone("shop=2"));
        var full = Take(Failed("no-space"));
        Take(Install("mc=2") with { Exclusions = ["shop"] });
        Assert.Equal((false, true), (HasEnded(undone), HasEnded(full)));
        Assert.Equal(undone.Id, ledger.Trouble?.Operation);
    }

    [Fact]
    public void A_package_that_a_person_has_installed_in_the_guest_is_not_missing()
    {
        var undone = Take(Undone("shop=2"));
        Take(Check() with { SecurityOnly = true });
        Take(Check() with { Exclusions = ["sh*"] });
        Assert.False(HasEnded(undone));
        Take(Check());
        Assert.True(HasEnded(undone));
    }

    [Fact]
    public void A_fix_that_no_mirror_offers_stays_open_though_nothing_is_pending()
    {
        var found = Found(PatchMode.Apply, []) with { SecurityLeftOpen = ["openssl"] };
        var leftOpen = Take(Failed(OperationMachine.SecurityLeftOpen) with { Findings = found });
        Take(Check());
        Take(Install());
        Assert.False(HasEnded(leftOpen));
        Assert.Equal(OperationMachine.SecurityLeftOpen, ledger.Trouble?.Failure.Code);

        Take(Install("openssl=2") with { Only = ["openssl"] });
        Assert.True(HasEnded(leftOpen));
    }

    [Fact]
    public void The_installation_of_a_part_does_not_end_the_failure_of_all()
    {
        var full = Take(Failed("no-space"));
        Take(Install("mc=2") with { SecurityOnly = true });
        Take(Install("vim=2") with { Only = ["vim"], Findings = Found(PatchMode.Apply, ["vim=2"], "shop") });
        Assert.False(HasEnded(full));
        Take(Install("shop=2"));
        Assert.True(HasEnded(full));
    }

    [Fact]
    public void A_person_ends_a_failure_and_the_update_stays_rolled_back()
    {
        var undone = Take(Undone("shop=2"));
        Take(Next() with { Work = WorkKind.Acceptance, Follows = undone.Id });
        Assert.True(HasEnded(undone));
        Assert.Null(ledger.Trouble);
        Assert.Single(RingRejection.In(ledger));
    }

    [Fact]
    public void An_undone_update_of_data_format_3_stays_open()
    {
        var undone = Take(Undone("shop=2"));
        ledger = ledger.With(ledger.Patches! with { Outcomes = null });
        Take(Install() with { Exclusions = ["shop"], Exceptions = [HoldOf(undone)], Findings = Found(PatchMode.Apply, [], "shop") });
        Assert.False(HasEnded(undone));
        Assert.Equal(1, ledger.Patches!.HeldAfterRollback);
    }

    [Fact]
    public void A_ledger_stays_small_whatever_a_guest_says()
    {
        string[] many = [.. Enumerable.Range(0, 5000).Select(at => $"package-{at}=2")];
        for (var night = 0; night < 30; night++)
        {
            Take(Undone(many));
            Take(Failed("no-space"));
        }

        var outcomes = ledger.Patches!.Outcomes!;
        Assert.Equal(20, outcomes.Count);
        Assert.Single(outcomes, recorded => recorded.Outcome is UpdateOutcome.Failed);
        Assert.InRange(outcomes.SelectMany(recorded => recorded.Missing ?? []).Sum(item => item.Name.Length + 1), 30_000, 32 * 1024);
    }

    [Theory]
    [InlineData(OperationKind.Reboot, true, false)]
    [InlineData(OperationKind.Patch, true, false)]
    [InlineData(OperationKind.Patch, false, true)] // the service had died before the second update began
    public void Work_that_is_still_watched_is_not_blamed_for_what_the_next_update_breaks(OperationKind kind, bool wasWell, bool isEarlier)
    {
        var watched = new Evidence { Before = Well, Failed = [], Watched = [Well[0].Name] };
        PatchMode? mode = kind is OperationKind.Patch ? PatchMode.Apply : null;
        var earlier = Take(Install("mc=2") with { Kind = kind, Mode = mode, Evidence = watched });
        var breaking = Take(Broken() with { Evidence = new() { Before = wasWell ? Well : Dead, Failed = Dead } });
        Assert.Equal(isEarlier ? earlier.Id : breaking.Id, UpdateLedger.LastGoodBefore(ledger));
        Assert.Equal(UpdateOutcome.Unhealthy, UpdateLedger.OutcomeOf(breaking, ledger));
    }

    [Fact]
    public void Work_without_a_snapshot_points_to_no_older_one() =>
        Assert.Null(RestorePoint.Before(Id(2), [new(RestorePoint.NameFor(Id(1)), Noon)]));

    [Fact]
    public void A_guest_that_is_worse_goes_back_to_before_the_breakage_and_must_pass_the_probes_from_then()
    {
        var breaking = Take(Broken());
        var harmless = Take(Install("mc=2") with { Evidence = new() { Before = Dead, Failed = [] } });
        var guest = Container() with { Snapshots = [PointOf(breaking), PointOf(harmless)] };
        var options = RollbackOption.Marked(RollbackOption.All(guest, [harmless, breaking], []), ledger, breaking);

        var marks = options.Select(option => (option.IsDefault, option.IsLastGood, option.IsOfUnhealthyGuest));
        Assert.Equal([(false, false, true), (true, true, false)], marks);
        Assert.Equal(Well, options[0].MustPass);

        var withoutIt = RollbackOption.All(guest with { Snapshots = [PointOf(harmless)] }, [harmless, breaking], []);
        Assert.False(Assert.Single(RollbackOption.Marked(withoutIt, ledger, breaking)).IsDefault);

        static RestorePoint PointOf(OperationRecord update) => new(RestorePoint.NameFor(update.Id), update.StartedAt!.Value);
    }

    [Fact]
    public void The_rollback_of_a_VM_makes_all_its_sources_unknown_and_keeps_the_update_that_ends_after_it()
    {
        Take(Check());
        Take(Check() with { Source = ComposeImages.Name, Findings = Found(PatchMode.DryRun, []) with { Applications = [] } });
        var undone = Undone("shop=2");
        ledger = UpdateLedger.TakeRollbackOfVm(ledger, Next() with { Work = WorkKind.Rollback });
        Assert.All(ledger.All, summary => Assert.Equal((null, null, true), (summary.Pending, summary.ListedAt, summary.Applied)));

        Take(undone);
        Assert.Equal(undone.Id, ledger.Trouble?.Operation);
    }

    [Fact]
    public void The_rollback_of_a_VM_that_comes_after_the_end_of_its_update_leaves_that_failure_in_sight()
    {
        Take(Check());
        Take(Check() with { Source = ComposeImages.Name, Findings = Found(PatchMode.DryRun, []) with { Applications = [] } });
        var undone = Take(Undone() with { Findings = null });

        ledger = UpdateLedger.TakeRollbackOfVm(ledger, Next() with { Id = undone.Id.Derive("back"), Work = WorkKind.Rollback });

        Assert.Equal(undone.Id, ledger.Trouble?.Operation);
        Assert.Equal(undone.Id, ledger.Patches!.Last!.Operation);
        Assert.Null(ledger.Of(ComposeImages.Name)!.ListedAt);
    }

    private static AppliedHold HoldOf(OperationRecord undone) => new(undone.Id.Value, ["shop"], null)
    {
        Versions = new Dictionary<string, string> { ["shop"] = "2" },
        IsOfRollback = true,
    };

    private bool HasEnded(OperationRecord failed) => UpdateLedger.HasEnded(ledger.Patches, failed.Failure!.Code, failed.ReportedAt!.Value);

    private OperationRecord Take(OperationRecord ended)
    {
        ledger = UpdateLedger.Take(ledger, ended);
        return ended;
    }

    private OperationRecord Next()
    {
        var at = Noon.AddMinutes(++number);
        return Entry(number, PatchMode.Apply).Operation with
        {
            Status = OperationStatus.Succeeded,
            Origin = OperationOrigin.Schedule,
            StartedAt = at,
            CompletedAt = at,
            ReportedAt = at,
        };
    }

    private OperationRecord Install(params string[] versions) => Next() with { Findings = Found(PatchMode.Apply, versions) };

    private OperationRecord Check() => Next() with { Mode = PatchMode.DryRun, Findings = Found(PatchMode.DryRun, []) };

    private OperationRecord Failed(string code) => Next() with { Status = OperationStatus.Failed, Failure = new(code, "No.") };

    private OperationRecord Broken() => Failed(JobCode.ProbeFailed) with
    {
        Findings = Found(PatchMode.Apply, ["shop=2"]),
        Evidence = new() { Before = Well, Failed = Dead },
    };

    private OperationRecord Undone(params string[] versions) => Failed(JobCode.RolledBack) with
    {
        Findings = Found(PatchMode.Apply, versions),
        Evidence = new() { Failed = Dead, RolledBack = true },
    };

    private static PatchFindings Found(PatchMode mode, string[] versions, params string[] held)
    {
        var packages = versions.Select(version => version.Split('='))
            .Select(parts => new PackageChange(parts[0], "1", parts[1], false, null));
        return new(mode, [.. packages], [], [.. held.Select(name => new HeldPackage(name, "excluded"))], [], [], false, [], null);
    }
}
