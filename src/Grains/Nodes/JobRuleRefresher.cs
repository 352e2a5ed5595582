using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Reads an update's holds and protection again when its turn comes, because it may have waited for its host for days.</summary>
internal sealed class JobRuleRefresher(
    NodeStore store,
    InventoryStore inventory,
    ScriptCompatibility scripts,
    JobHolds holds,
    JobResultRecorder results,
    DispatchTimer retry,
    PatchSettings settings,
    NodeOptions options,
    IGrainFactory grains,
    ILogger logger)
{
    public async Task RefreshDueJobs()
    {
        foreach (var entry in NodeMachine.AtTheirTurn(store.State, options.GuestJobsAtOnce))
        {
            try
            {
                if (!scripts.NeedsNewerApi(entry.Job) && !await holds.DeferIfUnsafe(entry))
                {
                    await Refresh(entry);
                }
            }
            catch (Exception failure)
            {
                // This job can't be sent without its rules, but it must not block the others.
                NodeLog.NotSent(logger, store.Key, entry.Job.Id, failure);
                retry.Schedule();
            }
        }
    }

    private async Task Refresh(OutboxEntry entry)
    {
        var refreshed = await grains.ReadRulesAgain(settings, entry);
        if (refreshed is null)
        {
            retry.Schedule();
            return;
        }

        var refusal = refreshed.Refusal
            ?? JobNeeds.Unmet(refreshed.Value!.Job, store.Key.Node, inventory.Latest.Report)
            ?? await FindObstacle(entry);
        if (refusal is not null)
        {
            await results.RecordRefusal(entry, refusal);
            retry.Schedule(); // The next job's turn has come.
            return;
        }

        // The rules and the assignment to the agent are stored in one write.
        var ready = scripts.UseCurrentScript(refreshed.Value!);
        await store.Save(NodeMachine.Assign(NodeMachine.Replace(store.State, ready), options.GuestJobsAtOnce));
        if (ready.Vm is not null)
        {
            // Sending would update the operation, but this job isn't sent until its snapshot exists.
            await grains.GetOperation(entry.Job.Id).Open(ready.Operation);
        }
    }

    private async Task<Refusal?> FindObstacle(OutboxEntry entry)
    {
        if (entry.Job.Target is null)
        {
            // The search covers other clusters too, because the policy of a VM also applies to the agent inside it.
            var task = entry.Operation;
            var machines = task.Work.ChangesMachine() ? await grains.Find(task.Target, ClusterScope.All) : [];
            return machines is [var machine] ? machine.RefuseByPolicy(task.Work, task.Origin) : null;
        }

        var found = await grains.GetCluster(store.Key.Cluster).Find(entry.Operation.Target, machines: null);
        return found is [var guest] ? guest.Dispute ?? guest.RefuseByPolicy(entry.Operation.Work, entry.Operation.Origin) : null;
    }
}
