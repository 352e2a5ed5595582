using NannyOrleans.Domain;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Schedules;

/// <summary>Starts, follows and withdraws the work of a run, under the ids that the run has stored.</summary>
internal sealed class RunWorkers(IGrainFactory grains, IOperationHistory history)
{
    // An ended operation does not change, so each one is read once.
    private Dictionary<JobId, OperationRecord> unsuccessful = [];

    /// <summary>True when a batch has ended, or is long overdue: a host that died at work must not block all later runs.</summary>
    public static bool IsOver(BatchProgress batch, ScheduleRun run, DateTimeOffset now)
    {
        if (batch.IsDone)
        {
            return true;
        }

        var lastStart = run.Open.Max(target => target.StartBy);
        var overdueAt = lastStart?.AddSeconds(2 * run.Schedule.Patch.TimeoutSeconds);
        if (batch.Batch.HasChecksLeft)
        {
            overdueAt += RunCheckJobs.AllAfterTimeout;
        }

        return now > overdueAt && !BatchMachine.HasWaiting(batch.Batch);
    }

    /// <summary>Starts the run's batch unless it exists, and withdraws the targets that have a reason.</summary>
    public async Task<BatchProgress> Batch(ScheduleRun run, ScheduleContext context)
    {
        var now = context.Now;
        var batch = grains.GetGrain<IBatchGrain>(run.Batch!.Value.Value);
        if (await batch.Get() is not { } known)
        {
            await batch.Start(await AddChecks(RunWork.Batch(run, now), run, context));
            return (await batch.Get())!;
        }

        var reasons = run.Open
            .Where(target => target is { Reason: not null, Work: not null })
            .ToDictionary(target => target.Work!.Value, target => target.Reason!);
        if (reasons.Count > 0 && !known.IsDone)
        {
            await batch.Withdraw(reasons, alsoRunning: run.Schedule.CancelsAtEnd && now >= run.Window.End);
        }

        return known;
    }

    /// <summary>
    /// Starts the run's campaigns unless they exist, aborts those that are withdrawn, and gives the run with their progress.
    /// </summary>
    public async Task<ScheduleRun> Campaigns(ScheduleRun run, DateTimeOffset now)
    {
        var clusters = run.Open.GroupBy(host => host.Via.Cluster);
        var outcomes = await Task.WhenAll(clusters.Select(async hosts => (hosts.Key, await Campaign(run, [.. hosts]))));
        var byCluster = outcomes.ToDictionary();
        return run.WithOpen(host =>
        {
            var outcome = byCluster[host.Via.Cluster];
            if (outcome.Value is { } campaign)
            {
                return RunWork.Result(host, campaign, now);
            }

            return host.Skip(outcome.Refusal) with { Work = null };
        });
    }

    /// <summary>Adds the reboot forecasts that the approval of a rolling update needs, or skips it if there is nothing to do.</summary>
    public async Task<ScheduleRun> PrepareApproval(ScheduleRun run, IReadOnlyList<OperationRecord> dryRuns)
    {
        if (run.Schedule.Campaign is not { } order)
        {
            return run;
        }

        var clusters = await Portions.Ask(run.Open.Select(host => host.Via.Cluster).Distinct(), async id =>
        {
            var orchestrator = grains.GetGrain<IClusterPatchOrchestrator>(id.Value);
            return (Id: id, Plan: await orchestrator.Plan(order), Previous: await orchestrator.Get());
        });
        var plans = clusters.ToDictionary(cluster => cluster.Id, cluster => cluster.Plan);
        return EmptyRollingUpdate.SkipApproval(run, dryRuns, plans, clusters.Select(cluster => cluster.Previous))
            .WithOpen(host => PlanReport.AddForecast(host, plans[host.Via.Cluster]));
    }

    /// <summary>Reads the operations of the run's batches, or the patches of its hosts.</summary>
    public async Task<IReadOnlyList<OperationRecord>> Operations(ScheduleRun run)
    {
        var kind = run.Schedule.Action is ScheduleAction.Reboot ? OperationKind.Reboot : OperationKind.Patch;
        var all = new OperationQuery(kind, 0, BatchState.MaxTargets);
        if (run.Batch is { } batch)
        {
            var ofBatch = (await history.List(all with { Batch = batch })).Operations;
            return run.FirstBatch is { } first ? [.. (await history.List(all with { Batch = first })).Operations, .. ofBatch] : ofBatch;
        }

        var patches = new List<OperationRecord>();
        foreach (var host in run.Targets.Where(host => host.Work is not null))
        {
            var page = await history.List(all with { Target = host.Id, Since = run.Window.Start });
            patches.AddRange(page.Operations.Where(operation => operation.Campaign == host.Work));
        }

        return patches;
    }

    /// <summary>Reads the operations of a running batch that have failed or were called off.</summary>
    public async Task<IReadOnlyDictionary<JobId, OperationRecord>> ReadUnsuccessful(BatchProgress batch)
    {
        var ended = batch.Batch.Targets.Zip(batch.Statuses)
            .Where(task => task.Second?.IsFinal() is true && task.Second is not OperationStatus.Succeeded);
        var known = new Dictionary<JobId, OperationRecord>();
        foreach (var id in ended.Select(task => task.First.Operation))
        {
            if ((unsuccessful.GetValueOrDefault(id) ?? await history.Find(id.Value)) is { } operation)
            {
                known[id] = operation;
            }
        }

        unsuccessful = known;
        return known;
    }

    /// <summary>Adds what the health checks after the run's present batch have found.</summary>
    public async Task<ScheduleRun> AddCheckResults(ScheduleRun run, BatchState batch)
    {
        if (batch.Checks is null)
        {
            return run;
        }

        var query = new OperationQuery(OperationKind.ProtectionStep, 0, BatchState.MaxTargets)
        {
            Batch = RunChanges.DeriveChecksAfter(batch.Id!.Value),
        };
        return RunHealth.AddResults(run, RunCheckJobs.FindResults((await history.List(query)).Operations));
    }

    private async Task<BatchState> AddChecks(BatchState batch, ScheduleRun run, ScheduleContext context)
    {
        if (RunHealth.FindClusters(batch, run) is not [_, ..] clusters)
        {
            return batch;
        }

        return batch with { Checks = RunHealth.Begin(run, await grains.ReadMembers(context.Groups, clusters), context) };
    }

    private async Task<Outcome<CampaignState>> Campaign(ScheduleRun run, RunTarget[] hosts)
    {
        var cluster = hosts[0].Via.Cluster;
        var id = hosts[0].Work!.Value;
        var orchestrator = grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value);
        var withdrawn = hosts.FirstOrDefault(host => host.Reason is not null)?.Reason;
        var campaign = await orchestrator.Get();
        if (campaign.Id != id)
        {
            campaign = await grains.GetGrain<ICampaignsGrain>(0).Find(cluster, id);
        }

        if (campaign is null)
        {
            if (withdrawn is not null)
            {
                return withdrawn;
            }

            return await orchestrator.Start(id, RunWork.Campaign(run, hosts));
        }

        if (withdrawn is null || campaign.IsOver)
        {
            return campaign;
        }

        var aborted = await orchestrator.Abort(id, $"schedule {run.Schedule.Name} ({withdrawn.Code})");
        return aborted.Value ?? campaign;
    }
}
