using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.HostUpgrades;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.HostUpgrades;

/// <summary>From the request for an upgrade check to a host's verdict.</summary>
public sealed class HostReadinessTests
{
    private const string Eight = "pve-manager/8.4.14/0";
    private const string Nine = "pve-manager/9.2.11/0";
    private const string Clean = "PASS: fine\n= SUMMARY =\nWARNINGS: 0\nFAILURES: 0\n";
    private const string Warned = "WARN: guests run\n= SUMMARY =\nWARNINGS: 1\nFAILURES: 0\n";
    private const string Failed = "WARN: guests run\nFAIL: no quorum\n= SUMMARY =\nWARNINGS: 1\nFAILURES: 1\n";

    private static readonly NodeView Host = View(Lab((Pve1, Taken(Pve1, Inventory() with { PveVersion = Eight })))).Nodes[0];

    [Theory]
    [InlineData(JobOutcome.Succeeded, Clean, UpgradeVerdict.Passed)]
    [InlineData(JobOutcome.Succeeded, Warned, UpgradeVerdict.Warnings)]
    [InlineData(JobOutcome.Succeeded, Failed, UpgradeVerdict.Failures)] // it ends with 0 whatever it finds
    [InlineData(JobOutcome.Succeeded, "PASS: fine\n", UpgradeVerdict.Unknown)]
    [InlineData(JobOutcome.Succeeded, """{"checks":[{"name":"os","result":"ok","message":"","advice":null}]}""", UpgradeVerdict.Unknown)]
    [InlineData(JobOutcome.Failed, Clean, UpgradeVerdict.Unknown)] // a timeout, or an exit code other than 0
    [InlineData(JobOutcome.Interrupted, Clean, UpgradeVerdict.Unknown)]
    [InlineData(JobOutcome.Running, "", UpgradeVerdict.Running)]
    public void The_verdict_comes_from_the_summary_of_a_run_that_has_ended_well(JobOutcome outcome, string output, UpgradeVerdict verdict)
    {
        var readiness = HostReadiness.Of(Host, Check(Host, output, outcome), Noon);

        Assert.Equal(verdict, readiness.Verdict);
        Assert.Equal(verdict is UpgradeVerdict.Unknown, readiness.Reason is not null);
    }

