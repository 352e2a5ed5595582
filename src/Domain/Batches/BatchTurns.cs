using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Batches;

/// <summary>The decisions of a batch that obeys groups or a schedule, and so follows its operations to their end.</summary>
public static class BatchTurns
{
    /// <summary>Refuses the waiting targets that are too late, or whose groups are stopped.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="statuses">Its operations by id.</param>
    /// <param name="outcomes">What has become of those that have ended.</param>
    /// <param name="rules">The groups.</param>
    /// <param name="waits">The last reasons of targets that wait for a group.</param>
    /// <param name="now">The server's clock.</param>
    public static BatchState Settle(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, IReadOnlyDictionary<JobId, UpdateOutcome> outcomes,
        GroupRules rules, IReadOnlyDictionary<JobId, string> waits, DateTimeOffset now)
    {
        batch = Refuse(batch, statuses, target => now > StartBy(batch, target) ? TooLate(target) : null);
        if (!batch.Disturbs)
        {
            return batch;
        }

        var failed = batch.Targets.Where(target => outcomes.TryGetValue(target.Operation, out var outcome) && outcome.IsFailure())
            .DistinctBy(target => target.AgentId);
        var late = batch.Targets.Where(target => target.Refusal?.Code is JobCode.TooLate);
        var stops = rules.Stops(failed.SelectMany(GroupsOf), late.SelectMany(GroupsOf));
        return Refuse(batch, statuses, target => stops(GroupsOf(target)));

        Refusal TooLate(BatchTarget target) => new(JobCode.TooLate, waits.TryGetValue(target.Operation, out var reason)
            ? $"No time was left after waiting for {reason}."
            : $"To finish in time, it had to start by {StartBy(batch, target):u}.");
    }

    /// <summary>
    /// Refuses the waiting targets that have a reason. One whose operation exists was started, though the answer was lost.
    /// </summary>
    public static BatchState Refuse(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, Func<BatchTarget, Refusal?> reason)
    {
        var news = new Dictionary<JobId, Refusal?>();
        foreach (var target in batch.Targets.Where(target => target.Step is BatchStep.Waiting))
        {
            if (StatusOf(target, statuses) is not null)
            {
                news[target.Operation] = null;
            }
            else if (reason(target) is { } refusal)
            {
                news[target.Operation] = refusal;
            }
        }

        return BatchMachine.Tried(batch, news);
    }

    /// <summary>
    /// Lists the batch's unended work on members of groups. A machine has one ticket, with the id of its first task, until its last task
    /// has ended: so it counts once, and keeps its room between its sources.
    /// </summary>
    public static Ticket[] Tickets(BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses) =>
    [
        .. from tasks in BatchSources.ByMachine(batch)
           from target in tasks.Where(task => BatchSources.IsUnended(task, statuses)).Take(1)
           where batch.Disturbs && target.Groups is { Count: > 0 }
           select new Ticket(tasks[0].Operation, target.Machine ?? target.AgentId, target.Groups!)
           {
               IsStarted = IsAlive(target, statuses),
               StartBy = StartBy(batch, target),
           },
    ];

    /// <summary>
    /// Lists the targets that may start, in order. A schedule gives a host only as much as it runs at once: the rest can still be
    /// withdrawn, and a person's request does not queue behind it. As on the host, up to as many <paramref name="settling"/> updates again
    /// don't count.
    /// </summary>
    public static IEnumerable<BatchTarget> Next(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, IReadOnlyDictionary<JobId, string> waits, int perHost,
        IReadOnlySet<JobId>? settling = null)
    {
        var load = GroupAliveByHost(batch, statuses).ToDictionary(
            alive => alive.Key,
            alive => alive.Count() - Math.Min(perHost, alive.Count(target => settling?.Contains(target.Operation) is true)));
        foreach (var target in batch.Targets.Where(target => target.Step is BatchStep.Waiting && !waits.ContainsKey(target.Operation)))
        {
            if (target.Via is not { } host || (load[host] = load.GetValueOrDefault(host) + 1) <= perHost)
            {
                yield return target;
            }
        }
    }

    /// <summary>Lists the running targets that would let another one start if they were settling.</summary>
    public static IEnumerable<BatchTarget> ListBlocking(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, IReadOnlyDictionary<JobId, string> waits, int perHost)
    {
        var wanted = batch.Targets.Where(target => target.Step is BatchStep.Waiting && !waits.ContainsKey(target.Operation))
            .Select(target => target.Via).ToHashSet();
        return GroupAliveByHost(batch, statuses).Where(alive => wanted.Contains(alive.Key) && alive.Count() < 2 * perHost)
            .SelectMany(alive => alive).Where(target => StatusOf(target, statuses) is OperationStatus.Running);
    }

    private static IEnumerable<IGrouping<NodeKey, BatchTarget>> GroupAliveByHost(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses) =>
        batch.Targets.Where(target => target.Via is not null && IsAlive(target, statuses)).GroupBy(target => target.Via!);

    private static DateTimeOffset StartBy(BatchState batch, BatchTarget target) =>
        target.StartBy ?? batch.Order!.StartBy ?? batch.CreatedAt + GroupLine.LongestWait;

    private static IReadOnlyList<string> GroupsOf(BatchTarget target) => target.Groups ?? [];

    private static bool IsAlive(BatchTarget target, IReadOnlyDictionary<string, OperationStatus> statuses) =>
        StatusOf(target, statuses)?.IsFinal() is false;

    private static OperationStatus? StatusOf(BatchTarget target, IReadOnlyDictionary<string, OperationStatus> statuses) =>
        statuses.TryGetValue(target.Operation.Value, out var status) ? status : null;
}
