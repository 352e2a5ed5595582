using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A schedule's promise to install only what another one has tested.</summary>
/// <param name="Schedule">The name of the earlier ring.</param>
/// <param name="Days">The days for which a version must have run there.</param>
/// <param name="MaxFailures">The most machines that may have failed there.</param>
public sealed record Ring(string Schedule, int Days = 3, int MaxFailures = 0)
{
    /// <summary>The refusal while the health of the earlier ring is not known. A run waits for that.</summary>
    public const string Unknown = "ring-unknown";

    /// <summary>The refusal while too many machines of the earlier ring have failed.</summary>
    public const string Stopped = "ring-stopped";

    /// <summary>Lists the versions that the earlier ring ran with for long enough and without too many failures, the newest last.</summary>
    /// <param name="trials">The runs of the earlier ring.</param>
    /// <param name="rejections">The versions that have not lasted on its machines.</param>
    /// <param name="now">The server's clock.</param>
    public IReadOnlyList<PackageVersion> Tested(IReadOnlyList<RingResult> trials, IEnumerable<RingRejection> rejections, DateTimeOffset now)
    {
        var rejected = rejections.ToLookup(rejection => rejection.Version, rejection => rejection.Machine);
        var tested = new List<PackageVersion>();
        var running = new Dictionary<PackageVersion, DateTimeOffset>();
        DateTimeOffset? wellSince = null;
        foreach (var trial in trials)
        {
            Pass(trial.At);
            if (trial.Failed.Count > MaxFailures)
            {
                wellSince = null;
            }
            else
            {
                wellSince ??= trial.At;
            }

            var replaced = trial.Installed.Select(version => (version.System, version.Name)).ToHashSet();
            var remaining = running.Keys.Where(version => !replaced.Contains((version.System, version.Name)));
            running = remaining.Union(trial.Installed)
                .ToDictionary(version => version, version => running.GetValueOrDefault(version, trial.At));
        }

        Pass(now);
        return [.. tested.Where(version => RejectedOn(version) <= MaxFailures)];

        int RejectedOn(PackageVersion version) =>
            rejected[version].Union(rejected[version with { Version = RingRejection.AnyVersion }]).Count();

        void Pass(DateTimeOffset until)
        {
            var latest = until.AddDays(-Days);
            var passed = running.Where(installed => wellSince <= latest && installed.Value <= latest).ToArray();
            foreach (var (version, _) in passed)
            {
                tested.Add(version);
                running.Remove(version);
            }
        }
    }

    /// <summary>
    /// Says why the next ring may not run, without names: its readers may not see the earlier one. Null when it may.
    /// </summary>
    /// <param name="earlier">The earlier ring.</param>
    /// <param name="unwell">The fleet's machines that do not run, or whose last check or update has failed.</param>
    /// <param name="ledgers">The ledgers of those <see cref="MachinesOf"/> the ring that have a failure, by their ids.</param>
    public Refusal? Stops(ScheduleState earlier, IReadOnlyList<AgentRow> unwell, IReadOnlyDictionary<string, MachineUpdates> ledgers)
    {
        var last = earlier.Past.FirstOrDefault(RingResult.IsOne);
        var patched = RingResult.Patched(last);
        var since = unwell.Where(row => patched.Contains(row.Id)).ToArray();
        var currentTargets = earlier.Run?.Targets ?? [];
        var failedInRun = currentTargets.Where(RingResult.HasFailed).Select(target => target.Id);
        var failedSince = since.Where(HasFailed).Select(row => row.Id);
        var worse = ledgers.Where(ledger => ledger.Value.Watch is { IsUnhealthy: true }).Select(ledger => ledger.Key);
        var failed = RingResult.LastFailed(earlier.Trials).Union(failedInRun).Union(failedSince).Union(worse).ToArray();
        if (failed.Length > MaxFailures)
        {
            return new(Stopped, $"In the test schedule {Schedule}, {failed.Length} failed or stopped running. The limit is {MaxFailures}.");
        }

        var silent = since.Where(row => row.Status is "unknown" or "offline").Select(row => row.Id).Except(failed).ToArray();
        if (failed.Length + silent.Length > MaxFailures)
        {
            return new(Unknown, $"In the test schedule {Schedule}, {silent.Length} did not report.");
        }

        return null;

        bool HasFailed(AgentRow row) => ledgers.GetValueOrDefault(row.Id)?.All.Any(HasFailedLast) is true
            || (row.Status is "stopped" && !last!.Schedule.Patch.StartStopped);
    }

    /// <summary>The refusal while a host of the earlier ring is not read: its guests are in no list, so they would count as well.</summary>
    public Refusal Unread() => new(Unknown, $"In the test schedule {Schedule}, the reports of a node can't be read now.");

    /// <summary>Names the clusters and machines that <see cref="Stops"/> has to know about.</summary>
    public static IReadOnlyList<ClusterId> ClustersOf(ScheduleState earlier) =>
        [.. MachinesOf(earlier).Select(target => target.Via.Cluster).Distinct()];

    /// <summary>Lists the machines of the earlier ring: those of its present run and of its last one, also the skipped ones.</summary>
    public static IEnumerable<RunTarget> MachinesOf(ScheduleState earlier)
    {
        RunTarget[] targets = [.. earlier.Run?.Targets ?? [], .. earlier.Past.FirstOrDefault(RingResult.IsOne)?.Targets ?? []];
        return targets.DistinctBy(target => target.Id);
    }

