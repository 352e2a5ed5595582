using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.PackageHolds;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>What people have set for a machine follows its successor, and goes when it is forgotten.</summary>
public sealed class MachineSettingsTests : IAsyncLifetime
{
    private static readonly Protection NeverBack = new() { Method = ProtectionMethod.Snapshot, Rollback = RollbackRule.Never };

    private readonly GuestSeen guest = Guest("old", "db");
    private InProcessFleet fleet = null!;
    private Target before = null!;

    private IGroupsGrain Groups => fleet.Grains.GetGrain<IGroupsGrain>(0);

    public async ValueTask InitializeAsync()
    {
        fleet = await InProcessFleet.Start();
        var cluster = await fleet.AddCluster(1, guest);
        before = await fleet.Machine("old");
        fleet.Publish("openssl");
        fleet.Publish("postgresql");

        await fleet.Hold("old", "postgresql");
        var words = new AnnotationChange(null, new(["precious"]), new("Ask the team first."), null);
        Assert.Null(await fleet.Grains.GetGrain<IClusterGrain>(cluster.Value).AnnotateGuest(guest.Vmid, words));
        Assert.Null(await Groups.Protect(before.Id, NeverBack));
        await fleet.Add(new Group("by-id") { Filter = $"id=='{before.Id}'" });
        var alerting = fleet.Grains.Alerting();
        await alerting.PutRule("theirs", new() { Clusters = [cluster.Value] });
        await alerting.PutTarget("pve", new() { Kind = "proxmox", To = cluster.Value });
        await alerting.PutMute("known", new() { Key = MuteKey(before), Until = fleet.Now.AddYears(1) });
    }

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_restored_guest_has_all_settings_and_its_stopped_twin_is_neither_started_nor_missed_by_its_group()
    {
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        var restore = new RollBackGuest(fleet.NewId(), 60, guest.Vmid, "local:backup/x") { Protection = new(new(), "admin") };
        await fleet.Grains.Queue(OperationTarget.Of(before).Value!.Protect(restore, fleet.Now));
        var copy = (await fleet.End(restore.Id)).Evidence!.RestoredAs;
        await fleet.ConnectHosts();

        await AssertSettingsOf(await fleet.Machine("old"));
        var nightly = fleet.Nightly();
        var run = await fleet.RunNow(await fleet.Add(nightly with { Patch = nightly.Patch with { StartStopped = true } }));
        Assert.Equal(copy, Assert.Single(run.Targets).Vmid);
        Assert.Equal(["openssl"], Assert.Single(fleet.Done).Installed.Keys);
    }

    [Fact]
    public async Task A_copy_that_failed_its_probes_is_neither_meant_by_the_name_nor_started_nor_missed_by_its_group()
    {
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        var failed = Guest("old", "db", SpareTags.SpareOf(guest.Vmid)) with { Status = GuestStatus.Stopped };
        fleet.Agents[0].Host.Guests = [guest, failed];
        await fleet.ConnectHosts();

        Assert.Equal(before.Id, (await fleet.Machine("old")).Id);
        var nightly = fleet.Nightly();
        var run = await fleet.RunNow(await fleet.Add(nightly with { Patch = nightly.Patch with { StartStopped = true } }));
        Assert.Equal(guest.Vmid, Assert.Single(run.Targets).Vmid);
        Assert.Single(fleet.Done);
    }

    [Fact]
    public async Task The_guests_of_a_replaced_host_have_all_settings_and_rules_and_targets_name_the_new_cluster()
    {
        var oldHost = fleet.Agents[0];
        oldHost.IsSilent = true;
        await fleet.SetClockTo(fleet.Now.AddHours(1));
        var cluster = await fleet.AddCluster(1, guest);
        var hosts = await fleet.Grains.Find("pve1", ClusterScope.All);

        Assert.Null(await fleet.Grains.Replace(hosts.Single(host => host.Cluster != cluster), hosts.Single(host => host.Cluster == cluster)));

        await AssertSettingsOf(await fleet.Machine("old"));
        var alerting = await fleet.Grains.Alerting().Get();
        Assert.Equal([cluster.Value], alerting.Rules["theirs"].Clusters!);
        Assert.Equal(cluster.Value, alerting.Targets["pve"].Shown.To);
        Assert.DoesNotContain(before.Id, (await Groups.All()).Protections.Keys);
    }

    [Fact]
    public async Task The_next_guest_with_the_number_of_a_forgotten_one_has_none_of_its_settings()
    {
        await fleet.Batch(PatchMode.DryRun);
        var deleted = before.Guest! with { DeletedAt = fleet.Now };
        fleet.Agents[0].Host.Guests = [];
        await fleet.ConnectHosts();

        Assert.Null(await fleet.Grains.Forget(before.Cluster, deleted));

        fleet.Agents[0].Host.Guests = [guest];
        await fleet.ConnectHosts();
        var next = await fleet.Machine("old");
        Assert.Empty((await Groups.All()).Protections);
        Assert.Empty(await fleet.Grains.GetGrain<IPackageExceptionsGrain>(0).All());
        Assert.Empty((await fleet.Grains.Alerting().Get()).Mutes);
        Assert.Empty(await fleet.Grains.GroupsOf(await fleet.Grains.ReadGroups(), next));
        Assert.Equal(["db"], next.Guest!.Tags);
        Assert.Null((await fleet.Grains.GetGrain<IGuestGrain>($"{before.Cluster}/{guest.Vmid}").Get()).Patches);
    }

    [Fact]
    public async Task A_VM_with_the_number_of_a_deleted_container_does_not_get_its_ledger()
    {
        var ledger = fleet.Grains.GetGrain<IGuestGrain>($"{before.Cluster}/{guest.Vmid}");
        await fleet.Batch(PatchMode.DryRun);
        Assert.NotNull((await fleet.Machine("old")).Guest!.Patches);

        fleet.Agents[0].Host.Guests = [guest with { Type = GuestType.Qemu }];
        await fleet.ConnectHosts();

        Assert.Null((await ledger.Get()).Patches);
    }

    private static string MuteKey(Target machine) => $"patch-failed/{machine.Cluster}/{machine.Id}/no-space";

    private async Task AssertSettingsOf(Target successor)
    {
        Assert.NotEqual(before.Id, successor.Id);
        var holds = await fleet.Grains.HoldsFor(new(successor.Cluster, successor.Guest!.Vmid, null));
        Assert.Equal(["postgresql"], holds.SelectMany(hold => hold.PackageNames));
        Assert.Equal(["db", "precious"], successor.Guest.Tags);
        Assert.Equal("Ask the team first.", successor.Guest.Notes);
        Assert.Equal(NeverBack, (await Groups.All()).Protections.GetValueOrDefault(successor.Id));
        Assert.Contains("by-id", await fleet.Grains.GroupsOf(await fleet.Grains.ReadGroups(), successor));
        Assert.Equal(MuteKey(successor), (await fleet.Grains.Alerting().Get()).Mutes["known"].Key);
    }
}
