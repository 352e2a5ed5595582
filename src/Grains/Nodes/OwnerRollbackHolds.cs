using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Keeps an update that the owner has undone from being installed again: see <see cref="OwnerRollbacks"/>.</summary>
internal sealed class OwnerRollbackHolds(NodeLedgers ledgers, IGrainFactory grains, TimeProvider clock)
{
    private const int MaxTasks = 500;

    /// <summary>Tells a job about the recent versions, because no check may have run since the owner's rollback.</summary>
    public async Task<Job> AddRecentVersions(Job job, OperationRecord task)
    {
        var isPlanOrUpdate = task.Work is WorkKind.Install || task is { Work: WorkKind.Check, IsRoutine: false };
        if (!isPlanOrUpdate || job is not PatchJob { Source: null } patch)
        {
            return job;
        }

        var ledger = await ledgers.Read(task);
        var isRecentlyUpdated = clock.GetUtcNow() - ledger.Patches?.InstalledAt <= PatchState.RecentUpdate;
        var original = ledger.Patches is null ? await AskAboutOriginal(task) : null;
        if (!isRecentlyUpdated && original is null)
        {
            return job;
        }

        var pins = new OwnerRollbacks(await ReadRecentTasks(original ?? task), ledger, clock.GetUtcNow()).ListPins();
        return pins is null ? job : patch with { RecentVersions = pins };
    }

    /// <summary>Holds the recent versions that a task has found to be missing, and returns true if there are any. Idempotent.</summary>
    public async Task<bool> HoldIfUndone(OperationRecord ended)
    {
        if (!OwnerRollbacks.MayRevealOne(ended))
        {
            return false;
        }

        var ledger = await ledgers.Read(ended);
        var asked = ended;
        var tasks = await ReadRecentTasks(asked);
        if (tasks.All(task => task.Findings is null) && await AskAboutOriginal(ended) is { } original)
        {
            asked = original;
            tasks = await ReadRecentTasks(asked);
        }

        if (FindHold(tasks) is null)
        {
            return false;
        }

        // This is rare, so only now is it worth reading the older updates, and since when the VMID has been this guest's.
        var updates = await ReadTasks(asked, new(OperationKind.Patch, 0, MaxTasks) { Mode = PatchMode.Apply });
        var since = (await ReadIdentities(asked)).FirstOrDefault(identity => identity.Vmid == asked.Vmid)?.Since;
        if (FindHold([.. tasks.UnionBy(updates, task => task.Id).Where(task => !(task.CreatedAt < since))]) is not { } hold)
        {
            return false;
        }

        return !(await grains.GetHolds().Add(hold)).IsRefused;

        ExceptionRecord? FindHold(OperationRecord[] history) => new OwnerRollbacks(history, ledger, clock.GetUtcNow()).FindHold(ended);
    }

    // A guest that was restored under another VMID has no history of its own, so this returns the task as if it were its original's.
    private async Task<OperationRecord?> AskAboutOriginal(OperationRecord task)
    {
        var identities = await ReadIdentities(task);
        var original = identities.FirstOrDefault(identity => identity.Vmid == task.Vmid)?.FindOriginal(identities);
        return original is null ? null : task with { Vmid = original.Vmid };
    }

    private async Task<IReadOnlyList<GuestIdentity>> ReadIdentities(OperationRecord task) =>
        task.Vmid is null ? [] : (await grains.GetCluster(task.Cluster).Stored()).Identities ?? [];

    private Task<OperationRecord[]> ReadRecentTasks(OperationRecord task) =>
        ReadTasks(task, new(OperationKind.Patch, 0, MaxTasks) { Since = clock.GetUtcNow() - PatchState.RecentUpdate });

    private async Task<OperationRecord[]> ReadTasks(OperationRecord task, OperationQuery query)
    {
        var page = await grains.GetGrain<IOperationsGrain>(0).List(query with { Targets = [task.Target] });
        return [.. page.Operations.Where(other => other.Id != task.Id && other.Source == task.Source)];
    }
}