    // The failure of some packages can stay open for months. It must not keep all other fixes back.
    private static bool HasFailedLast(PatchState known)
    {
        if (known.Trouble is not { } trouble)
        {
            return false;
        }

        var hasSucceededSince = known.Failure is null && known.InstalledAt > trouble.Operation.Time;
        var outcome = UpdateLedger.OutcomeOfFailure(trouble.Failure.Code);
        return UpdateLedger.ServiceLeftDown(known) is not null
            || (!hasSucceededSince && outcome is not (UpdateOutcome.RolledBack or UpdateOutcome.Incomplete));
    }
}

/// <summary>A version of a package on one distribution.</summary>
/// <param name="System">See <see cref="RunTarget.System"/>.</param>
/// <param name="Name">The package, or the image: see <see cref="RingVersions"/>.</param>
/// <param name="Version">The version.</param>
public sealed record PackageVersion(string System, string Name, string Version);

/// <summary>The part of a run that the next ring decides from.</summary>
/// <param name="At">The run's end.</param>
/// <param name="Failed">The machines that failed, in this run or earlier without a success since.</param>
/// <param name="Installed">The versions installed with success.</param>
public sealed record RingResult(DateTimeOffset At, IReadOnlyList<string> Failed, IReadOnlyList<PackageVersion> Installed)
{
    private const int MostKept = 20_000;

    /// <summary>True for a run that has tried to install anything.</summary>
    public static bool IsOne(ScheduleRun run) => run is { Status: RunStatus.Completed, Schedule.Patch.Mode: PatchMode.Apply }
        && run.Targets.Any(target => target.Status is not TargetStatus.Skipped);

    /// <summary>Adds an ended run, if it is news. The oldest trials go when there are too many versions.</summary>
    public static IReadOnlyList<RingResult> Add(ScheduleState state, ScheduleRun run, IReadOnlyList<OperationRecord> operations)
    {
        var trials = state.Trials;
        var patched = Patched(state.Past.FirstOrDefault(IsOne));
        var failedBefore = LastFailed(trials).ToHashSet();
        var installed = InstalledByTarget(run, operations);
        var failed = run.Targets.Where(target => HasFailed(target) || IsSkippedAsUnwell(target));
        var versions = installed.SelectMany(ofTarget => ofTarget).Distinct().Take(MostKept);
        var trial = new RingResult(run.EndedAt!.Value, [.. failed.Select(target => target.Id).Distinct()], [.. versions]);

        // A machine that has failed is no target any more once it has its fix.
        var hasLooked = IsOne(run) || run is { Unaffected: > 0, Reason: null };
        if (trial.Installed is [] && (!hasLooked || failedBefore.SetEquals(trial.Failed)))
        {
            return trials;
        }

        return [.. NewestWithin(trials, MostKept), trial];

        // It has failed before, is worse, has gone down since its last update, or is a host that is updated and not restarted.
        bool IsSkippedAsUnwell(RunTarget target)
        {
            if (target.Status is not TargetStatus.Skipped || RunMachines.IsNotAllowed(target))
            {
                return false;
            }

            var hasGoneDown = patched.Contains(target.Id) && IsDown(target);
            var isUnhealthy = target.Reason?.Code is UpdateWatch.StillUnhealthy;
            return failedBefore.Contains(target.Id) || isUnhealthy || hasGoneDown || installed.Contains((target.Id, target.Source));
        }
    }

    internal static HashSet<string> Patched(ScheduleRun? run)
    {
        var targets = run?.Targets ?? [];
        return [.. targets.Where(target => target.Status is TargetStatus.Succeeded || IsIncomplete(target)).Select(target => target.Id)];
    }

    // A fix that can't be installed says nothing against those that were, and would hold the next ring's for as long as it lasts.
    internal static bool HasFailed(RunTarget target) => target.Status is TargetStatus.Failed && !IsIncomplete(target);

    internal static IReadOnlyList<string> LastFailed(IReadOnlyList<RingResult> trials)
    {
        if (trials.Count is 0)
        {
            return [];
        }

        return trials[^1].Failed;
    }

    private static ILookup<(string Id, string? Source), PackageVersion> InstalledByTarget(
        ScheduleRun run, IReadOnlyList<OperationRecord> operations)
    {
        var installations =
            from target in run.Targets
            join operation in operations on target.Id equals operation.Target
            where operation.Mode is PatchMode.Apply && UpdateLedger.OutcomeAtEnd(operation).IsInstalled()
            where target.Source is null || target.Source == operation.Source
            from version in RingVersions.InstalledBy(operation, target.System)
            select (Task: (target.Id, target.Source), Version: version);
        return installations.ToLookup(installation => installation.Task, installation => installation.Version);
    }

    private static List<RingResult> NewestWithin(IReadOnlyList<RingResult> trials, int limit)
    {
        var kept = new List<RingResult>();
        var size = 0;
        foreach (var trial in trials.Reverse())
        {
            size += trial.Installed.Count + trial.Failed.Count + 1;
            if (size > limit)
            {
                break;
            }

            kept.Add(trial);
        }

        kept.Reverse();
        return kept;
    }

    private static bool IsIncomplete(RunTarget target) => UpdateLedger.OutcomeOfFailure(target.Reason?.Code) is UpdateOutcome.Incomplete;

    internal static bool IsDown(RunTarget target) => target.Reason?.Code is "not-running" or "agent-offline";
}
