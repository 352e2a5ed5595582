using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>A rollback beside a backup job, and one that is cut on LVM-thin. <see cref="RealThinPoolTests"/> has the real pool.</summary>
public sealed class GuestRollbackTests : IDisposable
{
    private const string Lock = "lock: backup\n";
    private static readonly TimeSpan Backup = TimeSpan.FromSeconds(12);

    private readonly RollbackHost host = new();

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData(null, 1)]
    [InlineData("before-set", 1)]
    [InlineData("before-rollback", 2)]
    public async Task A_backup_job_is_waited_for_whenever_it_locks_the_guest(string? point, int commands)
    {
        if (point is null)
        {
            host.Conf = Lock + host.Conf;
        }
        else
        {
            host.Once(point, RollbackHost.BackupBegins);
        }

        host.RemoveAfter(Lock, Backup);
        var outcome = await host.RollBack();
        Assert.Equal((true, null, commands), (outcome.RolledBack, outcome.NoRollback, host.Rollbacks));
        Assert.Empty(outcome.StillFailing!);
    }

    [Theory]
    [InlineData("can't lock file '/run/lock/lxc/pve-config-100.lock' - got timeout", false, true)]
    [InlineData("can't rollback, 'x' is not most recent snapshot on 'zfs:subvol-100-disk-0'", true, true)]
    [InlineData("can't rollback, 'x' is not most recent snapshot on 'zfs:subvol-100-disk-0'", false, false)]
    public async Task A_refused_command_is_repeated_only_when_a_lock_was_the_cause(string said, bool isLocked, bool isRepeated)
    {
        host.Once("before-rollback", $"{(isLocked ? RollbackHost.BackupBegins : ":")}; fail \"{said}\"");
        host.RemoveAfter(Lock, Backup);
        var outcome = await host.RollBack();
        Assert.Equal((isRepeated, isRepeated ? null : $"“{said}”"), (outcome.RolledBack, outcome.NoRollback));
        Assert.DoesNotContain("tags:", host.Conf);
    }

    [Fact]
    public async Task A_backup_job_that_has_unlocked_the_guest_and_still_has_its_snapshot_is_waited_for()
    {
        var process = File.ReadAllText("/proc/self/stat");
        var started = long.Parse(process[(process.LastIndexOf(')') + 2)..].Split(' ')[19], null);
        host.Files.Write("var/log/pve/tasks/active", $"UPID:pve1:{Environment.ProcessId:X8}:{started:X8}:69000000:vzdump::root@pam: 0\n");
        host.Conf = "parent: vzdump\n" + host.Conf;
        host.Once("before-rollback", "! grep -q vzdump $conf || touch $root/too-early");
        host.RemoveAfter("parent: vzdump\n", Backup);
        Assert.True((await host.RollBack()).RolledBack);
        Assert.False(File.Exists(host.Files.Host.At("/too-early")));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData("before-rollback", 1)]
    public async Task A_lock_that_outlasts_the_time_for_a_rollback_leaves_the_guest_as_it_is(string? point, int commands)
    {
        if (point is null)
        {
            host.Conf = Lock + host.Conf;
        }
        else
        {
            host.Once(point, RollbackHost.BackupBegins);
        }

        host.RemoveAfter(Lock, TimeSpan.FromMinutes(2));
        var outcome = await host.RollBack(allowed: TimeSpan.FromMinutes(1));
        Assert.Equal("the guest was still locked (backup) when the time for a rollback was over", outcome.NoRollback);
        Assert.Equal((false, commands), (outcome.RolledBack, host.Rollbacks));
    }

    // As the host of a VM with its own agent gets it.
    [Theory]
    [InlineData("vzrollback:100", 5, "OK", JobCode.GuestChanged)]
    [InlineData("vzrollback:100", 5, "OK", JobCode.GuestChanged, "index")]
    [InlineData("vzrollback:100", 5, "WARNINGS: 1", JobCode.GuestChanged)]
    [InlineData("vzrollback:100", 5, "CT is locked (backup)", null)]
    [InlineData("vzrollback:100", -5, "OK", null)]
    [InlineData("vzrollback:101", 5, "OK", null)]
    [InlineData("vzsnapshot:100", 5, "OK", null)]
    public async Task A_job_is_refused_if_Proxmox_has_rolled_the_guest_back_since_its_confirmation(
        string task, int secondsLater, string status, string? code, string list = "active")
    {
        var confirmed = host.Clock.GetUtcNow();
        var began = confirmed.ToUnixTimeSeconds() + secondsLater;
        var saved = list is "active" ? " 1" : "";
        host.Files.Write($"var/log/pve/tasks/{list}", $"UPID:pve1:2:2:{began:X8}:{task}:root@pam:{saved} {began + 1:X8} {status}\n");
        var job = host.NewJob(TimeSpan.FromMinutes(15)) with { ConfirmedUntil = confirmed };
        var entry = new JobJournal(host.Files.Host, host.Clock).Add(job);
        using var handler = new ProtectionHandler(host.Files.Host, host.Node, null!, null!, host.Clock);

        await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), default);

        Assert.Equal((code, code is null ? 1 : 0), (entry.End!.Code, host.Rollbacks));
    }

    [Theory]
    [InlineData(20, JobOutcome.Succeeded, null)]
    [InlineData(10, JobOutcome.Failed, JobCode.Locked)]
    public async Task A_job_to_roll_back_waits_for_a_lock_as_long_as_it_may_begin(int minutes, JobOutcome outcome, string? code)
    {
        host.Conf = Lock + host.Conf;
        host.RemoveAfter(Lock, TimeSpan.FromMinutes(16));
        var job = host.NewJob(TimeSpan.FromMinutes(minutes));
        host.Clock.OnWait += () =>
        {
            host.Clock.Hurried = host.Conf.Contains(Lock, StringComparison.Ordinal);
            if (host.Clock.Hurried)
            {
                host.Clock.Skip((job.StartBy!.Value - host.Clock.GetUtcNow()) / 8);
            }
        };
        var entry = new JobJournal(host.Files.Host, host.Clock).Add(job);
        using var handler = new ProtectionHandler(host.Files.Host, host.Node, null!, null!, host.Clock);
        await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), default);
        Assert.Equal((outcome, code), (entry.End!.Outcome, entry.End.Code));
    }

    [Theory]
    [InlineData(":")]
    [InlineData("sed -i '/^lock:/d' $conf")] // somebody unlocks it before the agent is back
    public async Task After_a_power_cut_between_the_two_steps_the_volume_is_made_again_and_the_rollback_is_finished(string meanwhile)
    {
        host.Once("between", $"{meanwhile}; {RollbackHost.PowerCut}");
        var outcome = await host.RollBack();
        Assert.Equal((true, null), (outcome.RolledBack, outcome.NoRollback));
        Assert.Contains($":{host.Volume}:", host.Files.Read("volumes"));
        Assert.DoesNotMatch("lock:|tags:", host.Conf);
    }

    [Fact]
    public async Task The_cure_of_a_rollback_that_failed_between_the_two_steps_makes_the_missing_volume()
    {
        host.Once("between", "fail killed");
        var cure = RollbackHost.CureIn((await host.RollBack()).NoRollback);
        var snapshot = RollbackHost.Snapshot;
        Assert.Equal(
            $"lvcreate -kn -n vm-100-disk-0 -s pve/snap_vm-100-disk-0_{snapshot} && pct unlock 100 && pct rollback 100 {snapshot}", cure);
        Assert.Contains("tags: nanny-rolling-back", host.Conf);
        await host.Shell(cure);
        Assert.DoesNotMatch("lock:|tags:", host.Conf);
    }

    [Fact]
    public async Task A_later_rollback_makes_the_missing_volume_too_and_keeps_the_tag_while_it_cannot()
    {
        host.Once("between", "fail killed");
        await host.RollBack();
        await host.Shell("pct unlock 100");
        var roomy = host.Files.Read("pool");
        host.Files.Write("pool", "  pve:data::100.00:11.23:4194304\n");
        Assert.Contains("First make room in thin pool pve/data. Run on pve1: `lvcreate", (await host.RollBack()).NoRollback);
        Assert.Contains("tags: nanny-rolling-back", host.Conf);

        host.Files.Write("pool", roomy);
        Assert.True((await host.RollBack()).RolledBack);
    }

    [Fact]
    public async Task When_LVM_does_not_answer_after_a_power_cut_the_guest_stays_locked_and_the_cure_names_the_missing_volume()
    {
        host.Once("between", $"rm $root/volumes; {RollbackHost.PowerCut}");
        Assert.Contains("without VOLUME, first run lvcreate -kn", (await host.RollBack()).NoRollback);
        Assert.Contains("lock: rollback", host.Conf);
    }

    [Theory]
    [InlineData("100.00:11.23:4194304", true)]
    [InlineData("40.00:80.00:4194304", true)]
    [InlineData("98.00:80.00:1073741824", false)]
    [InlineData("::1073741824", false)] // not active
    public async Task No_rollback_begins_in_a_full_pool(string figures, bool isFull)
    {
        host.Files.Write("pool", $"  pve:data::{figures}\n  pve:other::100.00:10.00:4194304\n");
        var outcome = await host.RollBack();
        Assert.Equal((!isFull, isFull ? 0 : 1), (outcome.RolledBack, host.Rollbacks));
        Assert.Equal(isFull, outcome.NoRollback?.StartsWith("thin pool pve/data is full", StringComparison.Ordinal) is true);
    }
}
