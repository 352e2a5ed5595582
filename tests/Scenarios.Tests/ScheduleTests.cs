using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

public sealed class ScheduleTests : IAsyncLifetime
{
    private static readonly CampaignOrder WithoutRestarts =
        new(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Never, Limits = new() { SettleSeconds = 0 } };

    private readonly TaskCompletionSource<bool> release = new();
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Publish("openssl");
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        await fleet.Add(new Group("dns") { Tags = ["dns"], StopAfterFailures = 1 });
        await fleet.Add(new Group("web") { Filter = "tags=='web'", After = ["dns"] });
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_missed_window_is_caught_up_while_it_is_open_and_else_skipped_and_said()
    {
        await fleet.AddCluster(1, Guest("a"), Guest("off") with { Status = GuestStatus.Stopped });
        var schedule = await fleet.Add(fleet.Nightly());
        var window = fleet.NextWindow(schedule);
        await fleet.Restart(offUntil: window.AddDays(1).AddHours(1));

        Assert.Equal("missed", (await fleet.Run(schedule, window)).Reason?.Code);
        Assert.Equal(["a", "off not-running"], (await fleet.Run(schedule, window.AddDays(1))).Ends());
        var entries = await fleet.Grains.GetGrain<IHistoryGrain>(0).FindAudit(new(10) { Action = "end-run" });
        Assert.Contains(entries, record => record.Entry.Detail!.Contains("The server was off", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, false, "a not-approved")]
    [InlineData(false, false, "a rejected")]
    [InlineData(true, true, "a plan-changed")]
    [InlineData(true, false, "a")]
    public async Task Only_an_approved_plan_is_installed_and_no_answer_means_no(bool? isApproved, bool hasNewerUpdate, string end)
    {
        await fleet.AddCluster(1, Guest("a"));
        var schedule = await fleet.Add(fleet.Nightly() with { ApprovalLead = TimeSpan.FromHours(2) });
        var window = fleet.NextWindow(schedule);
        await fleet.SetClockTo(window.AddHours(-2));
        var run = await fleet.Run(schedule, window, RunStatus.AwaitingApproval);
        if (hasNewerUpdate)
        {
            fleet.Publish("openssl");
        }

        if (isApproved is { } answer)
        {
            Assert.Null((await fleet.Grains.RunsOf(schedule).Answer(run.Id, answer, "admin")).Refusal);
        }

        await fleet.SetClockTo(window.AddHours(isApproved is null ? 5 : 0));
        Assert.Equal([end], (await fleet.Run(schedule, window)).Ends());
        Assert.Equal(end is "a" ? 1 : 0, fleet.Done.Count);
        Assert.All(fleet.Done, work => Assert.NotNull(Assert.IsType<PatchGuest>(work.Job).Plan));
    }

    [Theory]
    [InlineData("paused")]
    [InlineData("frozen")]
    public async Task A_pause_or_freeze_withdraws_what_has_not_begun_which_is_first_next_time(string code)
    {
        var (schedule, window) = await Underway(fleet.Nightly());
        Assert.Equal("run-under-way", (await fleet.Grains.RunsOf(schedule).RunNow(InProcessFleet.Administrator)).Refusal?.Code);
        var book = fleet.Grains.Book();
        var freeze = new Freeze("release", [new(fleet.Now, fleet.Now.AddDays(9))]) { Groups = ["db"] };
        await (code is "paused" ? book.Pause("admin") : book.PutFreeze(freeze));
        await fleet.Grains.RunsOf(schedule).Tick(InProcessFleet.Administrator);
        release.SetResult(true);
        Assert.Equal(["a", $"b {code}"], (await fleet.Run(schedule, window)).Ends());

        await book.Pause(null);
        await book.RemoveFreeze(freeze.Name);
        await fleet.RunNow(schedule);
        Assert.Equal(["a", "b", "a"], fleet.Done.Select(work => work.Name));
    }

    [Fact]
    public async Task Work_at_the_end_of_the_window_is_cancelled_where_the_schedule_says_so()
    {
        var (schedule, window) = await Underway(fleet.Nightly() with { Length = TimeSpan.FromMinutes(30), CancelsAtEnd = true });
        await fleet.SetClockTo(window.AddMinutes(31));
        Assert.Equal("a window-ended", (await fleet.Run(schedule, window)).Ends()[0]);
        Assert.Empty(fleet.Done);
    }

    [Fact]
    public async Task Work_is_finished_after_the_window_and_not_begun_again_in_one_that_its_history_does_not_fit()
    {
        var (schedule, window) = await Underway(fleet.Nightly() with { Length = TimeSpan.FromMinutes(30) });
        await fleet.SetClockTo(window.AddMinutes(31));
        release.SetResult(true);
        Assert.Equal(["a", "b too-late"], (await fleet.Run(schedule, window)).Ends());
        Assert.Contains("a too-late", (await fleet.RunNow(schedule)).Ends());
    }

    [Fact]
    public async Task A_failed_group_stops_those_after_it_and_no_others()
    {
        await fleet.AddCluster(1, Guest("w", "web"), Guest("d", "dns"), Guest("other"));
        fleet.AtWork = work => Task.FromResult(work.Name is not "d");
        var run = await fleet.RunNow(await fleet.Add(fleet.Nightly()));
        Assert.Equal(["w group-stopped", "d no-space", "other"], run.Ends());
        Assert.Equal("1 updated, 1 failed, 1 skipped", RunSummary.Of(run).Text);
    }

    [Fact]
    public async Task A_campaign_patches_an_earlier_group_first_though_it_is_on_a_later_node()
    {
        var cluster = await fleet.AddCluster(2, Guest("w", "web"), Guest("d", "dns"));
        var order = WithoutRestarts with { Guests = GuestsFirst.All };
        var schedule = await fleet.Add(fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = order });
        Assert.Equal(["pve1", "pve2"], (await fleet.RunNow(schedule)).Ends());
        Assert.Equal(["d", "w", $"{cluster}/pve1"], fleet.Done.Take(3).Select(work => work.Name));
    }

