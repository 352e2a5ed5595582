using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;
using Orleans.Core.Internal;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A deactivating grain takes no calls until its running ones have ended.</summary>
public sealed class LongPollTests
{
    [Fact]
    public async Task Following_a_task_or_a_rolling_update_does_not_delay_the_deactivation_of_its_grain()
    {
        await using var fleet = await InProcessFleet.Start();
        var cluster = await fleet.AddCluster(1, Guest("web"));
        fleet.AtWork = _ => new TaskCompletionSource<bool>().Task;
        var task = fleet.Grains.GetGrain<IOperationGrain>((await fleet.Install("web")).Value);
        var orchestrator = fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);
        Assert.Null((await orchestrator.Start(fleet.NewId(), new CampaignOrder(PatchMode.Apply, "admin"))).Refusal);
        await fleet.Settle();
        var seen = await orchestrator.Watch(0, TimeSpan.Zero);

        await AssertEndsWithActivation(task, task.ReadOutput(default, OperationStatus.Running, OutputPage.MaxWait));
        await AssertEndsWithActivation(orchestrator, orchestrator.Watch(seen.Version, CampaignPage.MaxWait));

        async Task AssertEndsWithActivation(IAddressable grain, Task poll)
        {
            await fleet.Settle();
            Assert.False(poll.IsCompleted);

            await grain.AsReference<IGrainManagementExtension>().DeactivateOnIdle();
            await fleet.Settle();

            Assert.True(poll.IsCompletedSuccessfully);
        }
    }
}
