using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Health.Tests.Facts;
using static NannyOrleans.Health.Tests.Watching;

namespace NannyOrleans.Health.Tests;

/// <summary>The health checks after an update, on machines whose lives are functions of time.</summary>
public sealed class HealthWatchTests
{
    private const string Shop = "unit shop.service";
    private const string Resolved = "systemd-resolved.service";
    private const string Asks = "@password\tshop.service\n";
    private const string TlsAsks = "@password\ttls.service\n";
    private const string Site = "site on port 80\n";
    private const string BadSite = "site on port 80\tstatus 502\n";

    private static readonly string Old = Unit(run: "old", age: 86400) + Port(8080);
    private static readonly string Proxy = Old + "@remote-backend\n";
    private static readonly string Names = "@dns\t\tsettings\t192.0.2.53\n";
    private static readonly string NoNames = "@dns\tmirror.example is not resolved\tsettings\t192.0.2.53\n";
    private static readonly string OwnAddress = "@address\t192.0.2.53\tstatic\n";
    private static readonly string DnsServer = Unit(run: "old") + Port(53);
    private static readonly string Upstream = Unit(id: "unbound.service", run: "old");
    private static readonly string FailedUpstream = Unit("failed", id: "unbound.service");
    private static readonly string Stub = Unit(id: Resolved, run: "old") + Port(53, Resolved) + Socket(53, "3500007F");

    private static readonly string Engine = "@engine\t\t100/1\n";
    private static readonly string NewEngine = "@engine\t\t200/9\n";
    private static readonly string Docker = Engine + Container(run: "1");
    private static readonly string Published = Unit(id: "docker.service", run: "old") + Port(8080, "docker.service");

