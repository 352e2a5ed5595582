using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>No restart of a Backup Server with running tasks, or of a QDevice's machine while its cluster needs that vote.</summary>
public sealed class DutyTests : IAsyncLifetime
{
    private const string Address = "192.0.2.9";
    private const string Mac = "bc:24:11:00:00:09";
    private static readonly string[] Backup = ["backup of store:vm/100 by sync@pbs"];

    private readonly TaskCompletionSource<bool> release = new();
    private InProcessFleet fleet = null!;
    private string[]? tasks = Backup;
    private bool isSecondHostDown;

    private IEnumerable<Work> Restarts => fleet.Done.Where(work => work.Job is RebootHost or RebootGuest);

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_busy_Backup_Server_is_restarted_neither_itself_nor_as_a_guest_nor_with_its_host_unless_somebody_insists()
    {
        await fleet.AddCluster(1, Guest("box") with { Networks = [new("net0", Mac, null, null)] }, Guest("web"));
        await AddBackupServer();
        foreach (var name in (string[])["pbs1", "box", "pve1"])
        {
            await AssertRefused(name, DutyGates.BackupServer, Backup[0]);
        }

        await fleet.End((await Restart("web")).Started.Value!.Id);
        await fleet.End((await Restart("pbs1", force: true)).Started.Value!.Id);
        Assert.Single(Restarts, work => work.Job is RebootHost { Forced: true });

        tasks = null;
        await fleet.ConnectHosts();
        await AssertRefused("box", DutyGates.BackupServer, "could not say");

        tasks = [];
        await fleet.ConnectHosts();
        Assert.Equal(OperationStatus.Succeeded, (await fleet.End((await Restart("box")).Started.Value!.Id)).Status);
    }

    [Fact]
    [Long]
    public async Task A_schedule_waits_for_the_tasks_and_says_so()
    {
        await AddBackupServer();
        var schedule = await fleet.Add(fleet.Nightly() with
        {
            Action = ScheduleAction.Reboot,
            Patch = new(PatchMode.DryRun, [], "admin"),
            RestartReason = "a new kernel",
        });
        var run = await fleet.RunNow(schedule, RunStatus.Running);
        await fleet.Until(
            () => fleet.Grains.RunsOf(schedule).Find(run.Id),
            now => now!.Targets[0].Reason?.Message.Contains(Backup[0], StringComparison.Ordinal) is true,
            "the reason");
        Assert.Empty(Restarts);

        tasks = [];
        await fleet.ConnectHosts();
        Assert.Equal("1 rebooted", RunSummary.Of(await fleet.Run(schedule, run.Window.Start)).Text);
    }

