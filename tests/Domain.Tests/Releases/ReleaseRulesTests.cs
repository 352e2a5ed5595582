using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Releases.SomeUpgrade;

namespace NannyOrleans.Domain.Tests.Releases;

/// <summary>Which machines get a release upgrade or a rehearsal, and with what.</summary>
public sealed class ReleaseRulesTests
{
    private static readonly Dictionary<string, Protection> NoScopes = [];

    [Theory]
    [InlineData("debian", "11", "12")]
    [InlineData("debian", "12", "13")]
    [InlineData("debian", "13", null)]
    [InlineData("debian", "10", null)]
    [InlineData("ubuntu", "22.04", null)]
    public void Only_two_releases_of_Debian_have_a_step(string id, string version, string? next)
    {
        var container = Machine(Some.Container() with { Os = new(id, [], version, null) });
        Assert.Equal(next, ReleaseSource.StepOf(container)?.To);
        Assert.Equal(next is null, ReleaseSource.Refused(container, Some.Noon) is { Code: ReleaseSource.NoUpgrade });
    }

    [Fact]
    public void A_refusal_names_the_end_of_the_release_and_what_is_not_upgraded()
    {
        var vm = Machine(Some.Container() with { Type = GuestType.Qemu });
        Assert.Contains("Debian 12, which gets updates until 2028-06-30. NannyOrleans does not upgrade VMs.", Why(vm));
        var host = vm with { Guest = null, Node = vm.Node with { PveVersion = "pve-manager/8.4.1/0" } };
        Assert.Matches("Proxmox VE 8, whose updates ended on 2026-08-31.* check for Proxmox VE 9", Why(host));
        Assert.Contains("is not known", Why(Machine(Some.Container() with { Os = null })));
        Assert.Contains("from a newer image", Why(Machine(Some.Container() with { Entrypoint = "/app" })));

        static string Why(Target machine) => ReleaseSource.Refused(machine, Some.Noon)!.Message;
    }

    [Fact]
    public void It_is_never_meant_unless_a_person_or_their_schedule_names_it_alone()
    {
        var sources = new UpdateSources();
        var release = Assert.Single(sources.Read(["release"]).Value!);
        Assert.DoesNotContain(release, sources.Read(["all"]).Value!);
        Assert.True(sources.Read(["packages,release"]).IsRefused);
        Assert.False(release.Kind.IsCheckedDaily);
        var allowed = Enum.GetValues<OperationOrigin>().Where(origin => SourceRequests.Refused(release, Machine(), "web", origin) is null);
        Assert.Equal([OperationOrigin.Person, OperationOrigin.Schedule], allowed);
    }

    [Theory]
    [InlineData("13", "5.3.0", "needs 5.3.1")]
    [InlineData("13", "5.3.1", null)]
    [InlineData("13", "6.0.9", "needs 6.0.10")]
    [InlineData("13", "6.0.10", null)]
    [InlineData("13", "7.0.0", null)]
    [InlineData("13", null, "not known on pve2")]
    [InlineData("13", "unknown", "not known on pve2")]
    [InlineData("12", "4.4-6", "needs 5.0.0")]
    [InlineData("12", "5.2.0", null)]
    public void Each_host_of_the_cluster_must_be_able_to_start_the_release(string next, string? ofOther, string? words)
    {
        var container = Machine(Some.Container() with { Os = new("debian", [], next is "13" ? "12" : "11", null) });
        NodeView[] hosts = [container.Node, container.Node with { Name = Some.Pve2, Host = new() { PveContainerVersion = ofOther } }];
        var plan = ReleaseUpgrades.Apply(Entry(PatchMode.DryRun), container, hosts).Value!.Operation;
        var upgrade = ReleaseUpgrades.Apply(Entry(PatchMode.Apply), container, hosts);
        if (words is null)
        {
            Assert.Null(plan.Obstacles);
            Assert.Equal([$"release:debian={next}"], ((PatchJob)upgrade.Value!.Job).Versions);
            return;
        }

        Assert.True(Assert.Single(plan.Obstacles!).Blocks);
        Assert.Equal(JobCode.UpgradeBlocked, upgrade.Refusal!.Code);
        Assert.Contains(words, upgrade.Refusal.Message);
    }

