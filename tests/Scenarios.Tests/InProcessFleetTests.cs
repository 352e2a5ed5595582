using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The fixture itself, on which all scenarios rely.</summary>
public sealed class InProcessFleetTests
{
    [Fact]
    public async Task Settling_waits_for_work_that_nobody_awaits_until_it_ends_or_waits_for_the_clock()
    {
        await using var fleet = await InProcessFleet.Start();
        var clock = fleet.Services.GetRequiredService<TimeProvider>();
        for (var round = 0; round < TestSize.Of(200, 5000); round++)
        {
            var stage = "begun";
            _ = Task.Run(Work, CancellationToken.None);

            await fleet.Settle();
            Assert.Equal("waiting", stage);
            await fleet.Pass(InProcessFleet.Step);
            Assert.Equal("ended", stage);

            async Task Work()
            {
                await HopBetweenThreads();
                stage = "waiting";
                await Task.Delay(InProcessFleet.Step, clock);
                await HopBetweenThreads();
                stage = "ended";
            }
        }

        static async Task HopBetweenThreads()
        {
            for (var hop = 0; hop < 20; hop++)
            {
                await Task.Run(() => Thread.SpinWait(200));
            }
        }
    }

    [Fact]
    public async Task A_wait_that_fails_names_the_calls_that_are_open()
    {
        await using var fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web"));
        fleet.AtWork = _ => new TaskCompletionSource<bool>().Task;
        var id = await fleet.Install("web");
        var task = fleet.Grains.GetGrain<IOperationGrain>(id.Value);
        using var stop = new CancellationTokenSource();

        var failure = await Assert.ThrowsAsync<TimeoutException>(() => fleet.Await(Follow(), "the end of its output"));
        await stop.CancelAsync();

        Assert.Contains("the end of its output", failure.Message);
        Assert.Contains($"ReadOutput of operation/{id} runs", failure.Message);

        async Task Follow()
        {
            while (!stop.IsCancellationRequested)
            {
                await task.ReadOutput(default, OperationStatus.Running, OutputPage.MaxWait);
            }
        }
    }
}
