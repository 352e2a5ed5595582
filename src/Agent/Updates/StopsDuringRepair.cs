using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Repairs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>A repair can take minutes, in which the owner may stop a service that <see cref="ExamineFailure"/> saw running.</summary>
internal static class StopsDuringRepair
{
    private const string Step = "repair-stops";
    private const int ScriptSeconds = 150;
    private const int MostUnits = 50;

    /// <summary>Says why a rollback, which boots the guest, must not follow the repair; null when it may.</summary>
    public static async Task<string?> FindRollbackObstacle(ProtectedUpdate update, RepairResult result)
    {
        var known = RunComparison.ListFailedUnits(update.Evidence.Failed.ToChecks(), update.Evidence.Before.ToChecks()).ToArray();
        var failed = (result.LastCheck?.Failed).ToChecks();

        // An agent of an earlier release may have begun the rollback already.
        var isTooLate = update.Journal.Has("ha") && !update.Journal.Has(Step);
        if (isTooLate || !StoppedUnits.ListCandidates(failed).Except(known).Any())
        {
            return null;
        }

        var obstacle = await update.Journal.Once(Step, async () =>
        {
            try
            {
                var names = await ListOwnersStops(update, failed, known, result.Report);
                return names.Length is 0 ? string.Empty : StoppedUnits.DescribeOwnersStop(names);
            }
            catch (StepException failure)
            {
                return $"it is unknown who has stopped a further service ({PlainText.Of(failure.Message, 300)})";
            }
        });
        return obstacle is "" ? null : obstacle;
    }

    private static async Task<string[]> ListOwnersStops(ProtectedUpdate update, HealthResult[] failed, CheckId[] known, RepairReport repair)
    {
        var observer = update.Checker.Observer;
        var before = update.Evidence.Before.ToChecks();
        var observed = await observer.Observe(before);
        if (observed.Silence is { } silence)
        {
            throw new StepException($"{silence}");
        }

        var stopped = StoppedUnits.Find(failed, before, observed).Except(known).Take(MostUnits).ToArray();
        if (stopped.Length is 0)
        {
            return [];
        }

        // The repair itself stops the services of a reverted package, and those that require a failed one.
        var facts = await observer.ReadFacts(HealthScripts.ObserveStops(stopped), ScriptSeconds);
        var rule = new StopRule(From: 0, Until: decimal.MaxValue)
        {
            Packages = [.. repair.Reverted.Select(package => package.Name)],
            FailedRestarts = [.. known.Select(id => id.Name)],
        };
        var ofOwner = stopped.Where(id => rule.Decide(id, StopFacts.Read(facts, id), isEnabled: false) is StopCause.Owner);
        return [.. ofOwner.Select(id => id.Name)];
    }
}
