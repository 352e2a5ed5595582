using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Dashboard.Pages.Schedules;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Attention;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>The rows of "Needs you" and of "Scheduled runs".</summary>
public sealed class NeedsTests
{
    private const string Undone = "Update rolled back: port 8080 stopped answering.";
    private const string TaskId = "01JBBBBBBBBBBBBBBBBBBBBBBB";

    private static readonly ClusterId Home = ClusterId.Parse("c0123456789abcdef");
    private static readonly DateTimeOffset Sunday = new(2026, 12, 20, 3, 0, 0, TimeSpan.Zero);
    private static readonly RunSummary Asking =
        new(JobId.Parse(TaskId), RunStatus.AwaitingApproval, Sunday, Sunday.AddHours(4)) { Total = 3 };

    private static readonly GuestRow Shop = new()
    {
        Id = $"{Home}-lxc-100",
        Name = "shop",
        OsType = "linux",
        ProxmoxRole = "guest",
        ProxmoxCluster = "home",
        ProxmoxVmid = "100",
        ProxmoxType = "lxc",
        Status = "running",
        Template = false,
    };

    [Theory]
    [InlineData(0, 0, "Nothing needs attention")]
    [InlineData(0, 2, "2 machines have not been checked")]
    [InlineData(1, 2, "1 machine needs updates or a reboot that no schedule covers")]
    public void The_headline_names_what_is_open_or_unknown_and_a_mute_hides_no_outage(int unscheduled, int notChecked, string headline)
    {
        var pending = new PendingWork(new Dictionary<string, ScheduledWork>(), unscheduled, notChecked, IsPartial: false);
        var view = new AttentionView([], 0, 0, new(Sunday, null), null) { Pending = pending };
        var muted = new Alert(AlertKind.PatchFailed, AlertLevel.Error, "key", "text", "/") { Muted = "known" };

        Assert.Equal(headline, view.Headline);
        Assert.Equal("shop is down", (view with { Items = [new(NeedRank.Unhealthy, "shop", "cause", null) { Alert = muted }] }).Headline);
    }

    [Fact]
    public void A_long_pause_and_a_stopped_schedule_need_a_person_and_lead_to_their_pages()
    {
        var pause = ServerAlerts.OfPause(new ScheduleBook().Pause("ann", Sunday), [], Sunday.AddDays(7))!;
        var stopped = ServerAlerts.Of(new Schedule { Name = "by night" }, new Standstill(new("disabled", "is off."), Sunday))!;

        var rows = Needs.Of(new() { Alerts = [pause, stopped] });

        Assert.All(rows, row => Assert.True(row.NeedsPerson));
        Assert.Equal([new("See schedules", "/schedules"), new("See the schedule", "/schedules/by%20night")], rows.Select(row => row.Help));
    }

    [Fact]
    public void A_repair_is_information_that_follows_its_holds()
    {
        var failure = new Refusal(JobCode.RolledBack, $"{Undone} Changes since the snapshot are lost.");
        HoldView own = new("another", Shop.Id, ["postgresql"], null, null, false, "admin", Sunday);
        var alert = AlertOf(failure, $"home: shop: {failure.Message}");
        var facts = new NeedFacts { Alerts = [alert with { Quiet = QuietReason.Repaired }], Machines = [Shop] };

        var held = Only(facts, own, own with { Id = TaskId, PackageNames = ["nginx", "openssl"] });
        Assert.Equal(("shop", Undone, "2 packages held.", false), (held.Who, held.Cause, held.Detail, held.NeedsDecision));
        Assert.Equal(new("Review holds", $"/agents/{Shop.Id}"), held.Help);
        var released = Only(facts, own);
        Assert.Equal((null, "See why", null, false), (released.Detail, released.Help?.Text, released.Cure, released.NeedsDecision));
        Assert.True(Only(facts with { Alerts = [alert] }, own with { Id = TaskId, PackageNames = ["*"] }).NeedsDecision);

        static Need Only(NeedFacts facts, params HoldView[] holds) =>
            Assert.Single(Needs.Of(facts with { Holds = holds }));
    }

    [Theory]
    [InlineData(QuietReason.WillRetry, false)]
    [InlineData(QuietReason.Watched, true)] // it sends nothing, but the cause is still there
    [InlineData(null, true)]
    public void A_failed_update_needs_attention_unless_the_next_run_tries_again(QuietReason? quiet, bool needsDecision)
    {
        var failure = new Refusal("repository-unreachable", "No route.");
        var alert = AlertOf(failure, "home: shop could not reach its package repository") with { Quiet = quiet };

        Assert.Equal(needsDecision, Assert.Single(Needs.Of(new() { Failed = [Failing(failure)], Alerts = [alert] })).NeedsDecision);
    }

