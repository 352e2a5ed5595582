using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Domain.Tests.Schedules;

public sealed class RingTests
{
    private static readonly Ring ThreeDays = new("test");
    private static readonly Dictionary<string, MachineUpdates> NoLedgers = [];

    [Theory] // A letter for each day of the test ring: a version installed, f for a failure, m for its repair.
    [InlineData("1.", "")]
    [InlineData("1..", "1")]
    [InlineData("1..2", "1")]
    [InlineData("1.2..", "2")] // the first did not run for long enough
    [InlineData("1.f......", "")]
    [InlineData("1.fm.", "")] // the days count from the repair
    [InlineData("1.fm..", "1")]
    public void A_version_is_tested_after_its_days_without_a_failure(string days, string tested)
    {
        var trials = days.Index().Where(day => day.Item is not '.').Select(day => new RingResult(
            Some.Noon.AddDays(day.Index), day.Item is 'f' ? ["g"] : [], char.IsDigit(day.Item)
                ? [new("debian 13", "tls", $"{day.Item}")] : []));
        Assert.Equal(tested, string.Concat(ThreeDays.Tested([.. trials], [], Some.Noon.AddDays(days.Length)).Select(one => one.Version)));
    }

    [Fact]
    public void A_failure_stands_until_that_machine_succeeds_and_a_machine_that_stops_is_one()
    {
        var state = After(After(new(), TargetStatus.Failed), TargetStatus.Skipped);
        Assert.Equal("In the test schedule test, 1 failed or stopped running. The limit is 0.",
            ThreeDays.Stops(state, [], NoLedgers)?.Message);
        Assert.Null((ThreeDays with { MaxFailures = 1 }).Stops(state, [], NoLedgers));
        state = After(state, TargetStatus.Succeeded);
        Assert.Null(ThreeDays.Stops(state, [], NoLedgers));

        var row = AgentRow.Of(Some.View(Some.Lab())).First() with { Id = "a" };
        Assert.Equal("ring-stopped", ThreeDays.Stops(state, [row with { Status = "stopped" }], NoLedgers)?.Code);
        Assert.Equal(Ring.Unknown, ThreeDays.Stops(state, [row with { Status = "unknown" }], NoLedgers)?.Code);
        Assert.NotNull(ThreeDays.Stops(After(state, TargetStatus.Skipped), [], NoLedgers)); // the next run has passed over it as stopped

        static ScheduleState After(ScheduleState state, TargetStatus status)
        {
            var a = new RunTarget("a", "a", Some.Key) { Status = status, Reason = new("not-running", "") };
            return ScheduleMachine.End(state, Scheduled.Run(a, a with { Id = "b", Status = TargetStatus.Succeeded }), [], Some.Noon);
        }
    }

    [Fact]
    public void An_untested_version_is_pinned_and_if_the_pin_does_not_hold_excluded()
    {
        var run = Scheduled.Run(new RunTarget("a", "a", Some.Key) { Work = Some.Id(1), CanPin = true });
        var listed = Some.Operation() with
        {
            Status = OperationStatus.Succeeded,
            Findings = PatchFindings.Read(Some.Findings(packages: """[{"name":"tls","to":"3"},{"name":"web","to":"2"}]""")),
        };
        PackageVersion[] tested = [new("", "tls", "2"), new("", "web", "2"), new("ubuntu 24", "tls", "3")];

        run = RunPlans.Take(run, new(), [listed], tested);
        Assert.Equal(["tls=2"], run.Targets[0].Pins!.Versions);
        run = RunPlans.Take(run, new(), [listed], tested);
        Assert.Equal(["tls"], run.Targets[0].Pins!.Excluded);
        Assert.Null(run.Targets[0].Plan);
    }

    [Fact]
    public void An_estimate_is_the_targets_own_else_that_of_its_kind()
    {
        var past =
            Durations.Of(ScheduleAction.PatchGuests, [.. Enumerable.Range(1, 100).Select(seconds => ("c-lxc-1", seconds)), ("c-lxc-2", 7)]);
        Assert.Equal([95, 7, 95, 300], ((string[])["c-lxc-1", "c-lxc-2", "c-lxc-3", "c-qemu-4"]).Select(id => past.For(id).LongSeconds));
    }
}
