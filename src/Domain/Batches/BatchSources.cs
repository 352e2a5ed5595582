using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Batches;

/// <summary>
/// The decisions of a batch in which a machine has a target for each of its sources. Those run one after the other, in the order of the
/// batch. Nothing but the targets and the statuses of their operations says whose turn it is, so a restart loses nothing.
/// </summary>
public static class BatchSources
{
    /// <summary>The refusal of a source after one that has not succeeded on the same machine.</summary>
    public const string Stopped = "earlier-source-failed";

    /// <summary>The refusal of a machine that has none of the sources.</summary>
    public const string NotThere = "source-not-there";

    /// <summary>The refusal of a source after another one.</summary>
    public static Refusal After(string? failed, string? source) =>
        new(Stopped, $"The task for {failed} has not succeeded, so the source {source} was not started on this machine.");

    /// <summary>Lists the targets machine by machine.</summary>
    public static IEnumerable<BatchTarget[]> ByMachine(BatchState batch) =>
        batch.Targets.GroupBy(target => target.Source is null ? target.Operation.Value : target.AgentId).Select(tasks => tasks.ToArray());

    /// <summary>True when a target is not the first one of its machine.</summary>
    public static bool IsFurther(BatchState batch, BatchTarget target) =>
        target.Source is not null && batch.Targets.First(other => other.AgentId == target.AgentId).Operation != target.Operation;

    /// <summary>True while a target waits, or its operation has not ended.</summary>
    public static bool IsUnended(BatchTarget target, IReadOnlyDictionary<string, OperationStatus> statuses) =>
        target.Step is BatchStep.Waiting || (statuses.TryGetValue(target.Operation.Value, out var status) && !status.IsFinal());

    /// <summary>Refuses the further sources of each machine whose installation has failed, was undone or cancelled, or is lost.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="statuses">Its operations by id.</param>
    /// <param name="outcomes">What has become of those that have ended.</param>
    public static BatchState StopAfterFailures(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, IReadOnlyDictionary<JobId, UpdateOutcome> outcomes)
    {
        if (!batch.Disturbs || !batch.NamesSources)
        {
            return batch;
        }

        var reasons = new Dictionary<JobId, Refusal>();
        foreach (var tasks in ByMachine(batch))
        {
            var fromFailure = tasks.SkipWhile(task => !HasFailed(task)).ToArray();
            foreach (var further in fromFailure.Skip(1))
            {
                reasons[further.Operation] = After(fromFailure[0].Source, further.Source);
            }
        }

        return BatchTurns.Refuse(batch, statuses, target => reasons.GetValueOrDefault(target.Operation));

        bool HasFailed(BatchTarget task)
        {
            if (outcomes.TryGetValue(task.Operation, out var outcome))
            {
                return !outcome.IsInstalled() && outcome is not UpdateOutcome.PlanChanged;
            }

            return task.Step is BatchStep.Started && !IsUnended(task, statuses);
        }
    }

    /// <summary>Says what each target waits for: its groups, or an earlier source of its machine.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="statuses">Its operations by id.</param>
    /// <param name="ofGroups">What its <see cref="BatchTurns.Tickets"/> wait for.</param>
    public static Dictionary<JobId, string> Waits(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, IReadOnlyDictionary<JobId, string> ofGroups)
    {
        var waits = new Dictionary<JobId, string>();
        foreach (var tasks in ByMachine(batch))
        {
            var unended = tasks.Where(task => IsUnended(task, statuses)).ToArray();
            var isInLine = ofGroups.TryGetValue(tasks[0].Operation, out var turn);
            foreach (var task in unended.Skip(isInLine ? 0 : 1))
            {
                waits[task.Operation] = turn ?? $"its task for {unended[0].Source}";
            }
        }

        return waits;
    }
}
