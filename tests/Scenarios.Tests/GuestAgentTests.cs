using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

public sealed class GuestAgentTests
{
    [Fact]
    public async Task An_update_that_has_waited_has_its_snapshot_and_is_stopped_when_its_permission_is_taken_back()
    {
        await using var fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Vm("kept"), Vm("taken"));
        await Groups().SetGuestSettings("default", new() { GuestAgent = GuestAgentUse.Updates });
        fleet.HostsReport = false;
        await fleet.Restart();
        var kept = await fleet.Install("kept");
        var taken = await fleet.Install("taken");
        await Groups().SetGuestSettings((await fleet.Machine("taken")).Id, new() { GuestAgent = GuestAgentUse.Checks });
        fleet.HostsReport = true;
        await fleet.ConnectHosts();

        Assert.Equal("checks-only", (await fleet.End(taken)).Failure?.Code);
        Assert.Equal(OperationStatus.Succeeded, (await fleet.End(kept)).Status);
        var job = Assert.IsType<PatchVm>(Assert.Single(fleet.Done).Job);
        Assert.Equal((true, ProtectionMethod.Snapshot), (job.AsksSystem, job.Protection?.Policy.Method));

        Assert.Null(await Refusal(new(PatchMode.DryRun, [], "admin")));
        Assert.Equal("checks-only", await Refusal(new(PatchMode.Apply, [], "admin")));
        Assert.Equal("checks-only", await Refusal(new(WorkKind.ServiceRestart, "admin")));

        IGroupsGrain Groups() => fleet.Grains.GetGrain<IGroupsGrain>(0);

        async Task<string?> Refusal(PatchOrder order)
        {
            var settings = fleet.Services.GetRequiredService<PatchSettings>();
            return (await fleet.Grains.PreparePatch(settings, fleet.NewId(), await fleet.Machine("taken"), order, fleet.Now)).Refusal?.Code;
        }
    }

    [Theory]
    [InlineData("batch")]
    [InlineData("schedule")]
    [InlineData("campaign")]
    public async Task Silent_guest_agents_are_queried_once_more_before_their_VMs_are_skipped(string entryPoint)
    {
        await using var fleet = await InProcessFleet.Start();
        var dead = Vm("dead") with { Os = null };
        var mail = Vm("mail");
        await fleet.AddCluster(1, dead, mail with { Os = null });
        await fleet.Grains.GetGrain<IGroupsGrain>(0).SetGuestSettings("default", new() { GuestAgent = GuestAgentUse.Updates });
        var agent = fleet.Agents[0];
        var queriesOfDead = 0;
        agent.OnDiscover = ask =>
        {
            agent.Host.Says = report => report with { AskedAt = ask.AskedAt };
            queriesOfDead += ask.Vmid == dead.Vmid ? 1 : 0;
            if (ask.Vmid == mail.Vmid)
            {
                agent.Host.Guests = [dead, mail];
            }
        };

        var schedule = fleet.Nightly();
        if (entryPoint is "campaign")
        {
            var order = new CampaignOrder(PatchMode.Apply, "admin") { Guests = GuestsFirst.All, Limits = new() { SettleSeconds = 0 } };
            schedule = schedule with { Action = ScheduleAction.Campaign, Campaign = order };
        }

        await (entryPoint is "batch" ? fleet.Batch(PatchMode.Apply) : fleet.RunNow(await fleet.Add(schedule)));

        Assert.Equal("mail", Assert.Single(fleet.Done, work => work.Job is PatchVm).Name);
        Assert.Equal(1, queriesOfDead);
    }

    private static GuestSeen Vm(string name) =>
        Guest(name) with { Type = GuestType.Qemu, OsType = "l26", QemuAgent = true, Os = new("debian", [], "13", null) };
}
