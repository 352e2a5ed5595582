using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The days after an update that has made its guest worse, or is not known to be good yet.</summary>
public sealed class UpdateWatchTests : IAsyncLifetime
{
    private const string Shop = "unit shop.service";

    private static readonly ProbeResult[] Before = [new("guest"), new(Shop)];
    private static readonly ProbeResult[] Dead = [new(Shop, "failed: exit-code")];

    private InProcessFleet fleet = null!;
    private Evidence afterUpdate = new() { Before = Before, Failed = [], Watched = [Shop] };
    private ProbeResult[] failing = [];

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        await fleet.AddCluster(1, Guest("web"));
        await Upgrade();
        fleet.Publish("shop");
        fleet.Watches = true;
        fleet.Probes = (_, job) => job switch
        {
            PatchJob { Protection: not null } => afterUpdate,
            ProtectGuest protect => new() { Snapshot = new(RestorePoint.NameFor(protect.Update), fleet.Now) },
            { Protection.Look: not null } => new() { StillFailing = failing },
            _ => null,
        };
        await fleet.Grains.GetGrain<IGroupsGrain>(0).Protect(ProtectionScopes.Default, new() { Method = ProtectionMethod.Snapshot });
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_guest_stays_marked_through_later_updates_and_a_restart_of_the_server_until_it_is_well()
    {
        await Break();
        var alert = Assert.Single(await fleet.OpenAlerts("patch-failed"));
        Assert.Equal(["shop"], await Held());
        Assert.Equal(["web still-worse"], (await fleet.RunNow(await fleet.Add(fleet.Nightly()))).Ends());

        fleet.Publish("libzstd1");
        afterUpdate = new() { Before = [new("guest"), .. Dead], Failed = [] };
        Assert.Null((await fleet.End(await fleet.Install("web"))).Failure);
        Assert.True(fleet.Done.Last(work => work.Job is PatchJob).Job.Protection!.KeepsEarlier);
        await fleet.Batch(PatchMode.DryRun);
        await fleet.Restart();
        await Later(TimeSpan.FromHours(2));
        Assert.Equal(alert.Id, Assert.Single(await fleet.OpenAlerts("patch-failed")).Id);
        Assert.Equal("probe-failed", (await Row()).UpdateFailure?.Code);
        Assert.Equal(Before, fleet.Done.Last(work => work.Job is LookAgain).Job.Protection!.Before);

        failing = [];
        await Later(TimeSpan.FromMinutes(31));
        await fleet.OpenAlerts("patch-failed", 0);
        Assert.Null((await Row()).UpdateFailure);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_guest_of_another_server_or_of_the_database_is_never_rolled_back_automatically(bool isDatabase)
    {
        const string Mac = "bc:24:11:00:00:82";
        fleet.Agents[0].Host.Says = report => report with
        {
            Guests = [report.Guests![0] with { Networks = [new("net0", Mac, "vmbr0", null)], Addresses = ["192.0.2.82"] }],
        };
        await fleet.ConnectHosts();
        var other = new MemberReport(new("other", "server") { Macs = isDatabase ? [] : [Mac] }, "1", isDatabase ? ["192.0.2.82"] : []);
        await AddServer(other);

        await fleet.End(await fleet.Install("web"));

        var order = fleet.Done.Last(work => work.Job is PatchJob).Job.Protection!;
        Assert.Equal((RollbackRule.Never, true), (order.Policy.Rollback, order.HoldsServer));
    }

    [Fact]
    public async Task The_host_of_a_servers_VM_with_its_own_agent_is_told_why_rollback_is_off()
    {
        const string Mac = "bc:24:11:00:00:82";
        var vm = Guest("vm") with { Type = GuestType.Qemu, SmbiosUuid = $"{Guid.NewGuid()}" };
        await fleet.AddCluster(1, vm);
        await fleet.AddAgentInside(vm);
        fleet.Agents[^1].Host.Says = report => report with { Host = report.Host! with { Macs = [Mac] } };
        await Upgrade();
        await AddServer(new(new("other", "server") { Macs = [Mac] }, "1", []));

        await fleet.End(await fleet.Install($"{vm.Vmid}"));

        var order = fleet.Done.Last(work => work.Job is ProtectGuest).Job.Protection!;
        Assert.Equal((RollbackRule.Never, true), (order.Policy.Rollback, order.HoldsServer));
    }

    [Fact]
    public async Task A_person_accepts_a_guest_as_it_is()
    {
        await Break();
        await fleet.OpenAlerts("patch-failed");
        var web = await fleet.Machine("web");
        Assert.Null((await fleet.Grains.Accept(fleet.NewId(), web, web, "admin", fleet.Now)).Refusal);
        await fleet.OpenAlerts("patch-failed", 0);
        Assert.Empty(await Held());
        Assert.Contains(fleet.Done, work => work.Job is SettleSnapshots { Keep: false });

        web = await fleet.Machine("web");
        Assert.Equal("not-worse", (await fleet.Grains.Accept(fleet.NewId(), web, web, "admin", fleet.Now)).Refusal?.Code);
    }

    [Fact]
    public async Task A_guest_that_is_still_wrong_after_its_rollback_is_left_alone_and_keeps_its_hold_when_it_is_accepted()
    {
        failing = Dead;
        afterUpdate = new() { Before = Before, Failed = [new("tcp port 8080", "gone")], RolledBack = true, StillFailing = Dead };
        await fleet.End(await fleet.Install("web"));
        var web = await fleet.Machine("web");
        Assert.True(FollowUpProbes.WatchOf(web)?.IsUnhealthy);
        Assert.Equal(["web still-worse"], (await fleet.RunNow(await fleet.Add(fleet.Nightly()))).Ends());

        Assert.Null((await fleet.Grains.Accept(fleet.NewId(), web, web, "admin", fleet.Now)).Refusal);

        Assert.Null(FollowUpProbes.WatchOf(await fleet.Machine("web")));
        Assert.Equal(["shop"], await Held());
    }

    [Fact]
    public async Task An_update_that_the_rollback_clears_or_that_is_in_doubt_holds_nothing()
    {
        failing = Dead;
        afterUpdate = new() { Before = Before, Failed = Dead, RolledBack = true, StillFailing = Dead };
        Assert.EndsWith("No package is held.", (await fleet.End(await fleet.Install("web"))).Failure!.Message);
        var alert = Assert.Single(await fleet.OpenAlerts("patch-failed"));
        Assert.StartsWith("The rollback did not help", alert.Cure);
        Assert.Equal((JobCode.ProbeFailed, true, true), (alert.Code, alert.IsOutage, alert.StillFails));

        // The next night would install the same packages successfully, because checks that already fail don't count.
        Assert.True(FollowUpProbes.WatchOf(await fleet.Machine("web"))?.IsUnhealthy);
        Assert.Equal(["web still-worse"], (await fleet.RunNow(await fleet.Add(fleet.Nightly()))).Ends());
        fleet.Publish("libtls");
        afterUpdate = new() { Before = Before, Failed = Dead, InDoubt = true };
        Assert.Equal("probe-failed", (await fleet.End(await fleet.Install("web"))).Failure!.Code);
        Assert.Empty(await Held());
    }

    [Fact]
    public async Task A_failed_reload_becomes_an_outage_only_when_its_service_goes_down()
    {
        failing = [new("reload of shop", "it failed")];
        afterUpdate = new() { Before = Before, Failed = failing };
        await fleet.End(await fleet.Install("web"));
        var reload = Assert.Single(await fleet.OpenAlerts("patch-failed"));
        Assert.DoesNotContain("is down", reload.Text);

        failing = Dead;
        await Later(TimeSpan.FromMinutes(2));

        var outage = (await fleet.Until(() => fleet.OpenAlerts("patch-failed"), open => open[0].IsOutage, "the outage"))[0];
        Assert.Equal(reload.Id, outage.Id);
        Assert.EndsWith("web is down. Health checks fail: shop.service failed: exit-code.", outage.Text);
    }

    [Fact]
    public async Task A_node_that_could_not_reload_a_service_is_not_down_and_is_offered_the_revert()
    {
        var node = (await fleet.Machine("web")).Node.Name;
        failing = [new("reload of pveproxy", "it failed")];
        fleet.Probes = (_, job) => job is PatchJob ? new() { Before = Before, Failed = failing } : new() { StillFailing = failing };
        await fleet.End(await fleet.Install($"{node}"));

        var alert = Assert.Single(await fleet.OpenAlerts("patch-failed"));

        Assert.DoesNotMatch("is down|roll", $"{alert.Text} {alert.Cure}");
        Assert.EndsWith($"nannyctl revert {node}", alert.Cure);
    }

    [Fact]
    public async Task No_repair_is_promised_where_none_can_start()
    {
        failing = Dead;
        await fleet.End(await fleet.Install("web"));
        await Later(TimeSpan.FromMinutes(2));

        Assert.StartsWith("Fix it", Assert.Single(await fleet.OpenAlerts("patch-failed")).Cure);
    }

    [Fact]
    public async Task The_alert_of_an_undone_update_says_that_packages_are_held_until_they_are_released()
    {
        afterUpdate = new() { Before = Before, Failed = [new("tcp port 8080", "gone")], RolledBack = true };
        await fleet.End(await fleet.Install("web"));
        var held = await AlertWhen(alert => alert.Text.EndsWith(" held.", StringComparison.Ordinal), "the hold in the alert");
        Assert.Matches(@"web: Update rolled back: port 8080 stopped answering\. .* 1 package is held\.$", held.Text);
        Assert.Contains("A held update is tried again", held.Cure);
        Assert.False(held.IsOutage);

        var holds = fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);
        await holds.Remove(Assert.Single(await holds.All()).Id);

        var released = await AlertWhen(alert => alert.Text != held.Text, "the release in the alert");
        Assert.DoesNotMatch("held|release", $"{released.Text} {released.Cure}");
        Assert.Equal(held.Subjects, released.Subjects);
        Assert.Equal(held with { Text = released.Text, HeldCount = 0, Groups = released.Groups, Subjects = released.Subjects }, released);

        Task<Alert> AlertWhen(Func<Alert, bool> isSo, string what) =>
            fleet.Until(async () => Assert.Single(await fleet.OpenAlerts("patch-failed")), isSo, what);
    }

