using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Our locks and restarts beside the owner's nightly backup job for all guests.</summary>
public sealed class OwnersBackupsTests : IDisposable
{
    private const int Day = 24 * 60;

    private readonly StorageHost host = new();

    public OwnersBackupsTests()
    {
        host.Container("rootfs: zfs:subvol-100-disk-0,size=8G\nmemory: 512\n");
        host.Files.Write("proc/meminfo", "MemAvailable: 8000000 kB\n");
        host.Free("zfs", 500, 1000);
        host.Free("local", 500, 1000);
        host.Jobs("{'id':'nightly','all':1,'schedule':'night'}");
        host.Due("night", Day);
    }

    [Fact]
    public async Task No_copy_is_begun_shortly_before_the_job()
    {
        host.Due("night", 5);

        var refusal = await Assert.ThrowsAsync<StepException>(Copy);

        Assert.Matches(@"^the backup job nightly is due at \d\d:\d\d UTC\. The copying would make the container's backup", refusal.Message);
        Assert.Empty(host.Calls);
    }

    [Fact]
    public async Task No_copy_is_begun_until_a_job_that_runs_has_come_to_the_container()
    {
        StartJob();

        Assert.StartsWith("a backup job runs", (await Assert.ThrowsAsync<StepException>(Copy)).Message);
        Assert.Empty(host.Calls);

        host.Files.Write("var/log/vzdump/lxc-100.log", "INFO: Finished Backup of VM 100\n");
        Assert.Null(await new OwnersBackups(host.Guest).Obstacle(TimeSpan.Zero));
    }

    [Fact]
    public async Task A_clone_that_takes_until_the_job_is_ended_before_it()
    {
        host.Due("night", 20);
        host.Files.Write("on-clone", "exec sleep 600\n");
        host.Clock.OnWait = SkipOnce(() => host.Calls.Any(call => call.StartsWith("clone", StringComparison.Ordinal)), minutes: 18);

        var failure = await Assert.ThrowsAsync<StepException>(Copy);

        Assert.Contains("and was ended: the backup job nightly is due", failure.Message);
    }

    [Fact]
    public async Task A_backup_of_ours_is_ended_before_a_job_gives_up_waiting_for_it()
    {
        host.Jobs("{'id':'others','vmid':'200','schedule':'night','lockwait':30}");
        host.Due("night", 10);
        host.Files.Command("vzdump", "echo vzdump >>$root/calls; exec sleep 600");
        host.Clock.OnWait = SkipOnce(() => host.Calls.Contains("vzdump"), minutes: 38);

        var made = await host.Save(new Protection { Method = ProtectionMethod.Backup, Storage = "local" });

        Assert.Contains("and was ended: the backup job others is due", made.Unprotected);
    }

    [Theory]
    [InlineData(0.5, true)]
    [InlineData(Day, false)]
    public async Task A_snapshot_lets_a_job_begin_that_is_due_in_the_same_minute(double minutes, bool waits)
    {
        host.Due("night", minutes);
        var waitedFor = new List<string>();
        var progress = new JobProgress(() => { }, _ => { }, _ => { }, default) with { WaitsFor = Note };

        Assert.NotNull((await host.Saving().Save(progress)).Snapshot);
        Assert.Equal(waits, waitedFor.Contains("the backup job nightly"));

        void Note(string what)
        {
            waitedFor.Add(what);
            if (what is "the backup job nightly")
            {
                Assert.Empty(host.Calls);
                host.Clock.Skip(TimeSpan.FromMinutes(2));
            }
        }
    }

    [Fact]
    public async Task Jobs_whose_times_are_not_known_stop_a_new_backup_but_no_snapshot()
    {
        host.Files.Write("runs-night", "timeout");

        Assert.NotNull((await host.Save(new Protection { Method = ProtectionMethod.Snapshot })).Snapshot);
        var made = await host.Save(new Protection { Method = ProtectionMethod.Backup, Storage = "local" }, 2);
        Assert.StartsWith("no backup is made now: the backup jobs are not known", made.Unprotected);
    }

    [Theory]
    [InlineData("ERROR: Backup of VM 100 failed - CT is locked (disk)", -1, true)]
    [InlineData("ERROR: Backup of VM 100 failed - CT is locked (disk)", 1, false)]
    [InlineData("ERROR: Backup of VM 100 failed - CT is locked (migrate)", -1, false)]
    [InlineData("INFO: Finished Backup of VM 100", -1, false)]
    public void A_backup_that_has_failed_at_our_lock_is_named(string log, int beganHours, bool isNamed)
    {
        host.Files.Write("var/log/vzdump/lxc-100.log", log);

        Assert.Equal(isNamed, new OwnersBackups(host.Guest).FailedAt(DateTimeOffset.UtcNow.AddHours(beganHours), "disk") is not null);
    }