    [Fact]
    public async Task A_QDevice_and_a_host_of_its_cluster_are_never_away_together()
    {
        var home = await fleet.AddCluster(1, Guest("arbiter") with { Addresses = [Address] });
        var homeHost = fleet.Agents[0].Id.Value;
        var (_, host) = await AddClusterWithQDevice();

        isSecondHostDown = true;
        await fleet.ConnectHosts();
        await AssertRefused("arbiter", DutyGates.QDevice, "pve2");
        await AssertRefused(homeHost, DutyGates.QDevice, "pve2");
        var hidden = await Restart("arbiter", sight: new(new HashSet<ClusterId> { home }));
        Assert.DoesNotContain("pve2", hidden.Started.Refusal!.Message, StringComparison.Ordinal);

        isSecondHostDown = false;
        await fleet.ConnectHosts();
        fleet.AtWork = _ => release.Task;
        var ofArbiter = await AssertStarted("arbiter");
        await AssertRefused(host, DutyGates.QDevice, "arbiter, is being rebooted");
        release.SetResult(true);
        await fleet.End(ofArbiter.Id);

        var ofHost = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => ofHost.Task;
        await AssertStarted(host);
        await AssertRefused("arbiter", DutyGates.QDevice, "pve1 is being rebooted");
        ofHost.SetResult(true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_restart_that_had_to_wait_meets_the_conditions_of_its_turn(bool isInGroup)
    {
        await fleet.AddCluster(1, Guest("arbiter", "vote") with { Addresses = [Address] }, Guest("other", "vote"));
        await AddClusterWithQDevice();
        if (isInGroup)
        {
            await fleet.Add(new Group("vote") { Tags = ["vote"], MaxUnavailable = 1 });
        }

        fleet.Publish("openssl");
        fleet.AtWork = _ => release.Task;
        await fleet.Install(isInGroup ? "other" : "arbiter");
        await fleet.Pass(TimeSpan.FromSeconds(2));
        var restart = await AssertStarted("arbiter");
        isSecondHostDown = true;
        await fleet.ConnectHosts();
        release.SetResult(true);

        var stored = await fleet.Until(
            fleet.Grains.GetGrain<IOperationGrain>(restart.Id.Value).Get,
            known => isInGroup ? known!.WaitingFor?.Contains("QDevice", StringComparison.Ordinal) is true : known!.Failure is not null,
            "the look in its turn");
        Assert.DoesNotContain("pve2", $"{stored!.WaitingFor} {stored.Failure?.Message}", StringComparison.Ordinal); // of the other cluster
        Assert.Empty(Restarts);
    }

    [Fact]
    public async Task A_campaign_waits_before_it_takes_down_the_host_that_is_the_QDevice_of_another_cluster()
    {
        var home = await fleet.AddCluster(1);
        fleet.Agents[0].Host.Says = report => report with { Host = report.Host! with { Addresses = [Address] } };
        isSecondHostDown = true;
        await AddClusterWithQDevice();

        var campaign = await StartCampaign(home);
        var waiting = await fleet.Until(campaign.Get, state => IsWaitingFor(state, "needs that vote"), "the campaign to wait");
        Assert.DoesNotContain("pve2", waiting.Current!.WaitsFor!.Reasons(), StringComparison.Ordinal); // of the other cluster
        Assert.Empty(Restarts);

        isSecondHostDown = false;
        await fleet.ConnectHosts();
        await fleet.Until(campaign.Get, state => state.IsOver, "the campaign's end");
        Assert.Single(Restarts);
    }

    [Fact]
    [Long]
    public async Task A_campaign_waits_for_the_restart_of_its_QDevice_and_then_keeps_it_up()
    {
        await fleet.AddAgentInside(Guest("arbiter"));
        var (cluster, _) = await AddClusterWithQDevice("arbiter.example.org");
        fleet.AtWork = work => work.Name.EndsWith("/arbiter", StringComparison.Ordinal) ? release.Task : Task.FromResult(true);
        var restart = await AssertStarted("arbiter");

        var campaign = await StartCampaign(cluster);
        await fleet.Until(campaign.Get, state => IsWaitingFor(state, "QDevice is being rebooted"), "the campaign to wait");
        Assert.Empty(Restarts);

        release.SetResult(true);
        await fleet.End(restart.Id);
        await AssertRefused("arbiter", DutyGates.QDevice, "needs that vote");
        await fleet.Until(campaign.Get, state => state.IsOver, "the campaign's end");
        Assert.Equal(3, Restarts.Count());
    }

    [Fact]
    public async Task What_cannot_be_read_or_has_lost_its_agent_holds_up_only_what_it_may_be_a_part_of()
    {
        await fleet.AddCluster(1, Guest("web"), Guest("vm") with { Type = GuestType.Qemu, Networks = [new("net0", Mac, null, null)] });
        var server = await AddBackupServer();
        await AssertRefused("vm", DutyGates.BackupServer, Backup[0]);
        await fleet.Grains.GetGrain<IClusterGrain>(server.Value).Revoke(NodeName.Parse("pbs1"));
        Assert.Empty(await Conditions("vm"));

        fleet.Failing.Method = "Links";
        await fleet.AddCluster(1, Guest("unread"));
        Assert.Empty(await Conditions("vm"));
        Assert.Equal(DutyGates.Fleet, Assert.Single(await Conditions("unread")).Name);

        await fleet.AddAgentInside(Guest("machine"));
        Assert.Empty(await Conditions("web"));
        Assert.Equal(DutyGates.Fleet, Assert.Single(await Conditions("vm")).Name);

        // Who insists on a container's restart does so to the agent, which alone sees a Backup Server in it.
        fleet.Failing.Method = null;
        await fleet.End((await Restart("web", force: true)).Started.Value!.Id);
        Assert.Single(Restarts, work => work.Job is RebootGuest { Forced: true });
    }

    [Fact]
    public async Task A_guest_with_the_name_of_a_QDevice_is_not_taken_for_it_once_a_machine_with_an_agent_has_that_name()
    {
        await fleet.AddCluster(1, Guest("arbiter.other.example.org"));
        await AddClusterWithQDevice("arbiter.example.org");
        Assert.Equal(DutyGates.QDevice, Assert.Single(await Conditions("arbiter.other.example.org")).Name);

        await fleet.AddAgentInside(Guest("arbiter"));
        Assert.Empty(await Conditions("arbiter.other.example.org"));
        Assert.Equal(DutyGates.QDevice, Assert.Single(await Conditions("arbiter")).Name);
    }

    private static bool IsWaitingFor(CampaignState campaign, string reason) =>
        campaign.Current is { Step: NodeStep.Ready, WaitsFor: { } gates } && gates.Reasons().Contains(reason, StringComparison.Ordinal);

    private async Task<IClusterPatchOrchestrator> StartCampaign(ClusterId cluster)
    {
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Always, Limits = new() { SettleSeconds = 0 } };
        var campaign = fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);
        Assert.Null((await campaign.Start(fleet.NewId(), order)).Refusal);
        return campaign;
    }

