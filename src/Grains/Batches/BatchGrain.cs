using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

[GrainType("batch")]
internal sealed partial class BatchGrain(
    [PersistentState("batch")] IPersistentState<BatchState> stored,
    IOperationHistory history,
    PatchSettings settings,
    IOptions<NodeOptions> nodes,
    DependencyCache dependencies,
    Announcer changes,
    TimeProvider clock,
    ILogger<BatchGrain> logger) : Grain, IBatchGrain
{
    private IGrainTimer? timer;
    private int next;
    private int pause;

    private GuestAgentRetries Retries => field ??= new(GrainFactory, clock);

    private BatchGuests Guests => field ??= new(GrainFactory, dependencies, clock);

    private DependencyTurns Turns => field ??= new(Guests, new(GrainFactory, history), clock);

    private RunChecker Checker => field ??= new(GrainFactory, history, Statuses, Guests, nodes.Value.GuestJobsAtOnce, clock);

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        StartTimer();
        return Task.CompletedTask;
    }

    public async Task Start(BatchState asked)
    {
        if (stored.State.Id is null)
        {
            // On the list first: one too many there is dropped, one that is missing would be forgotten by a restart.
            await Unfinished.Add(asked.Id!.Value);
            await Store(BatchMachine.Start(stored.State, asked));
        }

        StartTimer();
        if (stored.State.Alone is { } operation)
        {
            await OpenAlone(operation);
        }
    }

    public async Task Resume()
    {
        if (BatchMachine.HasWork(stored.State))
        {
            StartTimer();
        }
        else
        {
            // A restart came between the last start and its removal, or between the list and the batch.
            await Finish();
        }
    }

    public Task<PlannedBatch?> Planned() =>
        Task.FromResult(BatchMachine.IsEarly(stored.State, clock.GetUtcNow()) ? PlannedBatch.Of(stored.State) : null);

    public async Task<BatchProgress?> Cancel()
    {
        if (stored.State.Id is null)
        {
            return null;
        }

        // What has not been started never is; then what was started. Asking again after a crash in between is harmless.
        await Store(BatchMachine.Cancel(stored.State));
        var alive = (await history.StatusesOf(stored.State.Id!.Value)).Where(one => !one.Value.IsFinal()).Select(one => JobId.Parse(one.Key)).ToArray();
        foreach (var some in alive.Chunk(AtOnce))
        {
            await Task.WhenAll(some.Select(CancelOne));
        }

        await CancelDownload();
        return await Get();
    }

    private async Task CancelOne(JobId id)
    {
        if (await GrainFactory.GetGrain<IOperationGrain>(id.Value).Get() is { } operation && !operation.Status.IsFinal())
        {
            await GrainFactory.NodeOf(operation).Cancel(id);
        }
    }

    public async Task<BatchProgress?> Get()
    {
        var batch = stored.State;
        if (batch.Id is not { } id)
        {
            return null;
        }

        // A row is there before its target counts as started: one that is missing has been dropped for its age.
        var statuses = await history.StatusesOf(id);
        return new(batch, [.. batch.Targets.Select(target => statuses.TryGetValue(target.Operation.Value, out var status)
            && target.Step is BatchStep.Started ? status : (OperationStatus?)null)])
        {
            Waits = waits,
        };
    }

    public async Task Forget()
    {
        if (stored.State.Id is not { } id || BatchMachine.HasWork(stored.State))
        {
            return;
        }

        await Unfinished.Remove(id);
        await stored.ClearStateAsync();
        DeactivateOnIdle();
    }

    // A batch goes with its last operation. One that has none, or is only the place of one, would stay for ever.
    private async Task Finish()
    {
        var id = JobId.Parse(this.GetPrimaryKeyString());
        if (stored.State.Alone is not null)
        {
            await stored.ClearStateAsync();
        }
        else if (stored.State.Id is not null && stored.State.Targets.All(target => target.Step is BatchStep.Refused))
        {
            await Unfinished.KeepEmpty(id);
        }

        await Unfinished.Remove(id);
    }

    private Task Store(BatchState next) => stored.Replace(next, this, changes, new(ChangeKind.Batch, Id: this.GetPrimaryKeyString()));

    private IUnfinishedBatchesGrain Unfinished => GrainFactory.GetGrain<IUnfinishedBatchesGrain>(0);

    private void StartTimer()
    {
        if (timer is null && BatchMachine.HasWork(stored.State))
        {
            timer = this.RegisterGrainTimer(Advance, new GrainTimerCreationOptions(TimeSpan.Zero, Period) { KeepAlive = true });
        }
    }

    /// <summary>Starts the next ones. What it does not get to comes with a later tick, what fails is tried again: an operation is started once per id.</summary>
    private async Task Advance()
    {
        if (BatchMachine.IsEarly(stored.State, clock.GetUtcNow()))
        {
            await StartDownload();
            return;
        }

        if (pause > 0)
        {
            pause--;
            return;
        }

        try
        {
            var before = stored.State;
            var rules = await GrainFactory.ReadGroups();
            if (await FindGroups(rules))
            {
                await Store(await Turns.TakeTurnsIfNeeded(stored.State));
                await Store(await Checker.AddDependentChecks(stored.State));
                await Store(await Checker.Advance(stored.State));
                await (stored.State.TakesTurns ? TakeTurns(rules) : StartAll());
            }

            if (!BatchMachine.HasWork(stored.State))
            {
                await Finish();
                timer?.Dispose();
                timer = null;
            }
            else if (ReferenceEquals(before, stored.State) && !before.TakesTurns && !before.HasChecksLeft && !Retries.IsWaiting)
            {
                pause = TicksOfPause; // full outboxes empty slowly
            }
        }
        catch (Exception failure)
        {
            // The tick is a loop's turn. After a failed write this activation ends; the timer of the next one goes on.
            LogNotAdvanced(this.GetPrimaryKeyString(), failure);
            pause = TicksOfPause;
        }
    }

    private async Task StartAll()
    {
        for (var done = 0; done < PerTick && BatchMachine.Next(stored.State, next, AtOnce) is { Count: > 0 } some; done += some.Count)
        {
            next = IndexAfter(some[^1]);

            // Started before, and the answer was lost, perhaps a moment ago: an ended one must not be queued again.
            var started = await history.StatusesOf(stored.State.Id!.Value);
            var tried = await Task.WhenAll(some.Select(target => TryStart(target, started)));
            await Store(
                BatchMachine.Tried(stored.State, tried.Where(one => one.Known).ToDictionary(one => one.Operation, one => one.Refusal)));
        }
    }

    private int IndexAfter(BatchTarget target)
    {
        for (var i = 0; i < stored.State.Targets.Count; i++)
        {
            if (stored.State.Targets[i].Operation == target.Operation)
            {
                return i + 1;
            }
        }

        return 0;
    }

    private async Task<(JobId Operation, bool Known, Refusal? Refusal)> TryStart(BatchTarget target, IReadOnlyDictionary<string, OperationStatus> started)
    {
        try
        {
            if (started.ContainsKey(target.Operation.Value))
            {
                return (target.Operation, true, null);
            }

            if (WasLookedAtLately(target.Operation) || Retries.IsWaitingFor(target.AgentId)
                || (stored.State.Restart is null && await GrainFactory.MustUpdatesWait()))
            {
                return (target.Operation, false, null);
            }

            // A schedule queues nothing for a silent host: the target stays waiting, and is skipped if the host does not come back.
            var (found, gone) = await Find(target);
            if (found is null || (target.Via is not null && !found.Node.IsReporting))
            {
                return (target.Operation, gone is not null, gone);
            }

            // The server's own guest is recognised at its first turn. From the next tick on, it waits for the others.
            if (stored.State.Order!.RebootsServer && ServerMachine.Is(found) && rebootsOfServer.Add(target.Operation))
            {
                return (target.Operation, false, null);
            }

            if (stored.State.Restart is null && Retries.Start(found))
            {
                return (target.Operation, false, null);
            }

            if (await Turns.RefuseIfProviderIsBroken(stored.State, target) is { } broken)
            {
                return (target.Operation, true, broken);
            }

            var entry = await Prepare(stored.State, target, found);
            if (!entry.IsRefused && entry.Value.Operation.Work is WorkKind.Reboot)
            {
                var (isKnown, refusal) = await TryReboot(entry.Value);
                return (target.Operation, isKnown, refusal);
            }

            return (target.Operation, true, entry.IsRefused ? entry.Refusal : (await GrainFactory.Queue(entry.Value)).Refusal);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            LogNotStarted(target.AgentId, target.Operation.Value, failure);
            return (target.Operation, false, null);
        }
    }

    // Neither target nor refusal: a host that can't be read just now may have it. One that became readable meanwhile is asked once more.
    private async Task<(Target? Found, Refusal? Gone)> Find(BatchTarget target)
    {
        if (await GrainFactory.Find(target.AgentId, ClusterScope.All) is [var found])
        {
            return (found, null);
        }

        var unread = target is { Vmid: not null, Cluster: { } cluster }
            && await GrainFactory.GetGrain<IClusterGrain>(cluster.Value).HasUnreadNode();
        return unread || await GrainFactory.Find(target.AgentId, ClusterScope.All) is [_]
            ? (null, null)
            : (null, new("not-found", $"There is no host or guest '{target.AgentId}' any more."));
    }

    private async Task<Outcome<OutboxEntry>> Prepare(BatchState batch, BatchTarget target, Target found)
    {
        var (order, now) = (BatchMachine.OrderFor(batch, target, found), clock.GetUtcNow());
        if (batch.Restart is { } reason)
        {
            var restart = BatchMachine.Restart(target.Operation, found, order, reason, now);
            if (restart.IsRefused || !order.ChecksRestart)
            {
                return restart;
            }

            var scopes = (await GrainFactory.GetGrain<IGroupsGrain>(0).All()).Protections;
            return CheckedReboots.Of(restart.Value, found, scopes, target.Groups ?? [], rebootsOfServer.Contains(target.Operation));
        }

        // A person may update a machine that is worse, to fix it. If that has not helped, nothing more is installed on top.
        if (batch.Disturbs && BatchSources.IsFurther(batch, target)
            && FollowUpProbes.WatchOf(await GrainFactory.Inside(found))?.LeftAlone(found.Guest?.Name ?? found.Node.Name.Value) is { } worse)
        {
            return worse;
        }

        var held = target.Plan is { } plan
            ? order.HeldTo(plan, await GrainFactory.GetGrain<IOperationGrain>(plan.Value).Get(), (await GrainFactory.Inside(found)).Id)
            : order;
        return held.IsRefused ? held.Refusal : await GrainFactory.PreparePatch(settings, target.Operation, found, held.Value, now);
    }

    [LoggerMessage(2301, LogLevel.Warning, "Batch {Batch} could not go on, trying again", EventName = "BatchNotAdvanced")]
    private partial void LogNotAdvanced(string batch, Exception failure);

    [LoggerMessage(2302, LogLevel.Warning, "{Target}: operation {Operation} could not be started, trying again", EventName = "BatchTargetNotStarted")]
    private partial void LogNotStarted(string target, string operation, Exception failure);

    private const int AtOnce = 100;
    private const int PerTick = 500; // so that who cancels waits for some seconds at most
    private const int TicksOfPause = 5;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
}