    [Fact]
    public void The_hold_of_a_late_revert_is_counted_although_it_belongs_to_another_task()
    {
        HoldView hold = new("revert", Shop.Id, ["nginx"], null, null, false, "admin", Sunday) { UpdateReverted = true };
        var alert = AlertOf(new(JobCode.Reverted, Undone), $"home: shop: {Undone}");

        Assert.Equal("1 package held.", Assert.Single(Needs.Of(new() { Alerts = [alert], Machines = [Shop], Holds = [hold] })).Detail);
    }

    [Fact]
    public void A_refused_update_names_its_cause_once_and_leads_to_the_choices()
    {
        var failure = new Refusal(JobCode.NoProtection, "rootfs is on local, which cannot take snapshots");
        var refusal = AlertOf(failure, $"home: shop was not updated: {failure.Message}");
        var warning = refusal with { Id = "2", Kind = ProtectionAlerts.Kind, Code = null, Severity = AlertLevel.Warning };
        var facts = new NeedFacts { Alerts = [refusal, warning], Machines = [Shop] };
        foreach (var known in new[] { facts, facts with { Failed = [Failing(failure)] } })
        {
            var row = Assert.Single(Needs.Of(known));
            Assert.Contains(failure.Message, row.Cause);
            Assert.Equal(("shop", "Choose protection"), (row.Who, row.Help?.Text));
        }
    }

    [Fact]
    public void An_approval_has_its_deadline_comes_before_failures_and_goes_with_its_answer()
    {
        var alert = new Alert("approval", AlertLevel.Warning, $"approval/{TaskId}", "Schedule Guests waits", "/schedules/Guests");
        var facts = new NeedFacts
        {
            Alerts = [alert],
            Runs = [("Guests", Asking)],
            Failed = [Failing(new("no-space", "full"))],
            Now = Sunday.AddHours(-18),
        };
        Assert.Equal([$"Needs approval by {Asking.Start:u}.", "Has no space left."], Needs.Of(facts).Select(row => row.Cause));
        Assert.Equal($"Needs approval by {Asking.End:u}.", Needs.Of(facts with { Now = Sunday })[0].Cause);
        var approved = Asking with { Status = RunStatus.Ready };
        Assert.Equal("shop", Assert.Single(Needs.Of(facts with { Runs = [("Guests", approved)] })).Who);
    }

    [Fact]
    public void A_guest_that_is_down_comes_before_other_failures_and_says_what_does_not_work()
    {
        var down = Failing(new(JobCode.ProbeFailed, "port 80 answers 502.")) with { InstallFailure = null };
        var first = Needs.Of(new() { Failed = [Failing(new("timeout", "No answer.")), down] })[0];
        Assert.Equal(("port 80 answers 502.", "Repair…", TaskId), (first.Cause, first.Help?.Text, first.Operation));
    }

    [Theory]
    [InlineData(JobCode.ProbeFailed, true)]
    [InlineData(JobCode.UnhealthyAfterRun, true)]
    [InlineData(JobCode.ReloadFailed, false)]
    [InlineData(JobCode.RolledBack, false)]
    [InlineData(JobCode.Reverted, false)]
    public void The_headline_and_the_machines_state_agree_on_what_is_down(string code, bool isDown)
    {
        var failure = new Refusal(code, "It has failed.");
        var machine = Failing(failure) with { UpdateStatus = "pending" };
        var row = Assert.Single(Needs.Of(new() { Failed = [machine], Alerts = [AlertOf(failure, "home: shop")] }));
        var headline = new AttentionView([row], 1, 1, new(Sunday, null), null).Headline;

        Assert.Equal((isDown, isDown), (headline is "shop is down", MachineState.Describe(machine).Word is "Down"));
    }

    [Fact]
    public void A_node_with_a_failed_service_is_not_called_down()
    {
        var node = AgentQuestionTests.Host with { UpdateStatus = "pending", UpdateFailure = new(JobCode.ProbeFailed, "pveproxy fails.") };

        Assert.Equal(("Health checks failed", Mood.Bad), MachineState.Describe(node));
    }

    [Fact]
    public void A_row_comes_from_the_fields_of_its_alert_even_if_the_text_is_cut_off()
    {
        var alert = new Alert("overdue", AlertLevel.Warning, "key", "home: updates are…", "/compliance")
        {
            Cluster = Home,
            ClusterName = "home",
            Cause = "updates are overdue",
            MachineNames = ["shop"],
        };

        var row = AlertNeeds.Of(alert, new() { Machines = [Shop] });

        Assert.Equal(("shop", "Updates are overdue."), (row.Who, row.Cause));
    }

