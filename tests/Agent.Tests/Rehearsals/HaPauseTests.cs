using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Rehearsals;

/// <summary>The copying of a container that HA manages, on a host of files.</summary>
public sealed class HaPauseTests : IDisposable
{
    private const string Resources = "etc/pve/ha/resources.cfg";
    private const string OnZfs = "rootfs: zfs:subvol-100-disk-0,size=8G\nmemory: 512\n";

    private static readonly PatchGuest Job = RunningAgent.Job(new("apt-update.sh", new string('a', 64))) with { PauseHa = true };

    private readonly StorageHost host = new();

    public HaPauseTests()
    {
        host.Container(OnZfs);
        host.Files.Runs(100);
        host.Files.Command("lxc-info", "exit 1");
        Directory.CreateDirectory(host.Files.Host.At("/var/lib/lxc"));
        host.Files.Write("proc/meminfo", "MemAvailable: 8000000 kB\n");
        host.Free("thin", 500, 1000);
        host.Free("zfs", 500, 1000);
        SetState("started");
        host.Files.Write("on-clone", """
            printf '#%s\nrootfs: zfs:subvol-%s-disk-0\n' "$9" $3 >$root/etc/pve/nodes/pve1/lxc/$3.conf

            """);
        host.Files.Command("pvesh", """
            case $2 in
              */status) cat $root/status-zfs ;;
              */lvmthin) echo '[{"lv":"data","vg":"pve","metadata_size":100,"metadata_used":1}]' ;;
              *) echo [] ;;
            esac
            """);
        host.Files.Command("ha-manager", $"""
            [ ! -e $root/ha-fails ] || exit 255
            ls {host.Files.Host.State}/ha-paused-100-* >/dev/null || exit 1
            echo "$4" >>$root/calls
            printf 'ct: 100\n\tstate %s\n' "$4" >$root/{Resources}
            """);
    }

    private IEnumerable<string> Verbs => host.Calls.Select(call => call.Split(' ')[0]);

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("zfs", "started", "snapshot ignored clone started set")]
    [InlineData("zfs", "ignored", "snapshot clone set")] // the owner's
    [InlineData("thin", "started", "snapshot clone set")]
    public async Task HA_is_paused_for_a_full_clone_and_no_longer(string storage, string state, string verbs)
    {
        host.Container(OnZfs.Replace("zfs", storage, StringComparison.Ordinal));
        SetState(state);

        await Making(Job).Run();

        Assert.Equal(verbs, string.Join(' ', Verbs));
        Assert.Contains($"state {state}", host.Files.Read(Resources));
        Assert.Empty(HaPause.All(host.Node));
    }

    [Fact]
    public async Task Without_the_choice_nothing_is_done_and_the_refusal_names_it()
    {
        var refusal = await Assert.ThrowsAsync<NoCopyException>(Making(Job with { PauseHa = false }).Run);

        Assert.Contains("--pause-ha", refusal.Obstacle.Cure);
        Assert.Empty(host.Calls);
    }

    [Theory]
    [InlineData(true, "stopped")]
    [InlineData(false, "started")]
    public async Task No_clone_begins_after_a_person_has_changed_the_state(bool mayPause, string state)
    {
        SetState("ignored");
        host.Files.Write("on-snapshot", $"sed -i s/ignored/{state}/ $root/{Resources}\n");

        await Assert.ThrowsAsync<StepException>(Making(Job with { PauseHa = mayPause }).Run);

        Assert.Equal(["snapshot"], Verbs);
    }

    [Fact]
    public async Task A_migration_that_HA_has_begun_is_not_interrupted()
    {
        host.Clock.Hurried = true;
        host.Files.Write("etc/pve/ha/manager_status", """{"service_status":{"ct:100":{"state":"migrate","node":"pve1"}}}""");

        var failure = await Assert.ThrowsAsync<StepException>(new HaPause(host.Guest, Job.Id).Prepare);

        Assert.Contains("state migrate", failure.Message);
        Assert.Empty(HaPause.All(host.Node));
    }

    [Fact]
    public async Task A_state_that_a_person_sets_during_the_clone_stays()
    {
        host.Files.Write("on-clone", host.Files.Read("on-clone") + $"sed -i s/ignored/stopped/ $root/{Resources}\n");

        await Making(Job).Run();

        Assert.Equal(["snapshot", "ignored", "clone", "set"], Verbs);
        Assert.Empty(HaPause.All(host.Node));
    }

    [Theory]
    [InlineData("vzshutdown:100", "stopped")]
    [InlineData("stopall: vzshutdown:100", "started")] // the host shuts down
    [InlineData("vzshutdown:101", "started")] // it has died
    public async Task A_container_that_a_person_has_shut_down_stays_stopped(string tasks, string state)
    {
        await Pause();
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var lines = tasks.Split(' ').Select(task => $"UPID:pve1:00000001:00000001:{now:X8}:{task}:root@pam: 1 {now:X8} OK\n");
        host.Files.Write("var/log/pve/tasks/active", string.Concat(lines));
        host.Files.Runs();

        Assert.True(await Sweep());
        Assert.Equal([state], host.Calls);
    }

    [Fact]
    public async Task The_sweep_ends_a_pause_without_a_journal_once_HA_could_start_the_container()
    {
        await Pause();
        host.Container($"lock: disk\n{OnZfs}");
        Assert.False(await Sweep());

        host.Container(OnZfs);
        host.Files.Write("ha-fails", string.Empty);
        Assert.False(await Sweep());
        Assert.Empty(host.Calls);
        var failure = await Assert.ThrowsAsync<StepException>(new HaPause(host.Guest, Job.Id).End);
        Assert.EndsWith("ha-manager set ct:100 --state started", failure.Message);

        File.Delete(host.Files.Host.At("/ha-fails"));
        Assert.True(await Sweep());
        SetState("ignored"); // the owner's
        Assert.True(await Sweep());
        Assert.Equal(["started"], host.Calls);
    }

    [Fact]
    public async Task The_sweep_leaves_the_pause_of_a_job_that_has_not_ended()
    {
        await Pause();
        new JobJournal(host.Files.Host, host.Clock).Add(Job);

        Assert.True(await Sweep());
        Assert.Empty(host.Calls);
    }

    [Fact]
    public async Task The_state_of_a_container_that_a_person_has_taken_away_is_theirs()
    {
        await Pause();
        File.Delete(host.Files.Host.At("/etc/pve/nodes/pve1/lxc/100.conf"));
        host.Files.Write("etc/pve/.vmlist", """{"version":2,"ids":{"100":{"node":"pve2","type":"lxc","version":2}}}""");

        await new HaPause(host.Guest, Job.Id).End();

        Assert.Empty(host.Calls);
        Assert.Empty(HaPause.All(host.Node));
    }

    private void SetState(string state) => host.Files.Write(Resources, $"ct: 100\n\tstate {state}\n");

    private async Task Pause()
    {
        await new HaPause(host.Guest, Job.Id).Prepare();
        SetState("ignored");
    }

    private CopyMaking Making(PatchGuest job)
    {
        var steps = new JobSteps(host.Files.Host, new JobJournal(host.Files.Host, host.Clock).Add(job), host.Clock, default);
        return new(host.Guest, job, steps, host.Room, new(() => { }, _ => { }, _ => { }, default));
    }

    private Task<bool> Sweep()
    {
        var journal = new JobJournal(host.Files.Host, host.Clock);
        return new CopySweep(host.Node, journal, new(journal, null!, host.Clock, NullLogger.Instance), NullLogger.Instance).Sweep();
    }
}
