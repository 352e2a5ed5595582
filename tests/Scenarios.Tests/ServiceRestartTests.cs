using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>Restarts of services and of guests, and installations that leave a fix open, through groups, schedules and campaigns.</summary>
public sealed class ServiceRestartTests : IAsyncLifetime
{
    private const string LeftOpen = """{"security_left_open":["browser"]}""";
    private const string LeapDay = "0 0 29 2 *";

    private static readonly PatchOrder Restarting = new(PatchMode.Apply, [], "admin") { RestartServices = true };
    private static readonly ProbeResult[] Dead = [new("unit shop.service", "failed: exit-code")];

    private InProcessFleet fleet = null!;

    private IGroupsGrain Groups => fleet.Grains.GetGrain<IGroupsGrain>(0);

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("a", "db"), Guest("b", "db"));
        await AgentsCan(Capability.Protection, Capability.Aftercare, Capability.ServiceRestarts);
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_group_has_services_restarted_but_those_of_any_scope_and_never_in_a_check_or_on_a_host()
    {
        await fleet.Add(new Group("all") { Filter = "id!=null", RestartServices = true });
        await Groups.Protect(ProtectionScopes.Default, new() { NeverRestart = ["redis"] });
        await Groups.Protect("group:all", new() { NeverRestart = ["mariadb"] });
        await Groups.Protect((await fleet.Machine("a")).Id, new() { NeverRestart = ["shop"] });
        fleet.OldCode.Running["a"] = ["mariadb", "nginx", "redis", "shop"];

        var check = await Done("a", Restarting with { Mode = PatchMode.DryRun });
        Assert.Null(check.Findings!.ServicesRestarted);
        var update = await fleet.End(await fleet.Install("a"));
        Assert.Equal(["nginx"], update.Findings!.ServicesRestarted);
        Assert.Equal(["mariadb", "redis", "shop"], update.Findings.ServicesToRestart);
        Assert.Null(ServiceRestarts.NotDone(update));

        var ofHost = await Done("pve1", Restarting);
        Assert.Null(Assert.IsType<PatchHost>(fleet.Done.Last().Job).RestartServices);
        Assert.Contains("Proxmox VE host", ServiceRestarts.NotDone(ofHost));
        Assert.Equal("services-on-host", (await Ask("pve1", new PatchOrder(WorkKind.ServiceRestart, "admin"))).Refusal?.Code);
    }

    [Fact]
    public async Task An_update_without_a_restart_of_services_still_names_those_that_are_never_restarted()
    {
        await Groups.Protect(ProtectionScopes.Default, new() { NeverRestart = ["redis"] });
        await fleet.End(await fleet.Install("a"));
        Assert.True(fleet.Done.Last().Job is PatchGuest { RestartServices: null, NeverRestart: ["redis"], Protection: null });
    }

    [Theory]
    [InlineData(ScheduleAction.PatchGuests)]
    [InlineData(ScheduleAction.Campaign)]
    public async Task A_schedule_that_an_earlier_release_stored_with_false_restarts_nothing_unless_a_group_asks(ScheduleAction action)
    {
        await fleet.Add(new Group("one") { Filter = "name=='b'", RestartServices = true });
        fleet.Publish("libtls");
        var schedule = fleet.Nightly() with { Action = action, Options = """{"restart_services":false}""" };
        if (action is ScheduleAction.Campaign)
        {
            var order = new CampaignOrder(PatchMode.Apply, "admin") { Guests = GuestsFirst.All, Limits = new() { SettleSeconds = 0 } };
            schedule = schedule with { Campaign = order with { Reboot = RebootPolicy.Never } };
        }

        await fleet.RunNow(await fleet.Add(schedule));

        var updates = fleet.Done.Select(work => work.Job).OfType<PatchGuest>().Where(job => job.Mode is PatchMode.Apply).ToList();
        Assert.Equal(2, updates.Count);
        Assert.Single(updates, job => job is { RestartServices: null, NeverRestart: ["*"] });
        Assert.Single(updates, job => job is { RestartServices.Never: [] });
    }

    [Fact]
    public async Task A_service_that_is_down_after_an_update_without_a_protection_is_in_sight_until_it_is_back()
    {
        ProbeResult[] down = [new("start of shop", "shop did not start again."), .. Dead];
        fleet.Watches = true;
        fleet.Publish("libtls");
        fleet.Probes = (_, _) => new() { Before = [], Failed = down, StillFailing = down, InDoubt = true };
        Assert.Equal("service-failed", (await Done("a", Restarting)).Failure?.Code);
        Assert.True(fleet.Done.First().Job.Protection is { OnlyRestartedServices: true, Policy.Method: ProtectionMethod.None });
        Assert.Empty(await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All());

        await Done("a", new(PatchMode.DryRun, [], "admin"));
        Assert.True(FollowUpProbes.WatchOf(await fleet.Machine("a"))?.IsUnhealthy);

        fleet.Probes = (_, _) => new() { StillFailing = [] };
        var well = await fleet.Until(() => fleet.Machine("a"), machine => FollowUpProbes.WatchOf(machine) is null, "the mark to end");
        Assert.Null(well.Guest!.Patches!.Trouble);
    }

    [Fact]
    public async Task An_old_agent_installs_and_says_that_it_restarted_nothing_and_gets_no_restart_alone()
    {
        await AgentsCan(Capability.Protection, Capability.Aftercare);
        fleet.Publish("libtls");
        var update = await Done("a", Restarting);
        Assert.Equal((OperationStatus.Succeeded, 1), (update.Status, update.Findings!.Packages.Count));
        Assert.Contains("were not restarted", ServiceRestarts.NotDone(update));
        Assert.Null(fleet.Done.Last().Job.Protection);
        Assert.Contains("too old", (await Ask("a", new PatchOrder(WorkKind.ServiceRestart, "admin"))).Refusal?.Message);
    }

    [Fact]
    public async Task A_restart_alone_waits_in_line_is_probed_without_a_snapshot_and_is_no_installation()
    {
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        await Groups.Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot });
        fleet.Publish("libtls");
        fleet.OldCode.Running["a"] = ["nginx"];
        fleet.OldCode.Findings["a"] = """{"gaps":[{"code":"no-security-archive","message":"Add it."}]}""";
        await fleet.Batch(PatchMode.DryRun);
        fleet.OldCode.Findings.Clear();
        var release = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => release.Task;

        var first = (await Ask("a", new PatchOrder(WorkKind.ServiceRestart, "admin"))).Value!.Id;
        await fleet.Settle();
        Assert.Equal(OperationStatus.Running, (await Get(first))?.Status);
        var second = (await Ask("b", new PatchOrder(WorkKind.ServiceRestart, "admin"))).Value!.Id;
        await fleet.Settle();
        Assert.Contains("db", (await Get(second))?.WaitingFor);
        release.SetResult(true);

        Assert.True(await fleet.End(second) is { Work: WorkKind.ServiceRestart, Mode: null, Status: OperationStatus.Succeeded });
        var job = Assert.IsType<PatchGuest>(fleet.Done.Last().Job);
        Assert.Equal((true, false), (job.RestartServices!.Alone, job.Protection!.Policy.Saves()));
        Assert.Equal(["*"], job.Exclusions);
        var ledger = (await fleet.Machine("a")).Guest!.Patches;
        Assert.True(ledger is { Pending: 1, Applied: false, InstalledAt: null, Gaps: [_], OldServices: [] });
    }

    [Fact]
    public async Task A_restart_alone_that_fails_is_an_alert_and_holds_nothing()
    {
        fleet.Watches = true;
        fleet.OldCode.Running["a"] = [PlayedServices.Broken];
        Assert.Equal("service-failed", (await Done("a", new PatchOrder(WorkKind.ServiceRestart, "admin"))).Failure?.Code);
        Assert.Contains("broken did not start", Assert.Single(await fleet.OpenAlerts("task-failed")).Text);

        fleet.Probes = (_, _) => new() { Before = [], Failed = Dead };
        Assert.Equal("worse-after-restart", (await Done("b", new PatchOrder(WorkKind.ServiceRestart, "admin"))).Failure?.Code);
        Assert.Contains("shop.service", Assert.Single(await fleet.OpenAlerts("patch-failed")).Text);
        Assert.Empty(await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All());
    }

    [Fact]
    public async Task A_plan_has_the_machines_that_lack_nothing_and_have_a_service_to_restart_or_leave_a_fix_open()
    {
        var seen = Guest("seen") with { OldCode = new(["redis"], []) };
        await fleet.AddCluster(1, seen, Guest("open"));
        await AgentsCan(Capability.Protection, Capability.Aftercare, Capability.ServiceRestarts);
        await Groups.Protect(ProtectionScopes.Default, new() { NeverRestart = ["redis"] });
        fleet.OldCode.Running["seen"] = ["redis"];
        fleet.OldCode.Running["a"] = ["nginx"];
        fleet.OldCode.Findings["open"] = LeftOpen;
        var schedule = await fleet.Add(fleet.Nightly() with { Patch = Restarting, ApprovalLead = TimeSpan.FromHours(2), When = LeapDay });

        var run = await fleet.RunNow(schedule, RunStatus.AwaitingApproval);
        Assert.Equal(["a", "open"], run.Open.Select(target => target.Name).Order());
        await fleet.Grains.RunsOf(schedule).Answer(run.Id, true, "admin");
        Assert.Equal(["a", "b", "open security-left-open", "seen"], (await fleet.Run(schedule, run.Window.Start)).Ends().Order());
        Assert.Empty(fleet.OldCode.Running["a"]);
    }

    [Fact]
    public async Task A_fix_left_open_stops_neither_its_group_nor_the_next_ring_and_a_failed_service_stops_both()
    {
        await fleet.AddCluster(1, Guest("production"));
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1, StopAfterFailures = 1 });
        var test = await fleet.Add(fleet.Nightly("test") with { Groups = ["db"], Patch = Restarting, When = LeapDay });
        var production = await fleet.Add(
            fleet.Nightly("production") with { Filter = "name=='production'", Follows = new("test", Days: 0), When = LeapDay });
        fleet.Publish("libtls");
        fleet.OldCode.Findings["a"] = LeftOpen;
        fleet.OldCode.Findings["b"] = LeftOpen;
        Assert.Equal(["a security-left-open", "b security-left-open"], (await fleet.RunNow(test)).Ends());
        Assert.Equal(["production"], (await fleet.RunNow(production)).Ends());
        Assert.Contains(fleet.Done, work => work is { Name: "production", Installed.Count: 1 });

        fleet.OldCode.Running["a"] = [PlayedServices.Broken];
        Assert.Equal(["a service-failed", "b group-stopped"], (await fleet.RunNow(test)).Ends());
        Assert.Equal("ring-stopped", (await fleet.RunNow(production)).Reason?.Code);
    }

    [Fact]
    public async Task A_campaign_restarts_the_services_of_guests_alone_and_goes_on_after_fixes_left_open()
    {
        fleet.Publish("kernel");
        fleet.OldCode.Findings["a"] = LeftOpen;
        fleet.OldCode.Findings["pve1"] = LeftOpen;
        var order = new CampaignOrder(PatchMode.Apply, "admin")
        {
            Guests = GuestsFirst.All,
            Reboot = RebootPolicy.Never,
            RestartServices = true,
            Limits = new() { SettleSeconds = 0 },
        };
        var run = await fleet.RunNow(await fleet.Add(fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = order }));

        Assert.Equal(["pve1"], run.Ends());
        Assert.Equal([true, true, false], fleet.Done.Select(work => ((PatchJob)work.Job).RestartServices is not null));
        Assert.Equal("security-left-open", (await Get(fleet.Done.Last().Job.Id))!.Failure?.Code);
    }

    [Fact]
    public async Task Each_restart_of_a_container_or_machine_is_probed_without_any_protection_unless_its_agent_is_too_old()
    {
        var vm = Guest("vm") with { Type = GuestType.Qemu };
        await fleet.AddCluster(1, vm);
        await fleet.AddAgentInside(Guest("outside"));
        await AgentsCan(Capability.Protection, Capability.Aftercare);
        Assert.Equal((true, true, false), (await IsProbed("a"), await IsProbed("outside"), await IsProbed("vm")));

        fleet.Publish("kernel");
        await fleet.End(await fleet.Install("b"));
        var reboots = fleet.Nightly() with
        {
            Action = ScheduleAction.Reboot,
            RestartReason = "kernel",
            Patch = new(PatchMode.DryRun, [], "admin"),
        };
        Assert.Equal(["b"], (await fleet.RunNow(await fleet.Add(reboots))).Ends());
        Assert.NotNull(Assert.IsType<RebootGuest>(fleet.Done.Last().Job).Protection);

        await AgentsCan(Capability.Protection);
        Assert.False(await IsProbed("a"));
    }

    private async Task<bool> IsProbed(string name)
    {
        var machine = await fleet.Machine(name);
        var restart = OperationTarget.Of(machine).Value!.Reboot(fleet.NewId(), null, 900, 900, "admin", fleet.Now);
        await fleet.Await(clock => fleet.Grains.StartReboot(restart, machine, force: false, clock));
        await fleet.End(restart.Job.Id);
        return fleet.Done.Single(work => work.Job.Id == restart.Job.Id).Job.Protection is not null;
    }

    private async Task AgentsCan(params string[] capabilities)
    {
        foreach (var agent in fleet.Agents)
        {
            agent.Host.Capabilities = capabilities;
        }

        await fleet.ConnectHosts();
    }

    private async Task<Outcome<OperationRecord>> Ask(string name, PatchOrder order)
    {
        var machine = await fleet.Machine(name);
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var entry = await fleet.Grains.PreparePatch(settings, fleet.NewId(), machine, order, fleet.Now);
        return entry.IsRefused ? entry.Refusal : await fleet.Grains.QueueInTurn(entry.Value, order, machine);
    }

    private async Task<OperationRecord> Done(string name, PatchOrder order) => await fleet.End((await Ask(name, order)).Value!.Id);

    private Task<OperationRecord?> Get(JobId operation) => fleet.Grains.GetGrain<IOperationGrain>(operation.Value).Get();
}
