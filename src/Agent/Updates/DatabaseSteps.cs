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

/// <summary>Fails an update that has erased a database or left it unreadable, so that its restore point is kept.</summary>
internal sealed class CheckDatabases : IUpdateStep
{
    private const string Unchecked = "its SQLite databases could not be read, so check that its applications still have their data";

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        var evidence = update.Evidence;
        var hasSnapshot = evidence.Snapshot is not null || update.Job.Protection!.SnapshotAt is not null;
        var isRollbackDue = evidence.LeavesUnhealthy() && evidence.NoRollback is null && hasSnapshot;
        if (!update.Journal.Has(RecordDatabases.Step) || update.Effect is PatchEffect.Nothing || isRollbackDue)
        {
            return;
        }

        if (TryParse(await update.Journal.Once(RecordDatabases.Step, string.Empty)) is not { } before)
        {
            update.Warn(Unchecked);
            return;
        }

        // A busy disk can make one attempt time out.
        var lost = await FindLost(update, before, "databases-after");
        if (lost.Any(IsUnread))
        {
            var again = await FindLost(update, before, "databases-again");
            lost = [.. lost.Where(result => !IsUnread(result)).UnionBy(again, result => result.Id)];
        }

        // A guest that is down keeps its snapshot anyway, and must still count as recovered once its services are back.
        if (lost.Any(IsUnread))
        {
            update.Warn(Unchecked);
            lost = Array.FindAll(lost, result => !IsUnread(result) || !evidence.LeavesUnhealthy());
        }

        update.Evidence = UpdateVerdict.WithLostDatabases(evidence, lost.ToProbes());

        // No client has put anything into the empty database, so nothing is left to decide.
        var isErased = lost.Any(result => !IsUnread(result));
        if (isErased && evidence.NoRollback is null && update.Isolation is { } isolation && await isolation.HasHeld())
        {
            update.Evidence = update.Evidence with { NoRollback = null };
        }
    }

    private static bool IsUnread(HealthResult result) => result.Failure?.Type is FailureType.DataUnknown;

    private static async Task<HealthResult[]> FindLost(ProtectedUpdate update, FactSheet before, string step)
    {
        var after = TryParse(await update.Journal.Once(step, () => RecordDatabases.TakeFingerprints(update)));
        var lost = LostDatabases.Find(before, after, isHealthy: !update.Evidence.LeavesUnhealthy());
        return [.. lost.IntersectBy(RecordDatabases.ListDatabases(update), result => result.Id)];
    }

    private static FactSheet? TryParse(string output)
    {
        try
        {
            return FactSheet.Parse(output);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
