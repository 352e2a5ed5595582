using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Reboots;

/// <summary>The same guest meets the same trouble in each kind of boot, through the agent's real jobs.</summary>
public sealed class EveryBootTests
{
    private const string SlowBoot = "slow boot", EndlessBoot = "endless boot", ByHand = "started by hand";
    private const string Stopped = "stopped", Password = "password";
    private const string Rollback = "rollback", GuestReboot = "guest reboot", HostReboot = "host reboot";
    private const string Upgrade = "upgrade", Rehearsal = "rehearsal";

    private const string Lost = "nftables.service: it is not enabled";
    private const string Started = "healthy; the boot has started apache2.service";
    private const string Asks = "nginx.service: it waits for a password";
    private const string Unfinished = "nginx.service: the boot has not started it yet";

    private static readonly string Nginx = Unit("nginx", "active", "tried wanted");
    private static readonly string Booting =
        Unit("networking", "activating", "tried wanted", "oneshot") + Unit("nginx", "inactive", "queued wanted");

    [Theory]
    [InlineData(SlowBoot, Rollback, "healthy")]
    [InlineData(SlowBoot, GuestReboot, "healthy")]
    [InlineData(SlowBoot, HostReboot, "healthy")]
    [InlineData(SlowBoot, Upgrade, "healthy")]
    [InlineData(SlowBoot, Rehearsal, "healthy")]
    [InlineData(EndlessBoot, Rollback, Unfinished)]
    [InlineData(EndlessBoot, GuestReboot, Unfinished)]
    [InlineData(EndlessBoot, HostReboot, Unfinished)]
    [InlineData(EndlessBoot, Upgrade, Unfinished)]
    [InlineData(EndlessBoot, Rehearsal, "partly tried: unit nginx.service")]
    [InlineData(ByHand, Rollback, Lost)]
    [InlineData(ByHand, GuestReboot, Lost)]
    [InlineData(ByHand, HostReboot, Lost)]
    [InlineData(ByHand, Upgrade, Lost)]
    [InlineData(ByHand, Rehearsal, "partly tried: unit nftables.service")]
    [InlineData(Stopped, Rollback, Started)]
    [InlineData(Stopped, GuestReboot, Started)]
    [InlineData(Stopped, HostReboot, Started)]
    [InlineData(Stopped, Upgrade, Started)]
    [InlineData(Stopped, Rehearsal, "healthy")] // the copy has no network, so it can't do any harm there
    [InlineData(Password, Rollback, Asks)]
    [InlineData(Password, GuestReboot, Asks)]
    [InlineData(Password, HostReboot, Asks)]
    [InlineData(Password, Upgrade, Asks)]
    [InlineData(Password, Rehearsal, "partly tried: unit nginx.service")]
    public async Task Each_boot_is_judged_by_the_same_rule(string trouble, string boot, string expected)
    {
        await using var host = await UpgradeHost.Start();
        var (before, after) = trouble switch
        {
            SlowBoot => (Nginx, Nginx),
            EndlessBoot => (Nginx, Booting),
            ByHand => (Nginx + Unit("nftables", "active", "tried", "oneshot", "disabled"), Nginx),
            Stopped => (Nginx + Unit("apache2", "inactive", "tried wanted"), Nginx + Unit("apache2", "active", "tried wanted")),
            _ => (Nginx, Unit("nginx", "activating", "tried wanted") + "@password\tnginx.service\n"),
        };
        host.Files.Write("units-12", before);
        host.Files.Write("booted", after);
        host.Files.Write("booting", trouble is SlowBoot ? Booting : after);

        // The only try is used up by the first look after the boot, and a slow boot takes two.
        host.Files.Write("on-probes", """
            [ -e $root/has-booted ] || return 0
            now=booting; [ ! -s $root/has-booted ] || now=booted
            echo 1 >$root/has-booted; cp $root/$now $root/units-$(cat $root/release)
            """);

        var (failed, warning) = await (boot switch
        {
            Rollback => RollBack(host),
            Upgrade => UpgradeRelease(host),
            Rehearsal => Rehearse(host),
            _ => Reboot(host, ofHost: boot is HostReboot),
        });

        var seen = failed is [] ? $"healthy; {warning}" : CheckText.Summarize(failed);
        Assert.Contains(expected, warning?.StartsWith("partly", StringComparison.Ordinal) is true ? warning : seen);
        Assert.True(expected is not "healthy" || warning is null, warning);
    }

