using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Upgrades;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A host whose agent only watches, with a container, and a VM that has an agent of its own.</summary>
public sealed class WatchOnlyTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;
    private string vm = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        var own = Guest("own") with { Type = GuestType.Qemu, SmbiosUuid = $"{Guid.NewGuid()}" };
        vm = $"{own.Vmid}";
        await fleet.AddCluster(1, Guest("web"), own);
        await fleet.AddAgentInside(own);
        fleet.Agents[0].Host.Capabilities = [.. Capability.All, Capability.WatchOnly];
        await fleet.ConnectHosts();
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task Changes_are_refused_before_they_are_queued_and_checks_run()
    {
        var host = await fleet.Machine("pve1");
        var web = await fleet.Machine("web");
        Assert.Equal([true, true, false], new[] { host, web, await fleet.Machine(vm) }.Select(target => AgentRow.Of(target)!.WatchOnly));
        foreach (var target in new[] { host, web })
        {
            Assert.Equal(JobCode.WatchOnly, await Refusal(target, WorkKind.Install));
            Assert.Equal(JobCode.WatchOnly, await Refusal(target, WorkKind.Download));
            var restart = OperationTarget.Of(target).Value!.Reboot(fleet.NewId(), null, 600, 0, "admin", fleet.Now);
            var (forced, _) = await fleet.Grains.StartReboot(restart, target, force: true, TimeProvider.System);
            Assert.Equal(JobCode.WatchOnly, forced.Refusal?.Code);
            Assert.Equal(JobCode.WatchOnly, (await fleet.Grains.Queue(restart)).Refusal?.Code);
        }

        Assert.Equal(JobCode.WatchOnly, AgentUpgrades.Prepare(fleet.NewId(), host, "9-1", "admin", fleet.Now).Refusal?.Code);
        var check = fleet.Nightly() with { Action = ScheduleAction.Check, Patch = new(PatchMode.DryRun, [], "admin") };
        var run = await fleet.RunNow(await fleet.Add(check));
        Assert.Equal(3, RunSummary.Of(run).Succeeded);
    }

    [Fact]
    public async Task Schedules_leave_it_out_on_purpose_and_a_VMs_own_agent_installs_unless_it_needs_a_snapshot()
    {
        var guests = await fleet.Add(fleet.Nightly());
        Assert.Equal([TargetStatus.Skipped, TargetStatus.Succeeded], (await fleet.RunNow(guests)).Targets.Select(target => target.Status));

        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot });
        Assert.Equal(JobCode.WatchOnly, await Refusal(await fleet.Machine(vm), WorkKind.Install));
        var order = new CampaignOrder(PatchMode.Apply, "admin");
        var hosts = await fleet.Add(fleet.Nightly("hosts") with { Action = ScheduleAction.Campaign, Campaign = order });
        foreach (var (schedule, machines) in new[] { (guests, 2), (hosts, 1) })
        {
            var run = await fleet.RunNow(schedule);
            Assert.All(run.Targets, target => Assert.Equal(JobCode.WatchOnly, target.Reason?.Code));
            var summary = RunSummary.Of(run);
            Assert.Equal((machines, machines, null, null), (summary.Total, summary.Postponed, summary.Cause, summary.Reason));
        }
    }

    private async Task<string?> Refusal(Target target, WorkKind work)
    {
        var order = new PatchOrder(PatchMode.DryRun, [], "admin") { Work = work };
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        return (await fleet.Grains.PreparePatch(settings, fleet.NewId(), target, order, fleet.Now)).Refusal?.Code;
    }
}
