using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>Numbers that two hosts claim, migrations, and clusters that are forgotten.</summary>
public sealed class TopologyTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_number_that_two_hosts_claim_gets_an_alert_and_no_work_until_one_guest_is_gone()
    {
        var web = Guest("web");
        var vm = Guest("vm") with { Type = GuestType.Qemu, SmbiosUuid = "0d8a7d2e-8f0e-4f3c-9a94-3b7c5f2b6a11" };
        await fleet.AddCluster(2, web, Guest("db"), vm);
        await fleet.AddAgentInside(vm);
        fleet.Watches = true;
        fleet.Publish("openssl");
        var running = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => running.Task;
        await fleet.Install("web");
        var waiting = await fleet.Install("web");

        var second = fleet.Agents[1].Host;
        var own = second.Guests;
        second.Guests = [.. own, web, vm];
        await ReportInTurn(1, 0, 1);

        var alert = Assert.Single(await fleet.OpenAlerts(NumberClaims.Code));
        Assert.Contains($"pve1 and pve2 each have guests {web.Vmid}, {vm.Vmid}", alert.Text, StringComparison.Ordinal);
        running.SetResult(true);
        Assert.Equal(NumberClaims.Code, (await fleet.End(waiting)).Failure?.Code);
        await AssertNoWork("web");
        await AssertNoWork("vm");
        await AssertNoWork($"{fleet.Agents[2].Id}");

        var batch = await fleet.StartBatch(PatchMode.Apply, guest => guest.Name is not "db");
        await fleet.BatchEnd(batch);
        var targets = (await fleet.Grains.GetGrain<IBatchGrain>(batch.Value).Get())!.Batch.Targets;
        Assert.All(targets, target => Assert.Equal(NumberClaims.Code, target.Refusal?.Code));
        var run = await fleet.RunNow(await fleet.Add(fleet.Nightly()));
        Assert.Equal(["db", "vm number-disputed", "web number-disputed"], run.Ends().Order(StringComparer.Ordinal));
        Assert.Equal(["web", "db"], fleet.Done.Select(work => work.Name));

        second.Guests = own;
        await ReportInTurn(1);
        await fleet.OpenAlerts(NumberClaims.Code, 0);
        Assert.Null((await fleet.End(await fleet.Install("web"))).Failure);
    }

    [Fact]
    public async Task A_guest_that_its_new_host_reports_first_is_updated_there_and_its_old_host_is_asked_again()
    {
        var web = Guest("web");
        var cluster = await fleet.AddCluster(2, web);
        fleet.HostsReport = false;
        fleet.Agents[0].Host.Guests = [];
        fleet.Agents[1].Host.Guests = [web];
        await ReportInTurn(1);

        var update = await fleet.End(await fleet.Install("web"));

        Assert.Equal((null, "pve2"), (update.Failure, update.Node.Value));
        var view = await fleet.Until(
            () => fleet.Grains.ReadView(cluster), seen => seen.Nodes[0].GuestsAt > InProcessFleet.Noon, "pve1's report");
        Assert.Empty(view.Overview.Alerts!);
    }

    [Fact]
    public async Task A_machine_outside_Proxmox_VE_is_pending_after_its_check_and_up_to_date_after_its_update()
    {
        await fleet.AddAgentInside(Guest("backup"));
        fleet.Publish("openssl");
        var check = await Prepare("backup", PatchMode.DryRun);
        await fleet.End((await fleet.Grains.Queue(check.Value!)).Value!.Id);
        await Status(UpdateStatus.Pending);

        await fleet.End(await fleet.Install("backup"));
        await Status(UpdateStatus.UpToDate);

        Task Status(UpdateStatus status) =>
            fleet.Until(() => fleet.Machine("backup"), machine => machine.Node.UpdateStatus == status, $"the status {status}");
    }

    [Fact]
    public async Task A_cluster_keeps_its_holds_when_forgetting_it_fails_and_the_same_call_finishes()
    {
        var holds = fleet.Grains.GetGrain<IPackageExceptionsGrain>(0);
        foreach (var step in (string[])["Revoke", "Forget", "DropSettings", "ForgetNode"])
        {
            var cluster = await fleet.AddCluster(2, Guest("web"));
            await fleet.Hold("web", "nginx");
            await fleet.Hold("pve1", "kernel");

            fleet.Failing.Method = step;
            await Assert.ThrowsAsync<TimeoutException>(() => fleet.Grains.Forget(cluster, only: null));
            Assert.Equal(2, (await holds.All()).Count);

            fleet.Failing.Method = null;
            Assert.Null(await fleet.Grains.Forget(cluster, only: null));
            Assert.Empty(await holds.All());
            Assert.Empty(await fleet.Grains.SeenClusters(ClusterScope.All));
        }
    }

    private async Task ReportInTurn(params int[] agents)
    {
        foreach (var agent in agents)
        {
            await fleet.Pass(InProcessFleet.Step);
            await fleet.Agents[agent].Renew();
        }
    }

    private async Task AssertNoWork(string name)
    {
        var target = await fleet.Machine(name);
        var inside = await fleet.Grains.Inside(target);
        var restart = BatchMachine.Restart(fleet.NewId(), inside, new(PatchMode.DryRun, [], "admin"), "", fleet.Now);
        var rollback = await fleet.Grains.PrepareRollback(fleet.NewId(), target, "nanny-1", "admin", fleet.Now);
        var check = await Prepare(name, PatchMode.DryRun);
        var update = await Prepare(name, PatchMode.Apply);
        Assert.All([restart, rollback, check, update], work => Assert.Equal(NumberClaims.Code, work.Refusal?.Code));
    }

    private async Task<Outcome<OutboxEntry>> Prepare(string name, PatchMode mode)
    {
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        return await fleet.Grains.PreparePatch(settings, fleet.NewId(), await fleet.Machine(name), new(mode, [], "admin"), fleet.Now);
    }
}
