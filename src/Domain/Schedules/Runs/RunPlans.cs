using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Makes a run's plan from dry runs. For a ring they are repeated, with untested packages pinned to a tested version or excluded, until
/// they list tested versions alone. So nothing depends on an agent or a script knowing pins.
/// </summary>
public static class RunPlans
{
    /// <summary>The reason of a target that has updates, none of which the earlier ring has tested for long enough.</summary>
    public const string NotTestedYet = "not-tested-yet";

    /// <summary>The notice of an update that its maintainers' advisory holds back. A dry run has it too.</summary>
    internal const string UpdateHeld = "update-held";

    private const int MostRounds = 5;

    // The routine check that releases a hold may not have ended when the second round begins.
    private const int RoundsForReleases = 2;

    /// <summary>Asks for a dry run of each target without a plan; when all have one, the run is planned.</summary>
    public static ScheduleRun Continue(ScheduleRun run, DateTimeOffset now, Func<JobId> next)
    {
        if (!run.Schedule.NeedsPlan || run.Open.All(target => target.Plan is not null))
        {
            run = WithoutSourcesAfterFailure(run);
            var isAsked = run.Schedule.ApprovalLead is not null && run.Open.Any();
            return run with { Status = isAsked ? RunStatus.AwaitingApproval : RunStatus.Ready, Batch = null };
        }

        // A host that falls silent must leave time for the others.
        var startBy = now + ((run.Window.End - now) / 4);
        return run.WithOpen(WithDryRun) with
        {
            Status = RunStatus.Planning,
            Batch = next(),
            Round = run.Round + 1,
        };

        RunTarget WithDryRun(RunTarget target)
        {
            if (target.Plan is not null)
            {
                return target;
            }

            return target with { Work = next(), StartBy = startBy };
        }
    }

    /// <summary>Takes the ended dry runs of a round.</summary>
    /// <param name="run">The run.</param>
    /// <param name="batch">The round's batch.</param>
    /// <param name="operations">Its operations.</param>
    /// <param name="tested">The versions that the earlier ring has tested; null without a ring.</param>
    public static ScheduleRun Take(
        ScheduleRun run, BatchState batch, IReadOnlyList<OperationRecord> operations, IReadOnlyList<PackageVersion>? tested)
    {
        var resultOf = RunWork.Results(batch, operations);
        var dryRuns = operations.ToDictionary(operation => operation.Id);
        var versions = tested is null ? null : new RingVersions(tested);
        return run.WithOpen(Planned);

        RunTarget Planned(RunTarget target)
        {
            if (target.Plan is not null)
            {
                return target;
            }

            var dryRun = resultOf(target);
            if (dryRun.Status is not TargetStatus.Succeeded)
            {
                return dryRun;
            }

            var check = dryRuns[target.Work!.Value];
            if (check.AllObstacles.FirstOrDefault(obstacle => obstacle.Blocks) is { } blocking)
            {
                return target.Skip(new(JobCode.UpgradeBlocked, $"{blocking.Message} {blocking.Cure}"));
            }

            // A hold is about to be released, so another round adds the fixed version to the plan.
            var listed = check.Findings!;
            if (run.Round <= RoundsForReleases && HeldVersions.WaitsForRelease(check))
            {
                return target;
            }

            var unversioned = WithoutVersion(check);
            if (versions is not null)
            {
                (string Name, string? Tested)[] untested =
                    [.. versions.Untested(check, target.System), .. unversioned.Select(item => (item.Name, (string?)null))];
                if (untested is not [])
                {
                    return Narrowed(target, untested, run.Round);
                }
            }

            // A host without updates may still need its restart.
            var planned = target with { Plan = target.Work, Work = null, Packages = listed.Packages.Count + unversioned.Length };
            planned = planned with { Items = RunOutcomes.ListItems(listed), MayIsolate = Isolations.AreExpectedAfter(check) };
            if (HasWork(check) || run.Schedule.Campaign is not null)
            {
                return planned;
            }

            if (target.Pins is not null)
            {
                return planned.Skip(new(NotTestedYet, "None of its updates has been tested for long enough yet."));
            }

            // Its installation fails, and so tells people.
            if (listed.SecurityLeftOpen is [_, ..])
            {
                return planned;
            }

            return Finish(planned, check);
        }
    }

