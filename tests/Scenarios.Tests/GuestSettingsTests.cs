using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The views say what an administrator allows.</summary>
public sealed class GuestSettingsTests : IAsyncLifetime
{
    private static readonly GuestSettings Commands = new() { AllowCommands = true };

    private InProcessFleet fleet = null!;

    private IGroupsGrain Groups => fleet.Grains.GetGrain<IGroupsGrain>(0);

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task A_change_of_settings_group_or_tags_shows_at_once_and_unread_settings_allow_nothing()
    {
        await fleet.AddCluster(1, Guest("shop", "web"), Guest("wiki"));
        await fleet.Add(new Group("web") { Tags = ["web"] });
        Assert.Null(await AccessOf("shop"));

        await Set("group:web", Commands);
        Assert.True((await AccessOf("shop"))!.AllowsCommands);
        Assert.Null(await AccessOf("wiki"));

        await Annotate("wiki", new(null, new(["web"]), null, null));
        Assert.True((await AccessOf("wiki"))!.AllowsCommands);

        fleet.Failing.Method = nameof(IGroupsGrain.All);
        await Set("default", new() { AskForges = true });
        Assert.Null(await AccessOf("wiki"));
        fleet.Failing.Method = null;
        await fleet.SetClockTo(fleet.Now.AddSeconds(11));
        Assert.True(await AccessOf("wiki") is { AllowsCommands: true, AsksForges: true });

        await fleet.Add(new Group("web") { Filter = "name=='shop'" });
        Assert.False((await AccessOf("wiki"))!.AllowsCommands);
        Assert.Equal("unsteady-group", (await Groups.Put(new("web") { Filter = "notes=='a'||pending_updates>0" }))?.Code);

        await fleet.Restart();
        Assert.True((await AccessOf("shop"))!.AllowsCommands);
        await Groups.Remove("web");
        await fleet.Add(new Group("web") { Tags = ["web"] });
        Assert.False((await AccessOf("shop"))!.AllowsCommands);
    }

    [Fact]
    public async Task A_VM_is_judged_with_its_permission_and_its_own_agent_gets_the_VMs_scope_and_groups()
    {
        var vm = Guest("vm") with { Type = GuestType.Qemu, SmbiosUuid = Guid.NewGuid().ToString() };
        await fleet.AddCluster(1, vm);
        var id = (await fleet.Machine("vm")).Id;
        await Set("default", new() { GuestAgent = GuestAgentUse.Checks });
        Assert.True((await fleet.Machine(id)).Guest is { AgentlessVm: true, UpdateStatus: not null, Access.GuestAgentByFlag: false });

        await Annotate(id, new(null, null, null, null) { AgentlessVm = new(true) });
        Assert.True(await AccessOf(id) is { GuestAgent: GuestAgentUse.Updates, GuestAgentByFlag: true });
        await Set(id, new() { GuestAgent = GuestAgentUse.Off, AskForges = true });
        Assert.False((await fleet.Machine(id)).Guest!.AgentlessVm);

        await Annotate(id, new(null, null, null, null) { AgentlessVm = new(null) });
        await Set(id, new() { AskForges = true });
        await fleet.Add(new Group("web") { Tags = ["web"] });
        await Set("group:web", Commands);
        await fleet.AddAgentInside(vm);
        Assert.False((await fleet.Machine(id)).Guest!.AgentlessVm);
        Assert.True(await Inside() is { Machine: not null, Access: { AsksForges: true, AllowsCommands: false } });

        await Annotate(id, new(null, new(["web"]), null, null));
        Assert.True((await Inside()).Access!.AllowsCommands);

        async Task<Target> Inside() => await fleet.Grains.Inside(await fleet.Machine(id));
    }

    [Fact]
    public async Task The_flag_of_a_VM_does_not_overrule_its_own_scope_while_its_cluster_has_no_settings()
    {
        var vm = Guest("vm") with { Type = GuestType.Qemu, OsType = "l26", QemuAgent = true, Os = new("debian", [], "13", null) };
        await fleet.AddCluster(1, vm);
        var id = (await fleet.Machine("vm")).Id;
        await Annotate(id, new(null, null, null, null) { AgentlessVm = new(true) });

        fleet.Failing.Method = nameof(IGroupsGrain.All);
        await Set(id, new() { GuestAgent = GuestAgentUse.Checks });
        var shown = await fleet.Machine(id);
        fleet.Failing.Method = null;
        Assert.Equal(GuestAgentUse.Updates, shown.Access!.GuestAgent);

        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var prepared = await fleet.Grains.PreparePatch(settings, fleet.NewId(), shown, new(PatchMode.Apply, [], "admin"), fleet.Now);
        Assert.Equal("checks-only", prepared.Refusal?.Code);
    }

