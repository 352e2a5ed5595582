using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

// The jobs of a VM's own agent before its snapshot, and for the command after its update.
internal sealed partial class NodeGrain
{
    // Null while the preparation runs, and when the update has ended with it.
    private async Task<OutboxEntry?> Prepared(OutboxEntry entry)
    {
        if (!VmParts.NeedsPreparation(entry))
        {
            return entry;
        }

        if (!entry.Vm!.IsPreparing)
        {
            entry = entry with { Vm = entry.Vm with { IsPreparing = true } };
            await stored.Replace(NodeMachine.Replace(stored.State, entry), this);
        }

        var prepared = await Part(VmParts.Prepare(entry, clock.GetUtcNow()), entry);
        if (VmParts.IsReady(prepared))
        {
            return entry;
        }

        if (!prepared.Status.IsFinal())
        {
            await Take(entry, new(entry.Job.Id, JobOutcome.Accepted, $"its preparation, task {prepared.Id}"), reporter: null);
            return null;
        }

        // A preparation that fails runs the command after it itself.
        var end = VmParts.EndOf(entry, prepared, await Operation(prepared.Id).GetOutput());
        var hasEndedItself = prepared.Status is OperationStatus.Succeeded or OperationStatus.Failed;
        await Take(hasEndedItself ? WithoutDebt(entry) : entry, end, reporter: null);
        return null;
    }

    // Every end of an update comes by here. True when it has to wait for the command after the update.
    private async Task<bool> WaitsForCommand(OutboxEntry entry, JobReport end)
    {
        // An agent that was replaced runs nothing any more.
        if (entry.Vm is not { IsPreparing: true } vm || !end.Outcome.IsFinal() || (entry.Agent ?? stored.State.Agent) != stored.State.Agent)
        {
            return false;
        }

        if (vm.Ending is not null)
        {
            return true;
        }

        SendSoon();
        var preparation = UpdatePart.PreparationOf(entry.Job.Id);
        if (NodeMachine.Find(stored.State, preparation) is not null)
        {
            await stored.Replace(NodeMachine.Cancel(stored.State, preparation), this);
            await Operation(preparation).Cancel();
            await TellCancelled();
        }

        if (!VmParts.OwesCommand(entry, end))
        {
            return false;
        }

        await CancelSave(entry, clock.GetUtcNow());
        await stored.Replace(NodeMachine.Replace(stored.State, entry with { Vm = vm.Await(end) }), this);
        return true;
    }

    private async Task EndAfterCommand(OutboxEntry entry, JobReport ending)
    {
        if (await Concluded(entry, UpdateResult.Of(ending.Outcome)) is not { } concluded)
        {
            return;
        }

        var preparation = Operation(UpdatePart.PreparationOf(entry.Job.Id));
        var end = VmParts.WithPreparation(ending, await preparation.Get(), await preparation.GetOutput());
        end = VmParts.WithConclusion(entry, end, concluded, await Operation(concluded.Id).GetOutput());
        await Take(WithoutDebt(entry), end, reporter: null);
    }

    // Null while it is waited for.
    private async Task<OperationRecord?> Concluded(OutboxEntry entry, string result)
    {
        var now = clock.GetUtcNow();
        var concluded = await Part(VmParts.Conclude(entry, result, now), entry);
        return VmParts.IsAwaited(entry, concluded, now) ? null : concluded;
    }

    // Not stored: after a crash the same operations say the same again.
    private static OutboxEntry WithoutDebt(OutboxEntry entry) => entry with { Vm = entry.Vm! with { IsPreparing = false } };

    // Queues a part unless it is known, and says how far it is.
    private async Task<OperationRecord> Part(OutboxEntry part, OutboxEntry update)
    {
        if (await Operation(part.Job.Id).Get() is { } known)
        {
            return known;
        }

        await stored.Replace(VmParts.Enqueue(stored.State, part, update), this);
        await Operation(part.Job.Id).Open(part.Operation);
        return part.Operation;
    }
}
