using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>What a machine is shown to lack after checks and installations.</summary>
public sealed class LedgerTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web"));
        fleet.Publish("openssl");
        fleet.Publish("kernel");
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task An_installation_for_later_counts_though_a_check_was_ordered_after_it()
    {
        await InstallLaterWithACheckInBetween();

        var row = await Row();
        Assert.Equal((0, true), (row.PendingUpdates, row.RebootRequired));
        Assert.Equal(0, await Listed());
    }

    [Fact]
    public async Task A_failed_installation_is_shown_beside_the_updates_that_are_still_pending()
    {
        fleet.AtWork = _ => Task.FromResult(false);

        await InstallLaterWithACheckInBetween();

        var row = await Row();
        Assert.Equal((2, "pending", "no-space"), (row.PendingUpdates, row.UpdateStatus, row.UpdateFailure?.Code));
        Assert.Equal(2, await Listed());
    }

    [Fact]
    public async Task A_scheduled_check_is_gentle_writes_no_audit_entries_and_leaves_a_failure_in_sight()
    {
        fleet.AtWork = _ => Task.FromResult(false);
        await fleet.Batch(PatchMode.Apply);
        var daily = fleet.Nightly() with { Action = ScheduleAction.Check, Patch = new(PatchMode.DryRun, [], "admin") };

        var run = await fleet.RunNow(await fleet.Add(daily));

        Assert.Equal("2 checked", RunSummary.Of(run).Text); // the host too
        Assert.Equal("no-space", (await Row()).UpdateFailure?.Code);
        var check = run.Targets[^1].Work!.Value;
        Assert.True((await fleet.End(check)).IsRoutine);
        var entries = await fleet.Grains.GetGrain<IHistoryGrain>(0).FindAudit(new(100));
        Assert.DoesNotContain(entries, record => $"{record.Entry.Detail}".Contains(check.Value, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_alert_of_a_failure_ends_with_a_good_installation_that_was_ordered_before_it()
    {
        fleet.Watches = true;
        await fleet.Hold("web", "kernel");
        var later = await fleet.StartBatch(PatchMode.Apply, startAt: fleet.Now.AddHours(1));
        await fleet.Pass(TimeSpan.FromSeconds(2));
        fleet.AtWork = _ => Task.FromResult(false);
        await fleet.Batch(PatchMode.Apply);
        await fleet.OpenAlerts("patch-failed");

        fleet.AtWork = _ => Task.FromResult(true);
        await fleet.SetClockTo(fleet.Now.AddHours(1));
        await fleet.BatchEnd(later);

        await fleet.OpenAlerts("patch-failed", 0);
    }

    private async Task InstallLaterWithACheckInBetween()
    {
        var later = await fleet.StartBatch(PatchMode.Apply, startAt: fleet.Now.AddHours(1));
        await fleet.Pass(TimeSpan.FromSeconds(2));
        await fleet.Batch(PatchMode.DryRun);
        await fleet.SetClockTo(fleet.Now.AddHours(1));
        await fleet.BatchEnd(later);
        await fleet.Pass(InProcessFleet.Step);
    }

    private async Task<AgentRow> Row() => AgentRow.Of(await fleet.Machine("web"))!;

    private async Task<int> Listed() => (await fleet.Grains.GetGrain<IUpdatesGrain>(0).List(new(0, 100))).Total;
}
