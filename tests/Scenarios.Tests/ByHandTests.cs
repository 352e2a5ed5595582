using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A rolling update that empties each host and waits for a person.</summary>
public sealed class ByHandTests
{
    [Fact]
    public async Task It_waits_through_a_crash_keeps_other_work_away_notifies_and_goes_on_when_the_host_is_whole()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        var cluster = await fleet.AddCluster(3);
        var isHalfDone = false;
        foreach (var agent in fleet.Agents)
        {
            agent.Host.Says = report => report with { Host = report.Host! with { HasUnfinishedPackages = isHalfDone } };
        }

        var (id, first) = (fleet.NewId(), (await fleet.Machine("pve1")).Node.Name);
        var order = new CampaignOrder(PatchMode.Apply, "admin") { ByHand = true, Nodes = [first], Limits = new() { SettleSeconds = 0 } };
        Assert.Null((await Orchestrator().Start(id, order)).Refusal);
        await Says("You may upgrade and reboot pve1 now.");
        Assert.Contains("pve1 is drained and waits for you", (await fleet.OpenAlerts("approval"))[0].Text, StringComparison.Ordinal);

        await fleet.Restart(offUntil: fleet.Now.AddDays(2));
        Assert.Equal(HandOver.Busy, await Refusal("pve1", PatchMode.DryRun));
        Assert.Equal(HandOver.Busy, await Refusal("pve2", PatchMode.Apply));
        Assert.Null(await Refusal("pve2", PatchMode.DryRun));
        var restart = OperationTarget.Of(await fleet.Machine("pve2")).Value!.Reboot(fleet.NewId(), null, 900, 0, "admin", fleet.Now);
        Assert.Equal(HandOver.Busy, (await fleet.Grains.Queue(RebootGates.Forced(restart, fleet.Now))).Refusal?.Code);

        fleet.Agents[2].Host.Says = report => report with { Cluster = report.Cluster! with { Quorate = false } };
        await Says("Do not reboot pve1 now. pve3 is not known to be part of the quorum.");
        if (TestSize.Of(usual: false, whenLong: true)) // minutes of the fleet's clock
        {
            var alerts = await fleet.OpenAlerts("approval", 2);
            Assert.Contains(alerts, alert => alert.Text.Contains("Do not reboot", StringComparison.Ordinal));
        }

        fleet.Agents[2].Host.Says = report => report;

        isHalfDone = true;
        Assert.Null((await Orchestrator().Approve(id, first, "admin")).Refusal);
        await Says("dpkg has not finished on pve1");
        isHalfDone = false;
        await fleet.Until(Orchestrator().Get, campaign => campaign.Status is CampaignStatus.Completed, "the end");
        Assert.Empty(fleet.Done);
        Assert.Null(await Refusal("pve1", PatchMode.Apply));

        IClusterPatchOrchestrator Orchestrator() => fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);

        Task Says(string text) =>
            fleet.Until(Orchestrator().Get, campaign => HeldHost.Of(campaign)?.Text.Contains(text, StringComparison.Ordinal) is true, text);

        async Task<string?> Refusal(string host, PatchMode mode)
        {
            var settings = fleet.Services.GetRequiredService<PatchSettings>();
            var entry =
                await fleet.Grains.PreparePatch(settings, fleet.NewId(), await fleet.Machine(host), new(mode, [], "admin"), fleet.Now);
            return (await fleet.Grains.Queue(entry.Value!)).Refusal?.Code;
        }
    }
}
