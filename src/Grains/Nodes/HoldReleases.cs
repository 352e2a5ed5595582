using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Releases the holds that <see cref="BadUpdateHolds"/> placed, once their reason is gone.</summary>
internal sealed class HoldReleases(NodeLedgers ledgers, IGrainFactory grains)
{
    /// <summary>Releases the packages for which a task has found a newer version, or which a person has installed anyway.</summary>
    public async Task ReleaseAfterTask(OperationRecord ended)
    {
        if (HeldVersions.Watches(ended) || RollbackHolds.MayShowInstalled(ended) || RollbackHolds.ListCleared(ended).Length > 0)
        {
            await grains.GetHolds().Release(ended);
        }

        // A repair has found the cause, so the holds on the whole update and on other suspects are no longer needed.
        if (ended is { Work: WorkKind.Revert, Follows: { } update, Evidence.Repair: { IsHealthy: true, Reverted: [_, ..] } })
        {
            var watch = ended.Origin is OperationOrigin.Automatic ? (await ledgers.Read(ended)).Patches?.Watch : null;
            var suspected = (watch?.Updates ?? []).Append(update).Select(id => id.Value).ToHashSet();
            var mistaken = LateRepairs.ListMistakenRepairs(watch, update).Select(id => id.Value).ToHashSet();
            foreach (var hold in await grains.GetHolds().For(ExceptionTarget.Of(ended)))
            {
                if (mistaken.Contains(hold.Id.Value) || (suspected.Contains(hold.Id.Value) && hold.Cause is HoldCause.StillInstalled))
                {
                    await grains.GetHolds().Remove(hold.Id);
                }
            }
        }
    }

    /// <summary>
    /// Releases an update's hold on all packages when the machine has recovered, because no alert would remind anyone of it. A hold on
    /// specific versions stays, since newer versions end it.
    /// </summary>
    public async Task ReleaseAfterRecovery(JobId update, ExceptionTarget target)
    {
        var id = ExceptionId.Parse(update.Value);
        var holds = await grains.GetHolds().For(target);
        if (holds.Any(hold => hold.Id == id && hold.Versions is null))
        {
            await grains.GetHolds().Remove(id);
        }
    }

    /// <summary>Releases the hold of an update whose result a person has accepted.</summary>
    public async Task ReleaseAfterAcceptance(OperationRecord acceptance)
    {
        var updateId = acceptance.Follows!.Value;
        var update = await grains.GetOperation(updateId).Get();

        // A rolled-back update keeps its hold, because the machine is healthy only without those versions.
        var isRolledBack = update?.IsUndone() is true;
        if (!isRolledBack && UpdateLedger.LastGoodBefore(await ledgers.Read(acceptance)) == updateId)
        {
            await grains.GetHolds().Remove(ExceptionId.Parse(updateId.Value));
        }
    }
}
