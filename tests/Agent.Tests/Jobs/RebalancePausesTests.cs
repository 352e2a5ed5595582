using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>HA's load balancer leaves a guest alone during its update, and the owner's setting is back afterwards.</summary>
public sealed class RebalancePausesTests : IDisposable
{
    private const string Resources = "etc/pve/ha/resources.cfg";
    private const string Datacenter = "etc/pve/datacenter.cfg";
    private const string Managed = "ct: 100\n\tstate started\n";
    private const string Paused = Managed + "\tauto-rebalance 0\n";

    private static readonly PatchGuest Update = RunningAgent.Job(new("apt-update.sh", new string('a', 64))) with
    {
        Mode = PatchMode.Apply,
        Protection = new(new(), "admin"),
    };

    private readonly StorageHost host = new();

    public RebalancePausesTests()
    {
        host.Container("memory: 512\n");
        host.Files.Write(Datacenter, "keyboard: de\ncrs: ha=dynamic,ha-auto-rebalance=1,ha-auto-rebalance-threshold=30\n");
        host.Files.Write(Resources, Managed);

        // It refuses a change that the agent has not noted first.
        host.Files.Command("ha-manager", $"""
            [ ! -e $root/ha-fails ] && [ -e {host.Files.Host.State}/rebalance-paused-100 ] || exit 255
            echo "$*" >>$root/calls
            sed -i /auto-rebalance/d $root/{Resources}
            [ $3 = --delete ] || printf '\tauto-rebalance %s\n' $4 >>$root/{Resources}
            """);
    }

    private RebalancePauses Pauses => new(host.Node, NullLogger.Instance);

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData(Managed, JobOutcome.Succeeded, "set ct:100 --delete auto-rebalance")]
    [InlineData(Managed, JobOutcome.Cancelled, "set ct:100 --delete auto-rebalance")]
    [InlineData(Managed + "\tauto-rebalance 1\n", JobOutcome.Failed, "set ct:100 --auto-rebalance 1")]
    public async Task The_setting_is_off_during_the_update_and_back_before_its_end_is_reported(string own, JobOutcome end, string last)
    {
        host.Files.Write(Resources, own);
        var handler = new RecordingHandler(host, end);
        var jobs = new JobRuntime(Journal(), null!, host.Clock, NullLogger.Instance) { Protections = handler, AroundJob = Pauses.Around };

        jobs.Receive(Update);
        Assert.Equal(JobOutcome.Accepted, (await jobs.Due.ReadAsync()).Outcome);
        Assert.Equal(end, (await jobs.Due.ReadAsync()).Outcome);

        Assert.Equal((Paused, own), (handler.SeenResources, host.Files.Read(Resources)));
        Assert.Equal(["set ct:100 --auto-rebalance 0", last], host.Calls);
        Assert.Empty(RebalancePause.ListAll(host.Node));
    }

    [Theory]
    [InlineData("crs: ha=dynamic,ha-auto-rebalance=0\n", Managed, PatchMode.Apply)]
    [InlineData("crs: ha=static\n", Managed, PatchMode.Apply)]
    [InlineData(null, Paused, PatchMode.Apply)] // the owner's choice
    [InlineData(null, "ct: 101\n\tstate started\n", PatchMode.Apply)]
    [InlineData(null, Managed, PatchMode.DryRun)]
    public async Task Nothing_is_changed_where_no_update_could_be_interrupted(string? datacenter, string resources, PatchMode mode)
    {
        host.Files.Write(Datacenter, datacenter ?? host.Files.Read(Datacenter));
        host.Files.Write(Resources, resources);

        await Pauses.Around(Update with { Mode = mode }, () => Task.CompletedTask);

        Assert.Empty(host.Calls);
        Assert.Empty(RebalancePause.ListAll(host.Node));
    }

    [Fact]
    public async Task A_restarted_agent_does_not_take_its_own_pause_for_the_owners_choice()
    {
        await StopAgentDuringUpdate();
        Assert.Equal(Paused, host.Files.Read(Resources));

        await Pauses.Around(Update, () => Task.CompletedTask);

        Assert.Equal(Managed, host.Files.Read(Resources));
    }

    [Fact]
    public async Task The_sweep_ends_a_pause_that_is_left_once_no_job_is_at_the_guest_and_the_cluster_answers()
    {
        await StopAgentDuringUpdate();
        var jobs = new JobRuntime(Journal(), null!, host.Clock, NullLogger.Instance);
        var otherWork = new TaskCompletionSource();
        var busy = jobs.WhenIdle(host.Guest.Vmid, () => otherWork.Task);
        await Pauses.Sweep(jobs);
        otherWork.SetResult();
        await busy;

        // The mount point of a stopped pmxcfs is empty, which must not pass for a cluster without this resource.
        Directory.Move(host.Files.Host.At("/etc/pve"), host.Files.Host.At("/etc/pve-away"));
        await Pauses.Sweep(jobs);
        Directory.Move(host.Files.Host.At("/etc/pve-away"), host.Files.Host.At("/etc/pve"));
        host.Files.Write("ha-fails", string.Empty);
        await Pauses.Sweep(jobs);
        Assert.Equal(Paused, host.Files.Read(Resources));

        File.Delete(host.Files.Host.At("/ha-fails"));
        await Pauses.Sweep(jobs);

        Assert.Equal(Managed, host.Files.Read(Resources));
        Assert.Empty(RebalancePause.ListAll(host.Node));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Managed + "\tauto-rebalance 1\n")]
    public async Task What_a_person_changes_during_the_update_stays(string changed)
    {
        await Pauses.Around(Update, () =>
        {
            host.Files.Write(Resources, changed);
            return Task.CompletedTask;
        });

        Assert.Equal(changed, host.Files.Read(Resources));
        Assert.Empty(RebalancePause.ListAll(host.Node));
    }

    [Fact]
    public async Task The_setting_of_a_container_that_has_moved_away_is_restored_too()
    {
        await Pauses.Around(Update, () =>
        {
            File.Delete(host.Files.Host.At("/etc/pve/nodes/pve1/lxc/100.conf"));
            host.Files.Write("etc/pve/.vmlist", """{"version":2,"ids":{"100":{"node":"pve2","type":"lxc","version":2}}}""");
            return Task.CompletedTask;
        });

        Assert.Equal((2, Managed), (host.Calls.Length, host.Files.Read(Resources)));
    }

    [Fact]
    public async Task The_update_runs_if_HA_refuses_the_setting()
    {
        host.Files.Write("ha-fails", string.Empty);
        var hasRun = false;

        await Pauses.Around(Update, () => Task.FromResult(hasRun = true));

        Assert.True(hasRun);
        Assert.Empty(RebalancePause.ListAll(host.Node));
    }

    private JobJournal Journal() => new(host.Files.Host, host.Clock);

    private Task<OperationCanceledException> StopAgentDuringUpdate() =>
        Assert.ThrowsAsync<OperationCanceledException>(() => Pauses.Around(Update, () => throw new OperationCanceledException()));

    private sealed class RecordingHandler(StorageHost host, JobOutcome end) : IJobHandler<Job>
    {
        public string? SeenResources { get; private set; }

        public Task Run(Job job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
        {
            SeenResources = host.Files.Read(Resources);
            entry.Finish(end, null);
            return Task.CompletedTask;
        }
    }
}
