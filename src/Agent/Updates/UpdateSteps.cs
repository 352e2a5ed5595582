using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

// The names in the journal are those of the release before, whose updates may be under way when an agent is upgraded.

/// <summary>Waits until the update could begin, and probes the guest as it is.</summary>
internal sealed class ProbeBefore(PatchHandler patches) : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.Journal.Has("before") && !await CanBegin(update, stopping))
        {
            update.GoesOn = false;
            return;
        }

        update.Show(UpgradeTitles.Before);

        // It is here only for its commands.
        if (update is { HasNoProtection: true, Job.RestartServices: null })
        {
            await update.Journal.Once("before", () => Task.FromResult(new Evidence()));
            return;
        }

        var probed = await update.Journal.Once("before", async () => new Evidence { Before = await update.Checker.CheckBefore() });
        if (UpdateVerdict.CannotProbe(probed.Before!, isVm: update.Job is PatchVm) is { } cause)
        {
            if (!update.HasNoProtection)
            {
                update.Refuse(cause);
            }

            return;
        }

        update.Evidence = probed;
        if (!update.HasNoProtection)
        {
            update.Warn(UpdateVerdict.UnprobedContainers(probed.Before!));
        }
    }

    private async Task<bool> CanBegin(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Installation.End is not null)
        {
            return false;
        }

        var (refusal, script) = await patches.Preparation.Run(update.Job, update.Installation, update.Progress, stopping);
        if (script is null)
        {
            update.Refuse(refusal);
        }

        return update.Installation.End is null;
    }
}

/// <summary>Makes the snapshot or backup.</summary>
internal sealed class Save : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.HasNoProtection || !update.GoesOn || update.Evidence.Before is not { } before)
        {
            return;
        }

        update.Show(UpgradeTitles.Save);
        await update.NoteBoot();
        var made = new Evidence();
        if (update.Saving is not null)
        {
            made = await update.Saving.Save(update.Progress);
            if (made.Backup is not null && update.Job.CommandBefore is null && update.Installation.Started is null)
            {
                await update.Saving.WaitForQueuedBackupJob(update.Job.StartBy, update.Progress);
            }
        }

        if (made.Snapshot is { } snapshot && update.Installation.Started is null && !await IsFresh(update, snapshot))
        {
            await update.Journal.Once("stale", snapshot.Name);
        }

        made = made with { NoRollback = made.NoRollback ?? update.Evidence.NoRollback };
        update.Evidence = UpdateVerdict.Saved(made, before, isSnapshotStale: update.Journal.Has("stale"));
        if (UpdateVerdict.NotProtected(update.Evidence, update.Policy) is { } cause)
        {
            update.Refuse(update.IsCancelled ? null : cause);
        }
    }

    private static async Task<bool> IsFresh(ProtectedUpdate update, RestorePoint snapshot)
    {
        // A guest that has left is refused by the installation itself.
        var guest = update.Guest!;
        if ((await guest.Placement()).Conf is null)
        {
            return true;
        }

        return guest.Node.Clock.GetUtcNow() < update.Policy.RollbackBy(snapshot, null) && (await guest.Read()).Ours().Contains(snapshot);
    }
}

/// <summary>Runs the update's script.</summary>
internal sealed class Install : IUpdateStep
{
    public Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        update.Show(UpgradeTitles.Install);
        var job = update.Job;
        if (update.HasStages)
        {
            job = job with { Stage = "install", Versions = update.Fetched };
        }
        else if (job.Source is null && update.Projects.Count > 0)
        {
            // A step installs only what was downloaded, so the guest doesn't wait for a mirror while it is isolated.
            job = job with { IsOffline = true, StepOf = job.StepOf ?? job.Id };
        }

        var hasOtherRuns = update.HasStages || job is not { CommandBefore: null, CommandAfter: null } || !update.Runs.Log.IsEmpty;

        // A cancel kills dpkg after a minute. Only a snapshot undoes half a release upgrade.
        var runsToItsEnd = job.IsOfRelease && update.Evidence.Snapshot is null;
        return update.Runs.Install(job, update.Installation, hasOtherRuns, runsToItsEnd);
    }
}