    [Fact]
    public void A_failed_rollback_is_listed_until_it_is_tried_again()
    {
        var failed = new OperationRecord
        {
            Id = JobId.Parse(TaskId),
            Cluster = Home,
            Node = NodeName.Parse("pve1"),
            Vmid = new(100),
            Name = "shop",
            RequestedBy = "admin",
            CreatedAt = Sunday,
            Status = OperationStatus.Failed,
        };
        Assert.Equal("Rollback failed.", Assert.Single(Needs.Of(new() { Rollbacks = [failed] })).Cause);
        Assert.Empty(Needs.Of(new() { Rollbacks = [failed with { Status = OperationStatus.Succeeded }, failed] }));
    }

    [Fact]
    public void What_is_muted_or_only_news_needs_nobody()
    {
        var failure = new Refusal("no-space", "full");
        var news = new Alert("guest-appeared", AlertLevel.Info, "new", "home: wiki (101) appeared on pve1", "/agents/x") { Id = "2" };
        var facts = new NeedFacts { Alerts = [AlertOf(failure, "home: shop") with { Muted = "known" }, news], Failed = [Failing(failure)] };
        Assert.Equal([false, false], Needs.Of(facts).Select(row => row.NeedsPerson));
    }

    [Fact]
    public void An_alert_about_one_machine_names_it_and_one_about_several_names_their_cluster()
    {
        var text = "home: Debian 10 ended on 2024-06-30, on shop";
        var one = new Alert(VerdictAlerts.ReleaseEnded, AlertLevel.Error, "1", text, "/compliance") { Id = "1", Cluster = Home, Count = 1 };
        var namesake = Shop with { Id = "elsewhere", ProxmoxCluster = "attic" };
        var several = one with { Id = "2", Text = $"{text}, wiki", Count = 2 };
        var rows = Needs.Of(new() { Alerts = [one, several], Machines = [Shop, namesake] });
        Assert.Equal(("shop", "Debian 10 ended on 2024-06-30.", $"/guests/{Shop.Id}"), (rows[0].Who, rows[0].Cause, rows[0].Help?.Page));
        Assert.Equal(("home", "Debian 10 ended on 2024-06-30, on shop, wiki."), (rows[1].Who, rows[1].Cause));
    }

    [Fact]
    public void A_frozen_run_names_its_freeze_and_the_next_run_is_the_first_after_it()
    {
        var freeze = new RunFreeze("Holidays", Sunday.AddDays(13), SkipsAll: true, "Frozen until 1 Jan (Holidays).");
        var after = Guests().Next! with { Start = Sunday.AddDays(14), Targets = 5 };
        var rows = new GlanceRows(TimeZoneInfo.Utc) { Schedules = [Guests() with { Frozen = freeze, NextUnfrozen = after }] }.All();
        Assert.Equal([("Sun 20 Dec 2026, 03:00", "Frozen"), ("Sun 3 Jan 2027, 03:00", "Next")], rows.Select(row => (row.Title, row.Label)));
        Assert.EndsWith(freeze.Text, rows[0].Detail);
    }

    [Fact]
    public void A_rolling_update_that_runs_once_is_named_by_its_cluster_and_leads_to_its_list()
    {
        var once = Guests() with { Spec = new() { Action = "campaign", Clusters = [Home.Value], When = OneTime.When(Sunday) } };
        var names = new Dictionary<string, string> { [Home.Value] = "home" };
        var rows = new GlanceRows(TimeZoneInfo.Utc) { Schedules = [once with { NextUnfrozen = once.Next }], ClusterNames = names }.All();
        Assert.Equal("/campaigns", Assert.Single(rows).Page);
        Assert.StartsWith("Rolling update of home: ", rows[0].Detail);
        Assert.Equal("Once, on Sun 20 Dec 2026, 03:00", ScheduleWords.When(once, TimeZoneInfo.Utc));
    }

    [Fact]
    public void A_paused_schedule_has_no_next_run()
    {
        var paused = Guests() with { Notice = new("paused", "admin has paused all schedules.") };
        var rows = new GlanceRows(TimeZoneInfo.Utc) { Schedules = [paused, paused with { Name = "Hosts" }] }.All();
        Assert.Equal(("Guests, Hosts", "Paused"), (Assert.Single(rows).Title, rows[0].Label));
    }

