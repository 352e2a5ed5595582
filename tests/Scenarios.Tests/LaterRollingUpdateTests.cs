using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A rolling update that starts later.</summary>
public sealed class LaterRollingUpdateTests : IAsyncLifetime
{
    private static readonly CampaignOrder Order =
        new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Never, Limits = new() { SettleSeconds = 0 } };
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task It_survives_a_restart_runs_once_obeys_a_later_freeze_and_is_deleted_after_a_week()
    {
        fleet.Publish("openssl");
        var cluster = await fleet.AddCluster(1);
        var (first, second) = (InProcessFleet.Noon.AddDays(1), InProcessFleet.Noon.AddDays(2));
        var (runs, frozen) = (await Plan(first), await Plan(second));
        Assert.Null(await fleet.Grains.Book().PutFreeze(new("holidays", [new(second.AddHours(-1), second.AddDays(1))])));
        Assert.Empty(fleet.Done);

        await fleet.Restart(offUntil: first.AddMinutes(1));
        Assert.True(OneTime.HasStarted(await fleet.Run(runs, first)));
        await fleet.SetClockTo(second);
        var skipped = await fleet.Run(frozen, second);

        Assert.False(OneTime.HasStarted(skipped));
        Assert.Contains("holidays", OneTime.WhyNotStarted(skipped), StringComparison.Ordinal);
        await fleet.SetClockTo(second.AddDays(8));
        await fleet.Until(fleet.Grains.Book().Get, book => book.Schedules.Count is 0, "both to be deleted");
        Assert.IsType<PatchHost>(Assert.Single(fleet.Done).Job);

        Task<Schedule> Plan(DateTimeOffset at) =>
            fleet.Add(OneTime.RollingUpdate(fleet.NewId(), cluster, "lab", Order, OneTime.Window(at, null, 1), fleet.Now));
    }
}
