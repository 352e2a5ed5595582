using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

/// <summary>
/// Decides what a machine lacks, since when, and which failure stays in sight, for each source by itself. Grains keep the summary
/// (<c>Take</c>), and the history keeps a row for each update (<see cref="TakeList"/>). Neither decides anything.
/// </summary>
public static partial class UpdateLedger
{
    private const string Cancelled = "cancelled";
    private const string Unhealthy = "unhealthy";

    /// <summary>Takes an ended operation. Gives <paramref name="known"/> itself when that is no news, as for a repeated report.</summary>
    public static MachineUpdates Take(MachineUpdates known, OperationRecord ended) => Take(known, ended, host: null);

    /// <summary>The same for a machine whose agent says when it last started, and whether old code runs.</summary>
    public static MachineUpdates Take(MachineUpdates known, OperationRecord ended, HostSeen? host)
    {
        if (AboutMachine(ended) is not { } aboutMachine)
        {
            return known;
        }

        ended = aboutMachine;

        // A rollback or restart is of the whole machine.
        string[] sources = [SourceOf(ended)];
        if (ended is { Kind: not OperationKind.Patch, Work: not WorkKind.Revert })
        {
            sources = [.. known.All.Select(summary => summary.Source).Union([SourceName.Packages])];
        }

        var updates = known;
        foreach (var source in sources)
        {
            var isRemoved = MachineSources.IsRemoved(known, source);
            var before = isRemoved ? MachineSources.WithoutItems(known.Of(source)!) : known.Of(source);
            if (Summarize(before, ended, source, host) is { } summary)
            {
                var wasSeen = UpdateSourceKind.Of(source).IsFoundByCheck && MachineSources.IsSeen(known, source);
                updates = updates.With(summary with { Source = source, WasSeen = wasSeen });
            }
        }

        return updates;
    }

    /// <summary>Gives the id of the task with which a host undoes a failed update of the agent inside its VM.</summary>
    public static JobId VmRollbackOf(JobId update) => update.Derive("back");

    /// <summary>Takes the rollback of the VM around a machine, which the VM's host has done.</summary>
    public static MachineUpdates TakeRollbackOfVm(MachineUpdates known, OperationRecord rollback)
    {
        var updates = known;
        foreach (var before in known.All)
        {
            if (HasEndOfUndoneUpdate(before, rollback))
            {
                continue;
            }

            // Its host has another clock. And the update that it undoes may end after it, with an earlier time.
            var byOwnClock = rollback with { CompletedAt = MarkOf(before).EndedAt };
            if (Summarize(before, byOwnClock, before.Source, host: null) is { } summary)
            {
                updates = updates.With(summary with { Source = before.Source, WasSeen = before.WasSeen });
            }
        }

        // Its host could only probe it from outside.
        foreach (var worse in known.All.Where(before => before.Watch is { IsUnhealthy: true } && updates.Of(before.Source)!.Watch is null))
        {
            var mark = worse.Watch! with { LookAt = rollback.ReportedAt ?? worse.Watch.LookAt };
            updates = updates.With(updates.Of(worse.Source)! with { Aftercare = mark });
        }

        return updates;
    }

    /// <summary>Takes a summary into a copy of the ledger, such as a cluster's. Summaries may arrive twice and in any order.</summary>
    public static MachineUpdates Copy(MachineUpdates copy, PatchState summary)
    {
        if (copy.Of(summary.Source) is { } known && MarkOf(summary).ReportedAt <= MarkOf(known).ReportedAt)
        {
            return copy;
        }

        return copy.With(summary);
    }

    /// <summary>The installation after which a service did not start or a container was unhealthy; null when there is none.</summary>
    public static FailedPatch? ServiceLeftDown(PatchState? known) =>
        known?.FailedInstall is { Failure.Code: ServiceRestarts.ServiceFailed or Unhealthy } failed ? failed : null;

    /// <summary>True when the ledger has taken the end that the server learned of at that time, or a later one.</summary>
    public static bool HasHeardOf(PatchState? known, DateTimeOffset reportedAt) => known?.Last?.ReportedAt >= reportedAt;

