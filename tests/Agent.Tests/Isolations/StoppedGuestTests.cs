using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;

namespace NannyOrleans.Agent.Tests.Isolations;

/// <summary>What can happen to an isolated guest between its stop and its rollback.</summary>
public sealed class StoppedGuestTests : IDisposable
{
    private const string MarkRunning = "echo 0: 2 0 00010000 0001 01 1 @$root/var/lib/lxc/100/command >>$root/proc/net/unix";

    private readonly RollbackHost host = new();

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("vzstop:100", true)]
    [InlineData("vzstop:100 vzstart:100", false)]
    [InlineData("vzstop:100 vzstart:101", true)]
    [InlineData("vzstop:100 vzstart:100 vzshutdown:100", true)]
    public async Task A_stop_only_counts_as_its_owners_if_no_start_has_followed(string tasks, bool isOwners)
    {
        var since = host.Clock.GetUtcNow();
        var first = since.ToUnixTimeSeconds();
        var lines = tasks.Split(' ').Select((task, index) => $"UPID:pve1:2:2:{first + (5 * index):X8}:{task}:root@pam: 1\n");
        host.Files.Write("var/log/pve/tasks/active", string.Concat(lines.Reverse()));
        var silence = new HealthOutcome([new(CheckId.Machine, FailureType.Stopped)], Doubt: null);

        Assert.Equal(isOwners, await GuestInterference.Find(new(host.Node, new(100)), silence, since) is not null);
    }

    [Fact]
    public async Task A_shutdown_that_has_outlived_its_agent_is_waited_for()
    {
        var started = long.Parse(File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ')[19], CultureInfo.InvariantCulture);
        host.Files.Runs(100);
        host.Files.Write("var/log/pve/tasks/active", $"UPID:pve1:{Environment.ProcessId:X8}:{started:X8}:1:vzshutdown:100:root@pam: 0\n");
        host.Clock.OnWait = () =>
        {
            host.Files.Runs();
            host.Files.Write("var/log/pve/tasks/active", string.Empty);
        };

        Assert.True(await new PveGuest(host.Node, new(100)).IsStoppedSoon());
    }

    [Fact]
    public async Task A_restarted_agent_neither_inspects_nor_shuts_down_a_guest_whose_shutdown_has_begun()
    {
        var rollback = host.PrepareRollback(host.NewJob(allowed: TimeSpan.FromSeconds(20)));
        await rollback.ShutDown(attempt: 1, mayBegin: () => Task.FromResult(true));

        await rollback.ShutDown(attempt: 1, mayBegin: () => throw new InvalidOperationException());

        Assert.Equal("shutdown\n", host.Files.Read("pct.calls"));
    }

    [Fact]
    public async Task It_is_started_again_after_a_backup_that_has_outlasted_the_time_for_its_rollback()
    {
        var job = host.NewJob(allowed: TimeSpan.FromSeconds(20));
        var rollback = host.PrepareRollback(job);
        rollback.FindLastObstacle = async () =>
        {
            await rollback.ShutDown(attempt: 1, mayBegin: () => Task.FromResult(true));
            return null;
        };
        host.Once("before-rollback", RollbackHost.BackupBegins);
        host.Once("before-start", $"grep -q ^lock: $conf || {MarkRunning}");
        host.RemoveAfter("lock: backup\n", TimeSpan.FromMinutes(20));

        var outcome = await rollback.Run(RollbackHost.Snapshot, job.StartBy, probe: () => throw new InvalidOperationException());

        Assert.Contains("still locked (backup)", outcome.NoRollback);
        Assert.False(await new PveGuest(host.Node, new(100)).IsStopped());
        Assert.Empty(outcome.StillFailing!);
    }
}
