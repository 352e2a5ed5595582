using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Alerts;

public sealed class AlertTests
{
    private static readonly Alert Load = new("load", AlertLevel.Warning, "load/pve1", "load is high", "/") { AfterMinutes = 2 };

    // A look each minute: w is a warning, e an error, a dot nothing, and with ? nobody can see.
    [Theory]
    [InlineData("ww.ww.ww.", "")]
    [InlineData("www.www..www.www................", "2 began, 31 ended")]
    [InlineData("wwwewew", "2 began, 3 began")]
    [InlineData("www????????????????????w", "2 began")]
    [InlineData("www.????????????????????.", "2 began, 24 ended")]
    [InlineData("www.????????????????????www", "2 began")]
    [InlineData("www................www", "2 began, 18 ended, 21 began")]
    public void An_alert_needs_its_minutes_and_is_one_while_it_flaps(string looks, string expected)
    {
        var (known, news) = (Array.Empty<Alert>(), new List<string>());
        var step = new AlertChanges([], [], new Dictionary<string, DateTimeOffset>());
        foreach (var (minute, seen) in looks.Index())
        {
            var alert = seen is 'e' ? Load with { Severity = AlertLevel.Error } : Load;
            var look = new AlertFindings(char.IsLetter(seen) ? [alert] : [], _ => seen is '?');
            step = AlertMachine.Step(known, step.Waiting, look, [], Some.Noon.AddMinutes(minute), () => $"{minute}");
            known = [.. step.Changed.UnionBy(known, one => one.Id).Where(one => !one.IsSettled)];
            news.AddRange(step.News.Select(one => $"{minute} {(one.EndedAt is null ? "began" : "ended")}"));
        }

        Assert.Equal(expected, string.Join(", ", news));
    }