    // The host's report may come late, or twice. The update's own end has said more: also why it was undone.
    private static bool HasEndOfUndoneUpdate(PatchState known, OperationRecord rollback) =>
        (known.Outcomes ?? []).Any(ended => ended.Outcome is UpdateOutcome.RolledBack && VmRollbackOf(ended.Update) == rollback.Id);

    // Ids say when work was ordered, and it may have waited for days. So ends are compared. A host's clock can be wrong by years:
    // what was ordered after the server had learned of the known end is newer, whatever that clock says.
    private static bool EndedBefore(OperationRecord ended, LedgerMark known) =>
        ended.CompletedAt < known.EndedAt && ended.CreatedAt < known.ReportedAt;

    private static LedgerMark MarkOf(PatchState summary)
    {
        var operation = summary.RestartedBy ?? summary.Operation;
        return summary.Last ?? new(operation, summary.At, operation.Time);
    }

    private static LedgerMark MarkOf(OperationRecord ended) =>
        new(ended.Id, ended.CompletedAt!.Value, ended.ReportedAt ?? ended.CompletedAt.Value);

    private static PatchState? Summarize(PatchState? known, OperationRecord ended, string source, HostSeen? host)
    {
        var last = known is null ? null : MarkOf(known);
        if (ended.CompletedAt is null || (last is not null && (last.Operation == ended.Id || EndedBefore(ended, last))))
        {
            return null;
        }

        var summary = ended switch
        {
            { Status: OperationStatus.Cancelled, StartedAt: null } => null,
            { Work: WorkKind.ServiceRestart } => known,
            { Work: WorkKind.ReleaseUpgrade } => AfterUpgrade(known, ended),
            { Work: WorkKind.Install } => AfterInstallation(known, ended),
            { Work: WorkKind.Check or WorkKind.Rehearsal } => AfterCheck(known, ended),
            { Work: WorkKind.Rollback, Status: OperationStatus.Succeeded } => Unknown(ended) with { Applied = true },
            { Work: WorkKind.Revert, Evidence.Repair.Reverted: [_, ..] } => Unknown(ended) with { Applied = true, Failure = null },
            { Work: WorkKind.Reboot } => AfterReboot(known, ended),
            _ => null,
        };
        var knownWatch = known?.Watch;
        var care = WatchLedger.Take(knownWatch, ended, source);
        if (!ReferenceEquals(care, knownWatch) || (ended.Work is WorkKind.Acceptance && known is not null))
        {
            summary ??= known ?? Unknown(ended) with { Failure = null };
        }

        var installed = UpdateSourceKind.Of(source).ListsInstalledPackages ? InstalledAfter(known?.Installed, ended, host) : null;
        var boots = source is SourceName.Packages ? BootLedger.Take(known?.Boots, ended, care) : null;
        if (summary is null)
        {
            return WithOnlyInstalled(known, installed, boots, ended);
        }

        summary = WithFailedService(summary, known, ended);
        if (knownWatch is { IsUnhealthy: true } && care is null)
        {
            summary = WellAgain(summary);
        }

        summary = WithFindings(summary, known, ended);
        if (source is not SourceName.Packages)
        {
            summary = WithApplications(summary, known, ended);
        }

        summary = summary with
        {
            UnfinishedRelease = UnfinishedAfter(known?.UnfinishedRelease, ended),
            Outcomes = OutcomesAfter(known, summary, care, ended, source),
        };
        summary = WithOpenFailure(summary, known, ended);
        var mark = NextMark(last, ended);
        var isGoodInstallation = ended is { Mode: PatchMode.Apply, Status: OperationStatus.Succeeded };
        var installedAt = isGoodInstallation ? mark.ReportedAt : known?.InstalledAt;
        return summary with { Last = mark, Aftercare = care, InstalledAt = installedAt, Installed = installed, Boots = boots };
    }

