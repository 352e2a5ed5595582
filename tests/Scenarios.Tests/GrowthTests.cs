using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Jobs;
using Orleans.Storage;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The ceilings in docs/development/ceilings.md that only running grains can show.</summary>
public sealed class GrowthTests : IAsyncLifetime
{
    private InProcessFleet fleet = null!;

    private IGrainStorage Storage => fleet.Services.GetRequiredService<IGrainStorage>();

    public async ValueTask InitializeAsync() => fleet = await InProcessFleet.Start();

    public ValueTask DisposeAsync() => fleet.DisposeAsync();

    [Fact]
    public async Task The_id_of_a_batch_without_an_operation_goes_after_400_days()
    {
        await fleet.AddCluster(1, Guest("web"));
        var id = await fleet.StartBatch(PatchMode.Apply, startAt: fleet.Now.AddDays(1));
        await fleet.Grains.GetGrain<IBatchGrain>(id.Value).Cancel();
        var ended = await fleet.Until(Batches, state => state.Batches is [], "the batch to finish");
        Assert.Equal(id, Assert.Single(ended.Empty));

        await fleet.Restart(offUntil: fleet.Now.AddDays(401));

        await fleet.Until(Batches, state => state.Empty is [], "the id to be removed");

        async Task<UnfinishedBatchesState> Batches() =>
            (await Read<UnfinishedBatchesState>("batches", fleet.Grains.GetGrain<IUnfinishedBatchesGrain>(0))).State!;
    }

    [Fact]
    public async Task A_batch_has_one_claim_in_the_line_until_it_ends()
    {
        var release = new TaskCompletionSource<bool>();
        fleet.AtWork = _ => release.Task;
        await fleet.Add(new Group("db") { Tags = ["db"], MaxUnavailable = 1 });
        await fleet.AddCluster(1, Guest("a", "db"), Guest("b", "db"));
        var id = await fleet.StartBatch(PatchMode.Apply);
        var busy = await fleet.Until(Line, line => line.Claims is not [], "the batch's claim");
        Assert.Equal(id.Value, Assert.Single(busy.Claims).Owner);

        release.SetResult(true);
        await fleet.BatchEnd(id);

        await fleet.Until(Line, line => line.Claims is [], "the claim to be removed");

        async Task<GroupLine> Line() => (await Read<GroupLine>("line", fleet.Grains.GetGrain<IGroupsGrain>(0))).State!;
    }

    [Fact]
    public async Task Held_operations_of_an_earlier_release_are_cleared_and_none_is_added()
    {
        await fleet.AddCluster(1, Guest("web"));
        var earlier = await Prepare("web");
        var held = new HeldOperations { Waiting = [new(earlier.Job, earlier.Operation, null, null, [])] };
        await Storage.WriteStateAsync("held", Held().GetGrainId(), new GrainState<HeldOperations>(held));

        await fleet.Restart();
        await fleet.End(earlier.Job.Id);
        await fleet.Until(Row, row => !row.RecordExists, "the state to be cleared");

        var later = await Prepare("web");
        Assert.Null((await Held().Add(later)).Refusal);
        Assert.False((await Row()).RecordExists);
        await fleet.End(later.Job.Id);

        IHeldOperationsGrain Held() => fleet.Grains.GetGrain<IHeldOperationsGrain>(0);

        Task<GrainState<HeldOperations>> Row() => Read<HeldOperations>("held", Held());
    }

    [Fact]
    public async Task Targets_rules_and_mutes_are_refused_beyond_their_number()
    {
        var alerting = fleet.Grains.Alerting();
        for (var number = 0; number < 201; number++)
        {
            await alerting.PutTarget($"t{number}", new() { Kind = "webhook" });
            await alerting.PutRule($"r{number}", new());
            await alerting.PutMute($"m{number}", new() { Until = fleet.Now.AddDays(1) });
        }

        var settings = await alerting.Get();
        Assert.Equal((200, 200, 200), (settings.Targets.Count, settings.Rules.Count, settings.Mutes.Count));
        Assert.Equal("too-many", (await alerting.PutRule("more", new()))?.Code);
    }

    [Fact]
    public async Task The_fleet_has_one_id_for_a_cluster_or_machine_until_it_is_forgotten()
    {
        var cluster = await fleet.AddCluster(2); // each host adds the id
        var machine = await fleet.AddAgentInside(Guest("backup"));
        var index = fleet.Grains.GetGrain<IFleetGrain>(0);
        Assert.Equal([cluster, machine], await index.Clusters());

        Assert.Null(await fleet.Grains.Forget(cluster, only: null));
        Assert.Null(await fleet.Grains.Forget(machine, only: null));

        Assert.Empty(await index.Clusters());
    }

    [Fact]
    public async Task A_cluster_keeps_only_its_last_campaign_and_none_of_its_events()
    {
        var cluster = await fleet.AddCluster(1);
        var orchestrator = fleet.Grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);
        var order = new CampaignOrder(PatchMode.Apply, "admin") { Reboot = RebootPolicy.Never, Limits = new() { SettleSeconds = 0 } };
        for (var round = 0; round < 2; round++)
        {
            var id = fleet.NewId();
            Assert.Null((await orchestrator.Start(id, order)).Refusal);

            var ended = await fleet.Until(orchestrator.Get, campaign => campaign is { IsOver: true, News: [] }, "an end without events");

            Assert.Equal(id, ended.Id);
            Assert.Single(ended.Nodes);
            Assert.NotEqual(0, ended.Events);
        }
    }

    private async Task<GrainState<T>> Read<T>(string name, IAddressable grain)
        where T : new()
    {
        var row = new GrainState<T>(new T());
        await Storage.ReadStateAsync(name, grain.GetGrainId(), row);
        return row;
    }

    private async Task<OutboxEntry> Prepare(string name)
    {
        var settings = fleet.Services.GetRequiredService<PatchSettings>();
        var machine = await fleet.Machine(name);
        var entry = await fleet.Grains.PreparePatch(settings, fleet.NewId(), machine, new(PatchMode.Apply, [], "admin"), fleet.Now);
        return entry.Value!;
    }
}