    [Fact]
    public async Task Hosts_install_their_approved_plans()
    {
        await fleet.AddCluster(2);
        var schedule = await fleet.Add(
            fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = WithoutRestarts, ApprovalLead = TimeSpan.FromHours(1) });
        var run = await fleet.RunNow(schedule, RunStatus.AwaitingApproval);
        Assert.Null((await fleet.Grains.RunsOf(schedule).Answer(run.Id, isApproved: true, "admin")).Refusal);
        Assert.Equal(["pve1", "pve2"], (await fleet.Run(schedule, run.Window.Start)).Ends());
        Assert.Equal(2, fleet.Done.Count(work => work.Job is PatchHost { Plan: not null }));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("cluster-patch-orchestrator")] // a deactivating grain takes no call until its running ones have ended
    public async Task A_campaign_restarts_each_host_that_has_a_new_kernel_once(string? deactivatedInEachTurn)
    {
        fleet.Failing.DeactivatedCaller = deactivatedInEachTurn;
        await fleet.AddCluster(3);
        fleet.Publish("kernel");
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Limits = new() { SettleSeconds = 0 } };
        var schedule = await fleet.Add(fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = order });
        Assert.Equal(["pve1", "pve2", "pve3"], (await fleet.RunNow(schedule)).Ends());
        var restarted = fleet.Done.Where(work => work.Job is RebootHost).Select(work => work.Name).ToArray();
        Assert.Equal(3, restarted.Length);
        Assert.Distinct(restarted);
    }

    [Fact]
    public async Task A_later_ring_gets_the_version_that_the_earlier_one_has_run_for_its_days_and_no_newer()
    {
        const string LeapDay = "0 0 29 2 *";
        await fleet.AddCluster(1, Guest("test"), Guest("production"));
        var test = await fleet.Add(fleet.Nightly("test") with { Filter = "name=='test'", When = LeapDay });
        var production = await fleet.Add(
            fleet.Nightly("production") with { Filter = "name=='production'", When = LeapDay, Follows = new("test", Days: 3) });
        await fleet.RunNow(test);
        fleet.Publish("openssl");

        await fleet.SetClockTo(fleet.Now.AddDays(2));
        Assert.Equal(["production not-tested-yet"], (await fleet.RunNow(production)).Ends());
        Assert.Equal([("test", 1)], Installed());

        await fleet.SetClockTo(fleet.Now.AddDays(1));
        await fleet.RunNow(production);
        Assert.Equal([("test", 1), ("production", 1)], Installed());

        IEnumerable<(string, int)> Installed() =>
            fleet.Done.SelectMany(work => work.Installed.Values.Select(version => (work.Name, version)));
    }

    [Fact]
    public async Task Only_what_needs_a_restart_is_restarted()
    {
        await fleet.AddCluster(1, Guest("a"), Guest("b"));
        fleet.Publish("kernel");
        await fleet.RunNow(await fleet.Add(fleet.Nightly() with { Filter = "name=='a'" }));
        var restarts = fleet.Nightly("restarts") with
        {
            Action = ScheduleAction.Reboot,
            Patch = new(PatchMode.DryRun, [], "admin"),
            RestartReason = "a new kernel",
        };
        Assert.Equal("1 rebooted", RunSummary.Of(await fleet.RunNow(await fleet.Add(restarts))).Text);
        Assert.Equal("a", Assert.Single(fleet.Done, work => work.Job is RebootGuest).Name);
    }

    // Two members of db, of which a is at work until it is released.
    private async Task<(Schedule Schedule, DateTimeOffset Window)> Underway(Schedule schedule)
    {
        await fleet.AddCluster(1, Guest("a", "db"), Guest("b", "db"));
        var begun = new TaskCompletionSource<Job>();
        fleet.AtWork = work =>
        {
            begun.TrySetResult(work.Job);
            return release.Task;
        };
        var run = await fleet.RunNow(await fleet.Add(schedule), RunStatus.Running);
        Assert.True(begun.Task.IsCompleted);
        var operation = await fleet.Grains.GetGrain<IOperationGrain>((await begun.Task).Id.Value).Get();
        Assert.Equal(OperationStatus.Running, operation?.Status);
        return (schedule, run.Window.Start);
    }
}