    [Fact]
    public async Task A_second_look_that_fails_halts_a_campaign_before_the_host_is_touched()
    {
        failing = Dead;
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Guests = GuestsFirst.All, Reboot = RebootPolicy.Never };
        var schedule = await fleet.Add(fleet.Nightly() with { Action = ScheduleAction.Campaign, Campaign = order });
        await fleet.RunNow(schedule, RunStatus.Running);
        Assert.NotNull(await Watch());
        await fleet.Pass(TimeSpan.FromSeconds(10));
        Assert.Single(fleet.Done);

        await Later(TimeSpan.FromSeconds(110));
        Assert.Contains("web failed its health checks after its update", Assert.Single(await fleet.OpenAlerts("campaign-halted")).Text);
        Assert.Contains("failed later", Assert.Single(await fleet.OpenAlerts("patch-failed")).Text);
        Assert.Equal(["shop"], await Held());
        Assert.DoesNotContain(fleet.Done, work => work.Job is PatchHost);
    }

    [Fact]
    public async Task A_snapshot_that_was_not_kept_is_asked_for_again_though_the_guest_is_stopped()
    {
        await Break();
        var host = fleet.Agents[0].Host;
        var watch = await Watch();
        var snapshot = new RestorePoint(RestorePoint.NameFor(watch!.Update), fleet.Now);
        host.Guests = [host.Guests[0] with { Status = GuestStatus.Stopped, Snapshots = [snapshot] }];
        await Later(TimeSpan.FromMinutes(1));
        await Later(TimeSpan.FromMinutes(6));
        Assert.Single(fleet.Done, work => work.Job is SettleSnapshots { Keep: true });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_host_of_a_VM_with_its_own_agent_settles_the_snapshots_after_the_second_look(bool isUnhealthy)
    {
        var vm = Guest("vm") with { Type = GuestType.Qemu, SmbiosUuid = $"{Guid.NewGuid()}" };
        await fleet.AddCluster(1, vm);
        await fleet.AddAgentInside(vm);
        await Upgrade();
        failing = isUnhealthy ? Dead : [];
        await fleet.End(await fleet.Install($"{vm.Vmid}"));
        await fleet.Pass(TimeSpan.FromSeconds(3));
        Assert.DoesNotContain(fleet.Done, work => work.Job is PruneSnapshots or SettleSnapshots);

        await Later(TimeSpan.FromMinutes(2));
        var settled = await fleet.Until(
            () => Task.FromResult(fleet.Done.Select(work => work.Job).OfType<SettleSnapshots>().ToArray()), jobs => jobs is not [], "the host");
        Assert.Equal((vm.Vmid, isUnhealthy, !isUnhealthy), (Assert.Single(settled).Vmid, settled[0].Keep, settled[0].Prune));

        // The host must not take the backup before a further update for the last good one.
        fleet.Publish("libzstd1");
        await fleet.End(await fleet.Install($"{vm.Vmid}"));
        Assert.Equal(isUnhealthy, fleet.Done.Last(work => work.Job is ProtectGuest).Job.Protection!.KeepsEarlier);
    }

    [Fact]
    public void A_guest_that_was_worse_in_data_format_2_is_marked()
    {
        var stored = new PatchState(fleet.NewId(), fleet.Now, 0, false, new(JobCode.ProbeFailed, "Probes failed.")) { Applied = true };
        Assert.Equal("still-worse", stored.Watch?.LeftAlone("web")?.Code);
    }

    private async Task Upgrade()
    {
        foreach (var agent in fleet.Agents)
        {
            agent.Host.Capabilities = [Capability.Protection, Capability.Aftercare, Capability.ServiceChecks];
        }

        await fleet.ConnectHosts();
    }

    // This silo is on SQLite, so each of its own reports drops other servers. After the first, none comes until the clock moves.
    private async Task AddServer(MemberReport report)
    {
        var servers = fleet.Grains.Servers();
        await servers.Report(report);
    }

    private async Task Break()
    {
        afterUpdate = new() { Before = Before, Failed = Dead, NoRollback = "automatic rollback is turned off in its protection" };
        failing = Dead;
        Assert.Equal("probe-failed", (await fleet.End(await fleet.Install("web"))).Failure?.Code);
    }

    private async Task Later(TimeSpan time)
    {
        await fleet.SetClockTo(fleet.Now + time);
        await fleet.Pass(TimeSpan.FromSeconds(3));
    }

    private async Task<UpdateWatch?> Watch() => FollowUpProbes.WatchOf(await fleet.Machine("web"));

    private async Task<AgentRow> Row() => AgentRow.Of(await fleet.Machine("web"))!;

    private async Task<string[]> Held() =>
        [.. (await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All()).SelectMany(hold => hold.PackageNames)];
}
