using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Gives each guest whose update was undone one more installation in its run, for the Compose projects that came with that update and
/// are not held. These are further targets, in a second batch after the first one has ended. So all that withdraws a target
/// withdraws them too.
/// </summary>
public static class SecondTries
{
    /// <summary>True when a run whose batch has ended may get second tries.</summary>
    public static bool AreDue(ScheduleRun run, IReadOnlyList<OperationRecord> operations) =>
        run.FirstBatch is null && Undone(run, operations).Any();

    /// <summary>Adds the second tries. Those that may not start are skipped, with their reason.</summary>
    /// <param name="run">The run, with the results of its first batch.</param>
    /// <param name="operations">The tasks of that batch.</param>
    /// <param name="outcomes">What has become of them by now.</param>
    /// <param name="holds">All holds.</param>
    /// <param name="context">The situation.</param>
    /// <param name="next">Gives a new id.</param>
    public static ScheduleRun Add(
        ScheduleRun run, IReadOnlyList<OperationRecord> operations, IReadOnlyDictionary<JobId, UpdateOutcome> outcomes,
        IReadOnlyList<ExceptionRecord> holds, ScheduleContext context, Func<JobId> next)
    {
        var failed = run.Targets.Where(HasFailed).DistinctBy(target => target.Id);
        var late = run.Targets.Where(target => target.Reason?.Code is JobCode.TooLate);
        var stops = context.Groups.Stops(failed.SelectMany(target => target.Groups), late.SelectMany(target => target.Groups));
        var tries = new List<RunTarget>();
        foreach (var (first, update) in Undone(run, operations))
        {
            if (FixesLeft(update, holds, context.Now) is [_, ..] fixes)
            {
                var again = first with { Status = TargetStatus.Waiting, Reason = null, Work = null, SecondTryOf = fixes };
                tries.Add(again.Skip(context.Halt ?? stops(first.Groups)));
            }
        }

        var fitted = ScheduleMachine.Fitted(run with { Targets = [.. run.Targets, .. tries] }, context);
        if (!fitted.Open.Any())
        {
            return fitted;
        }

        var withWork = fitted.WithOpen(target => target with { Work = next() });
        return withWork with { FirstBatch = run.Batch, Batch = BatchAfter(run.Batch!.Value) };

        bool HasFailed(RunTarget target) => target.Status is TargetStatus.Failed
            || (target.Work is { } work && outcomes.TryGetValue(work, out var outcome) && outcome.IsFailure());
    }

    /// <summary>The batch of the second tries. Its id follows from that of the first, so the tasks of both are known as one run.</summary>
    public static JobId BatchAfter(JobId first) => RunChanges.DeriveSecondTries(first);

    /// <summary>Lists a run's targets without the second tries, each with its second try; null where it has none.</summary>
    public static IEnumerable<(RunTarget First, RunTarget? Second)> Paired(ScheduleRun run)
    {
        var tries = run.Targets.Where(target => target.SecondTryOf is not null).ToLookup(target => (target.Id, target.Source));
        return run.Targets.Where(target => target.SecondTryOf is null)
            .Select(target => (target, tries[(target.Id, target.Source)].FirstOrDefault()));
    }

    /// <summary>Says what has become of a second try.</summary>
    public static string Describe(RunTarget second)
    {
        var fixes = Wording.FirstOf(second.SecondTryOf!, 5);
        if (second.IsOpen)
        {
            return $"A second try installs these updates, which are not held: {fixes}.";
        }

        if (HasInstalled(second))
        {
            return $"A second try has installed these updates, which are not held: {fixes}.";
        }

        return second switch
        {
            { Status: TargetStatus.Skipped } => $"There was no second try for {fixes}. {second.Reason?.Message}".TrimEnd(),
            { Outcome: UpdateOutcome.RolledBack } => $"A second try with {fixes} was rolled back too. These are held as well.",
            { Outcome: UpdateOutcome.Unhealthy } => $"A second try with {fixes} has made it unhealthy.",
            { Status: TargetStatus.Succeeded } => $"A second try could not install {fixes} without the held packages.",
            _ => $"A second try with {fixes} has failed. {second.Reason?.Message}".TrimEnd(),
        };
    }

    /// <summary>The end of a run's summary; empty when no second try has installed anything or was undone.</summary>
    public static string Summary(ScheduleRun run)
    {
        var tries = run.Targets.Where(target => target.SecondTryOf is not null).ToArray();
        var text = string.Empty;
        if (tries.Count(HasInstalled) is > 0 and var installed)
        {
            text += $"; {installed} rolled back, then got updates without the suspects";
        }

        if (tries.Count(target => target.Outcome is UpdateOutcome.RolledBack) is > 0 and var undone)
        {
            text += $"; {undone} rolled back twice, so those fixes are held too";
        }

        return text;
    }

    private static bool HasInstalled(RunTarget second) =>
        second.Status is TargetStatus.Succeeded && RunMachines.ResultOf(second) is TargetResult.Updated;

    // A plan is installed as a whole or not at all, and the fixes of exploited vulnerabilities are chosen for each run.
    private static IEnumerable<(RunTarget Target, OperationRecord Update)> Undone(
        ScheduleRun run, IReadOnlyList<OperationRecord> operations)
    {
        var wellAgain = operations.Where(task => task.Work is WorkKind.Install && UpdateSourceKind.Of(task.Source).HasProjects)
            .Where(task => task.Evidence is { RolledBack: true, StillFailing: [] } || task.Evidence?.IsReverted() is true)
            .ToDictionary(task => task.Id);
        foreach (var target in run.Targets)
        {
            if (target is { Plan: null, Fixes: null, Work: { } work } && wellAgain.TryGetValue(work, out var update))
            {
                yield return (target, update);
            }
        }
    }

    // Without the hold of its rollback, the same update would be tried again.
    private static string[] FixesLeft(OperationRecord update, IReadOnlyList<ExceptionRecord> holds, DateTimeOffset now)
    {
        var own = HoldRules.For(holds, ExceptionTarget.Of(update), now);
        if (!own.Any(hold => hold.Id.Value == update.Id.Value))
        {
            return [];
        }

        var held = own.SelectMany(hold => hold.PackageNames).ToArray();
        var left = OfOtherProjects(update, held).Where(name => JobExclusions.CanName(name) && !HoldChecks.Covers(held, name));
        var room = PackagePattern.MaxCount - update.Exclusions.Union(held).Count();
        return [.. left.Distinct().Take(room)];
    }

    // In a VM with its own agent all projects share one snapshot, so one that fails has taken back or stopped the others.
    private static IEnumerable<string> OfOtherProjects(OperationRecord update, string[] held) =>
        (update.Findings?.Traits ?? []).GroupBy(image => image.Source, image => image.Name)
            .Where(project => !project.Any(name => HoldChecks.Covers(held, name))).SelectMany(project => project);
}