    public static TheoryData<string, string, string, string> Changes => new()
    {
        { "a unit fails at its start", Old, Unit("failed", "exit-code"), "evidence" },
        { "its start has asked for a password", Old, Unit("failed", "timeout") + Asks, "doubt" },
        { "that has failed its package too", Old + "packages\n", Unit("failed", "timeout") + Asks + "packages\tunpacked\n", "doubt" },
        { "it runs, and waits for a password", Unit(run: "old"), Unit(age: 60) + Asks, "doubt" },
        { "another unit asks for one", Old, Unit("failed", "timeout") + "@password\tother.service\n", "evidence" },
        { "its package stops it", Old, Unit("inactive"), "evidence" },
        { "the old process gives up", Old, Unit("failed", "exit-code", run: "old"), "doubt" },
        { "the old process is killed", Old, Unit("failed", "signal", run: "old"), "evidence" },
        { "it runs and has no port", Old, Unit(age: 60), "doubt" },
        { "it is still activating", Old, Unit("activating"), "doubt" },
        { "a new unit fails", Old, Old + Unit("failed", "exit-code", id: "new.service"), "doubt" },
        { "a timer's job fails", Old, Old + Unit("failed", "exit-code", id: "job.service", triggeredBy: "job.timer"), "well" },
        { "a one-shot unit fails", Old, Old + Unit("failed", "exit-code", id: "job.service", type: "oneshot"), "well" },
        { "a unit is renamed", Old, Unit(id: "store.service", age: 60) + Port(8080, "store.service"), "well" },
        { "a unit is removed", Old, string.Empty, "doubt" },
        { "a firewall is left off", Unit(type: "oneshot", remains: "yes"), Unit("inactive", type: "oneshot", remains: "yes"), "doubt" },
        { "a proxy answers 502", Old + "page\n", Old + "page\tstatus 502\n", "evidence" },
        { "it does so for a service without its port", Old + "page\n", Unit() + "page\tstatus 502\n", "doubt" },
        { "a site answers 502", Old + Site, Old + BadSite, "evidence" },
        { "it did so before", Old + BadSite, Old + BadSite, "well" },
        { "an older agent has not asked it", Old, Old + BadSite, "well" },
        { "its service waits for a passphrase", Old + Site, Old + Unit("failed", id: "tls.service") + TlsAsks + BadSite, "doubt" },
        { "its service has given up by itself", Old + Site, Unit("failed", "exit-code", run: "old") + BadSite, "doubt" },
        { "a new unit fails beside it", Old + Site, Old + Unit("failed", id: "new.service") + BadSite, "evidence" },
        { "a migration never ends", Old + Site, Old + Unit("activating", id: "migrate.service", type: "oneshot") + BadSite, "doubt" },
        { "a timer's job runs", Old + Site, Old + Unit("activating", id: "job.service", triggeredBy: "job.timer") + BadSite, "evidence" },
        { "its container has not opened its port", Docker + Site, Engine + Container() + Publishes(listens: 0) + BadSite, "doubt" },
        { "its container has opened it", Docker + Site, Engine + Container() + Publishes(listens: 1) + BadSite, "evidence" },
        { "its container no longer publishes it", Docker + Site, Engine + Container(), "evidence" },
        { "it moves to localhost", Old + Socket(8080), Unit() + Node(7) + Port(8080, holder: 7) + Socket(8080, "0100007F"), "evidence" },
        { "it was on localhost before", Old + Socket(8080, "0100007F"), Unit() + Port(8080) + Socket(8080, "0100007F"), "well" },
        { "it stops accepting", Old + Socket(8080), Unit() + Node(7) + Port(8080, holder: 7) + Socket(8080, flag: "backlog"), "evidence" },
        { "its old process stops accepting", Old + Socket(8080), Old + Socket(8080, flag: "backlog"), "doubt" },
        { "it always has a backlog", Old + Socket(8080, flag: "backlog"), Old + Socket(8080, flag: "backlog"), "well" },
        { "its new process is suspended", Old, Unit(flags: "suspended") + Port(8080), "evidence" },
        { "a user's unit fails", Unit(id: "ann/sync.service", run: "old"), Unit("failed", id: "ann/sync.service"), "evidence" },
        { "the NAT rules are gone", Nat(2), "@firewall-read\n", "evidence" },
        { "one rule is gone", Nat(2), Nat(1), "doubt" },
        { "a rule is added", Nat(2), Nat(3), "well" },
        { "the rules can't be listed", Nat(2), string.Empty, "doubt" },
        { "a static address is gone", "@address\t192.0.2.7\tstatic\n", string.Empty, "evidence" },
        { "a lease brings another address", "@address\t192.0.2.7\tdynamic\n", "@address\t192.0.2.8\tdynamic\n", "well" },
        { "a static route is gone", "@static-route\t10.8.0.0/24\n", string.Empty, "evidence" },
        { "a named site fails", Old + Named("", ""), Old + Named("status 502", ""), "evidence" },
        { "a proxy loses one remote backend", Proxy + Named("", ""), Proxy + Named("status 502", ""), "doubt" },
        { "a proxy loses all of them", Proxy + Named("", ""), Proxy + Named("status 502", "status 502"), "evidence" },
        { "a proxy rejects one name", Proxy + Named("", ""), Proxy + Named("status 421", ""), "evidence" },
        { "the name server is silent", "name server\n", "name server\tno answer\n", "evidence" },
        { "forwarding goes off", "IPv4 forwarding\n", string.Empty, "evidence" },
        { "forwarding goes on", string.Empty, "IPv6 forwarding\n", "well" },
        { "it does so for a failed unit", Old + "page\n", Unit("failed", "exit-code") + "page\tstatus 502\n", "evidence" },
        { "a service takes over from its socket", Old + Unit(id: "shop.socket"), Old + Unit("inactive", id: "shop.socket"), "well" },
        { "the kernel picks another port", Unit(run: "old") + Port(21000), Unit(age: 60) + Port(22000), "well" },
        { "a fixed port becomes another", Old, Unit(age: 60) + Port(8081), "doubt" },
        { "the name server is away", Old + Names, Old + NoNames, "doubt" },
        { "a unit fails while it is away", Old + Names, Unit("failed", "exit-code") + NoNames, "doubt" },
        { "it fails in the guest with that address", Old + OwnAddress + Names, Unit("failed") + OwnAddress + NoNames, "evidence" },
        { "only that guest's lookups fail", Old + OwnAddress + Names, Old + OwnAddress + NoNames, "doubt" },
        { "a DNS server that the router forwards to fails", DnsServer + Names, Unit("failed", "exit-code") + NoNames, "evidence" },
        { "its upstream in the same guest fails", DnsServer + Upstream + Names, DnsServer + FailedUpstream + NoNames, "evidence" },
        { "a unit fails beside systemd-resolved's stub", Stub + Upstream + Names, Stub + FailedUpstream + NoNames, "doubt" },
        { "systemd-resolved fails", Stub + Names, Unit("failed", id: Resolved) + NoNames, "evidence" },
        { "the update changes the name server", Old + Names, Old + NoNames.Replace("settings", "others", StringComparison.Ordinal), "evidence" },
        { "a lease ends", "@route\tdhcp\n", string.Empty, "doubt" },
        { "a fixed route goes", "@route\town\n", string.Empty, "evidence" },
        { "a program without systemd ends", Node(10, 80), string.Empty, "evidence" },
        { "it runs without its port", Node(10, 80), Node(10), "doubt" },
        { "it is started again without its port", Node(10, 80) + Node(20), Node(20) + Node(30), "doubt" },
        { "it has opened one of its two ports", Node(10, 80, 81), Node(30, 81), "doubt" },
        { "only an old process of its name runs", Node(10, 80) + Node(20), Node(20), "evidence" },
        { "only another service of its name runs", Node(10, 80) + Node(20, 81), Node(20, 81), "evidence" },
        { "only that one was started again", Node(10, 80) + Node(20, 81), Node(30, 81), "evidence" },
        { "Podman stops answering", "Podman\n", "Podman\tit does not answer\n", "evidence" },
        { "it does not answer its first question", string.Empty, "Podman\tit does not answer\n", "doubt" },
        { "its last job ends", "Podman\n" + Unit(triggeredBy: "shop.timer") + Container(keeper: "shop.service"), string.Empty, "well" },
        { "a login's forwarded port goes", Port(5000, "../user.slice/session-3.scope"), string.Empty, "well" },
        { "it was restarting before", Unit(run: "old", restarts: 9, age: 3), Unit("failed", "exit-code"), "doubt" },
        { "it had failed before", Unit("failed", "exit-code", run: "old"), Unit("failed", "exit-code"), "well" },
        { "a container comes back with its engine", Docker, NewEngine + Container(), "well" },
        { "a new runc starts no container", Docker, NewEngine + Container("exited", run: "1", code: 128), "evidence" },
        { "the engine does not start", Docker, string.Empty, "evidence" },
        { "the engine does not answer", Docker, "@engine\tit does not answer\t200/9\n", "evidence" },
        { "a new container is unhealthy", Docker, Engine + Container(health: "unhealthy"), "evidence" },
        { "it restarts again and again", Docker, Engine + Container("restarting", code: 1), "evidence" },
        { "it is gone", Docker, Engine, "evidence" },
        { "its port is gone with it", Docker + Published, Engine + Container("exited") + Unit(id: "docker.service"), "evidence" },
        { "so it is as it crashes", Docker + Published, Engine + Container("restarting") + Unit(id: "docker.service"), "evidence" },
        { "it never ends starting", Docker, Engine + Container(health: "starting"), "doubt" },
        { "the old container turns unhealthy", Docker, Engine + Container(health: "unhealthy", run: "1"), "doubt" },
        { "it was unhealthy before", Engine + Container(health: "unhealthy", run: "1"), Engine + Container(health: "unhealthy"), "well" },
        { "it was stopped before", Engine + Container("exited", run: "1"), NewEngine + Container("exited", run: "1"), "well" },
        { "a job ends", Engine + Container(policy: "no"), Engine + Container("exited", policy: "no"), "well" },
        { "a runner removes its job", Engine + Container(policy: "no"), Engine, "doubt" },
        { "the engine of a job does not start", Engine + Container(policy: "no"), string.Empty, "evidence" },
        { "a timer's container ends", Unit(triggeredBy: "shop.timer") + Container(keeper: "shop.service"), string.Empty, "well" },
        { "no policy starts it again", Engine + Container(policy: "no"), NewEngine + Container("exited", policy: "no"), "doubt" },
        { "a new one ends", Engine + Container(run: "1", policy: "no"), Engine + Container("exited", policy: "no"), "evidence" },
    };

