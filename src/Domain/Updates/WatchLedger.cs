using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Updates;

/// <summary>
/// Decides when a machine is marked as worse, and when that ends. Only probes that pass again, a rollback to before the update, or a
/// person end it: no later update does.
/// </summary>
public static class WatchLedger
{
    private const int MostProbes = 100;
    private const int MostJoined = 10;
    private const int MostRepairs = 3;
    private const int LongestProblem = 1500;
    private static readonly TimeSpan BetweenSuspects = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(30);

    // A guest that does not answer its second look may be restarting.
    private static readonly TimeSpan SilentFor = TimeSpan.FromMinutes(10);

    /// <summary>Takes an ended operation of the machine. Gives <paramref name="known"/> itself when that is no news.</summary>
    /// <param name="known">What is in question for one source.</param>
    /// <param name="ended">The operation.</param>
    /// <param name="source">That source. What a restart shows is noted with the packages.</param>
    public static UpdateWatch? Take(UpdateWatch? known, OperationRecord ended, string source = SourceName.Packages)
    {
        var now = ended.ReportedAt ?? ended.CompletedAt!.Value;
        if (ended is { Kind: OperationKind.Patch, Mode: PatchMode.Apply, StartedAt: not null })
        {
            if (ended.Evidence?.FailsAfterRollback() is true)
            {
                return AfterProbes(known, ended, ended.Evidence.StillFailing, now);
            }

            var failed = ended.Evidence?.LeavesUnhealthy() is true ? ended.Evidence.Failed : null;
            return AfterProbes(known, ended, failed, now);
        }

        if (ended.Work is WorkKind.Revert)
        {
            return AfterRevert(known, ended, now);
        }

        if (ended is { Work: WorkKind.ServiceRestart, Evidence: { } afterServices })
        {
            var failed = afterServices is { Failed: [_, ..], InDoubt: false } ? afterServices.Failed : null;
            return AfterProbes(known, ended, failed, now);
        }

        // A version that its package did not start runs for the first time after a restart.
        if (ended is { Work: WorkKind.Reboot, Evidence: { } probed } && source is SourceName.Packages)
        {
            var failed = probed is { StillFailing: [_, ..], InDoubt: false } ? probed.StillFailing : null;
            return AfterProbes(known, ended, failed, now);
        }

        if (ended is { IsCheckOfRun: true, Evidence.StillFailing: [_, ..] afterRun } && source is SourceName.Packages)
        {
            return AfterRun(known, ended, afterRun, now);
        }

        // The probes after the restart of its host. No other look reports the probes from before.
        if (ended is { Work: WorkKind.Probe, Evidence: { Before: not null, StillFailing: { } afterHost } } && source is SourceName.Packages)
        {
            return AfterProbes(known, ended, afterHost is [] ? null : afterHost, now);
        }

        if (known is null)
        {
            return null;
        }

        if (ended.Work is WorkKind.Rollback && ended.Status is OperationStatus.Succeeded)
        {
            var isBeforeIt = ended.Follows is { } undone && string.CompareOrdinal(undone.Value, known.Update.Value) <= 0;
            var isWell = isBeforeIt && ended.Evidence?.StillFailing is null or [];
            return isWell ? null : Soon(known, now);
        }

        if (ended.Follows == known.Update && ended.Work is WorkKind.Acceptance)
        {
            return null;
        }

        if (ended.Follows == known.Update && ended.Work is WorkKind.Probe)
        {
            return AfterLook(known, ended, now);
        }

        // A person may have fixed it.
        var isByPerson = ended is { Origin: OperationOrigin.Person, Kind: OperationKind.Patch or OperationKind.Reboot };
        return isByPerson ? Soon(known, now) : known;
    }