    private async Task<IReadOnlyList<GateResult>> Conditions(string name)
    {
        var entry = OperationTarget.Of(await fleet.Machine(name)).Value!.Reboot(fleet.NewId(), null, 900, 0, "admin", fleet.Now);
        return await fleet.Await(clock => fleet.Grains.LookBeforeReboot(entry.Operation, clock));
    }

    private async Task<ClusterId> AddBackupServer()
    {
        var machine = await fleet.AddAgentInside(Guest("pbs1"));
        fleet.Agents[^1].Host.Says = report => report with
        {
            Host = report.Host! with { BackupServerVersion = "4.1.0-1", RunningTasks = tasks, Macs = [Mac], RebootRequired = true },
        };
        await fleet.ConnectHosts();
        return machine;
    }

    private async Task<(ClusterId Cluster, string FirstHost)> AddClusterWithQDevice(string address = Address)
    {
        var cluster = await fleet.AddCluster(2);
        foreach (var agent in fleet.Agents.TakeLast(2))
        {
            agent.Host.Says = report => report with
            {
                Cluster = report.Cluster! with
                {
                    QDevice = new("net", address, "ffsplit", 1, Voting: true),
                    Members = [report.Cluster.Members[0], report.Cluster.Members[1] with { Online = !isSecondHostDown }],
                },
            };
        }

        await fleet.ConnectHosts();
        return (cluster, fleet.Agents[^2].Id.Value);
    }

    private async Task<OperationRecord> AssertStarted(string name)
    {
        var (started, _) = await Restart(name);
        Assert.False(started.IsRefused, started.Refusal?.Message);
        return started.Value;
    }

    private async Task AssertRefused(string name, string gate, string reason)
    {
        var (started, gates) = await Restart(name);
        Assert.Equal(RebootGates.NotReady, started.Refusal?.Code);
        Assert.Contains(reason, started.Refusal!.Message, StringComparison.Ordinal);
        Assert.Contains(gates, one => one.Name == gate && one.Verdict is GateVerdict.Wait);
    }

    // As the API asks for it. The clock goes on while reports are awaited.
    private async Task<(Outcome<OperationRecord> Started, IReadOnlyList<GateResult> Gates)> Restart(
        string name, bool force = false, ClusterScope? sight = null)
    {
        var target = await fleet.Grains.Inside(await fleet.Machine(name));
        var entry = OperationTarget.Of(target).Value!.Reboot(fleet.NewId(), null, 900, 0, "admin", fleet.Now);
        return await fleet.Await(clock => fleet.Grains.StartReboot(entry, target, force, clock, sight));
    }
}