    // A run that failed on its way has not seen that repositories or configuration files are in order.
    private static PatchState WithFindings(PatchState summary, PatchState? known, OperationRecord ended)
    {
        // A restart of services asks no repository.
        if (ended is { Findings: { Error: null } found, Work: not WorkKind.ServiceRestart } && ended.Evidence is not { RolledBack: true })
        {
            var sourcesSeen = ended.Work is WorkKind.ReleaseUpgrade ? known?.SourcesSeen : found.SourcesSeen;
            return summary with
            {
                Gaps = found.Gaps,
                MarksNoFixes = found.MarksNoFixes,
                HasPackageBlacklist = found.HasPackageBlacklist,
                OldServices = found.ServicesToRestart,
                NewConfigFiles = found.NewConfigFiles,
                System = found.System,
                SourcesSeen = sourcesSeen?.Where(name => UpdateSourceKind.Of(name).IsFoundByCheck).Distinct().ToArray(),
            };
        }

        var mayHaveChanged = ended is { StartedAt: not null, Kind: OperationKind.Patch or OperationKind.Reboot or OperationKind.Rollback };
        var oldServices = mayHaveChanged ? null : known?.OldServices;
        if (ended.Evidence is not { RolledBack: true })
        {
            oldServices = ended.Findings?.ServicesToRestart ?? oldServices;
        }

        return summary with
        {
            Gaps = known?.Gaps,
            MarksNoFixes = ended.Failure?.Code is "no-advisories" ? true : known?.MarksNoFixes,
            HasPackageBlacklist = known?.HasPackageBlacklist is true,
            OldServices = oldServices,
            NewConfigFiles = known?.NewConfigFiles,
            System = known?.System,
            SourcesSeen = known?.SourcesSeen,
        };
    }

    // A package can get an ordinary update while a higher version, the fix, is held.
    private static IEnumerable<HeldPackage> NotAlsoPlanned(IEnumerable<HeldPackage> held, PatchFindings found) =>
        held.ExceptBy(found.Packages.Select(package => package.Name), package => package.Name);

    // None that is marked is not none where a repository marks nothing.
    private static int? SecurityOf(PatchFindings found)
    {
        var marked = found.Packages.Count(package => package.Security) + OthersForSecurity(found).Count();
        var hasUnknown = found.Packages.Any(package => package.SecurityUnknown) || found.Held.Any(package => package.SecurityUnknown);
        return marked is 0 && hasUnknown ? null : marked;

        static IEnumerable<string> OthersForSecurity(PatchFindings found) =>
            FixesThatWait(found).Except(found.Packages.Where(package => package.Security).Select(package => package.Name));
    }

    private static IEnumerable<string> FixesThatWait(PatchFindings found) =>
        found.Held.Where(package => package.Security).Select(package => package.Name)
            .Union(found.KeptBack.Intersect(found.KeptBackSecurity ?? []));

    // No check sees that a service is down. So it stays in sight until a person looks, or its probes pass again.
    private static PatchState WithFailedService(PatchState summary, PatchState? known, OperationRecord ended)
    {
        var isSeenTo = ended.Origin is OperationOrigin.Person && ended.StartedAt is not null;
        var isUpgraded = ended.Status is OperationStatus.Succeeded && HasReplacedPackages(ended);
        if ((ServiceLeftDown(known) ?? (isUpgraded ? null : FailedUpgrade(known))) is not { } failed)
        {
            return summary;
        }

        if (!isSeenTo)
        {
            return summary with { FailedInstall = summary.FailedInstall ?? failed };
        }

        return summary.FailedInstall == failed ? summary with { FailedInstall = null } : summary;
    }

    private static PatchState WellAgain(PatchState summary)
    {
        if (summary.Failure?.Code is JobCode.ProbeFailed or ServiceRestarts.ServiceFailed)
        {
            summary = summary with { Failure = null };
        }

        var wasOfProbes = summary.FailedInstall?.Failure.Code is JobCode.ProbeFailed or ServiceRestarts.ServiceFailed;
        return wasOfProbes ? summary with { FailedInstall = null } : summary;
    }

    private static LedgerMark NextMark(LedgerMark? last, OperationRecord ended)
    {
        var mark = MarkOf(ended);
        if (last is null)
        {
            return mark;
        }

        // What never started may have been ended by the server, whose clock is another one than the host's.
        if (ended.StartedAt is null)
        {
            mark = mark with { EndedAt = last.EndedAt };
        }

        if (mark.ReportedAt <= last.ReportedAt)
        {
            mark = mark with { ReportedAt = last.ReportedAt.AddTicks(1) };
        }

        return mark;
    }

