using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>Guests that come back worse from the restart of their host.</summary>
public sealed class RestartedGuestTests : IAsyncLifetime
{
    private const string Apache = "unit apache2.service";

    private static readonly ProbeResult[] Before = [new("guest"), new(Apache)];
    private static readonly ProbeResult[] Waiting = [new(Apache, "it waits for a password or passphrase")];

    private readonly List<string> trace = [];
    private InProcessFleet fleet = null!;
    private ProbeResult[] failing = Waiting;

    private PlayedHost Host => fleet.Agents[0].Host;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.RebootProbes];
        await fleet.AddCluster(1, Guest("web"), Guest("db") with { OnBoot = false, HaManaged = false });
        fleet.Watches = true;
        fleet.Probes = (_, job) => job is LookAgain ? new() { StillFailing = failing } : null;
        fleet.Agents[0].Instead = Play;
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_rolling_update_names_and_marks_a_guest_that_is_worse_until_it_is_well_again()
    {
        var cluster = (await fleet.Machine("web")).Cluster;
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always, Limits = new() { SettleSeconds = 0 } };
        Assert.Null((await Orchestrator().Start(fleet.NewId(), order)).Refusal);
        await fleet.Until(Orchestrator().Get, campaign => campaign.Probing!.Stage is ProbingStage.Away, "the health checks before");
        await fleet.Restart();

        var ended = await fleet.Until(Orchestrator().Get, campaign => campaign.Status is not CampaignStatus.Running, "the end");
        Assert.Equal(CampaignStatus.Completed, ended.Status);
        Assert.Matches(@"^Health checks have failed in \d+ web\.$", ended.Nodes[0].Note);
        await AssertOnlyWebIsWorse();

        failing = [];
        await fleet.Pass(TimeSpan.FromSeconds(35));
        await fleet.OpenAlerts("patch-failed", 0);
        Assert.Equal(Before, fleet.Done.Last(work => work.Job is LookAgain).Job.Protection!.Before);

        IClusterPatchOrchestrator Orchestrator() => fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);
    }

    [Fact]
    public async Task The_restart_of_a_single_host_compares_its_guests_too()
    {
        var restart = OperationTarget.Of(await fleet.Machine("pve1")).Value!.Reboot(fleet.NewId(), null, 900, 0, "admin", fleet.Now);
        Assert.Null((await fleet.Grains.Queue(restart)).Refusal);
        await AssertOnlyWebIsWorse();
        var ended = await fleet.Grains.GetGrain<IOperationGrain>(restart.Job.Id.Value).Get();
        Assert.Matches(@"stay stopped after the restart: \d+ db\.", ended!.Warning);
    }

    [Fact]
    public async Task The_second_health_check_after_a_reboot_comes_when_the_protection_says()
    {
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { LookAgainSeconds = 900 });
        var report = new JobReport(fleet.NewId(), JobOutcome.Succeeded, null)
        {
            StartedAt = fleet.Now,
            CompletedAt = fleet.Now,
            Evidence = new() { Before = Before, StillFailing = [], Watched = [Apache] },
        };
        fleet.Agents[0].Instead = job => job is RebootGuest ? Task.FromResult(report) : null;

        var web = OperationTarget.Of(await fleet.Machine("web")).Value!;
        Assert.Null((await fleet.Grains.Queue(web.Reboot(report.Id, null, 900, 0, "admin", fleet.Now))).Refusal);

        await fleet.Settle();
        var watch = FollowUpProbes.WatchOf(await fleet.Machine("web"));
        Assert.Equal(TimeSpan.FromSeconds(900), watch!.LookAt - watch.Since);
    }

    [Fact]
    public async Task A_fallback_to_the_previous_kernel_holds_the_failed_one_and_raises_an_alert()
    {
        const string Detail = "fell back to kernel 6.17.4-1-pve, which stays pinned, because 7.0.14-1-pve has failed";
        var report = new JobReport(fleet.NewId(), JobOutcome.Failed, Detail)
        {
            StartedAt = fleet.Now,
            CompletedAt = fleet.Now,
            Code = JobCode.WrongKernel,
            Evidence = new() { FailedKernel = "7.0.14-1-pve" },
        };
        failing = [];
        fleet.Agents[0].Instead = job => job is RebootHost ? Task.FromResult(report) : null;

        var node = OperationTarget.Of(await fleet.Machine("pve1")).Value!;
        await fleet.Grains.Queue(node.Reboot(report.Id, null, 900, 0, "admin", fleet.Now));

        await fleet.Settle();
        var holds = await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All();
        Assert.Equal(("proxmox-kernel-7.0", true), (holds.Single().PackageNames.Single(), holds.Single().IsClusterWide));
        Assert.Contains(Detail, Assert.Single(await fleet.OpenAlerts("task-failed")).Text, StringComparison.Ordinal);
    }

    private async Task AssertOnlyWebIsWorse()
    {
        var alert = Assert.Single(await fleet.OpenAlerts("patch-failed"));
        Assert.Matches(@"web is down\. .*apache2.service: it waits for a password or passphrase", alert.Text);
        Assert.Equal(["before", "before", "restart", "after", "after"], trace);
        Assert.True(FollowUpProbes.WatchOf(await fleet.Machine("web"))!.IsOfRestart);
        Assert.Null(FollowUpProbes.WatchOf(await fleet.Machine("db")));
        Assert.Empty(await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All());
    }

    private Task<JobReport>? Play(Job job)
    {
        lock (trace)
        {
            var done = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = fleet.Now, CompletedAt = fleet.Now };
            switch (job)
            {
                case PowerGuest(_, _, var vmid, var isOn):
                    var status = isOn ? GuestStatus.Running : GuestStatus.Stopped;
                    Host.Guests = [.. Host.Guests.Select(guest => guest.Vmid == vmid ? guest with { Status = status } : guest)];
                    return Task.FromResult(done);
                case { Protection.Look.IsBeforeRestart: true }:
                    trace.Add("before");
                    return Task.FromResult(done with { Evidence = new() { Before = Before } });
                case { Protection.Look.IsAfterRestart: true }:
                    trace.Add("after");
                    return Task.FromResult(After(job, done));
                case RebootHost when !trace.Contains("restart"):
                    trace.Add("restart");
                    return null;
                default:
                    return null;
            }
        }
    }

    private JobReport After(Job job, JobReport done)
    {
        var evidence = new Evidence { Before = job.Protection!.Before, StillFailing = [] };
        if (Host.Guests.Single(guest => guest.Vmid == job.Target).Name is not "web")
        {
            return done with { Evidence = evidence };
        }

        return done with
        {
            Outcome = JobOutcome.Failed,
            Code = JobCode.UnhealthyAfterReboot,
            Detail = $"Worse: {CheckText.Summarize(Waiting)}.",
            Evidence = evidence with { StillFailing = Waiting },
        };
    }
}
