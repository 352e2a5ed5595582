using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Reboots;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Carries out every job that has a <see cref="Job.Protection"/>, or commands around its update. Without a <paramref name="node"/>
/// there are probes alone.
/// </summary>
internal sealed class ProtectionHandler(Host host, PveNode? node, PatchHandler patches, PatchVmHandler vms, TimeProvider clock)
    : IJobHandler<Job>, IDisposable
{
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(15);

    private readonly StorageRoom room = new();
    private readonly GuestActivity activity = new(clock);

    /// <summary>Whether probes may run commands that the server names, which nobody has signed.</summary>
    public bool RunsCommands { get; init; }

    /// <summary>The room on this host's storages, which rehearsals use too.</summary>
    public StorageRoom Room => room;

    /// <summary>Restarts guests.</summary>
    public IJobHandler<RebootGuest>? GuestReboots { get; init; }

    /// <summary>Restarts this machine.</summary>
    public IJobHandler<RebootHost>? HostReboots { get; init; }

    /// <inheritdoc/>
    public Task Run(Job job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        if (job is (PatchJob or RebootGuest or RollBackGuest) && job.Target is { } changed)
        {
            return activity.Change(changed, () => Dispatch(job, entry, progress, stopping));
        }

        return Dispatch(job, entry, progress, stopping);
    }

    public void Dispose() => room.Dispose();

    private static bool IsRebootOrRunCheck(Job job, ProtectionOrder order) =>
        job is RebootGuest or RebootHost || order.Look is { IsAroundReboot: true } or { IsAfterRun: true };

    private async Task Dispatch(Job job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        // An update that has commands alone takes the same steps, without snapshot and probes.
        var order = job.Protection ?? new(new(), string.Empty) { OnlyRestartedServices = true };
        job = job with { Protection = order };
        var steps = new JobSteps(host, entry, clock, stopping);
        if (!steps.IsResumed && Refusal(job, order) is { } wrong)
        {
            entry.Fail(wrong);
            return;
        }

        if (IsRebootOrRunCheck(job, order))
        {
            await RebootOrCheck(job, entry, steps, progress, stopping);
            return;
        }

        StepReporter? reporter = null;
        if (job is PatchGuest { IsOfRelease: true, Mode: PatchMode.Apply })
        {
            order = UpgradeKeeping.For(order);
            job = job with { Protection = order };
            reporter = new(progress, UpgradeTitles.All);
            progress = reporter.Progress;
        }

        var update = job switch
        {
            ProtectGuest protect => protect.Update,
            PruneSnapshots prune => prune.Update,
            _ => job.Id,
        };
        PveGuest? guest = null;
        GuestSaving? saving = null;
        if (job.Target is { } vmid)
        {
            guest = new PveGuest(node!, vmid);
            saving = new GuestSaving(guest, update, order, steps, room);
        }

        var checker = CreateChecker(guest, order, stopping);
        if (steps.IsResumed && guest is not null)
        {
            await guest.UntilQuorate();
        }

        var isBeforeUpdate = job is PatchJob { RestartServices: not { Alone: true }, Revert: null } or ProtectGuest { MayWait: true };
        if (isBeforeUpdate && saving is not null && order.Policy.Saves() && !steps.IsResumed)
        {
            await saving.WaitForBackupJob(job.StartBy, progress);
        }

        var runs = new UpdateRuns(entry, steps, patches, vms, progress, clock, stopping);
        try
        {
            if (job is PatchJob { Part.Step: UpdateStep.Conclude } conclusion)
            {
                await OwedCommand.Conclude(conclusion, entry, runs);
            }
            else if (job is PatchJob { Revert: not null } revert)
            {
                await Revert(revert, guest, entry, steps, checker, runs, progress);
            }
            else if (job is PatchJob patch)
            {
                // A restart of services changes nothing that a snapshot could bring back.
                var savingOfPatch = patch.RestartServices is { Alone: true } ? null : saving;
                await new ProtectedUpdate(patch, entry, steps, guest, savingOfPatch, checker, runs, progress)
                {
                    Reporter = reporter,
                    Kernels = guest is null && node is not null ? new(host, clock) : null,
                }.Run(patches, stopping);
            }
            else if (job is Diagnose && order.Look is not null)
            {
                entry.Finish(JobOutcome.Succeeded, null, evidence: GuestWatch.EvidenceOf(await checker.CheckLater()));
            }
            else if (job is Diagnose)
            {
                var stillFailing = (await checker.CheckAfter(order.Before ?? [])).Failed.ToProbes();
                entry.Finish(JobOutcome.Succeeded, null, evidence: new() { StillFailing = stillFailing });
            }
            else if (entry.Started is not null || await Begin(job, guest!, entry, progress))
            {
                progress.Running();
                await Work(job, guest!, saving!, steps, runs, entry, progress);
            }
        }
        finally
        {
            room.Release(update);
        }
    }

    private async Task Revert(
        PatchJob job, PveGuest? guest, JournalEntry entry, JobSteps steps, HealthChecker checker, UpdateRuns runs, JobProgress progress)
    {
        if (entry.Started is null && guest is null)
        {
            entry.Start(host.BootId());
        }
        else if (entry.Started is null && !await Begin(job, guest!, entry, progress))
        {
            return;
        }

        progress.Running();
        await new RevertJob(job, guest, entry, steps, checker, runs) { IsOfNode = guest is null && node is not null }.Run();
    }

    private HealthChecker CreateChecker(PveGuest? guest, ProtectionOrder order, CancellationToken stopping) =>
        new(host, guest, order, clock, stopping) { Activity = activity, OwnNode = guest is null ? node : null };

    private Cause? Refusal(Job job, ProtectionOrder order)
    {
        if (job is not (PatchJob { Mode: PatchMode.Apply } or ProtectionJob or Diagnose { Vmid: null } or RebootGuest or RebootHost))
        {
            return Cause.Invalid("this task takes no protection");
        }

        if (job is LookAgain or PatchJob { Revert.IsAutomatic: true } && order.Look is null)
        {
            return Cause.Invalid("it does not say what to check");
        }

        if (job.Target is not null && node is null)
        {
            return new(JobCode.UnsupportedJob, "this machine is no Proxmox VE host");
        }

        if (order.Look?.Repair?.Never.All(ServiceRestart.IsPattern) is false)
        {
            return Cause.Invalid("a name in never_restart is not the name of a service");
        }

        if (order.Policy.Problem() is var (field, cure))
        {
            return Cause.Invalid($"protection, {field}: {cure}");
        }

        if (RunsCommands || order.FromOutside || IsRebootOrRunCheck(job, order))
        {
            return null;
        }

        if (order.Policy.Probes?.Any(probe => probe.Command is not null) is true)
        {
            return new(JobCode.NoProtection, "a health check runs a command, and this agent's configuration does not say custom_scripts: true");
        }

        return null;
    }

    // These jobs are never refused because of their health checks, so commands that this host doesn't allow are left out.
    private async Task RebootOrCheck(Job job, JournalEntry entry, JobSteps steps, JobProgress progress, CancellationToken stopping)
    {
        var order = job.Protection!;
        var allowed = order.Policy.Probes?.Where(probe => RunsCommands || probe.Command is null).ToArray();
        order = order with { Policy = order.Policy with { Probes = allowed } };
        var guest = job.Target is { } vmid ? new PveGuest(node!, vmid) : null;
        var checker = CreateChecker(guest, order, stopping);
        var check = new RebootCheck(host, guest, checker, order, entry);
        if (order.Look is { IsAfterRun: true })
        {
            if (guest is null || entry.Started is not null || await Begin(job, guest, entry, progress))
            {
                progress.Running();
                await new RunCheck(guest, checker, order, entry, steps, new(entry, progress)).Run();
            }
        }
        else if (order.Look is { IsAroundReboot: true })
        {
            await check.RunAlone(progress);
        }
        else if (job.RestartCheck is null)
        {
            await check.RunAround(steps, step => Reboot(job, step));
        }
        else
        {
            var unattended = new UnattendedReboot(guest, checker.Observer, progress, clock, stopping);
            await check.RunAround(steps, step => unattended.Run(job, step, cleared => Reboot(cleared, step)));
        }

        Task Reboot(Job restart, JournalEntry step) => restart is RebootGuest ofGuest
            ? GuestReboots!.Run(ofGuest, step, progress, stopping)
            : HostReboots!.Run((RebootHost)restart, step, progress, stopping);
    }

    private async Task<bool> Begin(Job job, PveGuest guest, JournalEntry entry, JobProgress progress)
    {
        // A look is asked for again, and must not take an update's place while a backup runs.
        var limit = job is LookAgain ? TimeSpan.Zero : LockWait(job);
        await guest.Node.Until(
            async () =>
            {
                entry.ThrowIfTooLate();
                return entry.IsCancelled || (await guest.Placement()).Conf?.Lock is null;
            },
            limit);
        var placement = await guest.Placement();
        var staleLock = new StaleLock(guest.Node.Host, guest.Vmid, guest.Node.Clock);
        var refusal = placement.Conf switch
        {
            _ when progress.Cancelled.IsCancellationRequested => new SeenEnd(JobOutcome.Cancelled, "cancelled before it was started"),
            null => SeenEnd.Of(new(JobCode.NotOnNode, $"guest {guest.Vmid} is not on this host")),
            { Lock: { } held } => SeenEnd.Of(staleLock.Explain(new(JobCode.Locked, $"the guest is locked ({held})"), placement.Type)),
            _ => null,
        };
        if (refusal is not null)
        {
            entry.Finish(refusal.Outcome, refusal.Detail, code: refusal.Code);
            return false;
        }

        entry.Start(host.BootId());
        return true;
    }

    // A rollback waits as long as it is allowed. The wait ends just before that, so that the failure names the lock.
    private TimeSpan LockWait(Job job)
    {
        if (job is not RollBackGuest { StartBy: { } by })
        {
            return LockTimeout;
        }

        return by - clock.GetUtcNow() - TimeSpan.FromSeconds(5);
    }

    private async Task Work(
        Job job, PveGuest guest, GuestSaving saving, JobSteps steps, UpdateRuns runs, JournalEntry entry, JobProgress progress)
    {
        try
        {
            var ran = await steps.Once("ran", async () =>
            {
                var isStopped = await guest.IsStopped();
                return isStopped ? "no" : "yes";
            });
            var wasRunning = ran is "yes";
            if (job is LookAgain look)
            {
                var checker = CreateChecker(guest, job.Protection!, guest.Node.Stopping);
                await new GuestWatch(guest, look.Update, job.Protection!).Look(checker, entry);
                return;
            }

            if (job is RollBackGuest { ConfirmedUntil: { } confirmed })
            {
                // Only before the first effect, because this job's own rollback is such a task too.
                var user = await steps.Once("rolled-back-by", () => Task.FromResult(guest.RolledBackBy(confirmed) ?? string.Empty));
                if (user is not "")
                {
                    var reason = $"A second rollback would discard what has been written since {user} ran one in Proxmox VE.";
                    entry.Fail(new(JobCode.GuestChanged, reason));
                    return;
                }
            }

            if (job is RollBackGuest back)
            {
                var owed = new OwedCommand(back.Owed, runs);
                string? ofBoot = null;
                var done = await GoBack(back, guest, steps, owed, wasRunning, warning => ofBoot = warning);
                string?[] warnings = [ofBoot, owed.Warning(done), await GuestWatch.AfterRollback(guest, back.To, done)];
                if (done.RestoredAs is { } restored)
                {
                    new BackupRetention(guest.Node).StartExpiry(guest.Vmid, except: []);
                    warnings = [.. warnings, .. await new BackupJobMembership(guest.Node).HandOver(guest, restored, back.MoveBackupJobs)];
                }
                else if (done.RolledBack)
                {
                    var ofBackup = await GuestWatch.ReportBackupSince(guest, back.To, steps.EndedAt("rollback"));
                    warnings = [.. warnings, done.DescribeDiscardedPending(), ofBackup];
                }

                var warning = string.Join("; ", warnings.OfType<string>());
                var outcome = done.RolledBack ? JobOutcome.Succeeded : JobOutcome.Failed;
                var code = done.RolledBack ? null : JobCode.RollbackFailed;
                runs.Log.Save();
                entry.Finish(new JobEnd(outcome, done.NoRollback, null, entry.Started?.At, default)
                {
                    Warning = warning is "" ? null : warning,
                    Code = code,
                    Evidence = done,
                    Commands = owed.Ended is { } ended ? [ended] : null,
                });
                return;
            }

            Evidence? made = null;
            if (job is ProtectGuest)
            {
                made = await saving.Save(progress);
                if (made.Backup is not null && job is ProtectGuest { MayWait: true })
                {
                    await saving.WaitForQueuedBackupJob(job.StartBy, progress);
                }
            }

            if (job is PruneSnapshots prune)
            {
                await saving.Prune(prune.Changed);
            }

            if (job is SettleSnapshots settle)
            {
                await new GuestWatch(guest, settle.Update, job.Protection!).Settle(settle.Keep, settle.Prune);
            }

            if (job is RemoveRestorePoints removal)
            {
                await new PointRemoval(guest).Run(removal);
            }

            var hostRebooted = entry.Started!.BootId != host.BootId();
            if (wasRunning && hostRebooted)
            {
                await guest.Start();
            }

            entry.Finish(JobOutcome.Succeeded, null, evidence: made);
        }
        catch (StepException failure)
        {
            var code = job is RollBackGuest ? JobCode.RollbackFailed : JobCode.CommandFailed;
            entry.Fail(new(code, failure.Message));
        }
    }

    private Task<Evidence> GoBack(
        RollBackGuest job, PveGuest guest, JobSteps steps, OwedCommand owed, bool wasRunning, Action<string?> warn)
    {
        if (RestorePoint.UpdateOf(job.To) is null)
        {
            return new GuestRestore(guest, steps, Probe).Run(job.To, wasRunning);
        }

        Func<Task<ProbeResult[]>>? probe = null;
        if (wasRunning)
        {
            probe = () => Probe(guest);
        }

        return new GuestRollback(guest, steps).Run(job.To, job.StartBy, probe);

        async Task<ProbeResult[]> Probe(PveGuest which)
        {
            await owed.Run(which);
            var checker = new HealthChecker(host, which, job.Protection!, clock, guest.Node.Stopping);
            var outcome = await checker.CheckAfter(job.Protection!.Before ?? [], isBooting: true);
            warn(outcome.Warning);
            return outcome.Failed.ToProbes();
        }
    }
}
