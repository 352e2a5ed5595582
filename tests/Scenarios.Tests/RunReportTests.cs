using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>What a notification target gets about the runs of a night.</summary>
public sealed class RunReportTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;

    private Message[] Messages => [.. fleet.Inbox.Received.Select(received => received.Message)];

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web", "first"), Guest("db", "second"), Guest("dns", "second"));
        await fleet.Grains.Alerting().PutTarget("mail", new() { Kind = "mail" });
        await fleet.Grains.Alerting().PutRule("problems", new() { Kinds = ["patch-failed", "schedule-missed", "approval"], WaitSeconds = 0 });
        fleet.Publish("openssl");
        fleet.Watches = true;
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task Two_runs_of_a_night_with_a_failure_each_send_one_report_also_across_a_crash()
    {
        await fleet.Grains.Alerting().PutRule("problems", new() { Kinds = ["patch-failed", "schedule-missed"] });
        await fleet.Grains.Alerting().PutRule("urgent", new() { Kinds = [AlertKind.Exploited], WaitSeconds = 0 });
        fleet.AtWork = work => Task.FromResult(work.Name is "dns");
        var first = await fleet.Add(fleet.Nightly("first") with { Filter = "tags=='first'" });
        var second = await fleet.Add(fleet.Nightly("second") with { Filter = "tags=='second'", When = "daily 04:00" });

        await Play(first);
        await fleet.OpenAlerts("patch-failed");
        await fleet.Restart();
        await fleet.Pass(TimeSpan.FromSeconds(30));
        Assert.Empty(Messages);
        await Play(second);

        var report = Assert.Single(await AwaitMessages(1));
        Assert.Equal("Wednesday's updates failed on web, db", report.Title);
        Assert.Equal(["Failed web", "Failed db", "Updated dns"], report.Report!.Lines.Select(line => $"{line.Topic} {line.Machines}"));
        Assert.Equal(2, report.Alerts.Count);
    }

    [Fact]
    public async Task A_rule_with_a_short_wait_sends_a_failure_before_the_night_is_over_and_only_once()
    {
        await fleet.Grains.Alerting().PutRule("problems", new() { Kinds = ["patch-failed"] });
        await fleet.Grains.Alerting().PutRule("urgent", new() { Kinds = ["patch-failed", "schedule-ran"], WaitSeconds = 0 });
        fleet.AtWork = work => Task.FromResult(work.Name is not "db");
        var first = await fleet.Add(fleet.Nightly("first") with { Filter = "name!='web'" });
        var second = await fleet.Add(fleet.Nightly("second") with { Filter = "name=='web'", When = "daily 04:00" });

        await Play(first);
        await fleet.OpenAlerts("patch-failed");
        await fleet.Pass(TimeSpan.FromSeconds(30));
        Assert.Equal("patch-failed", Assert.Single(Assert.Single(Messages).Alerts).Kind);

        await Play(second);
        var report = (await AwaitMessages(2))[1];
        Assert.Equal("Wednesday's updates failed on db", report.Title);
        Assert.All(report.Alerts, alert => Assert.Equal("schedule-ran", alert.Kind));
    }

    [Fact]
    public async Task Guests_that_failed_together_and_recover_on_different_days_send_one_recovery_also_across_a_crash()
    {
        var byDefault = new AlertSettings().Rules["problems"];
        await fleet.Grains.Alerting().PutRule("problems", byDefault with { Kinds = ["patch-failed"], Quiet = null });
        var nightly = await fleet.Add(fleet.Nightly());
        fleet.AtWork = _ => Task.FromResult(false);
        await Play(nightly);
        await AwaitMessages(1);

        fleet.AtWork = work => Task.FromResult(work.Name is not "db");
        await Play(nightly);
        await SettleRecoveries(stillFailing: 1);
        await fleet.Restart();
        Assert.Single(Messages);

        fleet.AtWork = _ => Task.FromResult(true);
        await Play(nightly);
        await SettleRecoveries(stillFailing: 0);

        Assert.Equal("Resolved: Updates failed (3)", Assert.Single((await AwaitMessages(2)).Skip(1)).Title);
    }

    [Fact]
    public async Task A_scheduled_node_update_that_halts_sends_one_notification()
    {
        string[] kinds = ["campaign-halted", "patch-failed", "schedule-missed"];
        await fleet.Grains.Alerting().PutRule("problems", new() { Kinds = kinds, WaitSeconds = 600 });
        fleet.AtWork = work => Task.FromResult(work.Job is not PatchHost);
        await Play(await fleet.Add(fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = new(PatchMode.Apply, "admin") }));
        foreach (var kind in kinds)
        {
            await fleet.OpenAlerts(kind);
        }

        await fleet.SetClockTo(fleet.Now.AddMinutes(10));

        Assert.Equal(kinds, Assert.Single(await AwaitMessages(1)).Alerts.Select(alert => alert.Kind).Order());
    }

    [Fact]
    public async Task A_node_window_that_was_not_approved_is_offered_again_a_week_later()
    {
        var hosts = await fleet.Add(fleet.Nightly("hosts") with
        {
            Action = ScheduleAction.Campaign,
            Campaign = new CampaignOrder(PatchMode.Apply, "admin"),
            When = "first Saturday at 03:00",
            ApprovalLead = TimeSpan.FromHours(18),
        });
        var window = fleet.NextWindow(hosts);
        await fleet.SetClockTo(window.AddHours(-18));
        Assert.Matches("^Approval needed: .*reboot pve1 on Saturday 6 Feb at 03:00", Assert.Single(await AwaitMessages(1)).Title);

        await fleet.SetClockTo(window + hosts.Length);
        Assert.Equal("not-approved", (await fleet.Run(hosts, window)).Reason?.Code);
        await fleet.SetClockTo(window.AddDays(7).AddHours(-18));

        await fleet.Run(hosts, window.AddDays(7), RunStatus.AwaitingApproval);
        Assert.Empty(fleet.Done);
    }

    [Fact]
    public async Task Only_the_frozen_cluster_is_offered_again_and_its_node_is_scheduled_for_that_window()
    {
        var frozen = await fleet.AddCluster(3);
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Never };
        var monthly = fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = order, When = "first Saturday at 03:00" };
        var hosts = await fleet.Add(monthly);
        var window = fleet.NextWindow(hosts);
        await fleet.Grains.Book().PutFreeze(new("holiday", [new(fleet.Now, window.AddDays(1))]) { Clusters = [frozen] });
        await Play(hosts);

        await fleet.SetClockTo(window.AddDays(7).AddHours(-18));

        var nodes = (await fleet.Run(hosts, window.AddDays(7), RunStatus.AwaitingApproval)).Targets;
        Assert.Equal([frozen, frozen, frozen], nodes.Select(node => node.Via.Cluster));
        var rows = await fleet.Grains.AddScheduledWork([AgentRow.Of(await fleet.Machine(nodes[0].Id))!], ClusterScope.All, fleet.Now);
        Assert.Equal(new(window.AddDays(7), hosts.Name, NeedsApproval: true), rows[0].Scheduled);
    }

    private async Task Play(Schedule schedule)
    {
        var window = fleet.NextWindow(schedule);
        await fleet.SetClockTo(window.AddSeconds(-1));
        await fleet.Run(schedule, window);
    }

    private async Task SettleRecoveries(int stillFailing)
    {
        await fleet.OpenAlerts("patch-failed", stillFailing);
        await fleet.SetClockTo(fleet.Now + AlertMachine.Quiet);
        await fleet.Pass(TimeSpan.FromSeconds(30));
    }

    private Task<Message[]> AwaitMessages(int count) =>
        fleet.Until(() => Task.FromResult(Messages), all => all.Length >= count, $"{count} messages");
}