    [Theory]
    [InlineData("'all':1", 10, Day, true)]
    [InlineData("'all':1", 20, Day, false)]
    [InlineData("'all':1", 10, 70, false)] // each hour
    [InlineData("'vmid':'200'", 10, Day, false)]
    public async Task The_host_reports_a_job_of_its_guests_that_a_restart_could_miss(string choice, int next, int following, bool isDue)
    {
        host.Jobs($"{{'id':'nightly','schedule':'night',{choice}}}");
        host.Due("night", next, following);

        var due = (await host.Inventory()).Host!.DueBackup;

        Assert.Equal(isDue ? "the backup job nightly is due" : null, due?.Split(" at ")[0]);
    }

    // Times are minutes from now. The job has the guest locked from its start until it is done.
    [Theory]
    [InlineData(5, 20, 240, 20)]
    [InlineData(0.2, 3, 240, 3)]
    [InlineData(20, 30, 240, 0)]
    [InlineData(5, 600, 240, 65)]
    [InlineData(5, 600, 60, 30)]
    [InlineData(10, 12, 15, 0)]
    public async Task An_update_lets_a_job_go_first_without_missing_its_window(double due, int done, int windowEnds, int waited)
    {
        var minute = 0;
        host.Due("night", due);
        host.Clock.Hurried = true;
        host.Clock.OnWait = () =>
        {
            minute++;
            host.Clock.Skip(TimeSpan.FromSeconds(59));
            host.Container(minute >= due && minute < done ? "lock: backup\n" : "memory: 512\n");
        };

        await host.Saving().WaitForBackupJob(host.Clock.GetUtcNow().AddMinutes(windowEnds), new(() => { }, _ => { }, _ => { }, default));

        Assert.Equal(waited, minute);
    }

    [Fact]
    public async Task A_job_that_has_queued_behind_our_backup_saves_the_guest_before_the_update()
    {
        StartJob();
        host.Files.Command("vzdump", "mkdir -p $root/var/log/vzdump; : >$root/var/log/vzdump/lxc-100.log");
        var saving = host.Saving(ProtectionMethod.Backup);
        var progress = new JobProgress(() => { }, _ => { }, _ => { }, default);
        await saving.Save(progress);
        var waits = 0;
        host.Clock.Hurried = true;
        host.Clock.OnWait = () =>
        {
            waits++;
            File.SetLastWriteTimeUtc(host.Files.Host.At("/var/log/vzdump/lxc-100.log"), DateTime.UtcNow.AddMinutes(1));
        };

        await saving.WaitForQueuedBackupJob(startBy: null, progress);

        Assert.Equal(1, waits);
    }

    [Theory]
    [InlineData(-30, false)]
    [InlineData(-15, true)]
    [InlineData(-5, false)]
    public async Task A_backup_between_a_bad_update_and_its_rollback_has_an_alert_until_it_is_gone(int minute, bool alerts)
    {
        var now = host.Clock.GetUtcNow();
        host.Files.Write("var/log/vzdump/lxc-100.log", "INFO: Finished Backup of VM 100\n");
        host.Files.Write("content-local", $$"""[{"volid":"local:backup/1","ctime":{{now.AddMinutes(minute).ToUnixTimeSeconds()}}}]""");

        await new OwnersBackups(host.Guest).ReportBackupOfBadUpdate(now.AddMinutes(-20), now.AddMinutes(-10));
        await host.Sweep();
        Assert.Equal(alerts ? "local:backup/1" : null, host.Node.Notes.Alerts()?.Single().About);

        host.Files.Write("content-local", "[]");
        await host.Sweep();
        Assert.Null(host.Node.Notes.Alerts());
    }

    public void Dispose() => host.Dispose();

    private void StartJob()
    {
        Assert.True(ProcessStat.TryParse(File.ReadAllText("/proc/self/stat"), out var process));
        var began = DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeSeconds();
        host.Files.Write("var/log/pve/tasks/active", $"UPID:pve1:{process.Pid:X8}:{process.StartTime:X8}:{began:X8}:vzdump::root@pam: 0\n");
    }

    private Action SkipOnce(Func<bool> hasBegun, int minutes)
    {
        var isSkipped = false;
        return () =>
        {
            if (!isSkipped && hasBegun())
            {
                isSkipped = true;
                host.Clock.Skip(TimeSpan.FromMinutes(minutes));
            }
        };
    }

    private Task<GuestCopy> Copy()
    {
        var job = RunningAgent.Job(new("apt-update.sh", new string('a', 64))) with { WaitSeconds = 0 };
        var steps = new JobSteps(host.Files.Host, new JobJournal(host.Files.Host, host.Clock).Add(job), host.Clock, default);
        return new CopyMaking(host.Guest, job, steps, host.Room, new(() => { }, _ => { }, _ => { }, default)).Run();
    }
}
