using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Batches;

/// <summary>
/// Checks the health of guests before and after a batch: all of them for a scheduled run, and otherwise the <see cref="DependentChecks"/>.
/// Only the stage is stored: the ids of the checks follow from the batch, so their progress is read from the history again after a crash.
/// </summary>
internal sealed class RunChecker(
    IGrainFactory grains,
    IOperationHistory history,
    Func<Task<IReadOnlyDictionary<string, OperationStatus>>> readStatuses,
    BatchGuests guests,
    int perHost,
    TimeProvider clock)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(30);

    // Agents need a moment to reconnect after the server's own guest has rebooted as the last step of the run.
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromMinutes(3);

    // Work that waits for an offline host or a full group may not end before the window does.
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(10);

    private readonly DateTimeOffset activatedAt = clock.GetUtcNow();
    private readonly Dictionary<JobId, DateTimeOffset> firstSeen = [];
    private readonly HashSet<JobId> skipped = [];
    private HashSet<NodeKey>? unreported;
    private DateTimeOffset? idleSince;
    private Dictionary<string, string>? changed;
    private bool hasLookedForDependents;

    /// <summary>Adds the checks of dependent guests to a batch that may isolate their providers.</summary>
    public async Task<BatchState> AddDependentChecks(BatchState batch)
    {
        if (hasLookedForDependents || !DependentChecks.MayBeNeeded(batch))
        {
            return batch;
        }

        var scopes = (await grains.GetGrain<IGroupsGrain>(0).All()).Protections;
        var asked = batch.Order!.Protection ?? new();
        var isolated = batch.Targets.Where(target => target.Step is BatchStep.Waiting)
            .Select(target => (Target: target, Policy: asked.Over(ProtectionScopes.Of(scopes, target.AgentId, target.Groups ?? []))))
            .Where(candidate => candidate.Policy.Isolate is true);
        ConnectedGuests? known = null;
        var dependents = new HashSet<ConnectedGuest>(ReferenceEqualityComparer.Instance);
        foreach (var (target, policy) in isolated)
        {
            known ??= await guests.Get(batch, MaxAge);
            var affected = DependentChecks.ListAffected(known, target.AgentId, policy).ToArray();
            if (affected.Length > 0 && await MayIsolate(target.Plan ?? batch.Order.Plan?.Operation))
            {
                dependents.UnionWith(affected);
            }
        }

        var repairable = new List<string>();
        foreach (var dependent in dependents)
        {
            if (DependentChecks.MayRepair(dependent, (await ReadProtection(batch, dependent)).Order.Policy))
            {
                repairable.Add(dependent.Guest.Id);
            }
        }

        hasLookedForDependents = true;
        var checks = new RunChecks(RunCheckStage.Before, clock.GetUtcNow())
        {
            Dependents = [.. dependents.Select(dependent => dependent.Guest.Id)],
            Repairable = repairable,
        };
        return dependents.Count is 0 ? batch : batch with { Checks = checks, TakesTurns = true };
    }

    /// <summary>Queues the checks that are due, and returns the batch in its next stage once the present one is over.</summary>
    public async Task<BatchState> Advance(BatchState batch)
    {
        if (batch.Checks is not { } checks)
        {
            return batch;
        }

        var now = clock.GetUtcNow();
        var stage = checks.Stage switch
        {
            // These limits ask nobody, so they also end a stage in which every call to some host fails.
            RunCheckStage.Before or RunCheckStage.Discovery when now >= RunCheckJobs.FindDeadlineBefore(batch) => RunCheckStage.Work,
            RunCheckStage.After when now - FindStart(checks) >= RunCheckJobs.AllAfterTimeout => RunCheckStage.Done,
            RunCheckStage.Before => await CheckBefore(batch, now),
            RunCheckStage.Discovery => await AwaitInventories(checks.Since, now),
            RunCheckStage.Work => await AwaitWork(batch, now),
            RunCheckStage.After => await CheckAfter(batch, now),
            _ => RunCheckStage.Done,
        };
        if (stage == checks.Stage)
        {
            return batch;
        }

        guests.Invalidate();
        return batch with { Checks = checks.MoveTo(stage, now) };
    }

    // Without a plan, any update may include an application.
    private async Task<bool> MayIsolate(JobId? plan) =>
        plan is null || await history.Find(plan.Value.Value) is not { } check || Isolations.AreExpectedAfter(check);

    private static IEnumerable<ConnectedGuest> ListChosen(BatchState batch, ConnectedGuests known) =>
        batch.Checks!.Dependents?.Select(known.Find).OfType<ConnectedGuest>() ?? known.All;

    private async Task<RunCheckStage> CheckBefore(BatchState batch, DateTimeOffset now)
    {
        if (!BatchMachine.HasWaiting(batch))
        {
            return RunCheckStage.Work;
        }

        var statuses = await history.StatusesOf(RunChanges.DeriveChecksBefore(batch.Id!.Value));
        var checkable = ListChosen(batch, await guests.Get(batch, MaxAge)).Where(RunCheckJobs.CanCheck).ToArray();
        var all = checkable.Select(guest => Check.Of(guest, RunCheckJobs.IdBefore(batch, guest), statuses));
        var unfinished = all.Where(check => IsUnfinished(check, RunCheckJobs.BeforeTimeout / 2, now)).ToArray();
        if (unfinished is [] && batch.ChecksDependents)
        {
            return RunCheckStage.Work;
        }

        if (unfinished is [])
        {
            // The order of the work should know the connections that these checks have caused.
            unreported = [.. checkable.Where(guest => guest.Target.Guest is not null).Select(NodeOf)];
            await Portions.Ask(unreported, node => grains.GetGrain<INodeGrain>(node.ToString()).Discover(new(null) { HostOnly = true }));
            return batch.Targets.Count > 1 ? RunCheckStage.Discovery : RunCheckStage.Work;
        }

        await Queue(unfinished, Prepare);
        return RunCheckStage.Before;

        async Task<OutboxEntry?> Prepare(ConnectedGuest guest) =>
            RunCheckJobs.PrepareBefore(batch, guest, (await ReadProtection(batch, guest)).Order, now).Value;
    }

    private async Task<RunCheckStage> AwaitInventories(DateTimeOffset askedAt, DateTimeOffset now)
    {
        foreach (var node in unreported?.ToArray() ?? [])
        {
            var inventory = await grains.GetGrain<INodeGrain>(node.ToString()).Inventory();
            if (inventory.Report?.AskedAt >= askedAt)
            {
                // The hub tells the cluster too, but perhaps only after the order has been read.
                await grains.GetGrain<IClusterGrain>(node.Cluster.Value).RecordInventory(node.Node, inventory);
                unreported!.Remove(node);
            }
        }

        var isOver = unreported is { Count: 0 } || (now - askedAt).Duration() >= DiscoveryTimeout;
        return isOver ? RunCheckStage.Work : RunCheckStage.Discovery;
    }

    private async Task<RunCheckStage> AwaitWork(BatchState batch, DateTimeOffset now)
    {
        var statuses = await readStatuses();
        var unended = batch.Targets.Where(target => BatchSources.IsUnended(target, statuses)).ToArray();
        if (unended is not [])
        {
            idleSince = await IsAnyRunning(batch, unended, statuses) ? null : idleSince ?? now;
            if (idleSince is null || now - idleSince < IdleTimeout)
            {
                return RunCheckStage.Work;
            }
        }

        // An isolation cuts connections even if nothing is installed. After a long wait, the first results would be too old to compare.
        if (batch.ChecksDependents)
        {
            var hasUpdated = BatchMachine.HasStarted(batch) && statuses.Values.Any(status => status.IsFinal());
            return hasUpdated ? RunCheckStage.After : RunCheckStage.Done;
        }

        if ((await ReadChanged(batch)).Count > 0)
        {
            return RunCheckStage.After;
        }

        idleSince = null;
        return unended is [] ? RunCheckStage.Done : RunCheckStage.Work;
    }

    private async Task<bool> IsAnyRunning(BatchState batch, BatchTarget[] unended, IReadOnlyDictionary<string, OperationStatus> statuses)
    {
        var known = await guests.Get(batch, IdleTimeout / 2);
        return unended.Any(target => statuses.ContainsKey(target.Operation.Value)
            && known.Find(target.AgentId)?.Target.Node.IsReporting is not false);
    }

    private async Task<RunCheckStage> CheckAfter(BatchState batch, DateTimeOffset now)
    {
        var known = await guests.Get(batch, MaxAge);
        var before = await history.StatusesOf(RunChanges.DeriveChecksBefore(batch.Id!.Value));
        var after = await history.StatusesOf(RunChanges.DeriveChecksAfter(batch.Id.Value));
        var awaitsHosts = now - FindStart(batch.Checks!) < ReconnectTimeout;
        var compared = ListChosen(batch, known)
            .Where(guest => Check.Of(guest, RunCheckJobs.IdBefore(batch, guest), before).HasSucceeded).ToArray();
        var unfinished = compared.Select(guest => Check.Of(guest, RunCheckJobs.IdAfter(batch, guest), after))
            .Where(check => IsUnfinished(check, RunCheckJobs.AfterTimeout, now))
            .Where(check => check.Guest.Target.Node.IsReporting || awaitsHosts).ToArray();

        // Right after a start of the server, the guests of a host whose report is not read yet are missing.
        var areGuestsMissing = compared.Length < before.Values.Count(status => status is OperationStatus.Succeeded)
            && awaitsHosts && await grains.HasUnreadNode(batch.Targets.Select(target => target.Cluster).OfType<ClusterId>().Distinct());
        if (unfinished is [] && !areGuestsMissing)
        {
            return RunCheckStage.Done;
        }

        // Providers go first, because the repair of an application also fixes its proxy.
        var progress = unfinished.ToDictionary(
            check => check.Guest.Guest.Id, check => check.Status is null ? GuestProgress.Waiting : GuestProgress.Running);
        var waits = known.FindWaits(progress, followsStartupOrder: false);
        var due = unfinished.Where(check => !waits.ContainsKey(check.Guest.Guest.Id) && check.Guest.Target.Node.IsReporting);
        changed ??= await ReadChanged(batch);
        await Queue([.. due], guest => PrepareAfter(batch, known, guest, now));
        return RunCheckStage.After;
    }

    private async Task<OutboxEntry?> PrepareAfter(BatchState batch, ConnectedGuests known, ConnectedGuest guest, DateTimeOffset now)
    {
        // A guest that its own update has marked has its own alert and checks. The cluster's copy of that mark may be a moment behind.
        var ledger = await grains.ReadLedger(NodeOf(guest), guest.Target.Guest?.Vmid);
        var mayBeBooting = changed!.ContainsKey(guest.Target.Id);
        if (ledger.Watch is { IsUnhealthy: true } || !(RunCheckJobs.CanCheck(guest) || mayBeBooting) || await HasOtherWork(batch, guest))
        {
            return null;
        }

        var hasChangedProvider = known.WalkProviders(guest).Any(provider => changed.ContainsKey(provider.Target.Id));
        var others = changed.Where(other => !hasChangedProvider && other.Key != guest.Target.Id).Select(other => other.Value);
        var (order, neverRestarted) = await ReadProtection(batch, guest);
        return RunCheckJobs.PrepareAfter(batch, guest, order, neverRestarted, others.Order(StringComparer.Ordinal), now).Value;
    }

    // Work from outside the run has its own health checks, and has made the results from before the run obsolete.
    private async Task<bool> HasOtherWork(BatchState batch, ConnectedGuest guest)
    {
        foreach (var kind in (OperationKind[])[OperationKind.Patch, OperationKind.Reboot, OperationKind.Rollback])
        {
            var query = new OperationQuery(kind, 0, MostOtherTasks) { Target = guest.Target.Id, Since = batch.BeginsAt };
            if ((await history.List(query)).Operations.Any(task => task.Batch != batch.Id && RunChanges.HasChangedGuest(task)))
            {
                return true;
            }
        }

        return false;
    }

    // The names of the machines that the batch has changed, by their ids.
    private async Task<Dictionary<string, string>> ReadChanged(BatchState batch)
    {
        var kind = batch.Work is WorkKind.Reboot ? OperationKind.Reboot : OperationKind.Patch;
        var tasks = (await history.List(new(kind, 0, BatchState.MaxTargets) { Batch = batch.Id })).Operations;
        if (batch.Alone is not null && await history.Find(batch.Alone.Id.Value) is { } alone)
        {
            tasks = [alone];
        }

        return tasks.Where(RunChanges.HasChangedGuest).DistinctBy(task => task.Target).ToDictionary(task => task.Target, task => task.Name);
    }

    private async Task<(ProtectionOrder Order, string[] NeverRestarted)> ReadProtection(BatchState batch, ConnectedGuest guest)
    {
        var settings = await grains.GetGrain<IGroupsGrain>(0).All();
        var groups = await grains.GroupsOf(settings.Rules, guest.Target);
        var order = ProtectionScopes.ProbesAlone(batch.Order!.RequestedBy, guest.Target, settings.Protections, groups);
        return (order, ProtectionScopes.NeverRestarted(settings.Protections, guest.Target, groups));
    }

    // A host gets only a few checks at a time, so that a person's request does not queue behind those of all its guests.
    private async Task Queue(Check[] checks, Func<ConnectedGuest, Task<OutboxEntry?>> prepare)
    {
        var due = checks.GroupBy(check => NodeOf(check.Guest))
            .SelectMany(ofHost => ofHost.OrderBy(check => check.Status is null).Take(2 * perHost)).Where(check => check.Status is null);
        var answers = await Portions.Ask(due.Take(MostPerTick), async check => (check.Id, IsQueued: await TryQueue(check)));
        skipped.UnionWith(answers.Where(answer => !answer.IsQueued).Select(answer => answer.Id));

        async Task<bool> TryQueue(Check check) => await prepare(check.Guest) is { } entry && !(await grains.Queue(entry)).IsRefused;
    }

    // One guest that hangs must not hold up the run.
    private bool IsUnfinished(Check check, TimeSpan timeout, DateTimeOffset now)
    {
        if (check.Status is not { } status)
        {
            return !skipped.Contains(check.Id);
        }

        firstSeen.TryAdd(check.Id, now);
        return !status.IsFinal() && now - firstSeen[check.Id] < timeout;
    }

    private DateTimeOffset FindStart(RunChecks checks) => checks.Since > activatedAt ? checks.Since : activatedAt;

    private static NodeKey NodeOf(ConnectedGuest guest) => new(guest.Target.Cluster, guest.Target.Node.Name);

    private const int MostPerTick = 500;
    private const int MostOtherTasks = 10;

    private sealed record Check(ConnectedGuest Guest, JobId Id, OperationStatus? Status)
    {
        public bool HasSucceeded => Status is OperationStatus.Succeeded;

        public static Check Of(ConnectedGuest guest, JobId id, IReadOnlyDictionary<string, OperationStatus> statuses) =>
            new(guest, id, statuses.TryGetValue(id.Value, out var status) ? status : null);
    }
}