/// <summary>Probes the guest again, if the update may have changed anything.</summary>
internal sealed class ProbeAfter : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        var effect = update.Effect;

        // A connection that is blocked later can't have made the installation fail.
        if (effect is PatchEffect.Broken && update.Isolation is { HasBegun: true } isolation)
        {
            await isolation.NoteBlocked();
        }

        HashSet<CheckId>? only = null;
        if (update.HasNoProtection)
        {
            only = ServiceFailures.UnitsTried(update.Report.StandardOutput);
            if (only.Count is 0 || update.Evidence.Before is null)
            {
                return;
            }
        }

        if (effect is not PatchEffect.Nothing)
        {
            update.Evidence = await update.Journal.Once("after", () => Probe(update, effect, only));
        }
        else if (update is { HasNoProtection: false, Commands: [_, ..], Evidence.Before: { } before })
        {
            update.Evidence = await update.Journal.Once("after", async () =>
            {
                var probed = await update.Checker.CheckAfter(before, isBooting: await update.StartAfterBoot());
                return UpdateVerdict.ProbedAfterCommands(update.Evidence, probed);
            });
        }
    }

    /// <summary>Prevents the rollback and the hold of an update whose failures a provider may have caused.</summary>
    public static async Task<Evidence> WeighProviders(ProtectedUpdate update, Evidence evidence)
    {
        if (!evidence.BlamesUpdate() || await update.Checker.Providers.FindDoubt(evidence.Failed.ToChecks()) is not { } doubt)
        {
            return evidence;
        }

        // The report tells RepairStep that only a provider speaks for the update. Only packages can also be repaired by a later task.
        var repair = RepairReport.Nothing with { IsPostponed = update.Job is { SaveDays: not null, Source: null } };
        return evidence with { NoRollback = doubt, InDoubt = true, Repair = repair };
    }

    private static async Task<Evidence> Probe(ProtectedUpdate update, PatchEffect effect, IReadOnlySet<CheckId>? only)
    {
        var end = update.Installation.End!;
        var before = update.Evidence.Before!;
        var hostRebooted = await update.StartAfterBoot();
        if (effect is not PatchEffect.Broken && update.Whole is null)
        {
            update.Progress.Settling();
        }

        var probed = await update.Checker.CheckAfter(before, isBooting: hostRebooted, only);
        var restarted = probed.Restarted;

        // A container that is stopped again can't be looked at later.
        if (update.Policy.LookAgainSeconds is 0 || update.IsStartedForIt)
        {
            probed = probed with { Restarted = [] };
        }

        string? stoppedBy = null;
        if (probed.Failed is not [])
        {
            update.Progress.Running(); // the repair needs a slot again
            stoppedBy = update.Guest?.StoppedBy(end.StartedAt);
        }

        var document = update.Report.StandardOutput;
        var isOfPackages = update.Job is { Source: null, HasStages: false, Applications: null };
        var detail = isOfPackages ? end.Detail : StageResult.Error(document) ?? end.Detail;
        var evidence = UpdateVerdict.Probed(update.Evidence, effect, probed, detail, stoppedBy, isOfPackages);
        return await WeighProviders(update, UpdateVerdict.WithDocument(evidence, effect, document, restarted, update.Job.Protection!));
    }
}

