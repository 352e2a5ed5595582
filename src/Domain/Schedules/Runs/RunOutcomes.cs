using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Keeps in a run's targets what their updates have installed, and what the ledgers say has become of them.</summary>
public static class RunOutcomes
{
    internal const int MaxItems = 6;
    internal const string SecurityMark = " (security)";

    /// <summary>Gives the targets of an ended run the results of their installations.</summary>
    public static ScheduleRun AtEnd(ScheduleRun run, IReadOnlyList<OperationRecord> operations)
    {
        var installations = operations.Where(operation => operation is { Mode: PatchMode.Apply, CompletedAt: not null })
            .ToLookup(operation => operation.Target);
        return run with { Targets = [.. run.Targets.Select(WithResult)] };

        RunTarget WithResult(RunTarget target)
        {
            var own = installations[target.Id].Where(operation => target.Source is null || operation.Source == target.Source).ToArray();
            var installation = own.FirstOrDefault(operation => operation.Id == target.Work) ?? own.MaxBy(operation => operation.CreatedAt);
            if (installation is null || target.Status is TargetStatus.Skipped)
            {
                return target;
            }

            // Without a ledger, an update with a second round of probes counts as watched. Its schedule asks soon.
            target = target with
            {
                Outcome = UpdateLedger.OutcomeOf(installation, new(null, null)),
                Repair = DescribeRepair(installation),
                Notices = installation.Evidence is { RolledBack: true } ? null : installation.Findings?.Notices,
            };
            if (target.Status is not TargetStatus.Succeeded || installation.Findings is not { } found)
            {
                return target;
            }

            return target with { Packages = found.Packages.Count, Items = ListItems(found), Held = HeldIn(installation) };
        }
    }

    /// <summary>Counts the updates that a task has left alone for a hold. Those that it was only told to skip do not count.</summary>
    public static int HeldIn(OperationRecord task)
    {
        var holds = (task.Exceptions ?? []).SelectMany(hold => hold.PackageNames).ToArray();
        return (task.Findings?.Held ?? []).Count(held => held.Reason is not "excluded" || HoldChecks.Covers(holds, held.Name));
    }

    /// <summary>Names the updates of past runs whose outcome may have changed.</summary>
    /// <param name="state">The schedule.</param>
    /// <param name="undone">The updates that people have rolled back.</param>
    public static IEnumerable<JobId> Unsettled(ScheduleState state, IReadOnlySet<JobId> undone)
    {
        foreach (var target in state.Past.SelectMany(run => run.Targets))
        {
            if (target is { Work: { } work, Outcome: { } outcome and not UpdateOutcome.RolledBack }
                && (outcome.IsProbed() || undone.Contains(work)))
            {
                yield return work;
            }
        }
    }

    /// <summary>Takes the outcomes of some updates; the same state when none has changed.</summary>
    public static ScheduleState Take(ScheduleState state, IReadOnlyDictionary<JobId, UpdateOutcome> outcomes)
    {
        if (!state.Past.SelectMany(run => run.Targets).Any(target => Now(target) != target))
        {
            return state;
        }

        return state with { Past = [.. state.Past.Select(run => run with { Targets = [.. run.Targets.Select(Now)] })] };

        RunTarget Now(RunTarget target)
        {
            if (target.Work is { } work && outcomes.TryGetValue(work, out var outcome))
            {
                return target with { Outcome = outcome };
            }

            return target;
        }
    }

    /// <summary>Names the first packages of a task, security updates first; null for none.</summary>
    internal static string[]? ListItems(PatchFindings found)
    {
        var first = found.Packages.OrderByDescending(package => package.Security).Take(MaxItems);
        string[] items = [.. first.Select(package => PrintableText.Line(package.Name, 80) + (package.Security ? SecurityMark : null))];
        return items is [] ? null : items;
    }

    private static string? DescribeRepair(OperationRecord update) => update.Evidence switch
    {
        { RolledBack: true, StillFailing: [] } => "The update broke it, so it was rolled back to its snapshot. It runs normally again.",
        { Repair: { IsHealthy: true, RolledBack: [_, ..] } } =>
            "An application's update broke it, so that update was rolled back. It runs normally again.",
        { Repair: { IsHealthy: true, Reverted: [_, ..] } } =>
            "The update broke it, so the packages at fault were reverted. It runs normally again.",
        { Repair: { IsHealthy: true, Restarted: [_, ..] services } } =>
            $"It runs normally after a restart of {ReportLines.ListNames(services)}.",
        _ => null,
    };
}
