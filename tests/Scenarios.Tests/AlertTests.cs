using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

public sealed class AlertTests
{
    [Fact]
    public async Task Fifty_failures_are_one_message_which_waits_for_a_broken_target_and_a_digest_sums_up_the_week()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        var settings = fleet.Grains.Alerting();
        await settings.PutTarget("hook", new() { Kind = "webhook" });
        await settings.PutRule("problems", new() { Severity = AlertLevel.Warning });
        await settings.PutLimits("default", new() { SecurityDays = 3 });
        await settings.PutRule("weekly", new() { Digest = "Monday 08:00", TimeZone = "Europe/Atlantis" });
        await fleet.Pass(InProcessFleet.Step); // the digest's week begins with the next tick
        await fleet.AddCluster(1, [Guest("well"), .. Enumerable.Range(0, 50).Select(number => Guest($"full{number}"))]);
        fleet.Publish("openssl");
        fleet.AtWork = work => Task.FromResult(work.Name is "well");
        await fleet.Batch(PatchMode.DryRun);
        await fleet.Batch(PatchMode.Apply);
        await fleet.OpenAlerts("patch-failed", 50);

        fleet.Inbox.IsBroken = true;
        await fleet.SetClockTo(fleet.Now.AddMinutes(10));
        var delivery = fleet.Grains.GetGrain<IDeliveryGrain>((await settings.Get()).Targets["hook"].Id);
        await fleet.Until(delivery.Status, status => status.Answer is "503 out of order", "a failed try");
        await fleet.SetClockTo(fleet.Now.AddDays(4));
        await fleet.OpenAlerts("target-failing");
        fleet.Inbox.IsBroken = false;
        await fleet.SetClockTo(fleet.Now.AddDays(3));
        var digest = await Message(fleet, "Digest: Some things need your attention");
        Assert.Matches(@"Updated: well\..*\nSecurity updates older than 3 days: 50, on ", digest.Text());
        Assert.Matches(@"Updates failed: .*full\d+ has no space left.* 45 more", digest.Text());
        Assert.Contains("does not know the time zone 'Europe/Atlantis'", digest.Text());
        Assert.Equal(50, (await Message(fleet, "Updates failed")).Alerts.Count);
        await fleet.OpenAlerts("server-backup");
        await fleet.OpenAlerts("unchecked");

        fleet.AtWork = _ => Task.FromResult(true);
        await fleet.Batch(PatchMode.Apply);
        await fleet.OpenAlerts("patch-failed", 0);
        await fleet.OpenAlerts("overdue", 0);
    }

    [Fact]
    public async Task A_missed_window_is_an_alert()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        await fleet.Add(fleet.Nightly() with { Action = ScheduleAction.Check, Patch = new(PatchMode.DryRun, [], "admin") });
        await fleet.Restart(offUntil: fleet.Now.AddDays(1));
        Assert.StartsWith("Schedule nightly did not run: ", (await fleet.OpenAlerts("schedule-missed"))[0].Text);
    }

    [Fact]
    public async Task A_clock_jump_during_a_search_does_not_count_as_time_that_a_node_was_silent()
    {
        await using var fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web"));
        fleet.Watches = true;
        fleet.HostsReport = false;
        var resumedAt = fleet.Now.AddHours(13);

        await fleet.SetClockAtCall(nameof(IClusterWatchGrain.Search), resumedAt);
        await fleet.Pass(TimeSpan.FromSeconds(10));
        await fleet.SetClockTo(resumedAt.AddMinutes(6));

        var alert = (await fleet.OpenAlerts("node-offline"))[0];
        Assert.InRange(alert.BeganAt, resumedAt, resumedAt.AddSeconds(10));
    }

    [Fact]
    public async Task A_calendar_that_cannot_be_read_is_a_warning()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        var freeze = new Freeze("office", []) { Url = new("http://127.0.0.1:1/office.ics"), ReadAt = fleet.Now, Problem = "404" };

        await fleet.Grains.Book().PutFreeze(freeze);

        Assert.Equal(AlertLevel.Warning, (await fleet.OpenAlerts("calendar-unknown"))[0].Severity);
        await fleet.Grains.Book().PutFreeze(freeze with { Problem = null });
        await fleet.OpenAlerts("calendar-unknown", 0);
    }

    [Fact]
    public async Task A_run_that_skips_every_machine_is_a_warning()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        await fleet.AddCluster(1, Guest("off") with { Status = GuestStatus.Stopped });

        await fleet.RunNow(await fleet.Add(fleet.Nightly()));

        Assert.Equal(AlertLevel.Warning, (await fleet.OpenAlerts("schedule-missed"))[0].Severity);
    }

    [Fact]
    public async Task A_cluster_that_cannot_be_searched_is_an_alert_hides_no_other_and_loses_no_failure()
    {
        await using var fleet = await InProcessFleet.Start();
        var broken = await fleet.AddCluster(1, Guest("hidden"));
        await fleet.AddCluster(1, Guest("web"));
        fleet.AtWork = _ => Task.FromResult(false);
        await fleet.Batch(PatchMode.Apply);

        fleet.Failing.Key = broken.Value;
        fleet.Failing.Method = nameof(IClusterGrain.View);
        fleet.Watches = true;

        Assert.Contains("web has no space left", (await fleet.OpenAlerts("patch-failed"))[0].Text);
        await fleet.SetClockTo(fleet.Now.AddMinutes(5));
        Assert.Equal(broken, (await fleet.OpenAlerts("search-failed"))[0].Cluster);
        Assert.True(await fleet.Grains.GetGrain<IWatchGrain>(0).Status() is { SucceededAt: null, Problem: not null });

        fleet.Failing.Method = null;
        await fleet.OpenAlerts("patch-failed", 2);
        await fleet.OpenAlerts("search-failed", 0);
        await fleet.Until(fleet.Grains.GetGrain<IWatchGrain>(0).Status, search => search is { SucceededAt: not null, Problem: null }, "a whole search");
    }

    [Fact]
    public async Task After_a_start_a_failure_waits_for_its_hosts_stored_report_so_that_it_has_a_name()
    {
        await using var fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web"));
        fleet.AtWork = _ => Task.FromResult(false);
        await fleet.Batch(PatchMode.Apply);

        fleet.HostsReport = false;
        fleet.Failing.Method = nameof(INodeGrain.Inventory);
        await fleet.Restart();
        fleet.Watches = true;
        await fleet.Pass(TimeSpan.FromSeconds(30));

        fleet.HostsReport = true;
        fleet.Failing.Method = null;
        await fleet.ConnectHosts();
        Assert.Contains("web has no space left", (await fleet.OpenAlerts("patch-failed"))[0].Text);
    }

    private static async Task<Message> Message(InProcessFleet fleet, string title)
    {
        var messages = fleet.Inbox.Received.Select(received => received.Message).Where(message => message.Title.Contains(title));
        return Assert.Single(await fleet.Until(() => Task.FromResult(messages.ToArray()), found => found is not [], title));
    }
}