    [Theory]
    [MemberData(nameof(Changes))]
    public void Only_evidence_against_the_update_is_a_reason_to_go_back(string change, string before, string after, string verdict) =>
        Assert.Equal((change, verdict), (change, Verdict(Watch(before, _ => after).Outcome)));

    [Fact]
    public void A_guest_with_nothing_wrong_waits_a_few_seconds_and_only_for_a_restarted_service()
    {
        Assert.Equal((2, "well"), Summary(Watch(Old, _ => Old)));
        var restarted = Watch(Old, seconds => Unit(age: seconds) + Port(8080));
        Assert.Equal((5, "well"), Summary(restarted));
        Assert.Equal([Shop], restarted.Outcome.ListWatched()!);
    }

    [Theory]
    [InlineData("failed", "", "shop.socket", "")]
    [InlineData("failed", "", "", "queued")]
    [InlineData("activating", "auto-restart", "", "")]
    public void A_failed_service_gets_its_tries_if_systemd_may_start_it_again(string state, string subState, string trigger, string flags)
    {
        var givenUp = Unit(state, "exit-code", restarts: 5, subState: subState, triggeredBy: trigger, flags: flags);
        var revived = Watch(Old, seconds => seconds < 50 ? givenUp : Unit(run: "newer", age: seconds - 50) + Port(8080));
        Assert.Equal("well", Verdict(revived.Outcome));
        Assert.Equal((8, "evidence"), Summary(Watch(Old, _ => givenUp, new() { Tries = 3 })));
    }

