using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>Takes fingerprints of the databases that the first health checks have found.</summary>
internal sealed class RecordDatabases : IUpdateStep
{
    public const string Step = "databases-before";

    private const int ScriptSeconds = 120;

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        var installsNext = update.GoesOn && update.Installation.Started is null && update.Job.Part?.Step is not UpdateStep.Prepare;
        if (installsNext && !update.HasNoProtection && !update.Job.IsOfRelease && ListDatabases(update).Length > 0)
        {
            await update.Journal.Once(Step, () => TakeFingerprints(update));
        }
    }

    public static CheckId[] ListDatabases(ProtectedUpdate update)
    {
        var found = update.Evidence.Before.ToChecks().Select(result => result.Id).Where(id => id.Type is CheckType.DatabaseFile);
        return [.. found.Except((update.Policy.Ignore ?? []).Select(CheckText.ReadId))];
    }

    /// <summary>Returns the script's output, or the reason for its failure, which <see cref="FactSheet.Parse"/> rejects.</summary>
    public static async Task<string> TakeFingerprints(ProtectedUpdate update)
    {
        try
        {
            return await update.Checker.Observer.RunInside(HealthScripts.ObserveDatabases(ListDatabases(update)), ScriptSeconds);
        }
        catch (StepException failure)
        {
            return failure.Message;
        }
    }
}

/// <summary>Fails an update that has erased a database, so that its restore point is kept.</summary>
internal sealed class CheckDatabases : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        var evidence = update.Evidence;
        var hasSnapshot = evidence.Snapshot is not null || update.Job.Protection!.SnapshotAt is not null;
        var isRollbackDue = evidence.LeavesWorse() && evidence.NoRollback is null && hasSnapshot;
        if (!update.Journal.Has(RecordDatabases.Step) || update.Effect is PatchEffect.Nothing || isRollbackDue)
        {
            return;
        }

        var before = await update.Journal.Once(RecordDatabases.Step, string.Empty);
        var after = await update.Journal.Once("databases-after", () => RecordDatabases.TakeFingerprints(update));
        try
        {
            var lost = LostDatabases.Find(FactSheet.Parse(before), FactSheet.Parse(after), isHealthy: !evidence.LeavesWorse());
            var counted = lost.IntersectBy(RecordDatabases.ListDatabases(update), result => result.Id).ToProbes();
            update.Evidence = UpdateVerdict.WithLostDatabases(evidence, counted);

            // No client has put anything into the empty database, so nothing is left to decide.
            if (counted.Length > 0 && evidence.NoRollback is null && update.Isolation is { } isolation && await isolation.HasHeld())
            {
                update.Evidence = update.Evidence with { NoRollback = null };
            }
        }
        catch (FormatException)
        {
            update.Warn("its SQLite databases could not be read, so check that its applications still have their data");
        }
    }
}
