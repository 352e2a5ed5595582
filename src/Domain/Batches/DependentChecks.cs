using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Batches;

/// <summary>
/// Decides which guests are checked around an update that no schedule has started. An isolation drops the connections of the guests that
/// depend on the isolated one, and not every service reconnects.
/// </summary>
public static class DependentChecks
{
    /// <summary>True for a batch of updates that has started none yet, and that gets no checks from a schedule.</summary>
    public static bool MayBeNeeded(BatchState batch)
    {
        var isUnscheduledUpdate = batch.Work is WorkKind.Install && batch.Order!.Origin is not OperationOrigin.Schedule;
        return isUnscheduledUpdate && batch.Checks is null && !BatchMachine.HasStarted(batch) && BatchMachine.HasWaiting(batch);
    }

    /// <summary>Lists the running guests that an isolation would cut off from a guest; none if that guest is updated live.</summary>
    public static IEnumerable<ConnectedGuest> ListAffected(ConnectedGuests guests, string id, Protection policy)
    {
        if (guests.Find(id) is not { } updated)
        {
            return [];
        }

        var obstacle = Isolations.FindObstacle(updated.Target, policy) ?? guests.FindIsolationObstacle(id);
        return obstacle is null ? guests.WalkDependents(updated).Where(RunCheckJobs.CanCheck) : [];
    }

    /// <summary>True when a dependent's broken services may be restarted, as they would be after a bad update of its own.</summary>
    public static bool MayRepair(ConnectedGuest dependent, Protection policy) =>
        policy.Revert is true && dependent.Target.RefuseByPolicy(WorkKind.ServiceRestart, OperationOrigin.Automatic) is null;
}
