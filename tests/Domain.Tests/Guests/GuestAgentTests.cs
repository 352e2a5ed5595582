using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Tests.Schedules;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Guests;

public sealed class GuestAgentTests
{
    private static readonly GuestSeen Vm = Container(200, "db", "l26") with { Type = GuestType.Qemu, QemuAgent = true };
    private static readonly Dictionary<string, Protection> NoScopes = [];

    [Theory]
    [InlineData("mswindows", "Windows Server 2025", "26100 10.0", "Windows")]
    [InlineData("linux", null, "14.3-RELEASE-p2 FreeBSD 14.3-RELEASE-p2 stable/25.7 SMP", "BSD")] // OPNsense has no os-release
    [InlineData("freebsd", "FreeBSD 14.0-CURRENT", "14.0-CURRENT FreeBSD 14.0-CURRENT pfSense", "pfSense")]
    [InlineData("linux", null, "7.6 GENERIC.MP#338", "BSD")]
    [InlineData("debian", "Debian GNU/Linux 12 (bookworm)", "6.6.44-production+truenas #1 SMP", "TrueNAS")]
    [InlineData("debian", "Debian GNU/Linux 10 (buster)", "5.4.234-amd64-vyos #1 SMP", "VyOS")]
    [InlineData("debian", "Debian GNU/Linux 13 (trixie)", "6.17.4-1-pve #1 SMP PMX", "Proxmox")]
    [InlineData("haos", "Home Assistant OS 16.2", "6.12.43-haos #1 SMP", "Home Assistant")]
    [InlineData("talos", "Talos (v1.11.0)", "6.12.43-talos #1 SMP", "Talos")]
    [InlineData("routeros", "RouterOS 7.19", "5.6.3-64", "RouterOS")]
    [InlineData("flatcar", "Flatcar Container Linux", "6.6.100-flatcar #1 SMP", "Flatcar")]
    [InlineData("fedora", "Fedora CoreOS 42", "6.15.4-200.fc42.x86_64 #1 SMP", "image-based")]
    [InlineData("nixos", "NixOS 25.05", "6.12.40 #1-NixOS SMP", "unknown system")]
    public void A_system_that_is_not_covered_is_named_gets_nothing_and_raises_no_alert(string id, string? name, string kernel, string shown)
    {
        var view = With(Vm with { Os = new(id, [], null, name) { Kernel = kernel } }, GuestAgentUse.Updates);
        var packages = GuestOf(view).MachineStatus!.Facets.Packages;
        Assert.Equal((FacetCode.NotCovered, shown), (packages.Code, packages.Summary));
        Assert.Equal(packages.Reason, AgentRow.Of(view).OfType<GuestRow>().Single().NotCovered);
        Assert.Equal("not-covered", PatchRoutes.Of(TargetOf(view)).Refusal?.Code);
        Assert.Equal(("not-covered", "not-covered", false, false), Outcome(view));
        Assert.Null(ProtectionScopes.OfRestart(Operation(), TargetOf(view), NoScopes, []));
    }

