using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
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
        var machines = await FindMachines(entry);
        var isUnread = machines is [] && await grains.HasUnreadNode([store.Key.Cluster]);
        if (refreshed is null || isUnread)
        {
            retry.Schedule();
            return;
        }

        var refusal = refreshed.Refusal
            ?? JobNeeds.Unmet(refreshed.Value!.Job, store.Key.Node, inventory.Latest.Report)
            ?? FindObstacle(entry, machines);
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

    // Returns null for a job on the host that no policy applies to.
    private async Task<IReadOnlyList<Target>?> FindMachines(OutboxEntry entry)
    {
        var task = entry.Operation;
        if (entry.Job.Target is not null)
        {
            return await grains.GetCluster(store.Key.Cluster).Find(task.Target, machines: null);
        }

        // The search covers other clusters too, because the policy of a VM also applies to the agent inside it.
        return task.Work.ChangesMachine() ? await grains.Find(task.Target, ClusterScope.All) : null;
    }

    private static Refusal? FindObstacle(OutboxEntry entry, IReadOnlyList<Target>? machines)
    {
        if (machines is not [var machine])
        {
            return null;
        }

        var dispute = entry.Job.Target is null ? null : machine.Dispute;
        return dispute ?? machine.RefuseByPolicy(entry.Operation.Work, entry.Operation.Origin);
    }
}