    [Fact]
    public void Figures_are_held_against_the_limits_of_their_hosts_group_and_a_silent_host_ends_no_alert()
    {
        var index = Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, Some.Inventory().WithQuorum(false))));
        var view = Some.View(index);
        var sample =
            Some.Sample() with { Cores = 2, Load = new(4, 0, 0), Memory = new(60, 100), Mounts = [new("/", "ext4", new(89, 100))] };
        var thin = new StorageView("thin", Some.Pve1, "lvmthin", [], false, "available", null, 91, 100);
        var alerts = Of(new(view.Overview with { Storages = [thin] }, [view.Nodes[0] with { Metrics = sample }])).OfState(false).ToArray();
        Assert.Equal(
            ["no quorum", "load on pve1 is above 150 %", "memory on pve1 is above 50 %", "storage thin on pve1 is above 90 %"],
            alerts.Select(one => one.Text.Split(": ")[1]));
        Assert.Equal([0, 10, 10, 10], alerts.Select(one => one.AfterMinutes));

        var silent = Of(Some.View(index, Some.Noon.AddHours(1)));
        Assert.Contains(silent.OfState(false), one => one is { Kind: "node-offline", Severity: AlertLevel.Error, Groups: ["small"] });
        Assert.True(silent.CannotResolve(alerts[1]));
        Assert.Equal([true, false], new[] { silent, Of(view) }.Select(one =>
            one.CannotResolve(Load with { Kind = "ceph" })));
    }

    [Theory]
    [InlineData("unknown", true)]
    [InlineData("ONLINE", false)]
    public void The_alert_of_a_pool_lasts_until_that_is_online(string state, bool lasts)
    {
        var view = Some.View(Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, Some.Inventory()))));
        var alert = With("DEGRADED").OfState(false).Single(one => one.Kind is "storage-health");

        Assert.Equal(lasts, With(state).CannotResolve(alert));

        FleetAlerts With(string poolState)
        {
            var pools = new Dictionary<string, string> { ["rpool"] = poolState };
            return Of(new(view.Overview, [view.Nodes[0] with { Metrics = Some.Sample(), Host = new() { ZfsPools = pools } }]));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void While_a_node_is_unread_the_alerts_of_its_guests_last_and_others_end(bool isPartial)
    {
        var fleet = Of(Some.View(Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, Some.Inventory())))), isPartial);
        var task = new FailedTask("1", Some.Cluster, $"{Some.Cluster}-lxc-999", SourceName.Packages, "no-space", "full", Some.Noon);
        Assert.Equal(isPartial, fleet.CannotResolve(fleet.OfFailure(task)));
        Assert.Equal(isPartial, fleet.CannotResolve(Load with { Kind = "overdue" }));
        Assert.False(fleet.CannotResolve(Load with { Kind = "campaign-halted" }));
    }

    [Theory]
    [InlineData(OperationOrigin.Campaign, JobCode.TooLate, false)]
    [InlineData(OperationOrigin.Schedule, JobCode.TooLate, false)]
    [InlineData(OperationOrigin.Person, JobCode.TooLate, true)]
    [InlineData(OperationOrigin.Campaign, JobCode.Timeout, true)]
    public void A_restart_of_a_host_that_never_began_is_no_news_where_it_is_tried_again(OperationOrigin origin, string code, bool isNews)
    {
        var restart = Some.Operation() with { Kind = OperationKind.Reboot, Mode = null, Vmid = null, Type = null, Origin = origin };
        var failed = restart with { Status = OperationStatus.Failed, Failure = new(code, "Why."), ReportedAt = Some.Noon };

        Assert.Equal(isNews, FailedTask.Of(failed, Some.Noon) is not null);
    }

    [Theory]
    [InlineData("no-protection", "storage local can't take snapshots", "pihole was not updated: storage local can't take snapshots")]
    [InlineData("rolled-back", "Update rolled back: port 8080 stopped answering.", "pihole: Update rolled back: port 8080 stopped answering.")]
    [InlineData("no-space", "/var is full.", "pihole has no space left: /var is full.")]
    public void The_alert_of_a_failure_names_the_machine_and_the_cause_once(string code, string message, string text)
    {
        var fleet = Of(Some.View(Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, Some.Inventory())))));

        var alert = fleet.OfFailure(new("1", Some.Cluster, "pihole", SourceName.Packages, code, message, Some.Noon));

        Assert.Equal(text, alert.Text.Split(": ", 2)[1]);
    }

    [Fact]
    public void Other_words_for_an_open_alert_are_stored_and_are_no_news()
    {
        var open = Load with { Id = "1", Announced = AlertLevel.Warning };
        var findings = new AlertFindings([Load with { Text = "the load is too high" }], _ => false);

        var step = AlertMachine.Step([open], new Dictionary<string, DateTimeOffset>(), findings, [], Some.Noon, () => "2");

        Assert.Empty(step.News);
        Assert.Equal(open with { Text = "the load is too high" }, Assert.Single(step.Changed));
    }

    [Fact]
    public void A_failed_reload_is_announced_again_when_it_becomes_an_outage()
    {
        var reload = new Alert(AlertKind.PatchFailed, AlertLevel.Error, "key", "text", "/") { Code = JobCode.ReloadFailed };
        var outage = reload with { Code = JobCode.ProbeFailed };

        Assert.Equal([1, 0, 1, 0], Searches.News(reload, reload, outage, outage));
    }

    [Theory]
    [InlineData("", 0, "Find the cause")]
    [InlineData(" 12 packages are held.", 12, "Nothing has to be done")]
    [InlineData(" All images are held.", 1, "Nothing has to be done")]
    [InlineData(" The release upgrade is held.", 1, UpgradeRepairs.TryAgain)]
    public void An_alert_that_an_earlier_release_stored_still_follows_its_holds(string sentence, int count, string advice)
    {
        const string Text = "home: web: Update rolled back: port 80 stopped answering.";
        var stored = Load with { Text = Text + sentence, Cluster = Some.Cluster, Code = JobCode.RolledBack };

        Assert.Equal(count, StoredAlerts.AddFields(stored).HeldCount);
        Assert.StartsWith(advice, stored.Cure);
        Assert.Equal(Text, UndoneAlerts.WithHolds(stored, [], Some.Noon).Text);
    }

    [Fact]
    public void A_notification_gives_the_advice_for_one_machine_to_no_other()
    {
        var web = Load with { Text = "web is down.", Code = JobCode.ProbeFailed };
        var db = web with { Text = "db is down.", Advice = "Wait." };

        Assert.Equal(["db is down. Wait.", $"web is down. {web.Cure}"], Message.Of("1", [db, web]).Lines);
    }

    // They are part of the keys of stored alerts and mutes.
    [Fact]
    public void The_texts_of_verdict_alerts_are_those_of_earlier_releases() => Assert.Equal(
        ["repositories can't bring all fixes", "outdated libraries are still in use"], VerdictAlerts.Find([], Some.Noon).Select(found => found.Text));

    [Fact]
    public void A_rule_selects_by_kind_severity_cluster_and_group_and_two_rules_make_one_message()
    {
        var rule =
            new NotificationRule { Kinds = ["load"], Severity = AlertLevel.Warning, Clusters = [Some.Cluster.Value], Groups = ["db"] };
        var wanted = Load with { Cluster = Some.Cluster, Groups = ["web", "db"] };
        Alert[] all = [wanted, wanted with { Kind = "disk" }, wanted with { Severity = AlertLevel.Info }, wanted with { Cluster = null },
            wanted with { Groups = [] }];
        var read = new Delivery().Read([.. all.Select((one, at) => new Notice(at + 1, Some.Noon, one))], [rule, rule]);
        Assert.Empty(read.Flush(Some.Noon.AddSeconds(29), () => "1").Outbox);
        Assert.Equal([wanted], Assert.Single(read.Flush(Some.Noon.AddSeconds(30), () => "1").Outbox).Alerts);
    }

    [Fact]
    public void An_end_is_not_sent_before_its_beginning()
    {
        var failed = Load with { Kind = AlertKind.PatchFailed };
        var end = Some.Noon.AddMinutes(6);
        var read = new Delivery().Read([new(1, Some.Noon, failed), new(2, end, failed with { EndedAt = end })], [new()]);
        Assert.Equal(["load is high", "Resolved: load is high"], read.Flush(end.AddMinutes(1), () => "1").Outbox.Select(m => m.Title));
    }

    [Fact]
    public void An_alert_that_ends_while_it_is_collected_is_sent_only_as_resolved_unless_it_comes_back()
    {
        var files = Load with { Id = "1", Key = "files", Text = "files", Kind = AlertKind.PatchFailed, Announced = AlertLevel.Warning };
        var shop = files with { Id = "2", Key = "shop", Text = "shop" };
        var restored = files with { EndedAt = Some.Noon.AddMinutes(3) };
        var read = new Delivery().Read([new(1, Some.Noon, files), new(2, Some.Noon, shop)], [new()]);

        var due = read.Flush(Some.Noon.AddMinutes(5), () => "1", [restored, shop]);
        Assert.Equal(["shop"], due.Outbox.Select(message => message.Title));
        Assert.Same(due, due.Flush(Some.Noon.AddMinutes(17), () => "2", [restored, shop]));

        var settled = due.Read([new(3, Some.Noon.AddMinutes(18), restored with { IsSettled = true })], [new()]);
        Assert.Equal(["shop"], Sent(settled, 18));
        Assert.Equal(["shop", "Resolved: files"], Sent(settled, 19));
        Assert.Empty(settled.Flush(Some.Noon.AddMinutes(19), () => "2").Gathered);

        var undone = new Delivery().Read([new(1, Some.Noon, files with { Code = JobCode.RolledBack })], [new()]);
        Assert.Equal(["files"], Sent(undone, 5, restored));

        // It is back; its end is not certain after half an hour; its end will not be announced.
        Assert.Equal(["shop", "files"], Sent(due, 6, files with { Returns = 1 }));
        Assert.Equal(["shop", "files"], Sent(due, 30, restored));
        Assert.Equal(["shop", "files"], Sent(due, 6, restored with { Muted = "known" }));

        static IEnumerable<string> Sent(Delivery delivery, int minutes, params Alert[] unsettled) =>
            delivery.Flush(Some.Noon.AddMinutes(minutes), () => "2", unsettled).Outbox.Select(message => message.Title);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 1)]
    public void One_more_overdue_machine_is_news(int machines, int news)
    {
        var known = Load with { Kind = "overdue", Count = 2, Announced = AlertLevel.Warning };
        var look = new AlertFindings([known with { Count = machines }], _ => false);
        Assert.Equal(news, AlertMachine.Step([known], new Dictionary<string, DateTimeOffset>(), look, [], Some.Noon, () => "1").News.Count);
    }

    private static FleetAlerts Of(ClusterView view, bool isPartial = false)
    {
        var settings =
            new AlertSettings { Limits = new Dictionary<string, AlertLimits> { ["group:small"] = new() { MemoryPercent = 50 } } };
        return new(view, Roster.Of(view, _ => ["small"], new([]), [], settings.AllowedDays, Some.Noon), settings)
        {
            IsPartial = isPartial,
        };
    }
}
