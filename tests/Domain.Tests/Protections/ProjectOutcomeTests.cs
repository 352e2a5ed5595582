using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Protections;

/// <summary>What follows from an update of the projects books and db.</summary>
public sealed class ProjectOutcomeTests
{
    private const string Books = "compose:books/web";
    private const string Db = "compose:db/db";

    private const string OnlyDbUndone = $$"""
        "packages":[{"name":"{{Books}}","to":"2"}],"failed":["{{Db}}"],"error":{"code":"project-rolled-back","message":"Project db."},
        "applications":[{"name":"{{Db}}","state":"newer","origin":"postgres:latest"}]
        """;

    private const string Both = $$"""
        "packages":[{"name":"{{Books}}","to":"2"},{"name":"{{Db}}","to":"3"}],"error":{"code":"unhealthy","message":"It has stopped."}
        """;

    private static readonly ProbeResult Broken = new("application", "it has stopped");

    [Theory]
    [InlineData(true, "application", Db)]
    [InlineData(false, "container db-db-1", Db)]
    [InlineData(false, "tcp port 80", $"{Books} {Db}")]
    public void Of_projects_that_share_a_snapshot_the_one_that_has_failed_is_held(bool isNamedByScript, string probe, string held)
    {
        var update = Ended(Both, isNamedByScript, new() { Failed = [new(probe, "gone")], RolledBack = true });

        Assert.Equal(held, string.Join(' ', RollbackHolds.Of(update, [update], [], Noon)!.PackageNames));
    }

    [Fact]
    public void A_project_that_was_rolled_back_alone_is_held_alone_and_rejected_by_its_ring()
    {
        var update = Ended(OnlyDbUndone, isDbBlamed: true, new() { Failed = [] });

        var hold = RollbackHolds.Of(update, [update], [], Noon)!;
        var ledger = UpdateLedger.Take(new(null, null), update);

        Assert.Equal([new(Db, "3")], hold.Versions!);
        Assert.Equal(HoldCause.RolledBack, hold.Cause);
        Assert.Equal(JobCode.ProjectRolledBack, UpdateLedger.OpenFailure(ledger)!.Failure.Code);
        Assert.Null(ledger.Watch);
        Assert.Equal("3", Assert.Single(RingRejection.Of(update, Assert.Single(RingRejection.In(ledger)), "debian")).Version.Version);
        Assert.True(RememberedRollbacks.WasReported(update, null));
    }

    [Fact]
    public void A_rollback_by_hand_of_such_a_task_holds_the_other_projects_too()
    {
        var update = Ended(OnlyDbUndone, isDbBlamed: true, new() { Failed = [] });
        var rollback = Entry(2).Operation with { Work = WorkKind.Rollback };

        Assert.Equal([Books, Db], RollbackHolds.Of(rollback, [update], [], Noon)!.PackageNames);
    }

    [Theory]
    [InlineData("container books-web-1", true)]
    [InlineData(null, false)]
    public void A_guest_that_is_still_wrong_after_its_rollback_is_worse(string? probe, bool isUnhealthy)
    {
        ProbeResult[] still = probe is null ? [] : [new(probe, "it restarts again and again")];
        var update = Ended(Both, isDbBlamed: true, new() { Failed = [Broken], RolledBack = true, StillFailing = still });

        var ledger = UpdateLedger.Take(new(null, null), update);

        Assert.Equal(isUnhealthy, ledger.Watch is { IsUnhealthy: true, Probes: ["container books-web-1"] });
        Assert.Equal(UpdateOutcome.RolledBack, UpdateLedger.OutcomeOf(update, ledger));
    }

    [Fact]
    public void The_way_back_of_a_guest_that_is_worse_is_the_snapshot_before_the_project_that_has_failed()
    {
        var ofTask = new RestorePoint(RestorePoint.NameFor(Id(1)), Noon);
        var ofDb = new RestorePoint(RestorePoint.NameFor(Id(1).Derive("project-2")), Noon.AddMinutes(1));
        var update = Ended(Both, isDbBlamed: true, new() { Snapshot = ofDb, Failed = [Broken], NoRollback = "it is turned off" });
        var options = RollbackOption.All(Container() with { Snapshots = [ofTask, ofDb] }, [update], []);

        var marked = RollbackOption.Marked(options, UpdateLedger.Take(new(null, null), update), update);

        var chosen = Assert.Single(marked, option => option.IsDefault);
        Assert.Equal((ofDb, update.Id), (chosen.Point, chosen.Update!.Id));
        Assert.DoesNotContain(marked, option => option.IsOfUnhealthyGuest);
    }

    private static OperationRecord Ended(string members, bool isDbBlamed, Evidence evidence)
    {
        var operation = Entry(1, PatchMode.Apply).Operation with { Source = ComposeImages.Name };
        var blamed = isDbBlamed ? "true" : "false";
        var document = $$"""
            {"mode":"apply",{{members}},"package_traits":[
              {"name":"{{Books}}","version":"2","source":"books","runs":["container books-web-1"]},
              {"name":"{{Db}}","version":"3","source":"db","runs":["container db-db-1"],"half_installed":{{blamed}} }]}
            """;
        var report = new JobReport(operation.Id, JobOutcome.Failed, null)
        {
            StartedAt = Noon.AddSeconds(1),
            StandardOutput = document,
            Evidence = evidence,
        };
        return OperationMachine.Report(operation, report, Noon.AddMinutes(2));
    }
}
