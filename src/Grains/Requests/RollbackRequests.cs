using NannyOrleans.Domain;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Requests;

/// <summary>Prepares the rollbacks, and the removals of restore points, that a person asks for.</summary>
public static class RollbackRequests
{
    private const int UpdatesRead = 400;
    private const int RollbacksRead = 20;

    /// <summary>Lists what a guest can go back to, newest first.</summary>
    public static async Task<RollbackOption[]> RollbackOptions(this IGrainFactory grains, Target target)
    {
        var operations = grains.GetGrain<IOperationsGrain>(0);
        var inside = await grains.Inside(target);
        var updates = await operations.List(new(OperationKind.Patch, 0, UpdatesRead) { Target = inside.Id, Mode = PatchMode.Apply });
        var rollbacks = await operations.List(new(OperationKind.Rollback, 0, RollbacksRead) { Target = target.Id });
        var ledger = FollowUpProbes.LedgerOf(inside);
        OperationRecord? cause = null;
        if (UpdateLedger.LastGoodBefore(ledger) is { } update)
        {
            cause = await grains.GetGrain<IOperationGrain>(update.Value).Get();
        }

        var steps = await grains.ListSteps(target);
        OperationRecord[] removals = [.. steps.Where(step => PointRemovals.PointOf(step) is not null)];
        var options = RollbackOption.All(target.Guest!.Seen, updates.Operations, [.. rollbacks.Operations.Take(1)], removals);
        if (options.Any(option => option.Point.Needs is not null))
        {
            var storages = (await grains.GetGrain<IClusterGrain>(target.Cluster.Value).Overview()).Storages;
            options = [.. options.Select(option => option.CheckSpace(target.Guest.Seen, target.Node.Name, storages))];
        }

        var reverts = (inside.Id == target.Id ? steps : await grains.ListSteps(inside)).Where(step => step.Work is WorkKind.Revert);
        var machine = ExceptionTarget.Of(inside.Cluster, inside.Guest?.Vmid, inside.Node.Name);
        var holds = (await grains.GetHolds().All()).Where(hold => hold.Target == machine);
        var rolledBackAt = target.Node.Host?.Rollbacks?.FirstOrDefault(task => task.Vmid == target.Guest.Vmid)?.At;
        var changes = new GuestChanges([.. updates.Operations, .. rollbacks.Operations, .. reverts], holds, rolledBackAt);
        return [.. RollbackOption.Marked(options, ledger, cause).Select(option => option with { Changes = changes })];
    }

    /// <summary>Finds the task that has removed a restore point, or is at it; null when there is none.</summary>
    public static async Task<OperationRecord?> FindRemoval(this IGrainFactory grains, Target target, string point)
    {
        var ofPoint = (await grains.ListSteps(target)).Where(task => PointRemovals.PointOf(task) == point);
        return ofPoint.FirstOrDefault(task => task.Status is OperationStatus.Succeeded || !task.Status.IsFinal());
    }

    /// <summary>Gives the removal of one of a guest's restore points, or why there can be none. Nothing is changed by it.</summary>
    public static async Task<Outcome<OutboxEntry>> PrepareRemoval(
        this IGrainFactory grains, JobId id, Target target, string point, string requestedBy, DateTimeOffset now)
    {
        if ((await grains.RollbackOptions(target)).FirstOrDefault(option => option.Point.Name == point) is not { } chosen)
        {
            return new Refusal("no-restore-point", $"{target.Guest!.Name} has no such snapshot or backup. List its restore points.");
        }

        var inside = await grains.Inside(target);
        if (await grains.WorkOnRestorePoints(target.Id, inside.Id) is { } conflict)
        {
            return conflict;
        }

        return PointRemovals.Prepare(id, target, chosen, requestedBy, now);
    }

    /// <summary>Gives the rollback of a guest to one of its restore points, or why there can be none. Nothing is changed by it.</summary>
    public static async Task<Outcome<OutboxEntry>> PrepareRollback(
        this IGrainFactory grains, JobId id, Target target, string point, string requestedBy, DateTimeOffset now,
        bool moveBackupJobs = false, string? lastChange = null)
    {
        if (target.Dispute is { } dispute)
        {
            return dispute;
        }

        if (GuestMachine.Deleted(target.Guest!) is { } deleted)
        {
            return deleted;
        }

        // Running work is looked for first, so that a task that ends in between is among the guest's changes.
        var inside = await grains.Inside(target);
        var conflict = await grains.ConflictOnGuest(WorkType.Rollback, target.Id, inside.Id)
            ?? await grains.RefuseDuringRevert(inside.Id);
        if ((await grains.RollbackOptions(target)).FirstOrDefault(option => option.Point.Name == point) is not { } chosen)
        {
            return new Refusal("no-restore-point", $"to: {target.Guest!.Name} has no such snapshot or backup. List its restore points.");
        }

        var refusal = chosen.Obstacle(target, inside) ?? conflict
            ?? chosen.Changes.RefuseOutdated(chosen, lastChange, FollowUpProbes.LedgerOf(inside));
        if (refusal is not null)
        {
            return refusal;
        }

        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        var settings = GuestScopes.Of(all.GuestSettings, target, await grains.GroupsOf(all.Rules, target));
        var rollback = UpdateCommands.AfterRollback(
            chosen.Prepare(id, target, requestedBy, now, moveBackupJobs), chosen, settings, hasOwnAgent: inside.Machine is not null);
        return RememberedRollbacks.WithLostUpdate(rollback, chosen, inside, await grains.LastRestore().Get());
    }

    // Reverts and the removals of restore points are both stored as this kind.
    private static async Task<IReadOnlyList<OperationRecord>> ListSteps(this IGrainFactory grains, Target target)
    {
        var query = new OperationQuery(OperationKind.ProtectionStep, 0, UpdatesRead) { Target = target.Id };
        return (await grains.GetGrain<IOperationsGrain>(0).List(query)).Operations;
    }
}
