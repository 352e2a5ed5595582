using System.Text.Json;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>What was found out about the stopped units of a machine.</summary>
/// <param name="ToStart">Those that the update has stopped and a repair may start, as <c>repair-services.sh</c> names them.</param>
/// <param name="Doubt">Why nothing may be repaired or blamed; null unless somebody else may have stopped one.</param>
/// <param name="HasOtherFailure">True when something is wrong that may need a repair once they run again.</param>
internal sealed record StopFindings(IReadOnlyList<string> ToStart, string? Doubt, bool HasOtherFailure);

/// <summary>Saves the logs of the failed services, and finds out who has stopped those that are stopped, before any repair.</summary>
internal sealed class ExamineFailure : IUpdateStep
{
    private const int ScriptSeconds = 150;
    private const int MostUnits = 50;

    // The machine's clock is read in whole seconds.
    private const int MarginSeconds = 2;

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        var failed = update.Evidence.Failed.ToChecks();
        var before = update.Evidence.Before.ToChecks();

        // An agent of an earlier release may have begun the repair or the rollback already.
        var isTooLate = !update.Journal.Has("examined") && (update.Journal.Has("ha") || update.Journal.Has("repair-services"));
        if (failed.Length is 0 || isTooLate)
        {
            return;
        }

        await update.Journal.Once("examined", string.Empty);
        var lines = await new ServiceRepair(update.Checker.Observer, update.Journal).ReadLogs(failed, before);
        update.Runs.Log.AddLines(lines);
        var hasInstalled = update.Effect is not (PatchEffect.Nothing or PatchEffect.Restarted);
        if (update.IsOfHost || update.HasNoProtection || !hasInstalled || StoppedUnits.ListCandidates(failed).Length is 0)
        {
            return;
        }

        var json = await update.Journal.Once(
            "stops", async () => JsonSerializer.Serialize(await TryExamineStops(update, failed, before), AgentJson.Default.StopFindings));
        update.Stops = JsonSerializer.Deserialize(json, AgentJson.Default.StopFindings)!;
        if (update.Stops.Doubt is { } doubt)
        {
            var isPostponed = update.Stops.HasOtherFailure && update.Job.SaveDays is not null && update.Job.Source is null;
            var repair = isPostponed ? RepairReport.Nothing with { IsPostponed = true } : null;
            update.Evidence = update.Evidence with { InDoubt = true, NoRollback = doubt, Repair = repair };
        }
    }

    private static async Task<StopFindings> TryExamineStops(ProtectedUpdate update, HealthResult[] failed, HealthResult[] before)
    {
        try
        {
            return await ExamineStops(update, failed, before);
        }
        catch (StepException failure)
        {
            return new([], $"it is unknown who has stopped the service ({PlainText.Of(failure.Message, 300)})", HasOtherFailure: true);
        }
    }

    private static async Task<StopFindings> ExamineStops(ProtectedUpdate update, HealthResult[] failed, HealthResult[] before)
    {
        var observer = update.Checker.Observer;
        var observed = await observer.Observe(before);
        if (observed.Silence is { } silence)
        {
            throw new StepException($"{silence}");
        }

        var stopped = StoppedUnits.Find(failed, before, observed).Take(MostUnits).ToArray();
        if (stopped.Length is 0)
        {
            return new([], Doubt: null, HasOtherFailure: true);
        }

        var askedAt = update.Checker.Clock.GetUtcNow();
        var facts = await observer.ReadFacts(HealthScripts.ObserveStops(stopped.Union([StoppedUnits.DockerService])), ScriptSeconds);
        var rule = CreateRule(update, facts, askedAt) with
        {
            Engine = StoppedUnits.HasEngineRestarted(before, observed) ? StopFacts.Read(facts, StoppedUnits.DockerService) : null,
        };
        var causes = stopped.ToLookup(
            id => rule.Decide(id, StopFacts.Read(facts, id), observed.Units.GetValueOrDefault(id)?.IsEnabled is true));
        var ofOwner = causes[StopCause.Owner].ToArray();
        if (ofOwner.Length > 0)
        {
            var hasOtherFailure = StoppedUnits.HasOtherFailure(failed, before, [.. ofOwner.Select(StoppedUnits.NameForRepair)]);
            return new([], StoppedUnits.DescribeOwnersStop(ofOwner.Select(id => id.Name)), hasOtherFailure);
        }

        // Of several stopped services, one may have been stopped by its owner.
        var isUntouched = stopped.Length is 1 && await IsApplicationUntouched(update, rule, StopFacts.Read(facts, stopped[0]));
        var toStart = isUntouched ? stopped : causes[StopCause.Update];
        return new([.. toStart.Select(StoppedUnits.NameForRepair)], Doubt: null, HasOtherFailure: true);
    }

    // A VM has its own clock, which was read at some time between askedAt and answeredAt.
    private static StopRule CreateRule(ProtectedUpdate update, FactSheet facts, DateTimeOffset askedAt)
    {
        var clock = StopFacts.ReadClock(facts) ?? throw new StepException("its clock can't be read");
        var end = update.Installation.End!;
        var hasCommands = update.Commands.Count > 0;
        var began = (hasCommands ? update.Preparation?.StartedAt ?? update.Runs.StartedAt : end.StartedAt) ?? update.ReceivedAt;
        var answeredAt = update.Checker.Clock.GetUtcNow();

        var document = update.Report.StandardOutput;
        var packages = StageResult.ListChangedPackages(document);
        var isUnfinished = packages.Length is 0 || update.Effect is PatchEffect.Broken
            || update.Evidence.Failed.HasFailure(CheckType.Packages);
        var replacesContainers = update.Job.HasStages && !update.Job.IsOfRelease;
        var canInstallationStop = !replacesContainers && (update.Job.Source is not null || isUnfinished);
        var between = (ConvertToLatest(end.StartedAt ?? end.CompletedAt), ConvertToEarliest(end.CompletedAt));
        return new(ConvertToEarliest(began), ConvertToLatest(end.CompletedAt + update.TimeOfCommandAfter))
        {
            Packages = packages,
            FailedRestarts = [.. ServiceFailures.Read(document).Select(failure => failure.Start.Subject.Name)],
            CanStopAnything = hasCommands || canInstallationStop,
            BetweenCommands = canInstallationStop ? null : between,
            ReplacesContainers = replacesContainers,
        };

        decimal ConvertToEarliest(DateTimeOffset time) => clock - (decimal)(answeredAt - time).TotalSeconds - MarginSeconds;

        decimal ConvertToLatest(DateTimeOffset time) => clock - (decimal)(askedAt - time).TotalSeconds + MarginSeconds;
    }

    // Most helper scripts stop their service before they download. One that failed later may have replaced half of the application.
    private static async Task<bool> IsApplicationUntouched(ProtectedUpdate update, StopRule rule, StopFacts stop)
    {
        var hasFailedEarly = update.Job.Applications is not null && update.Report.Outcome is JobOutcome.Failed
            && update.Effect is not PatchEffect.Broken;
        var hasSameProgram = stop.ProgramChangedAt < rule.From;
        if (!hasFailedEarly || !hasSameProgram || stop.EndedAt is not { } stoppedAt)
        {
            return false;
        }

        var search = HealthScripts.ObserveWrites(stoppedAt);
        return WrittenData.HasFoundNothing(await update.Checker.Observer.RunInside(search, ScriptSeconds));
    }
}