    [Fact]
    public void A_passed_check_counts_only_for_the_host_as_it_was_and_for_a_day()
    {
        var passed = Check(Host, Clean);
        var unknownVersion = Host with { PveVersion = null };
        Assert.Equal(UpgradeVerdict.Passed, HostReadiness.Of(Host, passed, Noon.AddHours(24)).Verdict);
        (HostReadiness Readiness, string Words)[] doubts =
        [
            (HostReadiness.Of(Host, null, Noon), "not been checked"),
            (HostReadiness.Of(Host, passed, Noon.AddHours(25)), "more than a day old"),
            (HostReadiness.Of(Host with { Status = NodeStatus.Offline }, passed, Noon), "does not report"),
            (HostReadiness.Of(Host with { Status = NodeStatus.NoAgent }, passed, Noon), "no agent"),
            (HostReadiness.Of(Host with { PveVersion = Nine }, passed, Noon), "has changed"),
            (HostReadiness.Of(Host with { Host = new() { KernelRunning = "6.99.1-pve" } }, passed, Noon), "another kernel"),
            (HostReadiness.Of(unknownVersion, Check(unknownVersion, Clean), Noon), "is not known"),
            (HostReadiness.Of(Host, Asked(Host).Operation, Noon.AddHours(2)), "has not ended"),
        ];
        foreach (var (readiness, words) in doubts)
        {
            Assert.Equal((UpgradeVerdict.Unknown, null), (readiness.Verdict, readiness.Result));
            Assert.Contains(words, readiness.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_report_has_failures_first_and_equal_findings_once()
    {
        var second = Host with { Name = Pve2, Agent = OtherAgent };
        var third = Host with { Name = Pve3, Agent = null, Status = NodeStatus.NoAgent };
        var checks = new[] { Check(Host, Warned), Check(second, Failed) }.ToDictionary(check => check.Target);

        var report = UpgradeReport.Of([TargetOf(Host), TargetOf(second), TargetOf(third)], [], checks, Noon);

        Assert.Equal([(Pve2, 1), (Pve3, null), (Pve1, (int?)0)], report.Hosts.Select(host => (host.Name, host.Failures)));
        Assert.Equal(
            ["no quorum on pve2", "guests run on pve1 pve2"],
            report.Findings.Select(finding => $"{finding.Text} on {string.Join(' ', finding.Hosts.Select(host => host.Name))}"));
    }

    [Fact]
    public void An_older_agent_does_not_get_it()
    {
        var job = Asked(Host).Job;

        Assert.Equal(JobCode.UnsupportedJob, JobNeeds.Unmet(job, Pve1, Inventory())?.Code);
        Assert.Null(JobNeeds.Unmet(job, Pve1, Inventory() with { Capabilities = [Capability.UpgradeCheck] }));
    }

    [Fact]
    public void It_runs_beside_no_work_on_a_guest()
    {
        Assert.Equal([Id(1)], Due(Entry(1), Asked(Host), Entry(2, vmid: 101)));
        Assert.Equal([Id(9)], Due(Asked(Host), Entry(2, vmid: 101)));
    }

    [Fact]
    public void It_runs_beside_no_rollback_of_a_container()
    {
        var rollback = Entry(2, vmid: 101) with { Job = new RollBackGuest(Id(2), 60, new(101), "before") };
        var ofVm = rollback with { Operation = rollback.Operation with { Type = GuestType.Qemu } };

        Assert.Equal([Id(9)], Due(Asked(Host), rollback));
        Assert.Equal([Id(9)], Due(Asked(Host) with { Agent = Agent }, rollback));
        Assert.Equal([Id(1), Id(2)], Due(Entry(1), Asked(Host), rollback));
        Assert.Equal([Id(2)], Due(Asked(Host), rollback with { Agent = Agent }));
        Assert.Equal([Id(9), Id(2)], Due(Asked(Host), ofVm));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restart_has_its_turn_after_it_and_beside_another_diagnosis(bool isCheck)
    {
        var diagnosis = Asked(Host) with { Job = new Diagnose(Id(9), 60, Vmid: null) { UpgradeCheck = isCheck } };
        var restart = Entry(2) with { Job = new RebootHost(Id(2), 60), IsHeld = true };

        Assert.Equal(!isCheck, HeldReboots.IsAtItsTurn(new() { Outbox = [diagnosis, restart] }, restart));
    }

    [Fact]
    public void A_flag_and_maintenance_mode_pass_it_and_no_other_work()
    {
        var check = Asked(Host) with { Agent = Agent };
        var flag = Entry(2) with { Job = new SetCephFlag(Id(2), 60, SetCephFlag.Allowed, On: false) };
        var maintenance = Entry(3) with { Job = new SetMaintenance(Id(3), 60, Pve1, On: false) };

        Assert.Equal([Id(9), Id(2)], Due(check, flag, maintenance));
        Assert.Equal([Id(9), Id(3)], Due(check, maintenance));
        Assert.Equal([Id(1)], Due(Entry(1), Asked(Host), flag));
    }

    [Theory]
    [InlineData(CampaignStatus.Running, NodeStep.Drain, true)]
    [InlineData(CampaignStatus.Paused, NodeStep.Drain, true)]
    [InlineData(CampaignStatus.Aborting, NodeStep.Approval, true)]
    [InlineData(CampaignStatus.Running, NodeStep.Approval, false)]
    [InlineData(CampaignStatus.Paused, NodeStep.Ready, false)]
    [InlineData(CampaignStatus.Halted, NodeStep.Back, false)]
    [InlineData(CampaignStatus.Completed, NodeStep.Done, false)]
    public void It_is_refused_during_a_campaign_that_waits_for_no_person(CampaignStatus status, NodeStep step, bool isRefused)
    {
        var campaign = new CampaignState { Id = Id(1), Order = new(PatchMode.Apply, "ann"), Status = status, Nodes = [new(Pve1, step)] };

        Assert.Equal(isRefused, UpgradeChecks.Refused(campaign) is not null);
    }

    [Theory]
    [InlineData(Nine, "Proxmox VE 8 on pve1; Proxmox VE 9 on pve2.")]
    [InlineData("pve-manager/8.2.7/0", null)]
    [InlineData(null, null)]
    [InlineData("nonsense", null)]
    public void A_cluster_with_two_releases_is_named(string? second, string? words)
    {
        var cluster = View(Lab(
            (Pve1, Taken(Pve1, Inventory() with { PveVersion = Eight })), (Pve2, Taken(Pve2, Inventory() with { PveVersion = second }))));

        var alert = cluster.Overview.Alerts!.SingleOrDefault(one => one.Code is PveReleases.MixedCode);

        Assert.Equal(words is null ? null : [8, 9], cluster.Overview.MixedReleases?.Select(one => one.Release));
        Assert.Equal(words is not null, alert?.Text.Contains(words ?? string.Empty, StringComparison.Ordinal) is true);
    }

    private static Target TargetOf(NodeView host) => new(Cluster, "lab", host, null);

    private static JobId[] Due(params OutboxEntry[] outbox) =>
        [.. NodeMachine.Due(new() { Agent = Agent, Outbox = outbox }).Select(entry => entry.Job.Id)];

    private static OutboxEntry Asked(NodeView host) => UpgradeChecks.Prepare(Id(9), TargetOf(host), "ann", Noon).Value!;

    private static OperationRecord Check(NodeView host, string output, JobOutcome outcome = JobOutcome.Succeeded) =>
        OperationMachine.Report(Asked(host).Operation, new(Id(9), outcome, null) { StandardOutput = output }, Noon);
}