    [Fact]
    public void An_upgrade_that_has_waited_never_takes_the_step_after_its_own()
    {
        var toTwelve = Entry(PatchMode.Apply);
        toTwelve = toTwelve with { Operation = toTwelve.Operation with { Versions = ["release:debian=12"] } };
        var container = Machine();
        Assert.Contains("has changed", ReleaseUpgrades.Apply(toTwelve, container, [container.Node]).Refusal!.Message);

        // Unless that step is not finished, and only os-release says 12.
        var halfway = new PatchState(Some.Id(1), Some.Noon, null, null, null) { UnfinishedRelease = "12" };
        container = container with { Guest = container.Guest! with { Patches = halfway } };
        Assert.False(ReleaseUpgrades.Apply(toTwelve, container, [container.Node]).IsRefused);
    }

    [Theory]
    [InlineData(null, null, ProtectionMethod.SnapshotOrBackup)]
    [InlineData(ProtectionMethod.None, ProtectionMethod.None, ProtectionMethod.SnapshotOrBackup)]
    [InlineData(ProtectionMethod.None, ProtectionMethod.Backup, ProtectionMethod.Backup)]
    [InlineData(ProtectionMethod.Snapshot, ProtectionMethod.None, ProtectionMethod.Snapshot)]
    public void An_upgrade_needs_a_way_back_and_keeps_group_rules(ProtectionMethod? asked, ProtectionMethod? set, ProtectionMethod used)
    {
        var entry = Entry(PatchMode.Apply, new() { Method = asked, Need = ProtectionNeed.IfPossible, KeepDays = 0 });
        Dictionary<string, Protection> scopes = new()
        {
            ["group:db"] = new() { Method = set, Rollback = RollbackRule.Never, Probes = [new() { Port = 25 }] },
        };
        var policy = ProtectionScopes.Apply(entry, Machine(), scopes, ["db"]).Value!.Job.Protection!.Policy;
        Assert.Equal((used, true, 14, RollbackRule.Never), (policy.Method, policy.IsRequired(), policy.KeepDays, policy.Rollback));
        Assert.Equal(25, Assert.Single(policy.Probes!).Port);
        Assert.Equal(30, ProtectionScopes.OfReleaseUpgrade(null, new() { KeepDays = 30 }).KeepDays);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_plan_is_made_for_the_protection_that_the_upgrade_gets(bool rehearses)
    {
        Dictionary<string, Protection> scopes = new() { ["default"] = new() { Method = ProtectionMethod.Backup, Storage = "pbs" } };
        var job = (PatchGuest)ProtectionScopes.Apply(Entry(PatchMode.DryRun, rehearses: rehearses), Machine(), scopes, []).Value!.Job;
        Assert.Equal((ProtectionMethod.Backup, "pbs"), (job.UpgradeProtection!.Method, job.UpgradeProtection.Storage));
    }

    [Fact]
    public void A_rehearsal_has_probes_and_no_method_and_passes_neither_that_nor_itself_on_as_a_plan()
    {
        Dictionary<string, Protection> scopes = new() { ["default"] = new() { Method = ProtectionMethod.Snapshot, Tries = 5 } };
        var entry = ProtectionScopes.Apply(Entry(PatchMode.DryRun, rehearses: true), Machine(), scopes, []).Value!;
        Assert.Equal((ProtectionMethod.None, 5), (entry.Job.Protection!.Policy.Method, entry.Job.Protection.Policy.Tries));

        var passed = End(entry, Report(PatchMode.DryRun) with { Rehearsal = new(1, [], [], []) });
        var ofPackages = new PatchOrder(PatchMode.Apply, [], "admin");
        var order = (ofPackages with { Source = SourceName.Release }).HeldTo(passed.Id, passed, passed.Target).Value!;
        Assert.Equal((false, null), (order.Rehearse, order.Protection));
        Assert.Equal("plan-of-another-source", ofPackages.HeldTo(passed.Id, passed, passed.Target).Refusal?.Code);
        Assert.Null(ProtectionScopes.Apply(Entry(PatchMode.DryRun), Machine(), NoScopes, []).Value!.Job.Protection);
    }

    [Fact]
    public void A_rehearsal_is_for_a_running_container_with_our_script()
    {
        var order = new PatchOrder(PatchMode.DryRun, [], "admin") { Rehearse = true };
        Assert.Null(Code(Machine(), Some.Script));
        Assert.Equal("rehearsal-unsupported", Code(Machine(), Some.Script with { Signer = ScriptSigner.Custom }));
        Assert.Equal("rehearsal-unsupported", Code(Machine() with { Guest = null }, Some.Script));
        Assert.Equal("rehearsal-unsupported", Code(Machine(Some.Container() with { Type = GuestType.Qemu }), Some.Script));
        Assert.Equal("container-not-running", Code(Machine(Some.Container() with { Status = GuestStatus.Stopped }), Some.Script));

        string? Code(Target machine, ScriptReference script) => RehearsalRequests.Refused(order, machine, "web", script)?.Code;
    }

    [Fact]
    public void The_pause_of_HA_reaches_the_agent_waits_for_older_silos_and_is_no_part_of_the_plan()
    {
        var order = new PatchOrder(WorkKind.ReleaseRehearsal, "admin") { PauseHa = true };
        var entry = order.At(Some.Id(1), Some.Cluster, new(Some.Pve1, new(101), "web", PlatformFamily.Debian), Some.Script, Some.Noon);
        Assert.True(entry is { Job: PatchGuest { PauseHa: true }, Operation.PauseHa: true });
        Assert.NotNull(StoredWork.NewerThanOlderSilo(order));
        Assert.Null(StoredWork.NewerThanOlderSilo(order with { PauseHa = false }));

        var passed = End(entry, Report(PatchMode.DryRun) with { Rehearsal = new(1, [], [], []) });
        Assert.False(new PatchOrder(WorkKind.ReleaseUpgrade, "admin").HeldTo(passed.Id, passed, passed.Target).Value!.PauseHa);
    }

    [Fact]
    public void An_older_agent_gets_neither()
    {
        var older = Some.Inventory() with { Capabilities = [Capability.Protection, Capability.Applications] };
        Assert.Contains("release upgrades", JobNeeds.Unmet(Entry(PatchMode.DryRun).Job, Some.Pve1, older)!.Message);
        var ofPackages = Entry(PatchMode.DryRun, rehearses: true, source: SourceName.Packages).Job;
        Assert.Contains("rehearsals", JobNeeds.Unmet(ofPackages, Some.Pve1, older)!.Message);
        Assert.Null(JobNeeds.Unmet(ofPackages, Some.Pve1, older with { Capabilities = Capability.All }));
    }

    [Fact]
    public void Holds_of_packages_reach_an_upgrade_and_its_own_hold_reaches_nothing_else()
    {
        AppliedHold hold = new("1", ["php*", "compose:shop/web", "release:debian"], null);
        Assert.Equal(["php*", "release:debian"], PatchEntries.Merge(Entry(PatchMode.Apply), [], hold).Value!.Operation.Exclusions);
        Assert.Equal(["php*"], PatchEntries.Merge(Some.Entry(1, PatchMode.Apply), [], hold).Value!.Operation.Exclusions);
    }

    [Fact]
    public void An_upgrade_that_waits_for_its_group_is_stored_as_an_upgrade()
    {
        var order = new PatchOrder(PatchMode.Apply, ["mc"], "admin") { Source = SourceName.Release };
        var batch = BatchMachine.OfOne(Entry(PatchMode.Apply).Operation, order, []);
        Assert.Equal(WorkKind.ReleaseUpgrade, batch.Work);
        Assert.Equal(["mc"], BatchMachine.OrderFor(batch, batch.Targets[0], Machine()).Exclusions);
    }

    [Fact]
    public void Two_rehearsals_run_on_a_host_and_each_holds_its_container_and_the_hosts_restart()
    {
        var rehearsals = Enumerable.Range(1, 3).Select(number => Entry(PatchMode.DryRun, rehearses: true, number: number));
        var restart = Some.Entry(6) with { Job = new RebootHost(Some.Id(6), 60) };
        var node = new NodeState
        {
            Agent = Some.Agent,
            Outbox = [.. rehearsals, Some.Entry(4, PatchMode.Apply, vmid: 101), Some.Entry(5, PatchMode.Apply, vmid: 200), restart],
        };
        node = NodeMachine.Assign(node);
        Assert.Equal([Some.Id(1), Some.Id(2), Some.Id(5)], NodeMachine.Due(node).Select(entry => entry.Job.Id));
        Assert.Contains(NodeMachine.Due(NodeMachine.Close(node, Some.Id(2))), entry => entry.Job.Id == Some.Id(3));
    }
}
