using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Settings;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Holds the packages of a bad update: those that a revert has shown to be the cause, or else all of them.</summary>
internal sealed partial class BadUpdateHolds(IGrainFactory grains, TimeProvider clock, ILogger logger)
{
    /// <summary>Places the hold if a job's final report blames an update, or has reverted packages.</summary>
    public async Task HoldIfBlamed(OutboxEntry entry, JobReport report)
    {
        var mayBlame = report.Evidence is { RolledBack: true } or { Failed: [_, ..] } or { Repair.Reverted: [_, ..] }
            or { FailedKernel: not null } || report.Code is JobCode.ProjectRolledBack;
        if (!mayBlame || !report.Outcome.IsFinal())
        {
            return;
        }

        var operation = await grains.GetOperation(report.Id).Get() ?? entry.Operation;
        var ended = OperationMachine.Report(operation, report, clock.GetUtcNow());
        if (ended.Work is WorkKind.Revert)
        {
            await Hold(RollbackHolds.OfRevert(ended, clock.GetUtcNow()), ended, restoredAs: null);
        }
        else if (ended.Work is WorkKind.Reboot)
        {
            await Hold(RollbackHolds.OfFailedKernel(ended, clock.GetUtcNow()), ended, restoredAs: null);
        }
        else if (ended.Evidence is { } evidence
            && (evidence.BlamesUpdate() || evidence.FailedKernel is not null || ended.HasUndoneProject()))
        {
            await Hold(entry.Hold, ended, evidence.RestoredAs);
        }
    }

    /// <summary>Holds the packages of an update whose machine has failed a later health check.</summary>
    public async Task HoldAfterLateFailure(JobId updateId, Evidence evidence)
    {
        if (!evidence.InDoubt && await grains.GetOperation(updateId).Get() is { } update)
        {
            await Hold(prepared: null, FailedProjects.WithLateFailure(update, evidence.StillFailing), restoredAs: null);
        }
    }

    /// <summary>Places the hold for a bad update or a rollback. Idempotent.</summary>
    /// <param name="prepared">The hold of a rollback or revert. It is ignored for an update.</param>
    /// <param name="ended">The update or rollback.</param>
    /// <param name="restoredAs">The new guest that a backup was restored as. It inherits the settings and the hold.</param>
    public async Task Hold(ExceptionRecord? prepared, OperationRecord ended, Vmid? restoredAs)
    {
        var hold = ended.Kind is OperationKind.Patch ? await CreateHold(ended) : prepared;
        if (restoredAs is { } vmid && ended is { Work: WorkKind.Rollback, Vmid: not null })
        {
            var move = SettingsMove.OfRestore(ended, vmid);
            if (await grains.MoveSettings(move) is { } notMoved)
            {
                LogNotHeld(logger, ended.Name, notMoved.Message);
            }

            // If a VM has its own agent, the hold belongs to that agent, which is the same in the restored copy.
            if (hold is { Target.Vmid: not null })
            {
                hold = hold with { Target = move.Heirs[0].To.Place, AgentId = move.Heirs[0].To.Id };
            }
        }

        if (hold is not null && (await grains.GetHolds().Add(hold)).Refusal is { } refusal)
        {
            LogNotHeld(logger, ended.Name, refusal.Message);
        }
    }

    private async Task<ExceptionRecord?> CreateHold(OperationRecord update)
    {
        var pending = await grains.GetGrain<IUpdatesGrain>(0).List(new(0, int.MaxValue) { AgentId = update.Target });
        return RollbackHolds.Of(update, [update], pending.Items, clock.GetUtcNow());
    }

    [LoggerMessage(2801, LogLevel.Error, "After the rollback of {Guest}, some packages are not held: {Reason}", EventName = "NotHeld")]
    private static partial void LogNotHeld(ILogger logger, string guest, string reason);
}