    // Only the next health check ends the mark, because a service that crashes after a minute also passes the checks of a repair.
    private static UpdateWatch? AfterRevert(UpdateWatch? known, OperationRecord revert, DateTimeOffset now)
    {
        if (revert.Origin is OperationOrigin.Person)
        {
            var broken = revert.Evidence?.Failed is [_, ..] failed ? failed : null;
            return AfterProbes(known is { IsRepairDue: true } ? known with { IsRepairDue = false } : known, revert, broken, now);
        }

        if (known is not { IsUnhealthy: true })
        {
            return known;
        }

        var repair = revert.Evidence?.Repair;
        if (revert.StartedAt is null || repair is { IsPostponed: true })
        {
            return known with { LookAt = now + ChoosePause(known, now) };
        }

        if (repair is null)
        {
            return known with { LookAt = now + ShortestPause, IsRepairDue = false, IsRepaired = false };
        }

        var hasActed = repair.Restarted.Count > 0 || repair.Reverted.Count > 0;
        var next = known with { LookAt = now + ShortestPause, IsRepairDue = false, IsRepaired = repair.IsHealthy };
        if (!repair.IsHealthy || repair.Reverted.Count > 0)
        {
            next = next with { Attempts = [.. known.Attempts ?? [], new(revert.Id, revert.Follows!.Value, !repair.IsHealthy)] };
        }

        if (repair.IsHealthy)
        {
            return hasActed ? next with { Repairs = known.Repairs + 1 } : next;
        }

        // An update without suspects must not replace the account of what was tried.
        if (hasActed || repair.Obstacle is not null)
        {
            next = next with { Problem = Bounded(revert.Failure?.Message) };
        }

        // An update that was only a guess is installed again. If that has failed, further guesses would remove more fixes for good.
        var wasGuess = known.IsOfRestart || !known.Updates.Contains(revert.Follows!.Value);
        var hasLostFixes = wasGuess && repair.Reverted.Count > 0;
        var continues = revert.HasOlderSuspect && !hasLostFixes && !revert.CancelRequested && !revert.Evidence!.InDoubt;
        return continues ? next with { LookAt = now + BetweenSuspects, IsRepairDue = known.IsRepairDue } : next;
    }

    private static TimeSpan ChoosePause(UpdateWatch known, DateTimeOffset now) =>
        TimeSpan.FromTicks(Math.Clamp((now - known.Since).Ticks / 4, ShortestPause.Ticks, LongestPause.Ticks));

    // The guest's own update is only blamed when a service fails that this update has restarted.
    private static UpdateWatch? AfterRun(UpdateWatch? known, OperationRecord check, IReadOnlyList<ProbeResult> failing, DateTimeOffset now)
    {
        if (known is not null && (known.IsUnhealthy || failing.Any(probe => known.Probes.Contains(probe.Name))))
        {
            return AfterProbes(known, check, failing, now);
        }

        var problem = check.Failure?.Message ?? $"Health checks fail after a run: {CheckText.Summarize(failing)}.";
        if (check.ChangedByRun is { } changed)
        {
            problem = $"{problem.TrimEnd('.')}. The run changed {string.Join(", ", changed)}.";
        }

        return Of(check, now) with
        {
            LookAt = now + ShortestPause,
            Probes = Names(known, failing.Select(probe => probe.Name)),
            Problem = Bounded(problem),
            IsRepairDue = true,
            Joined = known is null ? null : [.. known.Updates.TakeLast(MostJoined)],
        };
    }

    private static UpdateWatch? AfterProbes(
        UpdateWatch? known, OperationRecord work, IReadOnlyList<ProbeResult>? failing, DateTimeOffset now)
    {
        if (failing is not null)
        {
            var names = Names(known, failing.Select(probe => probe.Name));
            var cause = IsCause(known, work) ? Join(known!, work) : Of(work, now);
            var marked = cause with { LookAt = now + ShortestPause, Probes = names };
            if (cause.IsUnhealthy)
            {
                // This work has not looked at what was already failing, so it can't show that an outage is over.
                return cause.IsStillServing ? Reassess(marked, failing) : marked;
            }

            // An installation has had its own repair, and a user who reboots a machine is there to look at it.
            var isRepairDue = work.Mode is PatchMode.Apply
                ? work.Evidence?.Repair is { IsPostponed: true }
                : work.Origin is not OperationOrigin.Person;
            return marked with
            {
                Since = now,
                Problem = Bounded(work.Failure?.Message),
                IsRepairDue = isRepairDue,
                IsStillServing = failing.AreOnlyReloads(),
                IsCleared = work.Evidence?.IsCleared() is true || (work.DebianSecurity && WasRevertedInVain(work)),
            };
        }

        if (known is { IsUnhealthy: true })
        {
            return Soon(known, now);
        }

        var isInstalled = UpdateLedger.OutcomeAtEnd(work).IsInstalled();
        if (work.Evidence is not { Watched: [_, ..] watched, RolledBack: false })
        {
            var joins = known is not null && isInstalled && work.Findings is { Packages: [_, ..] };
            return joins ? Join(known!, work) : known;
        }

        // An earlier update that is still watched has the last snapshot that is known to be healthy.
        var joined = known is { IsOfRestart: false } ? Join(known, work) : Of(work, now);
        var lookAt = now + (work.Protection ?? new()).LookAgainAfter();
        return joined with { Since = now, LookAt = lookAt, Probes = Names(known, watched) };
    }

