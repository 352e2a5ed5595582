using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Health.Tests.Facts;

namespace NannyOrleans.Health.Tests;

/// <summary>Who has stopped a service around an update that ran from second 100 to second 200.</summary>
public sealed class StopRuleTests
{
    private const string Database = "postgresql@17-main.service";
    private static readonly StopRule Update = new(100, 200);

    [Theory]
    [InlineData("libssl3", 150, StopCause.Owner)]
    [InlineData("postgresql-client-17", 150, StopCause.Owner)]
    [InlineData("postgresql-common", 150, StopCause.Update)]
    [InlineData("postgresql-17", 150, StopCause.Update)]
    [InlineData("postgresql-17", 90, StopCause.Owner)]
    [InlineData("postgresql-17", 210, StopCause.Owner)]
    [InlineData("postgresql-17", null, StopCause.Owner)]
    public void A_stop_belongs_to_the_update_only_during_the_installation_of_its_own_package(string package, int? at, StopCause cause)
    {
        var stop = Stop(at) with { Needs = [Database], Packages = ["postgresql-common"] };

        Assert.Equal(cause, (Update with { Packages = [package] }).Decide(CheckId.Unit(Database), stop, isEnabled: true));
    }

    [Theory]
    [InlineData(110, StopCause.PossiblyUpdate)]
    [InlineData(150, StopCause.Owner)]
    [InlineData(190, StopCause.PossiblyUpdate)]
    public void The_commands_around_an_update_are_only_blamed_for_a_stop_while_they_ran(int at, StopCause cause)
    {
        var rule = Update with { CanStopAnything = true, BetweenCommands = (120, 180) };

        Assert.Equal(cause, rule.Decide(CheckId.Unit(Database), Stop(at), isEnabled: true));
    }

    [Theory]
    [InlineData("shop.service", false)]
    [InlineData("docker.service", false)]
    [InlineData("nginx.service", true)]
    public void A_closed_port_of_another_service_still_needs_a_repair_after_the_owners_stop(string listener, bool needsRepair)
    {
        var before = Look(Unit(id: listener) + Port(80, listener)).Results;

        Assert.Equal(needsRepair, StoppedUnits.HasOtherFailure([before.Single(result => result.Id.IsPort)], before, ["shop"]));
    }

    [Theory]
    [InlineData(209, StopCause.PossiblyUpdate)]
    [InlineData(211, StopCause.Owner)]
    public void A_new_version_that_exits_by_itself_was_not_stopped_by_its_owner(int exitedAt, StopCause cause)
    {
        var stop = Stop(210) with { Needs = ["shop.service"], ExitedAt = exitedAt };

        Assert.Equal(cause, (Update with { Packages = ["shop"] }).Decide(CheckId.Unit("shop.service"), stop, isEnabled: true));
    }

    [Theory]
    [InlineData(150, false, StopCause.Update)]
    [InlineData(150, true, StopCause.PossiblyUpdate)]
    [InlineData(170, false, StopCause.PossiblyUpdate)]
    [InlineData(null, true, StopCause.Owner)]
    public void A_container_is_started_only_if_it_went_down_with_its_engine(int? engineStoppedAt, bool hasPolicy, StopCause cause)
    {
        var rule = Update with { Engine = engineStoppedAt is null ? null : Stop(engineStoppedAt) };

        Assert.Equal(cause, rule.Decide(CheckId.Container("web"), Stop(150), hasPolicy));
    }

    [Theory]
    [InlineData("mosquitto", StopCause.Owner)]
    [InlineData("podman", StopCause.PossiblyUpdate)]
    public void An_image_update_is_only_blamed_for_a_stopped_service_that_runs_containers(string package, StopCause cause)
    {
        var stop = Stop(150) with { Needs = ["broker.service"], Packages = [package] };

        Assert.Equal(cause, (Update with { ReplacesContainers = true }).Decide(CheckId.Unit("broker.service"), stop, isEnabled: true));
    }

    [Theory]
    [InlineData("inactive", "tried wanted", true)]
    [InlineData("inactive", "tried wanted exited", false)]
    [InlineData("failed", "tried wanted", false)]
    public void The_second_health_check_does_not_blame_the_update_for_a_stopped_service(string state, string flags, bool isExcused)
    {
        var outcome = CheckLater(Unit(run: "old"), Unit(state, flags: flags), "unit shop.service");

        Assert.Equal((1, isExcused), (outcome.Failed.Count, outcome.Doubt is not null));
    }

    [Theory]
    [InlineData("simple", "exit-code", true)]
    [InlineData("notify", "timeout", true)]
    [InlineData("notify", "exit-code", false)]
    [InlineData("simple", "watchdog", false)]
    public void A_stop_is_no_crash_even_if_systemd_marks_the_service_as_failed(string type, string result, bool isExcused)
    {
        var stopped = Unit("failed", result, type: type, flags: "tried wanted exited-after-stop");

        var outcome = CheckLater(Unit(run: "old"), stopped, "unit shop.service");

        Assert.Equal((1, isExcused), (outcome.Failed.Count, outcome.Doubt is not null));
    }

    [Theory]
    [InlineData("exited", true)]
    [InlineData(null, true)]
    [InlineData("restarting", false)]
    public void Nor_does_it_for_a_stopped_or_removed_container(string? status, bool isExcused)
    {
        const string Engine = "@engine\t\t5/5\n";

        var outcome = CheckLater(Engine + Container(run: "1"), Engine + (status is null ? "" : Container(status)), "container shop-web-1");

        Assert.Equal((1, isExcused), (outcome.Failed.Count, outcome.Doubt is not null));
    }

    private static StopFacts Stop(int? at) => new(at, at, ProgramChangedAt: null, [], []);

    private static HealthOutcome CheckLater(string before, string now, string check)
    {
        var order =
            new ProtectionOrder(new(), "admin") { Before = Look(before).Results.ToProbes(), Look = new([check], IsUnhealthy: false) };
        return new FollowUpComparison(order).Judge(Look(now));
    }
}
