using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Upgrades;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Clusters;

[GrainType("agent-upgrades")]
internal sealed class AgentUpgradesGrain([PersistentState("upgrades")] IPersistentState<AgentUpgrades> stored, TimeProvider clock)
    : Grain, IAgentUpgradesGrain
{
    private IGrainTimer? timer;

    public override Task OnActivateAsync(CancellationToken cancellationToken) => Resume();

    public async Task<OperationRecord> Add(OutboxEntry upgrade)
    {
        await DropEnded(); // an earlier failure must not stop the retry
        var version = ((UpgradeAgent)upgrade.Job).Version;
        await Cancel(one => ((UpgradeAgent)one.Job).Version != version,
            $"The server has been upgraded to version {version} in the meantime.");
        var known = stored.State.Waiting.FirstOrDefault(one => one.Operation.Agent == upgrade.Operation.Agent);
        if (known is null)
        {
            await stored.Replace(stored.State with { Waiting = [.. stored.State.Waiting, upgrade] }, this);
        }

        await Resume();
        return (await (await Opened(known ?? upgrade)).Get())!;
    }

    public Task Forget(NodeName node) => Cancel(one => one.Operation.Node == node, $"Host {node} was removed from NannyOrleans.");

    public Task<bool> IsUnderWay() => Task.FromResult(stored.State.Waiting is [{ Job.StartBy: not null }, ..]);

    public Task Resume()
    {
        if (stored.State.Waiting is not [])
        {
            timer ??= this.RegisterGrainTimer(Advance, new GrainTimerCreationOptions(TimeSpan.Zero, Period) { KeepAlive = true });
        }

        return Task.CompletedTask;
    }

    private async Task Advance()
    {
        await DropEnded();
        if (stored.State.Waiting is [])
        {
            timer?.Dispose();
            timer = null;
            return;
        }

        if (!stored.State.IsCleared && !await Clear())
        {
            await Report(stored.State.Waiting[0], JobOutcome.Accepted, "the cluster's rolling update to end");
            return;
        }

        var first = stored.State.Waiting[0];
        var node = GrainFactory.GetGrain<INodeGrain>(new NodeKey(first.Operation.Cluster, first.Operation.Node).ToString());
        if (clock.GetUtcNow() > first.Job.StartBy + AgentUpgrades.UpgradeTimeout)
        {
            await node.Cancel(first.Job.Id);
            await Report(first, JobOutcome.Interrupted, $"The agent of {first.Operation.Node} has not reported a result in time.");
        }
        else if (!await node.IsAgent(first.Operation.Agent!.Value))
        {
            await node.Cancel(first.Job.Id);
            await Report(first, JobOutcome.Cancelled, $"The agent of {first.Operation.Node} was revoked or replaced.");
        }
        else
        {
            await node.Enqueue(first); // again with each tick, which changes nothing; a full outbox empties
        }
    }

    // A campaign is stored before it asks here, and the claim is stored before the campaign is asked for: one of the two sees the other.
    private async Task<bool> Clear()
    {
        if (!await IsUnderWay() && await HasConflict())
        {
            return false;
        }

        await stored.Replace(stored.State.Claim(clock.GetUtcNow()), this);
        await stored.Replace(await HasConflict() ? stored.State.Claim(null) : stored.State with { IsCleared = true }, this);
        return stored.State.IsCleared;
    }

    private async Task<bool> HasConflict()
    {
        var first = stored.State.Waiting[0].Operation;
        var campaign = await GrainFactory.GetGrain<IClusterPatchOrchestrator>(first.Cluster.Value).Get();
        return await GrainFactory.HasConflictInCluster(WorkType.AgentUpgrade, new(first.Cluster, first.Node), first.Id, campaign, clock);
    }

    private async Task DropEnded()
    {
        if (stored.State.Waiting is not [var first, ..] || await (await Opened(first)).Get() is not { CompletedAt: not null } ended)
        {
            return;
        }

        var rest = stored.State.Waiting.Skip(1).ToArray();
        if (ended.Status is not OperationStatus.Succeeded)
        {
            await Task.WhenAll(rest.Select(one => Report(one, JobOutcome.Cancelled, $"The upgrade on {ended.Node} did not succeed.")));
            rest = [];
        }

        await stored.Replace(new AgentUpgrades { Waiting = rest }, this);
    }

    // An upgrade that has its turn ends at its node.
    private async Task Cancel(Func<OutboxEntry, bool> isMeant, string reason)
    {
        foreach (var upgrade in stored.State.Waiting.Where(one => one.Job.StartBy is null && isMeant(one)))
        {
            await Report(upgrade, JobOutcome.Cancelled, reason);
            await stored.Replace(stored.State with { Waiting = [.. stored.State.Waiting.Except([upgrade])] }, this);
        }
    }

    private async Task Report(OutboxEntry upgrade, JobOutcome outcome, string detail) =>
        await (await Opened(upgrade)).Report(new(upgrade.Job.Id, outcome, detail));

    private async Task<IOperationGrain> Opened(OutboxEntry upgrade)
    {
        var operation = GrainFactory.GetGrain<IOperationGrain>(upgrade.Job.Id.Value);
        await operation.Open(upgrade.Operation);
        return operation;
    }

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
}