    [Fact]
    public void A_service_that_would_not_start_stays_worse_until_it_has_started_anew_or_is_stopped()
    {
        string[] start = ["start of shop"];
        Assert.Equal(start, Later(start, isUnhealthy: true, Old).Failed.Select(result => $"{result.Id}"));
        Assert.NotEmpty(Later(start, isUnhealthy: true, Unit("failed", "exit-code")).Failed);
        Assert.Empty(Later(start, isUnhealthy: true, Unit(age: 600) + Port(8080)).Failed);
        Assert.Empty(Later(start, isUnhealthy: true, Unit("inactive")).Failed);
    }

    [Fact]
    public void No_crash_loop_passes_both_the_probes_and_the_second_look()
    {
        var loops = from lives in Enumerable.Range(1, 100)
                    from pause in new[] { 0, 1, 5, 30 }
                    from tries in new[] { 1, 2, 20 }
                    select (lives, pause, tries);
        foreach (var (lives, pause, tries) in loops)
        {
            var (seconds, outcome) = Watch(Old, Loop, new() { Tries = tries });
            if (lives < 5)
            {
                Assert.Equal((lives, pause, tries, "evidence"), (lives, pause, tries, Verdict(outcome)));
            }
            else if (outcome.Failed is [])
            {
                Assert.NotEmpty(Later(outcome.ListWatched()!, isUnhealthy: false, Loop(seconds + 120)).Failed);
            }

            string Loop(int now)
            {
                var (restarts, age) = Math.DivRem(now, lives + pause);
                if (age >= lives)
                {
                    return Unit("activating", "exit-code", run: $"new{restarts}", restarts, subState: "auto-restart");
                }

                return Unit(run: $"new{restarts}", restarts: restarts, age: age) + Port(8080);
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public void A_service_that_died_once_during_the_update_passes_when_it_has_stayed_up(int tries) =>
        Assert.Equal((32, "well"), Summary(Watch(Old, seconds => Unit(restarts: 1, age: seconds) + Port(8080), new() { Tries = tries })));

    [Fact]
    public void A_service_whose_process_ends_during_each_look_is_not_taken_for_an_old_one()
    {
        Assert.Equal(
            "evidence", Verdict(Watch(Old, seconds => Unit(run: $"new{seconds}", restarts: seconds, age: null) + Port(8080)).Outcome));
        Assert.NotEmpty(Later([Shop], isUnhealthy: false, Unit(restarts: 40, age: null) + Port(8080)).Failed);
    }

    [Fact]
    public void A_new_container_is_waited_for_until_it_is_healthy_and_gets_a_second_look()
    {
        var (seconds, outcome) = Watch(Docker, seconds => Engine + Container(health: seconds < 100 ? "starting" : "healthy"));
        Assert.Equal((101, "well"), (seconds, Verdict(outcome)));
        Assert.Equal(["container shop-web-1"], outcome.ListWatched()!);

        var order = FollowUp(Docker, outcome.ListWatched()!, isUnhealthy: false);
        var later = new FollowUpComparison(order).Judge(Look(Engine + Container(health: "unhealthy")));
        Assert.Equal("container shop-web-1 is unhealthy", CheckText.Summarize(later.Failed));
    }

    [Fact]
    public void A_service_that_converts_its_data_for_five_minutes_is_waited_for() =>
        Assert.Equal("well", Verdict(Watch(Old, seconds => Unit(age: seconds) + (seconds < 300 ? string.Empty : Port(8080))).Outcome));

    [Theory]
    [InlineData(0, 0, 0, 62, "evidence")] // an idle guest
    [InlineData(0, 50, 300, 302, "well")] // a new process works for five minutes
    [InlineData(0, 50, 3000, 659, "doubt")] // it never ends
    [InlineData(86400, 50, 3000, 62, "evidence")] // an old process works as it always has
    public void A_site_is_waited_for_only_while_its_guest_is_busy(int age, int percent, int works, int seconds, string verdict)
    {
        Assert.Equal((seconds, verdict), Summary(Watch(Old + Site, Life)));

        string Life(int now) => Old + Load(age + now, (age + now) * percent) + (works > 0 && now >= works ? Site : BadSite);
    }

    [Fact]
    public void The_pauses_of_a_long_start_do_not_add_up() =>
        Assert.Equal("well", Verdict(Watch(Old + Site, now => Old + Load(now, now / 6 * 300) + (now < 400 ? BadSite : Site)).Outcome));

    [Fact]
    public void A_start_that_has_used_up_its_time_is_unclear_also_when_the_last_look_falls_into_a_pause() =>
        Assert.Equal("doubt", Verdict(Watch(Old + Site, now => Old + Load(now, Math.Min(now, 650) * 50) + BadSite).Outcome));

    [Fact]
    public void An_ignored_unit_neither_blames_nor_excuses_a_site()
    {
        var policy = new Protection { Ignore = ["unit other.service"] };
        var before = Old + Unit(id: "other.service", run: "old") + Site;
        var failed = Old + Unit("failed", id: "other.service");
        Assert.Equal("well", Verdict(Watch(before, now => failed + Load(now, now * 50) + (now < 300 ? BadSite : Site), policy).Outcome));
        Assert.Equal("evidence", Verdict(Watch(before, _ => Old + Unit("activating", id: "other.service") + BadSite, policy).Outcome));
    }

    [Fact]
    public void In_the_second_round_a_site_blames_the_update_only_beside_other_evidence()
    {
        var order = FollowUp(Old + Site, [Shop], isUnhealthy: false);
        Assert.Equal("doubt", Verdict(new FollowUpComparison(order).Judge(Look(Old + BadSite))));
        Assert.Equal("evidence", Verdict(new FollowUpComparison(order).Judge(Look(Unit("failed") + BadSite))));
    }

    [Fact]
    public void An_idle_service_that_has_opened_another_port_instead_is_not_waited_for() =>
        Assert.Equal((59, "doubt"), Summary(Watch(Old, _ => Unit() + Port(8081))));

    [Fact]
    public void A_busy_guest_does_not_excuse_a_failed_service() =>
        Assert.Equal((5, "evidence"), Summary(Watch(Old + Site, now => Unit("failed") + Load(now, now * 100) + BadSite)));

    [Fact]
    public void A_site_that_comes_and_goes_is_worse_and_blames_no_update() =>
        Assert.Equal("doubt", Verdict(Watch(Old + Site, now => Old + (now % 9 is 5 ? Site : BadSite)).Outcome));

    [Fact]
    public void A_site_whose_port_is_gone_is_named_once() =>
        Assert.Equal("port 80 stopped answering", CheckText.Summarize(Watch(Node(10, 80) + Site, _ => string.Empty).Outcome.Failed));

    [Theory]
    [InlineData(Site, BadSite, "the site on port 80 answers 502")]
    [InlineData(Site, "site on port 80\tno answer\n", "the site on port 80 stopped answering")]
    [InlineData("name server\n", "name server\tstatus REFUSED\n", "the name server answers REFUSED")]
    [InlineData("name server\n", "", "the name server stopped answering")]
    [InlineData("IPv4 forwarding\n", "", "IPv4 forwarding is off")]
    public void The_second_look_asks_as_a_user_does_whichever_service_was_restarted(string before, string after, string message)
    {
        var order = FollowUp(Old + before, [Shop], isUnhealthy: false);
        Assert.Equal(message, CheckText.Summarize(new FollowUpComparison(order).Judge(Look(Old + after)).Failed));
        Assert.Empty(new FollowUpComparison(order).Judge(Look(Old + before)).Failed);
    }

    [Fact]
    public void One_good_look_among_bad_ones_is_not_healthy()
    {
        var (_, outcome) = Watch("packages\n", seconds => seconds % 9 is 5 ? "packages\n" : "packages\tshop is unpacked\n");
        Assert.Equal("evidence", Verdict(outcome));
    }

    [Fact]
    public void After_a_boot_a_first_boot_unit_is_not_missed()
    {
        var before = Unit(id: "keys.service", type: "oneshot", remains: "yes") + Unit(id: "setup.service");
        var after =
            Unit("inactive", id: "keys.service", type: "oneshot", remains: "yes") + Unit("inactive", id: "setup.service", skipped: 1);
        Assert.Equal((2, "well"), Summary(Watch(before, _ => after, boots: true)));
    }

    [Fact]
    public void After_a_boot_a_service_that_waits_for_a_passphrase_is_named_first_and_at_once()
    {
        var before = Unit(id: "app.service", run: "old") + Old;
        var (seconds, outcome) = Watch(before, _ => Unit("activating", id: "app.service") + Unit("activating") + Asks, boots: true);
        Assert.Equal(2, seconds);
        Assert.StartsWith("unit shop.service: it waits for a password or passphrase", CheckText.Summarize(outcome.Failed));
    }

    [Fact]
    public void After_a_boot_a_service_that_was_not_enabled_is_missed_until_it_is_back()
    {
        var byHand = Old.Replace("enabled", "disabled", StringComparison.Ordinal);
        var failed = Watch(byHand, _ => string.Empty, boots: true).Outcome.Failed;
        Assert.Equal(
            "unit shop.service: it is not enabled, so the boot did not start it; port 8080 stopped answering",
            CheckText.Summarize(failed));
        Assert.Empty(Watch(Unit().Replace("enabled", "static", StringComparison.Ordinal), _ => string.Empty, boots: true).Outcome.Failed);

        var later = FollowUp(byHand + "@boot\t1\n", [$"{failed[0].Id}"], isUnhealthy: true);
        Assert.NotEmpty(new FollowUpComparison(later).Judge(Look("@boot\t2\n")).Failed);
        Assert.Empty(new FollowUpComparison(later).Judge(Look(byHand + "@boot\t2\n")).Failed);
    }

    [Fact]
    public void After_a_boot_a_service_that_waits_for_its_turn_is_not_blamed()
    {
        var booting = Unit("activating", id: "networking.service", type: "oneshot", remains: "yes") + Unit("inactive");
        Assert.Equal((302, "well"), Summary(Watch(Old, seconds => seconds < 300 ? booting : Unit() + Port(8080), boots: true)));
        Assert.NotEmpty(Watch(Old, _ => booting, boots: true).Outcome.Failed);
        Assert.InRange(Watch(Old, _ => Unit("inactive"), boots: true).Seconds, 50, 70);
    }

    [Fact]
    public void A_guest_that_is_worse_is_well_again_when_what_had_failed_has_run_for_a_while()
    {
        Assert.NotEmpty(Later([Shop], isUnhealthy: true, Unit("failed", "exit-code")).Failed);
        Assert.NotEmpty(Later([Shop], isUnhealthy: true, Unit(age: 20) + Port(8080)).Failed);
        Assert.NotEmpty(Later([Shop], isUnhealthy: true, Unit(age: 200)).Failed);
        Assert.Empty(Later([Shop], isUnhealthy: true, Unit(age: 200) + Port(8080) + Unit("failed", id: "other.service")).Failed);
    }

    [Theory]
    [InlineData("guest\n@unit\tshop.service")]
    [InlineData("guest\n@unread\nend\n")]
    public void An_answer_that_is_cut_off_or_lacks_the_units_is_none(string output) =>
        Assert.Throws<FormatException>(() => FactSheet.Parse(output));

    private static HealthOutcome Later(IReadOnlyList<string> probes, bool isUnhealthy, string now) =>
        new FollowUpComparison(FollowUp(Old, probes, isUnhealthy)).Judge(Look(now));

    private static string Nat(int rules) => $"@firewall-read\n@firewall\tip nat POSTROUTING\t{rules}\tnat\n";

    private static string Named(string ofWiki, string ofShop) =>
        $"site wiki.lan on port 443\t{ofWiki}\nsite shop.lan on port 443\t{ofShop}\n";
}
