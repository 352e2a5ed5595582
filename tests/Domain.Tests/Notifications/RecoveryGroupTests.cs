using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Notifications;

public sealed class RecoveryGroupTests
{
    private static readonly Alert Web = CreateFailure("web");
    private static readonly Alert Db = CreateFailure("db");

    private static readonly Dictionary<string, Alert> Unrelated = new()
    {
        ["another reason"] = Db with { Code = JobCode.Timeout },
        ["another night"] = Db with { BeganAt = Db.BeganAt.AddDays(-1) },
        ["muted"] = Db with { Muted = "known" },
        ["never announced"] = Db with { Announced = null },
        ["not for this target"] = Db with { Groups = ["other"] },
    };

    private readonly List<NotificationRule> rules = [new() { GroupRecoveries = true, Groups = ["home"] }, new() { Digest = "daily 08:00" }];
    private Delivery delivery = new();

    public static TheoryData<string> UnrelatedNames => [.. Unrelated.Keys];

    [Fact]
    public void A_recovery_waits_for_the_last_machine_and_delays_nothing_else()
    {
        var disk = new Alert("disk", AlertLevel.Warning, "disk", "the disk is full", "/") { Groups = ["home"] };
        Read(End(Web), disk);
        Assert.Equal([[disk]], Flush(TimeSpan.FromDays(1), Db));

        var stored = delivery;
        Flush(TimeSpan.FromDays(2), Db);
        Assert.Same(stored, delivery);

        Read(End(Db));
        Assert.Equal([[disk], [End(Web), End(Db)]], Flush(TimeSpan.FromDays(2)));
        Assert.Empty(delivery.Gathered);
    }

    [Fact]
    public void A_recovery_waits_no_longer_than_eight_days()
    {
        Read(End(Web));

        Assert.Empty(Flush(TimeSpan.FromDays(7.9), Db));
        Assert.Equal([[End(Web)]], Flush(TimeSpan.FromDays(8), Db));
    }

    [Fact]
    public void A_machine_that_fails_again_gets_its_recovery_first_and_the_new_failure_is_still_collected()
    {
        var again = Web with { Id = "again" };
        Read(End(Web), again);

        Assert.Equal([[End(Web)]], Flush(TimeSpan.FromMinutes(1), Db, again));
        Assert.Equal([[End(Web)], [again]], Flush(TimeSpan.FromMinutes(5), Db, again));
    }

    [Fact]
    public void A_recovery_does_not_overtake_its_own_failure()
    {
        var recovery = End(Web) with { EndedAt = Some.Noon.AddHours(1) };
        Read(Web, recovery);

        Assert.Equal([[Web], [recovery]], Flush(TimeSpan.FromHours(2), Db));
    }

    [Theory]
    [MemberData(nameof(UnrelatedNames))]
    public void An_unrelated_failure_is_not_waited_for(string name)
    {
        Read(End(Web));

        Assert.Equal([[End(Web)]], Flush(TimeSpan.FromMinutes(1), Unrelated[name]));
    }

    [Fact]
    public void A_group_waits_while_one_of_its_machines_is_down()
    {
        var outage = Web with { Id = "outage", Key = "outage", Code = JobCode.ProbeFailed };
        Read(End(Web), End(Db));

        Assert.Empty(Flush(TimeSpan.FromDays(1), outage));
        Assert.Equal([[End(Web), End(Db)]], Flush(TimeSpan.FromDays(2)));
    }

    [Fact]
    public void A_later_incident_has_its_own_deadline()
    {
        var mail = CreateFailure("mail") with { BeganAt = Some.Noon.AddDays(5) };
        var recovery = End(mail) with { EndedAt = Some.Noon.AddDays(6) };
        Read(End(Web));
        delivery = delivery.Read([new(2, Some.Noon.AddDays(6), recovery)], rules);

        Assert.Equal([[End(Web)]], Flush(TimeSpan.FromDays(8), Db, CreateFailure("dns") with { BeganAt = mail.BeganAt }));
    }

    [Theory]
    [InlineData(JobCode.ProbeFailed)]
    [InlineData(JobCode.RolledBack)]
    [InlineData(JobCode.Reverted)]
    public void The_end_of_an_outage_or_a_rollback_does_not_wait(string code)
    {
        Read(End(Web with { Code = code }));

        Assert.Single(Flush(TimeSpan.FromMinutes(1), Db with { Code = code }));
    }

    [Fact]
    public void A_rule_without_the_setting_sends_each_recovery_as_earlier_releases_did()
    {
        rules.Add(new());
        Read(End(Web));

        Assert.Equal([[End(Web)]], Flush(TimeSpan.FromMinutes(1), Db));
    }

    [Fact]
    public void A_full_notification_does_not_wait()
    {
        Read([.. Enumerable.Range(0, Delivery.MostTogether + 1).Select(number => End(CreateFailure($"ct{number}")))]);

        Assert.Equal(Delivery.MostTogether, Assert.Single(Flush(TimeSpan.FromMinutes(1), Db)).Length);
    }

    private static Alert CreateFailure(string machine) => new(AlertKind.PatchFailed, AlertLevel.Error, machine, $"{machine} failed", "/")
    {
        Id = machine,
        Machine = machine,
        Code = "no-space",
        Groups = ["home"],
        BeganAt = Some.Noon.AddDays(-1),
        Announced = AlertLevel.Error,
    };

    private static Alert End(Alert alert) => alert with { EndedAt = Some.Noon, IsSettled = true };

    private void Read(params Alert[] alerts) =>
        delivery = delivery.Read([.. alerts.Select((alert, index) => new Notice(delivery.Cursor + index + 1, Some.Noon, alert))], rules);

    private Alert[][] Flush(TimeSpan later, params Alert[] unsettled)
    {
        var now = Some.Noon + later;
        delivery = new RecoveryGroups(rules, unsettled, now)
            .Flush(delivery, () => "id", others => others.Flush(now, () => "id", unsettled, NightReports.None));
        return [.. delivery.Outbox.Select(message => message.Alerts.ToArray())];
    }
}
