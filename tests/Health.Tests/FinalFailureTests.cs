using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using static NannyOrleans.Health.Tests.Facts;
using static NannyOrleans.Health.Tests.Watching;

namespace NannyOrleans.Health.Tests;

/// <summary>Failures that systemd reports and that no waiting would change.</summary>
public sealed class FinalFailureTests
{
    private static readonly string Old = Unit(run: "old") + Port(8080);
    private static readonly string Failed = Unit("failed", "exit-code");
    private static readonly string NotReloaded = Unit(run: "old", flags: "reload-failed") + Port(8080);

    [Theory]
    [InlineData(null)]
    [InlineData(5)] // between the steps of a repair
    public void A_service_that_has_failed_for_good_takes_two_observations(int? tries) =>
        Assert.Equal((5, "evidence"), Summary(Watch(new HealthWatch(Look(Old).Results, new(), tries), _ => Failed)));

    [Fact]
    public void A_service_that_something_keeps_starting_gets_its_tries() =>
        Assert.Equal("well", Verdict(Watch(Old, now => now < 40 ? Unit("failed", run: $"{now}") : Unit() + Port(8080)).Outcome));

    [Fact]
    public void The_repair_waits_for_a_database_that_is_still_starting()
    {
        var (database, port) = (Unit(id: "db.service"), Port(5432, "db.service"));
        Assert.Equal((104, "evidence"), Summary(Watch(Old + database + port, now => Failed + database + (now < 100 ? "" : port))));
    }

    [Fact]
    public void An_unclear_failure_does_not_cut_short_the_tries_of_another_check()
    {
        var other = Unit("failed", id: "new.service");
        Assert.Equal("doubt", Verdict(Watch("page\n", now => other + (now < 40 ? "page\tstatus 500\n" : "page\n")).Outcome));
    }

    [Fact]
    public void A_newly_failed_reload_names_the_service_for_a_revert_but_not_for_a_restart()
    {
        var watched = Watch(Old, _ => NotReloaded);
        Assert.Equal((5, "evidence"), Summary(watched));
        var failed = watched.Outcome.Failed.ToProbes().ToChecks();
        Assert.Equal("shop is still running, but could not reload its code or configuration", CheckText.Summarize(failed));
        Assert.Equal(["shop"], RunComparison.FindFailedServices(failed, Look(Old).Results, Look(NotReloaded)).Responsible);

        HealthResult[] withSite = [.. failed, new(CheckId.Site(8080), FailureType.NoAnswer)];
        Assert.Empty(RunComparison.FindFailedServices(withSite, Look(Old).Results, Look(NotReloaded)).Restartable);
    }

    [Fact]
    public void A_reload_that_had_failed_before_does_not_count_and_hides_no_crash()
    {
        Assert.Equal("well", Verdict(Watch(NotReloaded, _ => NotReloaded).Outcome));
        Assert.Equal("evidence", Verdict(Watch(NotReloaded, _ => Failed).Outcome));
    }

    [Theory]
    [InlineData("unit shop.service")]
    [InlineData("reload of shop")]
    public void A_failed_reload_can_be_ignored(string name) =>
        Assert.Equal("well", Verdict(Watch(Old, _ => NotReloaded, new() { Ignore = [name] }).Outcome));

    [Fact]
    public void Only_a_successful_reload_or_restart_clears_a_failed_reload()
    {
        var later = new FollowUpComparison(FollowUp(Old, ["reload of shop"], isUnhealthy: true));
        Assert.NotEmpty(later.Judge(Look(NotReloaded)).Failed);
        Assert.NotEmpty(later.Judge(Look(Failed)).Failed);
        Assert.Empty(later.Judge(Look(Old)).Failed);
        Assert.Empty(later.Judge(Look(Unit(age: 600) + Port(8080))).Failed);
    }
}