    // True when probes that fail after some work are the fault of what was in question before it.
    private static bool IsCause(UpdateWatch? known, OperationRecord work)
    {
        if (known is null || known.IsUnhealthy)
        {
            return known is not null;
        }

        // A version may run for the first time after a restart.
        if (InstallsNothing(work))
        {
            return !known.IsOfRestart;
        }

        return (work.Evidence?.Before ?? []).Any(probe => probe.Problem is not null && known.Probes.Contains(probe.Name));
    }

    private static UpdateWatch Of(OperationRecord work, DateTimeOffset now) => new(work.Id, now, now, [])
    {
        IsOfRestart = InstallsNothing(work),
        IsAfterRun = work.IsCheckOfRun,
        HasBooted = BootLedger.IsBoot(work),
    };

    private static bool InstallsNothing(OperationRecord work) =>
        work.Mode is not PatchMode.Apply || work.Findings is { Packages: [], Removed: [], Failed: [], Error: null };

    private static UpdateWatch Join(UpdateWatch known, OperationRecord work) => known with
    {
        Joined = [.. (known.Joined ?? []).Append(work.Id).TakeLast(MostJoined)],
        HasBooted = known.HasBooted || BootLedger.IsBoot(work),
    };

    private static UpdateWatch? AfterLook(UpdateWatch known, OperationRecord look, DateTimeOffset now)
    {
        var again = known with { LookAt = now + ChoosePause(known, now) };
        if (look is not { Status: OperationStatus.Succeeded, Evidence.StillFailing: { } failing })
        {
            // A guest that a person has stopped gets no second look. Its snapshot goes at its end.
            var isGivenUp = !known.IsUnhealthy && look.Failure?.Code is JobCode.ContainerNotRunning;
            return isGivenUp ? null : again;
        }

        if (failing is [])
        {
            // A look that was on its way when a further update ended does not stand for that one's second look.
            return known.IsUnhealthy || look.CreatedAt >= known.LookAt ? null : known;
        }

        if (known.IsRepaired && failing.Any(probe => probe.Problem is not FollowUpComparison.JustStarted))
        {
            return Reassess(known, failing) with { LookAt = now, IsRepaired = false, IsRepairDue = known.Repairs < MostRepairs };
        }

        if (known.IsUnhealthy)
        {
            return Reassess(again, failing);
        }

        if (failing.FindSilence() is not null && now - known.Since < SilentFor)
        {
            return again;
        }

        var problem = $"Health checks passed after the update, and failed later: {CheckText.Summarize(failing)}. It was not rolled back.";
        if (known.IsAfterRun)
        {
            problem = $"Its services were restarted after a run, and failed again: {CheckText.Summarize(failing)}.";
        }

        var names = Names(known, failing.Where(probe => !probe.IsOfType(CheckType.Machine)).Select(probe => probe.Name));
        return known with
        {
            Since = now,
            LookAt = now + ShortestPause,
            Probes = names,
            Problem = Bounded(problem),
            IsRepairDue = true,
            IsStillServing = failing.AreOnlyReloads(),
            Repairs = known.IsAfterRun ? 1 : 0,
        };
    }

    // A service that could not reload goes down at its next restart. One that has only just started shows nothing yet.
    private static UpdateWatch Reassess(UpdateWatch known, IReadOnlyList<ProbeResult> failing)
    {
        var certain = failing.Where(probe => probe.Problem is not FollowUpComparison.JustStarted).ToArray();
        var hasChanged = known.IsStillServing ? certain.Length > 0 && !certain.AreOnlyReloads() : failing.AreOnlyReloads();
        if (!hasChanged)
        {
            return known;
        }

        return known with
        {
            IsStillServing = !known.IsStillServing,
            Problem = Bounded($"Health checks fail: {CheckText.Summarize(certain)}."),
        };
    }

    private static bool WasRevertedInVain(OperationRecord update) =>
        update.Evidence?.Repair is { IsHealthy: false, Obstacle: null } repair && repair.Reverted.Count > 0;

    private static UpdateWatch Soon(UpdateWatch known, DateTimeOffset now) => known.IsUnhealthy ? known with { LookAt = now } : known;

    private static string[] Names(UpdateWatch? known, IEnumerable<string> more) => [.. more.Union(known?.Probes ?? []).Take(MostProbes)];

    private static string Bounded(string? problem) =>
        new([.. QuotedOutput.Fit(problem ?? "Health checks failed after the update.", LongestProblem).Take(LongestProblem)]);
}
