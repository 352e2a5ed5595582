using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Campaigns;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Schedules;

/// <summary>The work that a resume releases after a loss of data. Its owner may have cancelled it in the time that was lost.</summary>
internal static class HeldWork
{
    private const int MostNamed = 10;
    private const int MostRead = 1000;

    /// <summary>Lists the work that a user may see, in one sentence; null if there is none.</summary>
    public static async Task<string?> Describe(Requester who, IGrainFactory grains, PersonAccess people, TimeProvider clock)
    {
        var rollingUpdates = (await PlannedCampaigns.List(who, grains, people, clock)).Value!
            .Where(planned => planned.Status is not PlannedStatus.NotStarted)
            .Select(planned => $"Rolling update at {planned.StartAt:u} ({planned.Id})");
        string[] all = [.. rollingUpdates, .. await ListBatches(who, grains), .. await ListTasks(who, grains)];
        return all is [] ? null : $"This work runs after you resume, unless you cancel it: {Wording.FirstOf(all, MostNamed, "; ")}.";
    }

    private static async Task<List<string>> ListBatches(Requester who, IGrainFactory grains)
    {
        var unfinished = await grains.GetGrain<IUnfinishedBatchesGrain>(0).All();
        var lines = new List<string>();
        foreach (var progress in await Task.WhenAll(unfinished.Select(id => grains.GetGrain<IBatchGrain>(id.Value).Get())))
        {
            // A single request that waits for its turn is listed as a task.
            if (progress?.Batch is not { Cancelled: false, Alone: null, Work: { } work } batch || !work.ChangesMachine())
            {
                continue;
            }

            var machines = batch.Targets
                .Where(target => target is { Step: BatchStep.Waiting, Cluster: { } cluster } && who.ClusterScope.Sees(cluster))
                .DistinctBy(target => target.AgentId)
                .Count();
            if (machines > 0)
            {
                var time = batch.Order?.StartAt is { } start ? $" at {start:u}" : null;
                lines.Add($"{work.Words().Running} {Wording.Count(machines, "machine")}{time} ({batch.Id})");
            }
        }

        return lines;
    }

    private static async Task<List<string>> ListTasks(Requester who, IGrainFactory grains)
    {
        var lines = new List<string>();
        foreach (var kind in Enum.GetValues<OperationKind>())
        {
            var pending = await grains.GetGrain<IOperationsGrain>(0).List(new(kind, 0, MostRead)
            {
                Statuses = [OperationStatus.Pending],
                Clusters = who.ClusterScope.Clusters?.Select(cluster => cluster.Value).ToArray(),
            });
            var changes = pending.Operations.Where(task => task.Work.ChangesMachine() && task.Campaign is null);
            lines.AddRange(changes.Select(task => $"{task.Words().Running} {task.Name} ({task.Id})"));
        }

        return lines;
    }
}
