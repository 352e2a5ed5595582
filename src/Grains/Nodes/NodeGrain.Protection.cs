using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Settings;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Settings;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// What follows from protection on the server: holds, and the host's part for a VM whose own agent this node is.
internal sealed partial class NodeGrain
{
    private const int MostEarlierFailures = 100;

    // A VM's node calls its host's in its turn. No host calls a VM's node, so the two can't wait for one another.
    private async Task ProtectVm()
    {
        var first = stored.State.Outbox.FirstOrDefault(queued => queued.Job is not Diagnose && !VmParts.IsPart(queued.Job));
        if (first is not { Asked: null, Vm: { HoldsJob: true } vm } entry || (vm is { Failed: null, Ending: null } && Online is null))
        {
            return;
        }

        SendSoon();
        var now = clock.GetUtcNow();
        if (vm.Ending is { } ending)
        {
            await EndAfterCommand(entry, ending);
            return;
        }

        if (vm.Failed is not null)
        {
            var back = await Step(RememberedRollbacks.WithUndone(vm.RollBack(entry, now), entry, now));
            if (entry.CancelRequested && !back.Status.IsFinal())
            {
                await GrainFactory.NodeOf(back).Cancel(back.Id);
                back = back with
                {
                    Status = OperationStatus.Cancelled,
                    Failure = new("cancelled", $"see whether rollback {back.Id} began")
                };
            }

            // The snapshot has the state that the command before has left.
            var runsCommand = back.Status is OperationStatus.Succeeded && entry.Job is PatchJob { CommandAfter: not null };
            var concluded = runsCommand ? await Concluded(entry, UpdateResult.RolledBack) : null;
            if (runsCommand && concluded is null)
            {
                return;
            }

            var probed = back.Status is OperationStatus.Succeeded ? await Step(vm.Probe(entry, now)) : null;
            if (vm.End(back, probed, now) is { } end)
            {
                if (concluded is not null)
                {
                    end = VmParts.WithConclusion(entry, end, concluded, await Operation(concluded.Id).GetOutput());
                }

                await Take(entry, end, entry.Agent);
                await Discover(new(null)); // its next inventory tells the cluster
            }

            return;
        }

        if (await Prepared(entry) is { } prepared)
        {
            await SaveVm(prepared, prepared.Vm!, now);
        }
    }

    private async Task SaveVm(OutboxEntry entry, VmProtection vm, DateTimeOffset now)
    {
        var save = await Step(vm.Save(entry, now, keepsEarlier: Latest.Updates.Watch is not null));
        var released = vm.After(entry, save, now);
        if (!save.Status.IsFinal())
        {
            await Take(entry, new(entry.Job.Id, JobOutcome.Accepted, $"its snapshot or backup on {save.Node}"), reporter: null);
        }
        else if (released.Vm!.Saved!.Unprotected is { } reason && entry.Job.Protection!.Policy.IsRequired())
        {
            await Take(entry, new(entry.Job.Id, JobOutcome.Failed, reason) { Code = JobCode.NoProtection }, reporter: null);
        }
        else
        {
            await stored.Replace(NodeMachine.Replace(stored.State, released), this);
        }
    }

    // The end of such an update waits here while the host rolls the VM back.
    private async Task<TakenReport> TakeFromVm(OutboxEntry entry, VmProtection vm, JobReport report, AgentId agent)
    {
        if (vm.HoldsJob)
        {
            return new(null);
        }

        if (!report.Outcome.IsFinal() || vm.Keep(vm.Whole(report)) is not { } kept)
        {
            return await Take(entry, vm.Whole(report), agent);
        }

        await stored.Replace(NodeMachine.Replace(stored.State, entry with { Vm = kept }), this);
        await ProtectVm();
        return new(null);
    }

    // Queues an operation unless it is known, and says how far it is.
    private async Task<OperationRecord> Step(OutboxEntry step)
    {
        var known = await Operation(step.Job.Id).Get();
        if (known is not null && !known.Status.IsFinal() && step.Job.StartBy < clock.GetUtcNow())
        {
            await GrainFactory.NodeOf(known).EndOverdue();
        }

        if (known is null && step.Job is Diagnose)
        {
            await stored.Replace(NodeMachine.Enqueue(stored.State, step).Value ?? stored.State, this);
            await Operation(step.Job.Id).Open(step.Operation);
        }
        else if (known is null && (await GrainFactory.Queue(step)).Refusal is { } refusal)
        {
            return step.Operation with { Status = OperationStatus.Failed, Failure = refusal };
        }

        return known ?? step.Operation;
    }

