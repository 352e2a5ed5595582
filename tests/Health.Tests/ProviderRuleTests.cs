using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Health.Tests.Facts;

namespace NannyOrleans.Health.Tests;

/// <summary>An application whose database runs in another guest.</summary>
public sealed class ProviderRuleTests
{
    private static readonly Provider Database = new(new(101), "db") { IsBackend = true };
    private static readonly Provider Updated = Database with { WasChanged = true, IsChanging = true };
    private static readonly string Running = Unit(run: "old") + Port(5432) + Socket(5432);
    private static readonly string Restarted = Unit(age: 600) + Port(5432) + Socket(5432);

    private static readonly HealthResult BadSite = new(CheckId.Site(80), new CheckFailure(FailureType.HttpStatus, Code: 500));
    private static readonly HealthResult FailedUnit = new(CheckId.Unit("app.service"), new CheckFailure(FailureType.Failed, "exit-code"));

    [Fact]
    public void A_healthy_provider_excuses_nothing()
    {
        Assert.Null(ProviderRule.FindDoubt([BadSite], [new(Database)]));
        Assert.Null(ProviderRule.FindDoubt([BadSite], [Observe(Updated, Running)]));
        Assert.Null(ProviderRule.FindDoubt([FailedUnit], [Observe(Updated, Restarted)]));
        Assert.Null(ProviderRule.FindDoubt([BadSite], [Observe(Updated with { IsBackend = false }, Restarted)]));
        Assert.Null(ProviderRule.FindDoubt([FailedUnit], [new(Updated with { IsBackend = false })])); // a DNS server on another node
        Assert.Null(ProviderRule.FindDoubt([new(CheckId.TcpPort(80), FailureType.LoopbackOnly)], [new(Database with { IsFailing = true })]));
    }

    [Fact]
    public void A_provider_that_has_crashed_since_its_own_checks_passed_is_named() => Assert.StartsWith(
        "it depends on db (shop.service failed: exit-code;",
        ProviderRule.FindDoubt([FailedUnit], [Observe(Updated, Unit("failed", "exit-code"))]));

    [Fact]
    public void A_failure_while_a_provider_is_changed_or_marked_is_no_evidence()
    {
        Assert.Contains(
            "db, which was being changed", ProviderRule.FindDoubt([FailedUnit], [new(Database) { WasChangedMeanwhile = true }]));
        Assert.Contains("db, which was being changed", ProviderRule.FindDoubt([FailedUnit], [new(Updated)])); // it runs on another node
        Assert.Contains(
            "db, which is failing", ProviderRule.FindDoubt([FailedUnit], [Observe(Database with { IsFailing = true }, Running)]));
    }

    [Fact]
    public void A_bad_answer_alone_is_no_evidence_after_its_backend_was_restarted() =>
        Assert.Contains("db, which was changed in the same run", ProviderRule.FindDoubt([BadSite], [Observe(Updated, Restarted)]));

    [Fact]
    public void A_provider_that_is_healthy_now_prevents_a_rollback_but_no_repair()
    {
        var recovered = Observe(Updated, Restarted) with { WasChangedMeanwhile = true };
        Assert.NotNull(ProviderRule.FindDoubt([FailedUnit], [recovered]));
        Assert.Null(ProviderRule.FindReasonToWait([FailedUnit], [recovered]));
        Assert.Null(ProviderRule.FindReasonToWait([BadSite], [recovered]));

        Assert.NotNull(ProviderRule.FindReasonToWait([FailedUnit], [recovered with { IsChangingNow = true }]));
        Assert.NotNull(ProviderRule.FindReasonToWait([FailedUnit], [recovered with { Observed = null }]));
        Assert.NotNull(ProviderRule.FindReasonToWait([FailedUnit], [recovered, Observe(Updated, Unit("failed"))]));
    }

    [Theory]
    [InlineData("", "worker shop")] // it has lost its connection, behind the web server that holds the port
    [InlineData("@client\tworker.service\n", "shop")]
    public void A_bad_answer_after_a_run_restarts_the_service_that_has_lost_its_connection(string clients, string services)
    {
        var machine = Unit() + Port(80) + Unit(id: "worker.service");
        var before = Look(machine + "@client\tworker.service\n").Results;
        Assert.Equal(services.Split(' '), RunComparison.ChooseRestarts([BadSite], before, Look(machine + clients)));
    }

    [Theory]
    [InlineData("failed", "tried wanted", true)]
    [InlineData("inactive", "tried wanted exited", true)]
    [InlineData("inactive", "tried wanted", false)] // the owner has stopped it
    public void A_service_that_is_down_after_a_run_is_started_unless_it_was_told_to_stop(string state, string flags, bool isStarted)
    {
        var now = Look(Unit(state, id: "app.service", flags: flags));
        Assert.Equal(isStarted, RunComparison.ChooseRestarts([FailedUnit], [], now) is ["app"]);
    }

    private static ProviderState Observe(Provider provider, string now) =>
        new(provider) { Before = Look(Running).Results, Observed = Look(now) };
}
