using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A scheduled rolling update asks for approval unless all its nodes are known to need nothing.</summary>
public sealed class NodeApprovalTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        await fleet.AddCluster(3);
        fleet.Agents.ToList().ForEach(agent => Report(agent, host => host));
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Theory]
    [InlineData(RebootPolicy.IfNeeded)]
    [InlineData(RebootPolicy.Never)]
    public async Task Nodes_that_need_nothing_need_no_approval(RebootPolicy reboot)
    {
        var (schedule, window) = await Plan(reboot);
        await fleet.Run(schedule, window, RunStatus.Ready);

        await fleet.SetClockTo(window);

        Assert.Equal("3 already up to date", RunSummary.Of(await fleet.Run(schedule, window)).Text);
        Assert.Empty(fleet.Done);
    }

    [Theory]
    [InlineData("update")]
    [InlineData("reboot required")]
    [InlineData("reboot unknown")]
    [InlineData("broken repository")]
    [InlineData("always reboot")]
    public async Task Any_possible_work_needs_approval_for_all_nodes(string cause)
    {
        if (cause is "update")
        {
            fleet.Publish("openssl");
        }

        Report(fleet.Agents[1], host => cause switch
        {
            "reboot required" => host with { RebootRequired = true },
            "reboot unknown" => host with { RebootRequired = null },
            "broken repository" => host with { RepositoryProblems = ["No repository of Proxmox VE is enabled."] },
            _ => host,
        });

        var (schedule, window) = await Plan(cause is "always reboot" ? RebootPolicy.Always : RebootPolicy.IfNeeded);

        Assert.Equal(3, (await fleet.Run(schedule, window, RunStatus.AwaitingApproval)).Open.Count());
    }

    [Fact]
    public async Task A_run_that_only_reboots_says_so()
    {
        var (schedule, window) = await Plan(RebootPolicy.Always);
        var run = await fleet.Run(schedule, window, RunStatus.AwaitingApproval);
        await fleet.Grains.RunsOf(schedule).Answer(run.Id, isApproved: true, "admin");

        await fleet.SetClockTo(window);

        Assert.Equal("3 rebooted", RunSummary.Of(await fleet.Run(schedule, window)).Text);
    }

    [Theory]
    [InlineData(true, "openssl", null)]
    [InlineData(true, "proxmox-kernel-7.0.14-1-pve-signed", "would now bring the new kernel series 7.0")]
    [InlineData(false, "curl", "failed (task")]
    public async Task An_approval_of_the_downtime_covers_newer_versions(bool acceptsNewer, string published, string? reason)
    {
        var (schedule, window) = await Approve("openssl", acceptsNewer);
        fleet.Publish(published);

        await fleet.SetClockTo(window);
        var run = await fleet.Run(schedule, window);

        var version = fleet.Published.Last().Version;
        Assert.Equal(reason is null ? 3 : 0, fleet.Done.Count(work => work.Installed.GetValueOrDefault(published) == version));
        Assert.All(run.Targets, node => Assert.Contains(reason ?? "none", node.Reason?.Message ?? "none"));
    }

    // In the simulation, the package "kernel" needs a reboot that no plan foresees, like a library that QEMU has loaded.
    [Theory]
    [InlineData("pve-manager", "a newer version", 0)]
    [InlineData("pve-manager", "the nightly fixes", 0)]
    [InlineData("libssl3t64", "a newer version", 3)]
    public async Task A_node_is_updated_in_any_case_but_only_rebooted_if_its_plan_said_so(string approved, string cause, int reboots)
    {
        var (schedule, window) = await Approve(approved, acceptsNewer: true);
        Assert.Equal(reboots > 0, PlanReport.SummarizeReboots(await fleet.Run(schedule, window, RunStatus.Ready)) is not null);
        if (cause is "a newer version")
        {
            fleet.Publish("kernel");
        }
        else
        {
            fleet.Agents.ToList().ForEach(agent => Report(agent, host => host with { RebootRequired = true }));
        }

        await fleet.SetClockTo(window);
        var report = new ResultReport([], []).Build([await fleet.Run(schedule, window)]);

        Assert.Equal(reboots is 0, report.Lines.Any(line => line.Text.Contains("was not rebooted", StringComparison.Ordinal)));
        Assert.Equal(3, fleet.Done.Count(work => work.Installed.ContainsKey(approved)));
        Assert.Equal(reboots, fleet.Done.Count(work => work.Job is RebootHost));
    }

    [Fact]
    public async Task A_node_that_could_not_be_checked_is_not_passed_over_silently()
    {
        fleet.Agents[1].Instead = job => Task.FromResult(new JobReport(job.Id, JobOutcome.Failed, "apt-get update failed."));

        var (schedule, window) = await Plan(RebootPolicy.Never);

        Assert.Equal(2, (await fleet.Run(schedule, window, RunStatus.AwaitingApproval)).Open.Count());
    }

    [Fact]
    public async Task An_empty_plan_proves_nothing_without_the_security_repository()
    {
        fleet.Agents[1].Instead = async job =>
        {
            var report = await fleet.Agents[1].Host.Do(job);
            const string Gap = """{"gaps":[{"code":"no-security-archive","message":"Add it."}],""";
            return report with { StandardOutput = Gap + report.StandardOutput![1..] };
        };

        var (schedule, window) = await Plan(RebootPolicy.Never);

        Assert.Equal(3, (await fleet.Run(schedule, window, RunStatus.AwaitingApproval)).Open.Count());
    }

    [Fact]
    public async Task A_cluster_whose_last_rolling_update_has_halted_does_not_succeed()
    {
        fleet.AtWork = work => Task.FromResult(work.Job is not RebootHost);
        var rebooting = new CampaignOrder(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always };
        var once = fleet.Nightly("earlier") with { Action = ScheduleAction.Campaign, Campaign = rebooting, When = "0 0 1 1 *" };
        Assert.Equal(1, RunSummary.Of(await fleet.RunNow(await fleet.Add(once))).Failed);

        var (schedule, window) = await Plan(RebootPolicy.Never);

        Assert.Equal(3, (await fleet.Run(schedule, window, RunStatus.AwaitingApproval)).Open.Count());
    }

    private void Report(InProcessAgent agent, Func<HostSeen, HostSeen> change) =>
        agent.Host.Says = report => report with { Host = change(report.Host! with { PendingUpdates = 0, PackageListsAt = fleet.Now }) };

    private async Task<(Schedule Schedule, DateTimeOffset Window)> Approve(string package, bool acceptsNewer)
    {
        fleet.Publish(package);
        var (schedule, window) = await Plan(RebootPolicy.IfNeeded, acceptsNewer);
        var run = await fleet.Run(schedule, window, RunStatus.AwaitingApproval);
        await fleet.Grains.RunsOf(schedule).Answer(run.Id, isApproved: true, "admin");
        return (schedule, window);
    }

    private async Task<(Schedule Schedule, DateTimeOffset Window)> Plan(RebootPolicy reboot, bool acceptsNewer = false)
    {
        var schedule = await fleet.Add(fleet.Nightly("hosts") with
        {
            Action = ScheduleAction.Campaign,
            Campaign = new CampaignOrder(PatchMode.Apply, "admin") { Reboot = reboot, AcceptNewerVersions = acceptsNewer },
            When = "first Saturday at 03:00",
            ApprovalLead = TimeSpan.FromHours(18),
        });
        var window = fleet.NextWindow(schedule);
        await fleet.SetClockTo(window.AddHours(-18));
        return (schedule, window);
    }
}
