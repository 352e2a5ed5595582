using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>What was undone stays undone: for updates that wait meanwhile, and on a server that is restored from a backup.</summary>
public sealed class UndoneTests : IAsyncLifetime
{
    private const string Bad = "openssl";
    private const string Good = "postgresql";
    private const string InstalledBad = """
        {"mode":"apply","packages":[{"name":"openssl","from":"0","to":"1"}],"kept_back":[],"held":[],"removed":[],"failed":[]}
        """;

    private static readonly Dictionary<string, string> BadVersion = new() { [Bad] = "1" };
    private static readonly RollbackReport Nothing = new([], []);

    private readonly TaskCompletionSource release = new();
    private readonly TaskCompletionSource<Job> rolledBack = new();
    private readonly DataDirectory backup = new();
    private InProcessFleet fleet = null!;

    private IPackageExceptionsGrain Holds => fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        fleet.Publish(Bad);
        fleet.Publish(Good);
    }

    public async ValueTask DisposeAsync()
    {
        await fleet.DisposeAsync();
        backup.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task However_an_update_has_waited_it_leaves_out_what_was_rolled_back_meanwhile(bool byHand)
    {
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        await fleet.AddCluster(1, Guest("a"), Guest("member", "db"));
        var ofA = byHand ? await Rollback("a") : await Prepare("a");
        var ofMember = byHand ? await Rollback("member") : await Prepare("member");
        RollBackWhenReleased(fleet.Agents[0], ofA.Job.Id, ofMember.Job.Id);
        await fleet.Grains.Queue(ofA);
        await fleet.Grains.Queue(ofMember);

        var inOutbox = await fleet.Install("a");
        var inLine = await fleet.Install("member");
        var planned = await fleet.StartBatch(PatchMode.Apply, startAt: fleet.Now.AddSeconds(5));
        var moved = await Prepare("a") with { Asked = null }; // as it comes from another node, or from the release before
        await fleet.Grains.Queue(moved);
        var goesAtOnce = await Prepare("a");
        release.SetResult();
        await fleet.BatchEnd(planned);
        await fleet.Grains.Queue(goesAtOnce);

        foreach (var id in new[] { inOutbox, inLine, moved.Job.Id, goesAtOnce.Job.Id })
        {
            Assert.Equal([Bad], (await fleet.End(id)).Exclusions);
        }

        Assert.Equal(6, fleet.Done.Count);
        AssertOnlyGoodWasInstalled();
    }

    [Fact]
    public async Task The_agent_inside_a_VM_gets_no_update_until_the_rollback_by_hand_has_left_its_hold()
    {
        var vm = Vm("own");
        await fleet.AddCluster(1, vm);
        var machine = await fleet.AddAgentInside(vm);
        var rollback = await Rollback("own");
        RollBackWhenReleased(fleet.Agents[0], rollback.Job.Id);
        await fleet.Grains.Queue(rollback);

        var update = await fleet.Install("own");
        await WaitsFor(update, $"rollback {rollback.Job.Id}");
        Assert.Equal("rollback-under-way", (await fleet.Grains.RefuseDuringRollback(rollback.Operation.Target))?.Code);
        release.SetResult();

        await fleet.End(update);
        AssertOnlyGoodWasInstalled();
        await AssertHostWasToldOfBad(machine);
    }

    [Theory]
    [InlineData(RollbackRule.WithoutData)]
    [InlineData(RollbackRule.WithData)]
    public async Task A_VM_with_its_own_agent_is_only_rolled_back_with_data_and_its_host_is_told_what_that_undoes(RollbackRule rule)
    {
        var vm = Vm("own");
        await fleet.AddCluster(1, vm);
        var machine = await fleet.AddAgentInside(vm);
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect("default", new() { Method = ProtectionMethod.Snapshot, Rollback = rule });
        var update = await Prepare("own");
        var saved = new Evidence { Snapshot = new(RestorePoint.NameFor(update.Job.Id), fleet.Now) };
        var worse = Undid(update.Job) with { Evidence = new() { Before = [], Failed = [new("tcp port 80", "gone")] } };
        RollBackWhenReleased(fleet.Agents[0], update.Job.Id.Derive("back"));
        var rollsBack = fleet.Agents[0].Instead!;
        var made = new JobReport(update.Job.Id.Derive("save"), JobOutcome.Succeeded, null) { Evidence = saved };
        fleet.Agents[0].Instead = job => job is ProtectGuest ? Says(made) : rollsBack(job);
        fleet.Agents[1].Instead = job => job is PatchJob ? Says(worse) : null;
        release.SetResult();

        await fleet.Grains.Queue(update);

        var evidence = (await fleet.End(update.Job.Id)).Evidence!;
        if (rule is RollbackRule.WithData)
        {
            await AssertHostWasToldOfBad(machine);
            return;
        }

        Assert.Equal((Evidence.ClientsMayHaveWritten, false), (evidence.NoRollback, rolledBack.Task.IsCompleted));
    }

    [Fact]
    public async Task A_restored_server_pauses_says_so_and_hands_no_update_over_before_all_hosts_have_told_their_rollbacks()
    {
        var guest = Guest("a");
        await fleet.AddCluster(2, guest);
        var (host, former) = (fleet.Agents[0], fleet.Agents[1]);
        var nightly = await fleet.Add(fleet.Nightly());
        fleet.HostsReport = false;
        await fleet.Restart();
        var queued = await fleet.Install("a");
        await fleet.Restart(whileOff: Save);

        host.Rollbacks = Nothing;
        former.Rollbacks = new([Remembered(guest)], []);
        former.IsSilent = true;
        fleet.HostsReport = true;
        fleet.Watches = true;
        await fleet.Restart(offUntil: fleet.Now.AddMinutes(1), whileOff: Restore);

        Assert.Equal("paused", (await fleet.Grains.RunsOf(nightly).RunNow(InProcessFleet.Administrator)).Refusal?.Code);
        Assert.Contains("restored from its backup of 2027-02-02 12:00", (await fleet.OpenAlerts("server-restored"))[0].Text);
        await WaitsFor(queued, "the schedules to be resumed");
        await fleet.Grains.Book().Pause(null);
        await WaitsFor(queued, "agent of pve2, since the server was restored");
        former.IsSilent = false;
        await former.Connect();
        await fleet.End(queued);
        AssertOnlyGoodWasInstalled();

        await Holds.Remove(Assert.Single(await Holds.All()).Id);
        await fleet.Restart();
        Assert.Null((await fleet.Grains.Book().Get()).PausedBy);
        Assert.Null((await fleet.Grains.LastRestore().Get()).Notice());
        Assert.Empty(await Holds.All());

        // The server does not know what an update since its backup has installed.
        var ofLostUpdate = new RestorePoint(RestorePoint.NameFor(fleet.NewId()), fleet.Now);
        host.Host.Guests = [guest with { Snapshots = [ofLostUpdate] }];
        await host.Connect();
        var rollback = await fleet.Grains.PrepareRollback(fleet.NewId(), await fleet.Machine("a"), ofLostUpdate.Name, "admin", fleet.Now);
        Assert.Equal(["*"], rollback.Value!.Hold?.PackageNames);
    }

    [Fact]
    public async Task A_run_that_the_backup_had_under_way_is_withdrawn_and_an_older_agent_is_not_waited_for()
    {
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        await fleet.AddCluster(1, Guest("a", "db"), Guest("b", "db"));
        var atWork = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => atWork.Task;
        var nightly = await fleet.Add(fleet.Nightly());
        var running = await fleet.RunNow(nightly, RunStatus.Running);
        await fleet.Pass(TimeSpan.FromSeconds(5));

        await fleet.Restart(whileOff: data =>
        {
            Save(data);
            Restore(data);
        });
        await fleet.Pass(TimeSpan.FromSeconds(5));
        atWork.SetResult(true);

        Assert.Contains("b paused", (await fleet.Run(nightly, running.Window.Start)).Ends());
        await fleet.Grains.Book().Pause(null);
        Assert.Equal(OperationStatus.Succeeded, (await fleet.End(await fleet.Install("b"))).Status);
    }

    [Fact]
    public async Task Data_that_went_back_without_the_command_waits_for_its_agent_and_for_a_task_that_it_has_lost()
    {
        var guest = Guest("a");
        await fleet.AddCluster(1, guest);
        var host = fleet.Agents[0];
        host.Rollbacks = Nothing;
        await fleet.Restart(offUntil: fleet.Now.AddDays(1)); // its inventory says from now on that it remembers
        fleet.HostsReport = false;
        await fleet.Restart();
        var queued = await fleet.Install("a");

        var lost = Remembered(guest);
        await host.Attach();
        await WaitsFor(queued, "agent of pve1");
        host.Rollbacks = new([], [new(lost.Job, guest.Vmid)]);
        await host.ReportRollbacks();
        await WaitsFor(queued, $"task {lost.Job}");
        host.Rollbacks = new([lost], []);
        await host.ReportRollbacks();

        await fleet.End(queued);
        AssertOnlyGoodWasInstalled();
    }

    [Fact]
    public async Task A_server_that_has_rolled_itself_back_learns_the_result_and_holds_only_what_that_rollback_held()
    {
        var guest = Guest("server");
        await fleet.AddCluster(1, guest);
        var running = await Prepare("server");
        RollBackWhenReleased(fleet.Agents[0], running.Job.Id);
        await fleet.Grains.Queue(running);
        var everything = new Dictionary<string, string>(BadVersion) { [Good] = "1" };
        var update = new RollbackSeen(running.Job.Id, guest.Vmid, new(ExceptionId.Parse(running.Job.Id.Value), guest.Type, everything));
        var rollback = Remembered(guest) with { Result = new(update.Job, fleet.Now, []) };

        fleet.Agents[0].Rollbacks = new([update, rollback], []);
        await fleet.Agents[0].Connect();
        await fleet.Agents[0].ReportRollbacks();

        var task = await fleet.Grains.GetGrain<IOperationGrain>(rollback.Job.Value).Get();
        Assert.Equal((OperationKind.Rollback, OperationStatus.Succeeded), (task?.Kind, task?.Status));
        Assert.Equal(JobCode.RolledBack, (await fleet.End(update.Job)).Failure?.Code);
        release.SetResult();
        Assert.Equal([Bad], (await Holds.All()).SelectMany(hold => hold.PackageNames));
    }

    [Fact]
    public async Task A_hold_that_has_ended_does_not_come_back_on_a_server_that_had_the_rollback()
    {
        var guest = Guest("a");
        await fleet.AddCluster(1, guest);
        var update = await Prepare("a");
        RollBackWhenReleased(fleet.Agents[0], update.Job.Id);
        release.SetResult();
        await fleet.Grains.Queue(update);
        await fleet.End(update.Job.Id);
        await Holds.Remove(Assert.Single(await Holds.All()).Id);

        fleet.Agents[0].Rollbacks = new([Remembered(guest) with { Job = update.Job.Id }], []);
        await fleet.Agents[0].Connect();

        Assert.Empty(await Holds.All());
    }

    [Fact]
    public async Task Lost_restores_and_rollbacks_of_VMs_are_learned_but_no_host_speaks_for_another_clusters_machine()
    {
        var (old, copy, vm, foreign) = (Guest("old"), Guest("old"), Vm("own"), Vm("foreign"));
        var cluster = await fleet.AddCluster(1, old, vm);
        var inside = new MachineInside(await fleet.AddAgentInside(vm), NodeName.Parse("own"));
        await fleet.AddCluster(1, foreign);
        var elsewhere = new MachineInside(await fleet.AddAgentInside(foreign), NodeName.Parse("foreign"));
        await fleet.Hold("old", "nginx");

        fleet.Agents[0].Host.Guests = [old with { Status = GuestStatus.Stopped }, copy, vm];
        var restore = Remembered(old) with { RestoredAs = copy.Vmid };
        fleet.Agents[0].Rollbacks = new([restore, Remembered(vm, inside), Remembered(vm, elsewhere)], []);
        await fleet.Agents[0].Connect();

        Assert.Equal(["nginx", Bad], await Held(new(cluster, copy.Vmid, null)));
        Assert.Equal([Bad], await Held(new(inside.Machine, null, inside.Node)));
        Assert.Empty(await Held(new(elsewhere.Machine, null, elsewhere.Node)));

        async Task<IEnumerable<string>> Held(ExceptionTarget target) => (await Holds.For(target)).SelectMany(hold => hold.PackageNames);
    }

    private static GuestSeen Vm(string name) => Guest(name) with { Type = GuestType.Qemu, SmbiosUuid = Guid.NewGuid().ToString() };

    private static Task<JobReport> Says(JobReport end) => Task.FromResult(end);

    private static JobReport Undid(Job job)
    {
        if (job is RollBackGuest)
        {
            return new(job.Id, JobOutcome.Succeeded, null) { Evidence = new() { RolledBack = true } };
        }

        return new(job.Id, JobOutcome.Failed, null)
        {
            StandardOutput = InstalledBad,
            Evidence = new() { Failed = [new("tcp port 80", "gone")], RolledBack = true },
        };
    }

    private static void Copy(string from, string to)
    {
        Array.ForEach(Directory.GetFiles(to), File.Delete);
        Array.ForEach(Directory.GetFiles(from), file => File.Copy(file, Path.Combine(to, Path.GetFileName(file))));
    }

    private void Save(string data) => Copy(data, backup.Path);

    // As the command does it, whose own tests are with the silo's.
    private void Restore(string data)
    {
        Copy(backup.Path, data);
        var mark = $$"""{"made_at":"{{InProcessFleet.Noon:O}}","restored_at":"{{fleet.Now:O}}"}""";
        File.WriteAllText(Path.Combine(data, "restored.json"), mark);
    }

    private RollbackSeen Remembered(GuestSeen guest, MachineInside? inside = null)
    {
        var job = fleet.NewId();
        return new(job, guest.Vmid, new(ExceptionId.Parse(job.Value), guest.Type, BadVersion) { Inside = inside });
    }

    private void RollBackWhenReleased(InProcessAgent agent, params JobId[] jobs)
    {
        agent.Instead = job => jobs.Contains(job.Id) ? End(job) : null;

        async Task<JobReport> End(Job job)
        {
            rolledBack.TrySetResult(job);
            await release.Task;
            return Undid(job);
        }
    }

    private async Task<OutboxEntry> Prepare(string name)
    {
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var order = new PatchOrder(PatchMode.Apply, [], "admin");
        return (await fleet.Grains.PreparePatch(settings, fleet.NewId(), await fleet.Machine(name), order, fleet.Now)).Value!;
    }

    // By hand, of an update that has installed the bad package.
    private async Task<OutboxEntry> Rollback(string name)
    {
        var update = (await Prepare(name)).Operation with { Findings = PatchFindings.Read(InstalledBad) };
        var option = new RollbackOption(new(RestorePoint.NameFor(update.Id), fleet.Now), update, [update]);
        var guest = await fleet.Machine(name);
        if (guest.Machine?.Vm is { } vm)
        {
            guest = await fleet.Machine(vm.Guest);
        }

        return option.Prepare(fleet.NewId(), guest, "admin", fleet.Now);
    }

    private Task<OperationRecord?> WaitsFor(JobId id, string reason) => fleet.Until(
        fleet.Grains.GetGrain<IOperationGrain>(id.Value).Get, operation => operation?.WaitingFor?.Contains(reason) is true, reason);

    private void AssertOnlyGoodWasInstalled() => Assert.Equal([Good], fleet.Done.SelectMany(work => work.Installed.Keys).Distinct());

    private async Task AssertHostWasToldOfBad(ClusterId machine)
    {
        var undoes = Assert.IsType<RollBackGuest>(await rolledBack.Task.Within("the rollback")).Undoes;
        Assert.Equal(BadVersion, undoes?.Versions);
        Assert.Equal(machine, undoes!.Inside?.Machine);
    }
}
