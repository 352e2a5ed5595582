using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Protections;

public sealed class ProtectionTests
{
    [Fact]
    public void The_most_backups_of_a_guests_groups_are_kept_and_no_agent_that_keeps_three_is_asked_for_more()
    {
        var scopes = new Dictionary<string, Protection>
        {
            ["group:a"] = new() { Method = ProtectionMethod.Backup, KeepBackups = 2 },
            ["group:b"] = new() { KeepBackups = 8 },
        };
        var id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9");
        var older = Some.Inventory() with { Capabilities = [Capability.Protection] };
        var ofTwo = new ProtectGuest(id, 900, new(100), id) { Protection = new(ProtectionScopes.Of(scopes, "guest", ["a"]), "admin") };
        var ofEight = ofTwo with { Protection = new(ProtectionScopes.Of(scopes, "guest", ["a", "b"]), "admin") };

        Assert.Equal(8, ofEight.Protection.Policy.BackupsToKeep());
        Assert.Null(JobNeeds.Unmet(ofTwo, Some.Pve1, older));
        Assert.Equal(JobCode.UnsupportedJob, JobNeeds.Unmet(ofEight, Some.Pve1, older)?.Code);
        Assert.Null(JobNeeds.Unmet(ofEight, Some.Pve1, older with { Capabilities = Capability.All }));
    }

    [Fact]
    public void A_guest_goes_before_its_most_cautious_group_and_that_before_the_default_and_all_probes_run()
    {
        var scopes = new Dictionary<string, Protection>
        {
            ["default"] = new() { Method = ProtectionMethod.Backup, Tries = 5, KeepDays = 9, Probes = [new() { Port = 22 }] },
            ["group:a"] = new() { Method = ProtectionMethod.None, Rollback = RollbackRule.WithData, Need = ProtectionNeed.IfPossible },
            ["group:b"] = new() { Method = ProtectionMethod.Snapshot, Rollback = RollbackRule.Never },
            ["guest"] = new() { KeepDays = 1, Probes = [new() { Port = 80 }] },
        };
        var all = ProtectionScopes.Of(scopes, "guest", ["a", "b"]);
        Assert.True(all is { Method: ProtectionMethod.Snapshot, Rollback: RollbackRule.Never, Tries: 5, KeepDays: 1 } && all.IsRequired());
        Assert.Equal([80, 22], all.Probes!.Select(probe => probe.Port));
        Assert.False(ProtectionScopes.Of(scopes, "other", ["a"]).Saves());
    }

    [Fact]
    public void A_package_that_was_rolled_back_is_held_until_a_check_finds_a_newer_version()
    {
        var hold = RollbackHolds.Of(Some.Operation(), [End(Some.Entry(1, PatchMode.Apply), "apply", web: "2")], [], Some.Noon)!;
        Assert.Equal(["web", "tls"], PatchEntries.Merge(Some.Entry(2, PatchMode.Apply), [hold]).Value!.Operation.Exclusions);

        var check = PatchEntries.Merge(Some.Entry(3).From(OperationOrigin.Automatic), [hold]).Value!;
        Assert.Empty(((PatchJob)check.Job).Exclusions);
        var (same, newer) = (End(check, "dry-run", web: "2"), End(check, "dry-run", web: "3"));
        Assert.Equal(["web", "tls"], same.Findings!.Held.Select(one => one.Name));
        var row = UpdateLedger.TakeList(new([], []), same, Some.Noon).Pending[0];
        Assert.Equal(("web", "1", "2", "excluded"), (row.Package, row.Installed, row.Available, row.Held));
        Assert.Same(hold, Assert.Single(RollbackHolds.Release([hold], same)));
        Assert.Equal(["tls"], Assert.Single(RollbackHolds.Release([hold], newer)).PackageNames);
        Assert.Equal(["web", "tls"], Assert.Single(RollbackHolds.Release([hold with { Versions = null }], newer)).PackageNames);
    }

