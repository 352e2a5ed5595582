using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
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

    private const int MostRounds = 5;

    /// <summary>Asks for a dry run of each target without a plan; when all have one, the run is planned.</summary>
    public static ScheduleRun Continue(ScheduleRun run, DateTimeOffset now, Func<JobId> next)
    {
        if (!run.Schedule.NeedsPlan || run.Open.All(target => target.Plan is not null))
        {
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
        var versions = tested?.ToLookup(version => (version.System, version.Name), version => version.Version);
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

            var listed = dryRuns[target.Work!.Value].Findings!;
            if (versions is not null)
            {
                var untested = listed.Packages
                    .Where(package => !versions[(target.System, package.Name)].Contains(package.To))
                    .Select(package => (package.Name, Tested: versions[(target.System, package.Name)].LastOrDefault()))
                    .ToArray();
                if (untested is not [])
                {
                    return Narrowed(target, untested, run.Round);
                }
            }

            // A host without updates may still need its restart.
            var planned = target with { Plan = target.Work, Work = null, Packages = listed.Packages.Count };
            if (listed is not { Packages: [], Removed: [] } || run.Schedule.Campaign is not null)
            {
                return planned;
            }

            // After an update by hand, for example. What a restart leaves alone would be work for ever.
            if (listed.ServicesRestartable is [_, ..] && dryRuns[target.Work.Value].ServiceOrder is not null)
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

            return planned with { Status = TargetStatus.Succeeded };
        }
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