    [Theory]
    [InlineData(GuestAgentUse.Off, "requires-agent", "requires-agent", false)]
    [InlineData(GuestAgentUse.Checks, null, "checks-only", true)]
    [InlineData(GuestAgentUse.Updates, null, null, true)]
    public void The_permission_decides_what_is_checked_and_installed(GuestAgentUse use, string? check, string? install, bool isLookedAt)
    {
        var view = With(Vm, use);
        Assert.Equal((check, install, isLookedAt, isLookedAt), Outcome(view));
        Assert.Equal(PlatformFamily.Debian, GuestOf(view).PlatformFamily);
        Assert.Equal(isLookedAt ? "Debian 12" : null, GuestOf(view).MachineStatus!.Release);
        Assert.Equal(use is GuestAgentUse.Updates, AgentRow.Of(view).OfType<GuestRow>().Single().AgentlessVm);
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Guests = GuestsFirst.All };
        Assert.Equal(install is null, GuestPatches.Of(order, view.Nodes[0])![0].Target is not null);
    }

    [Theory]
    [InlineData(false, "no-guest-agent", "Switch it on")]
    [InlineData(true, "guest-agent-silent", "Install qemu-guest-agent")]
    public void A_guest_agent_that_is_off_or_silent_is_unknown_with_the_cure_and_no_alert(bool isOn, string code, string cure)
    {
        var view = With(Vm with { Os = null, QemuAgent = isOn }, GuestAgentUse.Updates);
        Assert.Equal(UpdateStatus.Unknown, GuestOf(view).UpdateStatus);
        Assert.Contains(cure, GuestOf(view).MachineStatus!.Facets.Packages.Reason, StringComparison.Ordinal);
        Assert.Equal((code, code, false, false), Outcome(view));
    }

    [Theory]
    [InlineData(false, "guest-exec-forbidden")]
    [InlineData(true, null)]
    public void A_guest_agent_that_runs_no_commands_is_an_alert_only_if_it_once_did(bool hasWorked, string? skipped)
    {
        var failed = new PatchState(Id(1), Noon.AddDays(-1), null, null, new(JobCode.GuestExecForbidden, "forbidden"))
        {
            System = hasWorked ? new("debian", "12") : null,
        };
        var view = With(Vm, GuestAgentUse.Updates, index => index.RecordPatch(Vm.Vmid, failed));
        Assert.Equal((skipped, skipped, true, hasWorked), Outcome(view));
    }

    [Fact]
    public void A_schedule_retries_a_guest_agent_that_missed_its_first_check()
    {
        var failed = new PatchState(Id(1), Noon.AddHours(-1), null, null, new(JobCode.GuestAgentSilent, "no answer"));
        var view = With(Vm, GuestAgentUse.Updates, index => index.RecordPatch(Vm.Vmid, failed));
        Assert.Equal((null, null, true, false), Outcome(view));
    }

    [Theory]
    [InlineData(false, null, null, ProtectionMethod.Snapshot, true)]
    [InlineData(false, ProtectionMethod.None, null, null, false)]
    [InlineData(false, null, ProtectionMethod.None, null, false)]
    [InlineData(true, null, null, ProtectionMethod.Snapshot, false)]
    [InlineData(true, ProtectionMethod.Snapshot, null, ProtectionMethod.Snapshot, true)]
    public void An_update_takes_a_snapshot_unless_told_otherwise_and_with_the_flag_alone_if_it_can(
        bool byFlag, ProtectionMethod? asked, ProtectionMethod? ofScope, ProtectionMethod? taken, bool isRequired)
    {
        var view = With(Vm with { NoSnapshot = "scsi0 is on lvm" }, byFlag ? null : GuestAgentUse.Updates, byFlag ? Flag(null) : null);
        var scopes = ofScope is null ? NoScopes : new() { ["default"] = new() { Method = ofScope } };
        var request = asked is null ? null : new Protection { Method = asked };
        var entry = Entry(1, PatchMode.Apply);
        entry = entry with { Operation = entry.Operation with { Protection = request } };
        var policy = ProtectionScopes.Apply(entry, TargetOf(view), scopes, []).Value!.Job.Protection?.Policy;
        Assert.Equal((taken, isRequired), (policy?.Method, policy?.IsRequired() ?? false));

        var gap = MemberOf(view).Gap(scopes, request);
        Assert.Equal((taken is not null, isRequired), (gap is not null, gap?.StopsUpdates ?? false));
    }

    [Fact]
    public void A_VM_with_the_flag_and_a_persons_family_is_updated_as_in_earlier_releases()
    {
        OsRelease?[] systems = [null, Vm.Os! with { Kernel = "6.8.12-4-pve #1 SMP" }];
        foreach (var system in systems)
        {
            var view = With(Vm with { Os = system }, use: null, Flag(PlatformFamily.Debian));
            Assert.Equal((null, null, true, true), Outcome(view));
            Assert.False(GuestAgents.AsksSystem(GuestOf(view)));
            var withOldAgent = view.Nodes[0] with { Means = new(Protects: false, RunsCommands: false, null) };
            Assert.Null(GuestAgents.WithSnapshot(new(), GuestOf(view), withOldAgent).Method);
        }
    }

    [Theory]
    [InlineData(GuestAgentUse.Updates, false, "db is still checked and updated through")]
    [InlineData(GuestAgentUse.Checks, false, "db is still checked through")]
    [InlineData(GuestAgentUse.Checks, true, "allow no updates")]
    public void Settings_that_overrule_the_flag_are_named(GuestAgentUse use, bool flag, string said)
    {
        Assert.Contains(said, GuestAgents.FlagOverruled(GuestOf(With(Vm, use)), flag), StringComparison.Ordinal);
        Assert.Null(GuestAgents.FlagOverruled(GuestOf(With(Vm, flag ? GuestAgentUse.Updates : GuestAgentUse.Off)), flag));
    }

    private static Func<ClusterIndex, ClusterIndex> Flag(PlatformFamily? family) =>
        index => index.Annotate(Vm.Vmid, new(new(family), null, null, null) { AgentlessVm = new(true) }).Value!;

    private static ClusterView With(GuestSeen vm, GuestAgentUse? use, Func<ClusterIndex, ClusterIndex>? change = null)
    {
        var report = Inventory(vm) with { Protects = true, Host = new() { RunningTasks = [] } };
        var index = Lab((Pve1, Taken(Pve1, report with { Cluster = new("lab", true, [new(Pve1, true, 1)]) })));
        var rules = use is null
            ? null
            : new GuestRules(new Dictionary<string, GuestSettings> { ["default"] = new() { GuestAgent = use } }, []);
        return TopologyView.Of(Cluster, change?.Invoke(index) ?? index, [], Noon, rules);
    }

    private static GuestView GuestOf(ClusterView view) => view.Nodes[0].Guests![0];

    private static Target TargetOf(ClusterView view) => new(Cluster, "lab", view.Nodes[0], GuestOf(view));

    private static FleetMember MemberOf(ClusterView view) => new(TargetOf(view), [AgentRow.Of(TargetOf(view))!], []);

    private static (string? SkippedCheck, string? SkippedUpdate, bool IsLookedAt, bool IsAlert) Outcome(ClusterView view)
    {
        var roster = Roster.Of(view, _ => [], new([]), [], _ => (7, 45), Noon);
        var alerts = new FleetAlerts(view, roster, new()).OfUpdates([], Noon);
        var isLookedAt = GuestAgents.TakesCommands(GuestOf(view));
        var isAlert = alerts.Any(alert => alert.Text.Contains(Vm.Name, StringComparison.Ordinal));
        return (Skipped(ScheduleAction.Check), Skipped(ScheduleAction.PatchGuests), isLookedAt, isAlert);

        string? Skipped(ScheduleAction action) =>
            RunTargets.Of(Scheduled.Daily with { Action = action }, new Packages(), [MemberOf(view)], Durations.Of(action, []))[0]
                .Reason?.Code;
    }
}