    [Fact]
    public async Task Settings_follow_a_restored_guest_and_do_not_go_to_the_next_guest_of_a_number()
    {
        var (old, copy) = (Guest("old"), Guest("copy"));
        var cluster = await fleet.AddCluster(1, old, copy);
        var (from, to) = (await fleet.Machine("old"), await fleet.Machine("copy"));
        var successor = MachineRef.Of(cluster, to.Guest!);
        await Set(from.Id, Commands);
        await Groups.MoveSettings(new([new(MachineRef.Of(cluster, from.Guest!), successor)], ClusterEnds: false));
        Assert.True((await AccessOf("copy"))!.AllowsCommands);

        fleet.Agents[0].Host.Guests = [old with { Type = GuestType.Qemu }, copy];
        await fleet.ConnectHosts();
        Assert.Equal([to.Id], (await Groups.All()).GuestSettings!.Keys);

        var host = fleet.Agents[0].Host;
        var says = host.Says;
        host.Guests = [];
        var nowhere = new Dictionary<Protocol.Ids.NodeName, IReadOnlyList<Protocol.Ids.Vmid>>();
        host.Says = inventory => inventory with { Cluster = inventory.Cluster! with { GuestsByNode = nowhere } };
        await fleet.ConnectHosts();
        (host.Guests, host.Says) = ([copy with { Name = "next" }], says);
        await fleet.ConnectHosts();
        Assert.Null(await AccessOf("next"));

        await Set(to.Id, Commands);
        await Groups.DropSettings(new([successor]));
        Assert.Null((await Groups.All()).GuestSettings);
        Assert.Null(await AccessOf("next"));

        const string Lost = "allow_commands: true -> not set";
        var copied = Assert.Single(await Audit("put-guest-settings"));
        Assert.Equal($"{to.Id} it takes the place of another machine: allow_commands: not set -> true", copied);
        Assert.Equal(
            [
                $"{from.Id} a different guest has its VMID: {Lost}", $"{to.Id} a different guest has its VMID: {Lost}",
                $"{to.Id} its machine was forgotten or replaced: {Lost}",
            ],
            await Audit("delete-guest-settings"));
    }

    [Fact]
    public async Task A_tag_in_Proxmox_that_moves_a_guest_under_settings_is_told_once_each_time_also_over_a_restart()
    {
        fleet.Watches = true;
        var (shop, wiki) = (Guest("shop", "media"), Guest("wiki"));
        await fleet.Add(new Group("media") { Tags = ["media"] });
        await fleet.Add(new Group("plain") { Tags = ["plain"] });
        var cluster = await fleet.AddCluster(1, shop, wiki);
        var id = (await fleet.Machine("wiki")).Id;

        // As after an upgrade: the last roster has the members of a group with settings, and nobody was told of them.
        var history = fleet.Services.GetRequiredService<IComplianceHistory>();
        await fleet.Until(() => history.Rosters(DateOnly.MaxValue, [cluster.Value]), found => found is [{ Guests.Count: 2 }], "a roster");
        await Set("group:media", Commands);

        var alert = Assert.Single(await Tag(["media", "plain"], alerts: 1));
        Assert.EndsWith("wiki has joined group media, which allows commands as root", alert.Text);
        Assert.Equal(id, alert.Machine);

        await fleet.Restart(whileOff: _ => fleet.Agents[0].Host.Guests = [shop, wiki]);
        await Tag([], alerts: 2);
        await Tag(["media"], alerts: 3);
        Assert.True((await Audit("join-group")).Length > 1);
        await fleet.Restart();
        await fleet.Pass(TimeSpan.FromSeconds(5));

        await fleet.OpenAlerts(MemberChange.Kind, 3);
        Assert.Equal(Enumerable.Repeat($"{id} wiki has joined group media, which allows commands as root", 2), await Audit("join-group"));
        Assert.Equal([$"{id} wiki has left group media, which allows commands as root"], await Audit("leave-group"));

        async Task<Alert[]> Tag(string[] tags, int alerts)
        {
            fleet.Agents[0].Host.Guests = [shop, wiki with { Tags = tags }];
            await fleet.ConnectHosts();
            return await fleet.OpenAlerts(MemberChange.Kind, alerts);
        }
    }

    private async Task<string[]> Audit(string action)
    {
        var records = await fleet.Grains.GetGrain<IHistoryGrain>(0).FindAudit(new(100) { Action = action, OldestFirst = true });
        return [.. records.Select(record => $"{record.Entry.Target} {record.Entry.Detail}")];
    }

    private async Task Set(string scope, GuestSettings settings) => Assert.Null(await Groups.SetGuestSettings(scope, settings));

    private async Task<GuestAccess?> AccessOf(string name) => (await fleet.Machine(name)).Access;

    private async Task Annotate(string name, AnnotationChange change)
    {
        var target = await fleet.Machine(name);
        Assert.Null(await fleet.Grains.GetGrain<IClusterGrain>(target.Cluster.Value).AnnotateGuest(target.Guest!.Vmid, change));
    }
}