    private static string Unit(string name, string state, string flags, string type = "simple", string file = "enabled") =>
        $"@unit\t{name}.service\t{type}\t{state}\t\tsuccess\t{file}\t\t0\t0\ta\t1\t60\t{(type is "oneshot" ? "yes" : "no")}\t{flags}\n";

    // The upgrade breaks nginx. Whatever the boot after the rollback meets, that must not acquit the upgrade.
    private static async Task<(IReadOnlyList<ProbeResult>, string?)> RollBack(UpgradeHost host)
    {
        var others = host.Files.Read("units-12").Replace(Nginx, "", StringComparison.Ordinal);
        host.Files.Write("units-13", UpgradeHost.Unit("nginx", "failed", "new") + others);
        host.Files.Write("on-rollback", ": >$root/has-booted");
        var report = await host.Run(Hurry(host));
        Assert.True(report.Evidence is { RolledBack: true } evidence && evidence.BlamesUpdate(), report.Detail);
        return (report.Evidence.StillFailing!, report.Warning);
    }

    private static async Task<(IReadOnlyList<ProbeResult>, string?)> UpgradeRelease(UpgradeHost host)
    {
        host.Files.Write("on-start", ": >$root/has-booted");
        var report = await host.Run(Hurry(host));
        Assert.False(report.Evidence!.RolledBack || report.Evidence.BlamesUpdate(), report.Detail);
        return (report.Evidence.Failed!, report.Warning);
    }

    private static async Task<(IReadOnlyList<ProbeResult>, string?)> Reboot(UpgradeHost host, bool ofHost)
    {
        var order = Hurry(host).Protection!;
        Job job = new RebootGuest(host.Job.Id, 600, new(100)) { Protection = order };
        var reboot = new PlayedReboot(host);
        if (ofHost)
        {
            var before = await CreateChecker(host).CheckBefore();
            reboot.Boot();
            order = order with { Before = before, Look = new([], IsUnhealthy: false) { IsAfterRestart = true } };
            job = new LookAgain(job.Id, 600, new(100), job.Id) { Protection = order };
        }

        var entry = new JobJournal(host.Files.Host, host.Storage.Clock).Add(job);
        using var handler = new ProtectionHandler(host.Files.Host, host.Storage.Node, null!, null!, host.Storage.Clock)
        {
            GuestReboots = reboot,
        };
        await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), default);
        return (entry.End!.Evidence!.StillFailing!, entry.End.Warning);
    }

    private static async Task<(IReadOnlyList<ProbeResult>, string?)> Rehearse(UpgradeHost host)
    {
        Hurry(host);
        var original = await CreateChecker(host).CheckBefore();
        new PlayedReboot(host).Boot();
        var copy = await CopyTrial.CheckBootedCopy(CreateChecker(host), original);
        return ([], RehearsalVerdict.Warning(host.Job, original, copy.Before!));
    }

    // Time only passes at once while the guest boots, because a hurried wait for a script would reach its time limit.
    private static PatchGuest Hurry(UpgradeHost host)
    {
        var clock = host.Storage.Clock;
        clock.OnWait = () => clock.Hurried = host.Trace.EndsWith("probes", StringComparison.Ordinal)
            && File.Exists(host.Files.Host.At("/has-booted"));
        return host.Job;
    }

    private static HealthChecker CreateChecker(UpgradeHost host) =>
        new(host.Files.Host, host.Storage.Guest, host.Job.Protection!, host.Storage.Clock, default);

    private sealed class PlayedReboot(UpgradeHost host) : IJobHandler<RebootGuest>
    {
        public void Boot() => host.Files.Write("has-booted", string.Empty);

        public Task Run(RebootGuest job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
        {
            Boot();
            entry.Finish(JobOutcome.Succeeded, null);
            return Task.CompletedTask;
        }
    }
}