    /// <summary>Skips the targets whose plan has a version that is not tested any more. Of a run under way, it withdraws them.</summary>
    public static ScheduleRun WithoutUntested(ScheduleRun run, IReadOnlyList<OperationRecord> plans, IReadOnlyList<PackageVersion> tested)
    {
        var versions = new RingVersions(tested);
        var checks = plans.ToDictionary(plan => plan.Id);
        return run.WithOpen(target =>
        {
            var check = target.Plan is { } plan ? checks.GetValueOrDefault(plan) : null;
            if (check is null || target.Reason is not null || !versions.Untested(check, target.System).Any())
            {
                return target;
            }

            var reason = new Refusal(NotTestedYet, "A version of its plan was rolled back on a test machine since.");
            return run.Status is RunStatus.Running ? target with { Reason = reason } : target.Skip(reason);
        });
    }

    /// <summary>Lists the applications of a check that an installation runs although their newest version is unknown.</summary>
    public static ApplicationSeen[] WithoutVersion(OperationRecord check)
    {
        if (!UpdateSourceKind.Of(check.Source).InstallsUnknownVersions || check.Findings is not { Applications: { } items } found)
        {
            return [];
        }

        var listed = found.Packages.Select(package => package.Name).Concat(found.Held.Select(held => held.Name)).ToHashSet();
        return
        [
            .. items.Where(item => item is { State: ApplicationState.Unknown, LeftAlone: null } && !listed.Contains(item.Name))
                .Where(item => !HoldChecks.Covers(check.Exclusions, item.Name) && check.Only?.Contains(item.Name) is not false),
        ];
    }

    /// <summary>True when a dry run has found something to install, remove or restart.</summary>
    internal static bool HasWork(OperationRecord check)
    {
        var listed = check.Findings!;
        if (listed.Packages is not [] || listed.Removed is not [] || WithoutVersion(check) is not [])
        {
            return true;
        }

        // After an update by hand, for example. A service that is never restarted doesn't count, or there would always be work.
        return listed.ServicesRestartable is [_, ..] && check.ServiceOrder is not null;
    }

    /// <summary>Ends a target whose dry run has found no work.</summary>
    internal static RunTarget Finish(RunTarget target, OperationRecord check)
    {
        var held = check.Findings?.Notices?.Where(notice => notice.Code is UpdateHeld).ToArray();
        var finished = target with { Status = TargetStatus.Succeeded, Held = RunOutcomes.HeldIn(check) + (held?.Length ?? 0) };
        return ExploitedFixes.After(held is [_, ..] ? finished with { Notices = held } : finished, check);
    }

    // As in a run without a plan, where the installation itself would have failed.
    private static ScheduleRun WithoutSourcesAfterFailure(ScheduleRun run)
    {
        if (run.Schedule.Patch.Sources is null)
        {
            return run;
        }

        var failed = new Dictionary<string, string?>();
        var targets = new List<RunTarget>();
        foreach (var target in run.Targets)
        {
            var isStopped = failed.TryGetValue(target.Id, out var source) && target.IsOpen;
            targets.Add(isStopped ? target.Skip(BatchSources.After(source, target.Source)) : target);
            if (target.Status is TargetStatus.Failed)
            {
                failed.TryAdd(target.Id, target.Source);
            }
        }

        return run with { Targets = targets };
    }

    private static RunTarget Narrowed(RunTarget target, IEnumerable<(string Name, string? Tested)> untested, int round)
    {
        var pinned = (target.Pins?.Versions ?? []).ToList();
        var excluded = (target.Pins?.Excluded ?? []).ToList();
        foreach (var (name, tested) in untested)
        {
            var pin = $"{name}={tested}";
            var wasTried = pinned.RemoveAll(earlier => earlier.Split('=')[0] == name) > 0;
            if (target.CanPin && !wasTried && PackagePattern.IsPin(pin))
            {
                pinned.Add(pin);
            }
            else
            {
                excluded.Add(name);
            }
        }

        var fitsARequest = Math.Max(pinned.Count, excluded.Count) <= PackagePattern.MaxCount && excluded.All(PackagePattern.IsItem);
        if (round >= MostRounds || !fitsARequest)
        {
            return target.Skip(new("untested", "The test schedule has not tested enough of its updates. Update it by hand once."));
        }

        return target with { Pins = new(pinned, excluded) };
    }
}
