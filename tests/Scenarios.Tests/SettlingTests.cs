using System.Collections.Concurrent;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A guest that only waits for its services frees its slot on the host, but no limit that a user has set.</summary>
public sealed class SettlingTests
{
    [Theory]
    [InlineData(null, 12, null, 5, 8)]
    [InlineData(null, 12, 1, 4, 4)]
    [InlineData(null, 4, null, 4, 4)]
    [InlineData("4", 12, null, 4, 4)]
    public async Task A_run_starts_more_guests_while_others_settle(
        string? guestJobsAtOnce, int maxUnavailable, int? stopAfterFailures, int afterOne, int atMost)
    {
        await using var fleet = await InProcessFleet.Start(guestJobsAtOnce: guestJobsAtOnce);
        fleet.Publish("openssl");
        await fleet.Add(new Group("web") { Tags = ["web"], MaxUnavailable = maxUnavailable, StopAfterFailures = stopAfterFailures });
        await fleet.AddCluster(1, [.. Enumerable.Range(1, 12).Select(number => Guest($"web-{number}", "web"))]);
        var started = new ConcurrentQueue<Job>();
        var release = new TaskCompletionSource<bool>();
        fleet.AtWork = work =>
        {
            started.Enqueue(work.Job);
            return release.Task;
        };
        var schedule = await fleet.Add(fleet.Nightly());
        var run = await fleet.RunNow(schedule, RunStatus.Running);

        await SettleAndExpect(settling: 0, expected: 4);
        await SettleAndExpect(settling: 1, afterOne);
        await SettleAndExpect(settling: 4, atMost);
        await SettleAndExpect(settling: 8, atMost);

        release.SetResult(true);
        Assert.Equal("12 updated", RunSummary.Of(await fleet.Run(schedule, run.Window.Start)).Text);

        async Task SettleAndExpect(int settling, int expected)
        {
            await Task.WhenAll(started.Take(settling).Select(fleet.Agents[0].ReportSettling));
            await fleet.Until(() => Task.FromResult(started.Count), count => count >= expected, $"{expected} updates");
            await fleet.Pass(TimeSpan.FromSeconds(3));
            Assert.Equal(expected, started.Count);
        }
    }
}