/// <summary>Rolls the guest back, keeps its snapshot, or removes the snapshots that nothing needs any more.</summary>
internal sealed class Judge : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        var effect = update.Effect;
        var sequel = UpdateVerdict.Decide(update.Evidence, effect, update.Outcome, update.Job.Protection!.KeepsEarlier);
        var isolation = update.Isolation is { HasBegun: true } ? update.Isolation : null;
        if (isolation is not null && update.Evidence.Failed is [_, ..])
        {
            await isolation.NoteBlocked();
        }

        if (isolation is not null && sequel is not PostUpdateAction.RollBack)
        {
            await isolation.LetClientsIn();
            update.Runs.Log.Heading("Clients can reach the guest again");
        }

        if (sequel is PostUpdateAction.RollBack)
        {
            var back = await RollBack(update, isolation);
            update.Evidence = update.Evidence.After(back);
            await update.Warn(() => update.Checker.NeverRestartAgain(update.Evidence.ListServicesDownAfterRollback()));
        }

        if (sequel is PostUpdateAction.RollBack or PostUpdateAction.Keep && update.Evidence.LeavesUnhealthy())
        {
            await update.Warn(() => update.Guest!.Keep(update.Evidence.Snapshot!.Name));
        }

        if (update is { Guest: not null, Evidence.Failed: [_, ..] })
        {
            await update.Warn(() => ReviewBackups(update, update.Guest));
        }

        if (sequel is PostUpdateAction.RollBack)
        {
            return;
        }

        if (sequel is not PostUpdateAction.Keep && update is { Whole: null, Guest: { } guest, Job.Protection.KeepsEarlier: true })
        {
            await update.Warn(() => ThrowIfStillUnhealthy(guest));
        }

        if (sequel is PostUpdateAction.Prune && update.Whole is null)
        {
            await update.Warn(() => update.Saving!.Prune(changed: effect is not (PatchEffect.Nothing or PatchEffect.Restarted)));
        }

        await update.StartAfterBoot();
    }

    private static async Task ReviewBackups(ProtectedUpdate update, PveGuest guest)
    {
        var evidence = update.Evidence;
        if (evidence.LeavesUnhealthy())
        {
            guest.Node.Backups.SetKept(guest.Vmid, isKept: true);
            if (evidence.Backup is { } backup && guest.Node.Backups.Find(guest.Vmid, backup.Name) is null)
            {
                update.Warn($"protect backup {backup.Name} in Proxmox VE until the guest is fixed, or your retention may prune it");
            }
        }

        if (!evidence.IsCleared())
        {
            var rolledBackAt =
                evidence.LeavesUnhealthy() ? null : update.Journal.EndedAt(evidence.RolledBack ? "rollback" : RepairStep.Ended);
            update.Warn(await new OwnersBackups(guest).ReportBackupOfBadUpdate(update.Installation.End!.StartedAt, rolledBackAt));
        }
    }

    // What an earlier update broke has "failed before", so this one passes its probes.
    private static async Task ThrowIfStillUnhealthy(PveGuest guest)
    {
        if (Array.Find((await guest.Read()).Ours(), snapshot => snapshot.Kept) is { } kept)
        {
            throw new StepException($"the guest is still marked as unhealthy since an earlier update, and snapshot {kept.Name} is kept");
        }
    }

    private static async Task<Evidence> RollBack(ProtectedUpdate update, GuestIsolation? isolation)
    {
        // Only an exit code has a time of its own: another end is as late as the agent that noticed it.
        var end = update.Installation.End!;
        var took = end.ExitCode is null ? TimeOfCutOffUpgrade(update) : end.CompletedAt - end.StartedAt;
        var snapshot = update.Evidence.Snapshot!;
        var by = update.Policy.RollbackBy(snapshot, took) + update.TimeOfCommandAfter;
        by += (update.Journal.EndedAt(RepairStep.Ended) - update.Journal.EndedAt("after")).GetValueOrDefault();
        by += isolation?.TimeOfStart ?? TimeSpan.Zero;
        if (update.Restart is { } restart)
        {
            by += restart.Took + HealthWatch.BootTime;
        }

        update.Progress.Running();
        update.Show(UpgradeTitles.Rollback);
        var rollback = new GuestRollback(update.Guest!, update.Journal);
        var isolated = isolation is null ? null : new IsolatedRollback(update, isolation, rollback);
        rollback.FindLastObstacle = async () =>
        {
            var isLossless = isolated is not null && await isolated.ShutDownUnreached(by);
            return isLossless || update.Policy.Rollback is RollbackRule.WithData ? null : Evidence.ClientsMayHaveWritten;
        };
        if (isolated is not null)
        {
            rollback.AfterCommand = isolated.EndIsolation;
        }

        var back = await rollback.Run(snapshot.Name, by, async () =>
        {
            await CommandAgain(update);
            var outcome = await update.Checker.CheckAfter(update.Evidence.Before!, isBooting: true);
            update.Warn(outcome.Warning);
            return outcome.Failed.ToProbes();
        });

        // A guest whose tags or HA could not be put back is not probed.
        if (back.RolledBack)
        {
            await CommandAgain(update);
        }

        return isolated is null ? back : await isolated.Conclude(back);
    }

    // A release upgrade may have run for an hour when its host crashes. It writes its log all the time.
    private static TimeSpan? TimeOfCutOffUpgrade(ProtectedUpdate update)
    {
        var log = new FileInfo(update.Installation.Run.StandardError);
        if (!update.Job.IsOfRelease || !log.Exists || update.Installation.End!.StartedAt is not { } began)
        {
            return null;
        }

        var seconds = (new DateTimeOffset(log.LastWriteTimeUtc) - began).TotalSeconds;
        return TimeSpan.FromSeconds(Math.Clamp(seconds, 0, update.Job.TimeoutSeconds));
    }

    // The snapshot has the state that the command before has left.
    private static async Task CommandAgain(ProtectedUpdate update)
    {
        if (update.Job.CommandAfter is not null && !update.Commands.Exists(run => run.When is CommandMoment.AfterRollback))
        {
            update.Commands.Add((await update.Runs.After(update.Job, UpdateResult.RolledBack)).Run);
        }
    }
}
