using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Starts the work that follows from an ended job. It runs before the job is closed, so a crash repeats it.</summary>
internal sealed class JobFollowUps(
    InventoryStore inventory,
    NodeLedgers ledgers,
    AgentConnection connection,
    BadUpdateHolds holds,
    HoldReleases releases,
    OwnerRollbackHolds ownerRollbacks,
    VmUpdateSteps vmSteps,
    Func<OutboxEntry, Task> enqueue,
    IPackageLists lists,
    PatchSettings settings,
    IGrainFactory grains,
    TimeProvider clock)
{
    /// <summary>Acts on a later health check of a watched update. It must run before the ledger records that check.</summary>
    public async Task HandleHealthCheck(OutboxEntry entry, OperationRecord check)
    {
        if (check.Work is not WorkKind.Probe)
        {
            return;
        }

        var updates = await ledgers.Read(check);
        if (updates.All.Select(summary => summary.Watch).FirstOrDefault(watch => watch?.Update == check.Follows) is not { } before)
        {
            return;
        }

        var after = WatchLedger.Take(before, check);
        var hasStartedFailing = !before.IsUnhealthy && after is { IsUnhealthy: true };
        if (hasStartedFailing && !before.IsAfterRun && check.Evidence is { } evidence)
        {
            await holds.HoldAfterLateFailure(before.Update, evidence);
        }

        var hasRecovered = before.IsUnhealthy && after is null;
        if (hasRecovered)
        {
            await releases.ReleaseAfterRecovery(before.Update, ExceptionTarget.Of(check));
        }

        if (FollowUpProbes.AfterLookInVm(entry, before, after, clock.GetUtcNow()) is { } onHost)
        {
            await vmSteps.EnsureStep(onHost);
        }
    }

    /// <summary>
    /// Queues the check that blocks an undone version in a machine with unattended-upgrades, because the automatic check may wait for hours
    /// behind backups. It must run before the ledger records the task, which drops the list of installed packages.
    /// </summary>
    public async Task BlockUndoneVersions(OperationRecord ended, JobReport report)
    {
        if (!VersionBlocks.MayBeOutdatedBy(ended) || !await HasUnattendedUpgrades(ended, report))
        {
            return;
        }

        var check = await grains.PrepareHoldCheck(settings, ended, clock.GetUtcNow());
        if (check?.Job is PatchJob { BlockedVersions: not null })
        {
            await enqueue(check);
        }
    }

    /// <summary>Brings holds, a VM's restore points and the inventory up to date, once the ledger has the job's result.</summary>
    public async Task HandleResult(OutboxEntry entry, OperationRecord ended)
    {
        await releases.ReleaseAfterTask(ended);
        var needsCheck = await ownerRollbacks.HoldIfUndone(ended) || HeldVersions.NeedsRoutineCheck(ended);
        if (needsCheck && await grains.PrepareHoldCheck(settings, ended, clock.GetUtcNow()) is { } holdCheck)
        {
            await enqueue(holdCheck);
        }

        await vmSteps.CancelRestorePoint(entry, ended.CreatedAt);
        if (entry.Vm?.Afterwards(entry, ended, keepsEarlier: inventory.Latest.Updates.Watch is not null, clock.GetUtcNow()) is { } onHost)
        {
            await vmSteps.EnsureStep(onHost);
        }

        // The inventory lists snapshots and the services that need a restart.
        var hasChangedInventory = entry.Job is { Protection: not null } or PatchJob { RestartServices: not null };
        if (hasChangedInventory && entry.Job.Target is { } guest)
        {
            await connection.RequestInventory(new(guest));
        }
        else if (ended.Work is WorkKind.ServiceRestart)
        {
            await connection.RequestInventory(new(null) { HostOnly = true });
        }
    }

    /// <summary>Queues the check that follows an operation, if it needs one.</summary>
    public async Task QueueCheckAfter(OperationRecord ended)
    {
        if (OperationTarget.ChecksAfter(ended, clock.GetUtcNow()) is { } check)
        {
            await enqueue(check);
        }
    }

    private async Task<bool> HasUnattendedUpgrades(OperationRecord ended, JobReport report)
    {
        var reported = ended.Kind is OperationKind.Patch ? PatchFindings.Read(report.StandardOutput, ended.Source)?.InstalledList : null;
        var seen = (await ledgers.Read(ended)).Patches?.Installed?.Seen ?? [];
        string[] ids = [.. seen.TakeLast(1).Select(list => list.Id).Append(reported).OfType<string>().Distinct()];
        var texts = await lists.Read(ids);
        return texts.Values.SelectMany(text => PackageListText.Read(text)?.Packages ?? [])
            .Any(package => package.Name is VersionBlocks.Updater);
    }
}