    [Theory]
    [InlineData(WorkKind.Check, "excluded", "3", true)]
    [InlineData(WorkKind.Download, "excluded", "3", true)]
    [InlineData(WorkKind.Check, "excluded", "2", false)]
    [InlineData(WorkKind.Check, "excluded", null, false)]
    [InlineData(WorkKind.Check, "preference", "3", false)]
    public void A_manual_check_and_a_download_obey_a_hold_and_leave_its_release_to_a_routine_check(
        WorkKind work, string reason, string? available, bool isNewer)
    {
        var hold = RollbackHolds.Of(Some.Operation(), [End(Some.Entry(1, PatchMode.Apply), "apply", web: "2")], [], Some.Noon)!;
        var asked = Some.Entry(2).From(OperationOrigin.Person);
        var entry = PatchEntries.Merge(asked with { Operation = asked.Operation with { Work = work } }, [hold]).Value!;
        Assert.Equal(["web", "tls"], ((PatchJob)entry.Job).Exclusions);

        var found = new PatchFindings(PatchMode.DryRun, [], [], [], [], [], false, [], null)
        {
            Held = [new("web", reason) { To = available }],
        };
        var ended = entry.Operation with { Status = OperationStatus.Succeeded, Findings = HeldVersions.Sift(entry.Operation, found) };

        Assert.Equal(isNewer, HeldVersions.NeedsRoutineCheck(ended));
        Assert.Equal(["web", "tls"], Assert.Single(RollbackHolds.Release([hold], ended)).PackageNames);
        Assert.Equal(isNewer, ended.Findings!.Warnings.Any(warning => warning.Contains("web 3", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_job_may_pass_a_hold_only_if_nothing_else_excludes_the_package()
    {
        var entry = Some.Entry(2, PatchMode.Apply);
        var hold = RollbackHolds.Of(Some.Operation(), [End(entry, "apply", web: "2")], [], Some.Noon)!;
        var skipping = entry with { Job = (PatchJob)entry.Job with { Exclusions = ["web"] } };

        Assert.Equal(["web=2", "tls=2"], Merge(entry).HeldVersions);
        Assert.Equal(["web=2", "tls=2", "web=3"], Merge(entry, HoldWeb("3")).HeldVersions);
        Assert.All(
            [Merge(skipping), Merge(entry, HoldWeb("")), Merge(entry, HoldWeb("") with { Versions = null })],
            job => Assert.Equal(["tls=2"], job.HeldVersions));

        PatchJob Merge(OutboxEntry asked, params AppliedHold[] others) =>
            (PatchJob)PatchEntries.Merge(asked, [hold], others).Value!.Job;

        static AppliedHold HoldWeb(string version) =>
            new("other", ["web"], null) { Versions = new Dictionary<string, string> { ["web"] = version } };
    }

    [Fact]
    public void A_plan_with_the_next_version_is_ready_and_its_installation_ends_the_hold()
    {
        var hold = RollbackHolds.Of(Some.Operation(), [End(Some.Entry(1, PatchMode.Apply), "apply", web: "2")], [], Some.Noon)!;

        var plan = End(PatchEntries.Merge(Some.Entry(2).From(OperationOrigin.Person), [hold]).Value!, "dry-run", web: "3");
        Assert.Equal(["tls"], plan.Exclusions);
        Assert.False(HeldVersions.WaitsForRelease(plan));
        Assert.True(HeldVersions.NeedsRoutineCheck(plan));

        var installed = End(PatchEntries.Merge(Some.Entry(3, PatchMode.Apply), [hold]).Value!, "apply", web: "3");
        Assert.Equal(["tls"], Assert.Single(RollbackHolds.ReleaseInstalled([hold], installed, (_, _) => true)).PackageNames);
    }

    [Fact]
    public void Releasing_one_package_of_a_rollback_leaves_the_others_held_until_their_next_version()
    {
        var hold = RollbackHolds.Of(Some.Operation(), [End(Some.Entry(1, PatchMode.Apply), "apply", web: "2")], [], Some.Noon)!;
        var rest = HoldRules.Change([hold], hold.Id, new(["web"], null, null), Some.Noon).Value!;
        Assert.True(rest is [{ IsOfRollback: true, PackageNames: ["web"], Versions.Count: 1 }]);
        var again = HoldRules.Change(rest, hold.Id, new(["web"], null, null), Some.Noon).Value!;
        Assert.True(again is [{ IsOfRollback: true, Versions.Count: 1 }]);
        var check = PatchEntries.Merge(Some.Entry(3).From(OperationOrigin.Automatic), rest).Value!;
        Assert.Empty(RollbackHolds.Release(rest, End(check, "dry-run", web: "3")));

        var own = HoldRules.Change([hold], hold.Id, new(["web", "vim"], null, null), Some.Noon).Value!;
        Assert.True(own is [{ IsOfRollback: false, Versions: null }]);
    }

    private static OperationRecord End(OutboxEntry entry, string mode, string web) => OperationMachine.Report(
        entry.Operation,
        new(entry.Job.Id, JobOutcome.Succeeded, null)
        {
            StandardOutput = Some.Findings(mode, $$"""[{"name":"web","from":"1","to":"{{web}}"},{"name":"tls","from":"1","to":"2"}]"""),
        },
        Some.Noon);
}
