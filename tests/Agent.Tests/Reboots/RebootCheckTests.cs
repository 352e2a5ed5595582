using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Reboots;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Reboots;

public sealed class RebootCheckTests
{
    [Theory]
    [InlineData("active", null)]
    [InlineData("failed", JobCode.UnhealthyAfterReboot)]
    public async Task A_machine_without_any_protection_is_probed_by_the_agent_that_comes_back(string state, string? code)
    {
        using var host = LabHost.Machine();
        host.WriteFacts();
        host.Write("state", "active");
        host.Command("sh", """
            [ "$3" = probes ] || exec /bin/sh "$@"
            printf 'guest\n@unit\tweb.service\tsimple\t%s\t\texit-code\tenabled\t\t0\t0\ta\t1\t60\tno\nend\n' "$(cat $root/state)"
            """);
        using var shutdown = new CancellationTokenSource();
        var order = new ProtectionOrder(new() { SettleSeconds = 0, Tries = 1 }, "admin");
        var job = new RebootHost(JobId.Parse(RunningAgent.AgentUlid), 600) { Protection = order };
        var entry = new JobJournal(host.Host, TimeProvider.System).Add(job);
        host.Command("systemctl", ": >$root/asked");

        var first = Run(shutdown.Token);
        await Eventually.Until(() => File.Exists($"{host.Directory}/asked"), "the reboot");
        await shutdown.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        host.Write("proc/sys/kernel/random/boot_id", "5f0cbd1e-9d07-4f6c-8b6d-222222222222\n");
        host.Write("state", state);
        await Run(default).Within("the health checks");

        Assert.Equal((code is null ? JobOutcome.Succeeded : JobOutcome.Failed, code), (entry.End!.Outcome, entry.End.Code));
        Assert.Contains(entry.End.Evidence!.Before!, probe => probe is { Name: "unit web.service", Problem: null });

        async Task Run(CancellationToken stopping)
        {
            using var handler = new ProtectionHandler(host.Host, null, null!, null!, TimeProvider.System)
            {
                HostReboots = new RebootHostHandler(host.Host, isProxmox: false, TimeProvider.System, NullLogger.Instance),
            };
            await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), stopping);
        }
    }

    [Theory]
    [InlineData(@"@program\tdump\tloose\t\t\n@service\tdb\tactive\t\t\nend", JobCode.RebootNeedsPerson, "Your settings say never")]
    [InlineData(@"@program\tdump\tloose\t\t\nend", JobCode.RebootPostponed, "The program dump runs there")]
    [InlineData("", JobCode.RebootPostponed, "It is not known what runs there: the output of its health checks is incomplete.")]
    [InlineData(@"@program\tnanny-api\tservice\tnanny-api\tfirst\nend", null, null)]
    public async Task A_checked_restart_is_called_off_unless_the_guest_names_no_obstacle(string answer, string? code, string? detail)
    {
        using var host = LabHost.Machine();
        var clock = TimeProvider.System;
        host.Command("sh", $"""
            [ "$3" = restart-check ] || exec /bin/sh "$@"
            printf '%s\n' "$2" | /bin/sh -n && printf 'guest\n{answer}\n'
            """);
        var check = new RestartCheck(["db", "mail"]) { AllowsServer = true };
        var job = new RebootGuest(JobId.Parse(RunningAgent.AgentUlid), 60, new(100)) { RestartCheck = check };
        var entry = new JobJournal(host.Host, clock).Add(job);
        var journal = new JobSteps(host.Host, entry, clock, default);
        await journal.Once("before", () => Task.FromResult(new Evidence { Before = [new("guest", "no answer")] }));
        var order = new ProtectionOrder(new(), "admin");
        var checker = new HealthChecker(host.Host, null, order, clock, default);
        var careful = new UnattendedReboot(null, checker.Observer, new(() => { }, _ => { }, _ => { }, default), clock, default);
        var restarts = 0;

        await new RebootCheck(host.Host, null, checker, order, entry).RunAround(journal, step => careful.Run(job, step, _ =>
        {
            restarts++;
            step.Finish(JobOutcome.Succeeded, null);
            return Task.CompletedTask;
        }));

        Assert.Equal((code, detail), (entry.End!.Code, entry.End.Detail?[..detail!.Length]));
        Assert.Equal(code is null ? (JobOutcome.Succeeded, 1) : (JobOutcome.Cancelled, 0), (entry.End.Outcome, restarts));
    }

    [Theory]
    [InlineData("cores: 1\n\n[pve:pending]\ncores: 2\n", "cores")]
    [InlineData("cores: 1\n\n[PENDING]\ndelete: net0,!net1\n", "net0 net1")]
    [InlineData("cores: 1\n\n[PENDING]\n\n[before]\ncores: 2\n", "")]
    public void Changes_that_a_restart_would_apply_are_seen(string file, string keys) =>
        Assert.Equal(keys, string.Join(' ', new GuestSnapshots(GuestType.Lxc, file).PendingKeys));

    [Fact]
    public async Task A_restart_that_could_not_be_probed_succeeds_with_a_warning()
    {
        using var host = LabHost.Machine();
        var clock = TimeProvider.System;
        var entry = new JobJournal(host.Host, clock).Add(new RebootHost(JobId.Parse(RunningAgent.AgentUlid), 60));
        var journal = new JobSteps(host.Host, entry, clock, default);
        await journal.Once("before", () => Task.FromResult(new Evidence { Before = [new("guest", "no answer")] }));

        await new RebootCheck(host.Host, null, checker: null!, new(new(), "admin"), entry).RunAround(journal, step =>
        {
            step.Finish(JobOutcome.Succeeded, null);
            return Task.CompletedTask;
        });

        Assert.Equal(JobOutcome.Succeeded, entry.End!.Outcome);
        Assert.EndsWith("did not answer before the reboot: no answer", entry.End.Warning);
    }
}
