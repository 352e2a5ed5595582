using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Tests.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Notifications;

public sealed class HaltMessageTests
{
    private static readonly ScheduleRun Run = Scheduled.Run(new RunTarget("host", "pve1", Some.Key) { Work = Some.Id(2) }) with
    {
        Schedule = Scheduled.Daily with { Action = ScheduleAction.Campaign, Campaign = new(PatchMode.Apply, "admin") },
    };

    private static readonly NightReports Reports = new([new(Run.Id, [Run], Some.Noon)], [], new([], []), TimeSpan.FromMinutes(1));

    private static readonly string HaltKey = $"campaign-halted/{Some.Cluster}/{Some.Id(2)}/pve1";

    private static readonly Alert Halt = new("campaign-halted", AlertLevel.Error, HaltKey, "the rolling update has halted", "/campaigns/1")
    {
        Id = "1",
        Cluster = Some.Cluster,
        Machine = "host",
    };

    private static readonly Alert Outage = new(AlertKind.PatchFailed, AlertLevel.Error, "outage", "web is down", "/operations/2")
    {
        Id = "2",
        Cluster = Some.Cluster,
        Machine = "web",
        Code = JobCode.ProbeFailed,
    };

    private static readonly Alert Missed = new("schedule-missed", AlertLevel.Warning, $"schedule-missed/{Run.Id}", "it failed", "/");

    [Fact]
    public void A_halt_its_failure_and_its_schedule_are_one_notification_that_is_sent_when_the_first_is_due()
    {
        var delivery = ReadTenSecondsApart(Outage, Halt, Missed);
        Assert.Same(delivery, Flush(delivery, seconds: 29));

        var flushed = Flush(delivery, seconds: 30);
        var message = Assert.Single(flushed.Outbox);
        Assert.Equal([Outage, Halt, Missed], message.Alerts);
        Assert.Equal([Outage.Text, Outage.Cure, Halt.Text, Halt.Cure], message.Lines);
        Assert.Equal((Outage.Text, "/agents/web?repair=true"), (message.Title, message.Page));
        Assert.DoesNotContain(Outage.Text, new MessageWords("server", TimeZoneInfo.Utc).ForPeople(message).Lines);
        Assert.Empty(flushed.Gathered);
    }

    [Fact]
    public void The_halt_of_another_rolling_update_does_not_stand_for_the_schedule()
    {
        var other = Halt with { Key = $"campaign-halted/{Some.Cluster}/{Some.Id(3)}/pve1" };

        var outbox = Flush(ReadTenSecondsApart(other, Missed), seconds: 30).Outbox;

        Assert.Equal([other], Assert.Single(outbox).Alerts);
    }

    [Fact]
    public void Failures_of_other_clusters_and_reverted_guest_updates_are_sent_separately()
    {
        var elsewhere = Outage with { Cluster = ClusterId.Parse("cfedcba9876543210") };
        var reverted = Outage with { Id = "3", Key = "reverted", Code = JobCode.Reverted };

        var outbox = Flush(ReadTenSecondsApart(Halt, elsewhere, reverted), seconds: 600).Outbox;

        Assert.Equal([Halt, elsewhere, reverted], outbox.Select(message => Assert.Single(message.Alerts)));
    }

    [Fact]
    public void A_halt_that_has_ended_meanwhile_is_not_sent_with_its_failure()
    {
        var resumed = Halt with { EndedAt = Some.Noon.AddSeconds(20), Announced = AlertLevel.Error };

        var outbox = Flush(ReadTenSecondsApart(Halt, Outage), seconds: 60, resumed).Outbox;

        Assert.Equal([Outage], Assert.Single(outbox).Alerts);
    }

    private static Delivery ReadTenSecondsApart(params Alert[] alerts) =>
        new Delivery().Read([.. alerts.Select((alert, index) => new Notice(index + 1, Some.Noon.AddSeconds(10 * index), alert))], [new()]);

    private static Delivery Flush(Delivery delivery, int seconds, params Alert[] unsettled) =>
        delivery.Flush(Some.Noon.AddSeconds(seconds), () => "id", unsettled, Reports);
}
