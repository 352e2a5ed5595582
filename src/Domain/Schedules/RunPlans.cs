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
        return run.WithOpen(target => target.Plan is null ? target with { Work = next(), StartBy = startBy } : target) with
        {
            Status = RunStatus.Planning,
            Batch = next(),
            Round = run.Round + 1,
        };
    }

    /// <summary>Takes the ended dry runs of a round.</summary>
    /// <param name="run">The run.</param>
    /// <param name="batch">The round's batch.</param>
    /// <param name="operations">Its operations.</param>
    /// <param name="tested">The versions that the earlier ring has tested; null without a ring.</param>
    public static ScheduleRun Take(
        ScheduleRun run, BatchState batch, IReadOnlyList<OperationRecord> operations, IReadOnlyList<PackageVersion>? tested)
    {
        var (result, found) = (RunWork.Results(batch, operations), operations.ToDictionary(one => one.Id, one => one.Findings));
        var versions = tested?.ToLookup(one => (one.System, one.Name), one => one.Version);
        return run.WithOpen(target => target.Plan is null ? Planned(target) : target);

        RunTarget Planned(RunTarget target)
        {
            if (result(target) is { Status: not TargetStatus.Succeeded } ended)
            {
                return ended;
            }

            var listed = found[target.Work!.Value]!;
            var untested = listed.Packages.Where(one => versions?[(target.System, one.Name)].Contains(one.To) is false).ToArray();
            if (untested is not [])
            {
                return Narrowed(
                    target, untested.Select(one => (one.Name, versions![(target.System, one.Name)].LastOrDefault())), run.Round);
            }

            // A host without updates may still need its restart.
            var planned = target with { Plan = target.Work, Work = null, Packages = listed.Packages.Count };
            return listed is { Packages: [], Removed: [] } && run.Schedule.Campaign is null
                ? planned with { Status = TargetStatus.Succeeded }
                : planned;
        }
    }

    private static RunTarget Narrowed(RunTarget target, IEnumerable<(string Name, string? Tested)> untested, int round)
    {
        var (pinned, excluded) = ((target.Pins?.Versions ?? []).ToList(), (target.Pins?.Excluded ?? []).ToList());
        foreach (var (name, tested) in untested)
        {
            var (pin, wasTried) = ($"{name}={tested}", pinned.RemoveAll(one => one.Split('=')[0] == name) > 0);
            if (target.CanPin && !wasTried && PackagePattern.IsPin(pin))
            {
                pinned.Add(pin);
            }
            else
            {
                excluded.Add(name);
            }
        }

        return round < MostRounds && Math.Max(pinned.Count, excluded.Count) <= PackagePattern.MaxCount
            && excluded.All(PackagePattern.IsName)
            ? target with { Pins = new(pinned, excluded) }
            : target.Skip(new("untested", "Too many of its updates are not tested by the earlier ring. Update it by hand once."));
    }
}
