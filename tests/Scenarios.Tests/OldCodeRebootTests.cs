using System.Collections.Concurrent;
using System.Net.NetworkInformation;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>A schedule that restarts the guests in which an update has left old code.</summary>
public sealed class OldCodeRebootTests
{
    private static readonly OldCode Bus = new(["dbus"], []);

    [Fact]
    public async Task The_restarts_follow_a_slow_installation_and_only_a_passphrase_is_an_alert()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.RebootChecks];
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

    [Fact]
    public async Task The_servers_own_guest_is_rebooted_last_and_the_run_survives_that()
    {
        await using var fleet = await StartWithServerGuest();
        var web = new TaskCompletionSource<bool>();
        var server = new TaskCompletionSource<bool>();
        var begun = new ConcurrentDictionary<string, Job>();
        fleet.AtWork = work =>
        {
            begun[work.Name] = work.Job;
            return work.Name is "web" ? web.Task : server.Task;
        };
        var schedule = await fleet.Add(Restarts(fleet, isForOldCode: true) with { Options = """{"reboot_server":true}""" });
        var window = fleet.NextWindow(schedule);

        await fleet.SetClockTo(window);
        await fleet.Until(() => Task.FromResult(begun), jobs => jobs.ContainsKey("web"), "the reboot of web");
        await fleet.Pass(TimeSpan.FromSeconds(10));
        Assert.Equal(["web"], begun.Keys);

        web.SetResult(true);
        await fleet.Until(() => Task.FromResult(begun), jobs => jobs.ContainsKey("nanny"), "the reboot of the server's guest");
        await fleet.Restart(whileOff: _ => server.SetResult(true));

        Assert.Equal(["nanny", "web"], (await fleet.Run(schedule, window)).Ends().Order(StringComparer.Ordinal));
        Assert.Equal([("web", false), ("nanny", true)], fleet.Done.Select(work => (work.Name, work.Job.RestartCheck!.AllowsServer)));
    }

    [Fact]
    public async Task A_schedule_of_an_earlier_release_does_not_allow_the_reboot_of_the_server()
    {
        await using var fleet = await StartWithServerGuest();

        await fleet.RunNow(await fleet.Add(Restarts(fleet, isForOldCode: true)));

        Assert.Equal([false, false], fleet.Done.Select(work => work.Job.RestartCheck!.AllowsServer));
    }

    [Fact]
    public async Task The_servers_guest_does_not_wait_for_a_member_of_its_group_that_waits_for_it()
    {
        await using var fleet = await StartWithServerGuest();
        await fleet.Add(new Group("pair") { Tags = ["pair"], MaxUnavailable = 1 });
        var schedule = await fleet.Add(Restarts(fleet, isForOldCode: true) with { Options = """{"reboot_server":true}""" });

        Assert.Equal(["nanny", "web"], (await fleet.RunNow(schedule)).Ends().Order(StringComparer.Ordinal));
    }

    private static async Task<InProcessFleet> StartWithServerGuest()
    {
        var cards = NetworkInterface.GetAllNetworkInterfaces().Select(card => card.GetPhysicalAddress().GetAddressBytes());
        var mac = string.Join(':', cards.First(bytes => bytes.Length is 6).Select(part => $"{part:x2}"));
        var server = Guest("nanny", "pair") with { OldCode = Bus, Networks = [new("net0", mac, null, null)] };
        var fleet = await InProcessFleet.Start();
        fleet.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.RebootChecks];
        await fleet.AddCluster(1, server, Guest("web", "pair") with { OldCode = Bus });
        return fleet;
    }

    private static Schedule Restarts(InProcessFleet fleet, bool isForOldCode) => fleet.Nightly("restarts") with
    {
        Action = ScheduleAction.Reboot,
        Patch = new(WorkKind.Reboot, "admin") { ChecksRestart = isForOldCode },
        RestartReason = "Schedule restarts",
    };

    private static JobReport CalledOff(string name, Job job) => name is "key"
        ? new(job.Id, JobOutcome.Cancelled, "apache2 needs a passphrase.") { Code = JobCode.RebootNeedsPerson }
        : new(job.Id, JobOutcome.Cancelled, "import may be a job.") { Code = JobCode.RebootPostponed };
}