    [Fact]
    public void A_facet_with_a_machine_that_is_not_checked_is_not_green()
    {
        var tally = new MachineTally(1, 2, 0, 0, 0, new(2, 0, 0, 1), new(0, 0, 0, 3), new(3, 0, 0, 0)) { Applications = new(1, 0, 0, 1) };
        Assert.Equal(
            [
                ("2 machines are up to date", Mood.Unknown), ("1 machine is up to date", Mood.Unknown), ("Not checked", Mood.Unknown),
                ("Not checked", Mood.Unknown), ("All supported", Mood.Good),
            ],
            FleetWords.Facets(tally, new(2, 0, 1, 0, 0, 0)).Select(facet => (facet.Figure, facet.Mood)));
    }

    [Theory]
    [InlineData("CVE-2099-1001", "/vulnerabilities/CVE-2099-1001")]
    [InlineData("CVE-2099-1001 CVE-2099-1002", "/vulnerabilities?state=exploited")]
    public void An_exploited_hole_comes_before_failures_and_leads_to_its_fix(string numbers, string page)
    {
        const string Text = "home: CVE-2099-1001 in openssl is known to be exploited. Install version 3.5.4-1 on shop";
        var alert = new Alert(AlertKind.Exploited, AlertLevel.Error, "exploited", Text, "/vulnerabilities")
        {
            Cluster = Home,
            Count = 1,
            Cves = numbers.Split(' '),
        };

        var first = Needs.Of(new() { Alerts = [alert], Machines = [Shop], Failed = [Failing(new("timeout", "No answer."))] })[0];

        Assert.Equal(("shop", NeedRank.Exploited, page), (first.Who, first.Rank, first.Help?.Page));
        Assert.Equal("CVE-2099-1001 in openssl is known to be exploited. Install version 3.5.4-1.", first.Cause);
    }

    [Theory]
    [InlineData("load", false)]
    [InlineData("memory", false)]
    [InlineData("disk", true)]
    [InlineData("a-future-kind", true)]
    public void Only_what_can_stop_an_update_needs_a_decision(string kind, bool needsDecision)
    {
        var row = Assert.Single(Needs.Of(new() { Alerts = [new(kind, AlertLevel.Warning, "key", "pve1 is at 95 %", "/") { Id = "1" }] }));
        Assert.Equal((true, needsDecision), (row.NeedsPerson, row.NeedsDecision));
    }

    [Fact]
    public void A_package_that_a_group_holds_is_not_selected()
    {
        var held = new PendingUpdate(Shop.Id, "shop", Home, "postgresql-15", "1", "2", false, null, "excluded", Sunday, Sunday);
        var selection = new UpdateSelection();
        selection.Take([held, held with { Package = "nginx" }], [], [new() { Name = "db", HeldPackages = ["postgresql-*"] }]);
        Assert.Equal("nginx", Assert.Single(selection.Free).Name);
        Assert.Equal("db", selection.GroupOf(held.Package));
    }

    [Theory]
    [InlineData(0, 0, "Does not apply")]
    [InlineData(2, 2, "Not checked")]
    [InlineData(2, 1, "None to check")]
    public void Applications_do_not_apply_only_to_hosts(int guests, int notCovered, string figure)
    {
        var fine = new VerdictCounts(1, 0, 0, 0);
        var tally = new MachineTally(1, 0, guests, 0, notCovered, fine, fine, fine);
        Assert.Equal(figure, FleetWords.Facets(tally, new(1, 0, 0, 0, 0, 0))[1].Figure);
    }

    [Fact]
    public void The_list_of_packages_says_nothing_of_listed_images()
    {
        var hold = new HoldView("1", Shop.Id, ["compose:shop/*", "compose:gone/web", "*"], null, null, false, "ann", Sunday);
        var selection = new UpdateSelection();
        selection.Take([], [hold], [], [new(Shop.Id, "shop", Home, "compose", "compose:shop/web", default)]);
        Assert.Equal(["compose:gone/web"], selection.OtherHolds.Select(held => held.Name));

        var partlyKnown = Shop with { UpdateStatus = "up-to-date", OtherUpdateFailure = new("not-checked", "It answers 429.") };
        Assert.Equal("No package updates are pending.", UpdateWords.WhyNone(partlyKnown));
    }

    private static ScheduleView Guests()
    {
        var next = new ComingRun("Guests", ScheduleAction.PatchGuests, Sunday, Asking.End);
        return new("Guests", new() { Action = "patch-guests" }, "admin", null, next, null, null);
    }

    private static GuestRow Failing(Refusal failure) =>
        Shop with { UpdateFailure = failure, InstallFailure = failure, UpdateOperation = TaskId };

    private static Alert AlertOf(Refusal failure, string text) => new(AlertKind.PatchFailed, AlertLevel.Error, "key", text, "/operations/1")
    {
        Id = "1",
        Cluster = Home,
        Machine = Shop.Id,
        Code = failure.Code,
        Operation = TaskId,
    };
}
