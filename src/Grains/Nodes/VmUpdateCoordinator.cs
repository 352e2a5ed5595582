using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>
/// Protects the update of a VM that has its own agent. That agent prepares and installs, but only the host can create the restore point
/// and roll back, so the update waits in the outbox for each of those steps.
/// </summary>
internal sealed class VmUpdateCoordinator(
    NodeStore store,
    InventoryStore inventory,
    AgentConnection connection,
    VmUpdateSteps steps,
    JobResultRecorder results,
    DispatchTimer retry,
    IGrainFactory grains,
    TimeProvider clock)
{
    /// <summary>Takes the next step for the first update in the outbox, if that update is waiting for one. Idempotent.</summary>
    public async Task Advance()
    {
        var first = store.State.Outbox.FirstOrDefault(queued => queued.Job is not Diagnose && !VmParts.IsPart(queued.Job));
        if (first is not { Asked: null, Vm: { HoldsJob: true } vm } update)
        {
            return;
        }

        var isBeforeInstallation = vm is { Failed: null, Ending: null };
        if (isBeforeInstallation && connection.Online is null)
        {
            return;
        }

        retry.Schedule();
        var now = clock.GetUtcNow();
        if (vm.Ending is { } ending)
        {
            await EndAfterCommand(update, ending);
        }
        else if (vm.Failed is not null)
        {
            await RollBack(update, vm, now);
        }
        else if (await Prepare(update) is { } prepared)
        {
            await CreateRestorePoint(prepared, prepared.Vm!, now);
        }
    }

    /// <summary>Records the agent's report on such an update. A result that needs a rollback is kept until the host has done it.</summary>
    public async Task<TakenReport> RecordReport(OutboxEntry update, VmProtection vm, JobReport report, AgentId agent)
    {
        if (vm.HoldsJob)
        {
            return new(null);
        }

        if (!report.Outcome.IsFinal() || vm.Keep(vm.Whole(report)) is not { } kept)
        {
            return await results.Record(update, vm.Whole(report), agent);
        }

        await store.SaveJob(update with { Vm = kept });
        await Advance();
        return new(null);
    }

    private async Task EndAfterCommand(OutboxEntry update, JobReport ending)
    {
        if (await RunCommandAfter(update, UpdateResult.Of(ending.Outcome)) is not { } conclusion)
        {
            return;
        }

        var preparation = grains.GetOperation(UpdatePart.PreparationOf(update.Job.Id));
        var end = VmParts.WithPreparation(ending, await preparation.Get(), await preparation.GetOutput());
        end = VmParts.WithConclusion(update, end, conclusion, await grains.GetOperation(conclusion.Id).GetOutput());
        await results.Record(MarkCommandDone(update), end);
    }

    private async Task RollBack(OutboxEntry update, VmProtection vm, DateTimeOffset now)
    {
        var rollback = await steps.EnsureStep(RememberedRollbacks.WithUndone(vm.RollBack(update, now), update, now));
        if (update.CancelRequested && !rollback.Status.IsFinal())
        {
            await grains.NodeOf(rollback).Cancel(rollback.Id);
            rollback = rollback with
            {
                Status = OperationStatus.Cancelled,
                Failure = new("cancelled", $"see whether rollback {rollback.Id} began"),
            };
        }

        // The snapshot was taken after the command before the update, so the command after it has to run again.
        var isRolledBack = rollback.Status is OperationStatus.Succeeded;
        OperationRecord? conclusion = null;
        if (isRolledBack && update.Job is PatchJob { CommandAfter: not null })
        {
            conclusion = await RunCommandAfter(update, UpdateResult.RolledBack);
            if (conclusion is null)
            {
                return;
            }
        }

        var healthCheck = isRolledBack ? await steps.EnsureStep(vm.Probe(update, now)) : null;
        if (vm.End(rollback, healthCheck, now) is not { } end)
        {
            return;
        }

        if (conclusion is not null)
        {
            end = VmParts.WithConclusion(update, end, conclusion, await grains.GetOperation(conclusion.Id).GetOutput());
        }

        await results.Record(update, end, update.Agent);
        await connection.RequestInventory(new(null)); // The cluster learns the result from the next inventory.
    }

    // Returns null while the preparation runs, and when it has ended the update.
    private async Task<OutboxEntry?> Prepare(OutboxEntry update)
    {
        if (!VmParts.NeedsPreparation(update))
        {
            return update;
        }

        if (!update.Vm!.IsPreparing)
        {
            update = update with { Vm = update.Vm with { IsPreparing = true } };
            await store.SaveJob(update);
        }

        var preparation = await steps.EnsurePart(VmParts.Prepare(update, clock.GetUtcNow()), update);
        if (VmParts.IsReady(preparation))
        {
            return update;
        }

        if (!preparation.Status.IsFinal())
        {
            await results.RecordWaiting(update, $"its preparation, task {preparation.Id}");
            return null;
        }

        // A preparation that has run to its own end, even a failed one, has already run the command after the update.
        var end = VmParts.EndOf(update, preparation, await grains.GetOperation(preparation.Id).GetOutput());
        var hasRunCommand = preparation.Status is OperationStatus.Succeeded or OperationStatus.Failed;
        await results.Record(hasRunCommand ? MarkCommandDone(update) : update, end);
        return null;
    }

    private async Task CreateRestorePoint(OutboxEntry update, VmProtection vm, DateTimeOffset now)
    {
        var save = await steps.EnsureStep(vm.Save(update, now, keepsEarlier: inventory.Latest.Updates.Watch is not null));
        var released = vm.After(update, save, now);
        if (!save.Status.IsFinal())
        {
            await results.RecordWaiting(update, $"its snapshot or backup on {save.Node}");
        }
        else if (released.Vm!.Saved!.Unprotected is { } reason && update.Job.Protection!.Policy.IsRequired())
        {
            await results.Record(update, new(update.Job.Id, JobOutcome.Failed, reason) { Code = JobCode.NoProtection });
        }
        else
        {
            await store.SaveJob(released);
        }
    }

    // Returns null while the command is still awaited.
    private async Task<OperationRecord?> RunCommandAfter(OutboxEntry update, string result)
    {
        var now = clock.GetUtcNow();
        var conclusion = await steps.EnsurePart(VmParts.Conclude(update, result, now), update);
        return VmParts.IsAwaited(update, conclusion, now) ? null : conclusion;
    }

    // This is not stored, because after a crash the same operations lead to the same result.
    private static OutboxEntry MarkCommandDone(OutboxEntry update) => update with { Vm = update.Vm! with { IsPreparing = false } };
}