    private static PatchState? AfterCheck(PatchState? known, OperationRecord check)
    {
        // A list of security updates says nothing of the others. A routine check that found its guest busy has seen nothing.
        if (check.SecurityOnly || check is { IsRoutine: true, StartedAt: null })
        {
            return null;
        }

        // Cancelling says nothing about the machine, so the earlier result stays until it is too old.
        if (check.Status is OperationStatus.Cancelled)
        {
            return null;
        }

        var summary = Unknown(check);
        if (check is { Failure: null, Findings: { } found })
        {
            summary = summary with
            {
                Pending = found.Packages.Count + NotAlsoPlanned(found.Held, found).Count() + found.KeptBack.Count,
                Security = SecurityOf(found),
                Held = CountHeld(check, found),
                HeldSecurity = CountHeldFixes(check, found),
                HeldAfterRollback = HeldAfterRollback(check, found),
                RebootRequired = found.RebootRequired,
            };
        }

        // A person who checks a machine has seen its failure.
        if (check.Origin is OperationOrigin.Person || LacksNothing(WithApplications(summary, known, check)))
        {
            return summary;
        }

        return summary with { FailedInstall = FailedInstallOf(known) };
    }

    private static FailedPatch? FailedInstallOf(PatchState? known)
    {
        // Data formats 1 and 2 have it as the failure alone, until the next check.
        var failed = known is { Applied: true, Failure: not null } ? known.Trouble : known?.FailedInstall;
        return failed?.Failure.Code is Cancelled ? null : failed;
    }

    private static PatchState AfterInstallation(PatchState? known, OperationRecord installation)
    {
        var failed = installation.Failure is { } failure ? new FailedPatch(installation.Id, failure) : null;
        var hasStarted = installation.StartedAt is not null;
        var summary = Unknown(installation) with { Applied = hasStarted, FailedInstall = failed };
        var found = InstalledBy(installation);
        if (found is not null && !installation.SecurityOnly)
        {
            var named = found.Failed.Concat(found.KeptBack).Concat(found.Held.Select(package => package.Name));
            var left = found.Failed.Count + found.Held.Count + found.KeptBack.Count + (found.SecurityLeftOpen ?? []).Except(named).Count();
            return summary with
            {
                Pending = left,
                Security = left is 0 ? 0 : null,
                Held = CountHeld(installation, found),
                HeldSecurity = CountHeldFixes(installation, found),
                HeldAfterRollback = HeldAfterRollback(installation, found),
                RebootRequired = found.RebootRequired,
            };
        }

        // What was known to be pending still is. That nothing was pending stays true only if nothing was tried.
        if (failed is not null && known is { Pending: { } pending } && (pending > 0 || !hasStarted))
        {
            // What was installed before the failure may need a restart.
            var needsRestart = known.RebootRequired;
            if (hasStarted)
            {
                needsRestart = found?.RebootRequired;
                needsRestart ??= known.RebootRequired is true ? true : null;
            }

            var applied = known.Applied || hasStarted;
            return known with { Failure = null, FailedInstall = failed, Applied = applied, RebootRequired = needsRestart };
        }

        return summary with { RebootRequired = found?.RebootRequired };
    }

    // That a restart is needed is old once there was one, or may have been one. That it is not needed any more has nobody seen.
    private static PatchState? AfterReboot(PatchState? known, OperationRecord restart)
    {
        if (restart.StartedAt is null || known is not { RebootRequired: true })
        {
            return null;
        }

        return known with { RebootRequired = null, RestartedBy = restart.Id };
    }

    // The lists of an installation are whole when it ran to its end and was not undone.
    internal static PatchFindings? InstalledBy(OperationRecord installation)
    {
        var ranToItsEnd = installation.Failure?.Code is null or OperationMachine.PackagesFailed or JobCode.ProbeFailed
            or OperationMachine.SecurityLeftOpen or OperationMachine.WouldRemove or ServiceRestarts.ServiceFailed;
        return ranToItsEnd && installation.Findings is { Error: null } found ? found : null;
    }

    private static PatchState Unknown(OperationRecord ended) => new(ended.Id, ended.CompletedAt!.Value, null, null, ended.Failure);
}