    // Before the operation shows its end: whoever tries again at once must not get the same versions.
    private async Task HoldRolledBack(OutboxEntry entry, JobReport report)
    {
        var mayBlame = report.Evidence is { RolledBack: true } or { Failed: [_, ..] } || report.Code is JobCode.ProjectRolledBack;
        if (!mayBlame || !report.Outcome.IsFinal())
        {
            return;
        }

        var ended = OperationMachine.Report(await Operation(report.Id).Get() ?? entry.Operation, report, clock.GetUtcNow());
        if (ended.Evidence is { } evidence && (evidence.BlamesUpdate() || ended.HasUndoneProject()))
        {
            await Hold(entry.Hold, ended, evidence.RestoredAs);
        }
    }

    // Before the job is closed, so that a crash repeats it.
    private async Task AfterProtection(OutboxEntry entry, OperationRecord ended)
    {
        if (HeldVersions.Watches(ended) || RollbackHolds.MayShowInstalled(ended))
        {
            await GrainFactory.GetGrain<IPackageExceptionsGrain>(0).Release(ended);
        }

        if (HeldVersions.NeedsRoutineCheck(ended)
            && await GrainFactory.PrepareHoldCheck(settings, ended, clock.GetUtcNow()) is { } holdCheck)
        {
            await Enqueue(holdCheck);
        }

        await CancelSave(entry, ended.CreatedAt);
        if (entry.Vm?.Afterwards(entry, ended, keepsEarlier: Latest.Updates.Watch is not null, clock.GetUtcNow()) is { } onHost)
        {
            await Step(onHost);
        }

        // Snapshots, and what runs old code, are in the inventory.
        var hasChangedInventory = entry.Job is { Protection: not null } or PatchJob { RestartServices: not null };
        if (hasChangedInventory && entry.Job.Target is { } guest)
        {
            await Discover(new(guest));
        }
        else if (ended.Work is WorkKind.ServiceRestart)
        {
            await Discover(new(null) { HostOnly = true });
        }
    }

    private async Task CancelSave(OutboxEntry entry, DateTimeOffset now)
    {
        if (entry is { CancelRequested: true, Vm: { Saved: null } vm } && vm.Save(entry, now).Operation is var save)
        {
            await GrainFactory.NodeOf(save).Cancel(save.Id);
        }
    }

    private async Task Hold(ExceptionRecord? hold, OperationRecord ended, Vmid? restoredAs)
    {
        if (ended.Kind is OperationKind.Patch)
        {
            var pending = await GrainFactory.GetGrain<IUpdatesGrain>(0).List(new(0, int.MaxValue) { AgentId = ended.Target });
            var earlier = await GrainFactory.GetGrain<IOperationsGrain>(0).List(new(OperationKind.Patch, 0, MostEarlierFailures)
            {
                Target = ended.Target,
                Mode = PatchMode.Apply,
                Statuses = [OperationStatus.Failed],
            });
            hold = RollbackHolds.Of(ended, [ended], pending.Items, clock.GetUtcNow(), earlier.Operations);
        }

        if (restoredAs is { } vmid && ended is { Work: WorkKind.Rollback, Vmid: not null })
        {
            var move = SettingsMove.OfRestore(ended, vmid);
            if (await GrainFactory.MoveSettings(move) is { } notMoved)
            {
                LogNotHeld(logger, ended.Name, notMoved.Message);
            }

            // The hold of a VM with an agent inside is that agent's, which is the same in the copy.
            if (hold is { Target.Vmid: not null })
            {
                hold = hold with { Target = move.Heirs[0].To.Place, AgentId = move.Heirs[0].To.Id };
            }
        }

        if (hold is not null && (await GrainFactory.GetGrain<IPackageExceptionsGrain>(0).Add(hold)).Refusal is { } refusal)
        {
            LogNotHeld(logger, ended.Name, refusal.Message);
        }
    }

    [LoggerMessage(2801, LogLevel.Error, "After the rollback of {Guest}, some packages are not held: {Reason}", EventName = "NotHeld")]
    private static partial void LogNotHeld(ILogger logger, string guest, string reason);
}
