using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>Debian's security fixes on nodes every night, and the alert for a bad next boot.</summary>
public sealed class NodeSecurityTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.DebianSecurity];
        await fleet.AddCluster(3);
        fleet.Publish("openssl");
        fleet.Publish("kernel");
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task One_node_leads_by_a_day_and_nothing_reboots()
    {
        var schedule = await AddSchedule();

        Assert.Equal(["pve1 openssl"], await PlayNight(schedule));
        Assert.Equal(["pve2 openssl", "pve3 openssl"], await PlayNight(schedule));
        Assert.DoesNotContain(fleet.Done, work => work.Job is RebootHost);
    }

    [Fact]
    public async Task A_fix_that_has_failed_on_the_leader_does_not_reach_the_others()
    {
        var schedule = await AddSchedule();
        fleet.Agents[0].Instead =
            job => Task.FromResult(new JobReport(job.Id, JobOutcome.Failed, "No answer.") { Code = "repository-unreachable" });

        Assert.Empty(await PlayNight(schedule));
        Assert.Empty(await PlayNight(schedule));

        fleet.Agents[0].Instead = null;
        Assert.Equal(["pve1 openssl"], await PlayNight(schedule));
        Assert.Equal(["pve2 openssl", "pve3 openssl"], await PlayNight(schedule));
    }

    [Fact]
    public async Task The_fixes_need_less_of_the_window_than_a_full_upgrade()
    {
        var schedule = await AddSchedule();
        var window = fleet.NextWindow(schedule);

        await fleet.SetClockTo(window + schedule.Length - TimeSpan.FromMinutes(20));

        Assert.All((await fleet.Run(schedule, window)).Targets, node => Assert.Equal(TargetStatus.Succeeded, node.Status));
    }

    [Fact]
    public async Task A_node_with_an_older_agent_is_skipped_and_the_next_one_leads()
    {
        var schedule = await AddSchedule();
        fleet.Agents[0].Host.Capabilities = [Capability.Protection];

        Assert.Equal(["pve2 openssl"], await PlayNight(schedule));
        Assert.Equal(["pve3 openssl"], await PlayNight(schedule));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task A_night_is_left_out_only_if_it_would_void_an_approval_of_exact_versions(bool acceptsNewer, int installations)
    {
        var schedule = await AddSchedule();
        var upgrade = new CampaignOrder(PatchMode.Apply, "admin") { AcceptNewerVersions = acceptsNewer };
        await fleet.Add(fleet.Nightly("hosts") with
        {
            Action = ScheduleAction.Campaign,
            Campaign = upgrade,
            When = "daily 05:00",
            ApprovalLead = TimeSpan.FromHours(18),
        });

        Assert.Equal(installations, (await PlayNight(schedule)).Length);
    }

    [Theory]
    [InlineData("allows it", true)]
    [InlineData("is undecided", false)]
    [InlineData("runs once", false)]
    [InlineData("is for one node", false)]
    public async Task A_users_own_update_removes_a_bad_kernel_if_the_clusters_schedule_may(string schedule, bool isAllowed)
    {
        await fleet.Add(fleet.Nightly("hosts") with
        {
            Action = ScheduleAction.Campaign,
            Campaign = new CampaignOrder(PatchMode.Apply, "admin")
            {
                RemoveBadKernels = schedule is not "is undecided",
                Nodes = schedule is "is for one node" ? [NodeName.Parse("pve2")] : null,
            },
            When = schedule is "runs once" ? OneTime.When(fleet.Now.AddDays(30)) : "first Saturday at 03:00",
        });

        var cluster = (await fleet.Machine("pve1")).Cluster;
        var plan = await fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value).Plan(new(PatchMode.Apply, "admin"));
        await fleet.End(await fleet.Install("pve1"));

        Assert.Equal(isAllowed, plan.Order.RemoveBadKernels);
        Assert.Equal(isAllowed, Assert.IsType<PatchHost>(Assert.Single(fleet.Done).Job).RemovesBadKernels);
    }

    [Fact]
    public async Task A_backup_that_outlasts_the_window_only_costs_that_night()
    {
        var schedule = await AddSchedule();
        fleet.Agents[0].Host.Says = report => report with { Host = report.Host! with { RunningTasks = ["vzdump"] } };
        Assert.Empty(await PlayNight(schedule));

        fleet.Agents[0].Host.Says = report => report;

        Assert.Equal(["pve1 openssl"], await PlayNight(schedule));
    }

    [Fact]
    public async Task A_blocked_node_does_not_keep_the_others_from_their_fixes()
    {
        var schedule = await AddSchedule();
        fleet.Agents[1].Host.Says = report => report with { Host = report.Host! with { RootFreeBytes = 0 } };

        Assert.Equal(["pve1 openssl"], await PlayNight(schedule));
        Assert.Equal(["pve3 openssl"], await PlayNight(schedule));
    }

    [Fact]
    public async Task A_held_kernel_that_would_boot_raises_an_alert_with_its_removal()
    {
        var boot = new BootSeen([new("6.17.4-1-pve", true, false), new("7.0.14-1-pve", true, false)]) { Kernel = "7.0.14-1-pve" };
        fleet.Agents[0].Host.Says = report => report with { Host = report.Host! with { Boot = boot } };
        await fleet.ConnectHosts();
        await fleet.SearchForAlerts();
        await fleet.OpenAlerts(AlertKind.NextBoot, 0);

        await fleet.Hold("pve1", "kernel-series");

        Assert.EndsWith("nannyctl revert-kernel pve1 7.0.14-1-pve", (await fleet.OpenAlerts(AlertKind.NextBoot))[0].Advice);
    }

    private Task<Schedule> AddSchedule() => fleet.Add(fleet.Nightly("node-security") with
    {
        Action = ScheduleAction.Campaign,
        Patch = new(PatchMode.Apply, [], "admin") { DebianSecurity = true, SecurityOnly = true },
        Campaign = new CampaignOrder(PatchMode.Apply, "admin")
        {
            DebianSecurity = true,
            SecurityOnly = true,
            Reboot = RebootPolicy.Never,
            Limits = new() { GateSeconds = 30, SettleSeconds = 1 },
        },
    });

    private async Task<string[]> PlayNight(Schedule schedule)
    {
        var (window, before) = (fleet.NextWindow(schedule), fleet.Done.Count);
        await fleet.SetClockTo(window);
        await fleet.Run(schedule, window);
        return [.. fleet.Done.Skip(before).SelectMany(work => work.Installed.Keys.Select(name => $"{work.Name.Split('/')[1]} {name}"))];
    }
}
