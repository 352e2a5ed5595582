using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A schedule that restarts the guests in which an update has left old code.</summary>
public sealed class OldCodeRestartTests
{
    private static readonly OldCode Bus = new(["dbus"], []);

    [Fact]
    public async Task The_restarts_follow_a_slow_installation_and_only_a_passphrase_is_an_alert()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.RestartChecks];
        fleet.Watches = true;
        fleet.Publish("libc6");
        await fleet.AddCluster(1, Guest("web"), Guest("job"), Guest("key"), Guest("static"));
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { NeverRestart = ["mariadb"] });
        var installed = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => installed.Task;
        fleet.OtherSources = (name, job) => job is RebootGuest && name is not "web" ? Task.FromResult(CalledOff(name, job)) : null;
        var updates = await fleet.Add(fleet.Nightly() with { DownloadHours = 0 });
        var restarts = await fleet.Add(Restarts(fleet, isForOldCode: true));
        var window = fleet.NextWindow(updates);

        await fleet.SetClockTo(window);
        await fleet.Run(updates, window, RunStatus.Running);
        await fleet.Pass(TimeSpan.FromSeconds(15));
        await fleet.Run(restarts, window, RunStatus.Starting);
        installed.SetResult(true);
        await fleet.Run(updates, window);
        var host = fleet.Agents[0].Host;
        host.Guests = [.. host.Guests.Select(guest => guest.Name is "static" ? guest : guest with { OldCode = Bus })];
        await fleet.SetClockTo(fleet.Now.AddMinutes(2));

        var run = await fleet.Run(restarts, window);
        Assert.Equal(["job restart-postponed", "key restart-needs-person", "web"], run.Ends().Order(StringComparer.Ordinal));
        var restart = Assert.Single(fleet.Done, work => work.Job is RebootGuest).Job;
        Assert.True(restart is { RestartCheck.Never: ["mariadb"], Protection: not null });

        await fleet.SetClockTo(window.AddHours(7));
        var alert = Assert.Single(await fleet.OpenAlerts(VerdictAlerts.RestartNeeded));
        Assert.EndsWith("on key, and no schedule can restart it. apache2 needs a passphrase", alert.Text, StringComparison.Ordinal);
        await fleet.OpenAlerts("task-failed", 0);
    }

    [Theory]
    [InlineData(false, new string[0])]
    [InlineData(true, new[] { "web unsupported-job" })]
    public async Task Nothing_is_restarted_without_the_option_or_by_an_agent_that_cannot_check(bool isForOldCode, string[] ends)
    {
        await using var fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web") with { OldCode = Bus });

        var run = await fleet.RunNow(await fleet.Add(Restarts(fleet, isForOldCode)));

        Assert.Equal(ends, run.Ends());
        Assert.Empty(fleet.Done);
    }

    private static Schedule Restarts(InProcessFleet fleet, bool isForOldCode) => fleet.Nightly("restarts") with
    {
        Action = ScheduleAction.Reboot,
        Patch = new(WorkKind.Restart, "admin") { ChecksRestart = isForOldCode },
        RestartReason = "Schedule restarts",
    };

    private static JobReport CalledOff(string name, Job job) => name is "key"
        ? new(job.Id, JobOutcome.Cancelled, "apache2 needs a passphrase.") { Code = JobCode.RestartNeedsPerson }
        : new(job.Id, JobOutcome.Cancelled, "import may be a job.") { Code = JobCode.RestartPostponed };
}
